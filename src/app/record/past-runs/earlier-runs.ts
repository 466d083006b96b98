/*
 * The earlier runs whose curves the charts show beside the run on screen. A run is added either by
 * the user, or automatically when the next run begins. Of each run, only one line per chart is
 * kept: its summary line, which stands for all its workers.
 */

import { getTask, type RunConfig, type Task, usesClientSampling } from '../../../engine/index.ts'
import type { ChartPoint } from '../../../library/index.ts'
import type { ShownRun } from '../../base/state.ts'
import type { Chart } from '../charts/chart.ts'
import { listCharts } from '../charts/index.ts'
import { type XAxis, xAxes } from '../charts/rows.ts'
import { chartTexts } from '../charts/texts.ts'
import { lacksAveragedCurve } from '../metrics/latest.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'
import { type Smoothing, smoothings } from '../metrics/smoothing.ts'
import { nameRuns } from './difference.ts'
import {
  compareByLetter,
  findFreeLineStyle,
  type RunLineStyle,
  runLineStyles,
} from './line-styles.ts'
import type { StoredRun } from './stored-run.ts'

/** A point of a run's summary line, with its coordinates for every x axis and every smoothing. */
interface SummaryPoint {
  x: Record<XAxis, number>
  y: Record<Smoothing, number>
}

/** Returns the line that represents a run in one chart. */
export const getSummaryCurve = (
  { curves }: Pick<EarlierRun, 'curves'>,
  { name, summaryChartName = name }: Pick<Chart, 'name' | 'summaryChartName'>,
  axis: XAxis,
  smoothing: Smoothing,
): ChartPoint[] =>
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
  /** the letter, color and dashes of its lines, which never change */
  lineStyle: RunLineStyle
  /**
   * The user has chosen it for comparison. Other runs were added when the next run began, and are
   * removed automatically.
   */
  isPinned: boolean
  /** whether a worker came or left during the run */
  workersChanged: boolean
  /** by the name of the chart */
  curves: ReadonlyMap<string, SummaryPoint[]>
  /**
   * The results of an averaged model that was seldom tested. The test results in `curves` are then
   * the mean of the local models.
   */
  averagedDots: EarlierRun['curves']
}

/** The maximum number of runs that can be compared with the one on screen. */
export const MAX_COMPARED_RUNS = runLineStyles.length

type RunIdentity = Pick<ShownRun, 'id' | 'config'>

/**
 * Adds a run that the user has chosen for comparison. Returns the newest first.
 * @throws Error if there is no room
 */
export function addPinnedRun(
  earlierRuns: readonly EarlierRun[],
  run: RunIdentity,
  metrics: MetricsStore,
): readonly EarlierRun[] {
  if (earlierRuns.some(({ id }) => id === run.id)) return earlierRuns
  const lineStyle = findFreeLineStyle(earlierRuns, run.config)
  if (!lineStyle) throw new Error(chartTexts.runs.full)
  return [createEarlierRun(run, metrics, lineStyle, { isPinned: true }), ...earlierRuns]
}

/**
 * Adds the run that was on screen when the next one begins, and returns the list, newest first. If
 * the list is full, its oldest unpinned run is removed. The run is not added if all others are
 * pinned, or if it was never evaluated and so has no curve.
 */
export function addPreviousRun(
  earlierRuns: readonly EarlierRun[],
  run: RunIdentity,
  metrics: MetricsStore,
): readonly EarlierRun[] {
  if (metrics.evaluationCount === 0 || earlierRuns.some(({ id }) => id === run.id))
    return earlierRuns
  const evictedRun =
    earlierRuns.length < MAX_COMPARED_RUNS
      ? undefined
      : earlierRuns.findLast(({ isPinned }) => !isPinned)
  const remainingRuns = earlierRuns.filter((other) => other !== evictedRun)
  const lineStyle = findFreeLineStyle(remainingRuns, run.config)
  return lineStyle
    ? [createEarlierRun(run, metrics, lineStyle, { isPinned: false }), ...remainingRuns]
    : earlierRuns
}

export const createEarlierRun = (
  { id, config }: RunIdentity,
  metrics: MetricsStore,
  lineStyle: RunLineStyle,
  { isPinned }: Pick<EarlierRun, 'isPinned'>,
): EarlierRun => ({
  id,
  config,
  lineStyle,
  isPinned,
  workersChanged: metrics.workersChanged,
  ...(lacksAveragedCurve(metrics)
    ? {
        curves: buildCurves(metrics, config, (key) => (key === 'averaged' ? 'mean' : key)),
        averagedDots: buildCurves(metrics, config, (key) => (key === 'averaged' ? key : undefined)),
      }
    : { curves: buildCurves(metrics, config, (key) => key), averagedDots: new Map() }),
})

/** @param chooseKey gets the key of a chart's summary line, and returns that of the line to keep */
function buildCurves(
  metrics: MetricsStore,
  config: RunConfig,
  chooseKey: (summaryKey?: string) => string | undefined,
): EarlierRun['curves'] {
  const isCrossDevice = usesClientSampling(config)
  const run = { config, workerCount: config.workers, parameters: null }
  const mayBePersonalized = !isCrossDevice
  const curves = listCharts(getTask(config), isCrossDevice, mayBePersonalized).flatMap(
    ({ name, buildRows, summaryKey: usualKey }): [string, SummaryPoint[]][] => {
      const summaryKey = chooseKey(usualKey)
      if (summaryKey === undefined) return []
      const rowsByAxis = mapKeysTo(xAxes, (axis) => buildRows(metrics, axis, 'off', run))
      const rowsBySmoothing = mapKeysTo(smoothings, (smoothing) =>
        buildRows(metrics, 'steps', smoothing, run),
      )
      // The same points are drawn for every axis and smoothing, so their indices match.
      const points = rowsBySmoothing.off.flatMap((row, i) => {
        const rawValue = row[summaryKey]
        if (rawValue === undefined) return []
        return {
          x: mapKeysTo(xAxes, (axis) => rowsByAxis[axis][i].x),
          y: mapKeysTo(
            smoothings,
            (smoothing) => rowsBySmoothing[smoothing][i][summaryKey] ?? rawValue,
          ),
        }
      })
      return [[name, points]]
    },
  )
  return new Map(curves)
}

const mapKeysTo = <K extends string, V>(keys: readonly K[], getValue: (key: K) => V) =>
  Object.fromEntries(keys.map((key) => [key, getValue(key)])) as Record<K, V>

/** A compared run with the name that the charts show. */
export interface NamedRun extends Pick<EarlierRun, 'id' | 'lineStyle' | 'curves' | 'averagedDots'> {
  name: string
}

export interface ComparedRuns {
  /** sorted by letter, without the run on screen */
  earlier: NamedRun[]
  /**
   * the name of the run on screen, which says what sets it apart; undefined if there is no such run
   */
  currentName?: string
}

/**
 * Names the runs that the charts compare. Only runs of the given task are included, because the
 * charts of other tasks have other units.
 */
export function nameComparedRuns(
  earlierRuns: readonly EarlierRun[],
  run: RunIdentity | null,
  task: Task,
  storedRuns: readonly StoredRun[] | null,
): ComparedRuns {
  const drawnRuns = earlierRuns
    .filter(({ id, config }) => id !== run?.id && getTask(config) === task)
    .sort(compareByLetter)
  const names = nameRuns(
    [...drawnRuns, ...(run ? [run] : [])].map((namedRun) => ({
      ...storedRuns?.find(({ id }) => id === namedRun.id),
      ...namedRun,
    })),
  )
  return {
    earlier: drawnRuns.map(({ id, lineStyle, curves, averagedDots }, i) => ({
      id,
      lineStyle,
      curves,
      averagedDots,
      name: averagedDots.size > 0 ? `${names[i]} (mean of local models)` : names[i],
    })),
    currentName: names[drawnRuns.length],
  }
}
