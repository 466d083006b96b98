/*
 * The view for runs that train a language model. It continues prompts that the user types, and
 * lists the text samples that were generated from a fixed prompt after each evaluation.
 */

import './writing.css'
import {
  formatBits,
  formatStep,
  isActive,
  pageTexts,
  type ShownRun,
} from '../../../../app/api/base.ts'
import { chartTexts } from '../../../../app/api/charts.ts'
import { Shards } from '../../../../app/api/dashboard.ts'
import { useInsight, useLab, useLiveMetrics } from '../../../../app/api/lab.ts'
import type { MetricsStore, TextSample } from '../../../../app/api/records.ts'
import { Card, Marker } from '../../../../app/api/widgets.ts'
import {
  bitsPerCharacter,
  type Exposure,
  getProgressUnit,
  isText,
  parseCanary,
} from '../../../../engine/index.ts'
import { writingTexts as words } from './texts.ts'
import { WriteCard } from './WriteCard.tsx'

const selectEvaluationCount = ({ evaluationCount }: MetricsStore) => evaluationCount
const NO_SAMPLES: readonly TextSample[] = []

export default function Writing() {
  // The run on screen may still be an earlier one that learned from images, which this view
  // ignores.
  const run = useLab(({ run }) => (run && isText(run.config.dataset) ? run : null))
  // The insight (text samples and other extras) that a replayed recording contains: null if it has
  // none, and undefined if the run is not a replay.
  const recordedInsight = useLab(({ replay }) => replay?.insight)
  const liveSamples = useInsight(({ runId: insightRunId, insight }) =>
    insightRunId === run?.id ? (insight.texts ?? NO_SAMPLES) : NO_SAMPLES,
  )
  const hasModels = useInsight(
    ({ runId: insightRunId, models }) => insightRunId === run?.id && models.size > 0,
  )
  const selfId = useLab(({ room }) => room.tabs.find((tab) => tab.self)?.id)
  const { metrics } = useLiveMetrics(selectEvaluationCount)
  // For the next run, people can add more of their own texts.
  const isCollectingTexts = useLab(
    ({ run, draft }) => draft.dataset === 'own-texts' && !isActive(run),
  )
  if (!run)
    return (
      <div className="view">
        {isCollectingTexts && <Shards />}
        <Card title={words.title} empty={isCollectingTexts ? words.emptyOwn : words.empty} />
        <WriteCard run={null} />
        {!isCollectingTexts && <Shards />}
      </div>
    )
  const latestStep = Math.max(
    ...metrics
      .listWorkers()
      .map(({ evaluations }) => (evaluations.length > 0 ? evaluations.last('step') : 0)),
  )
  const isWatching =
    run.phase !== 'replay' && !run.simulation && run.workers.every(({ id }) => id !== selfId)
  const samples =
    recordedInsight === undefined
      ? liveSamples
      : (recordedInsight?.texts ?? NO_SAMPLES).filter(({ step }) => step <= latestStep)
  const explainNoSamples = () => {
    if (run.phase === 'replay' && run.config.dataset === 'own-texts') return words.emptyRecordingOwn
    if (recordedInsight === null) return words.emptyRecording
    if (isWatching)
      return run.config.dataset === 'own-texts' ? words.emptyWatchingOwn : words.emptyWatching
    return hasModels ? words.samplesPending : describePendingSamples(run)
  }
  return (
    <div className="view">
      <WriteCard run={run} />
      {isCollectingTexts && <Shards />}
      <Card
        title={words.samples}
        unit={samples.length > 0 && words.quotedPrompt(samples[0].beginning)}
        help={words.samplesHelp}
      >
        {samples.length === 0 ? (
          <p className="empty">{explainNoSamples()}</p>
        ) : (
          <ol className="text-samples rows">
            {samples.toReversed().map((sample) => (
              <Sample
                key={`${sample.step} ${sample.rank}`}
                sample={sample}
                run={run}
                metrics={metrics}
              />
            ))}
          </ol>
        )}
      </Card>
    </div>
  )
}

function describePendingSamples(run: ShownRun): string {
  if (run.phase === 'preparing') return chartTexts.emptyPreparing(getProgressUnit(run.config))
  return run.phase === 'replay' || isActive(run) ? words.notYet : chartTexts.emptyAfterEnd
}

interface SampleProps {
  sample: TextSample
  run: ShownRun
  metrics: MetricsStore
}

/**
 * The samples of the averaged model and of a worker's local model after one step, each with its
 * test loss in bits per character. If the run has a canary (a secret code planted in the training
 * texts), each also says how the model ranks that code among all possible ones, which is its
 * `exposure`.
 */
function Sample({
  sample: { step, rank, own: localText, averaged: averagedText, exposure },
  run,
  metrics,
}: SampleProps) {
  const evaluations = metrics.workers.get(rank)?.evaluations
  const row = evaluations?.findRow('step', step) ?? -1
  const renderLoss = (column: 'loss' | 'averagedLoss') => {
    const loss = row < 0 ? Number.NaN : (evaluations?.at(row, column) ?? Number.NaN)
    return (
      Number.isFinite(loss) && (
        <span className="dim">{words.bits(formatBits(bitsPerCharacter(loss)))}</span>
      )
    )
  }
  const canaryCode = parseCanary(run.config.canary)?.code
  const renderExposure = (canaryExposure: Exposure | null | undefined) =>
    canaryCode &&
    canaryExposure && <p className="likelier">{words.canaryRank(canaryCode, canaryExposure)}</p>
  const name = run.workers[rank]?.name ?? pageTexts.worker(rank)
  return (
    <li>
      <h3 className="wide">{words.after(formatStep(run.config, step))}</h3>
      <div className="sample-text">
        <h4>
          {run.workers.length > 1 ? words.averagedModel : name} {renderLoss('averagedLoss')}
          {run.workers.length > 1 && localText === null && (
            <span className="dim"> · {words.same}</span>
          )}
        </h4>
        <p dir="auto">{averagedText}</p>
        {renderExposure(exposure?.averaged)}
      </div>
      {localText !== null && (
        <div className="sample-text">
          <h4>
            <Marker rank={rank} /> {words.localModelOf(name)} {renderLoss('loss')}
          </h4>
          <p dir="auto">{localText}</p>
          {renderExposure(exposure?.own)}
        </div>
      )}
    </li>
  )
}
