/* What happens to a gradient before an optimizer gets it. */

import { getEffectiveOptimizer } from '../algorithms/index.ts'
import type { Formula } from '../base/formula.ts'
import type { Vector } from '../base/vector.ts'
import type { Model } from '../models/types.ts'
import { getGradientDecay } from '../optimizers/index.ts'
import type { RunConfig } from '../settings/fields/index.ts'

/**
 * Clips the gradient, scales it for the tensors that have their own learning rate factor (`rate`),
 * and adds the weight decay.
 */
export function applyClippingAndDecay(
  gradient: Vector,
  parameters: Vector,
  model: Model,
  config: RunConfig,
): void {
  if (config.clipNorm > 0) clip(gradient, config.clipNorm)
  const tensorsWithOwnRate = model.parameters.filter(({ rate }) => rate !== undefined)
  for (const { rate = 1, offset, size } of tensorsWithOwnRate)
    gradient.part(offset, size).scale(rate)
  const decay = getGradientDecay(getEffectiveOptimizer(config), config.weightDecay)
  if (decay > 0) gradient.add(decay, parameters)
  // A tensor with the factor 0 must never change, so its weight decay is removed again.
  for (const { rate, offset, size } of tensorsWithOwnRate)
    if (rate === 0) gradient.part(offset, size).zero()
}

/** g min(1, maxNorm / ||g||) (Pascanu et al. 2013) */
export const clipped: Formula = (m, g, norm, maxNorm) =>
  m.mul(g, m.div(maxNorm, m.max(norm, maxNorm)))

function clip(gradient: Vector, maxNorm: number): void {
  const norm = gradient.reduce('norm')
  gradient.assign(clipped, gradient, norm, maxNorm)
  norm.dispose()
}
