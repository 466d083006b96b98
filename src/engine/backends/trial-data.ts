/* Made-up weights and examples for any model, with which a device is tested and timed. */

import { randomStream } from '../base/random.ts'
import { countImageBytes } from '../data/dataset.ts'
import { textFormat } from '../data/passages.ts'
import { type Batch, buildNormalizationTable } from '../data/stored-images.ts'
import { initialParameters, initialState } from '../models/initialize.ts'
import type { Model } from '../models/types.ts'

/**
 * The width of the noise that is added to values that are initialized as constants. Without it, a
 * kernel that forgets a bias of 0 or a scale of 1 would pass its test.
 */
const CONSTANT_SPREAD = 0.4
/**
 * Behind BatchNorm, so many inputs of ReLUs are near zero that rounding flips some, which changes
 * the gradient of a ResNet by about 1 %. With biases this far from zero, it changes by less than
 * 0.01 %, and each channel still has values on both sides.
 */
const BIAS_SHIFT = 2

/**
 * Returns random examples in their stored form.
 * @param distinctCount after this many, they repeat
 */
export function createTrialBatch(
  { imageShape, classes, positions, extras }: Model,
  count: number,
  seed = 0,
  distinctCount = count,
): Batch {
  const random = randomStream(seed, 'self-test')
  const fillRepeating = <T extends Uint8Array | Int8Array | Uint32Array | Float32Array>(
    values: T,
    draw: (index: number) => number,
  ): T => {
    const period = (values.length / count) * distinctCount
    for (let k = 0; k < values.length; k++) values[k] = k < period ? draw(k) : values[k - period]
    return values
  }
  // `positions` is the number of predictions for each example, which only text has several of.
  const isText = positions > 1
  // A crop is three numbers: a row shift and a column shift from -4 to 4, and two flag bits. Rows
  // of a table get none, since they would be shifted out of sight.
  const drawCrop = (k: number) => {
    if (imageShape[0] === 1) return 0
    return k % 3 === 2 ? random.integer(4) : random.integer(9) - 4
  }
  // These are the mean and the standard deviation of uniform random pixels.
  const pixelStatistics = {
    mean: new Array(imageShape[2]).fill(0.5),
    std: new Array(imageShape[2]).fill(0.29),
  }
  return {
    images: {
      bytes: fillRepeating(new Uint8Array(count * countImageBytes(imageShape)), () =>
        random.integer(256),
      ),
      crops: fillRepeating(new Int8Array(count * 3), drawCrop),
      table: buildNormalizationTable(isText ? textFormat : pixelStatistics),
    },
    labels: fillRepeating(new Uint8Array(count * positions), (k) => (seed + k) % classes),
    seeds: fillRepeating(new Uint32Array(count), (k) => seed + k),
    ...(extras.regression && {
      targets: fillRepeating(new Float32Array(count), () => 4 * random.uniform() - 2),
    }),
  }
}

export function createTrialParameters(model: Model, seed: number): Float32Array {
  const random = randomStream(seed, 'self-test', 1)
  const values = initialParameters(model, seed)
  for (const { init, offset, size, shape } of model.parameters) {
    if (init.kind !== 'constant') continue
    const fanIn = size / shape[shape.length - 1]
    for (let k = offset; k < offset + size; k++)
      values[k] += (CONSTANT_SPREAD / Math.sqrt(fanIn)) * (random.uniform() - 0.5)
  }
  // Every fifth BatchNorm bias is shifted down, and the others up.
  for (const { layer } of model.nodes)
    if (layer.op === 'batch-norm')
      for (let k = 0; k < layer.bias.size; k++)
        values[layer.bias.offset + k] += (k + seed) % 5 === 0 ? -BIAS_SHIFT : BIAS_SHIFT
  return values
}

export function createTrialState(model: Model, seed: number): Float32Array {
  const random = randomStream(seed, 'self-test', 2)
  return initialState(model).map((value) => value + CONSTANT_SPREAD * (random.uniform() - 0.5))
}

/**
 * Works out the mean and the biased variance of a batch of `count` examples from how it has moved
 * BatchNorm's running statistics. They are returned in the layout of the state.
 */
export function recoverBatchStatistics(
  { nodes }: Model,
  stateBefore: Float32Array,
  stateAfter: Float32Array,
  count: number,
): Float32Array {
  const statistics = stateAfter.slice()
  for (const { layer, shape } of nodes) {
    if (layer.op !== 'batch-norm' || layer.momentum === 0) continue
    const { mean, variance, momentum } = layer
    const valuesPerChannel = shape.reduce((product, size) => product * size, count) / mean.size
    const recoverBatchValue = (k: number) =>
      stateBefore[k] + (stateAfter[k] - stateBefore[k]) / momentum
    for (let channel = 0; channel < mean.size; channel++) {
      statistics[mean.offset + channel] = recoverBatchValue(mean.offset + channel)
      statistics[variance.offset + channel] = Math.max(
        0,
        recoverBatchValue(variance.offset + channel) * (1 - 1 / valuesPerChannel),
      )
    }
  }
  return statistics
}
