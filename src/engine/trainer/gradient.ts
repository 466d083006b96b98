/* What happens to a gradient before an optimizer gets it. */

import { getEffectiveOptimizer } from '../algorithms/index.ts'
import { euclideanNorm } from '../base/sums.ts'
import type { Vector } from '../base/vector.ts'
import type { Model } from '../models/types.ts'
import { getGradientDecay } from '../optimizers/index.ts'
import type { RunConfig } from '../settings/fields/index.ts'

/**
 * Clips the gradient, scales it for the tensors that have their own learning rate factor (`rate`),
 * and adds the weight decay.
 */
export async function applyClippingAndDecay(
  gradient: Vector,
  parameters: Vector,
  model: Model,
  config: RunConfig,
): Promise<void> {
  if (config.clipNorm > 0) await clip(gradient, config.clipNorm)
  const tensorsWithOwnRate = model.parameters.filter(({ rate }) => rate !== undefined)
  for (const { rate = 1, offset, size } of tensorsWithOwnRate)
    gradient.scalePart(rate, offset, size)
  const decay = getGradientDecay(getEffectiveOptimizer(config), config.weightDecay)
  if (decay > 0) gradient.add(decay, parameters)
  // A tensor with the factor 0 must never change, so its weight decay is removed again.
  for (const { rate, offset, size } of tensorsWithOwnRate)
    if (rate === 0) gradient.scalePart(0, offset, size)
}

/** g <- g min(1, maxNorm / ||g||) (Pascanu et al. 2013) */
async function clip(gradient: Vector, maxNorm: number): Promise<void> {
  if (gradient.gpu) return gradient.gpu.clip(maxNorm)
  const norm = euclideanNorm(await gradient.read())
  if (norm > maxNorm) gradient.scale(maxNorm / norm)
}
