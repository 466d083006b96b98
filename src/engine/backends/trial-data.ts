/* Made-up weights and examples for any model, with which a device is tested and timed. */

import { randomStream } from '../base/random.ts'
import { countImageBytes } from '../data/dataset.ts'
import { textFormat } from '../data/passages.ts'
import { type Batch, buildNormalizationTable } from '../data/stored-images.ts'
import { initialParameters, initialState } from '../models/initialize.ts'
import type { Model } from '../models/types.ts'

/**
 * How far values that begin as constants are spread. A kernel that forgets a bias of 0 or a scale
 * of 1 would pass otherwise.
 */
const SPREAD = 0.4
/**
 * Behind BatchNorm, so many inputs of ReLUs are near zero that rounding flips some, which changes
 * the gradient of a ResNet by about 1 %. With biases this far from zero, it changes by less than
 * 0.01 %, and each channel still has values on both sides.
 */
const BIAS_SHIFT = 2

/** Random examples as they are stored. @param different after this many, they repeat */
export function trialBatch(
  { imageShape, classes, positions, extras }: Model,
  count: number,
  seed = 0,
  different = count,
): Batch {
  const random = randomStream(seed, 'self-test')
  const repeated = <T extends Uint8Array | Int8Array | Uint32Array | Float32Array>(
    values: T,
    draw: (index: number) => number,
  ): T => {
    const period = (values.length / count) * different
    for (let k = 0; k < values.length; k++) values[k] = k < period ? draw(k) : values[k - period]
    return values
  }
  const isText = positions > 1
  // Rows of a table would be shifted out of sight.
  const crop = (k: number) =>
    imageShape[0] === 1 ? 0 : k % 3 === 2 ? random.integer(4) : random.integer(9) - 4
  const colors = {
    mean: new Array(imageShape[2]).fill(0.5),
    std: new Array(imageShape[2]).fill(0.29),
  }
  return {
    images: {
      bytes: repeated(new Uint8Array(count * countImageBytes(imageShape)), () =>
        random.integer(256),
      ),
      crops: repeated(new Int8Array(count * 3), crop),
      table: buildNormalizationTable(isText ? textFormat : colors),
    },
    labels: repeated(new Uint8Array(count * positions), (k) => (seed + k) % classes),
    seeds: repeated(new Uint32Array(count), (k) => seed + k),
    ...(extras.regression && {
      targets: repeated(new Float32Array(count), () => 4 * random.uniform() - 2),
    }),
  }
}

export function trialParameters(model: Model, seed: number): Float32Array {
  const random = randomStream(seed, 'self-test', 1)
  const values = initialParameters(model, seed)
  for (const { init, offset, size, shape } of model.parameters) {
    if (init.kind !== 'constant') continue
    const fanIn = size / shape[shape.length - 1]
    for (let k = offset; k < offset + size; k++)
      values[k] += (SPREAD / Math.sqrt(fanIn)) * (random.uniform() - 0.5)
  }
  for (const { layer } of model.nodes)
    if (layer.op === 'batch-norm')
      for (let k = 0; k < layer.bias.size; k++)
        values[layer.bias.offset + k] += (k + seed) % 5 === 0 ? -BIAS_SHIFT : BIAS_SHIFT
  return values
}

export function trialState(model: Model, seed: number): Float32Array {
  const random = randomStream(seed, 'self-test', 2)
  return initialState(model).map((value) => value + SPREAD * (random.uniform() - 0.5))
}

/**
 * Returns the state with the mean and the biased variance of the batch of `count` examples that has
 * moved BatchNorm's running statistics.
 */
export function batchStatistics(
  { nodes }: Model,
  before: Float32Array,
  after: Float32Array,
  count: number,
): Float32Array {
  const statistics = after.slice()
  for (const { layer, shape } of nodes) {
    if (layer.op !== 'batch-norm' || layer.follow === 0) continue
    const { mean, variance, follow } = layer
    const values = shape.reduce((product, size) => product * size, count) / mean.size
    const ofBatch = (k: number) => before[k] + (after[k] - before[k]) / follow
    for (let channel = 0; channel < mean.size; channel++) {
      statistics[mean.offset + channel] = ofBatch(mean.offset + channel)
      statistics[variance.offset + channel] = Math.max(
        0,
        ofBatch(variance.offset + channel) * (1 - 1 / values),
      )
    }
  }
  return statistics
}
