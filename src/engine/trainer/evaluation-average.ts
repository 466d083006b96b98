/*
 * Averages the workers' vectors for an evaluation, while sending as few bytes as possible.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import type { Communicator, RoundArray, SentBytes } from './communicator.ts'

export const asEvaluationArray = (values: Float32Array): RoundArray => ({
  kind: 'evaluation',
  values,
})

/** Evaluations may send this share of the training bytes. */
const MAX_EVALUATION_TRAFFIC_SHARE = 0.1
/**
 * Estimates the bytes that each worker sends for one value of a mean. With more workers, the
 * all-reduce has more stages (p2p/exchange/slices.ts).
 */
function estimateBytesPerValue(workerCount: number): number {
  let transfersPerValue = 4
  if (workerCount <= 64) transfersPerValue = 3
  if (workerCount <= 8) transfersPerValue = 2
  return (transfersPerValue * Float32Array.BYTES_PER_ELEMENT * (workerCount - 1)) / workerCount
}

/** Number of bytes of each vector's sha256 that workers compare. */
const HASH_BYTES_PER_ARRAY = 8

/**
 * Replaces each array by its mean over all workers. Arrays that are the same on all workers, like
 * models after a global average, are not sent. To find them, workers average a few bytes of each
 * array's hash: N whole numbers x are equal if N (sum of x^2) = (sum of x)^2.
 *
 * Resolves with false, without averaging, if evaluations would exceed their share of the traffic.
 * All workers reach the same decision, because it uses the mean of their `sentBytes`. A `sentBytes` of null means no
 * limit.
 */
export async function averageWhatDiffers(
  arrays: RoundArray[],
  communicator: Communicator,
  sentBytes: SentBytes | null,
): Promise<boolean> {
  const { size: workerCount } = communicator
  const hashBytes = arrays.flatMap(({ values }) => [
    ...sha256(new Uint8Array(values.buffer, values.byteOffset, values.byteLength)).subarray(
      0,
      HASH_BYTES_PER_ARRAY,
    ),
  ])
  const hashesAndTraffic = Float32Array.from([
    ...hashBytes,
    ...hashBytes.map((byte) => byte * byte),
    sentBytes?.payload ?? 0,
    sentBytes?.control ?? 0,
  ])
  await communicator.average([asEvaluationArray(hashesAndTraffic)])
  // Sums of up to 128 squared bytes are whole numbers below 2^24, so float32 means keep them
  // exactly.
  const sums = Array.from(hashesAndTraffic, (mean) => Math.round(mean * workerCount))
  const isByteSame = hashBytes.map(
    (_, i) => workerCount * sums[hashBytes.length + i] === sums[i] * sums[i],
  )
  const differingArrays = arrays.filter(
    (_, arrayIndex) =>
      !isByteSame
        .slice(arrayIndex * HASH_BYTES_PER_ARRAY, (arrayIndex + 1) * HASH_BYTES_PER_ARRAY)
        .every(Boolean),
  )
  if (differingArrays.length === 0) return true
  const [meanPayloadBytes, meanControlBytes] = hashesAndTraffic.subarray(2 * hashBytes.length)
  // The factor 2 reserves the bytes of the final evaluation, which always sends its models.
  const expectedBytes =
    2 *
    estimateBytesPerValue(workerCount) *
    differingArrays.reduce((sum, { values }) => sum + values.length, 0)
  // Earlier evaluations are counted among the control bytes, and training among the payload.
  if (
    sentBytes &&
    meanControlBytes + expectedBytes > MAX_EVALUATION_TRAFFIC_SHARE * meanPayloadBytes
  )
    return false
  await communicator.average(differingArrays)
  return true
}
