/*
 * Data sets that a browser has prepared from official files and keeps in its own storage, so that
 * they work without a server.
 */

import {
  type Dataset,
  type DatasetManifest,
  getFileFormat,
  LabError,
  logIgnored,
  openPreparedDataset,
  type PreparedDataset,
  type PublishedDataset,
  parseManifest,
  prepareImages,
  recognizeDatasetFiles,
} from '../../engine/index.ts'

/** The folder in the origin private file system (OPFS) that has a subfolder for each data set. */
const ROOT_FOLDER = 'tabswarm-datasets'

export interface OpfsProgress {
  dataset: Pick<PublishedDataset, 'name' | 'title'>
  stage: 'check' | 'unpack' | 'convert' | 'store'
  /** The progress of all stages together, from 0 to 1. */
  fraction: number
}

/** Where each stage begins within the whole progress, and its share of that. */
const STAGE_SPANS = {
  unpack: { start: 0.1, share: 0.5 },
  convert: { start: 0.6, share: 0.2 },
  store: { start: 0.8, share: 0.2 },
}

/** Converts the progress within a stage to the progress of all stages together. */
const scaleToStage = (stage: keyof typeof STAGE_SPANS, fraction: number) =>
  STAGE_SPANS[stage].start + STAGE_SPANS[stage].share * fraction

interface OpfsOptions {
  skipChecksum?: boolean
  /** The data set that the user has chosen, for files that contain several. */
  preferredName?: string
  onProgress?: (progress: OpfsProgress) => void
}

/**
 * Prepares official files that the user dropped on the page, and stores them in OPFS: an archive,
 * or all files of a data set. Pages leave this to a Web Worker, because it takes seconds, and
 * because Safari before version 26 lets only Web Workers write. The manifest is written last, so an
 * incomplete data set is never mistaken for a complete one.
 * @throws LabError `dataset` if the files are not official ones, or the browser cannot store them
 */
export async function prepareInOpfs(
  files: readonly File[],
  options: OpfsOptions = {},
): Promise<DatasetManifest> {
  const dataset = await recognizeCompleteDataset(files, options.preferredName)
  const { name, title } = dataset
  const reportProgress = (stage: OpfsProgress['stage'], fraction: number) =>
    options.onProgress?.({ dataset: { name, title }, stage, fraction })
  reportProgress('check', 0)
  // This comes first, because browsers that store nothing, as on plain http, have no WebCrypto for
  // the checksum either.
  const root = await openDatasetsFolder({ create: true })
  const officialFiles = await getFileFormat(dataset).read(dataset, files, {
    skipChecksum: options.skipChecksum,
    onProgress: (stage, fraction) =>
      reportProgress(stage, stage === 'unpack' ? scaleToStage('unpack', fraction) : 0),
  })
  const prepared = await prepareImages(dataset, officialFiles, {
    partial: false,
    source: `${files.map(({ name }) => name).join(', ')}, dropped on the page`,
    onProgress: (fraction) => reportProgress('convert', scaleToStage('convert', fraction)),
  })
  await storeDataset(root, prepared, (fraction) =>
    reportProgress('store', scaleToStage('store', fraction)),
  )
  return prepared.manifest
}

async function recognizeCompleteDataset(
  files: readonly File[],
  preferredName?: string,
): Promise<PublishedDataset> {
  const dataset = await recognizeDatasetFiles(files, preferredName)
  if (!dataset)
    throw new LabError(
      'dataset',
      `${files[0].name}: not an official archive; drop the archive or folder of CIFAR-10 or CIFAR-100 (binary or Python version), gzip.zip of EMNIST, or the four files of MNIST or Fashion-MNIST. Your own images belong in “Teach it together”. A run opens from its “Everything (.zip)”, and a model from its .safetensors file.`,
    )
  const officialNames = files.map(({ name }) => getFileFormat(dataset).findOfficialName(name))
  // An archive has no official file name, and is checked when it is unpacked.
  const missingFiles = officialNames[0]
    ? [...dataset.trainFiles, ...dataset.testFiles].filter((name) => !officialNames.includes(name))
    : []
  if (missingFiles.length > 0) {
    const advice = dataset.python
      ? 'drop the whole folder on the page (the Python version has them without .bin)'
      : 'drop all four files on the page'
    throw new LabError('dataset', `${missingFiles.join(', ')}: missing; ${advice}.`)
  }
  return dataset
}

/**
 * Writes a data set. Only one tab writes at a time, so any incomplete data set was left by a tab
 * that has been closed, and can be removed.
 */
const storeDataset = async (
  root: FileSystemDirectoryHandle,
  prepared: PreparedDataset,
  onProgress: (fraction: number) => void,
): Promise<void> =>
  await navigator.locks.request(ROOT_FOLDER, async () => {
    const { manifest, files } = prepared
    const contents = [
      ...Object.entries(files),
      ['manifest.json', new TextEncoder().encode(JSON.stringify(manifest))] as const,
    ]
    await removeIncomplete(root)
    await root.removeEntry(manifest.name, { recursive: true }).catch(ignoreNotFound)
    let currentFileName = ''
    try {
      const folder = await root.getDirectoryHandle(manifest.name, { create: true })
      for (const [i, [fileName, bytes]] of contents.entries()) {
        currentFileName = fileName
        await writeFile(folder, fileName, bytes)
        onProgress((i + 1) / contents.length)
      }
    } catch (error) {
      await root.removeEntry(manifest.name, { recursive: true }).catch(ignoreNotFound)
      const neededBytes = contents.reduce((sum, [, { length }]) => sum + length, 0)
      throw new LabError(
        'dataset',
        `the browser could not store ${manifest.title}: ${await explainWriteFailure(error, currentFileName, neededBytes)}`,
        {
          cause: error,
        },
      )
    }
  })

async function removeIncomplete(root: FileSystemDirectoryHandle): Promise<void> {
  const incompleteNames: string[] = []
  for await (const [name, folder] of root.entries()) {
    if (!(folder instanceof FileSystemDirectoryHandle)) continue
    const manifestFile = await folder.getFileHandle('manifest.json').catch(() => null)
    if (!manifestFile) incompleteNames.push(name)
  }
  for (const name of incompleteNames) await root.removeEntry(name, { recursive: true })
}

/**
 * Explains why a write failed. Browsers say little about a full storage, and some nothing at all.
 */
async function explainWriteFailure(
  error: unknown,
  fileName: string,
  neededBytes: number,
): Promise<string> {
  const { quota = 0, usage = 0 } = await navigator.storage
    .estimate()
    .catch(() => ({}) as StorageEstimate)
  const freeBytes = quota - usage
  const isFull =
    (error instanceof DOMException && error.name === 'QuotaExceededError') ||
    freeBytes < neededBytes
  const reason = isFull ? 'its storage is full' : describeError(error)
  const formatMegabytes = (bytes: number) => `${Math.ceil(bytes / 1e6)} MB`
  return `${reason} (while writing ${fileName}). It needs ${formatMegabytes(neededBytes)}, and ${formatMegabytes(Math.max(freeBytes, 0))} are free for this site. Free some disk space, or delete data of this site in the browser's settings.`
}

/**
 * Opens a data set that is stored in OPFS.
 * @throws LabError `dataset` if it is missing or incomplete
 */
export async function openOpfsDataset(name: string): Promise<Dataset> {
  let folder: FileSystemDirectoryHandle
  let manifestJson: string
  try {
    const root = await openDatasetsFolder({ create: false })
    folder = await root.getDirectoryHandle(name)
    const manifestHandle = await folder.getFileHandle('manifest.json')
    manifestJson = await (await manifestHandle.getFile()).text()
  } catch (error) {
    throw new LabError(
      'dataset',
      `this browser has no data set "${name}"; drop its official files on the page.`,
      { cause: error },
    )
  }
  const manifest = parseManifest(manifestJson, `${name}/manifest.json in this browser`, name)
  return openPreparedDataset(manifest, async ({ name: fileName, bytes }, start, count) => {
    try {
      const file = await (await folder.getFileHandle(fileName)).getFile()
      if (file.size !== bytes)
        throw new LabError('dataset', `${file.size} bytes, expected ${bytes}`)
      return new Uint8Array(await file.slice(start, start + count).arrayBuffer())
    } catch (error) {
      throw new LabError(
        'dataset',
        `${name}/${fileName} in this browser: ${describeError(error)}; drop its official files on the page again.`,
        {
          cause: error,
        },
      )
    }
  })
}

/** Lists the data sets that are complete in this browser. The list is empty without OPFS. */
export async function listOpfsDatasets(): Promise<string[]> {
  const names: string[] = []
  try {
    const root = await openDatasetsFolder({ create: false })
    for await (const name of root.keys())
      if (await openOpfsDataset(name).catch(() => null)) names.push(name)
  } catch (error) {
    // There is no OPFS, or nothing in it yet.
    logIgnored('data', 'listing stored data sets')(error)
  }
  return names
}

/** Returns the size of all data sets in this browser. */
export async function measureOpfsDatasets(): Promise<number> {
  let bytes = 0
  for (const name of await listOpfsDatasets()) {
    const folder = await (await openDatasetsFolder({ create: false })).getDirectoryHandle(name)
    for await (const file of folder.values())
      if (file instanceof FileSystemFileHandle) bytes += (await file.getFile()).size
  }
  return bytes
}

/** Deletes all data sets in this browser. */
export async function removeOpfsDatasets(): Promise<void> {
  const root = await openDatasetsFolder({ create: false }).catch(() => null)
  if (!root) return
  await navigator.locks.request(ROOT_FOLDER, async () => {
    for await (const name of root.keys()) await root.removeEntry(name, { recursive: true })
  })
}

async function openDatasetsFolder(options: {
  create: boolean
}): Promise<FileSystemDirectoryHandle> {
  if (typeof navigator === 'undefined' || !navigator.storage?.getDirectory)
    throw new LabError(
      'dataset',
      'browsers only keep data sets for pages that came by https or from localhost. Open this page there, or prepare the data set on the computer that runs the lab: node scripts/lab.mjs datasets cifar10 (or another name)',
    )
  const root = await navigator.storage.getDirectory().catch((error: unknown) => {
    throw new LabError(
      'dataset',
      `this browser keeps no data sets for this page (${describeError(error)}); a private window may be why.`,
      {
        cause: error,
      },
    )
  })
  return root.getDirectoryHandle(ROOT_FOLDER, options)
}

async function writeFile(
  folder: FileSystemDirectoryHandle,
  fileName: string,
  bytes: Uint8Array,
): Promise<void> {
  const file: FileSystemFileHandle & Partial<SyncFileHandle> = await folder.getFileHandle(
    fileName,
    { create: true },
  )
  // Only Web Workers have this way of writing, and Safari before version 26 has no other.
  if (file.createSyncAccessHandle) {
    const access = await file.createSyncAccessHandle()
    try {
      const writtenBytes = access.write(bytes as Uint8Array<ArrayBuffer>)
      if (writtenBytes !== bytes.length)
        throw new DOMException(
          `${writtenBytes} of ${bytes.length} bytes were written`,
          'QuotaExceededError',
        )
    } finally {
      access.close()
    }
    return
  }
  const writable = await file.createWritable()
  await writable.write(bytes as Uint8Array<ArrayBuffer>)
  await writable.close()
}

/** The part of a file handle that TypeScript declares only for Web Workers. */
interface SyncFileHandle {
  createSyncAccessHandle(): Promise<{
    write(bytes: Uint8Array<ArrayBuffer>): number
    close(): void
  }>
}

function ignoreNotFound(error: unknown): void {
  if (!(error instanceof DOMException && error.name === 'NotFoundError')) throw error
}

/** Errors of some browsers have a name only. */
const describeError = (error: unknown) =>
  error instanceof Error ? error.message || error.name : String(error)
