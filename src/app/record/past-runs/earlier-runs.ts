import { hasClients, type RunConfig, type Task, taskOf } from '../../../engine/index.ts'
import type { ShownRun } from '../../base/state.ts'
import type { Chart } from '../charts/chart.ts'
import type { CurvePoint } from '../charts/drawing/props.ts'
import { listCharts } from '../charts/index.ts'
import { type XAxis, xAxes } from '../charts/rows.ts'
import { chartTexts } from '../charts/texts.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'
import { type Smoothing, smoothings } from '../metrics/smoothing.ts'
import { runNames } from './difference.ts'
import type { KeptRun } from './kept-run.ts'
import { byLetter, freeLook, type RunLook, runLooks } from './looks.ts'

/** A point of the line that stands for a whole run in a chart, for every axis and smoothing. */
interface KeptPoint {
  x: Record<XAxis, number>
  y: Record<Smoothing, number>
}

/** The line that represents a run in one chart. */
export const curveOf = (
  { curves }: Pick<EarlierRun, 'curves'>,
  { name, summaryChartName = name }: Pick<Chart, 'name' | 'summaryChartName'>,
  axis: XAxis,
  smoothing: Smoothing,
): CurvePoint[] =>
  (curves.get(summaryChartName) ?? []).map(({ x, y }) => ({
    x: x[axis],
    y: y[smoothing],
    ...(smoothing !== 'off' && { raw: y.off }),
  }))

/**
 * A run that was on screen before. Its metrics may take many megabytes, so only what the charts
 * still draw is kept.
 */
export interface EarlierRun {
  id: string
  config: RunConfig
  /** how its lines look, which never changes */
  look: RunLook
  /**
   * the user has chosen it for comparison; other runs were added when the next one began, and are
   * removed automatically
   */
  chosen: boolean
  workersChanged: boolean
  /** by the name of the chart */
  curves: ReadonlyMap<string, KeptPoint[]>
}

/** Most runs that can be compared with the one on screen. */
export const MAX_COMPARED = runLooks.length

type Identified = Pick<ShownRun, 'id' | 'config'>

/**
 * Adds a run that the user has chosen for comparison. Returns the newest first.
 * @throws Error if there is no room
 */
export function withChosen(
  earlier: readonly EarlierRun[],
  run: Identified,
  metrics: MetricsStore,
): readonly EarlierRun[] {
  if (earlier.some(({ id }) => id === run.id)) return earlier
  const look = freeLook(earlier, run.config)
  if (!look) throw new Error(chartTexts.runs.full)
  return [earlierRun(run, metrics, look, true), ...earlier]
}

/**
 * Adds the run that was on screen when the next one begins. Returns the newest first. If there is
 * no room, the oldest run that the user has not chosen is removed. If the user has chosen all, the
 * new one is left out. So is a run without an evaluation, which has no curve to compare.
 */
export function withPrevious(
  earlier: readonly EarlierRun[],
  run: Identified,
  metrics: MetricsStore,
): readonly EarlierRun[] {
  if (metrics.evaluationCount === 0 || earlier.some(({ id }) => id === run.id)) return earlier
  const leaves =
    earlier.length < MAX_COMPARED ? undefined : earlier.findLast(({ chosen }) => !chosen)
  const stay = earlier.filter((other) => other !== leaves)
  const look = freeLook(stay, run.config)
  return look ? [earlierRun(run, metrics, look, false), ...stay] : earlier
}

const earlierRun = (
  { id, config }: Identified,
  metrics: MetricsStore,
  look: RunLook,
  chosen: boolean,
): EarlierRun => ({
  id,
  config,
  look,
  chosen,
  workersChanged: metrics.workersChanged,
  curves: curvesOf(metrics, config),
})

function curvesOf(metrics: MetricsStore, config: RunConfig): EarlierRun['curves'] {
  const curves = listCharts(taskOf(config), hasClients(config), !hasClients(config)).flatMap(
    ({ name, buildRows: rowsOf, summaryKey: key }): [string, KeptPoint[]][] => {
      if (key === undefined) return []
      const overAxis = mapOf(xAxes, (axis) => rowsOf(metrics, axis, 'off'))
      const smoothed = mapOf(smoothings, (smoothing) => rowsOf(metrics, 'steps', smoothing))
      // The same points are drawn for every axis and smoothing, so their indices match.
      const points = smoothed.off.flatMap(({ [key]: raw }, i) =>
        raw === undefined
          ? []
          : [
              {
                x: mapOf(xAxes, (axis) => overAxis[axis][i].x),
                y: mapOf(smoothings, (smoothing) => smoothed[smoothing][i][key] ?? raw),
              },
            ],
      )
      return [[name, points]]
    },
  )
  return new Map(curves)
}

const mapOf = <K extends string, V>(keys: readonly K[], value: (key: K) => V) =>
  Object.fromEntries(keys.map((key) => [key, value(key)])) as Record<K, V>

/** A compared run with the name that the charts show. */
export interface NamedRun extends Pick<EarlierRun, 'id' | 'look' | 'curves'> {
  name: string
}

export interface ComparedRuns {
  /** by letter, without the run on screen */
  earlier: NamedRun[]
  /** what sets the run on screen apart from them; undefined without one */
  currentName?: string
}

/**
 * Names the runs that the charts compare. Charts of text and of images have
 * different units, so only one kind is shown at a time.
 */
export function nameComparedRuns(
  earlier: readonly EarlierRun[],
  run: Identified | null,
  task: Task,
  kept: readonly KeptRun[] | null,
): ComparedRuns {
  const drawn = earlier
    .filter(({ id, config }) => id !== run?.id && taskOf(config) === task)
    .sort(byLetter)
  const names = runNames(
    [...drawn, ...(run ? [run] : [])].map((one) => ({
      ...kept?.find(({ id }) => id === one.id),
      ...one,
    })),
  )
  return {
    earlier: drawn.map(({ id, look, curves }, i) => ({ id, look, curves, name: names[i] })),
    currentName: names[drawn.length],
  }
}
