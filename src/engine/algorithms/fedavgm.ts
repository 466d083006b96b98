import { z } from 'zod'
import { localStep } from '../optimizers/index.ts'
import { localSteps, outerLr } from './hyperparameters.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({
  outerBeta: z.number().min(0).lt(1).default(0.9).describe('Momentum coefficient of the outer step; 0 is FedAvg'),
  serverLr: outerLr(1),
  localSteps,
})

/**
 * FedAvgM: FedAvg whose mean step is accelerated by a momentum on the server.
 *
 * Hsu, Qi, Brown: Measuring the effects of non-identical data distribution for federated visual classification (2019, arXiv 1909.06335).
 */
export const fedavgm: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'fedavgm',
  title: 'FedAvgM',
  goodFor: 'FedAvg with momentum from average to average',
  source: 'Hsu, Qi, Brown (2019)',
  arxiv: '1909.06335',
  whatIsSent: 'The model to every other worker every K steps.',
  bytesPerStep: '4D (N-1) / K',
  box: () => `
      x = x - eta g
      every K steps:
        u = outerBeta u + x_start - average(x)
        x = x_start - serverLr u`,
  partners: 'everybody',
  takesOptimizer: true,
  weighsByImages: true,
  samplesWorkers: true,
  compressors: 0,
  compressible: ['model'],
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create({ outerBeta, serverLr, localSteps }, parts) {
    const { model: x, memory } = parts
    const takeStep = localStep(parts)
    const u = memory.vector('u')
    const start = memory.scratch().set(x)
    return {
      model: x,
      async step(context) {
        await takeStep(x, await context.gradient(x), context)
        if ((context.step + 1) % localSteps !== 0) return
        await context.average({ model: x })
        u.scale(outerBeta).add(1, start).add(-1, x)
        x.set(start).add(-serverLr, u)
        start.set(x)
      },
      async onRosterChange(context) {
        await context.makeCommon({ model: x, momentum: u })
        start.set(x)
      },
    }
  },
}
