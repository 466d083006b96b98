/*
 * Gets the weights of the pretrained backbone (DINOv2) in a tab: from the browser's IndexedDB, else
 * from the lab's server, else from Hugging Face. The published file is quantized to 8 bits
 * ("packed") here, so the result is the same wherever it comes from.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'
import { type IDBPDatabase, openDB } from 'idb'
import {
  backbone,
  getErrorMessage,
  LabError,
  logIgnored,
  packBackbone,
  sleep,
} from '../../engine/index.ts'
import type { DataAccess } from '../worker/data-loader.ts'
import { readRetryHints, TransientError, withBackoff } from './backoff.ts'
import { createBrowserDatasetOpener } from './fetch-dataset.ts'

const { packed: packedSource, published: publishedSource } = backbone

/**
 * The HTTP status with which the lab's server says that it does not have the backbone yet. A tab
 * then does not ask Hugging Face, because the server downloads the file once for all tabs.
 */
export const BACKBONE_PENDING_STATUS = 202
/**
 * The header that comes with `BACKBONE_PENDING_STATUS` while the server is downloading. Its value
 * is the fraction that has arrived.
 */
export const BACKBONE_PROGRESS_HEADER = 'Tabswarm-Progress'

/** How long to wait for IndexedDB, which another page can block forever. */
const STORAGE_WAIT_MS = 10_000
const STALL_TIMEOUT_MS = 30_000

type OnDownloadProgress = (receivedBytes: number, total: number) => void

/**
 * Resolves with the packed backbone. The tabs of a browser download it only once.
 * @param datasetsUrl absolute address of the folder of data sets on the server
 * @throws LabError `model`
 */
export async function fetchBackbone(
  datasetsUrl: string,
  onBytes?: OnDownloadProgress,
): Promise<Uint8Array> {
  const loadCachedOrDownload = async () => {
    const cachedFile = await withCacheDatabase((database) =>
      database.get('files', packedSource.sha256),
    )
    if (cachedFile instanceof Uint8Array && cachedFile.length === packedSource.bytes)
      return cachedFile
    const file = await download(
      new URL(packedSource.path, datasetsUrl.replace(/\/*$/, '/')).href,
      onBytes,
    )
    await withCacheDatabase((database) => database.put('files', file, packedSource.sha256))
    return file
  }
  let hasLock = false
  const loadUnderLock = () => {
    hasLock = true
    return loadCachedOrDownload()
  }
  // Pages that came by http have no locks, and browsers that block site data refuse them.
  if (!globalThis.navigator?.locks) return loadCachedOrDownload()
  return navigator.locks
    .request('tabswarm photo network', loadUnderLock)
    .catch((error) => (hasLock ? Promise.reject(error) : loadCachedOrDownload()))
}

/** Returns the size of the backbone's copy in this browser, which is 0 without one. */
export async function measureCachedBackbone(): Promise<number> {
  const fileCount = await withCacheDatabase((database) => database.count('files'))
  return fileCount ? packedSource.bytes : 0
}

export const removeCachedBackbone = (): Promise<unknown> =>
  withCacheDatabase((database) => database.clear('files'))

/**
 * Calls `use` with the cache's database. Resolves with undefined where nothing can be stored, so
 * that the backbone is downloaded each time.
 */
function withCacheDatabase(use: (database: IDBPDatabase) => Promise<unknown>): Promise<unknown> {
  if (typeof indexedDB === 'undefined') return Promise.resolve()
  const attempt = async () => {
    const database = await openDB('tabswarm-photo-network', 1, {
      upgrade: (newDatabase) => void newDatabase.createObjectStore('files'),
    })
    return use(database).finally(() => database.close())
  }
  return Promise.race([
    attempt().catch(logIgnored('storage', 'using the cache of the backbone')),
    sleep(STORAGE_WAIT_MS),
  ])
}

async function download(url: string, onBytes?: OnDownloadProgress): Promise<Uint8Array> {
  // Static hosts answer requests for missing files with a web page, or refuse them. From Hugging
  // Face, such an answer means that something blocks the download.
  const packedFile = await downloadVerified(
    url,
    packedSource,
    onBytes,
    (response) => [403, 404].includes(response.status) || (response.ok && isHtmlResponse(response)),
  )
  if (packedFile) return packedFile
  const publishedFile = await downloadVerified(
    publishedSource.url,
    publishedSource,
    onBytes,
    ({ status }) => status === 404,
  )
  if (!publishedFile)
    throw new LabError(
      'model',
      `the pretrained backbone is neither at ${url} nor at ${publishedSource.url}`,
    )
  return packBackbone(publishedFile)
}

const isHtmlResponse = ({ headers }: Response) =>
  headers.get('Content-Type')?.startsWith('text/html') === true

/** Returns why a response has no file, or null if it has one. */
function describeRefusal(response: Response): string | null {
  const { ok, status } = response
  if (status === 429 || status === 503)
    return `HTTP ${status}: it is busy or limits downloads; try again in a few minutes`
  if (status === 403 || (ok && isHtmlResponse(response)))
    return `${ok ? 'a web page came instead' : 'HTTP 403'}: a firewall or proxy may block it`
  return ok ? null : `HTTP ${status}`
}

/**
 * Downloads a file and verifies its checksum. Resolves with null if there is no such file. If the
 * connection breaks, it asks for the rest with a range request.
 */
async function downloadVerified(
  url: string,
  expected: { bytes: number; sha256: string },
  onBytes: OnDownloadProgress | undefined,
  isMissing: (response: Response) => boolean,
): Promise<Uint8Array | null> {
  const file = new Uint8Array(expected.bytes)
  const formatFailure = (reason: string) =>
    `the pretrained backbone could not be loaded from ${new URL(url).host} (${reason})`
  const createFailure = (reason: string) => new LabError('model', formatFailure(reason))
  let receivedBytes = 0
  let mostBytesOfEarlierAttempts = 0
  let hash = sha256.create()
  return withBackoff(async () => {
    mostBytesOfEarlierAttempts = Math.max(mostBytesOfEarlierAttempts, receivedBytes)
    const stallController = new AbortController()
    const startStallTimer = () =>
      setTimeout(
        () => stallController.abort(new Error(`nothing came for ${STALL_TIMEOUT_MS / 1000} s`)),
        STALL_TIMEOUT_MS,
      )
    let stallTimer = startStallTimer()
    try {
      const headers: HeadersInit = receivedBytes > 0 ? { Range: `bytes=${receivedBytes}-` } : {}
      const response = await fetch(url, {
        cache: 'no-store',
        referrerPolicy: 'no-referrer',
        headers,
        signal: stallController.signal,
      })
      if (response.status === BACKBONE_PENDING_STATUS)
        throw await createPendingError(response, onBytes)
      if (isMissing(response)) return null
      const refusal = describeRefusal(response)
      const retryHints = readRetryHints(response)
      if (refusal && retryHints)
        throw new TransientError('model', formatFailure(refusal), retryHints)
      if (refusal || !response.body) throw createFailure(refusal ?? 'an empty answer')
      // A server without range requests sends the whole file again.
      if (response.status !== 206) {
        receivedBytes = 0
        hash = sha256.create()
      }
      const reader = response.body.getReader()
      while (true) {
        const { value: chunk } = await reader.read()
        if (!chunk) break
        clearTimeout(stallTimer)
        stallTimer = startStallTimer()
        if (receivedBytes + chunk.length > file.length)
          throw createFailure(`it has more than the expected ${file.length} bytes`)
        file.set(chunk, receivedBytes)
        hash.update(chunk)
        receivedBytes += chunk.length
        onBytes?.(receivedBytes, file.length)
      }
      const actualHash = bytesToHex(hash.digest())
      if (actualHash !== expected.sha256)
        throw createFailure(
          `the sha256 of its ${receivedBytes} bytes is ${actualHash}, expected ${expected.sha256}`,
        )
      return file
    } catch (cause) {
      if (cause instanceof LabError) throw cause
      throw new TransientError('model', formatFailure(getErrorMessage(cause)), {
        cause,
        madeProgress: receivedBytes > mostBytesOfEarlierAttempts,
      })
    } finally {
      clearTimeout(stallTimer)
      stallController.abort()
    }
  })
}

/**
 * Returns the error for a server without the backbone. While the server is downloading, the error
 * is transient, so that the tab waits and shows that progress as its own.
 */
async function createPendingError(
  response: Response,
  onBytes?: OnDownloadProgress,
): Promise<LabError> {
  const message = `the server has no pretrained backbone yet. ${await response.text()}`
  const fraction = response.headers.get(BACKBONE_PROGRESS_HEADER)
  if (fraction === null) return new LabError('model', message)
  onBytes?.(Math.round(Number(fraction) * publishedSource.bytes), publishedSource.bytes)
  return new TransientError('model', message, { madeProgress: true })
}

/** Returns access to the data sets and the backbone on a lab's server. */
export const createServerDataAccess = (datasetsUrl: string): DataAccess => ({
  openDataset: createBrowserDatasetOpener(datasetsUrl),
  loadBackbone: () => fetchBackbone(datasetsUrl),
})
