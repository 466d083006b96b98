import { z } from 'zod'
import { gut } from './gut.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({})

/**
 * D2: each step is corrected by the previous step and gradient, which removes the influence of
 * differing shards.
 *
 * Tang et al.: D2: Decentralized training over decentralized data (ICML 2018), in the form that
 * allows a changing learning rate. It needs a symmetric mixing matrix W with all eigenvalues above
 * -1/3. An even ring has one at -1/3 and a torus has smaller ones, so it mixes with the lazy matrix
 * (I+W)/2. W must also stay the same, because the correction assumes that the previous step was
 * mixed with it.
 */
export const d2: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'd2',
  title: 'D2',
  goodFor: 'Non-IID shards, without sending more',
  source: 'Tang et al. (2018)',
  arxiv: '1803.07068',
  whatIsSent: 'The model to every neighbor after every step.',
  pseudocode: () => `
      d = g + (x_before - x) / eta_before - g_before
      x = mix(x - eta d)`,
  whenMembersChange:
    'Its memory only fits the old mixing matrix, so it restarts with a step of D-PSGD.',
  partners: 'neighbors',
  topologies: {
    names: ['ring', 'complete', 'chain', 'star', 'torus'],
    reason:
      'It needs a fixed, symmetric mixing matrix: on other graphs the models drift further and further apart.',
    own: { needs: 'a symmetric matrix', fits: ({ isSymmetric }) => isSymmetric },
  },
  usesLazyMixingMatrix: true,
  lacksMomentum: true,
  compressorCount: 0,
  hyperparameters,
  stepsPerRound: () => 1,
  // Global update tracking (GUT) applies a share mu of the same correction; D2 applies all of it.
  create: (_hyperparameters, parts) => gut.create({ mu: 1 }, parts),
}
