import { z } from 'zod'
import { localSteps } from '../optimizers/hyperparameters.ts'
import { createLocalStep } from '../optimizers/index.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({
  proximalMu: z
    .number()
    .min(0)
    .max(100)
    .default(0.1)
    .describe('How strongly local steps are pulled back to the last common model; 0 is FedAvg'),
  localSteps,
})

/**
 * FedProx: local steps that stay near the last common model, then exact averaging.
 *
 * The paper lets each worker minimize f_i(x) + mu / 2 |x - x_start|^2 only roughly; here, K
 * gradient steps do that.
 *
 * Li et al.: Federated optimization in heterogeneous networks (MLSys 2020), Algorithm 2.
 */
export const fedprox: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'fedprox',
  title: 'FedProx',
  goodFor: 'FedAvg whose workers stay near the common model',
  source: 'Li et al. (2020), Algorithm 2',
  arxiv: '1812.06127',
  whatIsSent: 'The model to every other worker every K steps.',
  pseudocode: () => `
      g = g + proximalMu (x - x_start)
      x = x - eta g
      every K steps:  x = average(x)`,
  partners: 'everybody',
  takesOptimizer: true,
  weighsByImages: true,
  samplesWorkers: true,
  lacksMomentum: true,
  compressorCount: 0,
  compressible: ['model'],
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create({ proximalMu, localSteps }, parts) {
    const { model: x, memory } = parts
    const takeStep = createLocalStep(parts)
    const modelAtRoundStart = memory.scratch().set(x)
    return {
      model: x,
      async step(context) {
        const g = await context.gradient(x)
        takeStep(x, g.add(proximalMu, x).add(-proximalMu, modelAtRoundStart), context)
        if ((context.step + 1) % localSteps !== 0) return
        await context.average({ model: x })
        modelAtRoundStart.set(x)
      },
      async onRosterChange(context) {
        await context.average({ model: x })
        modelAtRoundStart.set(x)
      },
    }
  },
}
