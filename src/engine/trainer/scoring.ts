/*
 * Tests one model on a range of examples. `Examples.images` holds the bytes of any input, also of
 * text passages, whose labels are their authors. A model's `positions` is its number of predictions
 * per example: 1, or for text the length of its context.
 */

import { splitForEvaluation } from '../backends/parts.ts'
import type { ModelRunner } from '../backends/types.ts'
import { divideOrZero, sum } from '../base/sums.ts'
import type { Vector } from '../base/vector.ts'
import { buildAllWindowsBatch, countWindowsPerPassage } from '../data/passages.ts'
import type { Examples } from '../data/shard.ts'
import type { ViewCount } from '../data/stored-images.ts'
import { countCharacters } from '../data/vocabulary.ts'
import type { Model } from '../models/types.ts'
import { computeAhead } from './compute-ahead.ts'
import type { Predictions } from './insight.ts'
import {
  computeBalancedAccuracy,
  computeExplainedVariance,
  computeRegressionMetrics,
  sumErrors,
} from './metrics.ts'
import { evaluateViews } from './test-time-augmentation.ts'

export interface ScoringParts {
  runner: ModelRunner
  test: Examples
  /** Maps the bytes of each channel to normalized values. */
  table: Float32Array
  /** how often the network sees each test image, and whether it may be mirrored; absent: once */
  views?: { count: ViewCount; canFlip: boolean }
  /** number of classes; for text, of authors */
  classes: number
  /** for regression: the standard deviation by which the targets were divided */
  targetDeviation?: number
  /** whether BatchNorm may be folded into its convolutions */
  foldsBatchNorm?: boolean
}

/**
 * The columns of a text's `confusion`: how many tokens of each author were predicted correctly, and
 * how many were not.
 */
const CORRECT_COLUMN = 0
const WRONG_COLUMN = 1

/**
 * A model's predictions for some images, their confusion matrix as in JointPredictions, and the sum
 * of their cross-entropies in nats.
 */
export interface Score extends Predictions {
  /** for text: a row for each author, with CORRECT_COLUMN and WRONG_COLUMN */
  confusion: Uint32Array
  /** for regression, as from `sumErrors`; otherwise empty */
  errors: number[]
  lossSum: number
  /** number of images, or of characters */
  tested: number
}

/** Tests a model on images from `start` up to `end`. */
export async function scoreModel(
  parts: ScoringParts,
  parameters: Vector,
  start: number,
  end: number,
  test = parts.test,
): Promise<Score> {
  const { positions } = parts.runner.model
  if (positions > 1) return scoreText(parts, parameters, start, end, positions)
  const { runner, table, classes: classCount, views } = parts
  const confusion = new Uint32Array(classCount * classCount)
  const predictedClasses = new Uint8Array(end - start)
  const probabilities = new Float32Array(end - start)
  const valuesPerExample = test.images.length / test.labels.length
  let lossSum = 0
  const batches = splitForEvaluation(end - start, runner.evaluationBatch)
  const results = computeAhead(runner, batches, ({ first, count: batchSize }) => {
    const batchStart = start + first
    const bytes = test.images.subarray(
      batchStart * valuesPerExample,
      (batchStart + batchSize) * valuesPerExample,
    )
    // A crop has three numbers for each image. Zeros leave the image as it is.
    const images = { bytes, crops: new Int8Array(batchSize * 3), table }
    const labels = test.labels.subarray(batchStart, batchStart + batchSize)
    return views && views.count > 1
      ? evaluateViews(runner, parameters, { images, labels }, views)
      : runner.evaluate(parameters, {
          images,
          labels,
          targets: test.targets?.subarray(batchStart, batchStart + batchSize),
          mode: parts.foldsBatchNorm ? 'folded' : undefined,
        })
  })
  for await (const [{ first }, result] of results) {
    result.predictions.forEach((prediction, i) => {
      confusion[test.labels[start + first + i] * classCount + prediction]++
    })
    predictedClasses.set(result.predictions, first)
    probabilities.set(result.probabilities, first)
    lossSum += result.lossSum
  }
  // For regression, `probabilities` holds the predicted values.
  const errors = test.targets ? sumErrors(test.targets.subarray(start, end), probabilities) : []
  return {
    confusion,
    errors,
    lossSum,
    tested: end - start,
    classes: predictedClasses,
    probabilities,
  }
}

/** Tests a text model on the passages from `start` up to `end`. */
async function scoreText(
  parts: ScoringParts,
  parameters: Vector,
  start: number,
  end: number,
  contextLength: number,
): Promise<Score> {
  const { runner, test, classes: authorCount } = parts
  const confusion = new Uint32Array(authorCount * 2)
  const valuesPerExample = test.images.length / test.labels.length
  const passagesPerBatch = Math.max(
    1,
    Math.floor(runner.evaluationBatch / countWindowsPerPassage(contextLength)),
  )
  let lossSum = 0
  let testedCount = 0
  const batches = splitForEvaluation(end - start, passagesPerBatch)
  const results = computeAhead(runner, batches, async ({ first, count }) => {
    const batchStart = start + first
    const batch = buildAllWindowsBatch(
      test.images.subarray(batchStart * valuesPerExample, (batchStart + count) * valuesPerExample),
      contextLength,
    )
    return { batch, result: await runner.evaluate(parameters, batch) }
  })
  for await (const [{ first, count }, { batch, result }] of results) {
    const predictionsPerPassage = batch.labels.length / count
    for (const [i, token] of batch.labels.entries()) {
      const author = test.labels[start + first + Math.floor(i / predictionsPerPassage)]
      confusion[2 * author + (result.predictions[i] === token ? CORRECT_COLUMN : WRONG_COLUMN)]++
    }
    lossSum += result.lossSum
    testedCount += countCharacters(batch.labels)
  }
  return {
    confusion,
    errors: [],
    lossSum,
    tested: testedCount,
    classes: new Uint8Array(),
    probabilities: new Float32Array(),
  }
}

/** Returns the predictions at these positions; 0 where there is none. */
export function selectPredictions(
  { classes, probabilities }: Predictions,
  positions: number[],
): Predictions {
  return {
    classes: Uint8Array.from(positions, (position) => classes[position] ?? 0),
    probabilities: Float32Array.from(positions, (position) => probabilities[position] ?? 0),
  }
}

/**
 * Whether a model predicts classes. The others predict tokens, a number (`regression`), or the bin
 * of a number (`steppedTarget`).
 */
export const isClassifier = ({ positions, extras }: Model): boolean =>
  positions === 1 && !extras.steppedTarget && !extras.regression

/** The number of examples of each class. */
export const countSupport = (confusion: Uint32Array, classCount: number): number[] =>
  splitRows(confusion, classCount).map((row) => sum(row))

function splitRows(confusion: Uint32Array, classCount: number): Uint32Array[] {
  const columnCount = confusion.length / classCount
  return Array.from({ length: classCount }, (_, label) =>
    confusion.subarray(label * columnCount, (label + 1) * columnCount),
  )
}

/**
 * Returns the share of correct predictions, that of each class (0 for a class without images), and
 * the mean cross-entropy. With text, every token after the first of a passage is a prediction, and
 * belongs to the passage's author; the loss is that of a character.
 */
export function computeMetrics(
  { runner: { model }, classes, targetDeviation }: ScoringParts,
  score: Omit<Score, keyof Predictions>,
) {
  const { confusion, errors, lossSum, tested: testedCount } = score
  const loss = lossSum / testedCount
  if (errors.length > 0) {
    const metrics = computeRegressionMetrics(errors, testedCount, targetDeviation)
    return {
      accuracy: metrics.r2,
      examples: testedCount,
      loss,
      classAccuracy: [],
      balancedAccuracy: null,
      ...metrics,
    }
  }
  const rows = splitRows(confusion, classes)
  const support = countSupport(confusion, classes)
  const correctCounts = rows.map((row, label) => row[model.positions > 1 ? CORRECT_COLUMN : label])
  const classAccuracy = correctCounts.map((count, label) => divideOrZero(count, support[label]))
  const accuracy = model.extras.steppedTarget
    ? computeExplainedVariance(rows)
    : sum(correctCounts) / sum(confusion)
  const balancedAccuracy = isClassifier(model)
    ? computeBalancedAccuracy(classAccuracy, support)
    : null
  const examples = Math.round(sum(confusion) / model.positions)
  return {
    accuracy,
    examples,
    loss,
    classAccuracy,
    balancedAccuracy,
    r2: null,
    rmse: null,
    mae: null,
  }
}
