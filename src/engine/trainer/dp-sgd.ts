import erfc from '@stdlib/math-base-special-erfc'
import exp from '@stdlib/math-base-special-exp'
import { partOf } from '../backends/parts.ts'
import { countOf } from '../backends/plans.ts'
import type { Batch, ModelRunner } from '../backends/types.ts'
import { normal, type RandomSource } from '../base/random.ts'
import type { Vector } from '../base/vector.ts'
import { drawnClients } from '../data/clients.ts'
import { differentialPrivacyOf, mayDifferInSize } from '../protection/privacy.ts'
import { hasClients } from '../settings/fields/clients.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import { imagesPerWorker } from '../settings/fields/training.ts'
import type { MetricEvent } from './events.ts'

/*
 * Differential privacy for each image (Abadi et al. 2016, DP-SGD). The gradient of each image is clipped to at most `clip`, and the sum
 * gets noise with a standard deviation of `noise` times `clip`. So nobody can tell from it whether an image was in the batch.
 */

/**
 * Delta of (epsilon, delta) differential privacy: the probability that the promise of epsilon fails. It should be below one divided by the
 * number of images.
 */
export const DELTA = 1e-5

/** Writes (1/B) [ sum_b g_b min(1, clip / ||g_b||) + noise ] for a batch of B images. */
export async function noisyGradient(
  runner: ModelRunner,
  at: Vector,
  batch: Batch,
  into: Vector,
  { clip, deviation, random }: { clip: number; deviation: number; random: Pick<RandomSource, 'uniform'> },
): Promise<void> {
  const count = countOf(runner.model, batch)
  const sum = new Float32Array(into.size)
  const sumOnGpu = into.gpu?.zerosLike()
  for (let first = 0; first < count; first++) {
    await runner.gradient(at, partOf(runner.model, batch, { first, count: 1 }), into)
    if (sumOnGpu) {
      into.gpu?.addClippedTo(sumOnGpu, clip)
      continue
    }
    const gradient = await into.read()
    let squares = 0
    // An ordinary loop, because Float32Array.reduce takes ten times as long, more than the gradient itself.
    for (let k = 0; k < gradient.length; k++) squares += gradient[k] * gradient[k]
    const length = Math.sqrt(squares)
    // A gradient without a finite length would drown the noise, so it is left out.
    const factor = Number.isFinite(length) ? Math.min(1, clip / length) : 0
    if (factor > 0) for (let k = 0; k < sum.length; k++) sum[k] += factor * gradient[k]
  }
  const draw = normal(random, deviation)
  for (let k = 0; k < sum.length; k++) sum[k] = (sum[k] + draw()) / count
  into.write(sum)
  if (sumOnGpu) into.add(1 / count, sumOnGpu)
  sumOnGpu?.dispose()
}

/**
 * Epsilon of (epsilon, DELTA) differential privacy: a limit for what a run has revealed about any image after so many steps. Null without
 * noise.
 *
 * Each example is in at most one batch of each pass over its shard. Epsilon would be smaller if the others did not know in which, but they do: the order follows from the
 * run's seed. With clients, it is a limit for what was revealed about any client, and follows from the one that has taken part most often.
 * @param passes if shards may differ in size: those of the worker that has gone through its shard most often, which is the one with the smallest
 */
export function epsilonAfter(steps: number, config: RunConfig, passes: number): number | null {
  const noise = differentialPrivacyOf(config)
  if (!noise) return null
  if (hasClients(config)) return epsilonOf(maxTurns(config, steps), noise.noise)
  // If no worker has said how small its shard is, it may be a single batch.
  const used = mayDifferInSize(config) ? passes || steps : steps / Math.floor(imagesPerWorker(config) / config.batchSize)
  return epsilonOf(Math.ceil(used), noise.noise)
}

/** The passes for `epsilonAfter`, from the last steps that the workers have reported. */
export const passesIn = (events: readonly MetricEvent[]): number =>
  events.reduce((most, event) => (event.type === 'step' ? Math.max(most, event.epoch) : most), 0)

/** The smallest noise multiplier, in tenths, with which so many passes stay within an epsilon. */
export function noiseFor(epsilon: number, passes: number): number {
  let tenths = 1
  while (deltaOf(epsilon, (10 * Math.sqrt(passes)) / tenths) > DELTA) tenths++
  return tenths / 10
}

/** How often the client that took part most often has done so, after each round. Pages ask again and again, also about earlier rounds. */
let counted = { key: '', times: new Uint32Array(), mostAfter: [0] }

function maxTurns({ clients, clientsPerRound, seed }: RunConfig, rounds: number): number {
  const key = `${clients} ${clientsPerRound} ${seed}`
  if (counted.key !== key) counted = { key, times: new Uint32Array(clients), mostAfter: [0] }
  const { times, mostAfter } = counted
  for (let round = mostAfter.length - 1; round < rounds; round++) {
    let most = mostAfter[round]
    for (const client of drawnClients({ clients, clientsPerRound, seed }, round)) most = Math.max(most, ++times[client])
    mostAfter.push(most)
  }
  return mostAfter[rounds]
}

/**
 * Epsilon of a value that was revealed `times` times with Gaussian noise. This is exact: together it reveals as much as once with noise /
 * sqrt(times) (Dong, Roth and Su 2022, corollary 3.3).
 */
export function epsilonOf(times: number, noise: number, delta = DELTA): number {
  if (times === 0) return 0
  const mu = Math.sqrt(times) / noise
  let [low, high] = [0, 1]
  while (deltaOf(high, mu) > delta) {
    if (high > MAX_EPSILON) return Number.POSITIVE_INFINITY
    high *= 2
  }
  for (let i = 0; i < 50; i++) {
    const middle = (low + high) / 2
    if (deltaOf(middle, mu) > delta) low = middle
    else high = middle
  }
  return high
}

/** The largest epsilon that is computed. Beyond it exp is not finite, and nothing is protected any more. */
const MAX_EPSILON = 300

/** The smallest delta for an epsilon: Phi(mu / 2 - epsilon / mu) - e^epsilon Phi(-mu / 2 - epsilon / mu) (Balle and Wang 2018, theorem 8). */
export const deltaOf = (epsilon: number, mu: number): number =>
  belowNormal(mu / 2 - epsilon / mu) - exp(epsilon) * belowNormal(-mu / 2 - epsilon / mu)

/** Phi, the distribution function of the normal distribution */
const belowNormal = (x: number) => erfc(-x / Math.SQRT2) / 2
