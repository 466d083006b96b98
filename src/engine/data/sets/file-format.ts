/*
 * The common interface of the file formats in which data sets are published (CIFAR, IDX, EMNIST).
 */

import type { ImageRecords, NamedBytes, OfficialFiles, PublishedDataset } from '../dataset.ts'
import { gunzipIfCompressed } from '../decompress.ts'

/**
 * Recognizes and reads the official files of a family of data sets. It takes `File` objects, both
 * in a browser and in Node. The names of the files appear in messages to the user.
 */
export interface FileFormat<Description extends PublishedDataset = PublishedDataset> {
  /** The data sets with this file format, by name. */
  sets: Record<string, Description>
  /**
   * Returns the data set to which these files belong, or undefined if they have another format.
   * @param preferredName the data set that the user has chosen, for archives that have several
   */
  recognize(files: readonly File[], preferredName?: string): Promise<Description | undefined>
  /**
   * Reads an archive, or all official files.
   * @throws LabError `dataset` that names what is missing or damaged
   */
  read(dataset: Description, files: readonly File[], options?: ReadOptions): Promise<OfficialFiles>
  /**
   * Validates the files, and returns their records. The records must not be sorted by class, as a
   * run on a subset takes the first ones.
   * @param acceptsAnyCount accepts any number of images above zero
   * @throws LabError `dataset` that names the file and its first mistake
   */
  readRecords(
    dataset: Description,
    files: OfficialFiles,
    acceptsAnyCount: boolean,
  ): Record<Split, ImageRecords[]>
  /**
   * Returns the official name of a file, also if a browser or an unpacker has changed it. Null for
   * files with other names, such as archives.
   */
  findOfficialName(file: string): string | null
  /** Whether a subset of a data set may lack some of the training files. */
  mayLackTrainFiles: boolean
  /** Returns whether files that were found in a default folder belong to another data set. */
  isOtherDataset(dataset: Description, files: readonly File[]): Promise<boolean>
  /** Describes, for an error message, which files `lab datasets --from` accepts. */
  describeExpectedFiles(dataset: Description): string
}

export type Split = 'train' | 'test'

export interface ReadOptions {
  /** Accepts an archive that was repacked. */
  skipChecksum?: boolean
  onProgress?: (stage: 'check' | 'unpack', fraction: number) => void
}

/** Reads official files that are not in an archive, but may be compressed one by one. */
export async function readSeparateFiles(
  { findOfficialName }: Pick<FileFormat, 'findOfficialName'>,
  { trainFiles, testFiles }: PublishedDataset,
  files: readonly File[],
): Promise<OfficialFiles> {
  const readFile = async (file: File): Promise<NamedBytes> =>
    gunzipIfCompressed({ name: file.name, bytes: new Uint8Array(await file.arrayBuffer()) })
  // For `flatMap`, an empty list skips a missing file.
  const findFile = (name: string) =>
    files.find((file) => getBaseName(file.name) === name) ??
    files.find((file) => findOfficialName(file.name) === name) ??
    []
  const readFiles = (names: string[]) => Promise.all(names.flatMap(findFile).map(readFile))
  return { train: await readFiles(trainFiles), test: await readFiles(testFiles) }
}

/** Returns the last part of a path. */
export const getBaseName = (file: string): string => file.split(/[\\/]/).pop() ?? file
