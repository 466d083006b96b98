import { z } from 'zod'
import { beta, option } from '../optimizers/hyperparameters.ts'
import { takeMomentumStep } from '../optimizers/sgd.ts'
import { formatStepDirection } from './pseudocode.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ beta, option })

/**
 * Momentum SGD with decentralized communication: a local momentum step, then gossip of momentum and
 * model, at every step.
 *
 * Yu, Jin, Yang: On the linear speedup analysis of communication efficient momentum SGD (ICML
 * 2019), Algorithm 2.
 */
export const gossipMsgd: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'gossip-msgd',
  title: 'Gossip momentum SGD',
  goodFor: 'Keeping neighbors’ models and momenta close',
  source: 'Yu, Jin, Yang (2019), Algorithm 2',
  arxiv: '1905.03817',
  whatIsSent: 'The model and the momentum to every neighbor after every step.',
  pseudocode: ({ option }) => `
      u = beta u + g
      x = x - eta ${formatStepDirection('u', option === 'nesterov')}
      u = mix(u), x = mix(x)`,
  partners: 'neighbors',
  timeVaryingTopologyNote:
    'The mean model follows momentum SGD on the mean gradient, as on a fixed graph.',
  staleVectorsNote:
    'Late models and momenta pull their means back slightly, less so as the learning rate falls.',
  compressorCount: 0,
  hyperparameters,
  stepsPerRound: () => 1,
  create({ beta, option }, { model: x, memory }) {
    const u = memory.vector('u')
    return {
      model: x,
      async step(context) {
        const eta = context.learningRate
        const g = await context.gradient(x)
        u.scale(beta).add(1, g)
        takeMomentumStep(x, u, g, eta, beta, option === 'nesterov')
        await context.mix({ model: x, momentum: u })
      },
      async onRosterChange() {},
    }
  },
}
