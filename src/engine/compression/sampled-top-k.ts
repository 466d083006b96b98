import { z } from 'zod'
import { randomStream } from '../base/random.ts'
import { candidatesOf, countOf, kthMagnitude, largestOf, ratio } from './select.ts'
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
 * If more than CAP * k entries reach the threshold, exactly the k largest are sent, as in the
 * official DGC code.
 */
const CAP = 1.3
const MIN_SAMPLE = 100

/**
 * Sends the entries that reach a threshold, which is estimated from a sample: the same share of the
 * sample reaches it as k is of the vector. This gives about k entries in one pass. If the threshold
 * is zero, all entries other than zero reach it, and if these are too many, the k largest are sent.
 */
export const sampledTopK: CompressorDefinition<typeof hyperparameters.shape> = {
  id: 'sampled-top-k',
  title: 'Top-k (sampled threshold)',
  source: 'GMC paper (arXiv 1905.12948), section 5; Lin et al. (2018)',
  hyperparameters,
  create({ ratio, sampleShare }, { size, seed, worker }) {
    const k = countOf(ratio, size)
    const sampleSize = Math.min(
      size,
      Math.max(MIN_SAMPLE, Math.ceil(1 / ratio), Math.round(sampleShare * size)),
    )
    const rank = Math.max(1, Math.round((k / size) * sampleSize))
    const most = Math.floor(CAP * k)
    return {
      async compress(v, step) {
        // The sample is spread evenly over the vector, and so over the layers, from a random start.
        const stride = Math.floor(size / sampleSize)
        const start = randomStream(seed, 'sample', worker, step).integer(size)
        // A GPU sends the k largest along, because asking for them afterwards would mean waiting
        // twice.
        const candidates = candidatesOf(v, k)
        const reaching = v.gpu
          ? v.gpu.reachingRank(rank, most, { start, stride, count: sampleSize })
          : v.reaching(kthMagnitude(await v.sample(start, stride, sampleSize), rank), most)
        const [entries] = await Promise.all([reaching, candidates])
        return { kind: 'sparse', size, ...(entries ?? (await largestOf(v, k, candidates))) }
      },
    }
  },
}
