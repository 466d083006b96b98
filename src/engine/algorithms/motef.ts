import { z } from 'zod'
import { beta, gamma } from '../optimizers/hyperparameters.ts'
import { centerAcrossWorkers } from './center.ts'
import { createMixedCopies } from './compressed/public-copies.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ beta, gamma })

/**
 * MoTEF: momentum tracking, in which models x and trackers v are gossiped through public copies h
 * and q, as in CHOCO-SGD. In the pseudocode, n and p are the neighborhood's means of h and q.
 *
 * The trackers always sum to the momenta over the workers. With beta = 0 it is BEER (Zhao et al.,
 * NeurIPS 2022, arXiv 2201.13320). The paper's momentum is a weighted mean, (1 - lambda) m + lambda
 * g, with lambda = 1 - beta, so its learning rate is eta / lambda.
 *
 * Islamov, Gao, Stich: Towards faster decentralized stochastic optimization with communication
 * compression (ICLR 2025, arXiv 2405.20114).
 */
export const motef: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'motef',
  title: 'MoTEF (BEER)',
  goodFor: 'Gossip over slow links, with non-IID shards',
  source: 'Islamov, Gao, Stich (2025); with beta = 0 Zhao et al. (2022), BEER',
  arxiv: '2405.20114',
  reconstructedFrom: 'the authors’ code',
  whatIsSent:
    'The compressed changes of the model and of the momentum tracker since they were last sent, after every step.',
  pseudocode: () => `
      m = beta m + g
      v = v + gamma (p - q) + m - m_before
      x = x + gamma (n - h) - eta v
      c = compress(v - q), q = q + c, p = p + mix(c)
      d = compress(x - h), h = h + d, n = n + mix(d)`,
  whenMembersChange: 'All public copies restart from the mean model and the mean tracker.',
  partners: 'neighbors',
  reliesOnConservedSum: true,
  topologies: {
    names: ['ring', 'complete', 'torus', 'exponential', 'chain', 'star'],
    reason:
      'It needs a fixed mixing matrix: a worker keeps a running sum of its neighbors’ messages, weighted by that matrix.',
  },
  compressorCount: 1,
  whyNoRobustAggregation:
    'Its copies of the other models hold only if every change of them is added as it was sent.',
  hyperparameters,
  stepsPerRound: () => 1,
  create({ beta, gamma }, { model: x, memory, compressor }) {
    const m = memory.vector('m')
    const v = memory.vector('v')
    const modelCopies = createMixedCopies(memory, ' of models')
    const trackerCopies = createMixedCopies(memory, ' of trackers')
    const scratch = memory.scratch()
    return {
      model: x,
      async step(context) {
        const g = await context.gradient(x)
        v.add(-1, m)
        m.scale(beta).add(1, g)
        v.add(1, m)
        trackerCopies.pull(v, gamma)
        modelCopies.pull(x, gamma)
        x.add(-context.learningRate, v)
        const increments = [
          await compressor.compress(scratch.set(v).add(-1, trackerCopies.ownCopy), context.step),
          await compressor.compress(scratch.set(x).add(-1, modelCopies.ownCopy), context.step),
        ]
        const [mixedTrackerIncrements, mixedModelIncrements] = await context.mixMessages(
          increments,
          ['tracker', 'model'],
        )
        trackerCopies.addIncrements(increments[0], mixedTrackerIncrements)
        modelCopies.addIncrements(increments[1], mixedModelIncrements)
      },
      async onRosterChange(context) {
        v.add(-1, m)
        await centerAcrossWorkers(v, scratch, context)
        v.add(1, m)
        scratch.set(v)
        await context.makeEqualOnAllWorkers({ tracker: scratch })
        trackerCopies.restart(scratch)
        // The model's copy is sent as a residual, because a vector that is sent as `model` would be
        // kept as this worker's model.
        scratch.set(x)
        await context.makeEqualOnAllWorkers({ residual: scratch })
        modelCopies.restart(scratch)
      },
      correction(into) {
        into.set(v).add(-1, m)
      },
    }
  },
}
