/*
 * Muon (Jordan et al. 2024) orthogonalizes Nesterov's momentum of each weight matrix. Its two forms
 * differ in the length of these steps, and in the optimizer of all other weights.
 */

import { z } from 'zod'
import type { Matrix } from '../base/device.ts'
import type { Vector } from '../base/vector.ts'
import { line } from '../rules/notation.ts'
import { adam, adamFields, adamw } from './adam.ts'
import { createOrthogonalStep, normalize } from './orthogonal.ts'
import { createMomentumSgd, momentum, momentumField } from './sgd.ts'
import type { Optimizer, OptimizerDefinition, OptimizerParts } from './types.ts'

const matrixBetaField = (defaultValue: number) =>
  momentumField(
    defaultValue,
    'Momentum of weights that are matrices, whose steps Muon makes orthogonal',
  )

export const muonSchema = z.strictObject({
  id: z.literal('muon'),
  matrixBeta: matrixBetaField(0.95),
  ...adamFields,
})
export const muonSgdSchema = z.strictObject({
  id: z.literal('muon-sgd'),
  matrixBeta: matrixBetaField(0.6),
  matrixRate: z
    .number()
    .positive()
    .max(100)
    .default(0.2)
    .describe('Learning rate of matrices, as a multiple of that of the other weights'),
  beta1: momentumField(0.85),
})

/**
 * What distinguishes the two forms. Muon itself only updates the inner matrices: those of all
 * convolutions and dense layers but the last.
 */
interface MuonForm {
  otherWeightsOptimizer: Optimizer
  /** The number of Newton-Schulz iterations of an orthogonalization. */
  iterations: number
  /**
   * The weight decay that the gradients contain. It is subtracted first, since orthogonalization
   * would make it as large as the gradient of the loss.
   */
  decayInGradient?: number
  /** The length of a matrix's orthogonal step, for a learning rate of 1. */
  getStepScale(matrix: Matrix): number
  /** Changes the matrices of x before their step. */
  prepareMatrices?(x: Vector): void
}

function createMuon(
  beta: number,
  { memory, matrices }: OptimizerParts,
  { otherWeightsOptimizer, iterations, decayInGradient, getStepScale, prepareMatrices }: MuonForm,
): Optimizer {
  const matrixMomentum = memory.vector('momentum of matrices')
  const direction = memory.scratch()
  const takeOrthogonalStep = createOrthogonalStep(memory.space, matrices, iterations, getStepScale)
  return {
    step(x, g, eta) {
      direction.set(g)
      if (decayInGradient) direction.add(-decayInGradient, x)
      matrixMomentum.scale(beta).add(1, direction)
      direction.add(beta, matrixMomentum)
      // The matrices get a zero gradient, so that the other optimizer only applies its weight decay
      // to them.
      for (const { offset, rows, columns } of matrices) g.part(offset, rows * columns).zero()
      otherWeightsOptimizer.step(x, g, eta)
      prepareMatrices?.(x)
      takeOrthogonalStep(x, -eta, direction)
    },
    restart() {
      matrixMomentum.zero()
      otherWeightsOptimizer.restart()
    },
  }
}

/**
 * Muon with AdamW for the other weights. Its steps are about as long as AdamW's, so that both work
 * with the same learning rate and weight decay (Liu et al., arXiv 2502.16982).
 */
export const muon: OptimizerDefinition<typeof muonSchema> = {
  family: 'muon',
  isAdaptive: true,
  decaysModel: true,
  lines: [
    adamw.lines[0],
    line`b_i \leftarrow \matrixBeta\, b_i + g_i`,
    line`x_i \leftarrow x_i - \learningRate\, \tfrac{1}{5} \sqrt{\max(\text{rows}, \text{columns})}\, \text{orthogonal}(g_i + \matrixBeta\, b_i) \quad (\text{matrices})`,
    ...adam.lines,
  ],
  create: (config, parts) =>
    createMuon(config.matrixBeta, parts, {
      otherWeightsOptimizer: adamw.create(config, parts),
      iterations: 5,
      getStepScale: ({ rows, columns }) => 0.2 * Math.sqrt(Math.max(rows, columns)),
    }),
}

/**
 * Muon as in Keller Jordan's CIFAR-10 speed run (airbench), for short runs of networks with
 * normalization. Each matrix is rescaled to a fixed norm, so only the learning rate decides by
 * which angle a step turns it.
 */
export const muonSgd: OptimizerDefinition<typeof muonSgdSchema> = {
  family: 'muon-sgd',
  lines: [
    line`b_i \leftarrow \matrixBeta\, b_i + g_i - \weightDecay\, x_i`,
    line`x_i \leftarrow \sqrt{\text{columns}}\, \frac{x_i}{\lVert x_i \rVert} - \learningRate\, \matrixRate\, \text{orthogonal}(g_i - \weightDecay\, x_i + \matrixBeta\, b_i) \quad (\text{matrices})`,
    momentum.lines[0],
    line`x_i \leftarrow x_i - \learningRate\, (g_i + \firstBeta\, m_i) \quad (\text{other weights})`,
  ],
  create: ({ matrixBeta, matrixRate, beta1 }, parts) =>
    createMuon(matrixBeta, parts, {
      otherWeightsOptimizer: createMomentumSgd({ beta: beta1, nesterov: true }, parts.memory),
      iterations: 3,
      decayInGradient: parts.weightDecay,
      getStepScale: () => matrixRate,
      prepareMatrices: (x) => normalize(x, parts.matrices, ({ columns }) => Math.sqrt(columns)),
    }),
}
