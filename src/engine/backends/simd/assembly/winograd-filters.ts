// Transforms 3x3 filters g into Winograd's domain as G g G', and their gradients back from it. G is the constant
// 6x3 matrix of F(4x4, 3x3) in Lavin and Gray (2016), and ' is the transpose. A tap is one of the nine positions
// of a filter, and a line holds one tap or intermediate value of many filters. Packed matrices are described in
// matmul.ts.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. A loop
// marked `@widen` is unrolled for 256-bit SIMD by setup/widen-kernels.mjs.

import { pack, packedSize, packTransposed } from './matmul'
import { MATRIX_PADDING } from './winograd-tiles'

/** number of filters that are transformed at once: 16 rows of a packed panel */
const FILTER_BLOCK: i32 = 256
const LINE_BYTES: usize = 4 * (FILTER_BLOCK + MATRIX_PADDING)
/** Filters whose columns are combined, but not their rows: 6 x 3 lines. */
const halfTransformed: usize = (memory.data(18 * 4 * (FILTER_BLOCK + MATRIX_PADDING) + 64) + 63) & ~63

/** Constants are read from memory, since engines would build SIMD literals anew at every use. */
const constants: usize = memory.data<f32>([0.25, 1.0 / 6, 1.0 / 12, 1.0 / 24])

/** Transforms weight [3, 3, channels, outChannels] into 36 packed matrices [channels, outChannels]. */
export function transformFilters(weight: usize, channels: i32, outChannels: i32, to: usize): void {
  transform(weight, channels * outChannels, false, channels, outChannels, to)
}

/**
 * Transforms weight [3, 3, outChannels, channels] into 36 packed matrices [channels, outChannels].
 * With `rotated`, each filter is first rotated by 180 degrees.
 */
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
        const line = halfTransformed + <usize>i * LINE_BYTES
        if (isTransposed) packTransposed(weight + ((<usize>(i * tap + o * channels + c)) << 2), channels, rows, columns, line)
        else pack(weight + ((<usize>(i * tap + c * outChannels + o)) << 2), outChannels, rows, columns, line)
      }
      for (let at = halfTransformed; at < halfTransformed + 3 * LINE_BYTES; at += LINE_BYTES)
        combineFilterLines(at, 3 * LINE_BYTES, 16 * rows, at, 3 * LINE_BYTES)
      for (let r: usize = 0; r < 6; r++)
        combineFilterLines(halfTransformed + 3 * r * LINE_BYTES, LINE_BYTES, 16 * rows, to + 6 * r * matrix, matrix)
      to += (<usize>rows) << 6
    }
}

/**
 * Computes G g, which turns three lines of `count` floats into six. `step` and `toStep` are the
 * distances between lines in bytes. The result may overwrite the input.
 */
function combineFilterLines(from: usize, step: usize, count: i32, to: usize, toStep: usize): void {
  const quarter = v128.load32_splat(constants)
  const sixth = v128.load32_splat(constants + 4)
  const twelfth = v128.load32_splat(constants + 8)
  const twentyFourth = v128.load32_splat(constants + 12)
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
  const matrixBytes = (<usize>(size + MATRIX_PADDING)) << 2
  const tap = (<usize>size) << 2
  for (let first = 0; first < size; first += FILTER_BLOCK) {
    const count = min(FILTER_BLOCK, size - first)
    const at = (<usize>first) << 2
    for (let column: usize = 0; column < 6; column++)
      combineGradient(sums + at + column * matrixBytes, 6 * matrixBytes, count, halfTransformed + column * LINE_BYTES, 6 * LINE_BYTES)
    for (let r: usize = 0; r < 3; r++)
      combineGradient(halfTransformed + 6 * r * LINE_BYTES, LINE_BYTES, count, gradient + at + 3 * r * tap, tap)
  }
}

/** Computes G' s, which turns six lines of `count` floats into three. */
function combineGradient(from: usize, step: usize, count: i32, to: usize, toStep: usize): void {
  const quarter = v128.load32_splat(constants)
  const sixth = v128.load32_splat(constants + 4)
  const twelfth = v128.load32_splat(constants + 8)
  const twentyFourth = v128.load32_splat(constants + 12)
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
