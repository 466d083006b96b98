import { z } from 'zod'
import { randomStream } from '../base/random.ts'
import { countKeptEntries, keepLargest, ratio, selectTopK } from './select.ts'
import type { CompressorDefinition } from './types.ts'

const hyperparameters = z.object({
  ratio,
  sampleShare: z
    .number()
    .positive()
    .max(1)
    .default(0.05)
    .describe('Share of the entries from which the threshold is estimated'),
})

/**
 * If more than MAX_OVERSHOOT * k entries reach the threshold, exactly the k largest are sent, as in
 * the official code of Deep Gradient Compression.
 */
const MAX_OVERSHOOT = 1.3
/** Up to this many times k entries are fetched, so that an overshoot rarely needs a second search. */
const MAX_CANDIDATES = 4
const MIN_SAMPLE_SIZE = 100

/**
 * Sends about the k largest entries, found in one pass: those whose magnitude reaches a threshold.
 * The threshold is estimated from a sample, such that the fraction k / size of the sample reaches
 * it. If the threshold is zero, all entries other than zero reach it, and if these are too many,
 * the k largest are sent.
 */
export const sampledTopK: CompressorDefinition<typeof hyperparameters.shape> = {
  id: 'sampled-top-k',
  title: 'Top-k (sampled threshold)',
  source: 'GMC paper (arXiv 1905.12948), section 5; Lin et al. (2018)',
  hyperparameters,
  create({ ratio, sampleShare }, { size, seed, worker }) {
    const k = countKeptEntries(ratio, size)
    const sampleSize = Math.min(
      size,
      Math.max(MIN_SAMPLE_SIZE, Math.ceil(1 / ratio), Math.round(sampleShare * size)),
    )
    const thresholdRank = Math.max(1, Math.round((k / size) * sampleSize))
    return {
      async compress(v, step) {
        // The sample is spread evenly over the vector, and so over the layers, from a random start.
        const stride = Math.floor(size / sampleSize)
        const start = randomStream(seed, 'sample', worker, step).integer(size)
        const sample = { start, stride, count: sampleSize }
        const found = await v.findLargest({
          ...sample,
          rank: thresholdRank,
          maxCount: MAX_CANDIDATES * k,
        })
        if (!found) return { kind: 'sparse', size, ...(await selectTopK(v, k)) }
        const isTooMany = found.values.length > MAX_OVERSHOOT * k
        return { kind: 'sparse', size, ...(isTooMany ? keepLargest(found, k) : found) }
      },
    }
  },
}
