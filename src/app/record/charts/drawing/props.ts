/*
 * The types that describe what a line chart shows, on the screen and in exported files. A row holds
 * the values of all lines at one position on the x axis.
 */

import type { StepOrRound } from '../../../../engine/index.ts'

import type { RunLineStyle } from '../../past-runs/line-styles.ts'
import type { ChartRow } from '../rows.ts'

/** The line of a worker, or an aggregate over all workers. `key` names its value in each row. */
export interface ChartLine {
  key: string
  name: string
  /** a worker's rank, or null for a line over all workers */
  rank: number | null
  color: string
  width: number
  dash?: string
  /** drawn faintly, because a mean is in front of it */
  faint?: boolean
  /** only some rows have a value for it; the line connects these */
  sparse?: boolean
  /**
   * The line is the mean over several seeds, and is drawn in front of a band from the worst seed to
   * the best. As with `sparse`, rows without a value for it are skipped.
   */
  hasSeedBand?: boolean
  /** its rows may have a confidence interval, which is drawn as a band */
  hasInterval?: boolean
  /** The line is a layer of a stacked area chart. The rows also hold its lower and upper edge. */
  isLayer?: boolean
  /**
   * The line may be far above the others. It then runs out of the plot, so that the y axis does not
   * stretch and flatten them.
   */
  mayLeavePlot?: boolean
}

/** A point as it is drawn. If `y` is smoothed, `raw` is the measured value. */
export interface CurvePoint {
  x: number
  y: number
  raw?: number
}

/** The curve of an earlier run. Its points have their own steps and positions along the x axis. */
export interface EarlierLine {
  id: string
  name: string
  lineStyle: RunLineStyle
  points: CurvePoint[]
}

/** A result to compare with, in the units of the axes. */
export interface ReferencePoint {
  name: string
  x: number
  y: number
}

/** The position on the x axis from which BatchNorm uses fixed statistics. */
export interface FreezeMark {
  x: number
  /** the color of its run's line, in a chart of several runs */
  color?: string
}

export interface ChartProps {
  title: string
  /** unit of the values, shown after the title */
  unit?: string
  /** what the chart shows, for people who see such a chart for the first time */
  help: string
  xUnit: string
  /** whether the `step` of a row counts steps (the default) or rounds, whatever the x axis shows */
  stepOrRound?: StepOrRound
  rows: ChartRow[]
  lines: ChartLine[]
  earlierLines?: EarlierLine[]
  format: (value: number) => string
  formatTick?: (value: number) => string
  logY?: boolean
  logX?: boolean
  /** the x axis reaches at least this far */
  xEnd?: number
  /** events to mark, such as a worker that left, in ascending order of x */
  incidents?: readonly { x: number; text: string }[]
  /** where BatchNorm freezes in the runs that are drawn */
  freezes?: readonly FreezeMark[]
  references?: readonly ReferencePoint[]
  /** the y axis begins at zero */
  fromZero?: boolean
  /** text that says what will appear here, while the chart is empty */
  emptyText: string
  /** No metrics have arrived for a while, so the lines are drawn faintly. */
  isStale: boolean
}
