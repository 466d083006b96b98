/*
 * The charts of test results: accuracy for classification, R² for regression, and bits per
 * character for language models. The "averaged model" is the mean of all workers' local models.
 */

import { bitsPerCharacter, scores } from '../../../engine/index.ts'
import type { ChartAxis } from '../../../library/index.ts'
import { formatAxisValue, formatBits } from '../../base/format.ts'
import { type Chart, listAggregateLines } from './chart.ts'
import { buildResultRows } from './rows.ts'
import { chartTexts } from './texts.ts'

export const percentAxis: ChartAxis = {
  label: '',
  format: (value) => `${value.toFixed(1)} %`,
  formatTick: (value) => `${value} %`,
}

export const bitsAxis: ChartAxis = {
  label: chartTexts.languageModel.unit,
  format: (value) => chartTexts.languageModel.bits(formatBits(value)),
  formatTick: formatAxisValue,
}

/** The test accuracy of each local model and of the averaged model. */
export const accuracyChart: Chart = {
  name: 'accuracy',
  appliesTo: 'classification',
  title: 'Test accuracy',
  help: 'Share of test examples that a model gets right. Each worker tests its local model; the averaged model is the mean of all of them. In a room with your own data, only the averaged model can be tested on the examples of all. With differential privacy, each tab sees only the results on its own test examples. The band is the averaged model’s 95 % confidence interval, which is wide where few examples were tested.',
  y: { ...percentAxis, fromZero: true },
  marksBatchNormFreeze: true,
  canSmooth: true,
  redrawsOn: 'evaluations',
  buildRows: (metrics, axis, smoothing, run) =>
    buildResultRows(
      metrics,
      axis,
      smoothing,
      {
        localColumn: 'accuracy',
        averagedColumn: 'averagedAccuracy',
        factor: 100,
        pickWorst: (values) => Math.min(...values),
      },
      run?.config,
    ),
  listLines: (workerLines) => [...workerLines, ...listAggregateLines(workerLines)],
  summaryKey: 'averaged',
}

/** Shows only the averaged model, so that each run has one line that is legible on a projector. */
export const averagedAccuracyChart: Chart = {
  ...accuracyChart,
  name: 'averaged',
  title: 'Accuracy of each run',
  help: 'Share of test examples that the averaged model, the mean of all workers’ models, gets right. Earlier runs have letters.',
  y: percentAxis,
  // The last line is that of the averaged model, or that of the only worker.
  listLines: (workerLines) => accuracyChart.listLines(workerLines).slice(-1),
  summaryKey: undefined,
  summaryChartName: accuracyChart.name,
}

export const personalizedAccuracyChart: Chart = {
  ...accuracyChart,
  name: 'personalized',
  title: 'Personalized accuracy',
  help: 'Accuracy of each worker’s local model on test examples of its own distribution: with its mix of classes, and with its feature skew. The baseline is training alone (the algorithm “Local only”).',
  y: percentAxis,
  buildRows: (metrics, axis, smoothing, run) =>
    buildResultRows(
      metrics,
      axis,
      smoothing,
      {
        localColumn: 'personalizedAccuracy',
        factor: 100,
        pickWorst: (values) => Math.min(...values),
      },
      run?.config,
    ),
  listLines: (workerLines) =>
    accuracyChart.listLines(workerLines).filter(({ key }) => key !== 'averaged'),
  summaryKey: 'mean',
}

/**
 * The counterpart of `accuracyChart` for regression. It keeps the name 'accuracy', under which
 * embedded pages ask for it.
 */
export const rSquaredChart: Chart = {
  ...accuracyChart,
  appliesTo: 'regression',
  title: scores.regression.title,
  help: 'The coefficient of determination: the share of the target’s variance that a model explains in rows that nobody trained on. 100 % is perfect, 0 is no better than the mean, and below 0 is worse. Each worker tests its local model on its own rows; the averaged model is tested on those of all, or with differential privacy in a room only on this tab’s.',
  y: percentAxis,
  buildRows: (metrics, axis, smoothing, run) => {
    const hasR2 = metrics
      .listWorkers()
      .some(
        ({ evaluations }) =>
          evaluations.findLastRowWith('r2') >= 0 || evaluations.findLastRowWith('averagedR2') >= 0,
      )
    // Without an `r2` column, the accuracy column holds R².
    if (!hasR2) return accuracyChart.buildRows(metrics, axis, smoothing, run)
    return buildResultRows(
      metrics,
      axis,
      smoothing,
      {
        localColumn: 'r2',
        averagedColumn: 'averagedR2',
        factor: 100,
        pickWorst: (values) => Math.min(...values),
      },
      run?.config,
    )
  },
}

/**
 * The counterpart of `accuracyChart` for text, where bits per character say more than the share of
 * correctly predicted characters.
 */
export const testBitsChart: Chart = {
  name: 'testBits',
  appliesTo: 'language-modeling',
  title: 'Test texts',
  help: 'The cross-entropy on texts that nobody trained on, in bits per character. Lower is better. Each worker tests its local model; the averaged model is the mean of all of them.',
  y: bitsAxis,
  canSmooth: true,
  redrawsOn: 'evaluations',
  buildRows: (metrics, axis, smoothing, run) =>
    buildResultRows(
      metrics,
      axis,
      smoothing,
      {
        localColumn: 'loss',
        averagedColumn: 'averagedLoss',
        /** This converts the loss from nats to bits per character. */
        factor: bitsPerCharacter(1),
        pickWorst: (values) => Math.max(...values),
      },
      run?.config,
    ),
  listLines: (workerLines) => [...workerLines, ...listAggregateLines(workerLines)],
  summaryKey: 'averaged',
}
