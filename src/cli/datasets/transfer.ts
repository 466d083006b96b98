/*
 * Makes one request for a file to one host, writes the response to disk, and measures its speed
 * once per tick.
 */

import { constants, open } from 'node:fs/promises'
import { type RetryHints, readRetryHints } from '../../cluster/index.ts'
import { diagnoseFailure, findRouteTo } from './route.ts'

const STALL_TIMEOUT_MS = 30_000
/** The speed is the mean over this many ticks. */
const WINDOW_TICKS = 10

/** What transfers have shown of a host. */
export interface HostFacts {
  /** The speed as last measured. */
  bytesPerSecond?: number
  /** Whether it answers range requests. */
  hasRanges?: boolean
}

interface TransferOptions {
  url: string
  /** Receives what is measured. */
  host: HostFacts
  file: string
  /** The size of the whole file on the host. */
  bytes: number
  /**
   * The bytes from `start` up to `end` are written at their offsets. The rest of the file is
   * unchanged.
   */
  start: number
  end: number
  tickMs: number
  /**
   * Called after each tick, when the host's speed has been updated. Returns true to abandon the
   * host.
   * @param position the byte that comes next; below `start` while a host without range requests
   * catches up
   */
  onTick(position: number, ticks: number): boolean
  signal?: AbortSignal
}

/**
 * `broken`: the connection failed, but the bytes so far may be right. `wrong`: the host does not
 * have this file. `retry` is set if a later request may succeed, and is an empty object if there
 * are no hints for that request.
 */
export interface TransferFailure {
  kind: 'broken' | 'wrong'
  reason: string
  retry?: RetryHints | null
}

/** `abandoned`: `onTick` has ended the transfer. */
export type TransferOutcome = { kind: 'complete' } | { kind: 'abandoned' } | TransferFailure

/**
 * Downloads a range of bytes.
 * @throws the reason of `signal`; errors of the disk
 */
export async function transferRange(options: TransferOptions): Promise<TransferOutcome> {
  const { url, host, file, bytes: fileBytes, start, end, tickMs, onTick, signal } = options
  const route = await findRouteTo(url)
  const proxyText = route.proxy ? ` through ${route.proxy}` : ''
  const hostName = new URL(url).host
  const handle = await open(file, constants.O_WRONLY | constants.O_CREAT)
  const abortController = new AbortController()
  let position = start
  let receivedBytes = 0
  let isAbandoned = false
  let ticks = 0

  const speedSamples = [{ atMs: performance.now(), receivedBytes }]
  const measureSpeed = () => {
    const [oldest] = speedSamples
    const atMs = performance.now()
    host.bytesPerSecond =
      (1_000 * (receivedBytes - oldest.receivedBytes)) / Math.max(atMs - oldest.atMs, 1)
    if (speedSamples.push({ atMs, receivedBytes }) > WINDOW_TICKS) speedSamples.shift()
  }
  const ticker = setInterval(() => {
    measureSpeed()
    isAbandoned ||= onTick(position, ++ticks)
    if (isAbandoned) abortController.abort()
  }, tickMs)
  const stallTimer = setTimeout(
    () => abortController.abort(new Error(`nothing came for ${STALL_TIMEOUT_MS / 1000} s`)),
    STALL_TIMEOUT_MS,
  )
  const createBrokenOutcome = (cause: string, retry: RetryHints | null = {}): TransferOutcome => ({
    kind: 'broken',
    retry,
    reason: receivedBytes
      ? `the download from ${hostName}${proxyText} broke off at byte ${position} (${cause})`
      : `${hostName} cannot be reached${proxyText} (${cause})`,
  })

  try {
    // A range is requested even from byte 0, because the response shows whether this host could
    // resume later.
    const response = await route.fetch(url, {
      headers: { Range: `bytes=${start}-` },
      signal: signal ? AbortSignal.any([signal, abortController.signal]) : abortController.signal,
    })
    const problem = findResponseProblem(response, start, fileBytes)
    if (problem)
      return {
        kind: 'wrong',
        reason: `${url}: ${problem}${proxyText}`,
        retry: readRetryHints(response),
      }
    host.hasRanges = response.status === 206
    if (!host.hasRanges) position = 0
    for await (const chunk of response.body as unknown as AsyncIterable<Uint8Array>) {
      stallTimer.refresh()
      receivedBytes += chunk.length
      if (position + chunk.length > fileBytes)
        return {
          kind: 'wrong',
          reason: `${url}: sent more than the expected ${fileBytes} bytes`,
        }
      const neededBytes = chunk.subarray(Math.max(start - position, 0), end - position)
      const fileOffset = Math.max(position, start)
      for (let writtenBytes = 0; writtenBytes < neededBytes.length;) {
        const result = await handle.write(
          neededBytes,
          writtenBytes,
          neededBytes.length - writtenBytes,
          fileOffset + writtenBytes,
        )
        writtenBytes += result.bytesWritten
      }
      position += chunk.length
      if (position >= end) return { kind: 'complete' }
    }
    return createBrokenOutcome(`the file has ${fileBytes} bytes`)
  } catch (error) {
    signal?.throwIfAborted()
    // A failure to write, such as a full disk, would also happen with every other host.
    if ((error as NodeJS.ErrnoException).syscall === 'write') throw error
    if (isAbandoned) return { kind: 'abandoned' }
    const { reason, isTransient } = diagnoseFailure(
      abortController.signal.aborted ? abortController.signal.reason : error,
    )
    return createBrokenOutcome(reason, isTransient ? {} : null)
  } finally {
    clearInterval(ticker)
    clearTimeout(stallTimer)
    abortController.abort()
    if (!isAbandoned) measureSpeed()
    await handle.close()
  }
}

/** Returns why a response cannot be the file, judging by its headers, or null. */
function findResponseProblem(
  { status, statusText, headers }: Response,
  start: number,
  fileBytes: number,
): string | null {
  if (status !== 200 && status !== 206) return `HTTP ${status} ${statusText}`
  if (headers.get('Content-Type')?.startsWith('text/html'))
    return 'sent a web page instead of the file'
  if (status === 206) {
    const range = headers.get('Content-Range')
    const [, firstByte = start, totalBytes = fileBytes] =
      /^bytes (\d+)-\d+\/(\d+)?/.exec(range ?? '') ?? []
    return Number(firstByte) === start && Number(totalBytes) === fileBytes
      ? null
      : `sent "${range}", expected bytes ${start}-${fileBytes - 1}/${fileBytes}`
  }
  const length = headers.has('Content-Encoding') ? null : headers.get('Content-Length')
  return length === null || Number(length) === fileBytes
    ? null
    : `has ${length} bytes, expected ${fileBytes}`
}
