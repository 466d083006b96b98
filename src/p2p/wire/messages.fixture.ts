import * as fc from 'fast-check'
import { uniformFloat64 } from 'pure-rand/distribution/uniformFloat64'
import { xoroshiro128plus } from 'pure-rand/generator/xoroshiro128plus'
import { countFactorValues, createLowRankMessage, MAX_RANK } from '../../engine/base/low-rank.ts'
import { quantizeValues } from '../../engine/compression/quantizer.ts'
import type { WireMessage as Message } from '../../engine/index.ts'
import { countBlockElements } from './codec.ts'

type MessageKind = Message['kind']

/**
 * Returns a small random number generator for one case, so that thousands of choices shrink as one
 * number.
 */
export function createUniformRandom(seed: number): () => number {
  const generator = xoroshiro128plus(seed | 0)
  return () => uniformFloat64(generator)
}

/** Returns any 32 bits as float32 values, including NaN payloads, infinities and subnormals. */
export function drawAnyBits(length: number, uniform: () => number): Float32Array {
  return new Float32Array(Uint32Array.from({ length }, () => uniform() * 2 ** 32).buffer)
}

/** Returns k of `size` positions. Each choice is equally likely. */
export function randomPositions(k: number, size: number, uniform: () => number): Uint32Array {
  const positions = new Uint32Array(k)
  let found = 0
  for (let i = 0; i < size && found < k; i++)
    if (uniform() * (size - i) < k - found) positions[found++] = i
  return positions
}

export function randomMessage(
  kind: MessageKind,
  size: number,
  density: number,
  uniform: () => number,
): Message {
  const k = Math.round(density * size)
  switch (kind) {
    case 'dense':
      return { kind, size, values: drawAnyBits(size, uniform) }
    case 'sparse':
      return {
        kind,
        size,
        indices: randomPositions(k, size, uniform),
        values: drawAnyBits(k, uniform),
      }
    case 'blocks': {
      const edges = randomPositions(2 * Math.round(Math.sqrt(k) / 2), size + 1, uniform)
      return { kind, size, edges, values: drawAnyBits(countBlockElements(edges) ?? 0, uniform) }
    }
    case 'byte':
      return {
        kind,
        size,
        scale: Math.fround(uniform()),
        codes: Int8Array.from({ length: size }, () => Math.floor(uniform() * 255) - 127),
      }
    case 'sign': {
      const bits = Uint8Array.from({ length: Math.ceil(size / 8) }, () => uniform() * 256)
      if (size % 8 !== 0) bits[bits.length - 1] &= (1 << (size % 8)) - 1
      return { kind, size, scale: Math.fround(uniform()), bits }
    }
    case 'low-rank': {
      // A matrix, and a single column with the remaining values.
      const columns = Math.max(1, Math.floor(Math.sqrt(size) / 2))
      const rank = Math.min(MAX_RANK, Math.max(1, Math.round(density * columns)))
      const shapes = [
        { rows: columns, columns, rank },
        { rows: size - columns * columns, columns: 1, rank: 1 },
      ].filter(({ rows }) => rows > 0)
      const { left, right } = countFactorValues(shapes)
      const drawCodes = (count: number, bits: 4 | 8) =>
        quantizeValues(
          Float32Array.from({ length: count }, () => uniform() - 0.5),
          bits,
        )
      return createLowRankMessage(shapes, drawCodes(left, 4), drawCodes(right, 8))
    }
    default:
      kind satisfies never
      throw new Error('unreachable')
  }
}

/** Generates messages of one kind with every density: no values, one, some, nearly all, all. */
export function arbitraryMessages(kind: MessageKind, maxSize: number): fc.Arbitrary<Message> {
  const density = fc.oneof(
    fc.constantFrom(0, 0.001, 0.01, 0.05, 0.5, 1),
    fc.double({ min: 0, max: 1, noNaN: true }),
  )
  return fc
    .tuple(fc.integer(), fc.integer({ min: 1, max: maxSize }), density)
    .map(([seed, size, density]) => randomMessage(kind, size, density, createUniformRandom(seed)))
}

export const MESSAGE_KINDS = [
  'dense',
  'sparse',
  'blocks',
  'byte',
  'sign',
  'low-rank',
] as const satisfies MessageKind[]

export function anyMessage(maxSize: number): fc.Arbitrary<Message> {
  return fc.oneof(...MESSAGE_KINDS.map((kind) => arbitraryMessages(kind, maxSize)))
}

/**
 * Returns a message as plain data with the bits of its values, because NaN values would count as
 * equal otherwise.
 */
export function toComparableBits(message: Message): unknown {
  if (!('values' in message)) return message
  return { ...message, values: new Uint32Array(message.values.slice().buffer) }
}

export function valueBits(values: Float32Array): number[] {
  return [...new Uint32Array(values.slice().buffer)]
}

export function createDenseMessage(...values: number[]): Message {
  return { kind: 'dense', size: values.length, values: Float32Array.from(values) }
}
