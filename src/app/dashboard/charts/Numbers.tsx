import { computeSpectralGap, testedOn } from '../../../cluster/index.ts'
import {
  computePrivacyBudget,
  describePrivacyCaveats,
  findPartnerKind,
  hasClients,
  meanOf,
  named,
  payloadKinds,
  privacyUnitOf,
  resolveInputFormat,
  sum,
  taskOf,
} from '../../../engine/index.ts'
import { capitalized, formatBytes, formatCount, formatNumber } from '../../base/format.ts'
import type { ShownRun } from '../../base/state.ts'
import { atStep } from '../../base/texts/labels.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import { chartTexts, getSpectralGapLabel } from '../../record/charts/texts.ts'
import { findLatestResult, isExactConsensus } from '../../record/metrics/latest.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import {
  computeRunFigures,
  formatRunScore,
  listSecondaryMetrics,
} from '../../record/past-runs/stored-run.ts'
import { emptyText } from './LiveChart.tsx'
import './numbers.css'
import { Fragment } from 'react'

/** The latest figures of the run. */
export function Numbers() {
  const run = useLab((state) => state.run)
  const empty = useLab(emptyText)
  const { metrics } = useLiveMetrics()
  const facts = run && !metrics.isEmpty ? factsOf(run, metrics) : []
  return (
    <Card
      title={chartTexts.numbers}
      help={chartTexts.numbersHelp}
      className="numbers"
      empty={facts.length === 0 && empty}
    >
      <dl>
        {facts.map(({ name, value, note }) => (
          <div key={name} data-part={Array.isArray(value) || undefined}>
            <dt>{name}</dt>
            <dd>{Array.isArray(value) ? <Parts parts={value} /> : value}</dd>
            {note && <dd className="about">{note}</dd>}
          </div>
        ))}
      </dl>
    </Card>
  )
}

/** A list whose lines break only between its parts. */
function Parts({ parts }: { parts: string[] }) {
  return parts.map((part, i) => (
    <Fragment key={part}>
      {i > 0 && ' '}
      <span>{i < parts.length - 1 ? `${part},` : part}</span>
    </Fragment>
  ))
}

interface Fact {
  name: string
  /** a list splits up the fact before it */
  value: string | string[]
  /** what the figure is of */
  note?: string | null
}

function factsOf(run: ShownRun, metrics: MetricsStore): Fact[] {
  const result = findLatestResult(metrics)
  const facts: Fact[] = []
  const { step = 0, averagedStep = null, consensusDistance = null } = result ?? {}
  const earlier =
    averagedStep !== null && averagedStep < step ? ` (${atStep(run.config, averagedStep)})` : ''
  const figures = computeRunFigures(metrics)
  const names = chartTexts.results[taskOf(run.config)]
  const resultOf = (which: keyof typeof names) => formatRunScore(run.config, figures, which) ?? '–'
  const tested = testedOn(result?.tested, run.config)
  const many = hasClients(run.config)
  if (result)
    facts.push({
      name: names.averaged,
      value: `${resultOf('averaged')}${earlier}`,
      note: tested.averaged && `on ${tested.averaged}`,
    })
  for (const [name, value] of listSecondaryMetrics(result ?? {})) facts.push({ name, value })
  const missed = resolveInputFormat(run.config).classNames.filter(
    (_, label) => result?.classification?.recall[label] === 0,
  )
  if (missed.length > 0 && step === run.config.steps)
    facts.push({ name: 'Never found', value: [named(missed)] })
  // Workers that play clients all have the same model, and so do all before the first step.
  if (step > 0 && !many)
    facts.push(
      { name: names.mean, value: resultOf('mean') },
      {
        name: names.worst,
        value: resultOf('worst'),
        note: tested.own && `local models, on ${tested.own}`,
      },
    )
  if (consensusDistance !== null && metrics.workers.size > 1 && !many)
    facts.push({
      name: 'Consensus distance',
      value: isExactConsensus(consensusDistance)
        ? chartTexts.exactConsensus
        : `${formatNumber(consensusDistance)}${earlier}`,
    })
  const budget = computePrivacyBudget(run.config, run.simulation !== null, metrics.lastEvents())
  if (budget)
    facts.push({
      name: chartTexts.epsilon(privacyUnitOf(run.config)),
      value: formatNumber(budget.epsilon),
      note: describePrivacyCaveats(run.config, budget.isPublic),
    })
  facts.push(
    { name: 'Sent per worker', value: formatBytes(figures.sentBytes) },
    ...partsOf(metrics),
    {
      name: 'Sent by all',
      value: formatBytes(sum(metrics.listWorkers().map(({ sentBytes }) => sentBytes))),
    },
  )
  if (many && figures.serverBytes)
    facts.push({ name: chartTexts.sentByClients, value: formatBytes(figures.serverBytes) })
  if (run.parameters !== null)
    facts.push({ name: 'Model parameters', value: formatCount(run.parameters) })
  const gap = findPartnerKind(run.config) === 'neighbors' ? computeSpectralGap(run.config) : null
  if (gap !== null)
    facts.push({ name: capitalized(getSpectralGapLabel(run)), value: formatNumber(gap) })
  return facts
}

/** What the sent bytes of a worker consist of. */
function partsOf(metrics: MetricsStore): Fact[] {
  const workers = metrics.listWorkers()
  const columns = [...payloadKinds, 'framingBytes'] as const
  const parts = columns
    .map((column) => ({
      column,
      bytes: meanOf(workers.map((worker) => worker.getSentBytes(column))),
    }))
    .filter(({ bytes }) => bytes > 0)
    .map(({ column, bytes }) => `${chartTexts.sentParts[column]} ${formatBytes(bytes)}`)
  return parts.length > 0 ? [{ name: chartTexts.ofThis, value: parts }] : []
}
