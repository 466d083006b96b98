/*
 * The values of a message, with 32, 16, 8, 2 or 1 bit each. The quantizer (engine/compression/quantizer.ts) writes their codes.
 *
 * With fewer than 32 bits, each group of 64 values has a header. All headers come first, then all codes, the lowest bits of a byte first.
 *
 *     16, 8   header: float32 scale        value = float32(scale * code / (2^(bits - 1) - 1)), for a signed code
 *     2       header: two bfloat16 levels  bit 0: negative, bit 1: the second level
 *     1       header: one bfloat16 level   bit 0: negative
 */

import type { FewerBits } from '../../engine/index.ts'

const GROUP = 64

export const isFewerBits = (bits: number): bits is FewerBits => bits === 1 || bits === 2 || bits === 8 || bits === 16

const headerBytes = (bits: FewerBits) => (bits === 1 ? 2 : 4)
const codesStart = (count: number, bits: FewerBits) => Math.ceil(count / GROUP) * headerBytes(bits)
const largestCode = (bits: 8 | 16) => (1 << (bits - 1)) - 1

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
export function timesSign(codes: Uint8Array, count: number, bits: FewerBits, sign: -1 | 0): Uint8Array {
  const [end, each] = [codesStart(count, bits), bits > 2 ? 4 : 2]
  return codes.map((byte, at) => (sign === 0 ? 0 : at < end && at % each === each - 1 ? byte ^ 0x80 : byte))
}

/** Reads `valuesLength` bytes from `start`, a multiple of four. Any bytes stand for some values; float32 ones are a view of the buffer. */
export function readValues(buffer: ArrayBuffer, start: number, count: number, bits?: FewerBits): Float32Array {
  if (!bits) return new Float32Array(buffer, start, count)
  const view = new DataView(buffer, start, valuesLength(count, bits))
  const codes = codesStart(count, bits)
  const values = new Float32Array(count)
  const levels = new Float32Array(4)
  for (let first = 0, header = 0; first < count; first += GROUP, header += headerBytes(bits)) {
    const end = Math.min(first + GROUP, count)
    if (bits === 1 || bits === 2) {
      for (let at = 0; at < 2 * bits; at += 2) {
        levels[at] = fromBfloat16(view.getUint16(header + at, true))
        levels[at + 1] = -levels[at]
      }
      for (let k = first; k < end; k++)
        values[k] = levels[(view.getUint8(codes + ((k * bits) >>> 3)) >>> ((k * bits) & 7)) & (2 * bits - 1)]
      continue
    }
    const scale = view.getFloat32(header, true)
    for (let k = first; k < end; k++)
      values[k] = (scale * (bits === 8 ? view.getInt8(codes + k) : view.getInt16(codes + 2 * k, true))) / largestCode(bits)
  }
  return values
}
