import { z } from 'zod'
import { beta } from '../optimizers/hyperparameters.ts'
import { centerAcrossWorkers } from './center.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ beta })

/**
 * Momentum tracking: gradient tracking of the momentum u instead of the gradient. A worker gossips
 * first and then steps (combine-then-adapt).
 *
 * The corrections c always sum to zero over the workers. Takezawa et al.: Momentum tracking (2022).
 */
export const momentumTracking: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'momentum-tracking',
  title: 'Momentum tracking',
  goodFor: 'Non-IID shards, with momentum',
  source: 'Takezawa et al. (2022)',
  arxiv: '2209.15505',
  whatIsSent: 'The model and the momentum tracker to every neighbor after every step.',
  pseudocode: () => `
      u = beta u + g
      x = mix(x) - eta (u - c)
      c = mix(c - u) + u`,
  partners: 'neighbors',
  reliesOnConservedSum: true,
  timeVaryingTopologyNote:
    'The corrections sum to zero for any sequence of matrices, so it still reaches the exact optimum when shards differ.',
  compressorCount: 0,
  hyperparameters,
  stepsPerRound: () => 1,
  create({ beta }, { model: x, memory }) {
    const u = memory.vector('u')
    const c = memory.vector('c')
    const tracker = memory.scratch()
    const mixedTracker = memory.scratch()
    return {
      model: x,
      async step(context) {
        u.scale(beta).add(1, await context.gradient(x))
        tracker.set(c).add(-1, u)
        mixedTracker.set(tracker)
        await context.mix({ model: x, tracker: mixedTracker })
        x.add(context.learningRate, tracker)
        c.set(mixedTracker).add(1, u)
      },
      onRosterChange: (context) => centerAcrossWorkers(c, mixedTracker, context),
      correction(into) {
        into.set(c)
      },
    }
  },
}
