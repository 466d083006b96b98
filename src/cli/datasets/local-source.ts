/* Finds the official files of a data set in a place on this machine, and reads them. */

import { openAsBlob } from 'node:fs'
import { access, constants, readdir, stat } from 'node:fs/promises'
import path from 'node:path'
import {
  getFileFormat,
  LabError,
  type OfficialFiles,
  type PublishedDataset,
} from '../../engine/index.ts'

/** A place on this machine that holds the official files of a data set. */
export interface LocalSource {
  /** `parquet` is a folder with the files of Hugging Face */
  kind: 'archive' | 'folder' | 'parquet'
  path: string
  /** whether the files may contain fewer records than the official ones */
  partial: boolean
  /**
   * Another program has left it there, and the user has not named it. If it cannot be read, the
   * data set is downloaded.
   */
  isOptional?: boolean
}

/**
 * Looks for the official files at `place`. It can be the archive, one of the files, the official
 * folder, or a folder that contains one of them. The official folder may have `-part` at the end of
 * its name, if it contains only some of the records.
 * @returns null when this data set is not there
 * @throws LabError `dataset` when `place` does not exist
 */
export async function findLocalSource(
  format: PublishedDataset,
  place: string,
  partial = false,
): Promise<LocalSource | null> {
  const info = await stat(place).catch((error: unknown) => {
    throw new LabError('dataset', `${place}: no such file or folder.`, { cause: error })
  })
  if (info.isFile() && place.endsWith('.parquet'))
    return findParquet(format, path.dirname(place), partial)
  if (info.isFile() && format.archive && !getFileFormat(format).findOfficialName(place))
    return { kind: 'archive', path: place, partial }
  if (info.isFile()) return findFolder(format, path.dirname(place), [''], partial)
  return searchFolder(format, place, partial, MAX_DEPTH)
}

const MAX_DEPTH = 2

/**
 * Also looks into subfolders that are named after the data set, because many programs unpack an
 * archive into a folder of its name.
 */
async function searchFolder(
  format: PublishedDataset,
  folder: string,
  partial: boolean,
  depth: number,
): Promise<LocalSource | null> {
  const found =
    (await findOfficial(format, folder, partial)) ?? (await findParquet(format, folder, partial))
  if (found || depth === 0) return found
  // Kaggle calls every download archive.zip.
  const likelyName = new RegExp(
    `${format.name.replace(/-|(?<=\D)(?=\d)/g, '.?')}(?!\\d)|^archive`,
    'i',
  )
  for (const name of await listNames(folder)) {
    const below =
      likelyName.test(name) &&
      (await searchFolder(format, path.join(folder, name), partial, depth - 1))
    if (below && !(await isOther(format, below))) return below
  }
  return null
}

/**
 * @param folder the one with the files, a clone of their repository, or its folder in the cache of
 * Hugging Face
 */
export async function findParquet(
  { huggingFace }: PublishedDataset,
  folder: string,
  partial = false,
): Promise<LocalSource | null> {
  if (!huggingFace) return null
  const snapshots = (await listNames(path.join(folder, 'snapshots'))).map(
    (revision) => `snapshots/${revision}/plain_text`,
  )
  for (const candidate of ['', 'plain_text', ...snapshots].map((name) => path.join(folder, name))) {
    const file = path.join(candidate, huggingFace.train.fileName)
    if (!(await isFile(file))) continue
    const { hasOtherColumns } = await import('./cifar-parquet.ts')
    if (!(await hasOtherColumns(file))) return { kind: 'parquet', path: candidate, partial }
  }
  return null
}

const listNames = (folder: string): Promise<string[]> => readdir(folder).catch(() => [])

async function findOfficial(
  format: PublishedDataset,
  place: string,
  partial: boolean,
): Promise<LocalSource | null> {
  const { archive, ownersFile, python } = format
  const archives = archive
    ? [archive.fileName, ...(ownersFile ? [ownersFile, 'matlab.zip'] : [])]
    : []
  const withParts = (names: string[]) => names.flatMap((name) => [name, `${name}-part`])
  const found =
    (await findFolder(format, place, ['', ...withParts(format.folders)], partial)) ??
    (await findArchive(place, archives, partial))
  if (found || !python) return found
  // The second is where Keras 3 unpacks it.
  const folders = [...withParts([python.folder]), `${python.folder}-target/${python.folder}`]
  return (
    (await findFolder(format, place, folders, partial)) ??
    findArchive(place, [python.archive.fileName, `${python.folder}.tar.gz`], partial)
  )
}

async function findFolder(
  format: PublishedDataset,
  place: string,
  names: string[],
  partial: boolean,
): Promise<LocalSource | null> {
  for (const folder of names.map((name) => (name ? path.join(place, name) : place)))
    if (await looksOfficial(format, folder))
      return { kind: 'folder', path: folder, partial: partial || folder.endsWith('-part') }
  return null
}

async function findArchive(
  place: string,
  names: string[],
  partial: boolean,
): Promise<LocalSource | null> {
  const asBrowsersSave = names.map((name) => name.replace(/\.tar\.gz$/, '.tar'))
  for (const file of [...names, ...asBrowsersSave].map((name) => path.join(place, name)))
    if (await isFile(file)) return { kind: 'archive', path: file, partial }
  return null
}

/** Whether what was found belongs to another data set. */
export async function isOther(
  format: PublishedDataset,
  { kind, path: place }: LocalSource,
): Promise<boolean> {
  if (kind === 'parquet') return false
  const files = kind === 'archive' ? [await fileAt(place)] : await separateFiles(format, place)
  return getFileFormat(format).isOtherDataset(format, files)
}

/** Opens a file without reading it. Messages to the user name its whole path. */
export const fileAt = async (place: string): Promise<File> =>
  new File([await openAsBlob(place)], place)

/** Opens those official files that are in a folder. */
const separateFiles = async (format: PublishedDataset, folder: string): Promise<File[]> => {
  const places = await Promise.all(
    [...format.trainFiles, ...format.testFiles].map((name) => findFile(format, folder, name)),
  )
  return Promise.all(places.flatMap((place) => (place === null ? [] : fileAt(place))))
}

/**
 * Recognizes the official folder by its training files, because other versions of the data set have
 * the same `batches.meta.txt`.
 */
export async function looksOfficial(format: PublishedDataset, folder: string): Promise<boolean> {
  if (await isFile(path.join(folder, 'manifest.json'))) return false
  return (await findFile(format, folder, format.trainFiles[0])) !== null
}

/**
 * Finds an official file in a folder. Some may be compressed, and may have been renamed a little.
 */
async function findFile(
  format: PublishedDataset,
  folder: string,
  fileName: string,
): Promise<string | null> {
  const { findOfficialName: officialName } = getFileFormat(format)
  const names = (await listNames(folder)).filter((name) => officialName(name) === fileName)
  // The official name itself comes first. And `train`, a file of CIFAR-100, is also a common name
  // for a folder.
  for (const file of [fileName, ...names].map((name) => path.join(folder, name)))
    if (await isFile(file)) return file
  return null
}

const isFile = (file: string) =>
  stat(file).then(
    (info) => info.isFile(),
    () => false,
  )

/**
 * Reads the official files in a folder.
 * @param partial whether some training files may be missing, where a data set has many
 * @throws LabError `dataset` naming the file that is missing
 */
export async function readOfficialFolder(
  format: PublishedDataset,
  folder: string,
  partial: boolean,
): Promise<OfficialFiles> {
  const { mayLackTrainFiles, read } = getFileFormat(format)
  const needed =
    partial && mayLackTrainFiles
      ? [format.trainFiles[0], ...format.testFiles]
      : [...format.trainFiles, ...format.testFiles]
  for (const fileName of needed) {
    const file = (await findFile(format, folder, fileName)) ?? path.join(folder, fileName)
    await access(file, constants.R_OK).catch((error: unknown) => {
      throw new LabError(
        'dataset',
        `${file}: cannot be read (${(error as Error).message}); the ${format.title} folder needs ${[...format.trainFiles, ...format.testFiles].join(', ')}${format.python ? ' (without .bin in the Python version)' : ''}.`,
        { cause: error },
      )
    })
  }
  return read(format, await separateFiles(format, folder))
}
