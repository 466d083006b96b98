import { bitsPerCharacter, differentialPrivacyOf } from '../../../engine/index.ts'
import { formatBits, formatNumber, formatPlace } from '../../base/format.ts'
import { type Chart, mean } from './chart.ts'
import type { ChartLine } from './drawing/props.ts'
import { stepRows } from './rows.ts'
import { chartTexts } from './texts.ts'

const lines = (workers: ChartLine[]) =>
  workers.length > 1 ? [...workers.map((line) => ({ ...line, faint: true })), mean] : workers

/**
 * How wrong each worker is about the batch that it has just learned from, and the mean over the
 * workers.
 */
export const loss: Chart = {
  name: 'loss',
  of: 'classification',
  title: 'Training loss',
  unit: 'nats',
  help: 'How wrong a worker is about the examples it trains on (cross-entropy). With ten classes, guessing gives 2.3; a perfect model gives 0.',
  format: formatNumber,
  noisy: true,
  follows: 'steps',
  rows: (metrics, axis, smoothing) => stepRows(metrics, axis, smoothing, { columns: ['loss'] }),
  lines,
  summary: 'mean',
  whyEmpty: ({ config }) =>
    differentialPrivacyOf(config)
      ? 'Not shown with differential privacy: the loss would reveal something about the examples'
      : null,
}

export const squaredError: Chart = {
  ...loss,
  of: 'regression',
  unit: undefined,
  help: 'How wrong a worker is about the rows it trains on: half the mean squared error of the standardized target. Guessing the mean gives 0.5.',
}

/** The same for text, in bits for each character. */
export const trainingBits: Chart = {
  name: 'trainingBits',
  of: 'language-modeling',
  title: loss.title,
  unit: chartTexts.ofText.unit,
  help: 'How wrong a worker is about the texts that it trains on.',
  format: (value) => chartTexts.ofText.bits(formatBits(value)),
  formatTick: formatPlace,
  noisy: true,
  follows: 'steps',
  rows: (metrics, axis, smoothing) =>
    stepRows(metrics, axis, smoothing, { columns: ['loss'], factor: bitsPerCharacter(1) }),
  lines,
  summary: 'mean',
  whyEmpty: ({ config }) =>
    differentialPrivacyOf(config)
      ? 'Not shown with differential privacy: the loss would reveal something about the texts'
      : null,
}
