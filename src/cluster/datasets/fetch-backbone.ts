/*
 * How a tab gets the backbone: from its browser's storage, else from the lab's server, else from
 * its makers' page on Hugging Face. Wherever it comes from, the packed file is the same.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'
import { type IDBPDatabase, openDB } from 'idb'
import {
  backbone,
  LabError,
  logIgnored,
  messageOf,
  packBackbone,
  sleep,
} from '../../engine/index.ts'
import type { DataAccess } from '../worker/data-loader.ts'
import { readRetryHints, TransientError, withBackoff } from './backoff.ts'
import { browserDatasets } from './fetch-dataset.ts'

const { packed, published } = backbone

/**
 * The answer of a lab's server that lacks the backbone. Its pages do not go elsewhere, because the
 * server gets it for all of them.
 */
export const NOT_YET = 202
/** With that answer while the server is downloading: the fraction that it has. */
export const PROGRESS_HEADER = 'Tabswarm-Progress'

/** Another page can block a database for good. */
const STORAGE_WAIT_MS = 10_000
const STALL_TIMEOUT_MS = 30_000

type OnBytes = (got: number, total: number) => void

/**
 * Resolves with the packed backbone. The tabs of a browser download it only once.
 * @param datasetsUrl absolute address of the folder of data sets on the server
 * @throws LabError `model`
 */
export async function fetchBackbone(datasetsUrl: string, onBytes?: OnBytes): Promise<Uint8Array> {
  const get = async () => {
    const kept = await inStorage((files) => files.get('files', packed.sha256))
    if (kept instanceof Uint8Array && kept.length === packed.bytes) return kept
    const file = await download(
      new URL(packed.path, datasetsUrl.replace(/\/*$/, '/')).href,
      onBytes,
    )
    await inStorage((files) => files.put('files', file, packed.sha256))
    return file
  }
  let hasLock = false
  const alone = () => {
    hasLock = true
    return get()
  }
  // Pages that came by http have no locks, and browsers that block site data refuse them.
  if (!globalThis.navigator?.locks) return get()
  return navigator.locks
    .request('tabswarm photo network', alone)
    .catch((error) => (hasLock ? Promise.reject(error) : get()))
}

/**
 * Resolves with undefined where nothing can be stored. The network is then downloaded each time.
 */
function inStorage(use: (files: IDBPDatabase) => Promise<unknown>): Promise<unknown> {
  if (typeof indexedDB === 'undefined') return Promise.resolve()
  const attempt = async () => {
    const files = await openDB('tabswarm-photo-network', 1, {
      upgrade: (fresh) => void fresh.createObjectStore('files'),
    })
    return use(files).finally(() => files.close())
  }
  return Promise.race([
    attempt().catch(logIgnored('storage', 'using the cache of the backbone')),
    sleep(STORAGE_WAIT_MS),
  ])
}

async function download(url: string, onBytes?: OnBytes): Promise<Uint8Array> {
  // Static hosts answer requests for missing files with a web page, or refuse them. From the hub,
  // such an answer means something else.
  const own = await bytesAt(
    url,
    packed,
    onBytes,
    (response) => [403, 404].includes(response.status) || (response.ok && isPage(response)),
  )
  if (own) return own
  const original = await bytesAt(published.url, published, onBytes, ({ status }) => status === 404)
  if (!original)
    throw new LabError(
      'model',
      `the pretrained backbone is neither at ${url} nor at ${published.url}`,
    )
  return packBackbone(original)
}

const isPage = ({ headers }: Response) =>
  headers.get('Content-Type')?.startsWith('text/html') === true

/** Says why a server sends no file; null if it does. */
function refusalIn(response: Response): string | null {
  const { ok, status } = response
  if (status === 429 || status === 503)
    return `HTTP ${status}: it is busy or limits downloads; try again in a few minutes`
  if (status === 403 || (ok && isPage(response)))
    return `${ok ? 'a web page came instead' : 'HTTP 403'}: a firewall or proxy may block it`
  return ok ? null : `HTTP ${status}`
}

/**
 * Resolves with null if there is no such file. If the connection breaks, it asks for the rest with
 * a range request.
 */
async function bytesAt(
  url: string,
  expected: { bytes: number; sha256: string },
  onBytes: OnBytes | undefined,
  isMissing: (response: Response) => boolean,
): Promise<Uint8Array | null> {
  const file = new Uint8Array(expected.bytes)
  const explain = (why: string) =>
    `the pretrained backbone could not be loaded from ${new URL(url).host} (${why})`
  const failure = (why: string) => new LabError('model', explain(why))
  let got = 0
  let furthestByte = 0
  let hash = sha256.create()
  return withBackoff(async () => {
    furthestByte = Math.max(furthestByte, got)
    const stall = new AbortController()
    const watch = () =>
      setTimeout(
        () => stall.abort(new Error(`nothing came for ${STALL_TIMEOUT_MS / 1000} s`)),
        STALL_TIMEOUT_MS,
      )
    let timer = watch()
    try {
      const headers: HeadersInit = got > 0 ? { Range: `bytes=${got}-` } : {}
      const response = await fetch(url, {
        cache: 'no-store',
        referrerPolicy: 'no-referrer',
        headers,
        signal: stall.signal,
      })
      if (response.status === NOT_YET) throw await explainNotYet(response, onBytes)
      if (isMissing(response)) return null
      const refusal = refusalIn(response)
      const hints = readRetryHints(response)
      if (refusal && hints) throw new TransientError('model', explain(refusal), hints)
      if (refusal || !response.body) throw failure(refusal ?? 'an empty answer')
      // A server without range requests sends the whole file again.
      if (response.status !== 206) [got, hash] = [0, sha256.create()]
      const reader = response.body.getReader()
      for (let { value } = await reader.read(); value; { value } = await reader.read()) {
        clearTimeout(timer)
        timer = watch()
        if (got + value.length > file.length)
          throw failure(`it has more than the expected ${file.length} bytes`)
        file.set(value, got)
        hash.update(value)
        got += value.length
        onBytes?.(got, file.length)
      }
      const found = bytesToHex(hash.digest())
      if (found !== expected.sha256)
        throw failure(`the sha256 of its ${got} bytes is ${found}, expected ${expected.sha256}`)
      return file
    } catch (cause) {
      if (cause instanceof LabError) throw cause
      throw new TransientError('model', explain(messageOf(cause)), {
        cause,
        madeProgress: got > furthestByte,
      })
    } finally {
      clearTimeout(timer)
      stall.abort()
    }
  })
}

/** A tab waits for as long as the server is downloading, and shows that progress as its own. */
async function explainNotYet(response: Response, onBytes?: OnBytes): Promise<LabError> {
  const message = `the server has no pretrained backbone yet. ${await response.text()}`
  const fraction = response.headers.get(PROGRESS_HEADER)
  if (fraction === null) return new LabError('model', message)
  onBytes?.(Math.round(Number(fraction) * published.bytes), published.bytes)
  return new TransientError('model', message, { madeProgress: true })
}

/** Data sets and the backbone as a lab's server offers them. */
export const filesAt = (datasetsUrl: string): DataAccess => ({
  openDataset: browserDatasets(datasetsUrl),
  loadBackbone: () => fetchBackbone(datasetsUrl),
})
