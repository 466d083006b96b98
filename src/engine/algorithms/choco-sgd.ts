import { z } from 'zod'
import { gamma } from '../optimizers/hyperparameters.ts'
import { createLocalStep } from '../optimizers/index.ts'
import { createMixedCopies, createSeparateCopies } from './compressed/public-copies.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ gamma })

/**
 * CHOCO-SGD: each worker has a public copy h of its model, which its neighbors keep too. Only the
 * compressed change of h is sent. In the pseudocode, n is the weighted mean of the public copies in
 * the worker's neighborhood.
 *
 * Koloskova et al.: Decentralized stochastic optimization and gossip algorithms with compressed
 * communication (ICML 2019).
 */
export const chocoSgd: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'choco-sgd',
  title: 'CHOCO-SGD',
  goodFor: 'Gossip over slow links: sends only changes',
  source: 'Koloskova et al. (2019)',
  arxiv: '1902.00340',
  whatIsSent:
    'The compressed change of the model since it was last sent, to every neighbor after every step.',
  pseudocode: () => `
      x = x - eta g
      c = compress(x - h)
      h = h + c
      n = n + mix(c)
      x = x + gamma (n - h)`,
  whenMembersChange: 'All public copies restart from the mean model.',
  partners: 'neighbors',
  timeVaryingTopologyNote:
    'It mixes as exactly as on a fixed graph. A worker keeps one vector per neighbor it has met: a copy of that neighbor’s public model. When two meet again, each sends what the other has missed.',
  takesOptimizer: true,
  lacksMomentum: true,
  compressorCount: 1,
  whyNoRobustAggregation:
    'Its copies of the other models hold only if every change of them is added as it was sent.',
  hyperparameters,
  stepsPerRound: () => 1,
  create({ gamma }, parts) {
    const { model: x, memory, compressor, isGraphChanging = false } = parts
    const takeStep = createLocalStep(parts)
    const copies = isGraphChanging ? createSeparateCopies(memory) : createMixedCopies(memory)
    const scratch = memory.scratch()
    return {
      model: x,
      writeCopiesPull: copies.writePull,
      async step(context) {
        takeStep(x, await context.gradient(x), context)
        const unsentChange = scratch.set(x).add(-1, copies.ownCopy)
        const increment = await compressor.compress(unsentChange, context.step)
        await copies.gossip(x, gamma, increment, context)
      },
      // Some workers may have applied increments that others missed, and the ranks have changed, so
      // all copies must restart. They restart from the mean model. If they restarted from zero, a
      // sparsifier would fill different entries of each copy first, and gossip would pull the
      // models apart.
      async onRosterChange(context) {
        const meanModel = scratch.set(x)
        // `makeEqualOnAllWorkers` averages the vector over all workers. It is sent under the key `residual`,
        // because a vector that is sent as `model` would be kept as this worker's model.
        await context.makeEqualOnAllWorkers({ residual: meanModel })
        copies.restart(meanModel)
      },
    }
  },
}
