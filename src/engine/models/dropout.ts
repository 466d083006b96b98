/*
 * Dropout (Srivastava et al. 2014) sets some values to 0 in each training step, so that a network
 * does not depend on single ones. Which values these are follows from whole numbers alone: from the
 * seed that a batch has for each image (`Batch`), from the layer, and from the value's place. So
 * all engines choose the same ones, on any number of threads, and a gradient can be computed again.
 * The kernels repeat what is written here.
 */

import { mixBits } from '../base/random.ts'
import type { Layer } from './types.ts'

export type Dropout = Omit<Extract<Layer, { op: 'dropout' }>, 'op'>

/**
 * What the kernels need to know of a rate: values whose 32 bits are below `threshold` become 0, and
 * the others are multiplied by `factor`.
 */
export const dropoutOf = (rate: number) => ({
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
  const { threshold, factor } = dropoutOf(rate)
  return Float32Array.from({ length: seeds.length * size }, (_, i) => {
    const ofImage = mixBits(seeds[Math.floor(i / size)] + index)
    return mixBits(ofImage + (i % period)) >>> 0 < threshold ? 0 : factor
  })
}
