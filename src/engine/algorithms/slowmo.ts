import { z } from 'zod'
import { beta, coefficientField, localSteps } from '../optimizers/hyperparameters.ts'
import { createWithOuterStep } from './outer-step.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({
  beta,
  slowBeta: coefficientField(0.5, 'Momentum coefficient of the slow step'),
  slowLr: z
    .number()
    .positive()
    .max(10)
    .default(1)
    .describe('Learning rate of the slow step; 1 with slowBeta 0 is plain averaging'),
  localSteps,
})

/**
 * SlowMo: local momentum steps, then one slow momentum step on the global average.
 *
 * The local momentum m is never sent. Wang et al.: SlowMo (ICLR 2020).
 */
export const slowmo: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'slowmo',
  title: 'SlowMo',
  goodFor: 'Few averages, with a second momentum over them',
  source: 'Wang et al. (2020)',
  arxiv: '1910.00643',
  whatIsSent: 'The model to every other worker every K steps.',
  pseudocode: () => `
      m = beta m + g
      x = x - eta m
      every K steps:
        u = slowBeta u + (x_start - average(x)) / eta
        x = x_start - slowLr eta u`,
  partners: 'everybody',
  takesOptimizer: true,
  compressorCount: 0,
  compressible: ['model'],
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create({ slowBeta, slowLr, ...localStepSettings }, parts) {
    const u = parts.memory.vector('u')
    // The callback is the slow step. It is called at the end of a round, when x is the workers'
    // average.
    return createWithOuterStep(
      localStepSettings,
      parts,
      { momentum: u },
      (x, modelAtRoundStart, eta) => {
        u.scale(slowBeta)
          .add(1 / eta, modelAtRoundStart)
          .add(-1 / eta, x)
        x.set(modelAtRoundStart).add(-slowLr * eta, u)
      },
    )
  },
}
