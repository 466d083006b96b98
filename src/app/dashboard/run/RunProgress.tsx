/*
 * The progress bar in the header, with the run's phase, its steps, and the elapsed and remaining
 * time. It also covers the preparation before the first step and the evaluation after the last.
 */

import { Progress } from '@mantine/core'
import { estimateLastEvaluation, estimateSecondsLeft } from '../../../cluster/index.ts'
import { countTrainedClients } from '../../../engine/index.ts'
import { formatCount, formatDuration, formatPercent } from '../../base/format.ts'
import type { ShownRun } from '../../base/state.ts'
import { getStageLabel, headerTexts } from '../../base/texts/header.ts'
import { formatStepCount } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { useInsight } from '../../lab/predictions/insight-store.ts'
import { useLiveMetrics, useStaleSeconds } from '../../lab/run/live-metrics.ts'
import { explainTabMismatch } from '../../lab/run/run-tabs.ts'
import { runTexts } from '../../lab/run/texts.ts'
import { summarizeNextRun } from '../../lab/sentence.ts'
import { type LabState, useLab } from '../../lab/store.ts'
import { PhoneNote } from './PhoneNote.tsx'

export function RunProgress() {
  const run = useLab((state) => state.run)
  const { metrics } = useLiveMetrics()
  const silentSeconds = useStaleSeconds()
  const evaluatingSeconds = useLab(countFinalEvaluationSeconds)
  const nextRunSummary = useLab((state) =>
    explainTabMismatch(state) ? null : summarizeNextRun(state),
  )
  const clientReports = useInsight(({ runId, clients: clientReports }) =>
    runId === run?.id ? clientReports : NO_CLIENT_REPORTS,
  )
  const finalAccuracy = useInsight((state) =>
    state.runId === run?.id ? state.finalAccuracy : null,
  )
  const isExample = useLab(({ replay }) => replay?.isExample)
  // The share of an imported model's weights that the slowest tab has received.
  const receivedWeightsFraction = useLab(({ room }) =>
    Math.min(
      1,
      ...room.tabs.map(({ preparing }) =>
        preparing?.stage === 'weights' ? preparing.fraction : 1,
      ),
    ),
  )
  if (!run || isExample)
    return <div className="progress idle">{nextRunSummary ?? headerTexts.idle}</div>
  const step = metrics.maxStep
  const { steps } = run.config
  const clientProgress = findClientProgress(run, clientReports, step)
  const finalEvaluation =
    evaluatingSeconds === null
      ? null
      : estimateLastEvaluation(run.config, metrics.seconds, evaluatingSeconds)
  const trainingSecondsLeft =
    run.phase === 'running' ? estimateSecondsLeft(run.config, step, metrics.seconds) : null
  const remainingSeconds = finalEvaluation ? finalEvaluation.secondsLeft : trainingSecondsLeft
  // The final evaluation reports nothing until it ends, which must not look like a stalled run.
  const staleSeconds = finalEvaluation?.secondsLeft ? null : silentSeconds
  const phaseText = finalEvaluation ? headerTexts.evaluating : headerTexts.runPhase[run.phase]
  const roundFraction = clientProgress?.roundFraction ?? 0
  const trainedFraction = (step + roundFraction) / steps
  const weightsProgress =
    receivedWeightsFraction < 1 ? { stage: 'weights', fraction: receivedWeightsFraction } : null
  const preparation = run.simulation ? run.simulation.preparing : weightsProgress
  const currentPreparation = run.phase === 'preparing' ? preparation : null
  const statusTexts = currentPreparation
    ? [
        `${getStageLabel(currentPreparation.stage)} ${Math.floor(100 * currentPreparation.fraction)} %`,
      ]
    : [`${formatCount(step)} of ${formatStepCount(run.config, steps)}`]
  if (clientProgress)
    statusTexts.push(
      headerTexts.clients(
        formatCount(clientProgress.trainedCount),
        formatCount(clientProgress.totalCount),
        run.simulation === null,
      ),
    )
  if (finalEvaluation && finalAccuracy !== null)
    statusTexts.push(headerTexts.finalAccuracy(formatPercent(finalAccuracy)))
  if (metrics.seconds > 0 && staleSeconds === null)
    statusTexts.push(formatDuration(metrics.seconds))
  if (remainingSeconds !== null && staleSeconds === null)
    statusTexts.push(runTexts.length.left(remainingSeconds))
  if (run.simulation) statusTexts.push(pageTexts.simulated)
  return (
    <div className="progress" data-phase={run.phase}>
      <div className="progress-text">
        <span className="phase" data-phase={staleSeconds === null ? run.phase : 'stale'}>
          {staleSeconds === null ? phaseText : `No news for ${staleSeconds} s`}
        </span>
        <span className="number">{statusTexts.join(' · ')}</span>
      </div>
      <Progress
        size={5}
        value={100 * (currentPreparation?.fraction ?? finalEvaluation?.fraction ?? trainedFraction)}
        color={currentPreparation ? 'gray' : chooseBarColor(run)}
        aria-label={statusTexts.join(', ')}
      />
      <PhoneNote />
    </div>
  )
}

/**
 * Returns the whole seconds since the last step while the final evaluation runs, and otherwise
 * null.
 */
function countFinalEvaluationSeconds({
  run,
  metrics,
  nowMs,
  lastActivityAtMs,
}: LabState): number | null {
  if (run?.phase !== 'running' || metrics.maxStep < run.config.steps) return null
  return Math.max(0, Math.floor((nowMs - lastActivityAtMs) / 1_000))
}

type ClientReports = ReturnType<typeof useInsight.getState>['clients']

const NO_CLIENT_REPORTS: ClientReports = new Map()

/**
 * Returns how many clients have trained in the current round of a cross-device run. In a run of
 * several tabs, this page knows only the clients that its own worker simulates.
 */
function findClientProgress(
  { phase, simulation, config }: ShownRun,
  clientReports: ClientReports,
  step: number,
) {
  const clientProgress =
    phase === 'running' ? countTrainedClients(step, clientReports.values()) : null
  if (!clientProgress) return null
  const { learned: trainedCount, includingUnfinished, of: reportedCount } = clientProgress
  const totalCount = simulation ? config.clientsPerRound : reportedCount
  return { trainedCount, totalCount, roundFraction: includingUnfinished / totalCount }
}

function chooseBarColor({ phase }: ShownRun): string {
  switch (phase) {
    case 'failed':
      return 'red'
    case 'stopped':
    case 'paused':
      return 'gray'
    case 'preparing':
    case 'running':
    case 'finished':
    case 'replay':
      return 'indigo'
    default:
      phase satisfies never
      return 'gray'
  }
}
