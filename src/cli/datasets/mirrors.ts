/* Decides which address of a file to download from, by what each has shown so far. */

import type { RetryHints } from '../../cluster/index.ts'

/** With more than this still to wait, other mirrors are worth a try. */
const MAX_WAIT_SECONDS = 60
/**
 * A mirror that was left must promise to save a fifth of the time, so that two of about the same
 * speed do not take turns.
 */
const MAX_TIME_RATIO = 0.8
/**
 * Coming back to a mirror without range requests means starting over, so beyond this share of the
 * file it is not left on a mere hope.
 */
const MAX_SHARE_AT_RISK = 0.1

/** One address of a file. The official one counts as a mirror too. */
export interface Mirror {
  url: string
  /** as last measured; absent until it has been tried */
  bytesPerSecond?: number
  /** whether it answers range requests; absent until it has answered */
  hasRanges?: boolean
  /** how often its connection broke */
  breaks: number
  /** why it was given up */
  failure?: string
  /** present if that failure may pass */
  retry?: RetryHints | null
}

/** How far a download is. */
export interface Extent {
  /** size of the whole file */
  bytes: number
  storedBytes: number
}

/** How long the rest would take after a new request. */
const secondsFrom = ({ bytesPerSecond = 0, hasRanges }: Mirror, { bytes, storedBytes }: Extent) =>
  (hasRanges === false ? bytes : bytes - storedBytes) / bytesPerSecond

/**
 * The first mirror that has not been tried, or else the one that would finish first. Undefined when
 * all have failed.
 */
export function nextMirror(mirrors: readonly Mirror[], extent: Extent): Mirror | undefined {
  const left = mirrors.filter(({ failure }) => !failure)
  const untried = left.find(({ bytesPerSecond }) => bytesPerSecond === undefined)
  return untried ?? left.sort((a, b) => secondsFrom(a, extent) - secondsFrom(b, extent) || 0).at(0)
}

/**
 * Whether to leave the mirror that is sending.
 * @param position the byte that it sends next, which lags behind what is stored if it had to start
 * over
 */
export function shouldLeave(
  current: Mirror,
  position: number,
  mirrors: readonly Mirror[],
  extent: Extent,
): boolean {
  const others = mirrors
    .filter((other) => other !== current && !other.failure)
    .map((other) => (other.bytesPerSecond === undefined ? undefined : secondsFrom(other, extent)))
  return isOtherBetter(current, position, extent.bytes, others)
}

/**
 * Whether to leave the mirror that is sending for any of these other mirrors or sources.
 * @param bytes the position at which the download would be complete
 * @param otherSeconds how long each would take; undefined if that is not known
 */
export function isOtherBetter(
  current: Mirror,
  position: number,
  bytes: number,
  otherSeconds: readonly (number | undefined)[],
): boolean {
  const secondsLeft = (bytes - position) / (current.bytesPerSecond ?? 0)
  if (!(secondsLeft > MAX_WAIT_SECONDS)) return false
  const mayExplore = current.hasRanges !== false || position < MAX_SHARE_AT_RISK * bytes
  return otherSeconds.some((seconds) =>
    seconds === undefined ? mayExplore : seconds < MAX_TIME_RATIO * secondsLeft,
  )
}
