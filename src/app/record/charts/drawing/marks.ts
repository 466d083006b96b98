import { type RunLook, runLooks } from '../../past-runs/looks.ts'
import type { ChartLine } from './props.ts'

/** Number of marks along a worker's line. They make lines distinguishable without color. */
const MARKERS_PER_LINE = 6
/** Number of letters along the line of a compared run. */
const LETTERS_PER_LINE = 3
export const LETTER_PX = 11

/** Size of marks on a line, relative to those in a legend. */
export const MARK_SCALE = 0.72

/** Opacity of the measured line behind a smoothed one. */
export const RAW_OPACITY = 0.18
/** Opacity of the band between the worst and the best seed. It is low because bands overlap. */
export const BAND_OPACITY = 0.12
const MAX_RAW_WORKERS = 8

/**
 * The smoothed lines that also show their measured values. With many workers, only the lines over
 * all of them do, to keep the chart readable.
 */
export function rawLinesOf(lines: readonly ChartLine[]): ChartLine[] {
  const many = lines.filter(({ rank }) => rank !== null).length > MAX_RAW_WORKERS
  return lines.filter(({ rank }) => rank === null || !many)
}

/**
 * Returns a function that says whether a worker's line has a mark at a row. The marks of different
 * workers are at different rows.
 */
export function isMarked(rows: number, rank: number): (row: number) => boolean {
  const every = Math.max(1, Math.round(rows / MARKERS_PER_LINE))
  const first = Math.min(every - 1, Math.round((rank * every) / MARKERS_PER_LINE) % every)
  return (row) => row % every === first
}

/**
 * Returns a function that says whether the line of a compared run has its letter at a point. The
 * letters of different runs are at different points.
 */
export function isLettered(points: number, { letter }: RunLook): (point: number) => boolean {
  const every = Math.max(1, Math.ceil(points / LETTERS_PER_LINE))
  // No letters at the edges: all lines begin at the left, and at the right a letter would leave the
  // chart.
  const place = (runLooks.findIndex((look) => look.letter === letter) + 1) / (runLooks.length + 1)
  const first = Math.floor(every * place)
  return (point) => point % every === first
}
