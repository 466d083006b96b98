/*
 * The charts of the training loss, for classification, regression and language models.
 */

import { bitsPerCharacter, findDifferentialPrivacy } from '../../../engine/index.ts'
import { formatAxisValue, formatBits, formatNumber } from '../../base/format.ts'
import { type Chart, meanLine } from './chart.ts'
import type { ChartLine } from './drawing/props.ts'
import { buildStepRows } from './rows.ts'
import { chartTexts } from './texts.ts'

/** Draws several workers faintly, behind their mean. */
const listLossLines = (workerLines: ChartLine[]) =>
  workerLines.length > 1
    ? [...workerLines.map((line) => ({ ...line, faint: true })), meanLine]
    : workerLines

/** Each worker's cross-entropy on its current batch, and the mean over the workers. */
export const trainingLossChart: Chart = {
  name: 'loss',
  appliesTo: 'classification',
  title: 'Training loss',
  unit: 'nats',
  help: 'How wrong a worker is about the examples it trains on (cross-entropy). With ten classes, guessing gives 2.3; a perfect model gives 0.',
  format: formatNumber,
  canSmooth: true,
  redrawsOn: 'steps',
  buildRows: (metrics, axis, smoothing) =>
    buildStepRows(metrics, axis, smoothing, { columns: ['loss'] }),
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
  unit: undefined,
  help: 'How wrong a worker is about the rows it trains on: half the mean squared error of the standardized target. Guessing the mean gives 0.5.',
}

const BITS_PER_NAT = bitsPerCharacter(1)

/** The training loss of a language model, in bits per character. */
export const trainingBitsChart: Chart = {
  name: 'trainingBits',
  appliesTo: 'language-modeling',
  title: trainingLossChart.title,
  unit: chartTexts.languageModel.unit,
  help: 'How wrong a worker is about the texts that it trains on.',
  format: (value) => chartTexts.languageModel.bits(formatBits(value)),
  formatTick: formatAxisValue,
  canSmooth: true,
  redrawsOn: 'steps',
  buildRows: (metrics, axis, smoothing) =>
    buildStepRows(metrics, axis, smoothing, { columns: ['loss'], factor: BITS_PER_NAT }),
  listLines: listLossLines,
  summaryKey: 'mean',
  explainEmpty: ({ config }) =>
    findDifferentialPrivacy(config)
      ? 'Not shown with differential privacy: the loss would reveal something about the texts'
      : null,
}
