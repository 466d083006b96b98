import { muon } from '../optimizers/index.ts'
import { exchange, line } from './notation.ts'
import { hyperparameters, muonBox, muonLines, muonWith } from './own-muon.ts'
import type { AlgorithmDefinition } from './types.ts'

/**
 * D-Muon: Muon on the mean gradient of all workers, so they all keep the same model and non-IID shards cause no drift. Muon gains much from large batches, so
 * a run needs few steps, and with them few rounds.
 */
export const dMuon: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'd-muon',
  title: 'D-Muon (all-reduce)',
  goodFor: 'The fewest bytes on non-IID shards, with 1-bit gradients',
  source: 'The lab’s own name for Muon (Jordan 2024) on the mean gradient',
  whatIsSent: 'The gradient to every other worker after every step.',
  bytesPerStep: '4D (N-1)',
  box: () => `
      v = average(g)
      x = x (1 - eta weightDecay)${muonBox}`,
  equations: () => ({
    point: 'x_i',
    step: [
      exchange`v_i \leftarrow \tfrac{1}{\workers} \textstyle\sum_j g_j`,
      line`x_i \leftarrow (1 - \learningRate\, \weightDecay)\, x_i`,
      ...muonLines,
    ],
  }),
  whenMembersChange: 'The optimizer restarts without momentum.',
  commonModel: true,
  partners: 'everybody',
  sendsOnlySums: true,
  ownOptimizer: muonWith,
  compressors: 0,
  compressible: ['gradient'],
  hyperparameters,
  stepsPerRound: () => 1,
  create(hyperparameters, { model: x, memory, matrices = [], weightDecay = 0 }) {
    const optimizer = muon(muonWith(hyperparameters), matrices, weightDecay, memory)
    const v = memory.scratch()
    return {
      model: x,
      async step(context) {
        v.set(await context.gradient(x))
        await context.average({ gradient: v })
        // Muon's recipes freeze BatchNorm's statistics, so they must be common too.
        await context.averageRest?.()
        await optimizer.step(x, v, context.learningRate)
      },
      // Some workers may have taken the step in which others were interrupted.
      async onRosterChange(context) {
        await context.makeCommon({ model: x })
        optimizer.restart()
      },
    }
  },
}
