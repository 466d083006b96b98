import { z } from 'zod'
import { readMessage, type WireMessage } from '../base/message.ts'
import { beta } from '../optimizers/hyperparameters.ts'
import type { Algorithm, AlgorithmDefinition, AlgorithmParts } from './types.ts'

const hyperparameters = z.object({ beta })

/**
 * Global momentum compression: the momentum of the common model is part of what is compressed, so
 * the residual keeps what was not sent of it.
 *
 * arXiv 1905.12948, Algorithm 1. Without compression it is DMSGD, with beta = 0 error-feedback SGD.
 */
export const gmc: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'gmc',
  title: 'GMC',
  goodFor: 'Slow links, with one momentum for all workers',
  source: 'GMC paper (arXiv 1905.12948), Algorithm 1',
  arxiv: '1905.12948',
  reconstructedFrom: 'the paper’s prose, its lemmas and its tables',
  whatIsSent:
    'The compressed sum of residual, gradient and momentum; sparse up and sparse down, after every step.',
  pseudocode: () => `
      u = e + g + beta q
      c = compress(u)
      q = average(c)
      e = u - c
      x = x - eta q`,
  whenMembersChange: 'The momentum restarts at zero.',
  commonModel: true,
  partners: 'everybody',
  sendsOnlySums: true,
  compressorCount: 1,
  hyperparameters,
  stepsPerRound: () => 1,
  create: createGmc,
}

/**
 * Creates GMC or one of its variants. `lambda` moves the point of the gradient along the residual e
 * (GMC+). With `residualHoldsSteps`, gradients are multiplied by the learning rate before they
 * enter the residual. q is the last mean of all workers' messages, which acts as the momentum.
 */
export function createGmc(
  {
    beta,
    lambda,
    residualHoldsSteps,
  }: { beta: number; lambda?: number; residualHoldsSteps?: boolean },
  parts: AlgorithmParts,
): Algorithm {
  const { model: x, memory, compressor } = parts
  const e = memory.vector('e')
  const gradientPoint = lambda === undefined ? x : memory.scratch()
  const q = memory.value<WireMessage | null>('q', null)
  return {
    model: x,
    async step(context) {
      const eta = context.learningRate
      if (lambda !== undefined) gradientPoint.set(x).add(-lambda * eta, e)
      e.add(residualHoldsSteps ? eta : 1, await context.gradient(gradientPoint))
      if (q.value) e.addMessage(beta, q.value)
      const sentMessage = await compressor.compress(e, context.step)
      q.value = await readMessage(await context.averageMessage(sentMessage))
      e.addMessage(-1, sentMessage)
      x.addMessage(residualHoldsSteps ? -1 : -eta, q.value)
    },
    // Some workers may have taken the step in which others were interrupted, so the models can
    // differ, and so can the last direction.
    async onRosterChange(context) {
      await context.makeEqualOnAllWorkers({ model: x })
      q.value = null
    },
  }
}
