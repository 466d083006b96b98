import { z } from 'zod'
import { beta } from '../optimizers/hyperparameters.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ beta })

/**
 * EF21-SGDM: each worker sends the compressed difference between its momentum m_i and h_i, the
 * estimate of it that the others have. There is no residual to send later: h_i approaches m_i with
 * every message.
 *
 * The paper's momentum is a weighted mean, (1 - eta) v_i + eta g_i, whose eta is 1 - beta here. So
 * the paper's learning rate is the one here divided by 1 - beta. With beta = 0 it is EF21
 * (Richtárik, Sokolov, Fatkhullin 2021).
 *
 * Fatkhullin, Tyurin, Richtárik: Momentum provably improves error feedback! (NeurIPS 2023, arXiv
 * 2305.15155).
 */
export const ef21Sgdm: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'ef21-sgdm',
  title: 'EF21-SGDM',
  goodFor: 'Slow links and non-IID shards',
  source: 'Fatkhullin, Tyurin, Richtárik (2023)',
  arxiv: '2305.15155',
  reconstructedFrom: 'implementations by others that agree',
  whatIsSent:
    'The compressed change of the momentum since it was last sent; sparse up and sparse down, after every step.',
  pseudocode: () => `
      m = beta m + g
      c = compress(m - h)
      h = h + c
      q = q + average(c)
      x = x - eta q`,
  whenMembersChange: 'The common direction becomes the mean over the workers that are present.',
  commonModel: true,
  partners: 'everybody',
  compressorCount: 1,
  hyperparameters,
  stepsPerRound: () => 1,
  create({ beta }, { model: x, memory, compressor }) {
    const m = memory.vector('m')
    // In the pseudocode, `ownEstimate` is h and `meanEstimate` is q. Their keys in `memory` differ
    // from that, because stored checkpoints use these keys.
    const ownEstimate = memory.vector('own')
    const meanEstimate = memory.vector('h')
    const difference = memory.scratch()
    return {
      model: x,
      async step(context) {
        m.scale(beta).add(1, await context.gradient(x))
        const sent = await compressor.compress(difference.set(m).add(-1, ownEstimate), context.step)
        meanEstimate.addMessage(1, await context.averageMessage(sent))
        ownEstimate.addMessage(1, sent)
        x.add(-context.learningRate, meanEstimate)
      },
      async onRosterChange(context) {
        await context.makeEqualOnAllWorkers({ model: x })
        meanEstimate.set(ownEstimate)
        await context.average({ momentum: meanEstimate })
      },
    }
  },
}
