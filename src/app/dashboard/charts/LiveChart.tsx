/*
 * Connects the definition of a chart to the page's state (`useLab`): the metrics of the run on
 * screen, the user's choice of axis and smoothing, and the earlier runs that it is compared with.
 */

import { memo, useMemo } from 'react'
import { findNextEvaluation, getProgressUnit } from '../../../engine/index.ts'
import { isActive, isLockedByOtherTab, type ShownRun } from '../../base/state.ts'
import { formatStep } from '../../base/texts/labels.ts'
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
import { listShownWorkers } from '../../record/cluster-view.ts'
import { listDepartures } from '../../record/departures.ts'
import { lacksAveragedCurve } from '../../record/metrics/latest.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { getSummaryCurve, type NamedRun } from '../../record/past-runs/earlier-runs.ts'
import { CommunicationFacts } from './CommunicationFacts.tsx'

/** Counters that change whenever a chart with this `redrawsOn` has new data. */
const revisionSelectors = {
  steps: ({ stepCount }: MetricsStore) => stepCount,
  evaluations: ({ evaluationCount }: MetricsStore) => evaluationCount,
  sketches: ({ sketchCount, evaluationCount }: MetricsStore) => sketchCount + evaluationCount,
  events: ({ receivedEventCount }: MetricsStore) => receivedEventCount,
}

const NO_EARLIER_RUNS: NamedRun[] = []

interface Props {
  chart: Chart
  workerLines: ChartLine[]
  /** runs whose lines are drawn for comparison */
  earlierRuns?: NamedRun[]
  /** shown before the first run, ahead of the chart's help text */
  intro?: string
}

export const LiveChart = memo(function LiveChart({
  chart,
  workerLines,
  earlierRuns = NO_EARLIER_RUNS,
  intro,
}: Props) {
  const xAxis = useLab((state) => state.xAxis)
  const chosenSmoothing = useLab((state) => state.smoothing)
  const stepOrRound = useLab(getShownProgressUnit)
  const { axis, smoothing, unit, xUnit } = resolveChartOptions(
    chart,
    { axis: xAxis, smoothing: chosenSmoothing },
    stepOrRound,
  )
  const { metrics, revision } = useLiveMetrics(revisionSelectors[chart.redrawsOn])
  const run = useLab((state) => state.run)
  const config = run?.config
  const parameterCount = run?.parameters ?? null
  const workerCount = run?.workers.length ?? 0
  // biome-ignore lint/correctness/useExhaustiveDependencies: the metrics change in place, and the revision says when
  const rows = useMemo(
    () =>
      chart.buildRows(
        metrics,
        axis,
        smoothing,
        config && { config, parameters: parameterCount, workerCount },
      ),
    [chart, metrics, axis, smoothing, revision, config, parameterCount, workerCount],
  )
  const earlierLines = useMemo(
    () =>
      earlierRuns.map(
        (run): EarlierLine => ({ ...run, points: getSummaryCurve(run, chart, axis, smoothing) }),
      ),
    [earlierRuns, chart, axis, smoothing],
  )
  // A lesson's text may refer to the workers' lines, so they stay even beside earlier runs.
  const isInLesson = useLab(({ lesson }) => lesson !== null)
  const showsLocalModels = chart.redrawsOn === 'evaluations' && lacksAveragedCurve(metrics)
  const lines = useMemo(
    () => listCurrentLines(chart, workerLines, isInLesson ? [] : earlierLines, showsLocalModels),
    [chart, workerLines, isInLesson, earlierLines, showsLocalModels],
  )
  // The axis reaches to the planned end of the run, if that is known in its unit.
  const hasEndedEarly = run?.phase === 'stopped' || run?.phase === 'failed'
  const xEnd =
    !hasEndedEarly && (axis === 'steps' || axis === 'epochs') ? config?.[axis] : undefined
  // These marks show where workers left the run.
  // biome-ignore lint/correctness/useExhaustiveDependencies: the metrics change in place, and the revision says when
  const departureMarks = useMemo(
    () =>
      (run ? listDepartures(run, metrics) : []).map(({ step, text }) => ({
        x: locateStep(metrics, axis, step),
        text,
      })),
    [run, metrics, axis, revision],
  )
  // A freeze is the step from which BatchNorm uses fixed statistics.
  // biome-ignore lint/correctness/useExhaustiveDependencies: the metrics change in place, and the revision says when
  const freezeMarks = useMemo(
    () => config && listFreezeMarks(chart, config, metrics, axis),
    [chart, config, metrics, axis, revision],
  )
  const referenceLines = useMemo(() => config && chart.listReferences?.(config), [chart, config])
  const emptyReason = useLab((state) => explainEmptyChart(chart, state))
  const isStale = useStaleSeconds() !== null
  const lastRow = rows.at(-1)
  const footer = chart === communicationChart && run && lastRow && (
    <CommunicationFacts run={run} metrics={metrics} lastRow={lastRow} />
  )
  return (
    <LineChartCard
      {...chart}
      unit={unit}
      rows={rows}
      xEnd={xEnd}
      incidents={departureMarks}
      freezes={freezeMarks}
      references={referenceLines}
      lines={lines}
      earlierLines={earlierLines}
      xUnit={xUnit}
      stepOrRound={stepOrRound}
      emptyText={!run && intro ? `${intro} ${emptyReason}` : emptyReason}
      isStale={isStale}
      footer={footer}
    />
  )
})

/**
 * Lists the lines of the run on screen. Earlier runs show only their averaged model, so while any
 * is drawn, the run on screen is reduced to that line too.
 * @param showsLocalModels keeps the mean of the local models, since the averaged one has no curve
 */
function listCurrentLines(
  chart: Chart,
  workerLines: ChartLine[],
  earlierLines: EarlierLine[],
  showsLocalModels: boolean,
): ChartLine[] {
  const lines = chart.listLines(workerLines)
  const averagedLine = lines.find(({ key }) => key === 'averaged')
  const hasEarlierCurve = earlierLines.some(({ points }) => points.length > 1)
  if (!averagedLine || !hasEarlierCurve) return lines
  return lines.filter((line) => line === averagedLine || (showsLocalModels && line.key === 'mean'))
}

/** Returns whether the run on screen, or else the last earlier run, counts steps or rounds. */
export const getShownProgressUnit = ({ run, earlierRuns }: Pick<LabState, 'run' | 'earlierRuns'>) =>
  getProgressUnit((run ?? earlierRuns[0])?.config ?? { clients: 0 })

/** Says why a chart is empty. Before the first run, it says what the chart will show. */
function explainEmptyChart(chart: Chart, state: LabState): string {
  const { run, metrics } = state
  if (!run) return chart.help
  const generalReason =
    chart.redrawsOn === 'evaluations' && isActive(run)
      ? describeNextEvaluation(run, metrics)
      : explainMissingData(state)
  return chart.explainEmpty?.(run, metrics) ?? generalReason
}

function describeNextEvaluation({ phase, config }: ShownRun, { maxStep }: MetricsStore): string {
  if (phase === 'preparing') return chartTexts.emptyPreparing(getProgressUnit(config))
  const step = findNextEvaluation(config, maxStep)
  return step === null
    ? chartTexts.emptyUntilEnd
    : chartTexts.emptyEvaluation(formatStep(config, step))
}

/** Says why the run on screen has no data, or, without a run, who can start one. */
export function explainMissingData({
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

/** Returns a chart line for each worker on screen, by rank. */
export function useWorkerLines(): ChartLine[] {
  const room = useLab((state) => state.room)
  const run = useLab((state) => state.run)
  const simulatedWorkerCount = useLab(countSimulatedWorkers)
  // The names are joined into one string, so that the memo compares them by value.
  const joinedNames = listShownWorkers(room, run, simulatedWorkerCount)
    .map(({ name }) => name)
    .join('\n')
  return useMemo(
    () => (joinedNames === '' ? [] : createWorkerLines(joinedNames.split('\n'))),
    [joinedNames],
  )
}
