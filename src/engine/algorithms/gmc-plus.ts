import { z } from 'zod'
import { beta, lambda } from '../optimizers/hyperparameters.ts'
import { createGmc } from './gmc.ts'
import type { AlgorithmDefinition } from './types.ts'

const hyperparameters = z.object({ beta, lambda: lambda(0.5) })

/**
 * GMC whose gradient is taken at a detached point: where the model would be if the residual had
 * been sent.
 *
 * arXiv 1905.12948, Algorithm 2; lambda = 0 is GMC.
 */
export const gmcPlus: AlgorithmDefinition<typeof hyperparameters.shape> = {
  id: 'gmc-plus',
  title: 'GMC+',
  goodFor: 'Slow links, if what is sent is chosen at random',
  source: 'GMC paper (arXiv 1905.12948), Algorithm 2',
  arxiv: '1905.12948',
  reconstructedFrom: 'the paper’s prose, its lemmas and its tables, and the code of DEF',
  whatIsSent:
    'The compressed sum of residual, gradient and momentum; sparse up and sparse down, after every step.',
  pseudocode: () => `
      g = grad(x - lambda eta e)
      u = e + g + beta q
      c = compress(u)
      q = average(c)
      e = u - c
      x = x - eta q`,
  whenMembersChange: 'The momentum restarts at zero.',
  commonModel: true,
  partners: 'everybody',
  compressorCount: 1,
  hyperparameters,
  stepsPerRound: () => 1,
  create: createGmc,
}
