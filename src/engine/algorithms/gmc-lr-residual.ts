import { createGmc, gmc } from './gmc.ts'

/**
 * A variant of GMC whose residual holds steps instead of gradients, so old entries keep the
 * learning rate of their time.
 *
 * arXiv 1905.12948, Algorithm 4 (appendix). With a constant learning rate it is the same as GMC.
 */
export const gmcLrResidual: typeof gmc = {
  ...gmc,
  id: 'gmc-lr-residual',
  title: 'GMC, learning rate in the residual',
  goodFor: 'Comparing: GMC whose residual holds whole steps',
  source: 'GMC paper (arXiv 1905.12948), Algorithm 4 (appendix)',
  pseudocode: () => `
      u = e + eta g + beta (x_before - x)
      c = compress(u)
      e = u - c
      x = x - average(c)`,
  create: ({ beta }, parts) => createGmc({ beta, residualHoldsSteps: true }, parts),
}
