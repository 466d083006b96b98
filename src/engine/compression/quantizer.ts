/*
 * The quantizer: rounds the values that a selector has kept, and writes their codes as the wire has
 * them (codes.ts). Each group of 64 values has its own scale, because layers differ widely in
 * magnitude. A group's error is never longer than the group, which error feedback relies on.
 *
 * For whole vectors, the SIMD backends have bitwise equal kernels, and WebGPU has some that
 * round in float32.
 */

import {
  codedMessage,
  codesStart,
  GROUP,
  headerBytes,
  largestCode,
  valuesLength,
} from '../base/codes.ts'
import type { FewerBits, Message } from '../base/message.ts'
import type { Compressor } from './types.ts'

export const valueBitCounts = [32, 16, 8, 4, 2, 1] as const
export type ValueBits = (typeof valueBitCounts)[number]

export const LLOYD_ITERATIONS = 2

/** Puts the quantizer behind a selector. */
export const quantizing = (selector: Compressor, bits: ValueBits): Compressor =>
  bits === 32
    ? selector
    : { compress: async (v, step) => quantized(await selector.compress(v, step), bits) }

/** The quantizer alone, where the vector is if that can be done. */
export const quantizer = (bits: FewerBits): Compressor => ({
  compress: async (v) =>
    v.codes
      ? codedMessage(v.size, bits, await v.codes(bits))
      : quantized({ kind: 'dense', size: v.size, values: await v.read() }, bits),
})

function quantized(selected: Message, bits: FewerBits): Message {
  if (!('values' in selected)) return selected
  const message = selected.kind === 'sparse' ? withoutZeros(selected) : selected
  const values = message.values.slice()
  const codes = new Uint8Array(valuesLength(values.length, bits))
  const [headers, body] = [
    new DataView(codes.buffer),
    codes.subarray(codesStart(values.length, bits)),
  ]
  for (let first = 0, at = 0; first < values.length; first += GROUP, at += headerBytes(bits)) {
    const end = Math.min(first + GROUP, values.length)
    if (bits > 2) headers.setFloat32(at, roundUniformly(values, first, end, bits, body), true)
    else {
      roundToLevels(values, first, end, bits, body)
      for (let level = 0; level < bits; level++)
        headers.setUint16(at + 2 * level, levelBits[level] >>> 16, true)
    }
  }
  return { ...message, values, bits, codes }
}

/** With 1 or 2 bits, no level is zero, and weights that are not trained must stay as they are. */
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

/** Rounds to equal steps up to the largest magnitude, and returns that. */
function roundUniformly(
  values: Float32Array,
  first: number,
  end: number,
  bits: number,
  codes: Uint8Array,
): number {
  const steps = largestCode(bits)
  let scale = 0
  for (let k = first; k < end; k++) scale = Math.max(scale, Math.abs(values[k]))
  for (let k = first; k < end && scale !== 0; k++) {
    const code = Math.round((values[k] / scale) * steps)
    values[k] = (scale * code) / steps
    codes[(k * bits) >>> 3] |= (code & (2 * steps + 1)) << ((k * bits) & 7)
    if (bits === 16) codes[2 * k + 1] = code >> 8
  }
  return scale
}

/** The two magnitudes of a group, and their bits. */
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
    let upper = 0
    for (let k = first; k < end; k++) {
      const isAbove = Number(Math.abs(values[k]) > threshold)
      count += isAbove
      upper += isAbove * Math.abs(values[k])
    }
    if (count === 0 || count === end - first) break
    levels[0] = Math.max(0, sum - upper) / (end - first - count)
    levels[1] = upper / count
  }
  levelBits[0] &= 0xffff0000
  levelBits[1] &= 0xffff0000
  for (let k = first; k < end; k++) {
    const isNegative = Number(values[k] < 0)
    const level = Number(Math.abs(values[k]) > threshold) & (bits - 1)
    values[k] = (1 - 2 * isNegative) * levels[level]
    codes[(k * bits) >>> 3] |= (isNegative | (level << 1)) << ((k * bits) & 7)
  }
}
