import { Button, Group } from '@mantine/core'
import { type ReactNode, useState } from 'react'
import {
  bitsPerCharacter,
  getProgressUnit,
  hasClients,
  scores,
  type Task,
  taskOf,
} from '../../../engine/index.ts'
import { forPasting } from '../../../library/index.ts'
import { formatBits, formatCount, formatNumber } from '../../base/format.ts'
import type { ShownRun } from '../../base/state.ts'
import { atStep } from '../../base/texts/labels.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { Choice } from '../../base/widgets/Choice.tsx'
import { CopyButton } from '../../base/widgets/CopyButton.tsx'
import { HeatTable } from '../../base/widgets/HeatTable.tsx'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import { chartTexts } from '../../record/charts/texts.ts'
import { findOwnRank } from '../../record/cluster-view.ts'
import { listEvaluatedSteps } from '../../record/metrics/latest.ts'
import type { EvaluationColumn, MetricsStore } from '../../record/metrics/metrics-store.ts'
import { useCsvDialect } from '../past-runs/CsvDialectItems.tsx'
import { WorkerName } from '../room/WorkerName.tsx'
import { workerTexts } from './texts.ts'

const { results: words } = workerTexts

/** Most cells and rows of the table. More would hold up the page at each evaluation. */
const MAX_CELLS = 4_000
const [MIN_ROWS, MAX_ROWS] = [20, 200]

type Result = keyof typeof words.choices

interface Measure {
  unit: string
  factor: number
  format(value: number): string
  /** the same for the averaged model */
  averaged?: EvaluationColumn
}

function measureOf(result: Result, task: Task): Measure {
  const unit = words.units[result]
  const percent = { factor: 100, format: (percent: number) => percent.toFixed(1) }
  if (result === 'personalizedAccuracy') return { ...percent, unit }
  if (result === 'r2') return { ...percent, unit, averaged: 'averagedR2' }
  if (result === 'accuracy')
    return {
      ...percent,
      unit: task === 'regression' ? words.units.r2 : unit,
      averaged: 'averagedAccuracy',
    }
  if (result !== 'loss') return { unit, factor: 1, format: formatNumber }
  return scores[task].field === 'loss'
    ? {
        unit: chartTexts.languageModel.unit,
        factor: bitsPerCharacter(1),
        format: formatBits,
        averaged: 'averagedLoss',
      }
    : {
        unit: task === 'regression' ? '' : unit,
        factor: 1,
        format: formatNumber,
        averaged: 'averagedLoss',
      }
}

const evaluationsOf = ({ evaluationCount }: MetricsStore) => evaluationCount

/**
 * What every worker has reached at each evaluation. Workers that play clients all have the same
 * model, so they have no such table.
 */
export function Results() {
  const run = useLab((state) => state.run)
  const own = useLab(findOwnRank)
  const { metrics } = useLiveMetrics(evaluationsOf)
  const [wish, setWish] = useState<Result>('accuracy')
  if (run && hasClients(run.config)) return null
  if (!run || metrics.evaluationCount === 0)
    return <Card title={words.title} help={words.help} empty={workerTexts.invariantsEmpty} />
  const counted = getProgressUnit(run.config)
  const task = taskOf(run.config)
  const results = resultsIn(metrics, run)
  const result = results.includes(wish) ? wish : results[0]
  const measure = measureOf(result, task)
  const columns = workerColumns(metrics, run, result, measure, own)
  const all = Math.max(...metrics.listWorkers().map(({ evaluations }) => evaluations.length))
  const most = Math.min(MAX_ROWS, Math.max(MIN_ROWS, Math.floor(MAX_CELLS / columns.length)))
  const steps = listEvaluatedSteps(metrics.listWorkers(), most).reverse()
  const valuesOf = ({ at }: Column) => steps.map((step) => measure.factor * at(step))
  const values = columns.map(valuesOf)
  const shade = shadesOf(values.flat().filter(Number.isFinite))
  const copied = () =>
    forPasting(
      [
        [counted, ...columns.map(({ name }) => name)],
        ...listEvaluatedSteps(metrics.listWorkers()).map((step) => [
          step,
          ...columns.map(({ at }) => Number((measure.factor * at(step)).toPrecision(6))),
        ]),
      ],
      useCsvDialect.getState().form,
    )
  return (
    <Card
      className="worker-results"
      title={words.title}
      unit={measure.unit}
      help={words.help}
      legend={
        <Group gap={8}>
          {results.length > 1 && (
            <Choice
              label={words.choice}
              options={optionsOf(results, task)}
              value={result}
              onChange={setWish}
            />
          )}
          <CopyButton value={copied}>
            {({ copied, copy }) => (
              <Button size="compact-xs" variant="default" onClick={copy}>
                {copied ? words.copied : words.copy}
              </Button>
            )}
          </CopyButton>
        </Group>
      }
    >
      <HeatTable
        label={words.title}
        rowsAre={counted}
        rows={steps.map(formatCount)}
        rowHead={(row) => <span className="number">{formatCount(steps[row])}</span>}
        numbered
        columns={columns.map(({ key, name, head, apart }, column) => ({
          key,
          header: head,
          apart,
          fractions: values[column].map(shade),
          text: (row) => textOf(values[column][row], measure),
          title: (row) =>
            `${name}, ${atStep(run.config, steps[row])}: ${textOf(values[column][row], measure)}`,
        }))}
      />
      {steps.length < all && (
        <p className="dim small">{words.last(formatCount(steps.length), formatCount(all))}</p>
      )}
    </Card>
  )
}

/** Small differences between workers should be seen, but not look like large ones. */
function shadesOf(values: readonly number[]): (value: number) => number {
  const [lowest, highest] = [Math.min(...values), Math.max(...values)]
  const range = Math.max(highest - lowest, 0.2 * highest) || 1
  return (value) => (Number.isFinite(value) ? 0.05 + (0.95 * (value - lowest)) / range : 0)
}

const textOf = (value: number, { format }: Measure) =>
  Number.isFinite(value) ? format(value) : '–'

/**
 * The results that this run has. Recordings of earlier releases lack some, a single worker is the
 * mean, and accuracy says little about text.
 */
function resultsIn(metrics: MetricsStore, { config, workers }: ShownRun): Result[] {
  const measured = (Object.keys(words.choices) as Result[]).filter(
    (result) =>
      metrics.listWorkers().some(({ evaluations }) => evaluations.findLastRowWith(result) >= 0) &&
      (result !== 'distanceToMean' || workers.length > 1),
  )
  return scores[taskOf(config)].field === 'loss' || measured.includes('r2')
    ? measured.filter((result) => result !== 'accuracy')
    : measured
}

/** Earlier releases have stored R² as the accuracy. */
const ownNames: Record<Task, Partial<Record<Result, string>>> = {
  classification: {},
  regression: { accuracy: words.choices.r2 },
  'language-modeling': { loss: words.bits },
}

const optionsOf = (results: Result[], task: Task) =>
  Object.fromEntries(
    results.map((result) => [result, ownNames[task][result] ?? words.choices[result]]),
  ) as Record<Result, string>

interface Column {
  key: string | number
  name: string
  head: ReactNode
  apart?: boolean
  /** the value after a step; NaN if there is none */
  at(step: number): number
}

function workerColumns(
  metrics: MetricsStore,
  { workers }: ShownRun,
  result: Result,
  { averaged }: Measure,
  own: number | null,
): Column[] {
  const columns = workers.map(
    ({ name }, rank): Column => ({
      key: rank,
      name,
      head: (
        <>
          <WorkerName rank={rank} name={name} isSelf={rank === own} isAbbreviated />
          <span className="visually-hidden">{name}</span>
        </>
      ),
      at: valueAt(metrics, rank, result),
    }),
  )
  if (!averaged || workers.length === 1) return columns
  const head = <abbr title={words.averaged}>{words.averagedShort}</abbr>
  // Every worker reports the same for it, unless it was lost.
  const [first] = metrics
    .listWorkers()
    .sort((a, b) => b.evaluations.last('step') - a.evaluations.last('step'))
  return [
    { key: 'averaged', name: words.averaged, head, at: valueAt(metrics, first.rank, averaged) },
    ...columns,
  ]
}

const valueAt =
  (metrics: MetricsStore, rank: number, column: EvaluationColumn) => (step: number) => {
    const evaluations = metrics.workers.get(rank)?.evaluations
    const row = evaluations?.findRow('step', step) ?? -1
    return row < 0 || !evaluations ? Number.NaN : evaluations.at(row, column)
  }
