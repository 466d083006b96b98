/*
 * Computes the "frame" of a chart: the ranges and ticks of its axes, and the mapping from values to
 * pixels. The screen and exported files both use it.
 */

import { type AxisTicks, chooseAxisTicks, toAxisFraction } from '../../../../library/index.ts'
import { roundPixels } from '../../../base/format.ts'
import { type ChartRow, highKey, lowKey, rawKey } from '../rows.ts'
import type { ChartProps, EarlierLine } from './props.ts'
import type { Zoom } from './shared-axis.ts'

/** A point in pixels, from the upper left corner of the area between the axes. */
export type ChartPoint = readonly [x: number, y: number]

export type FrameInput = Pick<
  ChartProps,
  'rows' | 'lines' | 'logY' | 'logX' | 'xEnd' | 'references' | 'fromZero'
> & {
  earlierLines: readonly EarlierLine[]
  zoom?: Zoom
}

export interface ChartAxis extends AxisTicks {
  log: boolean
  /**
   * A log axis cannot show 0. If there are values of 0, they are drawn at this number, which is
   * below all other values and whose tick is labeled 0.
   */
  zeroAt?: number
}

/** The size and the axes of a plot, with conversions between values and pixels. */
export interface ChartFrame {
  width: number
  height: number
  x: ChartAxis
  y: ChartAxis
  /** Converts an x value to its distance from the left end of the axis. */
  xToPixel(xValue: number): number
  /** Returns the x value at this fraction of the width. */
  fractionToX(fraction: number): number
  /** Returns null if there is no value, or if the axis cannot show it. */
  toPixels(xValue: number, value: number | undefined): ChartPoint | null
}

/** The fraction of its height that a log axis reserves at its bottom for values of 0. */
const ZERO_BAND_FRACTION = 1 / 7

/**
 * A line with `mayLeavePlot` extends the y axis to at most this multiple of the other lines'
 * maximum.
 */
const MAX_HEADROOM = 1.5

export function computeFrame(
  {
    rows,
    lines,
    earlierLines,
    logY = false,
    logX = false,
    xEnd = 0,
    references = [],
    fromZero,
    zoom,
  }: FrameInput,
  { width, height }: { width: number; height: number },
): ChartFrame {
  const { hasZero, ...yRange } = findYRange(
    rows,
    lines,
    [...earlierLines, { points: references }],
    logY,
    zoom,
  )
  const {
    domain: [yLow, yHigh],
    ticks,
  } = chooseAxisTicks(yRange, {
    log: logY,
    count: fromZero ? 5 : 4,
    fromZero,
    isZoomed: zoom && yRange.max > yRange.min,
  })
  // Extend the log axis downward, so that the added band takes ZERO_BAND_FRACTION of its height.
  const bandToRangeRatio = ZERO_BAND_FRACTION / (1 - ZERO_BAND_FRACTION)
  const yMin = hasZero ? yLow * (yLow / yHigh) ** bandToRangeRatio : yLow
  const xAxis = zoom
    ? buildZoomedAxis(zoom, logX)
    : buildXAxis(
        [rows, references, [{ x: xEnd }], ...earlierLines.map(({ points }) => points)],
        logX,
      )
  const [xMin, xMax] = xAxis.domain
  // An x of 0, as before any bytes are sent, lies at the left end of a log axis.
  const xToPixel = (xValue: number) =>
    xAxis.log
      ? width * toAxisFraction(xAxis.domain, xAxis.log, xValue || xMin)
      : (width * (xValue - xMin)) / (xMax - xMin)
  return {
    width,
    height,
    xToPixel,
    fractionToX: (fraction) =>
      xAxis.log ? xMin * (xMax / xMin) ** fraction : xMin + fraction * (xMax - xMin),
    x: xAxis,
    y: {
      domain: [yMin, yHigh],
      ticks: hasZero ? [yMin, ...ticks] : ticks,
      log: logY,
      zeroAt: hasZero ? yMin : undefined,
    },
    toPixels: (xValue, value) => {
      if (value === undefined) return null
      const clampedValue = logY ? Math.max(value, yMin) : value
      const yPx = height * (1 - toAxisFraction([yMin, yHigh], logY, clampedValue))
      return Number.isFinite(yPx) ? [xToPixel(xValue), yPx] : null
    },
  }
}

function buildZoomedAxis([min, max]: Zoom, isLog: boolean): ChartAxis {
  const log = isLog && min > 0
  const spansDecade = max > 10 * min
  const { ticks } = chooseAxisTicks(
    { min, max },
    { log: log && spansDecade, count: 5, isZoomed: true },
  )
  return { domain: [min, max], ticks: ticks.filter((tick) => tick >= min && tick <= max), log }
}

/**
 * Returns the points of a line within a zoom range, and one more on each side, so that the line
 * continues to the edges of the plot.
 */
const clipToZoom = <Point extends { x: number }>(line: readonly Point[], zoom?: Zoom) =>
  zoom
    ? line.filter(
        ({ x }, i) => (line[i + 1]?.x ?? x) >= zoom[0] && (line[i - 1]?.x ?? x) <= zoom[1],
      )
    : line

/** Builds an x axis that covers all lines, each of which must be ascending in x. */
function buildXAxis(lines: readonly (readonly { x: number }[])[], log: boolean): ChartAxis {
  const maxX = Math.max(0, ...lines.map((line) => line.at(-1)?.x ?? 0))
  if (log && maxX > 0) {
    const minPositiveX = Math.min(...lines.map((line) => line.find(({ x }) => x > 0)?.x ?? maxX))
    return { ...chooseAxisTicks({ min: minPositiveX, max: maxX }, { log, count: 5 }), log }
  }
  const { ticks } = chooseAxisTicks({ min: 0, max: maxX }, { log: false, count: 5 })
  return { domain: [0, maxX || 1], ticks: ticks.filter((tick) => tick <= maxX), log: false }
}

/**
 * Finds the range of all y values. `hasZero` is set if a log axis has values of 0 or less, which it
 * can show only at its bottom.
 */
function findYRange(
  rows: ChartRow[],
  lines: ChartProps['lines'],
  otherCurves: readonly { points: readonly { x: number; y: number; raw?: number }[] }[],
  logY: boolean,
  zoom?: Zoom,
) {
  let hasZero = false
  let min = Number.POSITIVE_INFINITY
  let max = Number.NEGATIVE_INFINITY
  const includeValue = (value: number | undefined) => {
    if (value === undefined || !Number.isFinite(value)) return
    if (logY && value <= 0) {
      hasZero = true
      return
    }
    if (value < min) min = value
    if (value > max) max = value
  }
  for (const { key } of lines.filter(({ mayLeavePlot }) => !mayLeavePlot)) {
    const keys = [key, rawKey(key), lowKey(key), highKey(key)]
    const rowsWithValue = rows.filter((row) => row[key] !== undefined)
    for (const row of clipToZoom(rowsWithValue, zoom))
      for (const valueKey of keys) includeValue(row[valueKey])
  }
  const maxYOfLeavingLines = MAX_HEADROOM * max
  for (const { key } of lines.filter(({ mayLeavePlot }) => mayLeavePlot))
    for (const row of clipToZoom(rows, zoom))
      includeValue(Math.min(row[key] ?? Number.NaN, maxYOfLeavingLines))
  for (const { points } of otherCurves)
    for (const { y, raw } of clipToZoom(points, zoom)) {
      includeValue(y)
      includeValue(raw)
    }
  return { min, max, hasZero }
}

/** Returns the SVG path data of a line through points in pixels. Null makes a gap. */
export function toPathData(points: readonly (readonly [x: number, y: number] | null)[]): string {
  let data = ''
  let command = 'M'
  for (const point of points) {
    if (point) data += `${command}${roundPixels(point[0])} ${roundPixels(point[1])}`
    command = point ? 'L' : 'M'
  }
  return data
}
