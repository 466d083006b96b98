import { z } from 'zod'
import { localStep, type OptimizerConfig, optimizerSchema } from './local-step.ts'
import { exchange, line } from './notation.ts'
import type { AlgorithmDefinition } from './types.ts'
import { center } from './vector-algebra.ts'

const hyperparameters = z.object({
  beta: z.number().min(0).lt(1).default(0.8).describe('Momentum coefficient: how much of the old momentum is kept at each step'),
})

const muonWith = ({ beta }: { beta?: unknown }): OptimizerConfig => optimizerSchema.parse({ id: 'muon', matrixBeta: beta })

/**
 * GT-Muon: gradient tracking with a preconditioned step. Muon orthogonalizes the momentum of each weight matrix, so the mean of the workers' own
 * Muon steps is no Muon step on the mean gradient, and on non-IID shards it points elsewhere. Here Muon gets the tracker v, which estimates the mean
 * gradient.
 *
 * The idea is that of DeMuon (He, Ren, Mao, Larsson, arXiv 2510.01377). This form sends model and tracker in one round, and has the lab's Muon:
 * Nesterov's momentum, AdamW for the weights that are no inner matrices, and decoupled weight decay.
 */
export const gtMuon: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'gt-muon',
  title: 'GT-Muon',
  goodFor: 'The most accuracy per epoch for ResNets and ViTs, also on non-IID shards',
  source: 'The lab’s own: gradient tracking (Pu and Nedic 2021) with Muon (Jordan 2024), after DeMuon (He et al. 2025)',
  whatIsSent: 'The model and the gradient tracker to every neighbor after every step.',
  bytesPerStep: '8D deg',
  box: () => `
      v = mix(v + g - g_before)
      x = mix(x) (1 - eta weightDecay)
      b = beta b + v
      x = x - eta 0.2 sqrt(max(rows, columns)) orthogonal(v + beta b)   for each inner matrix
      x = x - eta adam(v)                                               for the other weights`,
  equations: () => ({
    point: 'x_i',
    step: [
      exchange`v_i \leftarrow \textstyle\sum_j W_{ij}\, (v_j + g_j - g_j^{\text{before}})`,
      exchange`x_i \leftarrow (1 - \learningRate\, \weightDecay) \textstyle\sum_j W_{ij}\, x_j`,
      line`b_i \leftarrow \beta\, b_i + v_i`,
      line`x_i \leftarrow x_i - \learningRate\, \tfrac{1}{5} \sqrt{\max(\text{rows}, \text{columns})}\, \text{orthogonal}(v_i + \beta\, b_i) \quad (\text{matrices})`,
      line`x_i \leftarrow x_i - \learningRate\, \text{Adam}(v_i) \quad (\text{other weights})`,
    ],
  }),
  partners: 'neighbors',
  onTimeVaryingTopologies: 'The trackers sum to the gradients for any sequence of matrices.',
  ownOptimizer: muonWith,
  compressors: 0,
  compressible: ['model', 'tracker'],
  hyperparameters,
  stepsPerRound: () => 1,
  create(hyperparameters, parts) {
    const { model: x, memory } = parts
    const takeStep = localStep({ ...parts, optimizer: muonWith(hyperparameters) })
    const v = memory.vector('v')
    const before = memory.vector('before')
    const scratch = memory.scratch()
    return {
      model: x,
      async step(context) {
        const g = await context.gradient(x)
        v.add(1, g).add(-1, before)
        before.set(g)
        await context.mix({ model: x, tracker: v })
        // The optimizer overwrites the gradient that it gets.
        await takeStep(x, scratch.set(v), context)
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
