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

/**
 * Folder in the browser's private file system (OPFS), which has a folder for each prepared data
 * set.
 */
const ROOT_FOLDER = 'tabswarm-datasets'

export interface OpfsProgress {
  format: Pick<PublishedDataset, 'name' | 'title'>
  stage: 'check' | 'unpack' | 'convert' | 'store'
  /** progress of all stages together, from 0 to 1 */
  fraction: number
}

interface OpfsOptions {
  skipChecksum?: boolean
  /** the data set that the user has chosen, for files that contain several */
  chosen?: string
  onProgress?: (progress: OpfsProgress) => void
}

/**
 * Prepares official files that the user dropped on the page, and stores them in OPFS: an archive,
 * or all files of a data set. Pages leave this to a worker, because it takes seconds, and because
 * Safari before version 26 lets only workers write. The manifest is written last, so an incomplete
 * data set is never mistaken for a complete one.
 * @throws LabError `dataset` if the files are not official ones, or the browser cannot store them
 */
export async function prepareInOpfs(
  files: readonly File[],
  options: OpfsOptions = {},
): Promise<DatasetManifest> {
  const format = await formatOf(files, options.chosen)
  const { name, title } = format
  const report = (stage: OpfsProgress['stage'], fraction: number) =>
    options.onProgress?.({ format: { name, title }, stage, fraction })
  report('check', 0)
  // This comes first, because browsers that store nothing, as on plain http, have no WebCrypto for
  // the checksum either.
  const root = await datasetsFolder({ create: true })
  const official = await getFileFormat(format).read(format, files, {
    skipChecksum: options.skipChecksum,
    onProgress: (stage, fraction) => report(stage, stage === 'unpack' ? 0.1 + 0.5 * fraction : 0),
  })
  const prepared = await prepareImages(format, official, {
    partial: false,
    source: `${files.map(({ name }) => name).join(', ')}, dropped on the page`,
    onProgress: (fraction) => report('convert', 0.6 + 0.2 * fraction),
  })
  await store(root, prepared, (fraction) => report('store', 0.8 + 0.2 * fraction))
  return prepared.manifest
}

async function formatOf(files: readonly File[], chosen?: string): Promise<PublishedDataset> {
  const format = await recognizeDatasetFiles(files, chosen)
  if (!format)
    throw new LabError(
      'dataset',
      `${files[0].name}: not an official archive; drop the archive or folder of CIFAR-10 or CIFAR-100 (binary or Python version), gzip.zip of EMNIST, or the four files of MNIST or Fashion-MNIST. Your own images belong in “Teach it together”.`,
    )
  const there = files.map(({ name }) => getFileFormat(format).findOfficialName(name))
  const missing = there[0]
    ? [...format.trainFiles, ...format.testFiles].filter((name) => !there.includes(name))
    : []
  if (missing.length > 0) {
    const advice = format.python
      ? 'drop the whole folder on the page (the Python version has them without .bin)'
      : 'drop all four files on the page'
    throw new LabError('dataset', `${missing.join(', ')}: missing; ${advice}.`)
  }
  return format
}

/**
 * Only one tab stores at a time, so that whatever is incomplete by then was left by a tab that has
 * been closed, and can be removed.
 */
const store = async (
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
    let writing = ''
    try {
      const folder = await root.getDirectoryHandle(manifest.name, { create: true })
      for (const [i, [fileName, bytes]] of contents.entries()) {
        writing = fileName
        await writeFile(folder, fileName, bytes)
        onProgress((i + 1) / contents.length)
      }
    } catch (error) {
      await root.removeEntry(manifest.name, { recursive: true }).catch(ignoreNotFound)
      const needed = contents.reduce((sum, [, { length }]) => sum + length, 0)
      throw new LabError(
        'dataset',
        `the browser could not store ${manifest.title}: ${await whyNotStored(error, writing, needed)}`,
        {
          cause: error,
        },
      )
    }
  })

async function removeIncomplete(root: FileSystemDirectoryHandle): Promise<void> {
  const incomplete: string[] = []
  for await (const [name, folder] of root.entries())
    if (
      folder instanceof FileSystemDirectoryHandle &&
      !(await folder.getFileHandle('manifest.json').catch(() => null))
    )
      incomplete.push(name)
  for (const name of incomplete) await root.removeEntry(name, { recursive: true })
}

/** Browsers say little about a full storage, and some nothing at all. */
async function whyNotStored(
  error: unknown,
  fileName: string,
  neededBytes: number,
): Promise<string> {
  const { quota = 0, usage = 0 } = await navigator.storage
    .estimate()
    .catch(() => ({}) as StorageEstimate)
  const free = quota - usage
  const isFull =
    (error instanceof DOMException && error.name === 'QuotaExceededError') || free < neededBytes
  const reason = isFull ? 'its storage is full' : messageOf(error)
  const megabytes = (bytes: number) => `${Math.ceil(bytes / 1e6)} MB`
  return `${reason} (while writing ${fileName}). It needs ${megabytes(neededBytes)}, and ${megabytes(Math.max(free, 0))} are free for this site. Free some disk space, or delete data of this site in the browser's settings.`
}

/**
 * Opens a data set that is stored in OPFS.
 * @throws LabError `dataset` if it is missing or incomplete
 */
export async function openOpfsDataset(name: string): Promise<Dataset> {
  let folder: FileSystemDirectoryHandle
  let manifestJson: string
  try {
    folder = await (await datasetsFolder({ create: false })).getDirectoryHandle(name)
    manifestJson = await (await (await folder.getFileHandle('manifest.json')).getFile()).text()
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
        `${name}/${fileName} in this browser: ${messageOf(error)}; drop its official files on the page again.`,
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
    const root = await datasetsFolder({ create: false })
    for await (const name of root.keys())
      if (await openOpfsDataset(name).catch(() => null)) names.push(name)
  } catch (error) {
    // There is no OPFS, or nothing in it yet.
    logIgnored('data', 'listing stored data sets')(error)
  }
  return names
}

async function datasetsFolder(options: { create: boolean }): Promise<FileSystemDirectoryHandle> {
  if (typeof navigator === 'undefined' || !navigator.storage?.getDirectory)
    throw new LabError(
      'dataset',
      'browsers only keep data sets for pages that came by https or from localhost. Open this page there, or prepare the data set on the computer that runs the lab: node scripts/lab.mjs datasets cifar10 (or another name)',
    )
  const root = await navigator.storage.getDirectory().catch((error: unknown) => {
    throw new LabError(
      'dataset',
      `this browser keeps no data sets for this page (${messageOf(error)}); a private window may be why.`,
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
  // Only workers have this way of writing, and Safari before version 26 has no other.
  if (file.createSyncAccessHandle) {
    const access = await file.createSyncAccessHandle()
    try {
      const written = access.write(bytes as Uint8Array<ArrayBuffer>)
      if (written !== bytes.length)
        throw new DOMException(
          `${written} of ${bytes.length} bytes were written`,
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

/** What TypeScript knows only of files in workers. */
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
const messageOf = (error: unknown) =>
  error instanceof Error ? error.message || error.name : String(error)
