import { z } from 'zod'
import { beta, coefficientField } from '../optimizers/hyperparameters.ts'
import { formatPullFactor, REDUCED_PULL_NOTE } from './pull.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({
  beta,
  mu: coefficientField(
    0.06,
    'How much of the correction is applied (in qg-dsgdm: how much of the old quasi-global momentum is kept)',
  ),
})

/**
 * QG-GUTm: quasi-global momentum with a small dose of global update tracking. p is how fast gossip
 * moved the model. It cancels what the worker's own shard adds to the momentum. The correction c is
 * how the last movement differed from the last gradient.
 *
 * The authors keep the model before gossip, and copies of the neighbors. Here x is the mixed model,
 * at which they take the gradient, so one vector is sent and no copy kept. At a constant rate, both
 * forms give the same models (src/cluster/reference/quasi-global.test.ts).
 *
 * Aketi, Hashemi, Roy: Global update tracking: a decentralized learning algorithm for heterogeneous
 * data (NeurIPS 2023, arXiv 2305.04792).
 */
export const qgGutm: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'qg-gutm',
  title: 'QG-GUTm',
  goodFor: 'Strongly non-IID shards, with gossip after every step',
  source: 'Aketi, Hashemi, Roy (2023), with quasi-global momentum',
  arxiv: '2305.04792',
  reconstructedFrom: 'the authors’ code',
  whatIsSent: 'The model to every neighbor after every step.',
  pseudocode: (_, pull) => `
      v = beta m + g + mu c
      u = x - eta v
      x = mix(u)
      p = ${formatPullFactor(pull)}(u - x) / eta
      m = v + p_before
      c = v - g + p + beta p_before`,
  whenMembersChange: 'Each worker keeps its momentum, and its correction restarts at zero.',
  partners: 'neighbors',
  timeVaryingTopologyNote: REDUCED_PULL_NOTE,
  recipe: { plain: { learningRate: 0.0125, schedule: 'linear' }, rateFactor: 0.5 },
  compressorCount: 0,
  compressible: ['model'],
  hyperparameters,
  // The mean model has a momentum of beta + mu.
  findProblems: ({ beta, mu }) =>
    Number(beta) + Number(mu) < 1
      ? []
      : [
          {
            field: 'algorithm.mu',
            message: `allowed: below ${Number((1 - Number(beta)).toFixed(6))} with a beta of ${beta}, because QG-GUTm diverges unless their sum is below 1`,
          },
        ],
  stepsPerRound: () => 1,
  /**
   * `pull` is the share of gossip's change to the model that the momentum can add on the run's
   * graph (pull.ts).
   */
  create({ beta, mu }, { model: x, memory, pull = 1 }) {
    const m = memory.vector('m')
    const c = memory.vector('c')
    const p = memory.vector('p')
    return {
      model: x,
      async step(context) {
        const eta = context.learningRate
        const g = await context.gradient(x)
        const v = m.scale(beta).add(1, g).add(mu, c)
        x.add(-eta, v)
        c.set(v).add(-1, g).add(beta, p)
        m.add(1, p)
        p.set(x)
        await context.mix({ model: x })
        c.add(1, p.add(-1, x).scale(pull / eta))
      },
      async onRosterChange() {
        c.zero()
        p.zero()
      },
    }
  },
}
