import { z } from 'zod'
import { beta, coefficientField, nesterov } from '../optimizers/hyperparameters.ts'
import { takeMomentumStep } from '../optimizers/sgd.ts'
import { formatStepDirection } from './pseudocode.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({
  beta,
  mu: coefficientField(
    0.9,
    'How much of the old quasi-global momentum is kept at each step (in gut and qg-gutm: how much of the correction is applied)',
  ),
  nesterov,
})

/**
 * Quasi-global momentum: it follows the movement of the mixed model, not the local gradients.
 *
 * Lin et al.: Quasi-global momentum: accelerating decentralized deep learning on heterogeneous data
 * (ICML 2021).
 */
export const qgDsgdm: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'qg-dsgdm',
  title: 'Quasi-global momentum',
  goodFor: 'Momentum on non-IID shards, without sending more',
  source: 'Lin et al. (2021)',
  arxiv: '2102.04761',
  whatIsSent: 'The model to every neighbor after every step.',
  pseudocode: ({ nesterov }) => `
      m = beta h + g
      x' = mix(x - eta ${formatStepDirection('m', nesterov)})
      h = mu h + (1 - mu) (x - x') / eta
      x = x'`,
  partners: 'neighbors',
  timeVaryingTopologyNote:
    'The momentum follows the movement of the mixed model, whichever neighbors it was mixed with.',
  compressorCount: 0,
  hyperparameters,
  stepsPerRound: () => 1,
  create({ beta, mu, nesterov }, { model: x, memory }) {
    const h = memory.vector('h')
    const m = memory.scratch()
    const modelBefore = memory.scratch()
    return {
      model: x,
      async step(context) {
        const eta = context.learningRate
        const g = await context.gradient(x)
        modelBefore.set(x)
        m.set(h).scale(beta).add(1, g)
        takeMomentumStep(x, m, g, eta, beta, nesterov)
        await context.mix({ model: x })
        h.scale(mu)
          .add((1 - mu) / eta, modelBefore)
          .add(-(1 - mu) / eta, x)
      },
      async onRosterChange() {},
    }
  },
}
