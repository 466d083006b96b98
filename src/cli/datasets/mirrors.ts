/*
 * Decides from which mirror to download a file, by the speed that each has shown so far.
 */

import type { RetryHints } from '../../cluster/index.ts'

/** If the download would take longer than this, other mirrors are worth a try. */
const MAX_WAIT_SECONDS = 60
/**
 * An abandoned mirror must be expected to save a fifth of the time before it is used again, so that
 * two of about the same speed do not alternate.
 */
const MAX_TIME_RATIO = 0.8
/**
 * Returning to a mirror without range requests means starting over. So beyond this share of the
 * file, it is not abandoned for a mirror of unknown speed.
 */
const MAX_SHARE_AT_RISK = 0.1

/** One URL of a file. The official one counts as a mirror too. */
export interface Mirror {
  url: string
  /** The speed as last measured; absent until the mirror has been tried. */
  bytesPerSecond?: number
  /** Whether it answers range requests; absent until it has answered. */
  hasRanges?: boolean
  /** How often its connection broke. */
  breakCount: number
  /** Why it was given up. */
  failure?: string
  /** Present if that failure may be transient. */
  retry?: RetryHints | null
}

export interface DownloadExtent {
  /** The size of the whole file. */
  bytes: number
  storedBytes: number
}

/** Estimates how long the rest of the file would take after a new request to a mirror. */
const estimateRemainingSeconds = (
  { bytesPerSecond = 0, hasRanges }: Mirror,
  { bytes, storedBytes }: DownloadExtent,
) => (hasRanges === false ? bytes : bytes - storedBytes) / bytesPerSecond

/**
 * Returns the first mirror that has not been tried, or else the one that would finish first.
 * Returns undefined if all have failed.
 */
export function chooseNextMirror(
  mirrors: readonly Mirror[],
  extent: DownloadExtent,
): Mirror | undefined {
  const workingMirrors = mirrors.filter(({ failure }) => !failure)
  const untriedMirror = workingMirrors.find(({ bytesPerSecond }) => bytesPerSecond === undefined)
  // Two mirrors that deliver nothing both take forever, and Infinity - Infinity is NaN.
  return (
    untriedMirror ??
    workingMirrors
      .sort(
        (a, b) => estimateRemainingSeconds(a, extent) - estimateRemainingSeconds(b, extent) || 0,
      )
      .at(0)
  )
}

/**
 * Whether to abandon the current mirror for another one.
 * @param position the byte that the current mirror sends next, which lags behind what is stored if
 * it had to start over
 */
export function shouldAbandonMirror(
  currentMirror: Mirror,
  position: number,
  mirrors: readonly Mirror[],
  extent: DownloadExtent,
): boolean {
  const secondsOfAlternatives = mirrors
    .filter((other) => other !== currentMirror && !other.failure)
    .map((other) =>
      other.bytesPerSecond === undefined ? undefined : estimateRemainingSeconds(other, extent),
    )
  return hasFasterAlternative(currentMirror, position, extent.bytes, secondsOfAlternatives)
}

/**
 * Whether any other mirror or source is worth abandoning the current mirror for.
 * @param bytes the position at which the download would be complete
 * @param secondsOfAlternatives how long each would take; undefined if that is not known
 */
export function hasFasterAlternative(
  currentMirror: Mirror,
  position: number,
  bytes: number,
  secondsOfAlternatives: readonly (number | undefined)[],
): boolean {
  const secondsLeft = (bytes - position) / (currentMirror.bytesPerSecond ?? 0)
  if (!(secondsLeft > MAX_WAIT_SECONDS)) return false
  const mayTryUnmeasured = currentMirror.hasRanges !== false || position < MAX_SHARE_AT_RISK * bytes
  return secondsOfAlternatives.some((seconds) =>
    seconds === undefined ? mayTryUnmeasured : seconds < MAX_TIME_RATIO * secondsLeft,
  )
}
