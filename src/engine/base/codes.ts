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

import type { Coded, FewerBits, Message } from './message.ts'

export const GROUP = 64

export const isFewerBits = (bits: number): bits is FewerBits => [1, 2, 4, 8, 16].includes(bits)

export const headerBytes = (bits: FewerBits) => (bits === 1 ? 2 : 4)
export const codesStart = (count: number, bits: FewerBits) =>
  Math.ceil(count / GROUP) * headerBytes(bits)
export const largestCode = (bits: number) => (1 << (bits - 1)) - 1

/** Returns the number of bytes of so many values. */
export const valuesLength = (count: number, bits?: FewerBits): number =>
  bits ? codesStart(count, bits) + Math.ceil((count * bits) / 8) : 4 * count

const float = new Float32Array(1)
const word = new Uint32Array(float.buffer)

function fromBfloat16(half: number): number {
  word[0] = half << 16
  return float[0]
}

/** Returns the codes of the negated values, or of zeros. Both only change the headers. */
export function timesSign(
  codes: Uint8Array,
  count: number,
  bits: FewerBits,
  sign: -1 | 0,
): Uint8Array {
  const [end, each] = [codesStart(count, bits), bits > 2 ? 4 : 2]
  return codes.map((byte, at) =>
    sign === 0 ? 0 : at < end && at % each === each - 1 ? byte ^ 0x80 : byte,
  )
}

/** Any `valuesLength` bytes stand for some values. */
export function readValues(codes: Uint8Array, count: number, bits: FewerBits): Float32Array {
  const view = new DataView(codes.buffer, codes.byteOffset, codes.length)
  const start = codesStart(count, bits)
  const values = new Float32Array(count)
  const levels = new Float32Array(4)
  for (let first = 0, header = 0; first < count; first += GROUP, header += headerBytes(bits)) {
    const end = Math.min(first + GROUP, count)
    if (bits <= 2) {
      for (let at = 0; at < 2 * bits; at += 2) {
        levels[at] = fromBfloat16(view.getUint16(header + at, true))
        levels[at + 1] = -levels[at]
      }
      for (let k = first; k < end; k++)
        values[k] =
          levels[(codes[start + ((k * bits) >>> 3)] >>> ((k * bits) & 7)) & (2 * bits - 1)]
      continue
    }
    const scale = view.getFloat32(header, true)
    for (let k = first; k < end; k++) {
      const at = start + ((k * bits) >>> 3)
      const code =
        bits === 16
          ? view.getInt16(at, true)
          : (codes[at] << (32 - bits - ((k * bits) & 7))) >> (32 - bits)
      values[k] = (scale * code) / largestCode(bits)
    }
  }
  return values
}

/**
 * A dense message that computes its values only for those who ask: backends with kernels for codes
 * never do.
 */
export function lazyDense(
  size: number,
  compute: () => Float32Array,
): Extract<Message, { kind: 'dense' }> {
  let values: Float32Array | undefined
  return {
    kind: 'dense',
    size,
    get values() {
      values ??= compute()
      return values
    },
  }
}

export const codedMessage = (size: number, bits: FewerBits, codes: Uint8Array): Coded =>
  Object.assign(
    lazyDense(size, () => readValues(codes, size, bits)),
    { bits, codes },
  )

export const isCoded = (message: Message): message is Coded =>
  message.kind === 'dense' && !!message.bits && !!message.codes

/**
 * For each byte: how many of its 2-bit codes have the second level, and the sum of the squares of
 * its 4-bit codes.
 */
const upperIn = Uint8Array.from(
  { length: 256 },
  (_, byte) => [2, 8, 32, 128].filter((bit) => byte & bit).length,
)
const squaresIn = Uint8Array.from({ length: 256 }, (_, byte) =>
  [(byte << 24) >> 28, (byte << 28) >> 28].reduce((sum, code) => sum + code * code, 0),
)

/** The sum of the squares of values with at most 4 bits, without decoding them. */
export function squaredNormOfCodes({ size, bits, codes }: Coded): number {
  const view = new DataView(codes.buffer, codes.byteOffset, codes.length)
  const table = bits === 2 ? upperIn : squaresIn
  let sum = 0
  for (
    let first = 0, header = 0, at = codesStart(size, bits);
    first < size;
    first += GROUP, header += headerBytes(bits)
  ) {
    const count = Math.min(GROUP, size - first)
    let found = 0
    if (bits > 1) {
      for (const end = at + ((count * bits) >> 3); at < end; at++) found += table[codes[at]]
      if ((count * bits) & 7) found += table[codes[at] & ((1 << ((count * bits) & 7)) - 1)]
    }
    const low = bits === 4 ? 0 : fromBfloat16(view.getUint16(header, true))
    const unit =
      bits === 4
        ? view.getFloat32(header, true) / largestCode(bits)
        : fromBfloat16(view.getUint16(header + 2 * bits - 2, true))
    sum += (count - found) * low * low + found * unit * unit
  }
  return sum
}
