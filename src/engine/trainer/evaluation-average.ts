/* The averages of an evaluation, which send as little as they can. */

import { sha256 } from '@noble/hashes/sha2.js'
import type { Communicator, RoundArray, SentBytes } from './communicator.ts'

export const asEvaluationArray = (values: Float32Array): RoundArray => ({
  kind: 'evaluation',
  values,
})

/** Evaluations may send this share of the training bytes. */
const MAX_EVALUATION_TRAFFIC_SHARE = 0.1
/** Bytes that each worker sends for every value of a mean (p2p/exchange/slices.ts). */
function estimateBytesPerValue(workers: number): number {
  let hops = 4
  if (workers <= 64) hops = 3
  if (workers <= 8) hops = 2
  return (hops * 4 * (workers - 1)) / workers
}

/** Number of bytes of each vector's sha256 that workers compare. */
const FINGERPRINT_BYTES = 8

/**
 * Replaces each array by its mean over all workers. Arrays that are the same on all workers, like
 * models after a global average, are not sent. To find them, workers average a few bytes of each
 * array's hash: N whole numbers x are equal if N (sum of x^2) = (sum of x)^2. Resolves with false,
 * without averaging, if evaluations would send too much; all workers decide by the mean of what
 * they have `sent`.
 */
export async function averageWhatDiffers(
  arrays: RoundArray[],
  communicator: Communicator,
  sent: SentBytes | null,
): Promise<boolean> {
  const { size } = communicator
  const fingerprints = arrays.flatMap(({ values }) => [
    ...sha256(new Uint8Array(values.buffer, values.byteOffset, values.byteLength)).subarray(
      0,
      FINGERPRINT_BYTES,
    ),
  ])
  const sharedNumbers = Float32Array.from([
    ...fingerprints,
    ...fingerprints.map((byte) => byte * byte),
    sent?.payload ?? 0,
    sent?.control ?? 0,
  ])
  await communicator.average([asEvaluationArray(sharedNumbers)])
  // Sums of up to 128 squared bytes are whole numbers below 2^24, so float32 means keep them
  // exactly.
  const sums = Array.from(sharedNumbers, (mean) => Math.round(mean * size))
  const isSame = fingerprints.map(
    (_, i) => size * sums[fingerprints.length + i] === sums[i] * sums[i],
  )
  const differingArrays = arrays.filter(
    (_, a) => !isSame.slice(a * FINGERPRINT_BYTES, (a + 1) * FINGERPRINT_BYTES).every(Boolean),
  )
  if (differingArrays.length === 0) return true
  const [payload, control] = sharedNumbers.subarray(2 * fingerprints.length)
  // The last evaluation always sends its models, so its bytes are counted in advance: hence the
  // factor 2.
  const expectedBytes =
    2 *
    estimateBytesPerValue(size) *
    differingArrays.reduce((sum, { values }) => sum + values.length, 0)
  if (sent && control + expectedBytes > MAX_EVALUATION_TRAFFIC_SHARE * payload) return false
  await communicator.average(differingArrays)
  return true
}
