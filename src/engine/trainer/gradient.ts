/* What happens to a gradient before an optimizer gets it. */

import { getEffectiveOptimizer } from '../algorithms/index.ts'
import { euclideanNorm } from '../base/sums.ts'
import type { Vector } from '../base/vector.ts'
import type { Model } from '../models/types.ts'
import { getGradientDecay } from '../optimizers/index.ts'
import type { RunConfig } from '../settings/fields/index.ts'

/**
 * Clips the gradient at a point, scales the parts that learn faster or more slowly, and adds the
 * weight decay.
 */
export async function applyClippingAndDecay(
  gradient: Vector,
  at: Vector,
  model: Model,
  config: RunConfig,
): Promise<void> {
  if (config.clipNorm > 0) await clip(gradient, config.clipNorm)
  const parts = model.parameters.filter(({ rate }) => rate !== undefined)
  for (const { rate = 1, offset, size } of parts) gradient.scalePart(rate, offset, size)
  const decay = getGradientDecay(getEffectiveOptimizer(config), config.weightDecay)
  if (decay > 0) gradient.add(decay, at)
  for (const { rate, offset, size } of parts) if (rate === 0) gradient.scalePart(0, offset, size)
}

/** g <- g min(1, maxNorm / ||g||) (Pascanu et al. 2013) */
async function clip(gradient: Vector, maxNorm: number): Promise<void> {
  if (gradient.gpu) return gradient.gpu.clip(maxNorm)
  const length = euclideanNorm(await gradient.read())
  if (length > maxNorm) gradient.scale(maxNorm / length)
}
