import { z } from 'zod'
import { beta } from '../optimizers/hyperparameters.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ beta })

/**
 * A variant of global momentum compression (gmc.ts) that compresses without momentum, and adds the momentum to the aggregate
 * afterwards.
 *
 * arXiv 1905.12948, Algorithm 3 (appendix).
 */
export const gmcServerMomentum: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'gmc-server-momentum',
  title: 'GMC, momentum on the server',
  goodFor: 'Comparing: GMC with its momentum on the server',
  source: 'GMC paper (arXiv 1905.12948), Algorithm 3 (appendix)',
  arxiv: '1905.12948',
  reconstructedFrom: 'the paper’s prose, its lemmas and its tables',
  whatIsSent:
    'The compressed sum of residual and gradient up; the paper sends the dense momentum down, while here every worker computes it.',
  pseudocode: () => `
      u = e + g
      c = compress(u)
      e = u - c
      m = average(c) + beta m
      x = x - eta m`,
  commonModel: true,
  partners: 'everybody',
  sendsOnlySums: true,
  compressorCount: 1,
  denseDown: true,
  hyperparameters,
  stepsPerRound: () => 1,
  create({ beta }, { model: x, memory, compressor }) {
    const e = memory.vector('e')
    const m = memory.vector('m')
    return {
      model: x,
      async step(context) {
        e.add(1, await context.gradient(x))
        const sentMessage = await compressor.compress(e, context.step)
        const meanMessage = await context.averageMessage(sentMessage)
        e.addMessage(-1, sentMessage)
        m.scale(beta).addMessage(1, meanMessage)
        x.add(-context.learningRate, m)
      },
      onRosterChange: (context) => context.makeEqualOnAllWorkers({ model: x, momentum: m }),
    }
  },
}
