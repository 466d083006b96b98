/* Secure aggregation and differential privacy (DP-SGD), which stored settings call `masks` and `noise`, and what they allow beside them. */

import { z } from 'zod'
import { type AlgorithmConfig, type AlgorithmDefinition, findAlgorithm } from '../algorithms/index.ts'
import { type Division, hasUnevenShards } from '../data/partition.ts'
import { modalityOf, userDataOf } from '../modalities/index.ts'
import type { Issue } from '../settings/fields/setting.ts'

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

/** How a worker prevents others from learning about its images from what it sends. See docs/guides/privacy.md. */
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
export const hasSecureAggregation = ({ privacy }: Private): boolean => privacy.id === 'masks' || privacy.id === 'masks-and-noise'

/** Returns how gradients are clipped and noised, or what clients send if there are any; null if nothing is. */
export const differentialPrivacyOf = ({ privacy }: Private) => ('noise' in privacy ? privacy : null)

/** The same for gradients alone. */
export const dpSgdOf = (config: Private & { clients: number }) => (config.clients > 0 ? null : differentialPrivacyOf(config))

/** What the noise hides, one at a time. */
export const privacyUnitOf = (config: { clients: number; dataset: string }): string =>
  config.clients > 0 ? 'client' : modalityOf(config).nouns.example

/** Whether a shard may be longer or shorter than an epoch. */
export const mayDifferInSize = (config: Division): boolean => userDataOf(config) !== undefined || hasUnevenShards(config)

/**
 * Returns the share of the noise that each worker adds. Behind masks only sums are visible, so the workers share it. Any N - 1 of them add the
 * full noise, because each worker knows its own part. That holds only if all parts have the same weight and batch size.
 * Personal tensors are in no sum, and later gradients depend on them, so they need all of the noise.
 */
export function shareOfNoise(config: Private & Division & { algorithm: AlgorithmConfig; personal: string }, workers: number): number {
  if (mayDifferInSize(config) || config.personal !== 'none') return 1
  return hasSecureAggregation(config) && findAlgorithm(config.algorithm)?.sendsOnlySums ? 1 / Math.sqrt(Math.max(1, workers - 1)) : 1
}

/** The settings that must go together with the privacy. */
interface Checked extends Private, Division {
  algorithm: AlgorithmConfig
  aggregation: string
  compressor: { id: string }
  defence: string
  float16: boolean
  model: string
  whitening: boolean
  workers: number
  clients: number
}

/** Finds settings that do not go together with the chosen privacy. */
export function privacyIssues(config: Checked): Issue[] {
  const { algorithm, aggregation, compressor, defence, float16, model, whitening, workers } = config
  const issues: Issue[] = []
  const refuse = (field: string, message: string) => issues.push({ field, message })
  if (differentialPrivacyOf(config) && model.endsWith('-bn'))
    refuse('model', 'allowed with differential privacy: models without batch normalization, which mixes the images of a batch')
  if (differentialPrivacyOf(config) && whitening)
    refuse('whitening', 'allowed with differential privacy: false. Its filters follow from the images, and get no noise')
  if (config.clients > 0) {
    if (hasSecureAggregation(config))
      refuse('privacy.id', 'allowed with clients: none, dp. Workers add up what clients send before they send it')
    if (differentialPrivacyOf(config) && findAlgorithm(algorithm)?.clientsSendMore)
      refuse(
        'privacy.id',
        `allowed with ${findAlgorithm(algorithm)?.title} and clients: none. Its clients send more than a model, which gets no noise`,
      )
    return issues
  }
  if (!hasSecureAggregation(config)) return issues

  const { title, partners, compressors = 0, whyNoSecureAggregation = whyNot[partners] } = findAlgorithm(algorithm) as AlgorithmDefinition
  if (whyNoSecureAggregation) refuse('privacy.id', `allowed with ${title}: none, dp. ${whyNoSecureAggregation}`)
  if (workers < 3)
    refuse('workers', 'allowed with secure aggregation: at least 3. Of two workers each could subtract its own part from the sum')
  if (defence !== 'none')
    refuse('defence', 'allowed with secure aggregation: none. Robust aggregation compares what single workers send, which masks hide')
  if (aggregation === 'ring') refuse('aggregation', 'allowed with secure aggregation: all-gather, server')
  if (float16) refuse('float16', 'allowed with secure aggregation: false. Masks need whole numbers, of 64 bits a value')
  if (compressors > 0 && !['block', 'identity'].includes(compressor.id))
    refuse(
      'compressor.id',
      'allowed with secure aggregation: block, identity. With the others each worker sends other positions, which also tell something',
    )
  return issues
}

const whyNot: Record<AlgorithmDefinition['partners'], string | undefined> = {
  neighbors: 'Its workers have to read what each neighbor sends. Secure aggregation needs global averages, as FedAvg and GMC make them',
  everybody: undefined,
  nobody: 'Nobody sends anything that masks could hide',
}
