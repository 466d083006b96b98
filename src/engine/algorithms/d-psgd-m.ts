import { z } from 'zod'
import { beta, nesterov } from '../optimizers/hyperparameters.ts'
import { takeMomentumStep } from '../optimizers/sgd.ts'
import { formatStepDirection } from './pseudocode.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ beta, nesterov })

/**
 * D-PSGD with local momentum: a momentum step, then gossip of the model, every step.
 *
 * Lin et al.: Quasi-global momentum (ICML 2021), where it is the baseline, called DSGDm and
 * DSGDm-N.
 */
export const dPsgdM: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'd-psgd-m',
  title: 'D-PSGD with momentum',
  goodFor: 'Gossip with momentum, if the shards are nearly IID',
  source: 'Lin et al. (2021), DSGDm and DSGDm-N',
  arxiv: '2102.04761',
  whatIsSent: 'The model to every neighbor after every step; the momentum stays.',
  pseudocode: ({ nesterov }) => `
      m = beta m + g
      x = x - eta ${formatStepDirection('m', nesterov)}
      x = mix(x)`,
  partners: 'neighbors',
  timeVaryingTopologyNote:
    'The mean model follows momentum SGD on the mean gradient, as on a fixed graph.',
  staleVectorsNote:
    'Gossip no longer keeps the mean model exactly: stale vectors pull it back slightly, less so as the learning rate falls.',
  compressorCount: 0,
  hyperparameters,
  stepsPerRound: () => 1,
  create({ beta, nesterov }, { model: x, memory }) {
    const m = memory.vector('m')
    return {
      model: x,
      async step(context) {
        const g = await context.gradient(x)
        m.scale(beta).add(1, g)
        takeMomentumStep(x, m, g, context.learningRate, beta, nesterov)
        await context.mix({ model: x })
      },
      async onRosterChange() {},
    }
  },
}
