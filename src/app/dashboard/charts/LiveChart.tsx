import { memo, useMemo } from 'react'
import { findNextEvaluation, getProgressUnit } from '../../../engine/index.ts'
import { isActive, isLockedByOtherTab, type ShownRun } from '../../base/state.ts'
import { atStep } from '../../base/texts/labels.ts'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { countSimulatedWorkers } from '../../lab/run/check-run.ts'
import { useLiveMetrics, useStaleSeconds } from '../../lab/run/live-metrics.ts'
import { type LabState, useLab } from '../../lab/store.ts'
import { communicationChart } from '../../record/charts/bytes.ts'
import {
  type Chart,
  createWorkerLines,
  listFreezeMarks,
  resolveChartOptions,
} from '../../record/charts/chart.ts'
import { LineChartCard } from '../../record/charts/drawing/LineChartCard.tsx'
import type { ChartLine, EarlierLine } from '../../record/charts/drawing/props.ts'
import { locateStep } from '../../record/charts/rows.ts'
import { chartTexts } from '../../record/charts/texts.ts'
import { workersOf } from '../../record/cluster-view.ts'
import { departuresOf } from '../../record/departures.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { curveOf, type NamedRun } from '../../record/past-runs/earlier-runs.ts'
import { CommunicationFacts } from './CommunicationFacts.tsx'

const revisions = {
  steps: ({ stepCount }: MetricsStore) => stepCount,
  evaluations: ({ evaluationCount }: MetricsStore) => evaluationCount,
  sketches: ({ sketchCount, evaluationCount }: MetricsStore) => sketchCount + evaluationCount,
  events: ({ receivedEventCount: takenCount }: MetricsStore) => takenCount,
}

const none: NamedRun[] = []

interface Props {
  chart: Chart
  workers: ChartLine[]
  /** runs whose lines are drawn for comparison */
  earlier?: NamedRun[]
  /** said before the first run, in front of what the chart will show */
  intro?: string
}

/** A chart that follows the metrics of the run on screen. */
export const LiveChart = memo(function LiveChart({ chart, workers, earlier = none, intro }: Props) {
  const xAxis = useLab((state) => state.xAxis)
  const chosen = useLab((state) => state.smoothing)
  const counted = useLab(countedOnScreen)
  const { axis, smoothing, unit, xUnit } = resolveChartOptions(
    chart,
    { axis: xAxis, smoothing: chosen },
    counted,
  )
  const { metrics, revision } = useLiveMetrics(revisions[chart.redrawsOn])
  const run = useLab((state) => state.run)
  const config = run?.config
  const parameters = run?.parameters ?? null
  const workerCount = run?.workers.length ?? 0
  // biome-ignore lint/correctness/useExhaustiveDependencies: the metrics change in place, and the revision says when
  const rows = useMemo(
    () => chart.buildRows(metrics, axis, smoothing, config && { config, parameters, workerCount }),
    [chart, metrics, axis, smoothing, revision, config, parameters, workerCount],
  )
  const compared = useMemo(
    () =>
      earlier.map((run): EarlierLine => ({ ...run, points: curveOf(run, chart, axis, smoothing) })),
    [earlier, chart, axis, smoothing],
  )
  // A lesson's text may speak of the workers' lines.
  const isInLesson = useLab(({ lesson }) => lesson !== null)
  const lines = useMemo(
    () => listCurrentLines(chart, workers, isInLesson ? [] : compared),
    [chart, workers, isInLesson, compared],
  )
  const xEnd =
    run?.phase === 'stopped' || run?.phase === 'failed' || (axis !== 'steps' && axis !== 'epochs')
      ? undefined
      : config?.[axis]
  const incidents = useMemo(
    () =>
      (run ? departuresOf(run, metrics) : []).map(({ step, text }) => ({
        x: locateStep(metrics, axis, step),
        text,
      })),
    [run, metrics, axis],
  )
  // biome-ignore lint/correctness/useExhaustiveDependencies: the metrics change in place, and the revision says when
  const freezes = useMemo(
    () => config && listFreezeMarks(chart, config, metrics, axis),
    [chart, config, metrics, axis, revision],
  )
  const references = useMemo(() => config && chart.listReferences?.(config), [chart, config])
  const empty = useLab((state) => whyEmpty(chart, state))
  const stale = useStaleSeconds() !== null
  const last = rows.at(-1)
  const facts = chart === communicationChart && run && last && (
    <CommunicationFacts {...{ run, metrics, last }} />
  )
  return (
    <LineChartCard
      {...chart}
      unit={unit}
      rows={rows}
      xEnd={xEnd}
      incidents={incidents}
      freezes={freezes}
      references={references}
      lines={lines}
      earlierLines={compared}
      xUnit={xUnit}
      stepOrRound={counted}
      emptyText={!run && intro ? `${intro} ${empty}` : empty}
      isStale={stale}
      footer={facts}
    />
  )
})

/** Beside the averaged models of earlier runs, the run on screen also has only that line. */
function listCurrentLines(chart: Chart, workers: ChartLine[], earlier: EarlierLine[]): ChartLine[] {
  const lines = chart.listLines(workers)
  const averaged = lines.find(({ key }) => key === 'averaged')
  const hasRival = earlier.some(({ points }) => points.length > 1)
  return averaged && hasRival ? [averaged] : lines
}

/** What the run on screen counts, or else the last one that is still drawn. */
export const countedOnScreen = ({ run, earlier }: Pick<LabState, 'run' | 'earlier'>) =>
  getProgressUnit((run ?? earlier[0])?.config ?? { clients: 0 })

/** Why there is nothing to see yet. Before the first run, a chart says what it will show. */
function whyEmpty(chart: Chart, state: LabState): string {
  const { run, metrics } = state
  if (!run) return chart.help
  const awaited =
    chart.redrawsOn === 'evaluations' && isActive(run)
      ? evaluationText(run, metrics)
      : emptyText(state)
  return chart.explainEmpty?.(run, metrics) ?? awaited
}

function evaluationText({ phase, config }: ShownRun, { maxStep }: MetricsStore): string {
  if (phase === 'preparing') return chartTexts.emptyPreparing(getProgressUnit(config))
  const step = findNextEvaluation(config, maxStep)
  return step === null ? chartTexts.emptyUntilEnd : chartTexts.emptyEvaluation(atStep(config, step))
}

/** Why there is nothing to draw of the run on screen, or who can start one. */
export function emptyText({
  run,
  room,
  simulated,
}: Pick<LabState, 'run' | 'room' | 'simulated'>): string {
  if (!run)
    return !simulated && isLockedByOtherTab(room) ? chartTexts.emptyInLockedRoom : chartTexts.empty
  switch (run.phase) {
    case 'preparing':
    case 'running':
    case 'paused':
      return chartTexts.emptyPreparing(getProgressUnit(run.config))
    case 'replay':
      return pastRunTexts.replay.notYet
    case 'finished':
    case 'stopped':
    case 'failed':
      return chartTexts.emptyAfterEnd
    default:
      return run.phase satisfies never
  }
}

/** The lines of the workers on screen, by rank. */
export function useWorkerLines(): ChartLine[] {
  const room = useLab((state) => state.room)
  const run = useLab((state) => state.run)
  const planned = useLab(countSimulatedWorkers)
  const key = workersOf(room, run, planned)
    .map(({ name }) => name)
    .join('\n')
  return useMemo(() => (key === '' ? [] : createWorkerLines(key.split('\n'))), [key])
}
