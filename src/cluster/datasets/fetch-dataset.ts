/* Reads a prepared data set from a web server, as tabs do. */

import {
  type Dataset,
  LabError,
  logIgnored,
  type OpenDataset,
  openPreparedDataset,
  parseManifest,
  type StoredFile,
} from '../../engine/index.ts'
import { readRetryHints, TransientError, withBackoff } from './backoff.ts'
import { openOpfsDataset } from './opfs-dataset.ts'

/**
 * Whole files stay in memory for this long after the last read: long enough for a shard, and not
 * for the whole run.
 */
const KEEP_FILES_MS = 30_000

/**
 * Opens a prepared data set over HTTP. Images are fetched with range requests, so only the bytes of
 * a shard are sent, if the host supports them.
 * @param datasetsUrl absolute address of the folder of data sets, with or without a slash at the
 * end
 * @throws LabError `dataset` if it is missing or incomplete
 */
export async function openFetchDataset(datasetsUrl: string, name: string): Promise<Dataset> {
  const baseUrl = `${datasetsUrl.replace(/\/+$/, '')}/${name}`
  const manifest = await withBackoff(() => fetchManifest(`${baseUrl}/manifest.json`, name))
  const files = new RemoteFiles(baseUrl)
  // Reads are retried: with forty tabs loading at once, one connection usually breaks, and the run
  // cannot start without that tab.
  return openPreparedDataset(manifest, (file, start, byteCount) =>
    withBackoff(() => files.read(file, start, byteCount)),
  )
}

async function fetchManifest(url: string, name: string) {
  const response = await request(url)
  // Some hosts answer requests for missing files with a web page.
  if (response.status === 404 || response.headers.get('Content-Type')?.startsWith('text/html')) {
    await response.body?.cancel()
    throw new LabError(
      'dataset',
      `the server has no data set "${name}" yet; prepare it with: node scripts/lab.mjs datasets ${name}`,
    )
  }
  if (!response.ok)
    throw new LabError('dataset', `${url}: HTTP ${response.status} ${response.statusText}`)
  return parseManifest(new TextDecoder().decode(await readBody(url, response)), url, name)
}

/**
 * The files of one data set. Once the server has ignored a range request, each file is fetched
 * whole, and all reads share that copy.
 */
class RemoteFiles {
  private supportsRanges = true
  /**
   * The first range request. Other reads wait for it, because if the host ignores ranges, each of
   * them would start a transfer of a whole file.
   */
  private firstRange: Promise<unknown> | undefined
  private readonly wholeFiles = new Map<string, Promise<Uint8Array>>()
  private pendingReads = 0
  private evictionTimer: ReturnType<typeof setTimeout> | undefined

  constructor(private readonly baseUrl: string) {}

  async read(
    { name, bytes: fileBytes }: StoredFile,
    start: number,
    byteCount: number,
  ): Promise<Uint8Array> {
    const url = `${this.baseUrl}/${name}`
    if (this.firstRange) await this.firstRange
    if (this.supportsRanges) {
      if (byteCount === fileBytes) return fetchWhole(url, fileBytes, 'no-store')
      const rangeRequest = this.requestRange(url, start, byteCount)
      this.firstRange ??= rangeRequest.catch(logIgnored('data', 'the first range request'))
      const response = await rangeRequest
      if (response) {
        checkContentRange(url, response.headers.get('Content-Range'), start, byteCount, fileBytes)
        return checkLength(url, await readBody(url, response), byteCount)
      }
    }
    // The range is copied, because a view would keep the whole file in memory, and its reader might
    // change it.
    return (await this.fetchSharedFile(url, fileBytes)).slice(start, start + byteCount)
  }

  /**
   * Resolves with null if the host ignores the range, or cuts it from the gzipped file, as GitHub
   * Pages does for older versions of Firefox.
   */
  private async requestRange(
    url: string,
    start: number,
    byteCount: number,
  ): Promise<Response | null> {
    const response = await request(url, {
      headers: { Range: `bytes=${start}-${start + byteCount - 1}` },
    })
    if (response.status === 206 && !response.headers.has('Content-Encoding')) return response
    // 200 ignores the range. 206 and 416 (out of range) here refer to the gzipped file.
    if (![200, 206, 416].includes(response.status))
      return throwHttpError(url, response, start, byteCount)
    this.supportsRanges = false
    await response.body?.cancel().catch(logIgnored('data', 'canceling a response'))
    return null
  }

  private async fetchSharedFile(url: string, fileBytes: number): Promise<Uint8Array> {
    // With `no-cache`, the browser keeps the file for other threads, tabs and runs, and only asks
    // the host whether it has changed.
    const file = this.wholeFiles.get(url) ?? fetchWhole(url, fileBytes, 'no-cache')
    this.wholeFiles.set(url, file)
    clearTimeout(this.evictionTimer)
    this.pendingReads++
    try {
      return await file
    } catch (error) {
      this.wholeFiles.delete(url)
      throw error
    } finally {
      this.pendingReads--
      if (this.pendingReads === 0) {
        this.evictionTimer = setTimeout(() => this.wholeFiles.clear(), KEEP_FILES_MS)
        // In Node, the timer must not keep a program from ending.
        ;(this.evictionTimer as { unref?: () => void }).unref?.()
      }
    }
  }
}

async function fetchWhole(
  url: string,
  fileBytes: number,
  cache: RequestCache,
): Promise<Uint8Array> {
  const response = await request(url, { cache })
  return response.ok
    ? checkLength(url, await readBody(url, response), fileBytes)
    : throwHttpError(url, response, 0, fileBytes)
}

async function throwHttpError(
  url: string,
  response: Response,
  start: number,
  byteCount: number,
): Promise<never> {
  await response.body?.cancel()
  throw new LabError(
    'dataset',
    `${url}: HTTP ${response.status} ${response.statusText} for bytes ${start} to ${start + byteCount - 1}; prepare the data set again.`,
  )
}

function checkContentRange(
  url: string,
  header: string | null,
  start: number,
  byteCount: number,
  fileBytes: number,
): void {
  const expected = `bytes ${start}-${start + byteCount - 1}/${fileBytes}`
  if (header !== expected && header !== null)
    throw new LabError(
      'dataset',
      `${url}: the server sent "${header}", expected "${expected}"; prepare the data set again.`,
    )
}

function checkLength(url: string, bytes: Uint8Array, expected: number): Uint8Array {
  if (bytes.length === expected) return bytes
  throw new LabError(
    'dataset',
    `${url}: got ${bytes.length} bytes, expected ${expected}; prepare the data set again.`,
  )
}

/**
 * Uses `no-store` by default, because with the browser's cache only one tab at a time could read a
 * file.
 * @throws TransientError
 */
async function request(url: string, init?: RequestInit): Promise<Response> {
  const response = await fetch(url, { cache: 'no-store', ...init }).catch((cause: unknown) => {
    throw new TransientError('dataset', `${url}: no answer from the server; is it still running?`, {
      cause,
    })
  })
  const retryHints = readRetryHints(response)
  if (!retryHints) return response
  await response.body?.cancel().catch(logIgnored('data', 'canceling a response'))
  throw new TransientError(
    'dataset',
    `${url}: HTTP ${response.status} ${response.statusText}; try again in a few minutes.`,
    retryHints,
  )
}

async function readBody(url: string, response: Response): Promise<Uint8Array> {
  try {
    return new Uint8Array(await response.arrayBuffer())
  } catch (error) {
    throw new TransientError(
      'dataset',
      `${url}: the connection broke while the data came; try again.`,
      { cause: error },
    )
  }
}

/**
 * Returns the opener of data sets for a tab. It prefers the server, where all tabs of the room get
 * the same copy, and falls back to files that the user has dropped on the page.
 * @param datasetsUrl absolute address of the folder of data sets on the server
 */
export function createBrowserDatasetOpener(datasetsUrl: string): OpenDataset {
  return async (name) => {
    try {
      return await openFetchDataset(datasetsUrl, name)
    } catch (serverError) {
      try {
        return await openOpfsDataset(name)
      } catch {
        const reason = serverError instanceof Error ? serverError.message : String(serverError)
        throw new LabError('dataset', `${reason}; or drop the official files on the page.`, {
          cause: serverError,
        })
      }
    }
  }
}
