/*
 * A heat table of one result, such as accuracy or loss, with a column for each worker and a row for
 * each evaluation. Cross-device runs have no such table, because their workers only simulate
 * clients and all have the same model.
 */

import { Button, Group } from '@mantine/core'
import { type ReactNode, useState } from 'react'
import {
  bitsPerCharacter,
  getProgressUnit,
  getTask,
  scores,
  type Task,
  usesClientSampling,
} from '../../../engine/index.ts'
import { formatTableForPasting } from '../../../library/index.ts'
import { formatBits, formatCount, formatNumber } from '../../base/format.ts'
import type { ShownRun } from '../../base/state.ts'
import { formatStep } from '../../base/texts/labels.ts'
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

const { results: texts } = workerTexts

/** A larger table would block the page at each evaluation. */
const MAX_CELLS = 4_000
const MIN_ROWS = 20
const MAX_ROWS = 200

type ResultName = keyof typeof texts.choices

/** How the values of a result are converted and shown. */
interface ResultFormat {
  unit: string
  factor: number
  format(value: number): string
  /** the column with the same result of the averaged model */
  averagedColumn?: EvaluationColumn
}

function getResultFormat(resultName: ResultName, task: Task): ResultFormat {
  const unit = texts.units[resultName]
  const percentFormat = { factor: 100, format: (value: number) => value.toFixed(1) }
  if (resultName === 'personalizedAccuracy') return { ...percentFormat, unit }
  if (resultName === 'r2') return { ...percentFormat, unit, averagedColumn: 'averagedR2' }
  if (resultName === 'accuracy')
    return {
      ...percentFormat,
      unit: task === 'regression' ? texts.units.r2 : unit,
      averagedColumn: 'averagedAccuracy',
    }
  if (resultName !== 'loss') return { unit, factor: 1, format: formatNumber }
  if (scores[task].field === 'loss')
    return {
      unit: chartTexts.languageModel.unit,
      factor: bitsPerCharacter(1),
      format: formatBits,
      averagedColumn: 'averagedLoss',
    }
  return {
    unit: task === 'regression' ? '' : unit,
    factor: 1,
    format: formatNumber,
    averagedColumn: 'averagedLoss',
  }
}

const countEvaluations = ({ evaluationCount }: MetricsStore) => evaluationCount

export function Results() {
  const run = useLab((state) => state.run)
  const ownRank = useLab(findOwnRank)
  const { metrics } = useLiveMetrics(countEvaluations)
  const [chosenResult, setChosenResult] = useState<ResultName>('accuracy')
  if (run && usesClientSampling(run.config)) return null
  if (!run || metrics.evaluationCount === 0)
    return <Card title={texts.title} help={texts.help} empty={workerTexts.invariantsEmpty} />
  const stepOrRound = getProgressUnit(run.config)
  const task = getTask(run.config)
  const availableResults = listAvailableResults(metrics, run)
  const resultName = availableResults.includes(chosenResult) ? chosenResult : availableResults[0]
  const resultFormat = getResultFormat(resultName, task)
  const columns = buildColumns(metrics, run, resultName, resultFormat, ownRank)
  const evaluationRowCount = Math.max(
    ...metrics.listWorkers().map(({ evaluations }) => evaluations.length),
  )
  const maxRows = Math.min(MAX_ROWS, Math.max(MIN_ROWS, Math.floor(MAX_CELLS / columns.length)))
  const steps = listEvaluatedSteps(metrics.listWorkers(), maxRows).reverse()
  const readColumnValues = ({ readValue }: Column) =>
    steps.map((step) => resultFormat.factor * readValue(step))
  const valuesByColumn = columns.map(readColumnValues)
  const toShade = createShadeScale(valuesByColumn.flat().filter(Number.isFinite))
  const formatForClipboard = () =>
    formatTableForPasting(
      [
        [stepOrRound, ...columns.map(({ name }) => name)],
        ...listEvaluatedSteps(metrics.listWorkers()).map((step) => [
          step,
          ...columns.map(({ readValue }) =>
            Number((resultFormat.factor * readValue(step)).toPrecision(6)),
          ),
        ]),
      ],
      useCsvDialect.getState().dialect,
    )
  return (
    <Card
      className="worker-results"
      title={texts.title}
      unit={resultFormat.unit}
      help={texts.help}
      legend={
        <Group gap={8}>
          {availableResults.length > 1 && (
            <Choice
              label={texts.choice}
              options={toChoiceOptions(availableResults, task)}
              value={resultName}
              onChange={setChosenResult}
            />
          )}
          <CopyButton value={formatForClipboard}>
            {({ copied: isCopied, copy }) => (
              <Button size="compact-xs" variant="default" onClick={copy}>
                {isCopied ? texts.copied : texts.copy}
              </Button>
            )}
          </CopyButton>
        </Group>
      }
    >
      <HeatTable
        label={texts.title}
        rowsHeading={stepOrRound}
        rows={steps.map(formatCount)}
        renderRowHeader={(row) => <span className="number">{formatCount(steps[row])}</span>}
        showsNumbers
        columns={columns.map(({ key, name, header, hasGapBefore }, column) => ({
          key,
          header,
          hasGapBefore,
          fractions: valuesByColumn[column].map(toShade),
          text: (row) => formatCell(valuesByColumn[column][row], resultFormat),
          title: (row) =>
            `${name}, ${formatStep(run.config, steps[row])}: ${formatCell(valuesByColumn[column][row], resultFormat)}`,
        }))}
      />
      {steps.length < evaluationRowCount && (
        <p className="dim small">
          {texts.truncatedNote(formatCount(steps.length), formatCount(evaluationRowCount))}
        </p>
      )}
    </Card>
  )
}

/**
 * Returns a function that maps a value to a shade from 0 to 1. The scale spans at least a fifth of
 * the highest value, so that small differences are visible but do not look large.
 */
function createShadeScale(values: readonly number[]): (value: number) => number {
  const lowest = Math.min(...values)
  const highest = Math.max(...values)
  const minRange = 0.2 * highest
  const range = Math.max(highest - lowest, minRange) || 1
  // The lowest value gets a faint shade, to distinguish it from a missing one.
  return (value) => (Number.isFinite(value) ? 0.05 + (0.95 * (value - lowest)) / range : 0)
}

const formatCell = (value: number, { format }: ResultFormat) =>
  Number.isFinite(value) ? format(value) : '–'

/**
 * Lists the results that the table offers for a run. Recordings of earlier releases lack some. A
 * single worker has no distance to the mean, and accuracy says little about text.
 */
function listAvailableResults(metrics: MetricsStore, { config, workers }: ShownRun): ResultName[] {
  const measuredResults = (Object.keys(texts.choices) as ResultName[]).filter(
    (resultName) =>
      metrics
        .listWorkers()
        .some(({ evaluations }) => evaluations.findLastRowWith(resultName) >= 0) &&
      (resultName !== 'distanceToMean' || workers.length > 1),
  )
  return scores[getTask(config)].field === 'loss' || measuredResults.includes('r2')
    ? measuredResults.filter((resultName) => resultName !== 'accuracy')
    : measuredResults
}

/** Labels that differ by task. Earlier releases stored the R² of a regression as its accuracy. */
const labelsByTask: Record<Task, Partial<Record<ResultName, string>>> = {
  classification: {},
  regression: { accuracy: texts.choices.r2 },
  'language-modeling': { loss: texts.bits },
}

const toChoiceOptions = (availableResults: ResultName[], task: Task) =>
  Object.fromEntries(
    availableResults.map((resultName) => [
      resultName,
      labelsByTask[task][resultName] ?? texts.choices[resultName],
    ]),
  ) as Record<ResultName, string>

interface Column {
  key: string | number
  name: string
  header: ReactNode
  /** whether a gap sets the column apart from those before it */
  hasGapBefore?: boolean
  /** returns the value after a step, or NaN if there is none */
  readValue(step: number): number
}

function buildColumns(
  metrics: MetricsStore,
  { workers }: ShownRun,
  resultName: ResultName,
  { averagedColumn }: ResultFormat,
  ownRank: number | null,
): Column[] {
  const columns = workers.map(
    ({ name }, rank): Column => ({
      key: rank,
      name,
      header: (
        <>
          <WorkerName rank={rank} name={name} isSelf={rank === ownRank} isAbbreviated />
          <span className="visually-hidden">{name}</span>
        </>
      ),
      readValue: createValueReader(metrics, rank, resultName),
    }),
  )
  if (!averagedColumn || workers.length === 1) return columns
  const header = <abbr title={texts.averaged}>{texts.averagedShort}</abbr>
  // All workers report the same results of the averaged model. The one that got furthest has them
  // all.
  const [furthestWorker] = metrics
    .listWorkers()
    .sort((a, b) => b.evaluations.last('step') - a.evaluations.last('step'))
  return [
    {
      key: 'averaged',
      name: texts.averaged,
      header,
      readValue: createValueReader(metrics, furthestWorker.rank, averagedColumn),
    },
    ...columns,
  ]
}

const createValueReader =
  (metrics: MetricsStore, rank: number, column: EvaluationColumn) => (step: number) => {
    const evaluations = metrics.workers.get(rank)?.evaluations
    const row = evaluations?.findRow('step', step) ?? -1
    return row < 0 || !evaluations ? Number.NaN : evaluations.at(row, column)
  }
