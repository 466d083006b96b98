/* Makes sure that a data set is there: finds or downloads its official files, and stores them in the form that workers read. */

import { rm, stat } from 'node:fs/promises'
import path from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import {
  type Dataset,
  type DatasetManifest,
  datasetFormats,
  fileFormatOf,
  formatNames,
  isFormatName,
  LabError,
  messageOf,
  type OfficialFiles,
  type PublishedSet,
  prepareImages,
  speeches,
} from '../../engine/index.ts'
import { datasetsFolder, downloadsFolder, shownCommand } from '../system/paths.ts'
import { download } from './download.ts'
import { type DownloadProgress, describeDownload } from './download-progress.ts'
import { findFileDataset, openFileDataset } from './file-dataset.ts'
import { fileAt, type LocalSource, readOfficialFolder } from './local-source.ts'
import { storePrepared } from './store.ts'
import { findUsualSource } from './usual-source.ts'

export interface DatasetProgress {
  stage: 'download' | 'check' | 'unpack' | 'convert' | 'store'
  /** how much of the stage is done */
  fraction: number
  /** for the user, such as `35 min left, 12 of 170 MB` */
  detail: string
}

export interface PrepareDatasetOptions {
  /** folder of data sets, in which `<name>/` is created */
  root: string
  /** null to download the official files */
  source: LocalSource | null
  skipChecksum?: boolean
  /** folder for downloads until the data set is prepared */
  downloadsRoot?: string
  /** keeps the data set that another process has prepared in the meantime */
  unlessThere?: boolean
  onProgress?: (progress: DatasetProgress) => void
  signal?: AbortSignal
}

/** No address has delivered the official files. The message says what each did, and what to do instead. */
export class DownloadError extends LabError {
  constructor({ name, title }: PublishedSet, cause: unknown) {
    const advice = `The next try continues with what has come. With a local copy: ${shownCommand} datasets ${name} --from FILE_OR_FOLDER`
    super('dataset', `${title} could not be downloaded: ${messageOf(cause).replace(/\.$/, '')}. ${advice}`, { cause })
  }
}

/**
 * Prepares a data set from its official files. If this fails, nothing is left behind.
 * @throws LabError `dataset` naming the file and byte offset of an error; the reason of `signal` when it fires
 */
export async function prepareDataset(format: PublishedSet, options: PrepareDatasetOptions): Promise<DatasetManifest> {
  try {
    return await prepareFromSource(format, options)
  } catch (error) {
    if (!options.source?.isOptional || !(error instanceof LabError) || options.signal?.aborted) throw error
    process.stderr.write(`\nDownloading ${format.title}, because the copy on this machine cannot be used: ${error.message}\n`)
    return prepareFromSource(format, { ...options, source: null })
  }
}

async function prepareFromSource(format: PublishedSet, options: PrepareDatasetOptions): Promise<DatasetManifest> {
  const { root, source, signal, onProgress = () => {} } = options
  const partial = source?.partial ?? false
  const files = await readFiles(format, options)
  const prepared = await prepareImages(format, files, {
    partial,
    source: source ? `local copy ${path.basename(source.path)}` : `official ${addressOf(format)}`,
    onProgress: (fraction) => onProgress({ stage: 'convert', fraction, detail: '' }),
    pause: async () => {
      await nextTurn()
      signal?.throwIfAborted()
    },
  })
  onProgress({ stage: 'store', fraction: 0, detail: '' })
  if (!options.unlessThere || !(await findFileDataset(root, format.name))) await storePrepared(root, prepared, signal)
  onProgress({ stage: 'store', fraction: 1, detail: '' })
  if (!source) await removeDownloads(format, options)
  return prepared.manifest
}

const addressOf = ({ downloads }: PublishedSet) =>
  downloads.length === 1 ? `archive ${downloads[0].url}` : `files at ${new URL('.', downloads[0].url)}`

async function readFiles(format: PublishedSet, options: PrepareDatasetOptions): Promise<OfficialFiles> {
  const { source, skipChecksum, signal, onProgress } = options
  if (source?.kind === 'folder') return readOfficialFolder(format, source.path, source.partial)
  const folder = source ? '' : await downloadFiles(format, options)
  if (!format.archive) return readOfficialFolder(format, folder, false)
  const file = await fileAt(source?.path ?? path.join(folder, format.archive.fileName))
  try {
    return await fileFormatOf(format).read(format, [file], {
      // Downloads have been checked.
      skipChecksum: skipChecksum || !source,
      onProgress(stage, fraction) {
        signal?.throwIfAborted()
        onProgress?.({ stage, fraction, detail: '' })
      },
    })
  } catch (error) {
    signal?.throwIfAborted()
    throw error
  }
}

/** Downloads the official files and returns their folder. Files that an interrupted attempt has completed are kept. */
async function downloadFiles(format: PublishedSet, options: PrepareDatasetOptions): Promise<string> {
  const { downloads } = format
  const { signal, onProgress } = options
  const folder = downloadFolder(format, options)
  const total = downloads.reduce((sum, { bytes }) => sum + bytes, 0)
  let complete = 0
  for (const { fileName, ...published } of downloads) {
    const file = path.join(folder, fileName)
    const later = total - complete - published.bytes
    const report = ({ storedBytes, awaitedBytes, ...pace }: DownloadProgress) =>
      onProgress?.(describeDownload({ ...pace, storedBytes: complete + storedBytes, awaitedBytes: awaitedBytes + later }, total))
    const isThere = await stat(file).then(
      ({ size }) => size === published.bytes,
      () => false,
    )
    if (!isThere)
      await download({ ...published, file }, { onProgress: report, signal }).catch((cause: unknown) => {
        signal?.throwIfAborted()
        throw new DownloadError(format, cause)
      })
    complete += published.bytes
  }
  return folder
}

async function removeDownloads(format: PublishedSet, options: PrepareDatasetOptions): Promise<void> {
  // Downloading it again for the next data set would take long.
  if (format.archive?.hasOthers) return
  const folder = downloadFolder(format, options)
  for (const { fileName } of format.downloads) await rm(path.join(folder, fileName), { force: true })
}

/** Data sets of several files have a folder each, because their files may have the same names. */
const downloadFolder = ({ name, downloads }: PublishedSet, { downloadsRoot = downloadsFolder }: PrepareDatasetOptions) =>
  downloads.length === 1 ? downloadsRoot : path.join(downloadsRoot, name)

export interface EnsureDatasetOptions {
  root?: string
  onProgress?: (progress: DatasetProgress) => void
  signal?: AbortSignal
}

/**
 * Opens a prepared data set. If it is missing, prepares it first: from a copy in one of the usual places, or from a download.
 * @throws LabError `dataset`
 */
export async function ensureDataset(
  name: string,
  { root = datasetsFolder, onProgress, signal }: EnsureDatasetOptions = {},
): Promise<Dataset> {
  if (name === speeches.name) return openFileDataset(root, name)
  if (!isFormatName(name)) throw new LabError('dataset', `got data set "${name}"; allowed: ${[speeches.name, ...formatNames].join(', ')}`)
  try {
    return await openFileDataset(root, name)
  } catch {
    const format = datasetFormats[name]
    await prepareDataset(format, { root, source: await findUsualSource(format), onProgress, signal, unlessThere: true })
    return openFileDataset(root, name)
  }
}
