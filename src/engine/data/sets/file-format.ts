/*
 * The interface behind which the file formats of published data sets (CIFAR, IDX, EMNIST) differ.
 */

import type { ImageRecords, NamedBytes, OfficialFiles, PublishedDataset } from '../dataset.ts'
import { gunzipIfCompressed } from '../decompress.ts'

/**
 * Recognizes and reads the official files of a family of data sets. The files are `File`s in a page
 * and in Node, and their names appear in messages to the user.
 */
export interface FileFormat<Format extends PublishedDataset = PublishedDataset> {
  /** The data sets with this file format, by name. */
  sets: Record<string, Format>
  /**
   * Returns the data set to which these files belong, or undefined if they have another format.
   * @param preferredName the data set that the user has chosen, for archives that have several
   */
  recognize(files: readonly File[], preferredName?: string): Promise<Format | undefined>
  /**
   * Reads an archive, or all official files.
   * @throws LabError `dataset` that names what is missing or damaged
   */
  read(format: Format, files: readonly File[], options?: ReadOptions): Promise<OfficialFiles>
  /**
   * Validates the files, and returns their records. These must not be sorted by class, because a
   * run on a subset takes the first ones.
   * @param partial accepts any number of images above zero
   * @throws LabError `dataset` that names the file and its first mistake
   */
  readRecords(format: Format, files: OfficialFiles, partial: boolean): Record<Split, ImageRecords[]>
  /**
   * Returns the official name of a file, also if a browser or an unpacker has changed it. Null for
   * files with other names, such as archives.
   */
  findOfficialName(file: string): string | null
  /** Whether a subset of a data set may lack some of the training files. */
  mayLackTrainFiles: boolean
  /** Returns whether files that were found in a default folder belong to another data set. */
  isOtherDataset(format: Format, files: readonly File[]): Promise<boolean>
  /** Describes, for an error message, which files `lab datasets --from` accepts. */
  describeExpectedFiles(format: Format): string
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
