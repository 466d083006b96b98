/*
 * Values in fixed point, round(2^32 v), whose sum is bitwise equal in any order. Sums are modulo
 * 2^64. Each value is stored as two *words* of 32 bits, of which the lower one comes first.
 * Rounding changes a value by at most 2^-33.
 */

import type { FrameArray } from '../wire/frame.ts'
import { getDenseValues } from './round.ts'

export const FIXED_POINT_SCALE = 2 ** 32
/** number of 32-bit words that a value takes */
export const WORDS_PER_VALUE = 2

/** Splits whole numbers below 2^53 into words. */
export function splitIntoWords(integers: ArrayLike<number>): Uint32Array {
  const words = new Uint32Array(WORDS_PER_VALUE * integers.length)
  for (let k = 0; k < integers.length; k++) {
    words[2 * k] = integers[k]
    words[2 * k + 1] = Math.floor(integers[k] / FIXED_POINT_SCALE)
  }
  return words
}

/** Sets sum += sign * part, modulo 2^64. Storing into a Uint32Array takes each half modulo 2^32. */
export function addFixedPoint(sum: Uint32Array, part: Uint32Array, sign: 1 | -1): void {
  for (let k = 0; k < sum.length; k += 2) {
    const low = sum[k] + sign * part[k]
    sum[k] = low
    sum[k + 1] += sign * part[k + 1] + Math.floor(low / FIXED_POINT_SCALE)
  }
}

/**
 * Returns a function that adds up fixed-point arrays, converts the sum to floats, and divides it by
 * `count`.
 */
export const createFixedPointMean = (count: number) => (parts: readonly FrameArray[]) => {
  const sum = new Uint32Array(getDenseValues(parts[0]).length)
  for (const part of parts) addFixedPoint(sum, asWords(getDenseValues(part)), 1)
  const mean = new Float32Array(sum.length / WORDS_PER_VALUE)
  // The upper word is the signed integer part, and the lower word the fraction. A plain loop is
  // forty times as fast as Float32Array.from.
  for (let k = 0; k < mean.length; k++)
    mean[k] = ((sum[2 * k + 1] | 0) + sum[2 * k] / FIXED_POINT_SCALE) / count
  return mean
}

/**
 * Views the words as float32, the only type that messages carry. Nothing is computed in this form.
 */
export const asFloats = (words: Uint32Array) =>
  new Float32Array(words.buffer, words.byteOffset, words.length)
const asWords = (floats: Float32Array) =>
  new Uint32Array(floats.buffer, floats.byteOffset, floats.length)
