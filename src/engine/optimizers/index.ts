/*
 * The local optimizer. Many algorithms only say what workers exchange, and leave open how each of
 * them gets from a gradient to its next model. The run's `optimizer` decides that for all of these
 * algorithms.
 */

import { z } from 'zod'
import type { Memory } from '../base/memory.ts'
import type { Vector } from '../base/vector.ts'
import { listInnerMatrices } from '../models/index.ts'
import type { Group, Model } from '../models/types.ts'
import { adam, adamSchema, adamw, adamwSchema } from './adam.ts'
import { muon, muonSchema, muonSgd, muonSgdSchema } from './muon.ts'
import { createMomentumSgd, momentum, momentumSchema, sgd, sgdSchema } from './sgd.ts'
import type { OptimizerParts } from './types.ts'

export const optimizerSchema = z.discriminatedUnion('id', [
  sgdSchema,
  momentumSchema,
  adamSchema,
  adamwSchema,
  muonSchema,
  muonSgdSchema,
])
export type OptimizerConfig = z.output<typeof optimizerSchema>

export const optimizers = { sgd, momentum, adam, adamw, muon, 'muon-sgd': muonSgd }

/** Returns Muon's settings for an algorithm of which it is a part. */
export const createMuonConfig = (matrixBeta: unknown): OptimizerConfig =>
  optimizerSchema.parse({ id: 'muon', matrixBeta })

/** Returns the weight decay that is added to every gradient: none if the optimizer decouples it. */
export const getGradientDecay = ({ id }: OptimizerConfig, weightDecay: number): number =>
  optimizers[id].decaysModel ? 0 : weightDecay

/**
 * Lists the weight matrices of a model, and its constant tensors (those whose learning rate factor
 * `rate` is 0), for an optimizer. By default it lists the tensors that all workers share, whose
 * group is undefined. Otherwise it lists those of `groups`, with offsets in a vector that begins at
 * `start`.
 */
export function listOptimizerTensors(
  model: Model,
  groups: (Group | undefined)[] = [undefined],
  start = 0,
) {
  const rebase = <Part extends { offset: number }>(part: Part) => ({
    ...part,
    offset: part.offset - start,
  })
  const constants = model.parameters.filter(
    ({ rate, group }) => rate === 0 && groups.includes(group),
  )
  return {
    matrices: groups.flatMap((group) => listInnerMatrices(model, group)).map(rebase),
    constants: constants.map(rebase),
  }
}

export type LocalStepParts = Partial<OptimizerParts> & {
  memory: Memory
  optimizer?: OptimizerConfig
}

/**
 * Creates the function that moves a worker's model x along a gradient g, which it may overwrite.
 * The optimizer's state stays with the worker.
 * @param algorithmMomentum the momentum of the algorithm's own steps, which optimizers other than
 * `sgd` replace; absent: plain SGD
 */
export function createLocalStep(
  {
    optimizer = { id: 'sgd' },
    weightDecay = 0,
    memory,
    matrices = [],
    constants = [],
  }: LocalStepParts,
  algorithmMomentum?: { beta: number; nesterov?: boolean },
) {
  const parts = { memory, weightDecay, matrices, constants }
  const { step, restart } =
    algorithmMomentum && optimizer.id === 'sgd'
      ? createMomentumSgd(algorithmMomentum, memory)
      : optimizers[optimizer.id].create(optimizer as never, parts)
  // Constant tensors have a zero gradient, which is enough for SGD. Other optimizers could still
  // change them, so they are restored after each step.
  const modelBefore = constants.length > 0 && optimizer.id !== 'sgd' ? memory.scratch() : null
  const takeStep = (
    x: Vector,
    g: Vector,
    { learningRate, isIdle }: { learningRate: number; isIdle?: boolean },
  ) => {
    // An idle worker gets a zero gradient, which must not enter the optimizer's moving averages.
    if (isIdle) return
    modelBefore?.set(x)
    step(x, g, learningRate)
    if (modelBefore)
      for (const { offset, size } of constants)
        x.part(offset, size).set(modelBefore.part(offset, size))
  }
  return Object.assign(takeStep, { restart })
}
