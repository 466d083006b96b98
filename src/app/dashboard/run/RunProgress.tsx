import { Progress } from '@mantine/core'
import { estimateLastEvaluation, secondsLeft } from '../../../cluster/index.ts'
import { countTrainedClients } from '../../../engine/index.ts'
import { formatCount, formatDuration, formatPercent } from '../../base/format.ts'
import type { ShownRun } from '../../base/state.ts'
import { headerTexts, stageText } from '../../base/texts/header.ts'
import { stepsText } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { useInsight } from '../../lab/predictions/insight-store.ts'
import { useLiveMetrics, useStaleSeconds } from '../../lab/run/live-metrics.ts'
import { runTexts } from '../../lab/run/texts.ts'
import { summarizeNextRun } from '../../lab/sentence.ts'
import { type LabState, useLab } from '../../lab/store.ts'
import { PhoneNote } from './PhoneNote.tsx'

/** Phase, steps and time of the run. */
export function RunProgress() {
  const run = useLab((state) => state.run)
  const { metrics } = useLiveMetrics()
  const silentSeconds = useStaleSeconds()
  const evaluatedSeconds = useLab(countEvaluatedSeconds)
  const next = useLab(summarizeNextRun)
  const clients = useInsight(({ run: of, clients }) => (of === run?.id ? clients : none))
  const finalAccuracy = useInsight((state) => (state.run === run?.id ? state.finalAccuracy : null))
  const example = useLab(({ replay }) => replay?.isExample)
  // Of the weights of an imported model, by the tab that has least of them.
  const received = useLab(({ room }) =>
    Math.min(
      1,
      ...room.tabs.map(({ preparing }) =>
        preparing?.stage === 'weights' ? preparing.fraction : 1,
      ),
    ),
  )
  if (!run || example) return <div className="progress idle">{next ?? headerTexts.idle}</div>
  const step = metrics.maxStep
  const { steps } = run.config
  const round = roundUnderWay(run, clients, step)
  const evaluation =
    evaluatedSeconds === null
      ? null
      : estimateLastEvaluation(run.config, metrics.seconds, evaluatedSeconds)
  const leftToTrain =
    run.phase === 'running' ? secondsLeft(run.config, step, metrics.seconds) : null
  const left = evaluation ? evaluation.secondsLeft : leftToTrain
  // The last evaluation is silent until it ends.
  const staleSeconds = evaluation?.secondsLeft ? null : silentSeconds
  const phaseText = evaluation ? headerTexts.evaluating : headerTexts.runPhase[run.phase]
  const trainedFraction = (step + (round ? round.withParts / round.of : 0)) / steps
  const receiving = received < 1 ? { stage: 'weights', fraction: received } : null
  const preparing =
    run.phase === 'preparing' ? (run.simulation ? run.simulation.preparing : receiving) : null
  const facts = preparing
    ? [`${stageText(preparing.stage)} ${Math.floor(100 * preparing.fraction)} %`]
    : [`${formatCount(step)} of ${stepsText(run.config, steps)}`]
  if (round)
    facts.push(
      headerTexts.clients(
        formatCount(round.learned),
        formatCount(round.of),
        run.simulation === null,
      ),
    )
  if (evaluation && finalAccuracy !== null)
    facts.push(headerTexts.finalAccuracy(formatPercent(finalAccuracy)))
  if (metrics.seconds > 0 && staleSeconds === null) facts.push(formatDuration(metrics.seconds))
  if (left !== null && staleSeconds === null) facts.push(runTexts.length.left(left))
  if (run.simulation) facts.push(pageTexts.simulated)
  return (
    <div className="progress" data-phase={run.phase}>
      <div className="progress-text">
        <span className="phase" data-phase={staleSeconds === null ? run.phase : 'stale'}>
          {staleSeconds === null ? phaseText : `No news for ${staleSeconds} s`}
        </span>
        <span className="number">{facts.join(' · ')}</span>
      </div>
      <Progress
        size={5}
        value={100 * (preparing?.fraction ?? evaluation?.fraction ?? trainedFraction)}
        color={preparing ? 'gray' : barColor(run)}
        aria-label={facts.join(', ')}
      />
      <PhoneNote />
    </div>
  )
}

/** The whole seconds since the last step of a run that has not finished yet; otherwise null. */
function countEvaluatedSeconds({ run, metrics, nowMs, lastNewsMs }: LabState): number | null {
  if (run?.phase !== 'running' || metrics.maxStep < run.config.steps) return null
  return Math.max(0, Math.floor((nowMs - lastNewsMs) / 1_000))
}

type Clients = ReturnType<typeof useInsight.getState>['clients']

const none: Clients = new Map()

/**
 * How many clients have learned in a long round. In a room, this page only knows those that its own
 * worker plays.
 */
function roundUnderWay({ phase, simulation, config }: ShownRun, clients: Clients, step: number) {
  const round = phase === 'running' ? countTrainedClients(step, clients.values()) : null
  return round && simulation ? { ...round, of: config.clientsPerRound } : round
}

function barColor({ phase }: ShownRun): string {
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
