/*
 * Retries downloads and queries, in Node and in pages: with exponential backoff, and for longer once
 * the network has been seen to work.
 */

import { LabError, sleep } from '../../engine/index.ts'

/**
 * The pauses while nothing has arrived yet. They are few, so that a computer without internet fails
 * soon.
 */
const PAUSES_MS = [500, 1_000, 2_000, 4_000]
/**
 * The pauses once some bytes have arrived. They are long enough to outlast a change of Wi-Fi, or
 * the first minutes after a laptop wakes up.
 */
const PAUSES_AFTER_PROGRESS_MS = [
  ...PAUSES_MS,
  8_000,
  15_000,
  30_000,
  30_000,
  30_000,
  30_000,
  30_000,
]
const MAX_RETRY_AFTER_MS = 30_000
const TICK_MS = 500

export interface RetryHints {
  /** Whether the failed attempt has brought new bytes. */
  madeProgress?: boolean
  /** How long the server has asked to wait. */
  retryAfterMs?: number
}

/** A failure that may be over in a moment, such as a broken connection or HTTP 503. */
export class TransientError extends LabError {
  constructor(
    kind: 'dataset' | 'model',
    message: string,
    readonly hints: RetryHints & ErrorOptions = {},
  ) {
    super(kind, message, hints)
  }
}

export interface BackoffOptions {
  /** the pause after each failure; the next failure is final */
  pausesMs?: readonly number[]
  /** default: whether it is a TransientError */
  isTransient?(error: unknown): boolean
  signal?: AbortSignal
  /** Called twice a second during a pause. */
  onPause?(secondsLeft: number): void
}

/** Tests replace this, so that they need not sit through the pauses. */
export const backoffClock = { sleep }

/**
 * Repeats `attempt` while its failures are transient.
 * @throws its last error; the reason of `signal`
 */
export async function withBackoff<Result>(
  attempt: () => Promise<Result>,
  options: BackoffOptions = {},
): Promise<Result> {
  const { isTransient = (error) => error instanceof TransientError } = options
  let { pausesMs = PAUSES_MS } = options
  for (let failureCount = 0; ; failureCount++) {
    try {
      return await attempt()
    } catch (error) {
      if (!isTransient(error)) throw error
      const { madeProgress, retryAfterMs = 0 } = error instanceof TransientError ? error.hints : {}
      if (madeProgress) {
        pausesMs = PAUSES_AFTER_PROGRESS_MS
        failureCount = 0
      }
      if (failureCount === pausesMs.length) throw error
      await pause(
        Math.max(pausesMs[failureCount], Math.min(retryAfterMs, MAX_RETRY_AFTER_MS)),
        options,
      )
    }
  }
}

async function pause(durationMs: number, { signal, onPause }: BackoffOptions): Promise<void> {
  for (let leftMs = durationMs; leftMs > 0; leftMs -= TICK_MS) {
    onPause?.(Math.ceil(leftMs / 1000))
    await backoffClock.sleep(Math.min(leftMs, TICK_MS))
    signal?.throwIfAborted()
  }
}

/**
 * Returns the hints of an HTTP response that is worth a retry. Returns null for a success, and for
 * a permanent failure.
 */
export function readRetryHints({
  status,
  headers,
}: Pick<Response, 'status' | 'headers'>): RetryHints | null {
  // 408 is Request Timeout, 429 is Too Many Requests, and those from 500 on are server errors.
  if (status !== 408 && status !== 429 && status < 500) return null
  // The header has either seconds or a date.
  const retryAfter = headers.get('Retry-After') ?? ''
  const retryAfterMs = /^\d+$/.test(retryAfter)
    ? 1000 * Number(retryAfter)
    : Date.parse(retryAfter) - Date.now()
  return { retryAfterMs: retryAfterMs || 0 }
}
