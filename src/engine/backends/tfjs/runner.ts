/*
 * The `ModelRunner` of the TensorFlow.js backends. State is what a model keeps beside its
 * parameters, such as BatchNorm's running statistics. `model.base` has the frozen weights of a
 * pretrained model.
 */

import * as tf from '@tensorflow/tfjs'
import type { Span } from '../../base/device.ts'
import { computeMean } from '../../base/sums.ts'
import type { Vector } from '../../base/vector.ts'
import { type Batch, normalizeImages } from '../../data/stored-images.ts'
import { initialState } from '../../models/initialize.ts'
import type { Base, Mode, Model, Node, StateSlot } from '../../models/types.ts'
import { acquireBaseWeights, unpackBaseWeights } from '../base-weights.ts'
import { PartwiseGradient } from '../partwise-gradient.ts'
import { createPlainVectorSpace, plainDevice } from '../plain/device.ts'
import { countExamples } from '../plans.ts'
import type { EvaluationResult, ModelRunner } from '../types.ts'
import type { LayerContext } from './layer-parts.ts'
import { applyLayer } from './layers.ts'

/**
 * Computes loss and gradient of a model with tfjs operations and automatic differentiation. It runs
 * on any device, and the other backends are compared with it.
 */
export function createTfjsRunner(model: Model): ModelRunner {
  const space = createPlainVectorSpace(model.size)
  const state = model.stateSize > 0 ? space.zeros(model.stateSize) : null
  state?.write(initialState(model))
  const frozenWeights = model.base && acquireBaseTensors(model.base)
  const partwiseGradient = new PartwiseGradient({ model, space, state })
  /** The loss of each part of the last gradient's batch. */
  let losses: number[] = []

  const forward = (
    parameters: tf.Tensor[],
    batch: Batch,
    mode: Mode,
    replaceState: LayerContext['replaceState'] = () => {},
    nodes = model.nodes,
  ) =>
    runForward({ ...model, nodes }, [...parameters, ...(frozenWeights?.copy ?? [])], batch, {
      mode,
      seeds: batch.seeds,
      state: (slot) => tf.tensor1d(copyPart(state as Vector, slot)),
      replaceState,
    })

  /** Writes the gradient of a batch, and changes the state. @returns the loss */
  async function computeGradient(parameterVector: Vector, batch: Batch, into: Vector) {
    const newState = new Map<StateSlot, tf.Tensor1D>()
    let loss: tf.Scalar | undefined
    const gradient = tf.tidy(() => {
      const meanLoss = (...parameters: tf.Tensor[]) => {
        const logits = flattenPredictions(
          forward(parameters, batch, batch.mode ?? 'training', (slot, values) =>
            newState.set(slot, tf.keep(values)),
          ),
        )
        loss = tf.keep(tf.mean(computeLosses(model, logits, batch)) as tf.Scalar)
        return applyLabelSmoothing(loss, logits, model.extras.labelSmoothing)
      }
      return tf.concat1d(
        tf
          .grads(meanLoss)(splitIntoTensors(model, parameterVector))
          .map((grad) => grad.flatten()),
      )
    })
    const results = [loss as tf.Scalar, gradient, ...newState.values()]
    const [[lossValue], gradientValues, ...slotValues] = await Promise.all(
      results.map((result) => result.data<'float32'>()),
    )
    into.write(gradientValues)
    for (const [k, { offset, size }] of [...newState.keys()].entries())
      state?.part(offset, size).write(slotValues[k])
    tf.dispose(results)
    return lossValue
  }

  return {
    model,
    space,
    state,

    async gradient(parameterVector, batch, into) {
      losses = []
      await partwiseGradient.compute(batch, into, async (part, partGradient) => {
        losses.push(await computeGradient(parameterVector, part, partGradient))
      })
    },

    stepsAhead: 0,

    async loss() {
      if (losses.length === 0) throw new Error('there is a loss only after a gradient')
      return computeMean(losses)
    },

    evaluationBatch: 32,

    async evaluate(parameterVector: Vector, batch: Batch): Promise<EvaluationResult> {
      const results = tf.tidy(() => {
        const logits = flattenPredictions(
          forward(splitIntoTensors(model, parameterVector), batch, 'evaluation'),
        )
        const outputs = model.extras.regression ? logits : tf.softmax(logits)
        return [
          tf.argMax(logits, 1),
          tf.max(outputs, 1),
          tf.sum(computeLosses(model, logits, batch)),
        ]
      })
      const [predictions, probabilities, [lossSum]] = await Promise.all(
        results.map((result) => result.data()),
      )
      tf.dispose(results)
      return {
        predictions: Uint8Array.from(predictions),
        probabilities: Float32Array.from(probabilities),
        lossSum,
      }
    },

    async logits(parameterVector: Vector, batch: Batch, mode: Mode): Promise<Float32Array> {
      const logits = tf.tidy(() => forward(splitIntoTensors(model, parameterVector), batch, mode))
      const values = Float32Array.from(await logits.data())
      logits.dispose()
      return values
    },

    // This backend keeps no values between calls, so each layer starts from the pixels.
    beginPass: (parameterVector, batch) => ({
      async continueTo(meanOffset) {
        const { inputs } = model.nodes.find(
          ({ layer }) => layer.op === 'batch-norm' && layer.mean.offset === meanOffset,
        ) as Node
        const nodes = model.nodes.slice(0, inputs[0] + 1)
        const input = tf.tidy(() =>
          forward(splitIntoTensors(model, parameterVector), batch, 'evaluation', undefined, nodes),
        )
        const values = Float32Array.from(await input.data())
        input.dispose()
        return { values }
      },
      dispose() {},
    }),

    prepare: async () => null,

    dispose() {
      partwiseGradient.dispose()
      frozenWeights?.release()
      state?.dispose()
    },
  }
}

const acquireBaseTensors = (base: Base) =>
  acquireBaseWeights(tf.backend(), base, () => {
    const values = unpackBaseWeights(base)
    const copy = base.parameters.map(({ offset, size, shape }) =>
      tf.tensor(values.slice(offset, offset + size), shape),
    )
    return { copy, release: () => tf.dispose(copy) }
  })

/** Returns the output of the last node. */
function runForward(
  model: Model,
  parameters: tf.Tensor[],
  batch: Batch,
  context: Omit<LayerContext, 'parameter'>,
): tf.Tensor {
  const tensorsByName = new Map(
    [...model.parameters, ...(model.base?.parameters ?? [])].map((parameter, i) => [
      parameter.name,
      parameters[i],
    ]),
  )
  const parameter: LayerContext['parameter'] = ({ name }) => tensorsByName.get(name) as tf.Tensor
  const nodeOutputs: tf.Tensor[] = []
  for (const node of model.nodes) {
    const inputTensors =
      node.layer.op === 'input'
        ? [toImageTensor(batch, model)]
        : node.inputs.map((i) => nodeOutputs[i])
    nodeOutputs.push(applyLayer(node, inputTensors, { ...context, parameter }))
  }
  return nodeOutputs[nodeOutputs.length - 1]
}

function toImageTensor(batch: Batch, model: Model): tf.Tensor4D {
  const { images } = batch
  const { imageShape } = model
  return tf.tensor4d(
    images instanceof Float32Array ? images : normalizeImages(images, imageShape),
    [countExamples(model, batch), ...imageShape],
  )
}

/** tfjs may keep the array that it gets, so it must get a copy. */
const copyPart = (vector: Vector, { offset, size }: { offset: number; size: number }) =>
  plainDevice.view(vector.part(offset, size) as Span<Float32Array>).slice()

/** Returns the parameters as tensors. */
const splitIntoTensors = (model: Model, parameterVector: Vector): tf.Tensor[] =>
  model.parameters.map((tensor) => tf.tensor(copyPart(parameterVector, tensor), tensor.shape))

/** Returns logits as [predictions, classes]. */
const flattenPredictions = (logits: tf.Tensor) =>
  logits.reshape([-1, logits.shape[logits.rank - 1]]) as tf.Tensor2D

/** Turns a mean cross-entropy into that with label smoothing. */
function applyLabelSmoothing(loss: tf.Scalar, logits: tf.Tensor2D, smoothing = 0): tf.Scalar {
  if (smoothing === 0) return loss
  return tf.sub(tf.mul(loss, 1 - smoothing), tf.mul(tf.mean(tf.logSoftmax(logits)), smoothing))
}

/** The loss of each prediction: its cross-entropy, or for regression half its squared error. */
function computeLosses(
  { extras }: Model,
  logits: tf.Tensor2D,
  { labels, targets }: Batch,
): tf.Tensor {
  if (extras.regression)
    return tf.mul(0.5, tf.squaredDifference(logits.flatten(), targets?.slice() ?? 0))
  return tf.neg(
    tf.sum(
      tf.mul(
        tf.oneHot(tf.tensor1d(Int32Array.from(labels), 'int32'), logits.shape[1]),
        tf.logSoftmax(logits),
      ),
      1,
    ),
  )
}
