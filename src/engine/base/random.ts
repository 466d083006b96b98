/*
 * Seeded random numbers. Workers with the same seed draw the same numbers in every browser, and so
 * agree without communicating.
 */

import exp from '@stdlib/math-base-special-exp'
import ln from '@stdlib/math-base-special-ln'
import log1p from '@stdlib/math-base-special-log1p'
import { uniformFloat64 } from 'pure-rand/distribution/uniformFloat64'
import { uniformInt } from 'pure-rand/distribution/uniformInt'
import { xoroshiro128plus, xoroshiro128plusFromState } from 'pure-rand/generator/xoroshiro128plus'

/** A stream of random numbers. */
export interface RandomSource {
  /** uniform in [0, 1) */
  uniform(): number
  /** uniform integer in [0, below) */
  integer(below: number): number
  /** 32 random bits */
  bits(): number
  save(): RandomState
  restore(state: RandomState): void
}

/** The state of a stream, from which its next numbers follow. */
export type RandomState = readonly number[]

/**
 * Returns the stream for a purpose. The same seed and labels give the same numbers on every peer;
 * different labels give unrelated streams.
 */
export function randomStream(seed: number, ...labels: (string | number)[]): RandomSource {
  let generator = xoroshiro128plus(hash(`${seed}/${labels.join('/')}`))
  return {
    uniform: () => uniformFloat64(generator),
    integer: (below) => uniformInt(generator, 0, below - 1),
    bits: () => generator.next(),
    save: () => generator.getState(),
    restore(state) {
      generator = xoroshiro128plusFromState(state)
    },
  }
}

const SECRET_BUFFER_LENGTH = 4_096

/** Returns random numbers that nobody can predict or repeat. */
export function secretStream(): Pick<RandomSource, 'uniform'> {
  const values = new Uint32Array(SECRET_BUFFER_LENGTH)
  let nextIndex = SECRET_BUFFER_LENGTH
  const bits = () => {
    if (nextIndex === SECRET_BUFFER_LENGTH) {
      globalThis.crypto.getRandomValues(values)
      nextIndex = 0
    }
    return values[nextIndex++]
  }
  // A JavaScript number has 53 significant bits.
  return { uniform: () => ((bits() >>> 5) * 2 ** 26 + (bits() >>> 6)) / 2 ** 53 }
}

/** Shuffles in place (Fisher-Yates). */
export function shuffle<T extends { [index: number]: number; length: number }>(
  values: T,
  random: RandomSource,
): T {
  for (let i = values.length - 1; i > 0; i--) {
    const j = random.integer(i + 1)
    const swapped = values[i]
    values[i] = values[j]
    values[j] = swapped
  }
  return values
}

/**
 * Returns a function that draws from a normal distribution around 0. It uses the polar method,
 * which gives two values at a time (Marsaglia and Bray 1964).
 */
export function createNormalSampler(
  { uniform }: Pick<RandomSource, 'uniform'>,
  deviation: number,
): () => number {
  let spareValue: number | null = null
  let polarFactor = 0
  return () => {
    let value = spareValue
    spareValue = null
    while (value === null) {
      const x = uniform() * 2 - 1
      const y = uniform() * 2 - 1
      const square = x * x + y * y
      if (square === 0 || square > 1) continue
      polarFactor = Math.sqrt((-2 * ln(square)) / square)
      spareValue = x
      value = y
    }
    return deviation * value * polarFactor
  }
}

/**
 * Returns a function that draws from the gamma distribution with this shape and scale 1 (Marsaglia
 * and Tsang 2000; for shapes below 1, their section 6).
 */
export function createGammaSampler(random: RandomSource, shape: number): () => number {
  const { uniform } = random
  if (shape === 1) return () => -log1p(-uniform())
  if (shape < 1) {
    const drawWithLargerShape = createGammaSampler(random, shape + 1)
    return () => drawWithLargerShape() * exp(ln(uniform()) / shape)
  }
  const d = shape - 1 / 3
  const c = 1 / (3 * Math.sqrt(d))
  const drawNormal = createNormalSampler(random, 1)
  return () => {
    for (;;) {
      const x = drawNormal()
      const root = 1 + c * x
      if (root <= 0) continue
      const v = root * (root * root)
      const u = 1 - uniform()
      if (u < 1 - 0.0331 * x * x * x * x || ln(u) < 0.5 * x * x + d * (1 - v + ln(v))) return d * v
    }
  }
}

// FNV-1a, whose result is mixed, because similar seeds must not give similar states.
function hash(text: string): number {
  let h = 0x811c9dc5
  for (let i = 0; i < text.length; i++) h = Math.imul(h ^ text.charCodeAt(i), 0x01000193)
  return mixBits(h)
}

/**
 * The finalizer of MurmurHash3: each output bit depends on all input bits, and different inputs
 * give different outputs.
 */
export function mixBits(h: number): number {
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b)
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35)
  return h ^ (h >>> 16)
}
