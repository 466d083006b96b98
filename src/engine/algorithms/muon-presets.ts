/*
 * Gradient tracking and all-reduce with the optimizer Muon, as algorithms with their own names.
 * Muon steps along an estimate v of the mean gradient.
 */

import { z } from 'zod'
import { beta, coefficientField } from '../optimizers/hyperparameters.ts'
import { createMuonConfig } from '../optimizers/index.ts'
import { exchange, line, meanOverWorkers } from '../rules/notation.ts'
import { dmsgd } from './dmsgd.ts'
import { gtDsgd } from './gt-dsgd.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ beta: coefficientField(0.8, String(beta.description)) })

const muonPseudocode = `
      x = x - eta muon(v)
      muonBeta = beta`

const muonEquations = [
  line`b_i \leftarrow \beta\, b_i + v_i`,
  line`x_i \leftarrow x_i - \learningRate\, \tfrac{1}{5} \sqrt{\max(\text{rows}, \text{columns})}\, \text{orthogonal}(v_i + \beta\, b_i) \quad (\text{matrices})`,
  line`x_i \leftarrow x_i - \learningRate\, \text{Adam}(v_i) \quad (\text{other weights})`,
]

type Preset = AlgorithmDefinition<typeof hyperparameters.shape>

/**
 * Returns an algorithm with Muon as its fixed optimizer. `arxiv`, `takesOptimizer` and
 * `lacksMomentum` are dropped, since they no longer apply.
 */
function withMuon({
  arxiv,
  takesOptimizer,
  lacksMomentum,
  ...algorithm
}: typeof gtDsgd | typeof dmsgd) {
  const create: Preset['create'] = (ownHyperparameters, parts) =>
    algorithm.create(ownHyperparameters as never, {
      ...parts,
      optimizer: createMuonConfig(ownHyperparameters.beta),
    })
  return {
    ...algorithm,
    hyperparameters,
    stepsPerRound: () => 1,
    ownOptimizer: ({ beta }: { beta?: unknown }) => createMuonConfig(beta),
    create,
  }
}

/**
 * Gradient tracking with Muon, after DeMuon (He, Ren, Mao, Larsson, arXiv 2510.01377). This form
 * sends model and tracker in one round.
 */
export const gtMuon: Preset = {
  ...withMuon(gtDsgd),
  id: 'gt-muon',
  title: 'GT-Muon',
  goodFor: 'ResNets and ViTs in few epochs, also on non-IID shards',
  source:
    'The lab’s own: gradient tracking (Pu and Nedic 2021) with Muon (Jordan 2024), after DeMuon (He et al. 2025)',
  pseudocode: () => `
      v = mix(v + g - g_before)
      x = mix(x)${muonPseudocode}`,
  equations: () => ({
    point: 'x_i',
    step: [
      exchange`v_i \leftarrow \textstyle\sum_j W_{ij}\, (v_j + g_j - g_j^{\text{before}})`,
      exchange`x_i \leftarrow (1 - \learningRate\, \weightDecay) \textstyle\sum_j W_{ij}\, x_j`,
      ...muonEquations,
    ],
  }),
  timeVaryingTopologyNote: 'The trackers sum to the gradients for any sequence of matrices.',
}

/**
 * All workers keep the same model, so non-IID shards cause no drift. Muon gains much from large
 * batches, so a run needs few rounds.
 */
export const dMuon: Preset = {
  ...withMuon(dmsgd),
  id: 'd-muon',
  title: 'D-Muon (all-reduce)',
  goodFor: 'The fewest bytes on non-IID shards, with 1-bit gradients',
  source: 'The lab’s own name for Muon (Jordan 2024) on the mean gradient',
  pseudocode: () => `
      v = average(g)${muonPseudocode}`,
  equations: () => ({
    point: 'x_i',
    step: [
      exchange`v_i \leftarrow ${meanOverWorkers`g_j`}`,
      line`x_i \leftarrow (1 - \learningRate\, \weightDecay)\, x_i`,
      ...muonEquations,
    ],
  }),
  whenMembersChange: 'The optimizer restarts without momentum.',
}
