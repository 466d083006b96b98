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
import { type Chart, createWorkerLines, type WorkerLine } from '../../record/charts/chart.ts'
import { LineChartCard } from '../../record/charts/drawing/LineChartCard.tsx'
import type { RowLine } from '../../record/charts/rows.ts'
import { chartTexts } from '../../record/charts/texts.ts'
import { listShownWorkers } from '../../record/cluster-view.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import type { NamedRun } from '../../record/past-runs/earlier-runs.ts'
import { describeRunChart } from '../../record/past-runs/run-chart.ts'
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
  workerLines: RowLine[]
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
  const axis = useLab((state) => state.xAxis)
  const smoothing = useLab((state) => state.smoothing)
  const stepOrRound = useLab(getShownProgressUnit)
  const { metrics, revision } = useLiveMetrics(revisionSelectors[chart.redrawsOn])
  const run = useLab((state) => state.run)
  const isInLesson = useLab(({ lesson }) => lesson !== null)
  // biome-ignore lint/correctness/useExhaustiveDependencies: the metrics change in place, and the revision says when
  const lineChart = useMemo(
    () =>
      describeRunChart(
        chart,
        { metrics, run, workerLines, stepOrRound },
        { axis, smoothing, earlier: earlierRuns, keepsWorkerLines: isInLesson },
      ),
    [
      chart,
      workerLines,
      isInLesson,
      earlierRuns,
      metrics,
      revision,
      run,
      axis,
      smoothing,
      stepOrRound,
    ],
  )
  const emptyReason = useLab((state) => explainEmptyChart(chart, state))
  const isStale = useStaleSeconds() !== null
  const footer = chart === communicationChart && run && metrics.stepCount > 0 && (
    <CommunicationFacts run={run} metrics={metrics} lines={lineChart.lines} />
  )
  return (
    <LineChartCard
      chart={lineChart}
      help={chart.help}
      stepOrRound={stepOrRound}
      emptyText={!run && intro ? `${intro} ${emptyReason}` : emptyReason}
      isStale={isStale}
      footer={footer}
    />
  )
})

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
export function useWorkerLines(): WorkerLine[] {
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
