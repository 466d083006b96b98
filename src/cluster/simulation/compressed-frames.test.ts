/* What the engine's selectors and quantizers make, on the wire. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodeMessage, readMessage } from '../../engine/base/message.ts'
import {
  compressorSchema,
  createCompressor,
  createPlainVectorSpace,
  type Message,
  type QuantizedBits,
  randomStream,
} from '../../engine/index.ts'
import { crc32 } from '../../p2p/index.ts'
import { decodeFrame, encodeFrame } from '../../p2p/wire/frame.ts'

const HEADERS = 48
const allBits = [16, 8, 2, 1] as const
const selectors = ['top-k', 'chunk-top-k', 'block', 'identity']

const frameOf = (...messages: Message[]) =>
  encodeFrame({
    type: 'round',
    run: 1,
    roster: 1,
    round: 0,
    phase: 0,
    operation: 'averageMessage',
    arrays: messages.map((message) => ({ kind: 'residual', message })),
  })

function messageIn(buffer: ArrayBuffer, most?: number): Message | undefined {
  const decoded = decodeFrame(buffer, most)
  return decoded.ok && decoded.frame.type === 'round' ? decoded.frame.arrays[0]?.message : undefined
}

/** Roughly normal values. */
function noise(size: number, seed = 1): Float32Array {
  const random = randomStream(seed, 'rehearsal')
  return Float32Array.from(
    { length: size },
    () => random.uniform() + random.uniform() + random.uniform() - 1.5,
  )
}

function compressed(
  values: Float32Array,
  id: string,
  bits: QuantizedBits | 32,
  ratio = 0.3,
  tensors?: number[],
): Promise<Message> {
  const vector = createPlainVectorSpace(values.length).zeros()
  vector.write(values)
  const config = compressorSchema.parse({ id, ...(id !== 'identity' && { ratio }) })
  return createCompressor(config, { size: values.length, tensors, seed: 1, worker: 0 }, bits)
    .compress(vector, 0)
    .then(readMessage)
}

const squared = (a: Float32Array, b?: Float32Array) =>
  a.reduce((sum, value, k) => sum + (value - (b?.[k] ?? 0)) * (value - (b?.[k] ?? 0)), 0)
/** Adding a message makes no difference between the two zeros. */
const valuesOf = (message?: Message) => message && decodeMessage(message).map((value) => value + 0)
const choices = [fc.constantFrom(...selectors), fc.constantFrom(...allBits)] as const

it('any finite values arrive as the sender has rounded them, and the error is never longer than the vector', async () => {
  const anyValues = fc.oneof(
    fc.float32Array({
      minLength: 1,
      maxLength: 150,
      noNaN: true,
      noDefaultInfinity: true,
      size: 'max',
    }),
    fc.integer({ min: 1, max: 500 }).map((size) => noise(size, size)),
  )
  const holds = fc.property(anyValues, ...choices, async (values, id, bits) => {
    const message = await compressed(values, id, bits)
    const arrived = messageIn(frameOf(message))
    expect(arrived).toMatchObject({ bits })
    expect(valuesOf(arrived)).toEqual(valuesOf(message))
    expect(squared(values, decodeMessage(message))).toBeLessThanOrEqual(
      squared(values) * (1 + 1e-12),
    )
  })
  await fc.assert(holds, { seed: 76, numRuns: 400 })
})

it.each([
  [16, 1e-8],
  [8, 1e-4],
  [2, 0.12],
  [1, 0.37],
] as const)(
  '%i bits lose less than %f of the squared norm, and hide no divergence',
  async (bits, most) => {
    const values = noise(6_400)
    const message = await compressed(values, 'identity', bits)
    expect(squared(values, decodeMessage(message)) / squared(values)).toBeLessThan(most)
    expect((8 * (frameOf(message).byteLength - HEADERS)) / values.length).toBe(
      bits + (bits === 1 ? 0.25 : 0.5),
    )
    for (const wrong of [Number.NaN, Number.POSITIVE_INFINITY])
      expect(
        valuesOf(
          messageIn(frameOf(await compressed(values.with(7, wrong), 'identity', bits))),
        )?.every(Number.isFinite),
      ).toBe(false)
  },
)

it.each([0.002, 0.01, 0.05, 0.2, 0.4, 0.6])(
  'a share of %f has its positions within 5 percent of their entropy',
  async (ratio) => {
    const size = 128_000
    const entropy = -size * (ratio * Math.log2(ratio) + (1 - ratio) * Math.log2(1 - ratio))
    for (const id of ['top-k', 'chunk-top-k']) {
      const bits = 8 * (frameOf(await compressed(noise(size), id, 1, ratio)).byteLength - HEADERS)
      expect((bits - 1.25 * ratio * size) / entropy).toBeLessThan(1.05)
    }
  },
)

it('top-k in chunks serves a tensor of small values, sends a short one whole, and leaves zeros alone', async () => {
  const values = Float32Array.from([
    ...noise(8_192),
    ...noise(4_096).map((value) => value / 1e6),
    ...noise(30),
    ...new Float32Array(30),
  ])
  const sent = decodeMessage(
    await compressed(values, 'chunk-top-k', 1, 1 / 64, [8_192, 4_096, 30, 30]),
  )
  const edges = [0, 4_096, 8_192, 12_288, 12_318]
  expect(edges.map((edge, i) => sent.slice(edge, edges[i + 1]).filter(Boolean).length)).toEqual([
    64, 64, 64, 30, 0,
  ])
})

describe('the decoder', () => {
  it('refuses a changed frame with a right checksum, or reads a message that can be forwarded unchanged', async () => {
    const changes = fc.array(fc.tuple(fc.oneof(fc.nat(15), fc.nat(999)), fc.nat(255)), {
      minLength: 1,
      maxLength: 4,
    })
    const outcomes = { refused: 0, read: 0 }
    const holds = fc.property(...choices, changes, async (id, bits, changes) => {
      const bytes = new Uint8Array(frameOf(await compressed(noise(200), id, bits)))
      for (const [at, value] of changes) bytes[32 + (at % (bytes.length - 32))] = value
      new DataView(bytes.buffer).setUint32(
        28,
        crc32(bytes.subarray(32), crc32(bytes.subarray(0, 28))),
        true,
      )
      const message = messageIn(bytes.buffer, 1_000)
      outcomes[message ? 'read' : 'refused']++
      if (message) expect(valuesOf(messageIn(frameOf(message)))).toEqual(valuesOf(message))
    })
    await fc.assert(holds, { seed: 76, numRuns: 2_000 })
    expect(Math.min(outcomes.read, outcomes.refused)).toBeGreaterThan(200)
  })

  it('refuses signs that would grow beyond the largest message', async () => {
    const size = 2 ** 20
    const signs = await compressed(new Float32Array(size), 'identity', 1)
    expect(decodeFrame(frameOf(...new Array(21).fill(signs)))).toEqual({
      ok: false,
      reason: 'size',
    })
  })
})
