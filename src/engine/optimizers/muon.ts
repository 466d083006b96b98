/*
 * Muon (Jordan et al. 2024) orthogonalizes Nesterov's momentum of each weight matrix. Its two forms
 * differ in the length of these steps, and in the optimizer of all other weights.
 */

import { z } from 'zod'
import { orthogonalize } from '../base/orthogonal.ts'
import { lengthOf } from '../base/sums.ts'
import type { Matrix, Vector } from '../base/vector.ts'
import { line } from '../rules/notation.ts'
import { adam, adamFields, adamw } from './adam.ts'
import { momentum, momentumField, momentumSgd } from './sgd.ts'
import type { Optimizer, OptimizerDefinition, OptimizerParts } from './types.ts'

const matrixBetaField = (usual: number) =>
  momentumField(usual, 'Momentum of weights that are matrices, whose steps Muon makes orthogonal')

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

/** Muon as the documents show it. */
export const MUON_BOX = `b = matrixBeta b + g
x = x - eta 0.2 sqrt(max(rows, columns)) orthogonal(g + matrixBeta b)`

export const MUON_SGD_BOX = `b = matrixBeta b + g
x = sqrt(columns) x / |x| - eta matrixRate orthogonal(g + matrixBeta b)`

interface MuonForm {
  others: Optimizer
  iterations: number
  /**
   * the weight decay that gradients contain. It is taken out: made orthogonal, it would count as
   * much as what there is to learn
   */
  decayInGradient?: number
  factorOf(matrix: Matrix, eta: number): number
  /** Moves the matrices of x along their orthogonal steps. */
  move(x: Vector, steps: Vector, eta: number): unknown
}

function muonOf(
  beta: number,
  { memory, matrices, inFloat32 }: OptimizerParts,
  { others, iterations, decayInGradient, factorOf, move }: MuonForm,
): Optimizer {
  const b = memory.vector('momentum of matrices')
  const ahead = memory.scratch()
  return {
    async step(x, g, eta) {
      ahead.set(g)
      if (decayInGradient) ahead.add(-decayInGradient, x)
      ahead.add(beta, b.scale(beta).add(1, ahead))
      if (ahead.gpu)
        ahead.gpu.orthogonalize(matrices, (matrix) => factorOf(matrix, eta), iterations)
      else if (inFloat32 && memory.space.orthogonalize)
        memory.space.orthogonalize(ahead, matrices, (matrix) => factorOf(matrix, eta), iterations)
      else {
        const values = await ahead.read()
        const steps = new Float32Array(values.length)
        for (const matrix of matrices) {
          const { offset, rows, columns } = matrix
          steps.set(values.subarray(offset, offset + rows * columns), offset)
          orthogonalize(steps, matrix, factorOf(matrix, eta), { ...memory.space, iterations })
        }
        ahead.write(steps)
      }
      // Without a gradient, the other optimizer only decays them.
      for (const { offset, rows, columns } of matrices) g.scalePart(0, offset, rows * columns)
      await others.step(x, g, eta)
      await move(x, ahead, eta)
    },
    restart() {
      b.zero()
      others.restart()
    },
  }
}

/**
 * Steps are about as long as AdamW's, so that both go with the same learning rate and weight decay
 * (Liu et al., arXiv 2502.16982).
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
    muonOf(config.matrixBeta, parts, {
      others: adamw.create(config, parts),
      iterations: 5,
      factorOf: ({ rows, columns }) => 0.2 * Math.sqrt(Math.max(rows, columns)),
      move: (x, steps, eta) => x.add(-eta, steps),
    }),
}

/**
 * As in K. Jordan's airbench, for short runs of networks that normalize: matrices keep one norm, so
 * only the learning rate decides by which angle a step turns them.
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
    muonOf(matrixBeta, parts, {
      others: momentumSgd({ beta: beta1, nesterov: true }, parts.memory),
      iterations: 3,
      decayInGradient: parts.weightDecay,
      factorOf: (_, eta) => eta * matrixRate,
      async move(x, along) {
        x.gpu?.normalize(parts.matrices, ({ columns }) => Math.sqrt(columns))
        if (x.gpu) return x.add(-1, along)
        const [steps, weights] = [await along.read(), await x.read()]
        for (const { offset, rows, columns } of parts.matrices) {
          const end = offset + rows * columns
          const factor = Math.sqrt(columns) / (lengthOf(weights.subarray(offset, end)) || 1)
          for (let k = offset; k < end; k++) weights[k] = factor * weights[k] - steps[k]
        }
        return x.write(weights)
      },
    }),
}
