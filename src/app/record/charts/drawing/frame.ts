/*
 * Computes the "frame" of a chart: the scales of its axes, and the mapping from values to pixels.
 * The screen and exported files both use it.
 */

import {
  type ChartPoint,
  chooseScale,
  createScale,
  type LineChart,
  type Scale,
} from '../../../../library/index.ts'
import type { PixelPoint } from './path.ts'
import type { Zoom } from './shared-axis.ts'

export interface YScale extends Scale {
  /**
   * A log axis cannot show 0. If there are values of 0, they are drawn at this number, which is
   * below all other values and whose tick is labeled 0.
   */
  zeroAt?: number
}

/** The size and the axes of a plot, with conversions from values to pixels. */
export interface ChartFrame {
  width: number
  height: number
  x: Scale
  y: YScale
  /** Converts an x value to its distance from the left end of the axis. */
  xToPixel(xValue: number): number
  /** Returns null if there is no value, or if the axis cannot show it. */
  toPixels(point: ChartPoint): PixelPoint | null
}

/** The fraction of its height that a log axis reserves at its bottom for values of 0. */
const ZERO_BAND_FRACTION = 1 / 7

/**
 * A line with `mayLeavePlot` extends the y axis to at most this multiple of the other lines'
 * maximum.
 */
const MAX_HEADROOM = 1.5
const TICK_COUNT = 4

export function computeFrame(
  chart: LineChart,
  { width, height }: { width: number; height: number },
  zoom?: Zoom,
): ChartFrame {
  const x = zoom
    ? createScale([...zoom], { log: chart.x.log && zoom[0] > 0, count: TICK_COUNT })
    : chooseXScale(chart)
  const y = chooseYScale(chart, zoom)
  // An x of 0, as before any bytes are sent, lies at the left end of a log axis.
  const xToPixel = (value: number) => width * x.toFraction(x.log ? value || x.domain[0] : value)
  return {
    width,
    height,
    x,
    y,
    xToPixel,
    toPixels: (point) => {
      const yPx = height * (1 - y.toFraction(y.log ? Math.max(point.y, y.domain[0]) : point.y))
      return Number.isFinite(yPx) ? [xToPixel(point.x), yPx] : null
    },
  }
}

function chooseXScale({ x: { log, end = 0 }, lines, references = [] }: LineChart): Scale {
  // The points of a line are sorted, so its ends suffice.
  const ends = lines.flatMap(({ points }) => [points.find(({ x }) => x > 0), points.at(-1)])
  const values = [...ends, ...references].map((point) => point?.x ?? 0)
  const { min, max } = findRange([...values, end].filter((x) => x > 0))
  if (max < min) return createScale([0, 1], { count: 1 })
  return log
    ? chooseScale({ min, max }, { log, count: TICK_COUNT })
    : createScale([0, max], { count: TICK_COUNT })
}

function chooseYScale(chart: LineChart, zoom?: Zoom): YScale {
  const { log, fromZero } = chart.y
  const values = listYValues(chart, zoom)
  const range = findRange(log ? values.filter((value) => value > 0) : values)
  const isZoomed = zoom && range.max > range.min
  const scale = chooseScale(range, { log, count: TICK_COUNT, fromZero, isZoomed })
  if (!scale.log || values.every((value) => value > 0)) return scale
  // Extend the log axis downward, so that the added band takes ZERO_BAND_FRACTION of its height.
  const [low, high] = scale.domain
  const zeroAt = low * (low / high) ** (ZERO_BAND_FRACTION / (1 - ZERO_BAND_FRACTION))
  const extendedScale = createScale([zeroAt, high], { log, count: TICK_COUNT })
  return { ...extendedScale, ticks: [zeroAt, ...scale.ticks], zeroAt }
}

/** Lists the values that the y axis must cover. */
function listYValues({ lines, references = [] }: LineChart, zoom?: Zoom): number[] {
  const values: number[] = []
  const addValues = (points: readonly ChartPoint[], limit = Number.POSITIVE_INFINITY) => {
    for (const { y, raw, low, high } of clipToZoom(points, zoom))
      for (const value of [y, raw, low, high])
        if (value !== undefined && Number.isFinite(value)) values.push(Math.min(value, limit))
  }
  for (const line of lines) if (!line.mayLeavePlot) addValues(line.points)
  const limit = MAX_HEADROOM * Math.max(0, findRange(values).max)
  for (const line of lines) if (line.mayLeavePlot) addValues(line.points, limit)
  addValues(references)
  return values
}

/**
 * Returns the points of a line within a zoom range, and one more on each side, so that the line
 * continues to the edges of the plot.
 */
const clipToZoom = (points: readonly ChartPoint[], zoom?: Zoom) =>
  zoom
    ? points.filter(
        ({ x }, i) => (points[i + 1]?.x ?? x) >= zoom[0] && (points[i - 1]?.x ?? x) <= zoom[1],
      )
    : points

const findRange = (values: readonly number[]) => ({
  min: values.reduce((min, value) => Math.min(min, value), Number.POSITIVE_INFINITY),
  max: values.reduce((max, value) => Math.max(max, value), Number.NEGATIVE_INFINITY),
})
