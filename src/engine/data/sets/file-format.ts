import type { NamedBytes, OfficialFiles, PublishedSet, Records } from '../dataset.ts'
import { unpackFile } from '../decompress.ts'

/**
 * How the official files of some published data sets look. Whatever differs between such formats is
 * here, so that nothing else needs to know them. The files are `File`s in a page and in Node, with
 * the names that messages to the user have for them.
 */
export interface FileFormat<Format extends PublishedSet = PublishedSet> {
  /** the data sets that have it, by name */
  sets: Record<string, Format>
  /**
   * Returns the data set that somebody has dropped on the page, or undefined if its files have
   * another format.
   * @param chosen the data set that the user has chosen, for archives that have several
   */
  recognize(files: readonly File[], chosen?: string): Promise<Format | undefined>
  /**
   * Reads an archive, or all official files.
   * @throws LabError `dataset` that names what is missing or damaged
   */
  read(format: Format, files: readonly File[], options?: ReadOptions): Promise<OfficialFiles>
  /**
   * Checks the files, and finds the images in them. A run takes the first ones, so they must not be
   * sorted by class: it would learn only a few.
   * @param partial accepts any number of images above zero
   * @throws LabError `dataset` that names the file and its first mistake
   */
  recordsOf(format: Format, files: OfficialFiles, partial: boolean): Record<Split, Records[]>
  /**
   * Returns the official name of a file, whatever programs have made of it. Null for files with
   * other names, such as archives.
   */
  officialName(file: string): string | null
  /** whether a part of a data set may lack some of the training files */
  mayLackTrainFiles: boolean
  /** Whether files that were found in a usual place belong to another data set. */
  isOther(format: Format, files: readonly File[]): Promise<boolean>
  /** Says which files `lab datasets --from` may name. */
  expected(format: Format): string
}

export type Split = 'train' | 'test'

export interface ReadOptions {
  /** accepts an archive that was packed again */
  skipChecksum?: boolean
  onProgress?: (stage: 'check' | 'unpack', fraction: number) => void
}

/** Reads official files that are not in an archive, but may be compressed one by one. */
export async function readSeparate(
  { officialName }: Pick<FileFormat, 'officialName'>,
  { trainFiles, testFiles }: PublishedSet,
  files: readonly File[],
): Promise<OfficialFiles> {
  const read = async (file: File): Promise<NamedBytes> =>
    unpackFile({ name: file.name, bytes: new Uint8Array(await file.arrayBuffer()) })
  const named = (name: string) =>
    files.find((file) => baseName(file.name) === name) ??
    files.find((file) => officialName(file.name) === name) ??
    []
  const all = (names: string[]) => Promise.all(names.flatMap(named).map(read))
  return { train: await all(trainFiles), test: await all(testFiles) }
}

/** The last part of a path. */
export const baseName = (file: string): string => file.split(/[\\/]/).pop() ?? file
