/*
 * The card with the latest numbers of a run: its scores, consensus distance, privacy budget and
 * traffic.
 */

import { computeSpectralGap, describeTestSets, findTargetResult } from '../../../cluster/index.ts'
import {
  computeMean,
  computePrivacyBudget,
  describePrivacyCaveats,
  findPartnerKind,
  formatNameList,
  getPrivacyUnit,
  getTask,
  payloadKinds,
  resolveInputFormat,
  sum,
  usesClientSampling,
} from '../../../engine/index.ts'
import {
  capitalize,
  formatBytes,
  formatCount,
  formatDuration,
  formatNumber,
  formatPercent,
} from '../../base/format.ts'
import type { ShownRun } from '../../base/state.ts'
import { formatStep } from '../../base/texts/labels.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import { findControlBytes } from '../../record/charts/bytes.ts'
import { formatConsensusDistance } from '../../record/charts/consensus.ts'
import { chartTexts, getSpectralGapLabel } from '../../record/charts/texts.ts'
import { findLatestResult } from '../../record/metrics/latest.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import {
  computeRunFigures,
  formatRunScore,
  listSecondaryMetrics,
} from '../../record/past-runs/stored-run.ts'
import { explainMissingData } from './LiveChart.tsx'
import './numbers.css'
import { Fragment } from 'react'

export function Numbers() {
  const run = useLab((state) => state.run)
  const emptyReason = useLab(explainMissingData)
  const { metrics } = useLiveMetrics()
  const facts = run && !metrics.isEmpty ? listFacts(run, metrics) : []
  return (
    <Card
      title={chartTexts.numbers}
      help={chartTexts.numbersHelp}
      className="numbers"
      empty={facts.length === 0 && emptyReason}
    >
      <dl>
        {facts.map(({ name, value, note }) => (
          <div key={name} data-part={Array.isArray(value) || undefined}>
            <dt>{name}</dt>
            <dd>{Array.isArray(value) ? <CommaList parts={value} /> : value}</dd>
            {note && <dd className="about">{note}</dd>}
          </div>
        ))}
      </dl>
    </Card>
  )
}

/** A list whose lines break only between its parts. */
function CommaList({ parts }: { parts: string[] }) {
  return parts.map((part, i) => (
    <Fragment key={part}>
      {i > 0 && ' '}
      <span>{i < parts.length - 1 ? `${part},` : part}</span>
    </Fragment>
  ))
}

interface Fact {
  name: string
  /** a single value, or a list that breaks down the preceding fact */
  value: string | string[]
  /** a remark, such as the test set on which the value was measured */
  note?: string | null
}

export function listFacts(run: ShownRun, metrics: MetricsStore): Fact[] {
  const latestEvaluation = findLatestResult(metrics, run.config)
  const facts: Fact[] = []
  const { step = 0, averagedStep = null, consensusDistance = null } = latestEvaluation ?? {}
  // The averaged model may have been evaluated last at an earlier step than the local models.
  const averagedStepSuffix =
    averagedStep !== null && averagedStep < step ? ` (${formatStep(run.config, averagedStep)})` : ''
  const figures = computeRunFigures(metrics, run.config)
  const scoreLabels = chartTexts.results[getTask(run.config)]
  const formatScore = (statistic: keyof typeof scoreLabels) =>
    formatRunScore(run.config, figures, statistic) ?? '–'
  const testSets = describeTestSets(latestEvaluation?.tested, run.config)
  const isCrossDevice = usesClientSampling(run.config)
  if (latestEvaluation)
    facts.push({
      name: scoreLabels.averaged,
      value: `${formatScore('averaged')}${averagedStepSuffix}`,
      note: testSets.averaged && `on ${testSets.averaged}`,
    })
  facts.push(...listTargetFacts(run, metrics))
  for (const [name, value] of listSecondaryMetrics(latestEvaluation ?? {}))
    facts.push({ name, value })
  const neverPredictedClasses = resolveInputFormat(run.config).classNames.filter(
    (_, label) => latestEvaluation?.classification?.recall[label] === 0,
  )
  if (neverPredictedClasses.length > 0 && step === run.config.steps)
    facts.push({ name: 'Never found', value: [formatNameList(neverPredictedClasses)] })
  // The mean and the worst worker are left out where all workers have the same model: before the
  // first step, and in cross-device runs. A protection may also keep them in the workers' tabs.
  if (step > 0 && !isCrossDevice && latestEvaluation?.hasLocalResults)
    facts.push(
      { name: scoreLabels.mean, value: formatScore('mean') },
      {
        name: scoreLabels.worst,
        value: formatScore('worst'),
        note: testSets.own && `local models, on ${testSets.own}`,
      },
    )
  if (consensusDistance !== null && metrics.workers.size > 1 && !isCrossDevice)
    facts.push({
      name: 'Consensus distance',
      value: `${formatConsensusDistance(consensusDistance)}${averagedStepSuffix}`,
    })
  const privacyBudget = computePrivacyBudget(
    run.config,
    run.simulation !== null,
    metrics.lastEvents(),
  )
  if (privacyBudget)
    facts.push({
      name: chartTexts.epsilon(getPrivacyUnit(run.config)),
      value: formatNumber(privacyBudget.epsilon),
      note: describePrivacyCaveats(run.config, privacyBudget.isPublic),
    })
  facts.push(
    {
      name: 'Upload per worker',
      value: formatBytes(figures.sentBytes),
      note: run.config.megabytes > 0 ? `of a budget of ${run.config.megabytes} MB` : null,
    },
    ...listUploadBreakdown(metrics),
    {
      name: 'Upload of all workers',
      value: formatBytes(sum(metrics.listWorkers().map(({ sentBytes }) => sentBytes))),
      note: 'for training, including workers that have left',
    },
  )
  const controlBytes = findControlBytes(metrics)
  if (controlBytes)
    facts.push({ name: 'Control messages per worker', value: formatBytes(controlBytes) })
  if (isCrossDevice && figures.serverBytes)
    facts.push({ name: chartTexts.sentByClients, value: formatBytes(figures.serverBytes) })
  if (run.parameters !== null)
    facts.push({ name: 'Model parameters', value: formatCount(run.parameters) })
  const spectralGap =
    findPartnerKind(run.config) === 'neighbors' ? computeSpectralGap(run.config) : null
  if (spectralGap !== null)
    facts.push({ name: capitalize(getSpectralGapLabel(run)), value: formatNumber(spectralGap) })
  return facts
}

/** Says what it took to reach the run's target accuracy, if it has one. */
function listTargetFacts({ config, phase }: ShownRun, metrics: MetricsStore): Fact[] {
  if (config.targetAccuracy === 0) return []
  const events = [...metrics.evaluationEvents(), ...metrics.lastSteps()]
  const reached = findTargetResult(config, events)?.reached
  const name = `Target of ${formatPercent(config.targetAccuracy)}`
  if (!reached) return [{ name, value: phase === 'finished' ? 'not reached' : 'not reached yet' }]
  const { step, uploadPerWorker, seconds } = reached
  const note = `after ${formatBytes(uploadPerWorker)} of upload per worker, and ${formatDuration(seconds)}`
  return [{ name, value: formatStep(config, step), note }]
}

/** Lists the bytes that a worker has sent by kind, as one fact. */
function listUploadBreakdown(metrics: MetricsStore): Fact[] {
  const workers = metrics.listWorkers()
  const columns = [...payloadKinds, 'framingBytes'] as const
  const parts = columns
    .map((column) => ({
      column,
      bytes: computeMean(workers.map((worker) => worker.getSentBytes(column))),
    }))
    .filter(({ bytes }) => bytes > 0)
    .map(({ column, bytes }) => `${chartTexts.sentParts[column]} ${formatBytes(bytes)}`)
  return parts.length > 0 ? [{ name: chartTexts.ofThis, value: parts }] : []
}
