import type { PublishedSet } from '../dataset.ts'
import { cifar } from './cifar.ts'
import { cifarFormats } from './cifar-formats.ts'
import { emnist, emnistFormats } from './emnist.ts'
import type { FileFormat } from './file-format.ts'
import { type IdxFormat, idx, mnistFormats, officialNameIn } from './idx.ts'

/**
 * All data sets that are prepared from official files. Form, flags, links, sweeps and
 * `lab datasets` know them from here.
 */
export const datasetFormats = { ...cifarFormats, ...mnistFormats, ...emnistFormats }
export type FormatName = keyof typeof datasetFormats
export const formatNames = Object.keys(datasetFormats) as FormatName[]
export const isFormatName = (name: string): name is FormatName =>
  Object.hasOwn(datasetFormats, name)

const fileFormats: FileFormat[] = [cifar, idx, emnist]

/** Returns what knows the files of a data set. */
export function fileFormatOf({ name }: PublishedSet): FileFormat {
  const format = fileFormats.find(({ sets }) => Object.hasOwn(sets, name))
  if (!format) throw new RangeError(`no format has the data set ${name}`)
  return format
}

/**
 * Returns the data set that somebody has dropped on the page, or undefined if its files are not
 * official ones. See FileFormat.
 */
export async function recognize(
  files: readonly File[],
  chosen?: string,
): Promise<PublishedSet | undefined> {
  for (const format of fileFormats) {
    const found = await format.recognize(files, chosen)
    if (found) return found
  }
}

/**
 * The names of the files that people can get: archives, or the official files themselves, which may
 * also end in .gz.
 */
export const publishedFilesOf = ({ archive, trainFiles, testFiles }: PublishedSet): string[] =>
  archive ? [archive.fileName] : [...trainFiles, ...testFiles]

/** Data sets whose files may come one by one. */
export const idxFormats = { ...mnistFormats, ...emnistFormats }

/**
 * Returns the official name of an IDX file, whatever programs have made of it. Null for files with
 * other names.
 */
export const idxFileName = (fileName: string): string | null => officialNameIn(idxFormats, fileName)

/**
 * Returns the data set whose IDX file this is, by its name; of those whose files have the same
 * names, the first.
 */
export function idxFormatOfFile(fileName: string): IdxFormat | undefined {
  const official = idxFileName(fileName) ?? ''
  return Object.values<IdxFormat>(idxFormats).find(({ trainFiles, testFiles }) =>
    [...trainFiles, ...testFiles].includes(official),
  )
}

/**
 * Returns the IDX files that their data set has and that are not among these, by their official
 * names.
 */
export function missingIdxFiles(files: readonly File[]): string[] {
  const there = files.map(({ name }) => idxFileName(name))
  const { trainFiles, testFiles } = idxFormatOfFile(files[0].name) ?? idxFormats.mnist
  return [...trainFiles, ...testFiles].filter((name) => !there.includes(name))
}
