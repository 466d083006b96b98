/* Tests one model on a range of examples. */

import type { ModelRunner } from '../backends/types.ts'
import { divideOrZero, sum } from '../base/sums.ts'
import type { Vector } from '../base/vector.ts'
import { yieldToMessages } from '../base/yield.ts'
import { buildAllWindowsBatch, countWindowsPerPassage } from '../data/passages.ts'
import type { Examples } from '../data/shard.ts'
import type { ViewCount } from '../data/stored-images.ts'
import { countCharacters } from '../data/vocabulary.ts'
import type { Model } from '../models/types.ts'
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
  /** for regression: by what the targets were divided */
  targetDeviation?: number
  /** whether BatchNorm may be folded into its convolutions */
  foldsBatchNorm?: boolean
}

/**
 * The columns of a text's `confusion`: how many tokens of each author were predicted correctly, and
 * how many were not.
 */
export const RIGHT = 0
export const WRONG = 1

/**
 * A model's predictions for some images, their confusion matrix as in JointPredictions, and the sum
 * of their cross-entropies in nats.
 */
export interface Score extends Predictions {
  /** for text, with the columns RIGHT and WRONG */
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
  at: Vector,
  start: number,
  end: number,
  test = parts.test,
): Promise<Score> {
  const { positions } = parts.runner.model
  if (positions > 1) return scoreText(parts, at, start, end, positions)
  const { runner, table, classes, views } = parts
  const confusion = new Uint32Array(classes * classes)
  const predicted = new Uint8Array(end - start)
  const probabilities = new Float32Array(end - start)
  const valuesPerExample = test.images.length / test.labels.length
  let lossSum = 0
  for (let first = start; first < end; first += runner.evaluationBatch) {
    await yieldToMessages()
    const size = Math.min(runner.evaluationBatch, end - first)
    const bytes = test.images.subarray(first * valuesPerExample, (first + size) * valuesPerExample)
    const images = { bytes, crops: new Int8Array(size * 3), table }
    const labels = test.labels.subarray(first, first + size)
    const result = await (views && views.count > 1
      ? evaluateViews(runner, at, { images, labels }, views)
      : runner.evaluate(at, {
          images,
          labels,
          targets: test.targets?.subarray(first, first + size),
          mode: parts.foldsBatchNorm ? 'folded' : undefined,
        }))
    labels.forEach((label, i) => {
      confusion[label * classes + result.predictions[i]]++
    })
    predicted.set(result.predictions, first - start)
    probabilities.set(result.probabilities, first - start)
    lossSum += result.lossSum
  }
  const errors = test.targets ? sumErrors(test.targets.subarray(start, end), probabilities) : []
  return { confusion, errors, lossSum, tested: end - start, classes: predicted, probabilities }
}

/** Does the same with passages of text. */
async function scoreText(
  parts: ScoringParts,
  at: Vector,
  start: number,
  end: number,
  context: number,
): Promise<Score> {
  const { runner, test, classes } = parts
  const confusion = new Uint32Array(classes * 2)
  const valuesPerExample = test.images.length / test.labels.length
  const passagesPerBatch = Math.max(
    1,
    Math.floor(runner.evaluationBatch / countWindowsPerPassage(context)),
  )
  let lossSum = 0
  let tested = 0
  for (let first = start; first < end; first += passagesPerBatch) {
    await yieldToMessages()
    const next = Math.min(first + passagesPerBatch, end)
    const batch = buildAllWindowsBatch(
      test.images.subarray(first * valuesPerExample, next * valuesPerExample),
      context,
    )
    const result = await runner.evaluate(at, batch)
    const predicted = batch.labels.length / (next - first)
    for (const [i, token] of batch.labels.entries()) {
      const author = test.labels[first + Math.floor(i / predicted)]
      confusion[2 * author + (result.predictions[i] === token ? RIGHT : WRONG)]++
    }
    lossSum += result.lossSum
    tested += countCharacters(batch.labels)
  }
  return {
    confusion,
    errors: [],
    lossSum,
    tested,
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

/** Whether a model names classes. Others predict numbers or tokens. */
export const isClassifier = ({ positions, extras }: Model): boolean =>
  positions === 1 && !extras.number && !extras.regression

/** The number of examples of each class. */
export const countSupport = (confusion: Uint32Array, classes: number): number[] =>
  splitRows(confusion, classes).map((row) => sum(row))

function splitRows(confusion: Uint32Array, classes: number): Uint32Array[] {
  const columns = confusion.length / classes
  return Array.from({ length: classes }, (_, label) =>
    confusion.subarray(label * columns, (label + 1) * columns),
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
  const { confusion, errors, lossSum, tested } = score
  const loss = lossSum / tested
  if (errors.length > 0) {
    const metrics = computeRegressionMetrics(errors, tested, targetDeviation)
    return {
      accuracy: Math.max(0, metrics.r2),
      examples: tested,
      loss,
      classAccuracy: [],
      balancedAccuracy: null,
      ...metrics,
    }
  }
  const rows = splitRows(confusion, classes)
  const support = countSupport(confusion, classes)
  const correct = rows.map((row, label) => row[model.positions > 1 ? RIGHT : label])
  const classAccuracy = correct.map((count, label) => divideOrZero(count, support[label]))
  const accuracy = model.extras.number
    ? computeExplainedVariance(rows)
    : sum(correct) / sum(confusion)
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
