import { z } from 'zod'
import { localSteps } from '../optimizers/hyperparameters.ts'
import { createLocalStep } from '../optimizers/index.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ localSteps })

/**
 * FedAvg, with full participation also called local SGD: K local steps, then exact averaging over
 * those that take part.
 *
 * McMahan et al.: Communication-efficient learning of deep networks from decentralized data
 * (AISTATS 2017).
 */
export const fedavg: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'fedavg',
  title: 'FedAvg (local SGD)',
  goodFor: 'The classic of federated learning, as a baseline',
  source: 'McMahan et al. (2017)',
  arxiv: '1602.05629',
  whatIsSent: 'The model to every other worker every K steps.',
  pseudocode: () => `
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
  create({ localSteps }, parts) {
    const { model: x } = parts
    const takeStep = createLocalStep(parts)
    return {
      model: x,
      async step(context) {
        takeStep(x, await context.gradient(x), context)
        if ((context.step + 1) % localSteps === 0) await context.average({ model: x })
      },
      async onRosterChange() {},
    }
  },
}
