import { LabError } from '../errors.ts'
import type { Dataset, OpenDataset } from './dataset.ts'
import { parseManifest } from './manifest.ts'
import { openOpfsDataset } from './opfs-dataset.ts'
import { preparedDataset } from './prepared-dataset.ts'

const ATTEMPTS = 3
const PAUSE_MS = 300

/**
 * Opens a prepared data set over HTTP. Images are fetched with range requests, so only the bytes of a shard are sent.
 * @param datasetsUrl absolute address of the folder of data sets, with or without a slash at the end
 * @throws LabError `dataset` if it is missing or incomplete
 */
export async function openFetchDataset(datasetsUrl: string, name: string): Promise<Dataset> {
  const base = `${datasetsUrl.replace(/\/+$/, '')}/${name}`
  const place = `${base}/manifest.json`
  const response = await request(place)
  // Some hosts answer requests for missing files with a web page.
  if (response.status === 404 || response.headers.get('Content-Type')?.startsWith('text/html')) {
    await response.body?.cancel()
    throw new LabError('dataset', `the server has no data set "${name}" yet; prepare it with: npm run lab -- datasets ${name}`)
  }
  if (!response.ok) throw new LabError('dataset', `${place}: HTTP ${response.status} ${response.statusText}`)
  const manifest = parseManifest(await response.text(), place, name)
  return preparedDataset(manifest, ({ name, bytes }, start, count) => fetchStretch(`${base}/${name}`, start, count, bytes))
}

async function fetchStretch(url: string, start: number, count: number, fileBytes: number): Promise<Uint8Array> {
  const whole = start === 0 && count === fileBytes
  const response = await request(url, whole ? undefined : { Range: `bytes=${start}-${start + count - 1}` })
  if (response.status === 206) {
    checkContentRange(url, response.headers.get('Content-Range'), start, count, fileBytes)
    return exactly(url, await bodyOf(url, response), count)
  }
  // A server that ignores Range sends the whole file.
  if (response.status === 200) return exactly(url, await bodyOf(url, response), fileBytes).subarray(start, start + count)
  await response.body?.cancel()
  throw new LabError(
    'dataset',
    `${url}: HTTP ${response.status} ${response.statusText} for bytes ${start} to ${start + count - 1}; prepare the data set again.`,
  )
}

function checkContentRange(url: string, header: string | null, start: number, count: number, fileBytes: number): void {
  const expected = `bytes ${start}-${start + count - 1}/${fileBytes}`
  if (header !== expected && header !== null)
    throw new LabError('dataset', `${url}: the server sent "${header}", expected "${expected}"; prepare the data set again.`)
}

function exactly(url: string, bytes: Uint8Array, expected: number): Uint8Array {
  if (bytes.length === expected) return bytes
  throw new LabError('dataset', `${url}: got ${bytes.length} bytes, expected ${expected}; prepare the data set again.`)
}

/**
 * Uses `no-store`, because with the browser's cache only one tab at a time could read a file. Broken connections are tried again: with forty
 * tabs loading at once one usually breaks, and no worker can start before all are ready.
 */
async function request(url: string, headers?: Record<string, string>): Promise<Response> {
  for (let attempt = 1; ; attempt++)
    try {
      return await fetch(url, { headers, cache: 'no-store' })
    } catch (error) {
      if (attempt === ATTEMPTS) throw new LabError('dataset', `${url}: no answer from the server; is it still running?`, { cause: error })
      await new Promise((resolve) => setTimeout(resolve, attempt * PAUSE_MS))
    }
}

async function bodyOf(url: string, response: Response): Promise<Uint8Array> {
  try {
    return new Uint8Array(await response.arrayBuffer())
  } catch (error) {
    throw new LabError('dataset', `${url}: the connection broke while the data came; try again.`, { cause: error })
  }
}

/**
 * Opens data sets for a tab: from the server if it has them, because all tabs of the room get the same there, and otherwise those that were
 * dropped on the page.
 * @param datasetsUrl absolute address of the folder of data sets on the server
 */
export function browserDatasets(datasetsUrl: string): OpenDataset {
  return async (name) => {
    try {
      return await openFetchDataset(datasetsUrl, name)
    } catch (serverError) {
      try {
        return await openOpfsDataset(name)
      } catch {
        const reason = serverError instanceof Error ? serverError.message : String(serverError)
        throw new LabError('dataset', `${reason}; or drop the official files on the page.`, { cause: serverError })
      }
    }
  }
}
