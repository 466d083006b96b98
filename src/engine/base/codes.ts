/*
 * Quantized values as they are sent, with 16, 8, 4, 2 or 1 bit each. The quantizer writes them; the
 * wire and the backends' kernels read them.
 *
 * Each group of 64 values has a header. All headers come first, then all codes, the lowest bits of
 * a byte first.
 *
 *     16, 8, 4   header: float32 scale        value = float32(scale * code / (2^(bits - 1) - 1)), for a signed code
 *     2          header: two bfloat16 levels  bit 0: negative, bit 1: the second level
 *     1          header: one bfloat16 level   bit 0: negative
 */

import type { QuantizedBits } from './device.ts'

/** A dense, quantized message. */
export interface CodedMessage {
  kind: 'dense'
  size: number
  values: Float32Array
  bits: QuantizedBits
  codes: Uint8Array
}

export const CODE_GROUP_SIZE = 64

export const isQuantizedBits = (bits: number): bits is QuantizedBits =>
  [1, 2, 4, 8, 16].includes(bits)

export const countHeaderBytes = (bits: QuantizedBits) => (bits === 1 ? 2 : 4)
/** Returns the byte offset of the first code, which follows the headers of all groups. */
export const getCodesOffset = (count: number, bits: QuantizedBits) =>
  Math.ceil(count / CODE_GROUP_SIZE) * countHeaderBytes(bits)
export const largestCode = (bits: number) => (1 << (bits - 1)) - 1

/** Returns the number of bytes that `count` values take, with their headers. */
export const countValueBytes = (count: number, bits?: QuantizedBits): number =>
  bits ? getCodesOffset(count, bits) + Math.ceil((count * bits) / 8) : 4 * count

const scratchFloat = new Float32Array(1)
const scratchBits = new Uint32Array(scratchFloat.buffer)

function fromBfloat16(bfloat16Bits: number): number {
  scratchBits[0] = bfloat16Bits << 16
  return scratchFloat[0]
}

/**
 * Returns the codes of the values times -1 or 0. Negation flips the sign bit of each header, which
 * is in its last byte.
 */
export function multiplyCodesBySign(
  codes: Uint8Array,
  count: number,
  bits: QuantizedBits,
  sign: -1 | 0,
): Uint8Array {
  if (sign === 0) return new Uint8Array(codes.length)
  const headersEnd = getCodesOffset(count, bits)
  const headerFloatBytes = bits > 2 ? 4 : 2
  const hasSignBit = (at: number) =>
    at < headersEnd && at % headerFloatBytes === headerFloatBytes - 1
  return codes.map((byte, at) => (hasSignBit(at) ? byte ^ 0x80 : byte))
}

/** Decodes `count` values. Any bytes of the right length are valid codes. */
export function decodeCodes(codes: Uint8Array, count: number, bits: QuantizedBits): Float32Array {
  const view = new DataView(codes.buffer, codes.byteOffset, codes.length)
  const codesOffset = getCodesOffset(count, bits)
  const values = new Float32Array(count)
  const levels = new Float32Array(4)
  for (
    let groupStart = 0, headerOffset = 0;
    groupStart < count;
    groupStart += CODE_GROUP_SIZE, headerOffset += countHeaderBytes(bits)
  ) {
    const end = Math.min(groupStart + CODE_GROUP_SIZE, count)
    if (bits <= 2) {
      // The code is an index into `levels`: first level, its negative, second level, its negative.
      for (let at = 0; at < 2 * bits; at += 2) {
        levels[at] = fromBfloat16(view.getUint16(headerOffset + at, true))
        levels[at + 1] = -levels[at]
      }
      for (let k = groupStart; k < end; k++)
        values[k] =
          levels[(codes[codesOffset + ((k * bits) >>> 3)] >>> ((k * bits) & 7)) & (2 * bits - 1)]
      continue
    }
    const scale = view.getFloat32(headerOffset, true)
    for (let k = groupStart; k < end; k++) {
      const at = codesOffset + ((k * bits) >>> 3)
      // The two shifts cut the code out of its byte and extend its sign.
      const code =
        bits === 16
          ? view.getInt16(at, true)
          : (codes[at] << (32 - bits - ((k * bits) & 7))) >> (32 - bits)
      values[k] = (scale * code) / largestCode(bits)
    }
  }
  return values
}

/** Creates a message whose values are decoded on first access. A device decodes the codes itself. */
export function createCodedMessage(
  size: number,
  bits: QuantizedBits,
  codes: Uint8Array,
): CodedMessage {
  let values: Float32Array | undefined
  return {
    kind: 'dense',
    size,
    bits,
    codes,
    get values() {
      values ??= decodeCodes(codes, size, bits)
      return values
    },
  }
}

export const isCoded = (message: { kind: string }): message is CodedMessage =>
  message.kind === 'dense' && 'codes' in message && message.codes !== undefined

/** Puts the same header, which is a scale or a level, in front of the codes of all groups. */
export function joinCodes(
  count: number,
  bits: 8 | 1,
  header: number,
  codes: Uint8Array | Int8Array,
): Uint8Array {
  const bytes = new Uint8Array(countValueBytes(count, bits))
  const groupCount = Math.ceil(count / CODE_GROUP_SIZE)
  scratchFloat[0] = header
  if (bits === 1) new Uint16Array(bytes.buffer, 0, groupCount).fill(scratchBits[0] >>> 16)
  else new Float32Array(bytes.buffer, 0, groupCount).fill(header)
  bytes.set(codes, getCodesOffset(count, bits))
  return bytes
}

/** On a device, the codes begin at a whole word, and have room for a whole last group. */
export const countHeaderWords = (count: number, bits: QuantizedBits) =>
  Math.ceil(getCodesOffset(count, bits) / 4)
export const countDeviceWords = (count: number, bits: QuantizedBits) =>
  countHeaderWords(count, bits) + (Math.ceil(count / CODE_GROUP_SIZE) * CODE_GROUP_SIZE * bits) / 32

/** Returns the bytes of a message as a device keeps them. */
export function toDeviceWords({ size, bits, codes }: Omit<CodedMessage, 'kind' | 'values'>) {
  const words = new Float32Array(countDeviceWords(size, bits))
  const bytes = new Uint8Array(words.buffer)
  const codesOffset = getCodesOffset(size, bits)
  bytes.set(codes.subarray(0, codesOffset))
  bytes.set(codes.subarray(codesOffset), 4 * countHeaderWords(size, bits))
  return words
}

/** The inverse of `toDeviceWords`, which overwrites the words. */
export function fromDeviceWords(words: Float32Array, size: number, bits: QuantizedBits) {
  const bytes = new Uint8Array(words.buffer, words.byteOffset, words.byteLength)
  bytes.copyWithin(getCodesOffset(size, bits), 4 * countHeaderWords(size, bits))
  return createCodedMessage(size, bits, bytes.subarray(0, countValueBytes(size, bits)))
}

/** For each byte, the number of its 2-bit codes that have the second level. */
const secondLevelCounts = Uint8Array.from(
  { length: 256 },
  (_, byte) => [2, 8, 32, 128].filter((bit) => byte & bit).length,
)
/** For each byte, the sum of the squares of its two signed 4-bit codes. */
const squareSums = Uint8Array.from({ length: 256 }, (_, byte) =>
  [(byte << 24) >> 28, (byte << 28) >> 28].reduce((sum, code) => sum + code * code, 0),
)

/** Returns the sum of the squares of values with at most 4 bits, without decoding them. */
export function computeSquaredNormOfCodes({ size, bits, codes }: CodedMessage): number {
  const view = new DataView(codes.buffer, codes.byteOffset, codes.length)
  const table = bits === 2 ? secondLevelCounts : squareSums
  let sum = 0
  for (
    let groupStart = 0, headerOffset = 0, at = getCodesOffset(size, bits);
    groupStart < size;
    groupStart += CODE_GROUP_SIZE, headerOffset += countHeaderBytes(bits)
  ) {
    const count = Math.min(CODE_GROUP_SIZE, size - groupStart)
    let tableSum = 0
    if (bits > 1) {
      for (const end = at + ((count * bits) >> 3); at < end; at++) tableSum += table[codes[at]]
      if ((count * bits) & 7) tableSum += table[codes[at] & ((1 << ((count * bits) & 7)) - 1)]
    }
    // With 4 bits, `tableSum` is the sum of the squared codes, and `unit` the value of code 1. With
    // 2 bits, `tableSum` counts the values at the second level, `unit`; all others have the first
    // level.
    const firstLevel = bits === 4 ? 0 : fromBfloat16(view.getUint16(headerOffset, true))
    const unit =
      bits === 4
        ? view.getFloat32(headerOffset, true) / largestCode(bits)
        : fromBfloat16(view.getUint16(headerOffset + 2 * bits - 2, true))
    sum += (count - tableSum) * firstLevel * firstLevel + tableSum * unit * unit
  }
  return sum
}
