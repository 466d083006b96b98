import { z } from 'zod'
import { beta, localSteps, s } from '../optimizers/hyperparameters.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({
  beta,
  s,
  localSteps,
  mixMomentum: z
    .boolean()
    .default(false)
    .describe('Gossip the momentum as well as the model (twice the bytes)'),
})

/**
 * D-SUM: K local steps of stochastic unified momentum, then gossip averaging of the model. With s =
 * 0 the momentum is heavy ball, and with s = 1 Nesterov.
 *
 * Du, Cheng, Ni: A unified momentum-based paradigm (AIJ 332, 2024), with the one-buffer form of SUM
 * (Yan et al. 2018).
 */
export const dSum: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'd-sum',
  title: 'D-SUM',
  goodFor: 'A good start: momentum, and few messages',
  source: 'Du, Cheng, Ni (2024), D-SUM',
  arxiv: '2303.00179',
  reconstructedFrom:
    'a third party’s summary of the paper and the serial method that it generalizes (Yan et al. 2018)',
  whatIsSent: 'The model to every neighbor every K steps; with “mix momentum” also the momentum.',
  // The pseudocode that the dashboard shows. A test runs it against `create`.
  pseudocode: ({ mixMomentum }) => `
      m = beta m + g
      x = x - eta (s g + (1 - s (1 - beta)) m)
      every K steps:  x = mix(x)${mixMomentum ? ', m = mix(m)' : ''}`,
  partners: 'neighbors',
  timeVaryingTopologyNote: 'The mean model follows SUM on the mean gradient, as on a fixed graph.',
  staleVectorsNote:
    'Gossip no longer keeps the mean model exactly: stale vectors pull it back slightly, less so as the learning rate falls.',
  // It compresses nothing itself, but a run may compress these vectors for it.
  compressorCount: 0,
  compressible: ['model', 'momentum'],
  hyperparameters,
  stepsPerRound: ({ localSteps }) => localSteps,
  create({ beta, s, localSteps, mixMomentum }, { model: x, memory }) {
    const m = memory.vector('m')
    return {
      model: x,
      async step(context) {
        const eta = context.learningRate
        const g = await context.gradient(x)
        m.scale(beta).add(1, g)
        x.add(-eta * s, g).add(-eta * (1 - s * (1 - beta)), m)
        if ((context.step + 1) % localSteps === 0)
          await context.mix(mixMomentum ? { model: x, momentum: m } : { model: x })
      },
      async onRosterChange() {},
    }
  },
}
