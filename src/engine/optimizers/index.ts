/*
 * The local optimizer. Many algorithms only say what workers exchange, and leave open how each of
 * them gets from a gradient to its next model. The run's `optimizer` decides that for all of these
 * algorithms.
 */

import { z } from 'zod'
import type { Memory } from '../base/memory.ts'
import type { Vector } from '../base/vector.ts'
import { innerMatrices } from '../models/index.ts'
import type { Group, Model } from '../models/types.ts'
import { adam, adamSchema, adamw, adamwSchema } from './adam.ts'
import { muon, muonSchema, muonSgd, muonSgdSchema } from './muon.ts'
import { momentum, momentumSchema, momentumSgd, sgd, sgdSchema } from './sgd.ts'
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

/** The weight decay that is part of every gradient. */
export const decayOfGradients = ({ id }: OptimizerConfig, weightDecay: number): number =>
  optimizers[id].decaysModel ? 0 : weightDecay

/**
 * What an optimizer must know of a model's tensors: by default of the shared ones, otherwise of
 * these groups, in a vector that begins at `start`.
 */
export function tensorsFor(
  model: Model,
  run: { skipsConstants: boolean; orthogonalizesInFloat32: boolean },
  groups: (Group | undefined)[] = [undefined],
  start = 0,
) {
  const moved = <Part extends { offset: number }>(part: Part) => ({
    ...part,
    offset: part.offset - start,
  })
  const constants = model.parameters.filter(
    ({ rate, group }) => rate === 0 && groups.includes(group) && run.skipsConstants,
  )
  return {
    matrices: groups.flatMap((group) => innerMatrices(model, group)).map(moved),
    constants: constants.map(moved),
    inFloat32: run.orthogonalizesInFloat32,
  }
}

export type LocalStepParts = Partial<OptimizerParts> & {
  memory: Memory
  optimizer?: OptimizerConfig
}

/**
 * Returns the function that moves a worker's model x along a gradient g, which it may overwrite.
 * What it remembers stays with the worker.
 * @param own the momentum of the algorithm's own steps, which other optimizers than `sgd` replace;
 * absent: plain SGD
 */
export function localStep(
  {
    optimizer = { id: 'sgd' },
    weightDecay = 0,
    memory,
    matrices = [],
    constants = [],
    inFloat32,
  }: LocalStepParts,
  own?: { beta: number; nesterov?: boolean },
) {
  const parts = { memory, weightDecay, matrices, constants, inFloat32 }
  const { step, restart } =
    own && optimizer.id === 'sgd'
      ? momentumSgd(own, memory)
      : optimizers[optimizer.id].create(optimizer as never, parts)
  // Their gradient is zero, which is enough for SGD.
  const kept = constants.length > 0 && optimizer.id !== 'sgd' ? memory.scratch() : null
  const take = async (
    x: Vector,
    g: Vector,
    { learningRate, isIdle }: { learningRate: number; isIdle?: boolean },
  ) => {
    // The zeros that a resting worker gets are no gradient, and must not count in its means.
    if (isIdle) return
    kept?.set(x)
    await step(x, g, learningRate)
    if (kept) for (const { offset, size } of constants) x.setPart(offset, kept, offset, size)
  }
  return Object.assign(take, { restart })
}
