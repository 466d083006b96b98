/*
 * Makes sure that a data set is available: finds or downloads its official files, and converts them
 * to the format that workers read.
 */

import path from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { logTo } from '../../../setup/index.mjs'
import { prepareSpeeches } from '../../../setup/speeches.mjs'
import {
  type Dataset,
  type DatasetManifest,
  getErrorMessage,
  getFileFormat,
  isPublishedDatasetName,
  LabError,
  type OfficialFiles,
  type PublishedDataset,
  prepareImages,
  publishedDatasetNames,
  publishedDatasets,
  speeches,
} from '../../engine/index.ts'
import { datasetsFolder, downloadsFolder, isPackage, terminalCommand } from '../system/paths.ts'
import {
  applyHuggingFaceMirror,
  type DownloadSource,
  downloadFromBestSource,
} from './download-files.ts'
import type { DatasetProgress } from './download-progress.ts'
import { findExistingCopy } from './existing-copy.ts'
import { findFileDataset, openFileDataset } from './file-dataset.ts'
import { type LocalSource, openLazyFile, readOfficialFolder } from './local-source.ts'
import { storePreparedDataset } from './store.ts'

export type { DatasetProgress }

export interface PrepareDatasetOptions {
  /** The folder of data sets, in which `<name>/` is created. */
  root: string
  /** A local copy of the official files, or null to download them. */
  source: LocalSource | null
  skipChecksum?: boolean
  /** The folder that holds downloads until the data set is prepared. */
  downloadsRoot?: string
  /** Whether to keep a data set that another process has prepared in the meantime. */
  keepsExisting?: boolean
  onProgress?: (progress: DatasetProgress) => void
  signal?: AbortSignal
}

/**
 * No host has delivered the official files. The message says how each failed, and what to do
 * instead.
 */
export class DownloadError extends LabError {
  constructor({ name, title }: PublishedDataset, cause: unknown) {
    const advice = `The next try continues with what has come. With a local copy: ${terminalCommand} datasets ${name} --from FILE_OR_FOLDER`
    super(
      'dataset',
      `${title} could not be downloaded: ${getErrorMessage(cause).replace(/\.$/, '')}. ${advice}`,
      { cause },
    )
  }
}

/**
 * Prepares a data set from its official files. If this fails, nothing is left behind.
 * @throws LabError `dataset` naming the file and byte offset of an error; the reason of `signal`
 * when it fires
 */
export async function prepareDataset(
  publishedDataset: PublishedDataset,
  options: PrepareDatasetOptions,
): Promise<DatasetManifest> {
  const { source, signal } = options
  if (!source) return prepareFromDownload(publishedDataset, options)
  try {
    const origin =
      source.kind === 'parquet'
        ? `of Hugging Face's ${publishedDataset.huggingFace?.repository}`
        : path.basename(source.path)
    return await convertAndStore(publishedDataset, source, `local copy ${origin}`, options)
  } catch (error) {
    signal?.throwIfAborted()
    if (!source.isOptional || !(error instanceof LabError)) throw error
    process.stderr.write(
      `\nDownloading ${publishedDataset.title}, because the copy on this machine cannot be used: ${error.message}\n`,
    )
    return prepareFromDownload(publishedDataset, options)
  }
}

async function prepareFromDownload(
  publishedDataset: PublishedDataset,
  options: PrepareDatasetOptions,
): Promise<DatasetManifest> {
  const { onProgress, signal } = options
  const sources = listDownloadSources(publishedDataset, options)
  return downloadFromBestSource({
    sources,
    findResult: () => findExistingManifest(publishedDataset, options),
    onProgress,
    signal,
  }).catch((cause: unknown) => {
    signal?.throwIfAborted()
    throw new DownloadError(publishedDataset, cause)
  })
}

/** Hugging Face comes first, because the official host of CIFAR-10 can take most of an hour. */
function listDownloadSources(
  publishedDataset: PublishedDataset,
  options: PrepareDatasetOptions,
): DownloadSource<DatasetManifest>[] {
  const { name, archive, downloads, huggingFace } = publishedDataset
  const { downloadsRoot = downloadsFolder } = options
  // Files that are not in an archive get a folder of their own, because those of another data set
  // may have the same names.
  const folder = path.join(downloadsRoot, name)
  // The download has already verified the checksums.
  const createConverter = (kind: LocalSource['kind'], location: string, origin: string) => () =>
    convertAndStore(publishedDataset, { kind, path: location, isPartial: false }, origin, {
      ...options,
      skipChecksum: true,
    })
  const [{ url }] = downloads
  const officialSource = archive
    ? {
        folder: downloadsRoot,
        files: downloads,
        keepsFiles: archive.hasOtherDatasets,
        use: createConverter(
          'archive',
          path.join(downloadsRoot, archive.fileName),
          `official archive ${url}`,
        ),
      }
    : {
        folder,
        files: downloads,
        use: createConverter('folder', folder, `official files at ${new URL('.', url)}`),
      }
  if (!huggingFace) return [officialSource]
  const files = [huggingFace.train, huggingFace.test].map(applyHuggingFaceMirror)
  return [
    {
      folder,
      files,
      use: createConverter('parquet', folder, `Hugging Face's ${huggingFace.repository}`),
    },
    officialSource,
  ]
}

/** Returns the manifest of an existing data set that must not be replaced, or null. */
async function findExistingManifest(
  { name }: PublishedDataset,
  { root, keepsExisting }: PrepareDatasetOptions,
): Promise<DatasetManifest | null> {
  const dataset = keepsExisting ? await findFileDataset(root, name) : null
  return dataset?.manifest ?? null
}

/** @param origin where the files come from, for the manifest */
async function convertAndStore(
  publishedDataset: PublishedDataset,
  source: LocalSource,
  origin: string,
  options: PrepareDatasetOptions,
) {
  const { root, signal, onProgress = () => {} } = options
  const preparedDataset = await prepareImages(
    publishedDataset,
    await readFiles(publishedDataset, source, options),
    {
      partial: source.isPartial,
      source: origin,
      onProgress: (fraction) => onProgress({ stage: 'convert', fraction, detail: '' }),
      pause: async () => {
        await nextTurn()
        signal?.throwIfAborted()
      },
    },
  )
  onProgress({ stage: 'store', fraction: 0, detail: '' })
  const existingManifest = await findExistingManifest(publishedDataset, options)
  if (!existingManifest) await storePreparedDataset(root, preparedDataset, signal)
  onProgress({ stage: 'store', fraction: 1, detail: '' })
  return existingManifest ?? preparedDataset.manifest
}

async function readFiles(
  publishedDataset: PublishedDataset,
  source: LocalSource,
  options: PrepareDatasetOptions,
): Promise<OfficialFiles> {
  const onProgress = (stage: DatasetProgress['stage'], fraction: number) => {
    options.signal?.throwIfAborted()
    options.onProgress?.({ stage, fraction, detail: '' })
  }
  if (source.kind === 'folder')
    return readOfficialFolder(publishedDataset, source.path, source.isPartial)
  if (source.kind === 'parquet' && publishedDataset.huggingFace) {
    const { readCifarParquet } = await import('./cifar-parquet.ts')
    return readCifarParquet(
      publishedDataset,
      publishedDataset.huggingFace,
      source.path,
      (fraction) => onProgress('unpack', fraction),
    )
  }
  return getFileFormat(publishedDataset).read(publishedDataset, [await openLazyFile(source.path)], {
    skipChecksum: options.skipChecksum,
    onProgress,
  })
}

export interface EnsureDatasetOptions {
  root?: string
  onProgress?: (progress: DatasetProgress) => void
  signal?: AbortSignal
}

/**
 * Opens a prepared data set. If it is missing, prepares it first: from a copy in one of the usual
 * places, or from a download.
 * @throws LabError `dataset`
 */
export async function ensureDataset(
  name: string,
  { root = datasetsFolder, onProgress, signal }: EnsureDatasetOptions = {},
): Promise<Dataset> {
  if (name === speeches.name) {
    // The npm package ships with this data set.
    if (!isPackage) await prepareSpeeches(logTo(process.stderr))
    return openFileDataset(root, name)
  }
  if (!isPublishedDatasetName(name))
    throw new LabError(
      'dataset',
      `got data set "${name}"; allowed: ${[speeches.name, ...publishedDatasetNames].join(', ')}`,
    )
  const preparedDataset = await findFileDataset(root, name)
  if (preparedDataset) return preparedDataset
  const publishedDataset = publishedDatasets[name]
  try {
    await prepareDataset(publishedDataset, {
      root,
      source: await findExistingCopy(publishedDataset),
      onProgress,
      signal,
      keepsExisting: true,
    })
  } catch (cause) {
    if (!(cause instanceof DownloadError)) throw cause
    throw new LabError(
      'dataset',
      `${cause.message}\nThe demo needs no download: ${terminalCommand} run --recipe demo`,
      { cause },
    )
  }
  return openFileDataset(root, name)
}
