/*
 * BatchNorm calibration. Under label skew, each worker's running statistics describe its own few
 * classes, and their mean lacks the variance between the shards. So the workers measure the
 * statistics again together. A layer's inputs depend on the statistics of the earlier layers, so
 * the layers are measured one by one. Workers share only each channel's mean and mean square. The
 * result equals that of one batch with the images of all workers.
 */

import { sliceBatch, splitForEvaluation } from '../backends/parts.ts'
import type { Backend, ModelRunner } from '../backends/types.ts'
import type { Vector } from '../base/vector.ts'
import { yieldToMessages } from '../base/yield.ts'
import type { Examples } from '../data/shard.ts'
import type { Batch } from '../data/stored-images.ts'
import type { Model } from '../models/types.ts'
import { fuseLayers } from '../plan/fuse.ts'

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

const IMAGES_PER_BATCH = 16
/**
 * On a CPU, a forward pass can pause at a BatchNorm layer and continue later. This limits the
 * memory of all paused passes. Batches that do not fit are recomputed from the pixels for every
 * layer.
 */
const MAX_PAUSED_BYTES = 32 * 2 ** 20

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
  const runner = parts.backend.runner(model)
  try {
    const measureLayer = runner.measureMoments
      ? prepareOnGpu(runner.measureMoments, parameters, batches)
      : prepareOnCpu(parts.backend, runner, parameters, batches)
    for (const { node, inputs } of fuseLayers(model)) {
      const { layer } = node
      // `momentum` is the momentum of the running statistics. With 0, they never change.
      if (layer.op !== 'batch-norm' || layer.momentum === 0) continue
      runner.state?.write(statistics)
      const moments = new ChannelMoments(layer.mean.size)
      await measureLayer(
        { inputNode: inputs[0], meanOffset: layer.mean.offset, statistics },
        moments,
      )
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
    runner.dispose()
  }
  state.write(statistics)
}

/** A BatchNorm, and the model's state with the new statistics of all layers before it. */
interface CalibratedLayer {
  /** The index of the node whose output this layer normalizes. */
  inputNode: number
  /** The offset of this layer's running mean in the model's state, which identifies the layer. */
  meanOffset: number
  statistics: Float32Array
}

/** Computes a layer's input for all batches, and adds it to the moments. */
type MeasureLayer = (layer: CalibratedLayer, moments: ChannelMoments) => Promise<void>

/** All batches are submitted before any is awaited, so a layer needs only one read-back. */
function prepareOnGpu(
  measureMoments: NonNullable<ModelRunner['measureMoments']>,
  parameters: Vector,
  batches: Batch[],
): MeasureLayer {
  return async ({ meanOffset }, moments) => {
    const means = await Promise.all(
      batches.map((batch) => measureMoments(parameters, batch, meanOffset)),
    )
    for (const [index, { labels }] of batches.entries())
      moments.addMeans(means[index], labels.length)
  }
}

/**
 * Keeps a paused forward pass for as many batches as fit into memory, and recomputes the others.
 */
function prepareOnCpu(
  backend: CalibrationParts['backend'],
  { model, beginPass }: ModelRunner,
  parameters: Vector,
  batches: Batch[],
): MeasureLayer {
  const pausedCount = beginPass ? countPausableBatches(model) : 0
  const pausedPasses = batches
    .slice(0, pausedCount)
    .flatMap((batch) => beginPass?.(parameters, batch) ?? [])
  return async ({ inputNode, meanOffset, statistics }, moments) => {
    for (const continuePassTo of pausedPasses) {
      await yieldToMessages()
      moments.add(await continuePassTo(meanOffset))
    }
    const modelUpToLayer = truncateModel(model, inputNode)
    await addOutputs(
      moments,
      backend,
      { model: modelUpToLayer, parameters, statistics },
      batches.slice(pausedCount),
    )
  }
}

function splitIntoBatches({ runner, examples, table }: CalibrationParts): Batch[] {
  const { images, labels } = examples
  // A crop has three numbers for each image. Zeros leave the image as it is.
  const wholeBatch = {
    images: { bytes: images, crops: new Int8Array(3 * labels.length), table },
    labels,
  }
  return splitForEvaluation(labels.length, IMAGES_PER_BATCH).map((part) =>
    sliceBatch(runner.model, wholeBatch, part),
  )
}

/** A paused pass holds about two float32 activations: a layer's input, and a residual. */
function countPausableBatches({ nodes }: Model): number {
  const sizes = nodes.map(({ shape }) => shape.reduce((size, length) => size * length, 1))
  const bytesPerBatch = 2 * Float32Array.BYTES_PER_ELEMENT * IMAGES_PER_BATCH * Math.max(...sizes)
  return Math.floor(MAX_PAUSED_BYTES / bytesPerBatch)
}

/** Computes a model from the pixels on, and adds its outputs to the moments. */
async function addOutputs(
  moments: ChannelMoments,
  backend: CalibrationParts['backend'],
  { model, parameters, statistics }: { model: Model; parameters: Vector; statistics: Float32Array },
  batches: Batch[],
): Promise<void> {
  if (batches.length === 0) return
  const runner = backend.runner(model)
  try {
    runner.state?.write(statistics)
    for (const batch of batches) {
      await yieldToMessages()
      moments.add(await runner.logits(parameters, batch, 'evaluation'))
    }
  } finally {
    runner.dispose()
  }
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

const truncatedModels = new WeakMap<Model, Model[]>()

/**
 * Returns the model up to and including this node. The result is cached, so that workers in one
 * process share its compiled code.
 */
function truncateModel(model: Model, node: number): Model {
  const modelsByLastNode = truncatedModels.get(model) ?? []
  truncatedModels.set(model, modelsByLastNode)
  modelsByLastNode[node] ??= { ...model, nodes: model.nodes.slice(0, node + 1) }
  return modelsByLastNode[node]
}
