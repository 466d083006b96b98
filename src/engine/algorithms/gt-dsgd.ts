import { z } from 'zod'
import { createLocalStep } from '../optimizers/index.ts'
import { exchange, line } from '../rules/notation.ts'
import { centerAcrossWorkers } from './center.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({})

/**
 * Gradient tracking: each worker steps along its tracker v, an estimate of the mean gradient that
 * gossip keeps up to date. Over all workers, the trackers always have the same sum as the
 * gradients.
 *
 * With SGD, a worker steps first and then gossips (adapt-then-combine). Other optimizers step after
 * the gossip: they are not linear, so they need the mixed tracker, which is closer to the mean
 * gradient.
 */
export const gtDsgd: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'gt-dsgd',
  title: 'Gradient tracking (DSGT)',
  goodFor: 'Non-IID shards: all follow the mean gradient',
  source: 'Pu and Nedic (2021), adapt-then-combine form',
  arxiv: '1805.11454',
  whatIsSent: 'The model and the gradient tracker to every neighbor after every step.',
  pseudocode: () => `
      v = v + g - g_before
      x = mix(x - eta v)
      v = mix(v)`,
  partners: 'neighbors',
  reliesOnConservedSum: true,
  timeVaryingTopologyNote:
    'The trackers sum to the gradients for any sequence of matrices, so it still reaches the exact optimum when shards differ.',
  takesOptimizer: true,
  meanGradientEquations: [
    exchange`v_i \leftarrow \textstyle\sum_j W_{ij}\, (v_j + g_j - g_j^{\text{before}})`,
    exchange`x_i \leftarrow \textstyle\sum_j W_{ij}\, x_j`,
    line`g_i^{\text{before}} \leftarrow g_i, \quad g_i \leftarrow v_i`,
  ],
  lacksMomentum: true,
  compressorCount: 0,
  compressible: ['model', 'tracker'],
  hasCloseModels: true,
  hyperparameters,
  stepsPerRound: () => 1,
  create(_hyperparameters, parts) {
    const { model: x, memory } = parts
    const takeOptimizerStep =
      (parts.optimizer?.id ?? 'sgd') === 'sgd' ? null : createLocalStep(parts)
    const v = memory.vector('v')
    const lastGradient = memory.vector('before')
    return {
      model: x,
      async step(context) {
        const g = await context.gradient(x)
        // Both v and g_before start at zero, so the first step makes v = g.
        v.add(1, g).add(-1, lastGradient)
        lastGradient.set(g)
        // Plain SGD steps before the gossip, and any other optimizer after it.
        if (!takeOptimizerStep) x.add(-context.learningRate, v)
        await context.mix({ model: x, tracker: v })
        takeOptimizerStep?.(x, g.set(v), context)
      },
      async onRosterChange(context) {
        // Workers have joined or left. Centering makes the sum of v - g_before over the workers
        // zero again, as gradient tracking requires.
        v.add(-1, lastGradient)
        const scratch = memory.space.zeros()
        await centerAcrossWorkers(v, scratch, context).finally(() => scratch.dispose())
        v.add(1, lastGradient)
      },
      correction(into) {
        into.set(v).add(-1, lastGradient)
      },
    }
  },
}
