import { z } from 'zod'
import { createLocalStep } from '../optimizers/index.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({})

/**
 * D-PSGD, adapt then combine: a plain SGD step, then gossip of the model, every step.
 *
 * Lian et al.: Can decentralized algorithms outperform centralized algorithms? (NeurIPS 2017).
 */
export const dPsgd: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'd-psgd',
  title: 'D-PSGD',
  goodFor: 'The simplest gossip, as a baseline',
  source: 'Lian et al. (2017)',
  arxiv: '1705.09056',
  whatIsSent: 'The model to every neighbor after every step.',
  pseudocode: () => `
      x = x - eta g
      x = mix(x)`,
  partners: 'neighbors',
  timeVaryingTopologyNote: 'The mean model follows SGD on the mean gradient, as on a fixed graph.',
  staleVectorsNote:
    'Gossip no longer keeps the mean model exactly: stale vectors pull it back slightly, less so as the learning rate falls.',
  takesOptimizer: true,
  lacksMomentum: true,
  compressorCount: 0,
  compressible: ['model'],
  hyperparameters,
  stepsPerRound: () => 1,
  create(_hyperparameters, parts) {
    const { model: x } = parts
    const takeStep = createLocalStep(parts)
    return {
      model: x,
      async step(context) {
        takeStep(x, await context.gradient(x), context)
        await context.mix({ model: x })
      },
      async onRosterChange() {},
    }
  },
}
