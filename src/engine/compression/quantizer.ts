/*
 * The quantizer: rounds the values that a selector (a sparsifying compressor) has kept, and writes
 * their codes in the wire format of base/codes.ts. Each group of 64 values has its own scale,
 * because layers differ widely in magnitude. The norm of a group's error never exceeds that of the
 * group, which error feedback relies on.
 *
 * Whole vectors are quantized by their device. The SIMD backends have bitwise equal kernels, and
 * WebGPU has one that rounds in float32.
 */

import {
  CODE_GROUP_SIZE,
  countHeaderBytes,
  countValueBytes,
  getCodesOffset,
  largestCode,
} from '../base/codes.ts'
import type { QuantizedBits } from '../base/device.ts'
import type { Message } from '../base/message.ts'
import type { Compressor } from './types.ts'

export const valueBitCounts = [32, 16, 8, 4, 2, 1] as const
export type ValueBits = (typeof valueBitCounts)[number]

/**
 * The iterations of Lloyd's algorithm (k-means in one dimension) that find the two magnitudes of
 * 2-bit codes.
 */
export const LLOYD_ITERATIONS = 2

/** Returns a compressor that quantizes what the selector keeps. */
export const withQuantizer = (selector: Compressor, bits: ValueBits): Compressor =>
  bits === 32
    ? selector
    : { compress: async (v, step) => quantizeMessage(await selector.compress(v, step), bits) }

function quantizeMessage(selected: Message, bits: QuantizedBits): Message {
  if (!('values' in selected)) return selected
  const message = selected.kind === 'sparse' ? withoutZeros(selected) : selected
  const values = message.values.slice()
  return { ...message, values, bits, codes: quantizeValues(values, bits) }
}

/**
 * Rounds the values in place, and returns their codes.
 * @param commonScale as in `Device.encode`
 */
export function quantizeValues(
  values: Float32Array,
  bits: QuantizedBits,
  commonScale = 0,
): Uint8Array {
  const codes = new Uint8Array(countValueBytes(values.length, bits))
  const [headers, codeBytes] = [
    new DataView(codes.buffer),
    codes.subarray(getCodesOffset(values.length, bits)),
  ]
  for (
    let first = 0, headerOffset = 0;
    first < values.length;
    first += CODE_GROUP_SIZE, headerOffset += countHeaderBytes(bits)
  ) {
    const end = Math.min(first + CODE_GROUP_SIZE, values.length)
    if (bits > 2) {
      const scale = roundUniformly(values, first, end, bits, codeBytes, commonScale)
      headers.setFloat32(headerOffset, scale, true)
    } else {
      roundToLevels(values, first, end, bits, codeBytes)
      for (let level = 0; level < bits; level++)
        headers.setUint16(headerOffset + 2 * level, levelBits[level] >>> 16, true)
    }
  }
  return codes
}

/**
 * Drops the zeros of a sparse message. With 1 or 2 bits no level is zero, so they would otherwise
 * change weights that are not trained.
 */
function withoutZeros(message: Extract<Message, { kind: 'sparse' }>): typeof message {
  const indices = new Uint32Array(message.indices.length)
  const values = new Float32Array(indices.length)
  let count = 0
  for (let k = 0; k < indices.length; k++) {
    if (message.values[k] === 0) continue
    indices[count] = message.indices[k]
    values[count++] = message.values[k]
  }
  return { ...message, indices: indices.slice(0, count), values: values.subarray(0, count) }
}

/** Rounds a group to uniform steps up to its largest magnitude, and returns that magnitude. */
function roundUniformly(
  values: Float32Array,
  first: number,
  end: number,
  bits: number,
  codes: Uint8Array,
  minScale: number,
): number {
  const maxCode = largestCode(bits)
  let scale = minScale
  for (let k = first; k < end; k++) scale = Math.max(scale, Math.abs(values[k]))
  for (let k = first; k < end && scale !== 0; k++) {
    const code = Math.round((values[k] / scale) * maxCode)
    values[k] = (scale * code) / maxCode
    /**
     * The code is stored in two's complement at bit k * bits. The mask keeps its lowest `bits`
     * bits.
     */
    codes[(k * bits) >>> 3] |= (code & (2 * maxCode + 1)) << ((k * bits) & 7)
    if (bits === 16) codes[2 * k + 1] = code >> 8
  }
  return scale
}

/**
 * The two magnitudes that `roundToLevels` has found for the last group, as floats and as their bit
 * patterns.
 */
const levels = new Float32Array(2)
const levelBits = new Uint32Array(levels.buffer)

/**
 * Keeps the signs. Magnitudes become their mean, or the means of the smaller and of the larger ones
 * (Lloyd's algorithm), cut to bfloat16. Comparisons are used as numbers, because no processor could
 * predict these branches.
 */
function roundToLevels(
  values: Float32Array,
  first: number,
  end: number,
  bits: number,
  codes: Uint8Array,
): void {
  let sum = 0
  for (let k = first; k < end; k++) sum += Math.abs(values[k])
  levels.fill(sum / (end - first))
  let threshold = 0
  for (let iteration = 0; bits === 2 && iteration < LLOYD_ITERATIONS; iteration++) {
    threshold = (levels[0] + levels[1]) / 2
    let count = 0
    let upperSum = 0
    for (let k = first; k < end; k++) {
      const isAbove = Number(Math.abs(values[k]) > threshold)
      count += isAbove
      upperSum += isAbove * Math.abs(values[k])
    }
    if (count === 0 || count === end - first) break
    levels[0] = Math.max(0, sum - upperSum) / (end - first - count)
    levels[1] = upperSum / count
  }
  levelBits[0] &= 0xffff0000
  levelBits[1] &= 0xffff0000
  for (let k = first; k < end; k++) {
    const isNegative = Number(values[k] < 0)
    // With 1 bit, the mask makes the level always 0.
    const level = Number(Math.abs(values[k]) > threshold) & (bits - 1)
    values[k] = (1 - 2 * isNegative) * levels[level]
    codes[(k * bits) >>> 3] |= (isNegative | (level << 1)) << ((k * bits) & 7)
  }
}
