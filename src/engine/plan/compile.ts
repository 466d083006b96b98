import type { Mode, Model } from '../models/types.ts'
import { withEarlyFirstToken } from './first-token.ts'
import { folded, fuse } from './fuse.ts'
import { layOut, type PlanMemory } from './memory.ts'
import type { Operation, Region } from './operations.ts'
import { pairUp } from './pairs.ts'
import { type WrittenLayer, writeLayer } from './rules.ts'
import { PlanWriter, type Purpose } from './writer.ts'

/** number of results for each prediction */
export const RESULTS = 3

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
   * [batch, positions, RESULTS]: cross-entropy in nats, the predicted class and its probability;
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
  const p = new PlanWriter(batch, purpose, mode)
  const graph = withEarlyFirstToken(model)
  const values: Region[] = []
  const written: WrittenLayer[] = []
  for (const { node, inputs, residual, relu, fold, output } of mode === 'folded'
    ? folded(fuse(graph))
    : fuse(graph)) {
    const layer = writeLayer(p, {
      layer: node.layer,
      name: graph.nodes[output].name,
      inputs: inputs.map((input) => values[input]),
      inputShape: inputs.length > 0 ? graph.nodes[inputs[0]].shape : [],
      shape: node.shape,
      residual: residual === null ? null : values[residual],
      relu,
      fold,
    })
    values[output] = layer.output
    written.push(layer)
  }

  const images = values[0]
  const logits = values[graph.nodes.length - 1]
  const hasLoss = purpose !== 'logits' && purpose !== 'calibration'
  const results = hasLoss ? p.perImage('results', model.positions * RESULTS) : null
  if (results) {
    const dLogits = purpose.endsWith('gradient') ? p.region('d logits', logits.size) : null
    const smoothing = model.extras.labelSmoothing ?? 0
    if (model.extras.regression)
      p.emit({ op: 'squared-error', rows: batch, logits, results, dLogits })
    else
      p.emit({
        op: 'cross-entropy',
        rows: batch * model.positions,
        classes: model.classes,
        smoothing,
        logits,
        results,
        dLogits,
      })
    if (dLogits) p.contribute(logits, () => dLogits)
    for (const { output, backward } of written.reverse()) {
      const gradient = p.gradientOf(output)
      if (gradient) backward(gradient)
    }
  }
  const operations = pairUp(p.operations).flat()
  const imageGradient = p.gradientOf(images)
  const kept = [logits, results, imageGradient].filter((region) => region !== null)
  return {
    model,
    batch,
    operations,
    memory: layOut(operations, kept),
    images,
    logits,
    results,
    imageGradient,
  }
}
