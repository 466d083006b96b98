import { sliceBatch } from '../backends/parts.ts'
import { countExamples } from '../backends/plans.ts'
import type { ModelRunner } from '../backends/types.ts'
import { createNormalSampler, type RandomSource } from '../base/random.ts'
import type { Vector } from '../base/vector.ts'
import type { Batch } from '../data/stored-images.ts'

/*
 * Differential privacy for each image (Abadi et al. 2016, DP-SGD). The gradient of each image is
 * clipped to at most `clip`, and the sum gets noise whose standard deviation is the noise
 * multiplier times `clip`. So nobody can tell from it whether an image was in the batch.
 */

/**
 * Writes (1/B) [ sum_b g_b min(1, clip / ||g_b||) + noise ] for a batch of B images; with
 * `isNoiseOnly`, the noise alone.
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
  }: {
    clip: number
    isNoiseOnly?: boolean
    deviation: number
    random: Pick<RandomSource, 'uniform'>
  },
): Promise<void> {
  const count = countExamples(runner.model, batch)
  const clippedSum = new Float32Array(output.size)
  const sumOnGpu = output.gpu?.zerosLike()
  for (let example = 0; example < count; example++) {
    await runner.gradient(
      parameters,
      sliceBatch(runner.model, batch, { first: example, count: 1 }),
      output,
    )
    // One gradient is computed even if only noise is wanted, because the trainer reads a loss after
    // every step.
    if (isNoiseOnly) break
    if (sumOnGpu) {
      output.gpu?.addClippedTo(sumOnGpu, clip)
      continue
    }
    const gradient = await output.read()
    let squaredNorm = 0
    // An ordinary loop, because Float32Array.reduce takes ten times as long, more than the gradient
    // itself.
    for (let k = 0; k < gradient.length; k++) squaredNorm += gradient[k] * gradient[k]
    const norm = Math.sqrt(squaredNorm)
    // A gradient without a finite length would drown the noise, so it is left out.
    const factor = Number.isFinite(norm) ? Math.min(1, clip / norm) : 0
    if (factor > 0)
      for (let k = 0; k < clippedSum.length; k++) clippedSum[k] += factor * gradient[k]
  }
  const drawNoise = createNormalSampler(random, noiseStdDev)
  for (let k = 0; k < clippedSum.length; k++) clippedSum[k] = (clippedSum[k] + drawNoise()) / count
  output.write(clippedSum)
  if (sumOnGpu) output.add(1 / count, sumOnGpu)
  sumOnGpu?.dispose()
}
