import { z } from 'zod'
import type { AlgorithmDefinition } from './types.ts'
import { center } from './vector-algebra.ts'

const hyperparameters = z.object({})

/**
 * Gradient tracking: each worker steps along an estimate v of the mean gradient, which gossip keeps up to date.
 *
 * The trackers always sum to the gradients over the workers. Adapt-then-combine form.
 */
export const gtDsgd: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'gt-dsgd',
  title: 'Gradient tracking (DSGT)',
  goodFor: 'Non-IID shards: all follow the mean gradient',
  source: 'Pu and Nedic (2021), adapt-then-combine form',
  arxiv: '1805.11454',
  whatIsSent: 'The model and the gradient tracker to every neighbor after every step.',
  bytesPerStep: '8D deg',
  box: () => `
      v = v + g - g_before
      x = mix(x - eta v)
      v = mix(v)`,
  partners: 'neighbors',
  onTimeVaryingTopologies:
    'The trackers sum to the gradients for any sequence of matrices, so it still reaches the exact optimum when shards differ.',
  compressors: 0,
  hyperparameters,
  stepsPerRound: () => 1,
  create(_hyperparameters, { model: x, memory }) {
    const v = memory.vector('v')
    const before = memory.vector('before')
    const scratch = memory.scratch()
    return {
      model: x,
      async step(context) {
        const g = await context.gradient(x)
        // Both v and g_before start at zero, so the first step makes v = g.
        v.add(1, g).add(-1, before)
        before.set(g)
        x.add(-context.learningRate, v)
        await context.mix({ model: x, tracker: v })
      },
      async onRosterChange(context) {
        // The sum of v - g_before over the workers must be zero.
        v.add(-1, before)
        await center(v, scratch, context)
        v.add(1, before)
      },
      correction(into) {
        into.set(v).add(-1, before)
      },
    }
  },
}
