/*
 * Finds the official files of a data set in a file or folder on this machine, and reads them.
 */

import { openAsBlob } from 'node:fs'
import { access, constants, readdir, stat } from 'node:fs/promises'
import path from 'node:path'
import {
  getFileFormat,
  LabError,
  type OfficialFiles,
  type PublishedDataset,
} from '../../engine/index.ts'

/** A file or folder on this machine that holds the official files of a data set. */
export interface LocalSource {
  /** `parquet` is a folder with the files of Hugging Face */
  kind: 'archive' | 'folder' | 'parquet'
  path: string
  /** Whether the files may contain fewer records than the official ones. */
  isPartial: boolean
  /**
   * True if another program has left it there, and the user has not named it. If it cannot be read,
   * the data set is downloaded.
   */
  isOptional?: boolean
}

/**
 * Looks for the official files at `location`. It can be the archive, one of the files, the official
 * folder, or a folder that contains one of them. The official folder may have `-part` at the end of
 * its name, if it contains only some of the records.
 * @returns null when this data set is not there
 * @throws LabError `dataset` when `location` does not exist
 */
export async function findLocalSource(
  dataset: PublishedDataset,
  location: string,
  isPartial = false,
): Promise<LocalSource | null> {
  const stats = await stat(location).catch((error: unknown) => {
    throw new LabError('dataset', `${location}: no such file or folder.`, { cause: error })
  })
  if (stats.isFile() && location.endsWith('.parquet'))
    return findParquet(dataset, path.dirname(location), isPartial)
  if (stats.isFile() && dataset.archive && !getFileFormat(dataset).findOfficialName(location))
    return { kind: 'archive', path: location, isPartial }
  if (stats.isFile()) return findFolder(dataset, path.dirname(location), [''], isPartial)
  return searchFolder(dataset, location, isPartial, MAX_SEARCH_DEPTH)
}

const MAX_SEARCH_DEPTH = 2

/**
 * Also looks into subfolders that are named after the data set, because many programs unpack an
 * archive into a folder of its name.
 */
async function searchFolder(
  dataset: PublishedDataset,
  folder: string,
  isPartial: boolean,
  remainingDepth: number,
): Promise<LocalSource | null> {
  const source =
    (await findOfficialFiles(dataset, folder, isPartial)) ??
    (await findParquet(dataset, folder, isPartial))
  if (source || remainingDepth === 0) return source
  // For the data set cifar10, this matches `cifar10`, `CIFAR-10` and `cifar_10`, but not
  // `cifar100`. It also matches `archive`, because Kaggle calls every download archive.zip.
  const likelyNamePattern = new RegExp(
    `${dataset.name.replace(/-|(?<=\D)(?=\d)/g, '.?')}(?!\\d)|^archive`,
    'i',
  )
  for (const name of await listNames(folder)) {
    const nestedSource =
      likelyNamePattern.test(name) &&
      (await searchFolder(dataset, path.join(folder, name), isPartial, remainingDepth - 1))
    if (nestedSource && !(await isOtherDataset(dataset, nestedSource))) return nestedSource
  }
  return null
}

/**
 * Looks for Hugging Face's Parquet files.
 * @param folder the folder with the files, a clone of their repository, or its folder in Hugging
 * Face's cache
 */
export async function findParquet(
  { huggingFace }: PublishedDataset,
  folder: string,
  isPartial = false,
): Promise<LocalSource | null> {
  if (!huggingFace) return null
  const snapshots = (await listNames(path.join(folder, 'snapshots'))).map(
    (revision) => `snapshots/${revision}/plain_text`,
  )
  for (const candidate of ['', 'plain_text', ...snapshots].map((name) => path.join(folder, name))) {
    const file = path.join(candidate, huggingFace.train.fileName)
    if (!(await isFile(file))) continue
    const { hasOtherColumns } = await import('./cifar-parquet.ts')
    if (!(await hasOtherColumns(file))) return { kind: 'parquet', path: candidate, isPartial }
  }
  return null
}

const listNames = (folder: string): Promise<string[]> => readdir(folder).catch(() => [])

/**
 * Looks for the official folder or archive, first of the binary version and then of the Python one.
 */
async function findOfficialFiles(
  dataset: PublishedDataset,
  location: string,
  isPartial: boolean,
): Promise<LocalSource | null> {
  const { archive, ownersFile, python } = dataset
  const archiveNames = archive
    ? [archive.fileName, ...(ownersFile ? [ownersFile, 'matlab.zip'] : [])]
    : []
  const addPartSuffixes = (names: string[]) => names.flatMap((name) => [name, `${name}-part`])
  const source =
    (await findFolder(dataset, location, ['', ...addPartSuffixes(dataset.folders)], isPartial)) ??
    (await findArchive(location, archiveNames, isPartial))
  if (source || !python) return source
  // Keras 3 unpacks the archive into a folder whose name ends in `-target`.
  const folders = [...addPartSuffixes([python.folder]), `${python.folder}-target/${python.folder}`]
  return (
    (await findFolder(dataset, location, folders, isPartial)) ??
    findArchive(location, [python.archive.fileName, `${python.folder}.tar.gz`], isPartial)
  )
}

async function findFolder(
  dataset: PublishedDataset,
  location: string,
  subfolderNames: string[],
  isPartial: boolean,
): Promise<LocalSource | null> {
  for (const folder of subfolderNames.map((name) => (name ? path.join(location, name) : location)))
    if (await isOfficialFolder(dataset, folder))
      return { kind: 'folder', path: folder, isPartial: isPartial || folder.endsWith('-part') }
  return null
}

async function findArchive(
  location: string,
  names: string[],
  isPartial: boolean,
): Promise<LocalSource | null> {
  const decompressedNames = names.map((name) => name.replace(/\.tar\.gz$/, '.tar'))
  for (const file of [...names, ...decompressedNames].map((name) => path.join(location, name)))
    if (await isFile(file)) return { kind: 'archive', path: file, isPartial }
  return null
}

export async function isOtherDataset(
  dataset: PublishedDataset,
  { kind, path: location }: LocalSource,
): Promise<boolean> {
  if (kind === 'parquet') return false
  const files =
    kind === 'archive' ? [await openLazyFile(location)] : await openOfficialFiles(dataset, location)
  return getFileFormat(dataset).isOtherDataset(dataset, files)
}

/** Opens a file without reading it. Messages to the user name its whole path. */
export const openLazyFile = async (location: string): Promise<File> =>
  new File([await openAsBlob(location)], location)

/** Opens those of the official files that are in a folder. */
const openOfficialFiles = async (dataset: PublishedDataset, folder: string): Promise<File[]> => {
  const filePaths = await Promise.all(
    [...dataset.trainFiles, ...dataset.testFiles].map((name) => findFile(dataset, folder, name)),
  )
  return Promise.all(
    filePaths.flatMap((location) => (location === null ? [] : openLazyFile(location))),
  )
}

/**
 * Recognizes the official folder by its training files, because other versions of the data set have
 * the same `batches.meta.txt`.
 */
export async function isOfficialFolder(
  dataset: PublishedDataset,
  folder: string,
): Promise<boolean> {
  // A folder with a manifest holds the lab's own prepared copy, and not the official files.
  if (await isFile(path.join(folder, 'manifest.json'))) return false
  return (await findFile(dataset, folder, dataset.trainFiles[0])) !== null
}

/**
 * Finds an official file in a folder. Some may be compressed, and may have been renamed a little.
 */
async function findFile(
  dataset: PublishedDataset,
  folder: string,
  fileName: string,
): Promise<string | null> {
  const { findOfficialName } = getFileFormat(dataset)
  const names = (await listNames(folder)).filter((name) => findOfficialName(name) === fileName)
  // The exact official name is preferred. Folders are skipped, because `train`, a file of
  // CIFAR-100, is also a common name for a folder.
  for (const file of [fileName, ...names].map((name) => path.join(folder, name)))
    if (await isFile(file)) return file
  return null
}

const isFile = (file: string) =>
  stat(file).then(
    (stats) => stats.isFile(),
    () => false,
  )

/**
 * Reads the official files in a folder.
 * @param isPartial whether some training files may be missing, where a data set has many
 * @throws LabError `dataset` naming the file that is missing
 */
export async function readOfficialFolder(
  dataset: PublishedDataset,
  folder: string,
  isPartial: boolean,
): Promise<OfficialFiles> {
  const { mayLackTrainFiles, read } = getFileFormat(dataset)
  const requiredFiles =
    isPartial && mayLackTrainFiles
      ? [dataset.trainFiles[0], ...dataset.testFiles]
      : [...dataset.trainFiles, ...dataset.testFiles]
  for (const fileName of requiredFiles) {
    const file = (await findFile(dataset, folder, fileName)) ?? path.join(folder, fileName)
    await access(file, constants.R_OK).catch((error: unknown) => {
      throw new LabError(
        'dataset',
        `${file}: cannot be read (${(error as Error).message}); the ${dataset.title} folder needs ${[...dataset.trainFiles, ...dataset.testFiles].join(', ')}${dataset.python ? ' (without .bin in the Python version)' : ''}.`,
        { cause: error },
      )
    })
  }
  return read(dataset, await openOfficialFiles(dataset, folder))
}
