// The quantizer for whole vectors, and its inverse. Values form groups of 64. Each group has a header, and each
// value a code of `bits` bits. With 4 bits or more, the header is the largest magnitude as a float32, and codes
// are uniform steps of it. With 1 or 2 bits, the header holds one or two magnitudes (levels) as bfloat16, and a
// code is a sign and the choice of a level. Results equal those of compression/quantizer.ts bit for bit, so they
// round in float64 where that does.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset.

import { storeLanes } from './lanes'

const GROUP_SIZE = 64
const LLOYD_ITERATIONS = 2

/** a group's values, with zeros behind the last one */
const paddedGroup: usize = memory.data(4 * GROUP_SIZE, 16)

function largestCode(bits: i32): i32 {
  return (1 << (bits - 1)) - 1
}

function upperHalf(lanes: v128): v128 {
  return v128.shuffle<f64>(lanes, lanes, 1, 1)
}

function joinAsFloats(low: v128, high: v128): v128 {
  return v128.shuffle<f64>(f32x4.demote_f64x2_zero(low), f32x4.demote_f64x2_zero(high), 0, 2)
}

/** Writes the codes of v to `headers` and `codes`, which must have room for a whole last group. No scale is below `minScale`. */
export function quantize(v: usize, count: i32, bits: i32, minScale: f32, headers: usize, codes: usize): void {
  for (let first = 0; first < count; first += GROUP_SIZE) {
    let values = v + 4 * <usize>first
    const size = min(GROUP_SIZE, count - first)
    if (size < GROUP_SIZE) {
      memory.fill(paddedGroup, 0, 4 * GROUP_SIZE)
      memory.copy(paddedGroup, values, 4 * size)
      values = paddedGroup
    }
    if (bits > 2) roundUniformly(values, bits, minScale, headers, codes)
    else roundToLevels(values, size, bits, headers, codes)
    headers += bits === 1 ? 2 : 4
    codes += 8 * bits
  }
}

/** Returns Math.round(x / scale * steps) for the first two floats x of `values`. */
function roundTwoCodes(values: v128, scale: v128, steps: v128): v128 {
  const exact = f64x2.mul(f64x2.div(f64x2.promote_low_f32x4(values), scale), steps)
  const above = f64x2.ceil(exact)
  return f64x2.sub(above, v128.and(f64x2.splat(1), f64x2.gt(f64x2.sub(above, f64x2.splat(0.5)), exact)))
}

/** Codes a group in uniform steps of its largest magnitude. */
function roundUniformly(values: usize, bits: i32, minScale: f32, header: usize, codes: usize): void {
  // Magnitudes are compared as integers, which keeps their order and makes NaN the largest.
  let largest = f32x4.abs(f32x4.splat(minScale))
  for (let k = 0; k < GROUP_SIZE; k += 4) largest = i32x4.max_s(largest, f32x4.abs(v128.load(values + 4 * k)))
  largest = i32x4.max_s(largest, upperHalf(largest))
  store<i32>(header, max(i32x4.extract_lane(largest, 0), i32x4.extract_lane(largest, 1)))
  const scale = f64x2.splat(load<f32>(header))
  const steps = f64x2.splat(largestCode(bits))
  for (let k = 0; k < GROUP_SIZE; k += 4) {
    const lanes = v128.load(values + 4 * k)
    const integers = i32x4.trunc_sat_f32x4_s(
      joinAsFloats(roundTwoCodes(lanes, scale, steps), roundTwoCodes(upperHalf(lanes), scale, steps)),
    )
    const shorts = i16x8.narrow_i32x4_s(integers, integers)
    const bytes = i32x4.extract_lane(i8x16.narrow_i16x8_s(shorts, shorts), 0)
    const pairs = (bytes & 0x000f000f) | ((bytes >>> 4) & 0x00f000f0)
    if (bits === 16) v128.store64_lane(codes + 2 * k, shorts, 0)
    else if (bits === 8) store<i32>(codes + k, bytes)
    else store<u16>(codes + (k >> 1), pairs | (pairs >>> 8))
  }
}

/** Spreads four bits over a byte: abcd becomes 0a0b0c0d. */
function interleaveZeros(lanes: i32): i32 {
  const pairs = (lanes | (lanes << 2)) & 0x33
  return (pairs | (pairs << 1)) & 0x55
}

/** The sum of the magnitudes at the set bits, in the order of their positions. */
function sumMagnitudes(values: usize, positionMask: u64): f64 {
  let sum: f64 = 0
  for (; positionMask; positionMask &= positionMask - 1) sum += abs(load<f32>(values + 4 * <usize>ctz(positionMask)))
  return sum
}

/**
 * Returns a mask with a bit for each value of a group, which is set if its magnitude is above the
 * threshold.
 */
function maskAbove(values: usize, threshold: f64): u64 {
  // Comparing with the largest float32 that is not above the threshold gives the same answers.
  const nearestFloat = <f32>threshold
  const limit = f32x4.splat(reinterpret<f32>(reinterpret<i32>(nearestFloat) - <i32>(<f64>nearestFloat > threshold)))
  let above: u64 = 0
  for (let k = 0; k < GROUP_SIZE; k += 4) above |= (<u64>i32x4.bitmask(f32x4.gt(f32x4.abs(v128.load(values + 4 * k)), limit))) << k
  return above
}

/** Codes a group with one or two magnitudes, which Lloyd's algorithm (k-means) fits to it. */
function roundToLevels(values: usize, size: i32, bits: i32, header: usize, codes: usize): void {
  const sum = sumMagnitudes(values, u64.MAX_VALUE)
  let low = <f32>(sum / size)
  let high = low
  let above: u64 = 0
  for (let iteration = 0; bits === 2 && iteration < LLOYD_ITERATIONS; iteration++) {
    above = maskAbove(values, (<f64>low + <f64>high) / 2)
    const count = <i32>popcnt(above)
    if (count === 0 || count === size) break
    const upper = sumMagnitudes(values, above)
    low = <f32>(max<f64>(0, sum - upper) / (size - count))
    high = <f32>(upper / count)
  }
  store<u16>(header, reinterpret<u32>(low) >> 16)
  if (bits === 2) store<u16>(header, reinterpret<u32>(high) >> 16, 2)
  let signs: u64 = 0
  for (let k = 0; k < GROUP_SIZE; k += 4) {
    const negative = i32x4.bitmask(f32x4.lt(v128.load(values + 4 * k), f32x4.splat(0)))
    if (bits === 2) store<u8>(codes + (k >> 2), interleaveZeros(negative) | (interleaveZeros(<i32>(above >> k) & 15) << 1))
    else signs |= (<u64>negative) << k
  }
  if (bits === 1) store<u64>(codes, signs)
}

/** Adds a times the `count` values that the codes stand for to v. */
export function addCodes(v: usize, a: f32, count: i32, bits: i32, headers: usize, codes: usize): void {
  // Multiplying by these powers of two moves each of four codes to the top of its lane.
  const shifts = i32x4(1 << (32 - bits), 1 << (32 - 2 * bits), 1 << (32 - 3 * bits), 1 << (32 - 4 * bits))
  const steps: f64 = largestCode(bits)
  for (let first = 0; first < count; first += GROUP_SIZE) {
    // This rounds to the same float32 as scale * code / steps: with an odd divisor, that quotient
    // is either a float32, or far from the middle between two of them.
    const unit = f64x2.splat(<f64>load<f32>(headers) / steps)
    const low = i32x4.splat((<i32>load<u16>(headers)) << 16)
    const high = bits === 2 ? i32x4.splat((<i32>load<u16>(headers, 2)) << 16) : low
    for (let k = first; k < min(count, first + GROUP_SIZE); k += 4) {
      const at = codes + ((k * bits) >>> 3)
      const top = i32x4.mul(i32x4.splat(load<i32>(at) >>> ((k * bits) & 7)), shifts)
      let values: v128
      if (bits <= 2) {
        const sign = v128.and(i32x4.shl(top, bits - 1), i32x4.splat(i32.MIN_VALUE))
        values = v128.xor(v128.bitselect(high, low, i32x4.shr_s(top, 31)), sign)
      } else {
        const integers = bits === 16 ? v128.load16x4_s(at) : i32x4.shr_s(top, 32 - bits)
        const lower = f64x2.mul(unit, f64x2.convert_low_i32x4_s(integers))
        values = joinAsFloats(lower, f64x2.mul(unit, f64x2.convert_low_i32x4_s(upperHalf(integers))))
      }
      const sums = v + 4 * <usize>k
      storeLanes(sums, f32x4.add(v128.load(sums), f32x4.mul(f32x4.splat(a), values)), count - k)
    }
    headers += bits === 1 ? 2 : 4
  }
}
