/*
 * Dropout (Srivastava et al. 2014). Its mask is a hash of integers: the seed that a batch has for
 * each image, the layer's index, and the value's position modulo `period`. So all backends choose
 * the same mask, on any number of threads, and the backward pass can compute it again. This file is
 * the reference for the kernels.
 */

import { mixBits } from '../base/random.ts'
import type { Layer } from './types.ts'

export type Dropout = Omit<Extract<Layer, { op: 'dropout' }>, 'op'>

/**
 * Converts a rate for the kernels: values whose 32 random bits are below `threshold` become 0, and
 * the others are multiplied by `factor`.
 */
export const toDropoutConstants = (rate: number) => ({
  threshold: Math.round(rate * 2 ** 32),
  factor: Math.fround(1 / (1 - rate)),
})

/**
 * Returns the factor of each value: 0, or 1 / (1 - rate).
 * @param size number of values for each image
 */
export function dropoutFactors(
  seeds: Uint32Array,
  size: number,
  { rate, index, period }: Dropout,
): Float32Array {
  const { threshold, factor } = toDropoutConstants(rate)
  return Float32Array.from({ length: seeds.length * size }, (_, i) => {
    const imageHash = mixBits(seeds[Math.floor(i / size)] + index)
    return mixBits(imageHash + (i % period)) >>> 0 < threshold ? 0 : factor
  })
}
