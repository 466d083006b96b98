import { type AxisTicks, niceTicks, placeOn } from '../../../../library/index.ts'
import { roundPixels } from '../../../base/format.ts'
import { type ChartRow, highKey, lowKey, rawKey } from '../rows.ts'
import type { ChartProps, EarlierLine } from './props.ts'
import type { Zoom } from './shared-axis.ts'

export type ChartPoint = readonly [x: number, y: number]

export type FrameOf = Pick<
  ChartProps,
  'rows' | 'lines' | 'log' | 'logX' | 'xEnd' | 'references' | 'fromZero'
> & {
  earlier: readonly EarlierLine[]
  zoom?: Zoom
}

export interface ChartAxis extends AxisTicks {
  log: boolean
  /**
   * A log axis cannot show 0. If it must, this number far below all others has the place and the
   * label of 0.
   */
  zeroAt?: number
}

/**
 * The axes of a chart, on the screen and in exported pictures, and the place of each value in
 * pixels.
 */
export interface ChartFrame {
  width: number
  height: number
  x: ChartAxis
  y: ChartAxis
  /** the distance of a place on the x axis from its left end */
  placeOf(place: number): number
  /** the place at this share of the width */
  placeAt(share: number): number
  /** Null if there is no value, or if the axis cannot show it. */
  point(place: number, value: number | undefined): ChartPoint | null
}

/** Share of the height that a log axis reserves at its bottom for values of 0. */
const ZERO_FOOT = 1 / 7

/** A line that may leave the plot stretches the axis to at most this multiple of the others. */
const MAX_HEADROOM = 1.5

export function frameOf(
  {
    rows,
    lines,
    earlier,
    log = false,
    logX = false,
    xEnd = 0,
    references = [],
    fromZero,
    zoom,
  }: FrameOf,
  { width, height }: { width: number; height: number },
): ChartFrame {
  const { hasZero, ...values } = extent(
    rows,
    lines,
    [...earlier, { points: references }],
    log,
    zoom,
  )
  const {
    domain: [low, high],
    ticks,
  } = niceTicks(values, {
    log,
    count: fromZero ? 5 : 4,
    fromZero,
    isZoomed: zoom && values.max > values.min,
  })
  const foot = hasZero ? low * (low / high) ** (ZERO_FOOT / (1 - ZERO_FOOT)) : low
  const x = zoom
    ? zoomedAxis(zoom, logX)
    : xAxisOf([rows, references, [{ x: xEnd }], ...earlier.map(({ points }) => points)], logX)
  const [start, end] = x.domain
  // What has sent nothing lies at the left end of a log axis.
  const placeOf = (place: number) =>
    x.log
      ? width * placeOn(x.domain, true, place || start)
      : (width * (place - start)) / (end - start)
  return {
    width,
    height,
    placeOf,
    placeAt: (share) => (x.log ? start * (end / start) ** share : start + share * (end - start)),
    x,
    y: {
      domain: [foot, high],
      ticks: hasZero ? [foot, ...ticks] : ticks,
      log,
      zeroAt: hasZero ? foot : undefined,
    },
    point: (place, value) => {
      const at =
        value === undefined
          ? Number.NaN
          : height * (1 - placeOn([foot, high], log, log ? Math.max(value, foot) : value))
      return Number.isFinite(at) ? [placeOf(place), at] : null
    },
  }
}

function zoomedAxis([min, max]: Zoom, isLog: boolean): ChartAxis {
  const log = isLog && min > 0
  const { ticks } = niceTicks(
    { min, max },
    { log: log && max > 10 * min, count: 5, isZoomed: true },
  )
  return { domain: [min, max], ticks: ticks.filter((tick) => tick >= min && tick <= max), log }
}

/**
 * The points of a line within a zoom, and the next one on each side, toward which it leaves the
 * plot.
 */
const within = <Point extends { x: number }>(line: readonly Point[], zoom?: Zoom) =>
  zoom
    ? line.filter(
        ({ x }, i) => (line[i + 1]?.x ?? x) >= zoom[0] && (line[i - 1]?.x ?? x) <= zoom[1],
      )
    : line

/** @param lines each ascending */
function xAxisOf(lines: readonly (readonly { x: number }[])[], log: boolean): ChartAxis {
  const last = Math.max(0, ...lines.map((line) => line.at(-1)?.x ?? 0))
  if (log && last > 0) {
    const first = Math.min(...lines.map((line) => line.find(({ x }) => x > 0)?.x ?? last))
    return { ...niceTicks({ min: first, max: last }, { log, count: 5 }), log }
  }
  const { ticks } = niceTicks({ min: 0, max: last }, { log: false, count: 5 })
  return { domain: [0, last || 1], ticks: ticks.filter((tick) => tick <= last), log: false }
}

/**
 * The range of all values. `hasZero`: some values are 0 or less, which a log axis can show only at
 * its bottom.
 */
function extent(
  rows: ChartRow[],
  lines: FrameOf['lines'],
  earlier: readonly { points: readonly { x: number; y: number; raw?: number }[] }[],
  log: boolean,
  zoom?: Zoom,
) {
  let hasZero = false
  let min = Number.POSITIVE_INFINITY
  let max = Number.NEGATIVE_INFINITY
  const take = (value: number | undefined) => {
    if (value === undefined || !Number.isFinite(value)) return
    if (log && value <= 0) {
      hasZero = true
      return
    }
    if (value < min) min = value
    if (value > max) max = value
  }
  for (const { key } of lines.filter(({ mayLeavePlot }) => !mayLeavePlot)) {
    const keys = [key, rawKey(key), lowKey(key), highKey(key)]
    for (const row of within(
      rows.filter((row) => row[key] !== undefined),
      zoom,
    ))
      for (const one of keys) take(row[one])
  }
  const ceiling = MAX_HEADROOM * max
  for (const { key } of lines.filter(({ mayLeavePlot }) => mayLeavePlot))
    for (const row of within(rows, zoom)) take(Math.min(row[key] ?? Number.NaN, ceiling))
  for (const { points } of earlier)
    for (const { y, raw } of within(points, zoom)) {
      take(y)
      take(raw)
    }
  return { min, max, hasZero }
}

/** SVG path data of a line over points in pixels; null is a gap. */
export function linePath(points: readonly (readonly [x: number, y: number] | null)[]): string {
  let data = ''
  let command = 'M'
  for (const point of points) {
    if (point) data += `${command}${roundPixels(point[0])} ${roundPixels(point[1])}`
    command = point ? 'L' : 'M'
  }
  return data
}
