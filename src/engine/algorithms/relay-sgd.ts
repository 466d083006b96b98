import { z } from 'zod'
import { createLocalStep } from '../optimizers/index.ts'
import { exchange, gradientStep, line } from '../rules/notation.ts'
import type { AlgorithmDefinition, CountedSum } from './types.ts'

const hyperparameters = z.object({})

/**
 * RelaySGD: workers pass on sums of models along the edges of a tree. Every model reaches every
 * worker once, undiluted, after as many steps as there are edges between them.
 *
 * Vogels et al.: RelaySum for decentralized deep learning on heterogeneous data (NeurIPS 2021).
 */
export const relaySgd: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'relay-sgd',
  title: 'RelaySGD',
  goodFor: 'Non-IID shards on a chain or a star',
  source: 'Vogels et al. (2021)',
  arxiv: '2110.04175',
  whatIsSent: 'A sum of models to every neighbor on the tree after every step.',
  pseudocode: () => `
      x = x - eta g
      send j:  x + the sums received in the previous step from the neighbors other than j, with the count of models in it
      x = (x + all sums received in this step + (N - count) x_0) / N`,
  transfers: () => [{ method: 'mix', period: 1, vectors: ['model'], messages: 0 }],
  equations: () => ({
    point: 'x_i',
    step: [
      gradientStep,
      exchange`s_{i \to j} \leftarrow x_i + \sum_{l \ne j} s_{l \to i}^{\text{before}}`,
      line`x_i \leftarrow \tfrac{1}{\workers}\Bigl(x_i + \sum_j s_{j \to i} + (\workers - n_i)\, x_0\Bigr) \quad (n_i \text{ models in these sums})`,
    ],
  }),
  whenMembersChange:
    'Sums in progress only fit the old tree, so all workers restart from the mean model.',
  partners: 'neighbors',
  takesOptimizer: true,
  lacksMomentum: true,
  compressorCount: 0,
  topologies: {
    names: ['chain', 'star'],
    reason:
      'It needs a tree: in a graph with a cycle, or one that changes, a model would be counted twice.',
    own: {
      needs: 'an undirected tree',
      /**
       * A connected graph is a tree if it has fewer edges than nodes. `links` lists each edge
       * twice.
       */
      fits: ({ isSymmetric, links }) => isSymmetric && links.flat().length < 2 * links.length,
    },
  },
  whyNoRobustAggregation: 'Workers receive sums of models, which hide what a single worker sent.',
  hyperparameters,
  stepsPerRound: () => 1,
  create(_hyperparameters, parts) {
    const { model: x, memory } = parts
    const takeStep = createLocalStep(parts)
    const initialModel = memory.vector('initial', x)
    const receivedSums = memory.value<ReceivedSum[]>('received', [])
    return {
      model: x,
      async step(context) {
        takeStep(x, await context.gradient(x), context)
        const ownModel = await x.read()
        const messages = new Map(
          context.neighbors().map((j) => [j, sumModels(ownModel, receivedSums.value, j)]),
        )
        receivedSums.value = [...(await context.trade(messages))].map(([from, { sum, count }]) => ({
          from,
          sum,
          count,
        }))
        const total = sumModels(ownModel, receivedSums.value)
        x.write(total.sum)
        /** The initial model stands in for the models that have not arrived yet. */
        x.add(context.size - total.count, initialModel).scale(1 / context.size)
      },
      // The received sums belong to the old tree, so all workers restart from the mean model.
      async onRosterChange(context) {
        receivedSums.value = []
        await context.average({ model: x })
        initialModel.set(x)
      },
    }
  },
}

interface ReceivedSum extends CountedSum {
  /** the sender's rank */
  from: number
}

/**
 * Adds up the local model and all received sums except the one from `excludedRank`, in rank order.
 */
function sumModels(
  ownModel: Float32Array,
  receivedSums: readonly ReceivedSum[],
  excludedRank?: number,
): CountedSum {
  const total: CountedSum = { sum: ownModel.slice(), count: 1 }
  for (const { from, sum, count } of receivedSums.toSorted((a, b) => a.from - b.from)) {
    if (from === excludedRank) continue
    for (let k = 0; k < sum.length; k++) total.sum[k] += sum[k]
    total.count += count
  }
  return total
}
