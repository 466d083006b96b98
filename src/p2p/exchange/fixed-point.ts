/*
 * Values in fixed point, round(2^32 v), whose sum is bitwise equal in any order. Sums are modulo
 * 2^64, in two halves of 32 bits, of which the lower one comes first. Rounding changes a value by
 * at most 2^-33.
 */

import type { FrameArray } from '../wire/frame.ts'
import { getDenseValues } from './round.ts'

export const UNIT = 2 ** 32
/** number of 32-bit words that a value takes */
export const WORDS_PER_VALUE = 2

/** Splits whole numbers below 2^53 into words. */
export function splitIntoWords(whole: ArrayLike<number>): Uint32Array {
  const words = new Uint32Array(WORDS_PER_VALUE * whole.length)
  for (let k = 0; k < whole.length; k++) {
    words[2 * k] = whole[k]
    words[2 * k + 1] = Math.floor(whole[k] / UNIT)
  }
  return words
}

/**
 * Computes sum = sum + sign part, modulo 2^64. Storing into a Uint32Array takes each half modulo
 * 2^32.
 */
export function addTo(sum: Uint32Array, part: Uint32Array, sign: 1 | -1): void {
  for (let k = 0; k < sum.length; k += 2) {
    const low = sum[k] + sign * part[k]
    sum[k] = low
    sum[k + 1] += sign * part[k + 1] + Math.floor(low / UNIT)
  }
}

/** Returns the sum of all parts as values, divided by `count`. */
export const createFixedPointMean = (count: number) => (parts: readonly FrameArray[]) => {
  const sum = new Uint32Array(getDenseValues(parts[0]).length)
  for (const part of parts) addTo(sum, asWords(getDenseValues(part)), 1)
  const mean = new Float32Array(sum.length / WORDS_PER_VALUE)
  // Float32Array.from would take forty times as long.
  for (let k = 0; k < mean.length; k++) mean[k] = ((sum[2 * k + 1] | 0) + sum[2 * k] / UNIT) / count
  return mean
}

/**
 * Returns the same bytes as float32, which frames carry. Nobody computes with them in this form.
 */
export const asFloats = (words: Uint32Array) =>
  new Float32Array(words.buffer, words.byteOffset, words.length)
const asWords = (floats: Float32Array) =>
  new Uint32Array(floats.buffer, floats.byteOffset, floats.length)
