/*
 * Robust aggregation. One Byzantine worker can spoil a mean. These replacements for the mean
 * withstand that, as long as most workers are honest.
 */

import { decodeMessage } from '../../engine/base/message.ts'
import type { Message } from '../../engine/index.ts'
import { addUpHere, mean } from './combine.ts'

/**
 * Replacements for the plain mean, with which a minority of workers cannot move the result far,
 * whatever they send. They use only + - * / and square roots, in rank order, so the bits are the
 * same everywhere.
 *  - `clipping`: vectors further away than the median distance are pulled in to that distance (He,
 *    Karimireddy, Jaggi 2022). Distances are measured from this worker's own vector in gossip, and
 *    from the median vector in an average, where all workers must get the same result.
 *  - `trimmed-mean`: the mean of each coordinate without its largest and smallest values, as many
 *    of each as can be Byzantine (Yin et al. 2018).
 *  - `median`: the median of each coordinate (Yin et al. 2018).
 *  - `krum`: the vector that is nearest to the others, and `multi-krum`: the mean of those that are
 *    nearest, leaving out as many as can be Byzantine (Blanchard et al. 2017).
 *  - `geometric-median`: the point with the smallest sum of distances to all vectors (Pillutla,
 *    Kakade, Harchaoui 2022).
 */
type Rule = 'clipping' | 'trimmed-mean' | 'median' | 'krum' | 'multi-krum' | 'geometric-median'

export interface RobustAggregator {
  rule: Rule
  /**
   * Returns how many of this many vectors can be Byzantine. Trimmed mean, Krum and multi-Krum need
   * that.
   */
  expectedByzantine(vectorCount: number): number
}

/**
 * Used in gossip. Mixes this worker's own vector with those of its neighbors. `weights` are the
 * neighbors' entries in the mixing matrix.
 */
export function mixRobustly(
  ownVector: Float32Array,
  neighborVectors: readonly Float32Array[],
  weights: readonly number[],
  robustAggregation: RobustAggregator,
): Float32Array {
  return robustAggregation.rule === 'clipping'
    ? applyCenteredClipping(ownVector, neighborVectors, weights)
    : computeCenter(
        [ownVector, ...neighborVectors],
        robustAggregation.rule,
        robustAggregation.expectedByzantine(neighborVectors.length + 1),
      )
}

/**
 * Used in an average over all workers. The result is sparse, with the union of the positions, if
 * all messages are sparse. Otherwise it has the form that `combine` would give it.
 */
export function averageRobustly(
  messages: readonly Message[],
  size: number,
  robustAggregation: RobustAggregator,
): Message {
  const plainMean = addUpHere(mean(messages, size))
  const vectors = messages.map((message) => alignValues(plainMean, message))
  const center = computeCenter(
    vectors,
    robustAggregation.rule === 'clipping' ? 'median' : robustAggregation.rule,
    robustAggregation.expectedByzantine(vectors.length),
  )
  const share = 1 / messages.length
  const values =
    robustAggregation.rule === 'clipping'
      ? applyCenteredClipping(
          center,
          vectors,
          messages.map(() => share),
        )
      : center
  return { ...plainMean, values } as Message
}

function computeCenter(
  vectors: readonly Float32Array[],
  rule: Exclude<Rule, 'clipping'>,
  expectedByzantine: number,
): Float32Array {
  switch (rule) {
    case 'trimmed-mean':
      return computeTrimmedMean(vectors, expectedByzantine)
    case 'median':
      return median(vectors)
    case 'krum':
      return averageByKrum(vectors, 1, expectedByzantine)
    case 'multi-krum':
      return averageByKrum(vectors, vectors.length - expectedByzantine, expectedByzantine)
    case 'geometric-median':
      return geometricMedian(vectors)
    default:
      return rule satisfies never
  }
}

/**
 * Returns the mean of the `maxChosen` vectors with the lowest scores. A vector's score is the sum
 * of its squared distances to its n - f - 2 nearest neighbors, for n vectors of which f can be
 * Byzantine.
 */
function averageByKrum(
  vectors: readonly Float32Array[],
  maxChosen: number,
  expectedByzantine: number,
): Float32Array {
  const neighborCount = Math.max(1, vectors.length - expectedByzantine - 2)
  const distances = vectors.map(() => new Array<number>(vectors.length).fill(0))
  for (let i = 1; i < vectors.length; i++)
    for (let j = 0; j < i; j++) distances[i][j] = distances[j][i] = distance(vectors[i], vectors[j])
  const scores = distances.map((row, i) =>
    row
      .filter((_, j) => j !== i)
      .sort((a, b) => a - b)
      .slice(0, neighborCount)
      .reduce((sum, length) => sum + length * length, 0),
  )
  const chosenIndices = [...vectors.keys()]
    .sort((i, j) => scores[i] - scores[j] || i - j)
    .slice(0, Math.max(1, maxChosen))
  // Adding in rank order gives bitwise equal results wherever the vectors have the same ranks.
  return weightedMean(
    vectors,
    vectors.map((_, i) => (chosenIndices.includes(i) ? 1 : 0)),
  )
}

/** Weiszfeld's algorithm needs only a few steps to come close. */
const WEISZFELD_STEPS = 8
/** Share of the mean distance below which a vector's weight no longer grows. */
const MIN_RELATIVE_DISTANCE = 1e-3

function geometricMedian(vectors: readonly Float32Array[]): Float32Array {
  let center = median(vectors)
  for (let step = 0; step < WEISZFELD_STEPS; step++) {
    const distances = vectors.map((vector) => distance(vector, center))
    const minDistance =
      (MIN_RELATIVE_DISTANCE * distances.reduce((a, b) => a + b, 0)) / vectors.length
    if (minDistance === 0) return center
    center = weightedMean(
      vectors,
      distances.map((length) => 1 / Math.max(length, minDistance)),
    )
  }
  return center
}

function weightedMean(vectors: readonly Float32Array[], weights: readonly number[]): Float32Array {
  const total = weights.reduce((a, b) => a + b, 0)
  return Float32Array.from(
    vectors[0],
    (_, k) => vectors.reduce((sum, vector, j) => sum + weights[j] * vector[k], 0) / total,
  )
}

/**
 * Returns center + sum_j weights[j] clip(v_j - center), where clip shortens differences that are
 * longer than the median one.
 */
function applyCenteredClipping(
  center: Float32Array,
  vectors: readonly Float32Array[],
  weights: readonly number[],
): Float32Array {
  const distances = vectors.map((vector) => distance(vector, center))
  const radius = distances.toSorted((a, b) => a - b)[(distances.length - 1) >> 1]
  const clipped = center.slice()
  vectors.forEach((vector, j) => {
    const weight = weights[j] * (distances[j] <= radius ? 1 : radius / distances[j])
    for (let k = 0; k < clipped.length; k++) clipped[k] += weight * (vector[k] - center[k])
  })
  return clipped
}

function distance(a: Float32Array, b: Float32Array): number {
  let sum = 0
  for (let k = 0; k < a.length; k++) sum += (a[k] - b[k]) * (a[k] - b[k])
  return Math.sqrt(sum)
}

/** Returns the middle value of each coordinate, or the mean of the middle two. */
const median = (vectors: readonly Float32Array[]) =>
  computeTrimmedMean(vectors, (vectors.length - 1) >> 1)

/** Returns the mean of each coordinate without its `trimCount` largest and smallest values. */
function computeTrimmedMean(vectors: readonly Float32Array[], trimCount: number): Float32Array {
  const count = vectors.length
  const keptCount = count - 2 * trimCount
  const result = new Float32Array(vectors[0].length)
  const sorted = new Float32Array(count)
  for (let k = 0; k < result.length; k++) {
    // Insertion sort of this coordinate's values.
    for (let j = 0; j < count; j++) {
      const value = vectors[j][k]
      let insertAt = j
      for (; insertAt > 0 && sorted[insertAt - 1] > value; insertAt--)
        sorted[insertAt] = sorted[insertAt - 1]
      sorted[insertAt] = value
    }
    let sum = 0
    for (let j = trimCount; j < count - trimCount; j++) sum += sorted[j]
    result[k] = sum / keptCount
  }
  return result
}

/** Returns the message's values at the positions that `plainMean`, the mean of all messages, has. */
function alignValues(plainMean: Message, message: Message): Float32Array {
  if (plainMean.kind === 'blocks' && message.kind === 'blocks') return message.values
  const denseValues = decodeMessage(message)
  return plainMean.kind === 'sparse'
    ? Float32Array.from(plainMean.indices, (index) => denseValues[index])
    : denseValues
}
