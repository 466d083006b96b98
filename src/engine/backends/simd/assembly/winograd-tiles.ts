// Transforms tiles of 4x4 outputs, with their 6x6 inputs, into Winograd's domain and back. A and B are the
// constant matrices of F(4x4, 3x3) in Lavin and Gray (2016), and ' is the transpose. Each of the 36 values of a
// transformed tile goes into its own matrix [tiles, channels]. Each transform first combines the columns of a
// tile and then its rows. A line holds one position of a tile for many channels.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. An optional
// array is absent if its address is 0. A loop marked `@widen` is unrolled for 256-bit SIMD by
// setup/widen-kernels.mjs.

import { multiplyAdd } from './lanes'

/** number of tiles that are computed at once */
export const TILE_BLOCK: i32 = 32
/** number of floats between the 36 transformed matrices, so that they do not compete for the same cache lines */
export const MATRIX_PADDING: i32 = 16

/** number of channels that are transformed at once */
const CHANNEL_BLOCK: i32 = 32
const PIXEL_BYTES: usize = 4 * CHANNEL_BLOCK
const ROW_BYTES: usize = 6 * PIXEL_BYTES
/** A tile whose columns are already combined, but not its rows: 6 x 6 pixels. */
const halfTransformed: usize = (memory.data(36 * 4 * CHANNEL_BLOCK + 64) + 63) & ~63

/** Constants are read from memory, since engines would build SIMD literals anew at every use. */
const constants: usize = memory.data<f32>([-5, -4, -2, 2, 4, 8, 0])

/** Returns the number of tiles in an image. */
export function countTiles(height: i32, width: i32): i32 {
  return (height >> 2) * (width >> 2)
}

/** Returns the offset of a tile's upper left output for one channel, in floats. */
function tileCornerOffset(tile: i32, height: i32, width: i32): i32 {
  const tilesPerRow = width >> 2
  const tilesPerImage = countTiles(height, width)
  const image = tile / tilesPerImage
  const at = tile % tilesPerImage
  return (image * height + (at / tilesPerRow) * 4) * width + (at % tilesPerRow) * 4
}

/** Returns the number of floats in a strip: six rows of inputs with their border, and a row of zeros. */
export function stripSize(width: i32, channels: i32): i32 {
  return 7 * (width + 2) * channels
}

/**
 * Computes B' d B from the 6x6 inputs d of a tile, and writes the result to the 36 matrices at
 * `to`. The first tile of a row of tiles combines the columns for that whole row, and keeps them in
 * the buffer `strip`. So tiles must come in order, and `strip` must begin as zeros. `padding` is 1
 * if x needs a border of zeros, and 0 if x includes its border.
 */
export function transformInput(x: usize, padding: i32, strip: usize, tile: i32, height: i32, width: i32, channels: i32, to: usize): void {
  const tilesPerRow = width >> 2
  const pixelBytes = (<usize>channels) << 2
  const rowBytes = <usize>(width + 2) * pixelBytes
  const matrixBytes = (<usize>(TILE_BLOCK * channels + MATRIX_PADDING)) << 2
  if (tile % tilesPerRow === 0) {
    const top = ((tile / tilesPerRow) * 4) % height
    const floats = (width + 2 - 2 * padding) * channels
    const line = (<usize>floats) << 2
    const from = x + <usize>((tile / countTiles(height, width)) * (height + 2 - 2 * padding) + top + 1 - padding) * line
    // `zeros`, `first` and `last` are offsets from `from`. Beyond the image, the strip's row of
    // zeros is read.
    const zeros = strip + 6 * rowBytes - from
    const first = padding && top === 0 ? zeros : 0 - line
    const last = padding && top + 4 === height ? zeros : 4 * line
    combineInput(from, first, line, last, 0, 1, floats, strip + <usize>padding * pixelBytes, rowBytes, 0)
  }
  combineInput(
    strip + <usize>((tile % tilesPerRow) * 4 + 1) * pixelBytes,
    0 - pixelBytes,
    pixelBytes,
    4 * pixelBytes,
    rowBytes,
    6,
    channels,
    to,
    matrixBytes,
    6 * matrixBytes,
  )
}

/**
 * Computes B' d `repeats` times, where d is six lines of `count` floats. The inner four begin at
 * `from`, `step` bytes apart. The outer two are at the byte offsets `first` and `last` from `from`,
 * and the next d begins `next` bytes later. `toStep` and `toNext` are the same distances for the
 * result.
 */
function combineInput(
  from: usize,
  first: usize,
  step: usize,
  last: usize,
  next: usize,
  repeats: i32,
  count: i32,
  to: usize,
  toStep: usize,
  toNext: usize,
): void {
  const minusFive = v128.load32_splat(constants)
  const minusFour = v128.load32_splat(constants + 4)
  const minusTwo = v128.load32_splat(constants + 8)
  const two = v128.load32_splat(constants + 12)
  const four = v128.load32_splat(constants + 16)
  for (let i = 0; i < repeats; i++) {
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

/**
 * Computes A' m A, the 4x4 outputs of a tile. It then adds `bias` and `addend`, applies the ReLU,
 * and writes 0 wherever `mask` is not positive.
 */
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
  const pixelBytes = (<usize>channels) << 2
  const rowBytes = <usize>width * pixelBytes
  const matrixBytes = (<usize>(TILE_BLOCK * channels + MATRIX_PADDING)) << 2
  let at = <usize>tileCornerOffset(tile, height, width) * pixelBytes
  for (let c = 0; c < channels; c += CHANNEL_BLOCK) {
    const count = min(CHANNEL_BLOCK, channels - c)
    combineOutput(from, 6 * matrixBytes, matrixBytes, 6, count, 0, 0, false, 0, halfTransformed, ROW_BYTES, PIXEL_BYTES)
    combineOutput(
      halfTransformed,
      PIXEL_BYTES,
      ROW_BYTES,
      4,
      count,
      bias,
      addend ? addend + at : 0,
      relu,
      mask ? mask + at : 0,
      y + at,
      pixelBytes,
      rowBytes,
    )
    if (bias) bias += PIXEL_BYTES
    from += PIXEL_BYTES
    at += PIXEL_BYTES
  }
}

/**
 * Computes A' m `repeats` times. It turns six lines of `count` floats into four. `step` is the
 * distance in bytes between lines, and `next` that between repeats. `addend` and `mask` have the
 * layout of the result.
 */
function combineOutput(
  from: usize,
  step: usize,
  next: usize,
  repeats: i32,
  count: i32,
  bias: usize,
  addend: usize,
  relu: bool,
  mask: usize,
  to: usize,
  toStep: usize,
  toNext: usize,
): void {
  const two = v128.load32_splat(constants + 12)
  const four = v128.load32_splat(constants + 16)
  const eight = v128.load32_splat(constants + 20)
  const zero = v128.load32_splat(constants + 24)
  for (let i = 0; i < repeats; i++) {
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
  const pixelBytes = (<usize>channels) << 2
  const rowBytes = <usize>width * pixelBytes
  const matrixBytes = (<usize>(TILE_BLOCK * channels + MATRIX_PADDING)) << 2
  let from = dy + <usize>tileCornerOffset(tile, height, width) * pixelBytes
  for (let c = 0; c < channels; c += CHANNEL_BLOCK) {
    const count = min(CHANNEL_BLOCK, channels - c)
    combineOutputGradient(from, rowBytes, pixelBytes, 4, count, halfTransformed, ROW_BYTES, PIXEL_BYTES)
    combineOutputGradient(halfTransformed, PIXEL_BYTES, ROW_BYTES, 6, count, to, matrixBytes, 6 * matrixBytes)
    from += PIXEL_BYTES
    to += PIXEL_BYTES
  }
}

/** Computes A dy `repeats` times. It turns four lines of `count` floats into six. */
function combineOutputGradient(
  from: usize,
  step: usize,
  next: usize,
  repeats: i32,
  count: i32,
  to: usize,
  toStep: usize,
  toNext: usize,
): void {
  const minusTwo = v128.load32_splat(constants + 8)
  const two = v128.load32_splat(constants + 12)
  const four = v128.load32_splat(constants + 16)
  for (let i = 0; i < repeats; i++) {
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
  const tilesPerRow = width >> 2
  const tilesPerImage = countTiles(height, width)
  const at = tile % tilesPerImage
  const pixelBytes = (<usize>channels) << 2
  const rowBytes = <usize>(width + 2) * pixelBytes
  const matrixBytes = (<usize>(TILE_BLOCK * channels + MATRIX_PADDING)) << 2
  let to =
    dx + <usize>((tile / tilesPerImage) * (height + 2) + (at / tilesPerRow) * 4) * rowBytes + <usize>((at % tilesPerRow) * 4) * pixelBytes
  for (let c = 0; c < channels; c += 4) {
    combineInputGradient(from, 6 * matrixBytes, matrixBytes, false, halfTransformed, ROW_BYTES, 16)
    combineInputGradient(halfTransformed, 16, ROW_BYTES, true, to, pixelBytes, rowBytes)
    from += 16
    to += 16
  }
}

/** Computes B m six times, and with `adds` adds it to what is there. */
function combineInputGradient(from: usize, step: usize, next: usize, adds: bool, to: usize, toStep: usize, toNext: usize): void {
  const minusFive = v128.load32_splat(constants)
  const minusFour = v128.load32_splat(constants + 4)
  const two = v128.load32_splat(constants + 12)
  const four = v128.load32_splat(constants + 16)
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
