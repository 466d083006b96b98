import { bitsPerCharacter, scores } from '../../../engine/index.ts'
import { formatBits, formatPlace } from '../../base/format.ts'
import { type Chart, overall } from './chart.ts'
import { resultRows } from './rows.ts'
import { chartTexts } from './texts.ts'

/** How good the models are on what nobody trained on. */
export const accuracy: Chart = {
  name: 'accuracy',
  of: 'classification',
  title: 'Test accuracy',
  help: 'Share of test examples that a model gets right. Each worker tests its local model; the averaged model is the mean of all of them. The band is its 95 % confidence interval, which is wide where few examples were tested.',
  format: (value) => `${value.toFixed(1)} %`,
  formatTick: (value) => `${value} %`,
  fromZero: true,
  marksFreeze: true,
  noisy: true,
  follows: 'evaluations',
  rows: (metrics, axis, smoothing) =>
    resultRows(metrics, axis, smoothing, {
      own: 'accuracy',
      averaged: 'averagedAccuracy',
      factor: 100,
      worst: (values) => Math.min(...values),
    }),
  lines: (workers) => [...workers, ...overall(workers)],
  summary: 'averaged',
}

/** One line for each run, which an audience can tell apart from the back of a room. */
export const averagedAccuracy: Chart = {
  ...accuracy,
  name: 'averaged',
  title: 'Accuracy of each run',
  help: 'Share of test examples that the averaged model, the mean of all workers’ models, gets right. Earlier runs have letters.',
  fromZero: false,
  lines: (workers) => accuracy.lines(workers).slice(-1),
  summary: undefined,
  summaryOf: accuracy.name,
}

export const personalizedAccuracy: Chart = {
  ...accuracy,
  name: 'personalized',
  title: 'Personalized accuracy',
  help: 'Accuracy of each worker’s local model on test examples of its own distribution: with its mix of classes, and with its feature skew. The baseline is training alone (the algorithm “Local only”).',
  fromZero: false,
  rows: (metrics, axis, smoothing) =>
    resultRows(metrics, axis, smoothing, {
      own: 'personalizedAccuracy',
      factor: 100,
      worst: (values) => Math.min(...values),
    }),
  lines: (workers) => accuracy.lines(workers).filter(({ key }) => key !== 'averaged'),
  summary: 'mean',
}

/**
 * The same as `accuracy` for regression. It has the name of the accuracy, under which embedded
 * pages ask for it.
 */
export const rSquared: Chart = {
  ...accuracy,
  of: 'regression',
  title: scores.regression.title,
  help: 'The coefficient of determination: the share of the target’s variance that a model explains in rows that nobody trained on. 100 % is perfect, 0 is no better than the mean, and below 0 is worse. Each worker tests its local model on its own rows; the averaged model is tested on those of all.',
  fromZero: false,
  rows: (metrics, axis, smoothing) =>
    metrics.ranked().some(({ evaluations }) => evaluations.lastWith('r2') >= 0)
      ? resultRows(metrics, axis, smoothing, {
          own: 'r2',
          averaged: 'averagedR2',
          factor: 100,
          worst: (values) => Math.min(...values),
        })
      : accuracy.rows(metrics, axis, smoothing),
}

/**
 * The same for text, where bits for each character say more than how many characters a model
 * predicts correctly.
 */
export const testBits: Chart = {
  name: 'testBits',
  of: 'language-modeling',
  title: 'Test texts',
  unit: chartTexts.ofText.unit,
  help: 'The cross-entropy on texts that nobody trained on, in bits per character. Lower is better. Each worker tests its local model; the averaged model is the mean of all of them.',
  format: (value) => chartTexts.ofText.bits(formatBits(value)),
  formatTick: formatPlace,
  noisy: true,
  follows: 'evaluations',
  rows: (metrics, axis, smoothing) =>
    resultRows(metrics, axis, smoothing, {
      own: 'loss',
      averaged: 'averagedLoss',
      factor: bitsPerCharacter(1),
      worst: (values) => Math.max(...values),
    }),
  lines: (workers) => [...workers, ...overall(workers)],
  summary: 'averaged',
}
