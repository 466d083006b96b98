import type { StepOrRound } from '../../../../engine/index.ts'
import type { CurvePoint } from '../../past-runs/earlier-runs.ts'
import type { RunLook } from '../../past-runs/looks.ts'
import type { ChartRow } from '../rows.ts'

/** The line of a worker, or one over all workers. */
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
   * the mean of several runs, in front of a band from the worst to the best; other lines may have
   * values at other steps
   */
  ofSeeds?: boolean
  /** its rows may have a confidence interval, which is drawn as a band */
  hasInterval?: boolean
  /** an area of a stack, whose edges are in the rows too */
  isLayer?: boolean
  /** it may be far above the other lines, and then leaves the plot instead of flattening them */
  mayLeavePlot?: boolean
}

/** The curve of an earlier run. Its points have their own steps and positions along the x axis. */
export interface EarlierLine {
  id: string
  name: string
  look: RunLook
  points: CurvePoint[]
}

/** A result to compare with, in the units of the axes. */
export interface ReferencePoint {
  name: string
  x: number
  y: number
}

export interface FreezeMark {
  x: number
  /** that of its run's line, in a chart of several runs */
  color?: string
}

/** What a chart shows and how, on the screen and in exported pictures. */
export interface ChartProps {
  title: string
  /** unit of the values, shown after the title */
  unit?: string
  /** what the chart shows, for people who see such a chart for the first time */
  help: string
  xUnit: string
  /** what the places on the x axis are, whatever it shows; default: steps */
  counted?: StepOrRound
  rows: ChartRow[]
  lines: ChartLine[]
  earlier?: EarlierLine[]
  format: (value: number) => string
  formatTick?: (value: number) => string
  log?: boolean
  logX?: boolean
  /** the x axis reaches at least this far */
  xEnd?: number
  /** what has happened at places on the x axis, ascending */
  incidents?: readonly { x: number; text: string }[]
  /** where BatchNorm freezes in the runs that are drawn */
  freezes?: readonly FreezeMark[]
  references?: readonly ReferencePoint[]
  /** the y axis begins at zero */
  fromZero?: boolean
  /** text that says what will appear here, while the chart is empty */
  empty: string
  /** lines are drawn faintly, because no news has come for a while */
  stale: boolean
}
