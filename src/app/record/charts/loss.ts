/*
 * The charts of the training loss, for classification, regression and language models.
 */

import {
  bitsPerCharacter,
  findDifferentialPrivacy,
  hasSecureAggregation,
} from '../../../engine/index.ts'
import { formatNumber } from '../../base/format.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'
import { bitsAxis } from './accuracy.ts'
import { type Chart, meanLine } from './chart.ts'
import { buildSharedValueRows, buildStepRows, type ChartRow, type RowLine, rawKey } from './rows.ts'

/** Draws several workers faintly, behind their mean. */
const listLossLines = (workerLines: RowLine[]) =>
  workerLines.length > 1
    ? [...workerLines.map((line) => ({ ...line, faint: true })), { ...meanLine, sparse: true }]
    : workerLines

const lacksLossOfWorker = (metrics: MetricsStore) =>
  metrics.listWorkers().some(({ steps }) => steps.findLastRowWith('loss') < 0)

/**
 * With secure aggregation, a tab has only its own worker's loss. The mean then comes from the masked
 * sum of each evaluation.
 * @param factor converts nats to the chart's unit
 */
function createLossRowBuilder(factor: number): Chart['buildRows'] {
  return (metrics, axis, smoothing, run) => {
    const stepRows = buildStepRows(metrics, axis, smoothing, { columns: ['loss'], factor })
    const maskedMeans = buildSharedValueRows(metrics, axis, 'meanTrainingLoss', 'mean')
    const isMasked = run ? hasSecureAggregation(run.config) : maskedMeans.length > 0
    if (!isMasked || !lacksLossOfWorker(metrics)) return stepRows
    const rowByStep = new Map<number, ChartRow>()
    const withoutMean = { mean: undefined, [rawKey('mean')]: undefined }
    for (const row of stepRows) rowByStep.set(row.step, { ...row, ...withoutMean })
    for (const { x, step, mean } of maskedMeans) {
      const row = rowByStep.get(step) ?? { x, step }
      rowByStep.set(step, { ...row, mean: factor * mean })
    }
    return [...rowByStep.values()].sort((a, b) => a.step - b.step)
  }
}

/** Each worker's cross-entropy on its current batch, and the mean over the workers. */
export const trainingLossChart: Chart = {
  name: 'loss',
  appliesTo: 'classification',
  title: 'Training loss',
  help: 'How wrong a worker is about the examples it trains on (cross-entropy). With ten classes, guessing gives 2.3; a perfect model gives 0. With secure aggregation, a tab sees its own worker’s loss, and at each evaluation the mean since the previous one.',
  y: { label: 'nats', format: formatNumber },
  canSmooth: true,
  redrawsOn: 'events',
  buildRows: createLossRowBuilder(1),
  listLines: listLossLines,
  summaryKey: 'mean',
  explainEmpty: ({ config }) =>
    findDifferentialPrivacy(config)
      ? 'Not shown with differential privacy: the loss would reveal something about the examples'
      : null,
}

export const squaredErrorChart: Chart = {
  ...trainingLossChart,
  appliesTo: 'regression',
  y: { label: '', format: formatNumber },
  help: 'How wrong a worker is about the rows it trains on: half the mean squared error of the standardized target. Guessing the mean gives 0.5.',
}

const BITS_PER_NAT = bitsPerCharacter(1)

/** The training loss of a language model, in bits per character. */
export const trainingBitsChart: Chart = {
  name: 'trainingBits',
  appliesTo: 'language-modeling',
  title: trainingLossChart.title,
  help: 'How wrong a worker is about the texts that it trains on.',
  y: bitsAxis,
  canSmooth: true,
  redrawsOn: 'events',
  buildRows: createLossRowBuilder(BITS_PER_NAT),
  listLines: listLossLines,
  summaryKey: 'mean',
  explainEmpty: ({ config }) =>
    findDifferentialPrivacy(config)
      ? 'Not shown with differential privacy: the loss would reveal something about the texts'
      : null,
}
