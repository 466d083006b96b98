import { z } from 'zod'
import { localStep } from '../optimizers/index.ts'
import { beta, localSteps } from './hyperparameters.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({
  beta,
  slowBeta: z.number().min(0).lt(1).default(0.5).describe('Momentum coefficient of the slow step'),
  slowLr: z.number().positive().max(10).default(1).describe('Learning rate of the slow step; 1 with slowBeta 0 is plain averaging'),
  localSteps,
})

/**
 * SlowMo: local momentum steps, then one slow momentum step on the global average.
 *
 * m stays with its worker. Wang et al.: SlowMo (ICLR 2020).
 */
export const slowmo: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'slowmo',
  title: 'SlowMo',
  goodFor: 'Few averages, with a second momentum over them',
  source: 'Wang et al. (2020)',
  arxiv: '1910.00643',
  whatIsSent: 'The model to every other worker every K steps.',
  bytesPerStep: '4D (N-1) / K',
  box: () => `
      m = beta m + g
      x = x - eta m
      every K steps:
        u = slowBeta u + (x_start - average(x)) / eta
        x = x_start - slowLr eta u`,
  partners: 'everybody',
  takesOptimizer: true,
  compressors: 0,
  compressible: ['model'],
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create({ beta, slowBeta, slowLr, localSteps }, parts) {
    const { model: x, memory } = parts
    const takeStep = localStep(parts, { beta })
    const u = memory.vector('u')
    const start = memory.scratch().set(x)
    return {
      model: x,
      async step(context) {
        const eta = context.learningRate
        await takeStep(x, await context.gradient(x), context)
        if ((context.step + 1) % localSteps !== 0) return
        await context.average({ model: x })
        u.scale(slowBeta)
          .add(1 / eta, start)
          .add(-1 / eta, x)
        x.set(start).add(-slowLr * eta, u)
        start.set(x)
      },
      async onRosterChange(context) {
        await context.makeCommon({ model: x, momentum: u })
        start.set(x)
      },
    }
  },
}
