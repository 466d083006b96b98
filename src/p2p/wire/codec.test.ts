import * as fc from 'fast-check'
import { describe, expect, test, vi } from 'vitest'
import type { Message } from '../../engine/index.ts'
import { roundAsReceived } from '../exchange/round.ts'
import { chooseArrayCoding, readMessage, writeMessage } from './codec.ts'
import { crc32 } from './crc32.ts'
import { decodeFrame, encodeFrame, type FrameArray, type RoundFrame } from './frame.ts'
import { MAX_ELEMENTS, padToFourBytes } from './frame-layout.ts'
import {
  arbitraryMessages,
  createDenseMessage,
  createUniformRandom,
  drawAnyBits,
  MESSAGE_KINDS,
  randomMessage,
  toComparableBits,
} from './messages.fixture.ts'

// There are thousands of cases, and the machine may be busy.
vi.setConfig({ testTimeout: 60_000 })

function throughBytes(message: Message, float16 = false): Message | null {
  const coding = chooseArrayCoding(message, float16)
  const buffer = new ArrayBuffer(8 + padToFourBytes(coding.bytes))
  writeMessage(message, coding, buffer, 4)
  return readMessage(coding, message.size, buffer, 4)
}

const roundToFloat16 = (message: Message) =>
  roundAsReceived({ kind: 'model', message, float16: true }).message

describe('round trip', () => {
  test.each(MESSAGE_KINDS)(
    '%s: sizes from 1 to 5,000, from nothing to everything, bit for bit',
    async (kind) => {
      await fc.assert(
        fc.property(arbitraryMessages(kind, 5_000), (message) => {
          const read = throughBytes(message)
          expect(read && toComparableBits(read)).toEqual(toComparableBits(message))
        }),
        { numRuns: 300 },
      )
    },
  )

  test('float16: the receiver gets what the sender predicts, and forwards it unchanged', async () => {
    await fc.assert(
      fc.property(arbitraryMessages('dense', 5_000), (message) => {
        const received = roundToFloat16(message)
        const read = throughBytes(message, true)
        expect(read && toComparableBits(read)).toEqual(toComparableBits(received))
        expect(toComparableBits(roundToFloat16(received))).toEqual(toComparableBits(received))
      }),
      { numRuns: 200 },
    )
  })

  test('a scale is received as float32', () => {
    const message: Message = { kind: 'byte', size: 2, scale: 0.1, codes: Int8Array.of(1, 2) }
    expect(throughBytes(message)).toEqual({ ...message, scale: Math.fround(0.1) })
  })
})

describe('hostile frames', () => {
  const frameOf = (array: Omit<FrameArray, 'kind'>): RoundFrame => ({
    type: 'round',
    run: 1,
    roster: 1,
    round: 0,
    phase: 0,
    operation: 'averageMessage',
    arrays: [{ kind: 'gradient', ...array }],
  })

  function withChecksum(buffer: ArrayBuffer): ArrayBuffer {
    new DataView(buffer).setUint32(
      28,
      crc32(new Uint8Array(buffer, 32), crc32(new Uint8Array(buffer, 0, 28))),
      true,
    )
    return buffer
  }

  /** Returns the memory that an array takes in addition to its message. */
  function extraBytes({ message }: FrameArray, buffer: ArrayBuffer): number {
    const parts = Object.values(message).filter((part) => ArrayBuffer.isView(part))
    return parts.reduce((sum, part) => sum + (part.buffer === buffer ? 0 : part.byteLength), 0)
  }

  /**
   * Returns one sparse message for each way to write positions, and one message of every other
   * kind.
   */
  function samples(uniform: () => number): Omit<FrameArray, 'kind'>[] {
    const clusters = Uint32Array.from({ length: 12 }, (_, i) => 4_000 * (i >> 2) + (i & 3))
    return [
      ...MESSAGE_KINDS.map((kind) => ({ message: randomMessage(kind, 60, 0.2, uniform) })),
      { message: randomMessage('sparse', 30, 1, uniform) },
      {
        message: {
          kind: 'sparse',
          size: 20_000,
          indices: clusters,
          values: drawAnyBits(12, uniform),
        },
      },
      { message: randomMessage('dense', 41, 1, uniform), float16: true },
    ]
  }

  test('100,000 random, truncated and changed frames: nothing is thrown, and nothing large is allocated', {
    tags: 'long',
  }, () => {
    const uniform = createUniformRandom(7)
    const arrays = samples(uniform)
    const codecs = new Set(
      arrays.map(({ message, float16 }) => chooseArrayCoding(message, float16).codec),
    )
    expect([...codecs].sort()).toEqual([
      'bitmap',
      'blocks',
      'byte',
      'float16',
      'float32',
      'low-rank',
      'rice',
      'sign',
      'varint',
    ])
    const frames = arrays.map((array) => encodeFrame(frameOf(array)))
    const pick = (count: number) => Math.floor(uniform() * count)
    const before = process.memoryUsage().arrayBuffers
    let accepted = 0
    let mostExtra = 0
    let mostMemory = 0
    for (let i = 0; i < 100_000; i++) {
      const whole = frames[i % frames.length]
      let buffer = whole.slice(0)
      const bytes = new Uint8Array(buffer)
      switch (Math.floor(i / frames.length) % 4) {
        case 0: // Random bytes after a valid header.
          for (let at = 32; at < bytes.length; at++) bytes[at] = uniform() * 256
          break
        case 1: // A frame that was cut off, with a length that fits.
          buffer = buffer.slice(0, 32 + pick(bytes.length - 32))
          new DataView(buffer).setUint32(24, buffer.byteLength, true)
          break
        case 2: // A few flipped bits in the table or in the content.
          for (let flips = 1 + pick(4); flips > 0; flips--)
            bytes[32 + pick(bytes.length - 32)] ^= 1 << pick(8)
          break
        default: // A random value in one field of the entry.
          new DataView(buffer).setUint32(32 + 4 * pick(4), uniform() * 2 ** 32, true)
      }
      const decoded = decodeFrame(withChecksum(buffer))
      if (decoded.ok && decoded.frame.type === 'round') {
        accepted++
        for (const array of decoded.frame.arrays) {
          // An accepted message must be consistent, so it can be written again.
          chooseArrayCoding(array.message, array.float16)
          mostExtra = Math.max(mostExtra, extraBytes(array, buffer) / buffer.byteLength)
        }
      }
      if (i % 1_000 === 0)
        mostMemory = Math.max(mostMemory, process.memoryUsage().arrayBuffers - before)
    }
    expect(accepted).toBeGreaterThan(1_000)
    expect(mostExtra).toBeLessThan(2)
    expect(mostMemory).toBeLessThan(256 * 2 ** 20)
  })

  test('a vector of the largest size, named in a few bytes, takes a few bytes', () => {
    const sparse: Message = {
      kind: 'sparse',
      size: MAX_ELEMENTS,
      indices: Uint32Array.of(5),
      values: Float32Array.of(1),
    }
    const edges = Uint32Array.of(0, 1, MAX_ELEMENTS - 1, MAX_ELEMENTS)
    const blocks: Message = {
      kind: 'blocks',
      size: MAX_ELEMENTS,
      edges,
      values: Float32Array.of(1, 2),
    }
    for (const message of [sparse, blocks]) {
      const buffer = encodeFrame(frameOf({ message }))
      const decoded = decodeFrame(buffer)
      if (!decoded.ok || decoded.frame.type !== 'round') throw new Error('not decoded')
      expect(toComparableBits(decoded.frame.arrays[0].message)).toEqual(toComparableBits(message))
      expect(extraBytes(decoded.frame.arrays[0], buffer)).toBeLessThan(100)
    }
    // The entry claims a huge dense vector, but only four values follow.
    for (const codec of [0, 1, 2, 3, 4, 5, 6, 7]) {
      const buffer = encodeFrame(frameOf({ message: createDenseMessage(1, 2, 3, 4) }))
      const view = new DataView(buffer)
      view.setUint8(33, codec)
      view.setUint32(36, MAX_ELEMENTS, true)
      const before = process.memoryUsage().arrayBuffers
      // A rice or varint entry without values is refused because of the bytes that are left over.
      expect(decodeFrame(withChecksum(buffer))).toEqual({ ok: false, reason: 'content' })
      expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(2 ** 20)
    }
  })
})
