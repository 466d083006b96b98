/*
 * Compiles a model into a *plan*: the list of operations of one step, over preallocated memory.
 * Backends only have to run each operation. A region is a tensor in that memory.
 */

import type { Mode, Model } from '../models/types.ts'
import { hoistFirstToken } from './first-token.ts'
import { foldBatchNorms, fuseLayers } from './fuse.ts'
import { assignMemorySlots, type PlanMemory } from './memory.ts'
import type { Operation, Region } from './operations.ts'
import { pairFusableOperations } from './pairs.ts'
import { type WrittenLayer, writeLayer } from './rules.ts'
import { PlanWriter, type Purpose } from './writer.ts'

/** Each prediction has a loss, a class and that class's probability. */
export const RESULTS_PER_PREDICTION = 3

/**
 * The computation for one batch, as a list of operations over planned memory. It is independent of
 * any device.
 */
export interface NetworkPlan {
  model: Model
  batch: number
  operations: Operation[]
  memory: PlanMemory
  images: Region
  /** output of the last node, [batch, classes] or [batch, positions, classes] */
  logits: Region
  /**
   * [batch, positions, RESULTS_PER_PREDICTION]: cross-entropy in nats, the predicted class and its probability;
   * null if only the logits are wanted
   */
  results: Region | null
  /** gradient of the loss with respect to the images; null if it is not wanted */
  imageGradient: Region | null
}

/**
 * Compiles a model for batches of one size and one purpose. By default, gradients are computed in
 * training mode, which also updates the running statistics, and everything else in evaluation mode.
 */
export function compilePlan(
  model: Model,
  batch: number,
  purpose: Purpose,
  mode: Mode = purpose.endsWith('gradient') ? 'training' : 'evaluation',
): NetworkPlan {
  const writer = new PlanWriter(batch, purpose, mode)
  const graph = hoistFirstToken(model)
  const regionByNode: Region[] = []
  const writtenLayers: WrittenLayer[] = []
  const fusedLayers = mode === 'folded' ? foldBatchNorms(fuseLayers(graph)) : fuseLayers(graph)
  for (const { node, inputs, residual, relu, fold, output } of fusedLayers) {
    const layer = writeLayer(writer, {
      layer: node.layer,
      name: graph.nodes[output].name,
      inputs: inputs.map((input) => regionByNode[input]),
      inputShape: inputs.length > 0 ? graph.nodes[inputs[0]].shape : [],
      shape: node.shape,
      residual: residual === null ? null : regionByNode[residual],
      relu,
      fold,
    })
    regionByNode[output] = layer.output
    writtenLayers.push(layer)
  }

  const images = regionByNode[0]
  const logits = regionByNode[graph.nodes.length - 1]
  const hasLoss = purpose !== 'logits' && purpose !== 'calibration'
  const results = hasLoss
    ? writer.createBatchRegion('results', model.positions * RESULTS_PER_PREDICTION)
    : null
  if (results) {
    const dLogits = purpose.endsWith('gradient')
      ? writer.createRegion('d logits', logits.size)
      : null
    const smoothing = model.extras.labelSmoothing ?? 0
    if (model.extras.regression)
      writer.emit({ op: 'squared-error', rows: batch, logits, results, dLogits })
    else
      writer.emit({
        op: 'cross-entropy',
        rows: batch * model.positions,
        classes: model.classes,
        smoothing,
        logits,
        results,
        dLogits,
      })
    // The backward pass starts from the gradient of the logits, and visits the layers in reverse.
    if (dLogits) writer.contribute(logits, () => dLogits)
    for (const { output, backward } of writtenLayers.reverse()) {
      const gradient = writer.getGradient(output)
      if (gradient) backward(gradient)
    }
  }
  const operations = pairFusableOperations(writer.operations).flat()
  const imageGradient = writer.getGradient(images)
  const outputRegions = [logits, results, imageGradient].filter((region) => region !== null)
  return {
    model,
    batch,
    operations,
    memory: assignMemorySlots(operations, outputRegions),
    images,
    logits,
    results,
    imageGradient,
  }
}
