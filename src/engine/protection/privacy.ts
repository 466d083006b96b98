/*
 * Secure aggregation and differential privacy (DP-SGD), which stored settings call `masks` and
 * `noise`, and what they allow beside them.
 */

import { z } from 'zod'
import { type AlgorithmConfig, findAlgorithm } from '../algorithms/index.ts'
import type { ShardSizeSettings } from '../data/partition.ts'
import { hasUnevenShards, modalityOf, userDataOf } from '../modalities/index.ts'

const noiseFields = {
  clip: z
    .number()
    .positive()
    .max(1e6)
    .default(10)
    .describe(
      'Clipping norm of DP-SGD: the gradient of each example is scaled down to it, so that none stands out. Smaller norms need a larger learning rate. With clients, it bounds the update of each in a round',
    ),
  noise: z
    .number()
    .min(0.1)
    .max(1_000)
    .default(1)
    .describe(
      'Noise multiplier of DP-SGD: the standard deviation of the Gaussian noise, as a multiple of the clipping norm. More gives a smaller epsilon, and less accuracy',
    ),
}

/**
 * How a worker prevents others from learning about its images from what it sends. See
 * docs/guides/privacy.md.
 */
export const privacySchema = z.discriminatedUnion('id', [
  z.strictObject({ id: z.literal('none') }),
  z.strictObject({ id: z.literal('masks') }),
  z.strictObject({ id: z.literal('noise'), ...noiseFields }),
  z.strictObject({ id: z.literal('masks-and-noise'), ...noiseFields }),
])

interface Private {
  privacy: z.output<typeof privacySchema>
}

/** Whether averages hide what each worker sends. */
export const hasSecureAggregation = ({ privacy }: Private): boolean =>
  privacy.id === 'masks' || privacy.id === 'masks-and-noise'

/**
 * Returns how gradients are clipped and noised, or what clients send if there are any; null if
 * nothing is.
 */
export const differentialPrivacyOf = ({ privacy }: Private) => ('noise' in privacy ? privacy : null)

/** The same for gradients alone. */
export const dpSgdOf = (config: Private & { clients: number }) =>
  config.clients > 0 ? null : differentialPrivacyOf(config)

/** What the noise hides, one at a time. */
export const privacyUnitOf = (config: { clients: number; dataset: string }): string =>
  config.clients > 0 ? 'client' : modalityOf(config).nouns.example

/** Whether a shard may be longer or shorter than an epoch. */
export const mayDifferInSize = (config: ShardSizeSettings): boolean =>
  userDataOf(config) !== undefined || hasUnevenShards(config)

/**
 * Returns the share of the noise that each worker adds. Behind masks only sums are visible, so the
 * workers share it. Any N - 1 of them add the full noise, because each worker knows its own part.
 * That holds only if all parts have the same weight and batch size. Personal tensors are in no sum,
 * and later gradients depend on them, so they need all of the noise.
 */
export function shareOfNoise(
  config: Private & ShardSizeSettings & { algorithm: AlgorithmConfig; personal: string },
  workers: number,
): number {
  if (mayDifferInSize(config) || config.personal !== 'none') return 1
  return hasSecureAggregation(config) && findAlgorithm(config.algorithm)?.sendsOnlySums
    ? 1 / Math.sqrt(Math.max(1, workers - 1))
    : 1
}

/** With two workers, each could subtract its own part from the sum. */
export const MIN_SECURE_AGGREGATION_WORKERS = 3
