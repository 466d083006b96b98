/*
 * BatchNorm calibration. Under label skew, each worker's running statistics describe its own few
 * classes, and their mean lacks the variance between the shards. So the workers measure the
 * statistics again together. A layer's inputs depend on the statistics of the earlier layers, so
 * the layers are measured one by one. Workers share only each channel's mean and mean square. The
 * result equals that of one batch with the images of all workers.
 */

import { sliceBatch, splitForEvaluation } from '../backends/parts.ts'
import { createRunner } from '../backends/standardized-runner.ts'
import type { Backend, LayerInput, ModelRunner } from '../backends/types.ts'
import type { Vector } from '../base/vector.ts'
import type { Examples } from '../data/shard.ts'
import type { Batch } from '../data/stored-images.ts'
import type { Model } from '../models/types.ts'
import { fuseLayers } from '../plan/fuse.ts'
import { computeAhead } from './compute-ahead.ts'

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

/**
 * A forward pass pauses at each BatchNorm layer and continues later. The memory of all paused passes
 * is limited to this many bytes for each image of a batch, which is 32 MiB on a CPU and 256 MiB on a
 * GPU. Batches that do not fit are recomputed from the pixels for every layer.
 */
const MAX_PAUSED_BYTES_PER_BATCH_IMAGE = 2 * 2 ** 20

/**
 * Replaces the runner's statistics by those of the model with these parameters. All workers must
 * call this function. If an exchange between them fails, nothing changes.
 */
export async function calibrate(parts: CalibrationParts, parameters: Vector): Promise<void> {
  const { model, state } = parts.runner
  if (!state) return
  const statistics = await state.read()
  const batches = splitIntoBatches(parts)
  // A temporary runner gets the new statistics layer by layer. The worker's own runner keeps the
  // old ones until all layers are measured.
  const runner = createRunner(parts.backend, model)
  const pausedPasses = batches
    .slice(0, countPausableBatches(model))
    .map((batch) => runner.beginPass(parameters, batch))
  async function computeInput(batchIndex: number, meanOffset: number): Promise<LayerInput> {
    if (batchIndex < pausedPasses.length) return pausedPasses[batchIndex].continueTo(meanOffset)
    const pass = runner.beginPass(parameters, batches[batchIndex])
    return pass.continueTo(meanOffset).finally(() => pass.dispose())
  }
  try {
    for (const { node } of fuseLayers(model)) {
      const { layer } = node
      // `momentum` is the momentum of the running statistics. With 0, they never change.
      if (layer.op !== 'batch-norm' || layer.momentum === 0) continue
      runner.state?.write(statistics)
      const moments = new ChannelMoments(layer.mean.size)
      const inputs = computeAhead(runner, [...batches.keys()], (batchIndex) =>
        computeInput(batchIndex, layer.mean.offset),
      )
      for await (const [batchIndex, input] of inputs)
        if ('values' in input) moments.add(input.values)
        else moments.addMeans(input.moments, batches[batchIndex].labels.length)
      const means = moments.computeMeans()
      // A personal layer is never shared, so its statistics belong to this worker alone.
      if (layer.mean.group !== 'personal') await parts.average(means)
      const channels = layer.mean.size
      for (let c = 0; c < channels; c++) {
        statistics[layer.mean.offset + c] = means[c]
        statistics[layer.variance.offset + c] = Math.max(
          0,
          means[channels + c] - means[c] * means[c],
        )
      }
    }
  } finally {
    for (const pass of pausedPasses) pass.dispose()
    runner.dispose()
  }
  state.write(statistics)
}

function splitIntoBatches({ runner, examples, table }: CalibrationParts): Batch[] {
  const { images, labels } = examples
  // A crop has three numbers for each image. Zeros leave the image as it is.
  const wholeBatch = {
    images: { bytes: images, crops: new Int8Array(3 * labels.length), table },
    labels,
  }
  // A paused pass holds two activations, so its batch is half that of an evaluation.
  return splitForEvaluation(labels.length, Math.ceil(runner.evaluationBatch / 2)).map((part) =>
    sliceBatch(runner.model, wholeBatch, part),
  )
}

/** A paused pass holds about two float32 activations: a layer's input, and a residual. */
function countPausableBatches({ nodes }: Model): number {
  const sizes = nodes.map(({ shape }) => shape.reduce((size, length) => size * length, 1))
  const bytesPerImage = 2 * Float32Array.BYTES_PER_ELEMENT * Math.max(...sizes)
  return Math.floor(MAX_PAUSED_BYTES_PER_BATCH_IMAGE / bytesPerImage)
}

class ChannelMoments {
  private readonly sums: Float64Array
  private count = 0

  constructor(private readonly channels: number) {
    this.sums = new Float64Array(2 * channels)
  }

  /** @param values with the channel as their last axis */
  add(values: Float32Array): void {
    const { sums, channels } = this
    for (let offset = 0; offset < values.length; offset += channels)
      for (let c = 0; c < channels; c++) {
        sums[c] += values[offset + c]
        sums[channels + c] += values[offset + c] * values[offset + c]
      }
    this.count += values.length / channels
  }

  /** @param means of one batch, as `computeMeans` returns them. Do not mix this with `add`. */
  addMeans(means: Float32Array, imageCount: number): void {
    for (const [index, mean] of means.entries()) this.sums[index] += imageCount * mean
    this.count += imageCount
  }

  /** Returns the mean of each channel, followed by the mean squares. */
  computeMeans(): Float32Array {
    return Float32Array.from(this.sums, (sum) => sum / this.count)
  }
}
