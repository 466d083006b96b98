// Transforms tiles of 4x4 outputs into Winograd's domain and back (see winograd.ts). There is a matrix for each number in a transformed tile.
// Each transform first combines the columns of a tile and then its rows.

import { multiplyAdd } from './lanes'

/** number of tiles that are computed at once */
export const TILES: i32 = 32
/** number of floats between the 36 transformed matrices, so that they do not compete for the same cache lines */
export const MATRIX_PADDING: i32 = 16

/** number of channels that are transformed at once */
const CHANNELS: i32 = 32
const PIXEL: usize = 4 * CHANNELS
const ROW: usize = 6 * PIXEL
/** A tile whose columns are already combined, but not its rows: 6 x 6 pixels. */
const between: usize = (memory.data(36 * 4 * CHANNELS + 64) + 63) & ~63

/** Constants are in memory for the same reason as in exp.ts. */
const numbers: usize = memory.data<f32>([-5, -4, -2, 2, 4, 8, 0])

/** Returns the number of tiles in an image. */
export function tilesOf(height: i32, width: i32): i32 {
  return (height >> 2) * (width >> 2)
}

/** Returns the offset of a tile's upper left output for one channel, in floats. */
function cornerOf(tile: i32, height: i32, width: i32): i32 {
  const across = width >> 2
  const perImage = tilesOf(height, width)
  const image = tile / perImage
  const at = tile % perImage
  return (image * height + (at / across) * 4) * width + (at % across) * 4
}

/** Returns the number of floats in a strip: six rows of inputs with their border, and a row of zeros. */
export function stripSize(width: i32, channels: i32): i32 {
  return 7 * (width + 2) * channels
}

/**
 * Computes B' d B from the 6x6 inputs of a tile, for the 36 matrices. The first tile of a row combines the columns for all of them, in `strip`. So
 * tiles must come in order, and `strip` must begin as zeros.
 */
export function transformInput(x: usize, border: i32, strip: usize, tile: i32, height: i32, width: i32, channels: i32, to: usize): void {
  const across = width >> 2
  const pixel = (<usize>channels) << 2
  const row = <usize>(width + 2) * pixel
  const apart = (<usize>(TILES * channels + MATRIX_PADDING)) << 2
  if (tile % across === 0) {
    const top = ((tile / across) * 4) % height
    const floats = (width + 2 - 2 * border) * channels
    const line = (<usize>floats) << 2
    const from = x + <usize>((tile / tilesOf(height, width)) * (height + 2 - 2 * border) + top + 1 - border) * line
    const zeros = strip + 6 * row - from
    const first = border && top === 0 ? zeros : 0 - line
    const last = border && top + 4 === height ? zeros : 4 * line
    combineInput(from, first, line, last, 0, 1, floats, strip + <usize>border * pixel, row, 0)
  }
  combineInput(strip + <usize>((tile % across) * 4 + 1) * pixel, 0 - pixel, pixel, 4 * pixel, row, 6, channels, to, apart, 6 * apart)
}

/**
 * Computes B' d `times` times, where d is six lines of `count` floats. The inner four begin at `from`, `step` bytes apart. The outer two are `first` and
 * `last` bytes behind `from`, and the next d begins `next` bytes later.
 */
function combineInput(
  from: usize,
  first: usize,
  step: usize,
  last: usize,
  next: usize,
  times: i32,
  count: i32,
  to: usize,
  toStep: usize,
  toNext: usize,
): void {
  const minusFive = v128.load32_splat(numbers)
  const minusFour = v128.load32_splat(numbers + 4)
  const minusTwo = v128.load32_splat(numbers + 8)
  const two = v128.load32_splat(numbers + 12)
  const four = v128.load32_splat(numbers + 16)
  for (let i = 0; i < times; i++) {
    // @widen
    for (let c = 0; c < count; c += 4) {
      let p = from + ((<usize>c) << 2)
      const d0 = v128.load(p + first)
      const d5 = v128.load(p + last)
      const d1 = v128.load(p)
      p += step
      const d2 = v128.load(p)
      p += step
      const d3 = v128.load(p)
      p += step
      const d4 = v128.load(p)
      let o = to + ((<usize>c) << 2)
      v128.store(o, multiplyAdd(d0, four, multiplyAdd(d2, minusFive, d4)))
      const even = multiplyAdd(d2, minusFour, d4)
      const odd = multiplyAdd(d1, minusFour, d3)
      o += toStep
      v128.store(o, f32x4.add(even, odd))
      o += toStep
      v128.store(o, f32x4.sub(even, odd))
      const even2 = f32x4.sub(d4, d2)
      const odd2 = f32x4.sub(d3, d1)
      o += toStep
      v128.store(o, multiplyAdd(odd2, two, even2))
      o += toStep
      v128.store(o, multiplyAdd(odd2, minusTwo, even2))
      o += toStep
      v128.store(o, multiplyAdd(d1, four, multiplyAdd(d3, minusFive, d5)))
    }
    from += next
    to += toNext
  }
}

/** Computes A' m A, the 4x4 outputs of a tile, and finishes them as `winogradConv` says. */
export function transformOutput(
  from: usize,
  tile: i32,
  height: i32,
  width: i32,
  channels: i32,
  bias: usize,
  addend: usize,
  relu: bool,
  mask: usize,
  y: usize,
): void {
  const pixel = (<usize>channels) << 2
  const row = <usize>width * pixel
  const apart = (<usize>(TILES * channels + MATRIX_PADDING)) << 2
  let at = <usize>cornerOf(tile, height, width) * pixel
  for (let c = 0; c < channels; c += CHANNELS) {
    const count = min(CHANNELS, channels - c)
    combineOutput(from, 6 * apart, apart, 6, count, 0, 0, false, 0, between, ROW, PIXEL)
    combineOutput(between, PIXEL, ROW, 4, count, bias, addend ? addend + at : 0, relu, mask ? mask + at : 0, y + at, pixel, row)
    if (bias) bias += PIXEL
    from += PIXEL
    at += PIXEL
  }
}

/** Computes A' m `times` times. It turns six lines of `count` floats into four. `addend` and `mask` lie like the result. */
function combineOutput(
  from: usize,
  step: usize,
  next: usize,
  times: i32,
  count: i32,
  bias: usize,
  addend: usize,
  relu: bool,
  mask: usize,
  to: usize,
  toStep: usize,
  toNext: usize,
): void {
  const two = v128.load32_splat(numbers + 12)
  const four = v128.load32_splat(numbers + 16)
  const eight = v128.load32_splat(numbers + 20)
  const zero = v128.load32_splat(numbers + 24)
  for (let i = 0; i < times; i++) {
    // @widen
    for (let c = 0; c < count; c += 4) {
      const k = (<usize>c) << 2
      let p = from + k
      const m0 = v128.load(p)
      p += step
      let m = v128.load(p)
      p += step
      let n = v128.load(p)
      p += step
      const sum = f32x4.add(m, n)
      const difference = f32x4.sub(m, n)
      m = v128.load(p)
      p += step
      n = v128.load(p)
      p += step
      const sum2 = f32x4.add(m, n)
      const difference2 = f32x4.sub(m, n)
      let y0 = f32x4.add(f32x4.add(m0, sum), sum2)
      let y1 = multiplyAdd(difference2, two, difference)
      let y2 = multiplyAdd(sum2, four, sum)
      let y3 = f32x4.add(multiplyAdd(difference2, eight, difference), v128.load(p))
      if (bias) {
        m = v128.load(bias + k)
        y0 = f32x4.add(y0, m)
        y1 = f32x4.add(y1, m)
        y2 = f32x4.add(y2, m)
        y3 = f32x4.add(y3, m)
      }
      if (addend) {
        p = addend + k
        y0 = f32x4.add(y0, v128.load(p))
        p += toStep
        y1 = f32x4.add(y1, v128.load(p))
        p += toStep
        y2 = f32x4.add(y2, v128.load(p))
        p += toStep
        y3 = f32x4.add(y3, v128.load(p))
      }
      if (relu) {
        y0 = f32x4.pmax(zero, y0)
        y1 = f32x4.pmax(zero, y1)
        y2 = f32x4.pmax(zero, y2)
        y3 = f32x4.pmax(zero, y3)
      }
      if (mask) {
        p = mask + k
        y0 = v128.and(y0, f32x4.lt(zero, v128.load(p)))
        p += toStep
        y1 = v128.and(y1, f32x4.lt(zero, v128.load(p)))
        p += toStep
        y2 = v128.and(y2, f32x4.lt(zero, v128.load(p)))
        p += toStep
        y3 = v128.and(y3, f32x4.lt(zero, v128.load(p)))
      }
      p = to + k
      v128.store(p, y0)
      p += toStep
      v128.store(p, y1)
      p += toStep
      v128.store(p, y2)
      p += toStep
      v128.store(p, y3)
    }
    if (addend) addend += toNext
    if (mask) mask += toNext
    from += next
    to += toNext
  }
}

/** Computes A dy A' from the 4x4 output gradients of a tile, for the 36 matrices. */
export function transformOutputGradient(dy: usize, tile: i32, height: i32, width: i32, channels: i32, to: usize): void {
  const pixel = (<usize>channels) << 2
  const row = <usize>width * pixel
  const apart = (<usize>(TILES * channels + MATRIX_PADDING)) << 2
  let from = dy + <usize>cornerOf(tile, height, width) * pixel
  for (let c = 0; c < channels; c += CHANNELS) {
    const count = min(CHANNELS, channels - c)
    combineOutputGradient(from, row, pixel, 4, count, between, ROW, PIXEL)
    combineOutputGradient(between, PIXEL, ROW, 6, count, to, apart, 6 * apart)
    from += PIXEL
    to += PIXEL
  }
}

/** Computes A dy `times` times. It turns four lines of `count` floats into six. */
function combineOutputGradient(
  from: usize,
  step: usize,
  next: usize,
  times: i32,
  count: i32,
  to: usize,
  toStep: usize,
  toNext: usize,
): void {
  const minusTwo = v128.load32_splat(numbers + 8)
  const two = v128.load32_splat(numbers + 12)
  const four = v128.load32_splat(numbers + 16)
  for (let i = 0; i < times; i++) {
    // @widen
    for (let c = 0; c < count; c += 4) {
      let p = from + ((<usize>c) << 2)
      const d0 = v128.load(p)
      p += step
      const d1 = v128.load(p)
      p += step
      const d2 = v128.load(p)
      p += step
      const d3 = v128.load(p)
      const even = f32x4.add(d0, d2)
      const odd = f32x4.add(d1, d3)
      const even2 = multiplyAdd(d2, four, d0)
      const odd2 = multiplyAdd(d3, four, d1)
      let o = to + ((<usize>c) << 2)
      v128.store(o, d0)
      o += toStep
      v128.store(o, f32x4.add(even, odd))
      o += toStep
      v128.store(o, f32x4.sub(even, odd))
      o += toStep
      v128.store(o, multiplyAdd(odd2, two, even2))
      o += toStep
      v128.store(o, multiplyAdd(odd2, minusTwo, even2))
      o += toStep
      v128.store(o, d3)
    }
    from += next
    to += toNext
  }
}

/**
 * Computes B m B', the gradient of the 6x6 inputs of a tile, and adds it to dx [batch, height + 2, width + 2, channels], where the inputs of neighboring
 * tiles overlap.
 */
export function transformInputGradient(from: usize, tile: i32, height: i32, width: i32, channels: i32, dx: usize): void {
  const across = width >> 2
  const perImage = tilesOf(height, width)
  const at = tile % perImage
  const pixel = (<usize>channels) << 2
  const row = <usize>(width + 2) * pixel
  const apart = (<usize>(TILES * channels + MATRIX_PADDING)) << 2
  let to = dx + <usize>((tile / perImage) * (height + 2) + (at / across) * 4) * row + <usize>((at % across) * 4) * pixel
  for (let c = 0; c < channels; c += 4) {
    combineInputGradient(from, 6 * apart, apart, false, between, ROW, 16)
    combineInputGradient(between, 16, ROW, true, to, pixel, row)
    from += 16
    to += 16
  }
}

/** Computes B m six times, and with `adds` adds it to what is there. */
function combineInputGradient(from: usize, step: usize, next: usize, adds: bool, to: usize, toStep: usize, toNext: usize): void {
  const minusFive = v128.load32_splat(numbers)
  const minusFour = v128.load32_splat(numbers + 4)
  const two = v128.load32_splat(numbers + 12)
  const four = v128.load32_splat(numbers + 16)
  for (let i = 0; i < 6; i++) {
    let p = from
    const m0 = v128.load(p)
    p += step
    let m = v128.load(p)
    p += step
    let n = v128.load(p)
    p += step
    const sum = f32x4.add(m, n)
    const difference = f32x4.sub(m, n)
    m = v128.load(p)
    p += step
    n = v128.load(p)
    p += step
    const sum2 = f32x4.add(m, n)
    const difference2 = f32x4.mul(f32x4.sub(m, n), two)
    const m5 = v128.load(p)
    let d0 = f32x4.mul(m0, four)
    let d1 = f32x4.sub(f32x4.mul(f32x4.sub(m5, difference), four), difference2)
    let d2 = f32x4.sub(multiplyAdd(m0, minusFive, f32x4.mul(sum, minusFour)), sum2)
    let d3 = multiplyAdd(m5, minusFive, f32x4.add(difference, difference2))
    let d4 = f32x4.add(f32x4.add(m0, sum), sum2)
    let d5 = m5
    let o = to
    if (adds) {
      d0 = f32x4.add(d0, v128.load(o))
      d1 = f32x4.add(d1, v128.load(o + toStep))
      d2 = f32x4.add(d2, v128.load(o + 2 * toStep))
      d3 = f32x4.add(d3, v128.load(o + 3 * toStep))
      d4 = f32x4.add(d4, v128.load(o + 4 * toStep))
      d5 = f32x4.add(d5, v128.load(o + 5 * toStep))
    }
    v128.store(o, d0)
    o += toStep
    v128.store(o, d1)
    o += toStep
    v128.store(o, d2)
    o += toStep
    v128.store(o, d3)
    o += toStep
    v128.store(o, d4)
    o += toStep
    v128.store(o, d5)
    from += next
    to += toNext
  }
}
