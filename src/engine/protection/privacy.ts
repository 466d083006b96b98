/*
 * The settings of secure aggregation and differential privacy (DP-SGD). A client is a simulated
 * device that a worker plays for one round.
 */

import { z } from 'zod'
import { type AlgorithmConfig, findAlgorithm } from '../algorithms/index.ts'
import type { ShardSizeSettings } from '../data/partition.ts'
import { findUserData, getModality, hasUnevenShards } from '../modalities/index.ts'

const noiseFields = {
  dpClipNorm: z
    .number()
    .positive()
    .max(1e6)
    .default(10)
    .describe(
      'Clipping norm of DP-SGD: the gradient of each example is scaled down to it, so that none stands out. Smaller norms need a larger learning rate. With clients, it bounds the update of each in a round',
    ),
  noiseMultiplier: z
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
  z.strictObject({ id: z.literal('secure-aggregation') }),
  z.strictObject({ id: z.literal('dp'), ...noiseFields }),
  z.strictObject({ id: z.literal('secure-aggregation-and-dp'), ...noiseFields }),
])

/**
 * The setting `privacy` combines two protections. These boolean switches, with their help texts,
 * turn each of them on or off.
 */
export const privacySwitches = {
  secureAggregation:
    'Secure aggregation: pairwise masks hide what each worker sends, and cancel in the sum',
  differentialPrivacy:
    'Differential privacy (DP-SGD): gradients of single examples are clipped, and their sum gets Gaussian noise',
} as const

type PrivacySwitch = keyof typeof privacySwitches

export const isPrivacySwitch = (name: string): name is PrivacySwitch =>
  Object.hasOwn(privacySwitches, name)

/**
 * Returns `privacy.id` with one protection turned on or off, and the other unchanged. An unknown id
 * is returned unchanged, for the schema to refuse.
 */
export function applyPrivacySwitch<Id>(id: Id, name: PrivacySwitch, isOn: boolean): Id | string {
  // An id's index is a bit set: 1 for secure aggregation, and 2 for differential privacy.
  const ids = ['none', 'secure-aggregation', 'dp', 'secure-aggregation-and-dp']
  const bits = ids.indexOf(String(id ?? 'none'))
  if (bits < 0) return id
  const switchBit = name === 'secureAggregation' ? 1 : 2
  return ids[isOn ? bits | switchBit : bits & ~switchBit]
}

export interface PrivacySettings {
  privacy: z.output<typeof privacySchema>
}

/** Whether averages hide what each worker sends. */
export const hasSecureAggregation = ({ privacy }: PrivacySettings): boolean =>
  privacy.id === 'secure-aggregation' || privacy.id === 'secure-aggregation-and-dp'

/**
 * Returns the clipping norm and the noise multiplier, or null without differential privacy. They
 * apply to gradients, or to the updates of clients if the run has any.
 */
export const findDifferentialPrivacy = ({ privacy }: PrivacySettings) =>
  'noiseMultiplier' in privacy ? privacy : null

/**
 * Returns the settings of DP-SGD, or null if the run has no noise, or adds it to the updates of
 * clients instead.
 */
export const findDpSgd = (config: PrivacySettings & { clients: number }) =>
  config.clients > 0 ? null : findDifferentialPrivacy(config)

/** Names the unit of privacy: a client, or one example. */
export const getPrivacyUnit = (config: { clients: number; dataset: string }): string =>
  config.clients > 0 ? 'client' : getModality(config).nouns.example

/** Whether shards may differ in size. */
const mayShardsDifferInSize = (config: ShardSizeSettings): boolean =>
  findUserData(config) !== undefined || hasUnevenShards(config)

/**
 * Returns the share of the noise's standard deviation that each worker adds. With secure
 * aggregation, only sums are visible, so the workers can split the noise. A worker can subtract its
 * own part, so any N - 1 workers must add the full noise.
 *
 * Splitting needs equal weights and batch sizes on all workers. It also fails with personal
 * tensors, which are never sent: later gradients depend on them, so each worker needs the full
 * noise.
 */
export function computeNoiseShare(
  config: PrivacySettings & ShardSizeSettings & { algorithm: AlgorithmConfig; personal: string },
  workers: number,
): number {
  if (mayShardsDifferInSize(config) || config.personal !== 'none') return 1
  return hasSecureAggregation(config) && findAlgorithm(config.algorithm)?.sendsOnlySums
    ? 1 / Math.sqrt(Math.max(1, workers - 1))
    : 1
}

/** With two workers, each could subtract its own part from the sum, and so learn the other's. */
export const MIN_SECURE_AGGREGATION_WORKERS = 3
