/*
 * The description of a line chart. It says what is shown, and knows no medium. The dashboard, the
 * page “Papers” and exported images draw it with Recharts (app/record/charts/drawing), the start
 * page without axes (app/front), and figures for print as SVG or PDF (extras/experiments/figures).
 *
 *     const chart: LineChart = {
 *       title: 'Training loss',
 *       x: { label: 'steps' },
 *       y: { label: 'nats', log: true },
 *       lines: [{ name: 'D-SUM', points: [{ x: 1, y: 2.3 }, { x: 2, y: 1.9 }] }],
 *     }
 */

export interface LineChart {
  title: string
  x: ChartAxis
  y: ChartAxis
  lines: readonly ChartLine[]
  /** Only screens show marks and references. */
  marks?: readonly ChartMark[]
  references?: readonly ReferencePoint[]
}

export interface ChartAxis {
  /** the quantity, or its unit */
  label: string
  log?: boolean
  fromZero?: boolean
  /** The axis reaches at least this far. */
  end?: number
  /** Formats an exact value, as in a tooltip. */
  format?: (value: number) => string
  /** default: `format` */
  formatTick?: (value: number) => string
}

export interface ChartLine extends LineStyle {
  name: string
  /** in ascending order of x */
  points: readonly ChartPoint[]
}

/** How a line looks on a screen. For print, its position among the lines decides. */
export interface LineStyle {
  /** default: a color for its position among the lines */
  color?: string
  width?: number
  dash?: string
  /** The line has the markers of the worker with this rank. */
  rank?: number
  /** The line belongs to an earlier run, which is shown for comparison and has this letter. */
  letter?: string
  /** Its points are too far apart to be joined, and are drawn as dots. */
  isDots?: boolean
  /** The line is drawn faintly, because a mean is in front of it. */
  faint?: boolean
  /** The line is a layer of a stacked area chart, which reaches from `low` to `high`. */
  isLayer?: boolean
  /**
   * The line may be far above the others. It then runs out of the plot, so that the y axis does not
   * stretch and flatten them.
   */
  mayLeavePlot?: boolean
}

export interface ChartPoint {
  x: number
  /** NaN interrupts the line. */
  y: number
  /** the edges of a band around the line, such as a confidence interval */
  low?: number
  high?: number
  /** the measured value, if `y` is smoothed */
  raw?: number
  /** the step of the run, whatever the x axis counts */
  step?: number
  /** text below the point, in print */
  label?: string
}

/** A vertical line. */
export interface ChartMark {
  x: number
  /** From a `freeze` on, BatchNorm uses fixed statistics. An `incident` is a worker that left. */
  kind: 'freeze' | 'incident' | 'bound'
  label?: string
  color?: string
}

/** A result to compare with, in the units of the axes. */
export interface ReferencePoint {
  name: string
  x: number
  y: number
}

export const hasValue = ({ y }: ChartPoint): boolean => !Number.isNaN(y)

/** Returns the outline of a line's band: along its upper edge, and back along the lower one. */
export function listBandOutline({ points }: ChartLine): ChartPoint[] {
  const bandPoints = points.filter(({ low, high }) => low !== undefined && high !== undefined)
  const listEdge = (edge: 'low' | 'high') =>
    bandPoints.map((point) => ({ x: point.x, y: point[edge] as number }))
  return [...listEdge('high'), ...listEdge('low').reverse()]
}
