import { sliceBatch } from '../backends/parts.ts'
import { countExamples } from '../backends/plans.ts'
import type { ModelRunner } from '../backends/types.ts'
import type { Formula } from '../base/formula.ts'
import { createNormalSampler, type RandomSource } from '../base/random.ts'
import type { Vector } from '../base/vector.ts'
import type { Batch } from '../data/stored-images.ts'
import { clipped } from './gradient.ts'

/*
 * Differential privacy for each image (Abadi et al. 2016, DP-SGD). The gradient of each image is
 * clipped to at most `clip`, and the sum gets noise whose standard deviation is the noise
 * multiplier times `clip`. So nobody can tell from it whether an image was in the batch.
 */

/**
 * Writes (1/B) [ sum_b g_b min(1, clip / ||g_b||) + noise ], where B is the expected size of a
 * batch. With `isNoiseOnly`, the sum is left out.
 */
export async function computeNoisyGradient(
  runner: ModelRunner,
  parameters: Vector,
  batch: Batch,
  output: Vector,
  {
    clip,
    deviation: noiseStdDev,
    random,
    isNoiseOnly,
    expectedSize,
  }: {
    clip: number
    isNoiseOnly?: boolean
    expectedSize: number
    deviation: number
    random: Pick<RandomSource, 'uniform'>
  },
): Promise<void> {
  const count = countExamples(runner.model, batch)
  const { space, size } = output
  const [clippedSum, norm] = [space.zeros(size), space.allocate(1)]
  try {
    for (let example = 0; example < count; example++) {
      await runner.gradient(
        parameters,
        sliceBatch(runner.model, batch, { first: example, count: 1 }),
        output,
      )
      // One gradient is computed even if only noise is wanted, because the trainer reads a loss
      // after every step.
      if (isNoiseOnly || batch.isEmpty) break
      output.reduce('norm', norm)
      clippedSum.assign(addClipped, clippedSum, output, norm, clip)
    }
    const noise = new Float32Array(size).map(createNormalSampler(random, noiseStdDev))
    output
      .write(noise)
      .add(1, clippedSum)
      .scale(1 / expectedSize)
  } finally {
    for (const vector of [clippedSum, norm]) vector.dispose()
  }
}

/** A gradient without a finite length would drown the noise, so it is left out. */
export const addClipped: Formula = (m, sum, g, norm, clip) =>
  m.add(sum, m.ifFinite(norm, clipped(m, g, norm, clip)))
