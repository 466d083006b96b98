import { z } from 'zod'
import { beta } from '../optimizers/hyperparameters.ts'
import { exchange, line, meanOverWorkers } from '../rules/notation.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({
  beta,
  masking: z
    .boolean()
    .default(true)
    .describe('Momentum factor masking: reset the momentum of the entries just sent'),
})

/**
 * Deep gradient compression: each worker adds up its momentum u in v, until it is sent.
 *
 * Lin et al.: Deep gradient compression (ICLR 2018), without warm-up and clipping.
 */
export const dgc: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'dgc',
  title: 'DGC',
  goodFor: 'Slow links, with a momentum for each worker',
  source: 'Lin et al. (2018)',
  arxiv: '1712.01887',
  whatIsSent:
    'The compressed sum of the local momenta since each entry was last sent, after every step.',
  pseudocode: ({ masking }) => `
      u = beta u + g
      v = v + u
      x = x - eta average(C(v))
      v = 0 at the sent positions${masking ? ', and u = 0 there too' : ''}`,
  transfers: () => [{ method: 'average', period: 1, vectors: [], messages: 1 }],
  equations: ({ masking }) => ({
    point: 'w',
    step: [
      line`u_i \leftarrow \beta\, u_i + g_i`,
      line`v_i \leftarrow v_i + u_i`,
      exchange`w \leftarrow w - \learningRate\, ${meanOverWorkers`C(v_j)`}`,
      line`v_i \leftarrow v_i - C(v_i)`,
      ...(masking ? [line`u_i \leftarrow 0 \text{ at the entries just sent}`] : []),
    ],
  }),
  commonModel: true,
  partners: 'everybody',
  sendsOnlySums: true,
  compressorCount: 1,
  hyperparameters,
  stepsPerRound: () => 1,
  create({ beta, masking }, { model: x, memory, compressor }) {
    const u = memory.vector('u')
    const v = memory.vector('v')
    return {
      model: x,
      async step(context) {
        u.scale(beta).add(1, await context.gradient(x))
        v.add(1, u)
        const sentMessage = await compressor.compress(v, context.step)
        const meanMessage = await context.averageMessage(sentMessage)
        v.addMessage(-1, sentMessage)
        if (masking) u.zeroAt(sentMessage)
        x.addMessage(-context.learningRate, meanMessage)
      },
      // Some workers may have taken the step in which others were interrupted, so the models can
      // differ.
      onRosterChange: (context) => context.makeEqualOnAllWorkers({ model: x }),
    }
  },
}
