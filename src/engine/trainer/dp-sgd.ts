import { sliceBatch } from '../backends/parts.ts'
import { countExamples } from '../backends/plans.ts'
import type { ModelRunner } from '../backends/types.ts'
import { createNormalSampler, type RandomSource } from '../base/random.ts'
import type { Vector } from '../base/vector.ts'
import type { Batch } from '../data/stored-images.ts'

/*
 * Differential privacy for each image (Abadi et al. 2016, DP-SGD). The gradient of each image is
 * clipped to at most `clip`, and the sum gets noise with a standard deviation of `noise` times
 * `clip`. So nobody can tell from it whether an image was in the batch.
 */

/**
 * Writes (1/B) [ sum_b g_b min(1, clip / ||g_b||) + noise ] for a batch of B images; with
 * `isNoiseOnly`, the noise alone.
 */
export async function computeNoisyGradient(
  runner: ModelRunner,
  at: Vector,
  batch: Batch,
  into: Vector,
  {
    clip,
    deviation,
    random,
    isNoiseOnly,
  }: {
    clip: number
    isNoiseOnly?: boolean
    deviation: number
    random: Pick<RandomSource, 'uniform'>
  },
): Promise<void> {
  const count = countExamples(runner.model, batch)
  const sum = new Float32Array(into.size)
  const sumOnGpu = into.gpu?.zerosLike()
  for (let first = 0; first < count; first++) {
    await runner.gradient(at, sliceBatch(runner.model, batch, { first, count: 1 }), into)
    if (isNoiseOnly) break
    if (sumOnGpu) {
      into.gpu?.addClippedTo(sumOnGpu, clip)
      continue
    }
    const gradient = await into.read()
    let squares = 0
    // An ordinary loop, because Float32Array.reduce takes ten times as long, more than the gradient
    // itself.
    for (let k = 0; k < gradient.length; k++) squares += gradient[k] * gradient[k]
    const length = Math.sqrt(squares)
    // A gradient without a finite length would drown the noise, so it is left out.
    const factor = Number.isFinite(length) ? Math.min(1, clip / length) : 0
    if (factor > 0) for (let k = 0; k < sum.length; k++) sum[k] += factor * gradient[k]
  }
  const draw = createNormalSampler(random, deviation)
  for (let k = 0; k < sum.length; k++) sum[k] = (sum[k] + draw()) / count
  into.write(sum)
  if (sumOnGpu) into.add(1 / count, sumOnGpu)
  sumOnGpu?.dispose()
}
