import { z } from 'zod'
import { beta } from '../optimizers/hyperparameters.ts'
import { d2 } from './d2.ts'
import { createFromPseudocode } from './pseudocode.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ beta })

/**
 * Exact diffusion with momentum: D2 whose gradients are replaced by momenta. With beta = 0 it is
 * D2, and it needs the same mixing matrices. It has no code of its own: its pseudocode is
 * interpreted.
 *
 * Exact diffusion with momentum (2025, arXiv 2501.19082). If the paper's momentum is a weighted
 * mean, (1 - beta) g + beta m, its learning rate is larger by 1 / (1 - beta).
 */
export const edm: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'edm',
  title: 'EDM',
  goodFor: 'Non-IID shards, with momentum, sending only the model',
  source: 'Exact diffusion with momentum (2025)',
  arxiv: '2501.19082',
  reconstructedFrom: 'the paper’s abstract and a summary by others',
  whatIsSent: 'The model to every neighbor after every step.',
  pseudocode: () => `
      m = beta m + g
      d = m - m_before + (x_before - x) / eta_before
      x = mix(x - eta d)`,
  whenMembersChange:
    'Its memory only fits the old mixing matrix, so it restarts, with a momentum of zero.',
  partners: 'neighbors',
  topologies: d2.topologies,
  usesLazyMixingMatrix: true,
  compressorCount: 0,
  hyperparameters,
  stepsPerRound: () => 1,
  create: (settings, parts) => createFromPseudocode(edm, settings, parts),
}
