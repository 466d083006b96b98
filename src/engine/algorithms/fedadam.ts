/*
 * The adaptive federated optimizers. Workers take local steps, and then average their updates. The
 * outer step that follows has its own step size for each parameter, as in Adam.
 */

import { z } from 'zod'
import type { Formula } from '../base/formula.ts'
import { addRatio, addSquare } from '../optimizers/adam.ts'
import {
  coefficientField,
  localSteps,
  positiveFractionField,
} from '../optimizers/hyperparameters.ts'
import { exchange, gradientStep, line, meanOverWorkers } from '../rules/notation.ts'
import type { Equation } from '../rules/typeset.ts'
import { createWithOuterStep } from './outer-step.ts'
import type { AlgorithmDefinition, AlgorithmParts } from './types.ts'

const hyperparameters = z.object({
  serverLr: z
    .number()
    .positive()
    .max(10)
    .default(0.02)
    .describe('Learning rate of the outer step: about how far each parameter moves in a round'),
  outerBeta: coefficientField(0.9, 'Momentum coefficient of the outer step'),
  squareBeta: coefficientField(0.99, 'How much of the old mean square is kept in each round'),
  tau: positiveFractionField(1e-3, 'Added to the root mean square: larger values adapt less'),
  localSteps,
})

/** The new mean square of a parameter, from the old one, its step, squareBeta and 1 - squareBeta. */
type MeanSquareUpdate = Formula

/**
 * FedAdam: each parameter's mean step is divided by the root mean square of its steps so far.
 *
 * The mean square v starts at tau^2, the least that the paper allows.
 *
 * Reddi et al.: Adaptive federated optimization (ICLR 2021), Algorithm 2.
 */
export const fedadam: AlgorithmDefinition<typeof hyperparameters.shape> = defineAdaptiveAlgorithm(
  'FedAdam',
  'FedAvg with its own step length for each parameter',
  addSquare,
  'v = squareBeta v + (1 - squareBeta) d^2',
  line`v \leftarrow \squareBeta\, v + (1 - \squareBeta)\, d^2`,
)

/**
 * Defines an algorithm with adaptive outer steps. The variants differ only in how they update the
 * mean square, which is given as code, as pseudocode and as TeX.
 */
export function defineAdaptiveAlgorithm(
  title: string,
  goodFor: string,
  updateMeanSquare: MeanSquareUpdate,
  meanSquarePseudocode: string,
  meanSquareLine: Equation,
): AlgorithmDefinition<typeof hyperparameters.shape> {
  return {
    id: title.toLowerCase(),
    title,
    goodFor,
    source: 'Reddi et al. (2021), Algorithm 2',
    arxiv: '2003.00295',
    whatIsSent: 'The model to every other worker every K steps.',
    pseudocode: () => `
      x = x - eta g
      every K steps:
        d = average(x) - x_start
        u = outerBeta u + (1 - outerBeta) d
        ${meanSquarePseudocode}
        x = x_start + serverLr u / (sqrt(v) + tau)`,
    transfers: ({ localSteps }) => [
      { method: 'average', period: Number(localSteps), vectors: ['model'], messages: 0 },
    ],
    equations: () => ({
      point: 'x_i',
      step: [gradientStep],
      round: [
        exchange`d \leftarrow ${meanOverWorkers`x_j`} - x^{\text{start}}`,
        line`u \leftarrow \outerBeta\, u + (1 - \outerBeta)\, d`,
        meanSquareLine,
        line`x_i \leftarrow x^{\text{start}} + \serverLr\, u / (\sqrt{v} + \tau)`,
      ],
    }),
    partners: 'everybody',
    takesOptimizer: true,
    weighsByImages: true,
    samplesWorkers: true,
    compressorCount: 0,
    compressible: ['model'],
    hyperparameters,
    stepsPerRound: ({ localSteps }) => localSteps,
    create: (settings, parts) => createAdaptiveAlgorithm(settings, parts, updateMeanSquare),
  }
}

function createAdaptiveAlgorithm(
  { serverLr, outerBeta, squareBeta, tau, localSteps }: z.output<typeof hyperparameters>,
  parts: AlgorithmParts,
  updateMeanSquare: MeanSquareUpdate,
): ReturnType<AlgorithmDefinition['create']> {
  const initialSquares = parts.memory.space.zeros()
  initialSquares.write(new Float32Array(initialSquares.size).fill(tau * tau))
  const [v, u] = [parts.memory.vector('v', initialSquares), parts.memory.vector('u')]
  initialSquares.dispose()
  return createWithOuterStep({ localSteps }, parts, { momentum: u, tracker: v }, (x, start) => {
    const d = x.add(-1, start)
    u.scale(outerBeta).add(1 - outerBeta, d)
    v.assign(updateMeanSquare, v, d, squareBeta, 1 - squareBeta)
    x.assign(addRatio, start, serverLr, u, v, tau)
  })
}
