/*
 * IEEE 754 binary16 ("half"), for vectors sent with half the bytes: 10 bits of mantissa, values up
 * to 65504, steps of 2^-24 around zero. Values are rounded to the nearest binary16, and ties to the
 * even one. Values that are too large become infinite. A NaN keeps the upper bits of its payload.
 */

const FLOAT32_INFINITY = 0x7f800000
const FLOAT16_INFINITY = 0x7c00
/** The biases of the exponents. A float32 has 23 bits of mantissa, 13 more than a half. */
const FLOAT32_BIAS = 127
const BIAS_DIFFERENCE = FLOAT32_BIAS - 15
/** 65520, the smallest float32 that rounds to infinity. */
const MIN_OVERFLOW_BITS = 0x477ff000
/** 2^-14, the smallest normal binary16. */
const MIN_NORMAL_BITS = 0x38800000
/** 2^-25, the largest float32 that rounds to zero. */
const MAX_UNDERFLOW_BITS = 0x33000000

export function toFloat16(values: Float32Array): Uint16Array {
  const bits = new Uint32Array(values.buffer, values.byteOffset, values.length)
  const halves = new Uint16Array(bits.length)
  for (let i = 0; i < bits.length; i++) halves[i] = encodeHalf(bits[i])
  return halves
}

export function fromFloat16(halves: Uint16Array): Float32Array {
  const bits = new Uint32Array(halves.length)
  for (let i = 0; i < halves.length; i++) bits[i] = decodeHalf(halves[i])
  return new Float32Array(bits.buffer)
}

function encodeHalf(bits: number): number {
  const sign = (bits >>> 16) & 0x8000
  const magnitude = bits & 0x7fffffff
  // A NaN needs a nonzero mantissa, so it gets the quiet bit if its upper ten bits are zero.
  if (magnitude > FLOAT32_INFINITY)
    return sign | FLOAT16_INFINITY | ((magnitude >>> 13) & 0x3ff || 0x200)
  if (magnitude >= MIN_OVERFLOW_BITS) return sign | FLOAT16_INFINITY
  // The subtraction changes the exponent's bias from 127 to 15.
  if (magnitude >= MIN_NORMAL_BITS)
    return sign | shiftRightRounded(magnitude - (BIAS_DIFFERENCE << 23), 13)
  if (magnitude <= MAX_UNDERFLOW_BITS) return sign
  // A subnormal result is the mantissa with its implicit leading 1, in units of 2^-24.
  return sign | shiftRightRounded((magnitude & 0x7fffff) | 0x800000, 126 - (magnitude >>> 23))
}

/**
 * Returns value / 2^places, rounded to the nearest integer, ties to even. A carry out of the
 * mantissa correctly increases the exponent.
 */
function shiftRightRounded(value: number, places: number): number {
  const floor = value >>> places
  const remainder = value - (floor << places)
  const midpoint = 1 << (places - 1)
  return remainder > midpoint || (remainder === midpoint && floor & 1) ? floor + 1 : floor
}

function decodeHalf(half: number): number {
  const sign = (half & 0x8000) << 16
  const exponent = (half >>> 10) & 31
  const mantissa = half & 0x3ff
  if (exponent === 31) return (sign | FLOAT32_INFINITY | (mantissa << 13)) >>> 0
  if (exponent > 0) return (sign | ((exponent + BIAS_DIFFERENCE) << 23) | (mantissa << 13)) >>> 0
  if (mantissa === 0) return sign >>> 0
  // A subnormal half is mantissa * 2^-24, which is a normal float32.
  const leadingBit = 31 - Math.clz32(mantissa)
  return (
    (sign |
      ((leadingBit - 24 + FLOAT32_BIAS) << 23) |
      ((mantissa << (23 - leadingBit)) & 0x7fffff)) >>>
    0
  )
}
