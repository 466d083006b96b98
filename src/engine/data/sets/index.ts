/*
 * The registry of published data sets, and the functions that recognize their files.
 */

import type { PublishedDataset } from '../dataset.ts'
import { cifarFileFormat } from './cifar.ts'
import { cifarFormats } from './cifar-formats.ts'
import { emnistFileFormat, emnistFormats } from './emnist.ts'
import type { FileFormat } from './file-format.ts'
import { findOfficialIdxName, type IdxFormat, idxFileFormat, mnistFormats } from './idx.ts'

/**
 * All data sets that are prepared from official files. The settings form, flags, links, sweeps and
 * `lab datasets` take their lists from here.
 */
export const publishedDatasets = { ...cifarFormats, ...mnistFormats, ...emnistFormats }
export type PublishedDatasetName = keyof typeof publishedDatasets
export const publishedDatasetNames = Object.keys(publishedDatasets) as PublishedDatasetName[]
export const isPublishedDatasetName = (name: string): name is PublishedDatasetName =>
  Object.hasOwn(publishedDatasets, name)

const fileFormats: FileFormat[] = [cifarFileFormat, idxFileFormat, emnistFileFormat]

/** Returns the file format that reads a data set's official files. */
export function getFileFormat({ name }: PublishedDataset): FileFormat {
  const fileFormat = fileFormats.find(({ sets }) => Object.hasOwn(sets, name))
  if (!fileFormat) throw new RangeError(`no format has the data set ${name}`)
  return fileFormat
}

/**
 * Returns the data set to which these files belong, or undefined if they are not official files.
 * @param preferredName the data set to take from an archive that has several
 */
export async function recognizeDatasetFiles(
  files: readonly File[],
  preferredName?: string,
): Promise<PublishedDataset | undefined> {
  for (const fileFormat of fileFormats) {
    const dataset = await fileFormat.recognize(files, preferredName)
    if (dataset) return dataset
  }
}

/**
 * Returns the names of the files that users can download: an archive, or else the official files
 * themselves, which may also end in .gz.
 */
export const listPublishedFiles = ({
  archive,
  trainFiles,
  testFiles,
}: PublishedDataset): string[] => (archive ? [archive.fileName] : [...trainFiles, ...testFiles])

/** The data sets in IDX files, which a user may supply one by one. */
export const idxFormats = { ...mnistFormats, ...emnistFormats }

/**
 * Returns the official name of an IDX file, also if a browser or an unpacker has changed it. Null
 * for files with other names.
 */
export const toOfficialIdxName = (fileName: string): string | null =>
  findOfficialIdxName(idxFormats, fileName)

/** Returns the first data set that has an IDX file of this name. */
export function recognizeIdxFile(fileName: string): IdxFormat | undefined {
  const officialName = toOfficialIdxName(fileName) ?? ''
  return Object.values<IdxFormat>(idxFormats).find(({ trainFiles, testFiles }) =>
    [...trainFiles, ...testFiles].includes(officialName),
  )
}

/** Returns the official names of the IDX files that are missing from an incomplete set of them. */
export function listMissingIdxFiles(files: readonly File[]): string[] {
  const presentNames = files.map(({ name }) => toOfficialIdxName(name))
  const { trainFiles, testFiles } = recognizeIdxFile(files[0].name) ?? idxFormats.mnist
  return [...trainFiles, ...testFiles].filter((name) => !presentNames.includes(name))
}
