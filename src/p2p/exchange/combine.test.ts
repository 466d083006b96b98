import * as fc from 'fast-check'
import { describe, expect, test, vi } from 'vitest'
import { decodeMessage } from '../../engine/base/message.ts'
import type { Message } from '../../engine/index.ts'
import {
  anyMessage,
  createDenseMessage,
  createUniformRandom,
  MESSAGE_KINDS,
  randomMessage,
  valueBits,
} from '../wire/messages.fixture.ts'
import { addUpHere, combine, mean } from './combine.ts'

// There are thousands of cases, and the machine may be busy.
vi.setConfig({ testTimeout: 60_000 })

/** A second implementation of the same arithmetic, on whole vectors. */
function expected(
  messages: readonly Message[],
  size: number,
  weights: readonly number[],
  divisor: number,
): number[] {
  const vectors = messages.map(decodeMessage)
  return Array.from({ length: size }, (_, k) => {
    const sum = vectors.reduce(
      (acc, vector, j) => Math.fround(acc + Math.fround(Math.fround(weights[j]) * vector[k])),
      0,
    )
    return Math.fround(sum / divisor)
  })
}

const sparse = (size: number, ...entries: [number, number][]): Message => ({
  kind: 'sparse',
  size,
  indices: Uint32Array.from(entries, ([index]) => index),
  values: Float32Array.from(entries, ([, value]) => value),
})

test('by hand: sparse messages at the union of their positions', () => {
  expect(
    combine([sparse(9, [1, 2], [8, 4]), sparse(9, [1, 4]), sparse(9)], 9, [0.5, 0.25, 9]),
  ).toEqual(sparse(9, [1, 2], [8, 2]))
  expect(mean([sparse(9, [1, 2]), sparse(9, [1, -2], [3, 6])], 9)).toEqual(
    sparse(9, [1, 0], [3, 3]),
  )
})

test('by hand: the same blocks stay blocks, others become dense', () => {
  const blocks = (edges: number[], ...values: number[]): Message => ({
    kind: 'blocks',
    size: 4,
    edges: Uint32Array.from(edges),
    values: Float32Array.from(values),
  })
  const ends = [0, 1, 3, 4]
  expect(mean([blocks(ends, 4, 2), blocks(ends, 8, 4)], 4)).toEqual(blocks(ends, 6, 3))
  expect(addUpHere(mean([blocks(ends, 4, 2), blocks([2, 4], 4, 8)], 4))).toEqual(
    createDenseMessage(2, 0, 2, 5),
  )
  expect(addUpHere(mean([blocks(ends, 4, 2), blocks([3, 4], 4)], 4))).toEqual(
    createDenseMessage(2, 0, 0, 3),
  )
  expect(addUpHere(mean([blocks(ends, 4, 2), sparse(4, [1, 2])], 4))).toEqual(
    createDenseMessage(2, 1, 0, 1),
  )
})

test('by hand: quantized messages become dense', () => {
  const byte: Message = { kind: 'byte', size: 3, scale: 254, codes: Int8Array.of(-127, 0, 1) }
  const sign: Message = { kind: 'sign', size: 3, scale: 2, bits: Uint8Array.of(0b101) }
  expect(addUpHere(combine([byte, sign], 3, [1, 1]))).toEqual(createDenseMessage(-252, -2, 4))
})

test('nobody heard is zero everywhere', () => {
  expect(addUpHere(combine([], 2, []))).toEqual(createDenseMessage(0, 0))
})

describe('on random messages', () => {
  const sizes = fc.record({
    seed: fc.integer(),
    size: fc.integer({ min: 1, max: 300 }),
    count: fc.integer({ min: 1, max: 6 }),
  })
  const finite = (message: Message): Message =>
    'values' in message
      ? { ...message, values: message.values.map((value) => (Number.isFinite(value) ? value : 1)) }
      : message

  test.each([...MESSAGE_KINDS, 'any'] as const)(
    '%s: the bits of the sum over whole vectors, in order',
    async (kind) => {
      await fc.assert(
        fc.property(sizes, fc.boolean(), ({ seed, size, count }, isMean) => {
          const uniform = createUniformRandom(seed)
          const sort = () =>
            kind === 'any' ? MESSAGE_KINDS[Math.floor(uniform() * MESSAGE_KINDS.length)] : kind
          const messages = Array.from({ length: count }, () =>
            finite(randomMessage(sort(), size, uniform(), uniform)),
          )
          const weights = messages.map(() => (isMean ? 1 : uniform()))
          const divisor = isMean ? count : 1
          const result = isMean ? mean(messages, size) : combine(messages, size, weights)
          expect(valueBits(decodeMessage(result))).toEqual(
            valueBits(Float32Array.from(expected(messages, size, weights, divisor))),
          )
          if (kind === 'sparse') expect(result.kind).toBe('sparse')
        }),
        { numRuns: 200 },
      )
    },
  )

  test('a sparse result names each position that any message names, once', async () => {
    await fc.assert(
      fc.property(sizes, ({ seed, size, count }) => {
        const uniform = createUniformRandom(seed)
        const messages = Array.from({ length: count }, () =>
          randomMessage('sparse', size, uniform(), uniform),
        )
        const union = new Set(
          messages.flatMap((message) => (message.kind === 'sparse' ? [...message.indices] : [])),
        )
        const result = mean(messages, size)
        expect(result.kind === 'sparse' && [...result.indices]).toEqual(
          [...union].sort((a, b) => a - b),
        )
      }),
      { numRuns: 300 },
    )
  })

  test('the result shares no memory with the messages', async () => {
    await fc.assert(
      fc.property(anyMessage(50), (message) => {
        const buffers = (of: Message) =>
          Object.values(of).flatMap((part) => (ArrayBuffer.isView(part) ? [part.buffer] : []))
        const shared = buffers(mean([message], message.size)).filter((buffer) =>
          buffers(message).includes(buffer),
        )
        expect(shared).toEqual([])
      }),
      { numRuns: 200 },
    )
  })
})
