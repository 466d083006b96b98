/* One request to one mirror: writes what comes into a file, and measures how fast it comes. */

import { constants, open } from 'node:fs/promises'
import { type RetryHints, readRetryHints } from '../../cluster/index.ts'
import type { Mirror } from './mirrors.ts'
import { diagnoseFailure, routeTo } from './route.ts'

const STALL_TIMEOUT_MS = 30_000
/** The speed is the mean over this many ticks. */
const WINDOW_TICKS = 10

export interface Transfer {
  file: string
  /** size of the whole file on the mirror */
  bytes: number
  /**
   * The bytes from `start` up to `end` are written, at their places. The rest of the file stays as
   * it is.
   */
  start: number
  end: number
  tickMs: number
  /**
   * Called after each tick, when the mirror's speed has been updated. Returns true to leave the
   * mirror.
   * @param position the byte that comes next; below `start` while a mirror without range requests
   * catches up
   */
  onTick(position: number, ticks: number): boolean
  signal?: AbortSignal
}

/**
 * `broken`: what came may be right. `wrong`: the mirror does not have this file. `retry`: a later
 * request may succeed.
 */
export type Outcome =
  | { kind: 'complete' }
  | { kind: 'left' }
  | { kind: 'broken' | 'wrong'; reason: string; retry?: RetryHints | null }

/**
 * Also notes in `mirror` how fast it is, and whether it answers range requests.
 * @throws the reason of `signal`; errors of the disk
 */
export async function transfer(
  mirror: Mirror,
  { file, bytes, start, end, tickMs, onTick, signal }: Transfer,
): Promise<Outcome> {
  const route = await routeTo(mirror.url)
  const through = route.proxy ? ` through ${route.proxy}` : ''
  const { host } = new URL(mirror.url)
  const handle = await open(file, constants.O_WRONLY | constants.O_CREAT)
  const ending = new AbortController()
  let position = start
  let receivedBytes = 0
  let isLeft = false
  let ticks = 0

  const samples = [{ atMs: performance.now(), receivedBytes }]
  const measure = () => {
    const [oldest] = samples
    const atMs = performance.now()
    mirror.bytesPerSecond =
      (1_000 * (receivedBytes - oldest.receivedBytes)) / Math.max(atMs - oldest.atMs, 1)
    if (samples.push({ atMs, receivedBytes }) > WINDOW_TICKS) samples.shift()
  }
  const ticker = setInterval(() => {
    measure()
    isLeft ||= onTick(position, ++ticks)
    if (isLeft) ending.abort()
  }, tickMs)
  const stall = setTimeout(
    () => ending.abort(new Error(`nothing came for ${STALL_TIMEOUT_MS / 1000} s`)),
    STALL_TIMEOUT_MS,
  )
  const broken = (why: string, retry: RetryHints | null = {}): Outcome => ({
    kind: 'broken',
    retry,
    reason: receivedBytes
      ? `the download from ${host}${through} broke off at byte ${position} (${why})`
      : `${host} cannot be reached${through} (${why})`,
  })

  try {
    // A range even from byte 0 on, because the answer shows whether this mirror could continue
    // later.
    const response = await route.fetch(mirror.url, {
      headers: { Range: `bytes=${start}-` },
      signal: signal ? AbortSignal.any([signal, ending.signal]) : ending.signal,
    })
    const fault = faultOf(response, start, bytes)
    if (fault)
      return {
        kind: 'wrong',
        reason: `${mirror.url}: ${fault}${through}`,
        retry: readRetryHints(response),
      }
    mirror.hasRanges = response.status === 206
    if (!mirror.hasRanges) position = 0
    for await (const chunk of response.body as unknown as AsyncIterable<Uint8Array>) {
      stall.refresh()
      receivedBytes += chunk.length
      if (position + chunk.length > bytes)
        return {
          kind: 'wrong',
          reason: `${mirror.url}: sent more than the expected ${bytes} bytes`,
        }
      const wanted = chunk.subarray(Math.max(start - position, 0), end - position)
      for (let done = 0; done < wanted.length; )
        done += (
          await handle.write(wanted, done, wanted.length - done, Math.max(position, start) + done)
        ).bytesWritten
      position += chunk.length
      if (position >= end) return { kind: 'complete' }
    }
    return broken(`the file has ${bytes} bytes`)
  } catch (error) {
    signal?.throwIfAborted()
    // No other mirror helps against a full disk.
    if ((error as NodeJS.ErrnoException).syscall === 'write') throw error
    if (isLeft) return { kind: 'left' }
    const { reason, isTransient } = diagnoseFailure(
      ending.signal.aborted ? ending.signal.reason : error,
    )
    return broken(reason, isTransient ? {} : null)
  } finally {
    clearInterval(ticker)
    clearTimeout(stall)
    ending.abort()
    if (!isLeft) measure()
    await handle.close()
  }
}

/** Says why an answer cannot be the file, before any of it is stored. */
function faultOf(
  { status, statusText, headers }: Response,
  start: number,
  bytes: number,
): string | null {
  if (status !== 200 && status !== 206) return `HTTP ${status} ${statusText}`
  if (headers.get('Content-Type')?.startsWith('text/html'))
    return 'sent a web page instead of the file'
  if (status === 206) {
    const range = headers.get('Content-Range')
    const [, first = start, total = bytes] = /^bytes (\d+)-\d+\/(\d+)?/.exec(range ?? '') ?? []
    return Number(first) === start && Number(total) === bytes
      ? null
      : `sent "${range}", expected bytes ${start}-${bytes - 1}/${bytes}`
  }
  const length = headers.has('Content-Encoding') ? null : headers.get('Content-Length')
  return length === null || Number(length) === bytes
    ? null
    : `has ${length} bytes, expected ${bytes}`
}
