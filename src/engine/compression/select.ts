/*
 * Selects the k entries of largest magnitude in a vector, for the top-k compressors.
 */

import { z } from 'zod'
import type { Entries, Selection } from '../base/device.ts'
import type { Vector } from '../base/vector.ts'

export const ratio = z
  .number()
  .positive()
  .max(1)
  .default(0.01)
  .describe('Share k/d of the entries that are sent')

/** Returns k for a vector of this length, which is at least 1. */
export function countKeptEntries(ratio: number, size: number): number {
  return Math.max(1, Math.min(size, Math.round(ratio * size)))
}

/**
 * Returns the k-th largest value (k from 1), by quickselect. Reorders `values`. NaN counts as the
 * smallest value.
 */
export function kthLargest(values: Float32Array, k: number): number {
  for (let i = 0; i < values.length; i++)
    if (Number.isNaN(values[i])) values[i] = Number.NEGATIVE_INFINITY
  const target = values.length - k
  let low = 0
  let high = values.length - 1
  while (low < high) {
    const pivot = medianOfThree(values[low], values[(low + high) >> 1], values[high])
    let i = low
    let j = high
    while (i <= j) {
      while (values[i] < pivot) i++
      while (values[j] > pivot) j--
      if (i > j) break
      const swapped = values[i]
      values[i++] = values[j]
      values[j--] = swapped
    }
    if (target <= j) high = j
    else if (target >= i) low = i
    else break
  }
  return values[target]
}

function medianOfThree(a: number, b: number, c: number): number {
  return Math.max(Math.min(a, b), Math.min(Math.max(a, b), c))
}

/**
 * Returns the positions of the k largest magnitudes, ascending. Of equal magnitudes, the first ones
 * are taken.
 */
export function largestMagnitudes(values: Float32Array, k: number): Uint32Array {
  const candidates = findCandidatesByHistogram(values, k)
  if (!candidates) return selectLargest(values, k)
  const indices = selectLargest(gatherValues(values, candidates), k)
  for (let i = 0; i < k; i++) indices[i] = candidates[indices[i]]
  return indices
}

/**
 * A histogram of magnitudes, by their exponent and the first two bits of their mantissa. The last
 * four bins have infinity and NaN.
 */
const histogram = new Int32Array(1_024)

/**
 * Returns the positions in the fewest top bins that hold k magnitudes, which is several times as
 * fast as quickselect on all. Null for short vectors and for those that are not finite.
 */
function findCandidatesByHistogram(values: Float32Array, k: number): Uint32Array | null {
  if (values.length < histogram.length) return null
  const bits = new Int32Array(values.buffer, values.byteOffset, values.length)
  /**
   * Bits 21 to 30 of a float32 are its bin: the shift drops the rest of the mantissa, and the mask
   * drops the sign.
   */
  histogram.fill(0)
  for (let i = 0; i < bits.length; i++) histogram[(bits[i] >> 21) & 1_023]++
  if (histogram.subarray(-4).some(Boolean)) return null
  let lowestBin = histogram.length
  let count = 0
  while (count < k && lowestBin > 0) count += histogram[--lowestBin]
  const positions = new Uint32Array(count)
  for (let i = 0, foundCount = 0; foundCount < count; i++) {
    positions[foundCount] = i
    // This adds 1 if the entry's bin is at least `lowestBin`, without a branch.
    foundCount += (lowestBin - 1 - ((bits[i] >> 21) & 1_023)) >>> 31
  }
  return positions
}

/** Returns the k-th largest magnitude (k from 1). */
function kthMagnitude(values: Float32Array, k: number): number {
  const magnitudes = new Float32Array(values.length)
  for (let i = 0; i < values.length; i++) magnitudes[i] = Math.abs(values[i])
  return kthLargest(magnitudes, k)
}

function selectLargest(values: Float32Array, k: number): Uint32Array {
  const threshold = kthMagnitude(values, k)
  const indices = new Uint32Array(k)
  let aboveCount = 0
  for (let i = 0; i < values.length; i++) if (Math.abs(values[i]) > threshold) aboveCount++
  let tiesLeft = k - aboveCount
  let count = 0
  for (let i = 0; i < values.length && count < k; i++) {
    const magnitude = Math.abs(values[i])
    // The negated comparison makes NaN count as a tie, so that k positions are always found.
    if (magnitude > threshold || (!(magnitude < threshold) && tiesLeft-- > 0)) indices[count++] = i
  }
  return indices
}

/** Returns the k entries of largest magnitude. */
function largestEntries(values: Float32Array, k: number): Entries {
  const indices = largestMagnitudes(values, k)
  return { indices, values: gatherValues(values, indices) }
}

/** Returns the threshold of `Device.findLargest` for values in main memory. */
export function findThreshold(values: Float32Array, { rank, start, stride, count }: Selection) {
  let sample = values
  if (count < values.length) {
    sample = new Float32Array(count)
    for (let i = 0; i < count; i++) sample[i] = values[(start + i * stride) % values.length]
  }
  const candidates = findCandidatesByHistogram(sample, rank)
  return kthMagnitude(candidates ? gatherValues(sample, candidates) : sample, rank)
}

/** A device returns up to this many entries more than k, to include ties with the k-th. */
const MAX_TIES = 256

/**
 * Returns the k largest entries of a vector. It is read as a whole only if it has more than
 * MAX_TIES ties, or fewer than k entries that are not zero.
 */
export async function selectTopK(v: Vector, k: number): Promise<Entries> {
  const wholeVector = { start: 0, stride: 1, count: v.size }
  const candidates = await v.findLargest({ ...wholeVector, rank: k, maxCount: k + MAX_TIES })
  if (!candidates || candidates.values.length < k) return largestEntries(await v.read(), k)
  return keepLargest(candidates, k)
}

export function keepLargest(candidates: Entries, k: number): Entries {
  if (candidates.values.length === k) return candidates
  const { indices, values } = largestEntries(candidates.values, k)
  return { indices: indices.map((candidateIndex) => candidates.indices[candidateIndex]), values }
}

/** Returns the values at these positions. */
export function gatherValues(values: Float32Array, indices: Uint32Array): Float32Array {
  const gathered = new Float32Array(indices.length)
  for (let k = 0; k < indices.length; k++) gathered[k] = values[indices[k]]
  return gathered
}
