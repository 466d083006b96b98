/*
 * Decides where the lines of a chart get symbols, and how faint raw values and bands are. A
 * worker's line has *markers* in that worker's shape. The line of an earlier run, which is shown
 * for comparison, has that run's *letter*.
 */

import { runLineStyles } from '../../past-runs/line-styles.ts'
import type { StyledLine } from './line-style.tsx'

/** The number of markers along a worker's line. They make lines distinguishable without color. */
const MARKERS_PER_LINE = 6
/** Number of letters along the line of a compared run. */
const LETTERS_PER_LINE = 3
export const RUN_LETTER_SIZE_PX = 11

/** Size of marks on a line, relative to those in a legend. */
export const LINE_MARKER_SCALE = 0.72

/** Opacity of the measured line behind a smoothed one. */
export const RAW_LINE_OPACITY = 0.18
/** Opacity of the band around a line. It is low because bands overlap. */
export const BAND_OPACITY = 0.12
const MAX_WORKERS_WITH_RAW_LINES = 8

/**
 * Lists the smoothed lines that also show their raw values. With many workers, only the aggregate
 * lines (those without a `rank`) do, to keep the chart readable.
 */
export function listRawLines(lines: readonly StyledLine[]): StyledLine[] {
  const hasManyWorkers =
    lines.filter(({ rank }) => rank !== undefined).length > MAX_WORKERS_WITH_RAW_LINES
  return lines.filter(
    ({ rank, points }) =>
      (rank === undefined || !hasManyWorkers) && points.some(({ raw }) => raw !== undefined),
  )
}

/**
 * Returns a function that says whether a worker's line has a marker at a point. The markers of
 * different workers are at different points.
 */
export function createMarkerFilter(
  pointCount: number,
  rank: number,
): (pointIndex: number) => boolean {
  const interval = Math.max(1, Math.round(pointCount / MARKERS_PER_LINE))
  const offset = Math.min(interval - 1, Math.round((rank * interval) / MARKERS_PER_LINE) % interval)
  return (pointIndex) => pointIndex % interval === offset
}

/**
 * Returns a function that says whether the line of a compared run has its letter at a point. The
 * letters of different runs are at different points.
 */
export function createLetterFilter(
  pointCount: number,
  letter: string,
): (pointIndex: number) => boolean {
  const interval = Math.max(1, Math.ceil(pointCount / LETTERS_PER_LINE))
  // Each run gets its own offset, strictly between 0 and 1 interval. That keeps letters off the
  // left edge, where all lines meet, and off the right edge, where they would be cut off.
  const offsetFraction =
    (runLineStyles.findIndex((lineStyle) => lineStyle.letter === letter) + 1) /
    (runLineStyles.length + 1)
  const offset = Math.floor(interval * offsetFraction)
  return (pointIndex) => pointIndex % interval === offset
}
