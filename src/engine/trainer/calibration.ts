/*
 * BatchNorm calibration. Under label skew, each worker's running statistics describe its own few
 * classes, and their mean lacks the variance between the shards. So workers measure them again
 * together. A layer's inputs depend on the statistics before it, so they go layer by layer, and
 * share only two means for each channel. The result is that of one batch with the images of all.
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

const IMAGES_AT_ONCE = 16
/** What a worker's paused passes may hold together. Further images start again for every layer. */
const MAX_PAUSED_BYTES = 32 * 2 ** 20

/**
 * Replaces the runner's statistics by those of the model with these parameters. All workers must
 * call it. If a round is rejected, nothing changes.
 */
export async function calibrate(parts: CalibrationParts, at: Vector): Promise<void> {
  const { model, state } = parts.runner
  if (!state) return
  const values = await state.read()
  const batches = splitIntoBatches(parts)
  // This runner gets the new statistics layer by layer, so the worker's own stay until the end.
  const runner = parts.backend.runner(model)
  try {
    const measureLayer = runner.measureMoments
      ? prepareOnGpu(runner.measureMoments, at, batches)
      : prepareOnCpu(parts.backend, runner, at, batches)
    for (const { node, inputs } of fuseLayers(model)) {
      const { layer } = node
      if (layer.op !== 'batch-norm' || layer.follow === 0) continue
      runner.state?.write(values)
      const moments = new ChannelMoments(layer.mean.size)
      await measureLayer({ inputNode: inputs[0], meanOffset: layer.mean.offset, values }, moments)
      const means = moments.computeMeans()
      if (layer.mean.group !== 'personal') await parts.average(means)
      const channels = layer.mean.size
      for (let c = 0; c < channels; c++) {
        values[layer.mean.offset + c] = means[c]
        values[layer.variance.offset + c] = Math.max(0, means[channels + c] - means[c] * means[c])
      }
    }
  } finally {
    runner.dispose()
  }
  state.write(values)
}

/** A BatchNorm, and the model's state with the new statistics of all layers before it. */
interface CalibratedLayer {
  inputNode: number
  meanOffset: number
  values: Float32Array
}

/** Adds what all batches give as a layer's input to the moments. */
type MeasureLayer = (layer: CalibratedLayer, moments: ChannelMoments) => Promise<void>

/** All batches are submitted before any is awaited, so a layer needs only one read-back. */
function prepareOnGpu(
  measureMoments: NonNullable<ModelRunner['measureMoments']>,
  at: Vector,
  batches: Batch[],
): MeasureLayer {
  return async ({ meanOffset }, moments) => {
    const means = await Promise.all(batches.map((batch) => measureMoments(at, batch, meanOffset)))
    for (const [index, { labels }] of batches.entries())
      moments.addMeans(means[index], labels.length)
  }
}

/** As many batches as fit into memory pause at each layer. The others start from the pixels. */
function prepareOnCpu(
  backend: CalibrationParts['backend'],
  { model, beginPass }: ModelRunner,
  at: Vector,
  batches: Batch[],
): MeasureLayer {
  const pausedCount = beginPass ? countPausableBatches(model) : 0
  const passes = batches.slice(0, pausedCount).flatMap((batch) => beginPass?.(at, batch) ?? [])
  return async ({ inputNode, meanOffset, values }, moments) => {
    for (const continueTo of passes) {
      await yieldToMessages()
      moments.add(await continueTo(meanOffset))
    }
    const prefix = truncateModel(model, inputNode)
    await addOutputs(moments, backend, { model: prefix, at, values }, batches.slice(pausedCount))
  }
}

function splitIntoBatches({ runner, examples, table }: CalibrationParts): Batch[] {
  const { images, labels } = examples
  const wholeBatch = {
    images: { bytes: images, crops: new Int8Array(3 * labels.length), table },
    labels,
  }
  return splitForEvaluation(labels.length, IMAGES_AT_ONCE).map((part) =>
    sliceBatch(runner.model, wholeBatch, part),
  )
}

/** A paused pass holds about two values: a layer's input, and a residual. */
function countPausableBatches({ nodes }: Model): number {
  const sizes = nodes.map(({ shape }) => shape.reduce((size, length) => size * length, 1))
  const bytesPerBatch = 2 * 4 * IMAGES_AT_ONCE * Math.max(...sizes)
  return Math.floor(MAX_PAUSED_BYTES / bytesPerBatch)
}

/** Computes a model from the pixels on, and adds its outputs to the moments. */
async function addOutputs(
  moments: ChannelMoments,
  backend: CalibrationParts['backend'],
  { model, at, values }: { model: Model; at: Vector; values: Float32Array },
  batches: Batch[],
): Promise<void> {
  if (batches.length === 0) return
  const runner = backend.runner(model)
  try {
    runner.state?.write(values)
    for (const batch of batches) {
      await yieldToMessages()
      moments.add(await runner.logits(at, batch, 'evaluation'))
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
    for (let at = 0; at < values.length; at += channels)
      for (let c = 0; c < channels; c++) {
        sums[c] += values[at + c]
        sums[channels + c] += values[at + c] * values[at + c]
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
 * The model that ends with this node. It is always the same object, so that workers in one process
 * share what is compiled for it.
 */
function truncateModel(model: Model, node: number): Model {
  const modelsByLastNode = truncatedModels.get(model) ?? []
  truncatedModels.set(model, modelsByLastNode)
  modelsByLastNode[node] ??= { ...model, nodes: model.nodes.slice(0, node + 1) }
  return modelsByLastNode[node]
}
