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

/** Without the sign, the bits of floats are ordered as their magnitudes, and NaN is the largest. */
const MAGNITUDE_BITS = 0x7fffffff
const viewBits = (values: Float32Array) =>
  new Int32Array(values.buffer, values.byteOffset, values.length)

const histogram = new Int32Array(2 ** 10)

/**
 * Radix selection: a histogram of the first ten bits tells which of them the k-th largest magnitude
 * has (k from 1). Only the values that agree with it go on to the next ten.
 * @returns the bits of that magnitude, and how many of the k largest are equal to it
 */
function findKthMagnitude(bits: Int32Array, k: number, shift = 21): [number, number] {
  const first = bits[0] & MAGNITUDE_BITS
  if (bits.every((other) => (other & MAGNITUDE_BITS) === first)) return [first, k]
  histogram.fill(0)
  for (let i = 0; i < bits.length; i++) histogram[(bits[i] >> shift) & 1_023]++
  let digit = 1_023
  while (k > histogram[digit]) k -= histogram[digit--]
  const agreeing = new Int32Array(histogram[digit])
  for (let i = 0, count = 0; count < agreeing.length; i++)
    if (((bits[i] >> shift) & 1_023) === digit) agreeing[count++] = bits[i]
  return findKthMagnitude(agreeing, k, Math.max(0, shift - 10))
}

/**
 * Returns the positions of the k largest magnitudes, ascending. Of equal magnitudes, the first ones
 * are taken.
 */
export function largestMagnitudes(values: Float32Array, k: number): Uint32Array {
  const bits = viewBits(values)
  let [threshold, tiesLeft] = findKthMagnitude(bits, k)
  const indices = new Uint32Array(k)
  for (let i = 0, count = 0; count < k; i++) {
    const magnitude = bits[i] & MAGNITUDE_BITS
    if (magnitude >= threshold && (magnitude > threshold || tiesLeft-- > 0)) indices[count++] = i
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
  const [threshold] = findKthMagnitude(viewBits(sample), rank)
  return new Float32Array(Int32Array.of(threshold).buffer)[0]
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
