/*
 * Decides from which mirror to download, by the speed that each has shown so far. While a download
 * is slow, a mirror that was slow or failed transiently is tried again with exponential backoff.
 */

import type { HostFacts, TransferFailure } from './transfer.ts'

/** If the download would take longer than this, other mirrors are worth a try. */
const MAX_WAIT_SECONDS = 60
/**
 * An abandoned mirror must be expected to save a fifth of the time before it is used again, so that
 * two of about the same speed do not alternate.
 */
const MAX_TIME_RATIO = 0.8
/**
 * Returning to a mirror without range requests means starting over. So beyond this share of the
 * download, it is not abandoned for a trial of another one.
 */
const MAX_SHARE_AT_RISK = 0.1
/** The first pause before a mirror is tried again, in ticks. It doubles each time. */
const FIRST_PAUSE_TICKS = 10

/** One host of a set of files. The official one counts as a mirror too. */
export interface Mirror extends HostFacts {
  /** `partial` is what is stored of unfinished files. */
  countBytes(): { missing: number; partial: number }
  /** Absent until it has been tried. */
  trials?: { count: number; nextAtMs: number }
  /** Why its last trial failed. */
  failure?: TransferFailure
}

const isDueForTrial = ({ trials }: Mirror) => !trials || trials.nextAtMs <= performance.now()

/** Estimates how long the rest would take after a new request to a mirror. */
function estimateSeconds({ countBytes, bytesPerSecond = 0, hasRanges, failure }: Mirror): number {
  if (failure) return Number.POSITIVE_INFINITY
  const { missing, partial } = countBytes()
  return (hasRanges === false ? missing + partial : missing) / bytesPerSecond
}

/**
 * Returns the first mirror that is due for a trial, or else the one that would finish first.
 * Returns undefined if all have failed.
 */
export function chooseNextMirror<Kind extends Mirror>(mirrors: readonly Kind[]): Kind | undefined {
  const workingMirrors = mirrors.filter(({ failure }) => !failure)
  if (workingMirrors.length === 0) return undefined
  // Two mirrors that deliver nothing both take forever, and Infinity - Infinity is NaN.
  const [fastest] = workingMirrors.sort((a, b) => estimateSeconds(a) - estimateSeconds(b) || 0)
  return mirrors.find(isDueForTrial) ?? fastest
}

/** Records that a mirror was abandoned or has failed, and sets the time of its next trial. */
export function recordTrial(mirror: Mirror, tickMs: number, failure?: TransferFailure): void {
  const count = mirror.trials?.count ?? 0
  const pauseMs =
    failure && !failure.retry
      ? Number.POSITIVE_INFINITY
      : Math.max(FIRST_PAUSE_TICKS * tickMs * 2 ** count, failure?.retry?.retryAfterMs ?? 0)
  mirror.trials = { count: count + 1, nextAtMs: performance.now() + pauseMs }
  mirror.failure = failure
}

/**
 * Whether another mirror is worth abandoning the current one for.
 * @param position the byte of its file that the current mirror sends next
 * @param awaitedBytes what it still has to send, of all files
 */
export function shouldAbandonMirror(
  current: Mirror,
  mirrors: readonly Mirror[],
  { position, awaitedBytes }: { position: number; awaitedBytes: number },
): boolean {
  const secondsLeft = awaitedBytes / (current.bytesPerSecond ?? 0)
  if (!(secondsLeft > MAX_WAIT_SECONDS)) return false
  const mayTryOthers =
    current.hasRanges !== false || position < MAX_SHARE_AT_RISK * (position + awaitedBytes)
  // A mirror that sends nothing gives way only to untried ones. It must run into its timeout, or
  // else silent hosts would take turns forever.
  const isWorthTrial = (other: Mirror) =>
    mayTryOthers && (current.bytesPerSecond ? isDueForTrial(other) : !other.trials)
  return mirrors.some(
    (other) =>
      other !== current &&
      (isWorthTrial(other) || estimateSeconds(other) < MAX_TIME_RATIO * secondsLeft),
  )
}
