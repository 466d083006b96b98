import { z } from 'zod'
import type { Message } from '../compression/message.ts'
import { beta } from './hyperparameters.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ beta })

/**
 * A variant of GMC whose residual holds steps instead of gradients, so old entries keep the learning rate of their time.
 *
 * arXiv 1905.12948, Algorithm 4 (appendix). With a constant learning rate it is the same as GMC.
 */
export const gmcLrResidual: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'gmc-lr-residual',
  title: 'GMC, learning rate in the residual',
  goodFor: 'Comparing: GMC whose residual holds whole steps',
  source: 'GMC paper (arXiv 1905.12948), Algorithm 4 (appendix)',
  arxiv: '1905.12948',
  reconstructedFrom: 'the paper’s prose, its lemmas and its tables',
  whatIsSent: 'The compressed sum of residual, gradient and momentum; sparse up and sparse down, after every step.',
  bytesPerStep: '8k (N-1)',
  box: () => `
      u = e + eta g + beta (x_before - x)
      c = compress(u)
      e = u - c
      x = x - average(c)`,
  whenMembersChange: 'The momentum restarts at zero.',
  commonModel: true,
  partners: 'everybody',
  sendsOnlySums: true,
  compressors: 1,
  hyperparameters,
  stepsPerRound: () => 1,
  create({ beta }, { model: w, memory, compressor }) {
    const e = memory.vector('e')
    /** w_before - w */
    const q = memory.value<Message | null>('q', null)
    return {
      model: w,
      async step(context) {
        e.add(context.learningRate, await context.gradient(w))
        if (q.value) e.addMessage(beta, q.value)
        const sent = await compressor.compress(e, context.step)
        q.value = await context.averageMessage(sent)
        e.addMessage(-1, sent)
        w.addMessage(-1, q.value)
      },
      // Some workers may have taken the step in which others were interrupted, so the models can differ, and so can the last direction.
      async onRosterChange(context) {
        await context.makeCommon({ model: w })
        q.value = null
      },
    }
  },
}
