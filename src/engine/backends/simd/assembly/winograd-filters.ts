// Transforms filters into Winograd's domain, and their gradients back from it (see winograd.ts).

import { pack, packedSize, packTransposed } from './matmul'
import { MATRIX_PADDING } from './winograd-tiles'

/** number of filters that are transformed at once: 16 rows of a packed panel */
const FILTERS: i32 = 256
const LINE: usize = 4 * (FILTERS + MATRIX_PADDING)
/** Filters whose columns are combined, but not their rows: 6 x 3 lines. */
const between: usize = (memory.data(18 * 4 * (FILTERS + MATRIX_PADDING) + 64) + 63) & ~63

/** Constants are in memory for the same reason as in exp.ts. */
const numbers: usize = memory.data<f32>([0.25, 1.0 / 6, 1.0 / 12, 1.0 / 24])

/** Transforms weight [3, 3, channels, outChannels] into 36 packed matrices [channels, outChannels]. */
export function transformFilters(weight: usize, channels: i32, outChannels: i32, to: usize): void {
  transform(weight, channels * outChannels, false, channels, outChannels, to)
}

/** Transforms weight [3, 3, outChannels, channels], perhaps rotated by 180 degrees, into 36 packed matrices [channels, outChannels]. */
export function transposeFilters(weight: usize, channels: i32, outChannels: i32, rotated: bool, to: usize): void {
  const tap = channels * outChannels
  transform(rotated ? weight + ((<usize>(8 * tap)) << 2) : weight, rotated ? -tap : tap, true, channels, outChannels, to)
}

/** Computes G g G'. The nine taps of g are `tap` floats apart; a negative distance reverses their order. */
function transform(weight: usize, tap: i32, isTransposed: bool, channels: i32, outChannels: i32, to: usize): void {
  const matrix = (<usize>(packedSize(channels, outChannels) + MATRIX_PADDING)) << 2
  for (let o = 0; o < outChannels; o += 16)
    for (let c = 0; c < channels; c += 16) {
      const rows = min(16, channels - c)
      const columns = min(16, outChannels - o)
      for (let i = 0; i < 9; i++) {
        const line = between + <usize>i * LINE
        if (isTransposed) packTransposed(weight + ((<usize>(i * tap + o * channels + c)) << 2), channels, rows, columns, line)
        else pack(weight + ((<usize>(i * tap + c * outChannels + o)) << 2), outChannels, rows, columns, line)
      }
      for (let at = between; at < between + 3 * LINE; at += LINE) combine(at, 3 * LINE, 16 * rows, at, 3 * LINE)
      for (let r: usize = 0; r < 6; r++) combine(between + 3 * r * LINE, LINE, 16 * rows, to + 6 * r * matrix, matrix)
      to += (<usize>rows) << 6
    }
}

/** Computes G g, which turns three lines of `count` floats into six, perhaps in their place. */
function combine(from: usize, step: usize, count: i32, to: usize, toStep: usize): void {
  const quarter = v128.load32_splat(numbers)
  const sixth = v128.load32_splat(numbers + 4)
  const twelfth = v128.load32_splat(numbers + 8)
  const twentyFourth = v128.load32_splat(numbers + 12)
  // @widen
  for (let c = 0; c < count; c += 4) {
    const p = from + ((<usize>c) << 2)
    const g0 = v128.load(p)
    const g1 = v128.load(p + step)
    const g2 = v128.load(p + 2 * step)
    const outer = f32x4.mul(f32x4.add(g0, g2), sixth)
    const middle = f32x4.mul(g1, sixth)
    const outer2 = f32x4.add(f32x4.mul(g0, twentyFourth), f32x4.mul(g2, sixth))
    const middle2 = f32x4.mul(g1, twelfth)
    let o = to + ((<usize>c) << 2)
    v128.store(o, f32x4.mul(g0, quarter))
    o += toStep
    v128.store(o, f32x4.neg(f32x4.add(outer, middle)))
    o += toStep
    v128.store(o, f32x4.sub(middle, outer))
    o += toStep
    v128.store(o, f32x4.add(outer2, middle2))
    o += toStep
    v128.store(o, f32x4.sub(outer2, middle2))
    o += toStep
    v128.store(o, g2)
  }
}

/** Computes G' sums G, which turns 36 matrices of `size` floats, with MATRIX_PADDING floats between them, into nine. */
export function transformFilterGradient(sums: usize, size: i32, gradient: usize): void {
  const apart = (<usize>(size + MATRIX_PADDING)) << 2
  const tap = (<usize>size) << 2
  for (let first = 0; first < size; first += FILTERS) {
    const count = min(FILTERS, size - first)
    const at = (<usize>first) << 2
    for (let column: usize = 0; column < 6; column++)
      combineGradient(sums + at + column * apart, 6 * apart, count, between + column * LINE, 6 * LINE)
    for (let r: usize = 0; r < 3; r++) combineGradient(between + 6 * r * LINE, LINE, count, gradient + at + 3 * r * tap, tap)
  }
}

/** Computes G' s, which turns six lines of `count` floats into three. */
function combineGradient(from: usize, step: usize, count: i32, to: usize, toStep: usize): void {
  const quarter = v128.load32_splat(numbers)
  const sixth = v128.load32_splat(numbers + 4)
  const twelfth = v128.load32_splat(numbers + 8)
  const twentyFourth = v128.load32_splat(numbers + 12)
  // @widen
  for (let c = 0; c < count; c += 4) {
    let p = from + ((<usize>c) << 2)
    const s0 = v128.load(p)
    p += step
    const s1 = v128.load(p)
    p += step
    const s2 = v128.load(p)
    p += step
    const s3 = v128.load(p)
    p += step
    const s4 = v128.load(p)
    p += step
    const s5 = v128.load(p)
    const sum = f32x4.mul(f32x4.add(s1, s2), sixth)
    const sum2 = f32x4.add(s3, s4)
    const o = to + ((<usize>c) << 2)
    v128.store(o, f32x4.add(f32x4.sub(f32x4.mul(s0, quarter), sum), f32x4.mul(sum2, twentyFourth)))
    v128.store(o + toStep, f32x4.add(f32x4.mul(f32x4.sub(s2, s1), sixth), f32x4.mul(f32x4.sub(s3, s4), twelfth)))
    v128.store(o + 2 * toStep, f32x4.add(f32x4.sub(f32x4.mul(sum2, sixth), sum), s5))
  }
}
