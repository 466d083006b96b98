import { localStep } from '../optimizers/index.ts'
import { exchange } from './notation.ts'
import { hyperparameters, muonBox, muonLines, muonWith } from './own-muon.ts'
import type { AlgorithmDefinition } from './types.ts'
import { center } from './vector-algebra.ts'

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
      x = mix(x) (1 - eta weightDecay)${muonBox}`,
  equations: () => ({
    point: 'x_i',
    step: [
      exchange`v_i \leftarrow \textstyle\sum_j W_{ij}\, (v_j + g_j - g_j^{\text{before}})`,
      exchange`x_i \leftarrow (1 - \learningRate\, \weightDecay) \textstyle\sum_j W_{ij}\, x_j`,
      ...muonLines,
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
