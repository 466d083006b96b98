/*
 * BatchNorm calibration. Under label skew, each worker's running statistics describe its own few
 * classes, and their mean lacks the variance between the shards. So workers measure them again
 * together. A layer's inputs depend on the statistics before it, so they go layer by layer, and
 * share only two means for each channel. The result is that of one batch with the images of all.
 */

import type { Backend, ModelRunner } from '../backends/types.ts'
import type { Vector } from '../base/vector.ts'
import { yieldToMessages } from '../base/yield.ts'
import type { Examples } from '../data/shard.ts'
import type { Model } from '../models/types.ts'

export interface CalibrationParts {
  backend: Pick<Backend, 'runner'>
  runner: ModelRunner
  /** this worker's part of the images */
  examples: Examples
  /** Maps the bytes of each channel to normalized values. */
  table: Float32Array
  /** Replaces values by their mean over all workers. */
  average(values: Float32Array): Promise<void>
}

const IMAGES_AT_ONCE = 16

/**
 * Replaces the runner's statistics by those of the model with these parameters. All workers must
 * call it. If a round is rejected, nothing changes.
 */
export async function calibrate(parts: CalibrationParts, at: Vector): Promise<void> {
  const { model, state } = parts.runner
  if (!state) return
  const values = await state.read()
  for (const { layer, inputs } of model.nodes) {
    if (layer.op !== 'batch-norm' || layer.follow === 0) continue
    const channels = layer.mean.size
    const moments = await measureMoments(
      truncateModel(model, inputs[0]),
      at,
      values,
      channels,
      parts,
    )
    if (layer.mean.group !== 'personal') await parts.average(moments)
    for (let c = 0; c < channels; c++) {
      values[layer.mean.offset + c] = moments[c]
      values[layer.variance.offset + c] = Math.max(
        0,
        moments[channels + c] - moments[c] * moments[c],
      )
    }
  }
  state.write(values)
}

/** Returns the mean of each channel of a model's output, followed by the mean squares. */
async function measureMoments(
  model: Model,
  at: Vector,
  state: Float32Array,
  channels: number,
  parts: CalibrationParts,
): Promise<Float32Array> {
  const { images, labels } = parts.examples
  const valuesPerImage = images.length / labels.length
  const sums = new Float64Array(2 * channels)
  let count = 0
  const runner = parts.backend.runner(model)
  try {
    runner.state?.write(state)
    for (let first = 0; first < labels.length; first += IMAGES_AT_ONCE) {
      await yieldToMessages()
      const end = Math.min(first + IMAGES_AT_ONCE, labels.length)
      const stored = {
        bytes: images.subarray(first * valuesPerImage, end * valuesPerImage),
        crops: new Int8Array(3 * (end - first)),
        table: parts.table,
      }
      const output = await runner.logits(
        at,
        { images: stored, labels: labels.subarray(first, end) },
        'evaluation',
      )
      addMoments(sums, output, channels)
      count += output.length / channels
    }
  } finally {
    runner.dispose()
  }
  return Float32Array.from(sums, (sum) => sum / count)
}

function addMoments(sums: Float64Array, values: Float32Array, channels: number): void {
  for (let at = 0; at < values.length; at += channels)
    for (let c = 0; c < channels; c++) {
      sums[c] += values[at + c]
      sums[channels + c] += values[at + c] * values[at + c]
    }
}

const prefixes = new WeakMap<Model, Model[]>()

/**
 * The model that ends with this node. It is always the same object, so that workers in one process
 * share what is compiled for it.
 */
function truncateModel(model: Model, node: number): Model {
  const known = prefixes.get(model) ?? []
  prefixes.set(model, known)
  known[node] ??= { ...model, nodes: model.nodes.slice(0, node + 1) }
  return known[node]
}
