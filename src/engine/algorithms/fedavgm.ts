import { z } from 'zod'
import { coefficientField, localSteps, outerLr } from '../optimizers/hyperparameters.ts'
import { createWithOuterStep } from './outer-step.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({
  outerBeta: coefficientField(0.9, 'Momentum coefficient of the outer step; 0 is FedAvg'),
  serverLr: outerLr(1),
  localSteps,
})

/**
 * FedAvgM: FedAvg whose mean step is accelerated by a momentum on the server.
 *
 * Hsu, Qi, Brown: Measuring the effects of non-identical data distribution for federated visual
 * classification (2019, arXiv 1909.06335).
 */
export const fedavgm: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'fedavgm',
  title: 'FedAvgM',
  goodFor: 'FedAvg with momentum from average to average',
  source: 'Hsu, Qi, Brown (2019)',
  arxiv: '1909.06335',
  whatIsSent: 'The model to every other worker every K steps.',
  pseudocode: () => `
      x = x - eta g
      every K steps:
        u = outerBeta u + x_start - average(x)
        x = x_start - serverLr u`,
  partners: 'everybody',
  takesOptimizer: true,
  weighsByImages: true,
  samplesWorkers: true,
  compressorCount: 0,
  compressible: ['model'],
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create({ outerBeta, serverLr, ...localStepSettings }, parts) {
    const u = parts.memory.vector('u')
    return createWithOuterStep(localStepSettings, parts, { momentum: u }, (x, start) => {
      u.scale(outerBeta).add(1, start).add(-1, x)
      x.set(start).add(-serverLr, u)
    })
  },
}
