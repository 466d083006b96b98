/* Tests one model on a range of examples. */

import type { ModelRunner } from '../backends/types.ts'
import type { Vector } from '../base/vector.ts'
import { yieldToMessages } from '../base/yield.ts'
import { stretchesIn, wholePassages } from '../data/passages.ts'
import type { Examples } from '../data/shard.ts'
import type { ViewCount } from '../data/stored-images.ts'
import { charactersIn } from '../data/vocabulary.ts'
import type { Predictions } from './insight.ts'
import { errorSums } from './metrics.ts'
import { evaluateViews } from './test-time-augmentation.ts'

export interface ScoringParts {
  runner: ModelRunner
  test: Examples
  /** as in `StoredImages` */
  table: Float32Array
  /** how often the network sees each test image, and whether it may be mirrored; absent: once */
  views?: { count: ViewCount; canFlip: boolean }
  /** number of classes; for text, of authors */
  classes: number
}

/** The columns of a text's `confusion`: how many tokens of each author were predicted correctly, and how many were not. */
export const [RIGHT, WRONG] = [0, 1]

/** A model's predictions for some images, their confusion matrix as in JointPredictions, and the sum of their cross-entropies in nats. */
export interface Score extends Predictions {
  /** for text, with the columns RIGHT and WRONG */
  confusion: Uint32Array
  /** for regression, as from `errorSums`; otherwise empty */
  errors: number[]
  lossSum: number
  /** number of images, or of characters */
  tested: number
}

/** Tests a model on images from `start` up to `end`. */
export async function scoreOf(parts: ScoringParts, at: Vector, start: number, end: number, test = parts.test): Promise<Score> {
  const { positions } = parts.runner.model
  if (positions > 1) return scoreText(parts, at, start, end, positions)
  const { runner, table, classes, views } = parts
  const confusion = new Uint32Array(classes * classes)
  const predicted = new Uint8Array(end - start)
  const probabilities = new Float32Array(end - start)
  const each = test.images.length / test.labels.length
  let lossSum = 0
  for (let first = start; first < end; first += runner.evaluationBatch) {
    await yieldToMessages()
    const size = Math.min(runner.evaluationBatch, end - first)
    const bytes = test.images.subarray(first * each, (first + size) * each)
    const images = { bytes, crops: new Int8Array(size * 3), table }
    const labels = test.labels.subarray(first, first + size)
    const result = await (views && views.count > 1
      ? evaluateViews(runner, at, { images, labels }, views)
      : runner.evaluate(at, { images, labels, targets: test.targets?.subarray(first, first + size) }))
    labels.forEach((label, i) => {
      confusion[label * classes + result.predictions[i]]++
    })
    predicted.set(result.predictions, first - start)
    probabilities.set(result.probabilities, first - start)
    lossSum += result.lossSum
  }
  const errors = test.targets ? errorSums(test.targets.subarray(start, end), probabilities) : []
  return { confusion, errors, lossSum, tested: end - start, classes: predicted, probabilities }
}

/** Does the same with passages of text. */
async function scoreText(parts: ScoringParts, at: Vector, start: number, end: number, context: number): Promise<Score> {
  const { runner, test, classes } = parts
  const confusion = new Uint32Array(classes * 2)
  const each = test.images.length / test.labels.length
  const together = Math.max(1, Math.floor(runner.evaluationBatch / stretchesIn(context)))
  let [lossSum, tested] = [0, 0]
  for (let first = start; first < end; first += together) {
    await yieldToMessages()
    const next = Math.min(first + together, end)
    const batch = wholePassages(test.images.subarray(first * each, next * each), context)
    const result = await runner.evaluate(at, batch)
    const predicted = batch.labels.length / (next - first)
    for (const [i, token] of batch.labels.entries()) {
      const author = test.labels[first + Math.floor(i / predicted)]
      confusion[2 * author + (result.predictions[i] === token ? RIGHT : WRONG)]++
    }
    lossSum += result.lossSum
    tested += charactersIn(batch.labels)
  }
  return { confusion, errors: [], lossSum, tested, classes: new Uint8Array(), probabilities: new Float32Array() }
}
