// Depthwise convolution, in which each channel has its own filter: weights are [taps, channels], where a tap is
// a position in the window. SIMD lanes are channels. Each of the three passes first lists the addresses of the
// pairs of pixels to multiply in `list`, leaving out taps in the padding, and then sums their products. The
// shape (batch, height, kernelY and so on) is in the globals of window.ts.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. An optional
// array is absent if its address is 0.

import { multiplyAdd, storeLanes } from './lanes'
import {
  batch,
  channels,
  height,
  kernelX,
  kernelY,
  listPixels,
  MAX_LISTED_PIXELS,
  outHeight,
  outWidth,
  padX,
  padY,
  pixelAddress,
  setPair,
  strideX,
  strideY,
  width,
} from './window'

/** Returns the number of floats of scratch for each of the functions below. */
export function depthwiseScratch(taps: i32): i32 {
  return 2 * max(taps, MAX_LISTED_PIXELS)
}

export function depthwise(x: usize, weight: usize, bias: usize, y: usize, list: usize): void {
  for (let n = 0; n < batch; n++)
    for (let row = 0; row < outHeight; row++)
      for (let column = 0; column < outWidth; column++) {
        const top = row * strideY - padY
        const left = column * strideX - padX
        let count = 0
        for (let ky = max(0, -top); ky < min(kernelY, height - top); ky++)
          for (let kx = max(0, -left); kx < min(kernelX, width - left); kx++)
            setPair(
              list,
              count++,
              pixelAddress(x, (n * height + top + ky) * width + left + kx, channels),
              pixelAddress(weight, ky * kernelX + kx, channels),
            )
        sumProducts(list, count, bias, y)
        y += (<usize>channels) << 2
      }
}

export function depthwiseInputGradient(dy: usize, weight: usize, addend: usize, dx: usize, list: usize): void {
  let at: usize = 0
  for (let n = 0; n < batch; n++)
    for (let row = padY; row < height + padY; row++) {
      const lastRow = min(outHeight - 1, row / strideY)
      for (let column = padX; column < width + padX; column++) {
        const lastColumn = min(outWidth - 1, column / strideX)
        let count = 0
        for (let oy = lastRow, ky = row - oy * strideY; oy >= 0 && ky < kernelY; oy--, ky += strideY)
          for (let ox = lastColumn, kx = column - ox * strideX; ox >= 0 && kx < kernelX; ox--, kx += strideX)
            setPair(
              list,
              count++,
              pixelAddress(dy, (n * outHeight + oy) * outWidth + ox, channels),
              pixelAddress(weight, ky * kernelX + kx, channels),
            )
        sumProducts(list, count, addend ? addend + at : 0, dx + at)
        at += (<usize>channels) << 2
      }
    }
}

export function depthwiseFilterGradient(x: usize, dy: usize, gradient: usize, list: usize): void {
  for (let first = 0; first < batch * outHeight * outWidth; first += MAX_LISTED_PIXELS)
    for (let tap = 0; tap < kernelY * kernelX; tap++) {
      const sums = pixelAddress(gradient, tap, channels)
      sumProducts(list, listPixels(tap, first, x, dy, channels, list), first ? sums : 0, sums)
    }
}

/**
 * Computes to [channels] = start (or zero) + the sum of a b over the pairs (a, b) of a list. It
 * takes sixteen channels at a time, so that the processor can overlap four independent sums.
 */
function sumProducts(list: usize, count: i32, start: usize, to: usize): void {
  const end = list + ((<usize>count) << 3)
  const row = (<usize>channels) << 2
  let at: usize = 0
  for (; at + 64 <= row; at += 64) {
    let s0 = f32x4.splat(0)
    let s1 = s0
    let s2 = s0
    let s3 = s0
    if (start) {
      const from = start + at
      s0 = v128.load(from)
      s1 = v128.load(from, 16)
      s2 = v128.load(from, 32)
      s3 = v128.load(from, 48)
    }
    for (let pair = list; pair < end; pair += 8) {
      const a = load<usize>(pair) + at
      const b = load<usize>(pair, 4) + at
      s0 = multiplyAdd(v128.load(a), v128.load(b), s0)
      s1 = multiplyAdd(v128.load(a, 16), v128.load(b, 16), s1)
      s2 = multiplyAdd(v128.load(a, 32), v128.load(b, 32), s2)
      s3 = multiplyAdd(v128.load(a, 48), v128.load(b, 48), s3)
    }
    const target = to + at
    v128.store(target, s0)
    v128.store(target, s1, 16)
    v128.store(target, s2, 32)
    v128.store(target, s3, 48)
  }
  for (; at < row; at += 16) {
    let sum = start ? v128.load(start + at) : f32x4.splat(0)
    for (let pair = list; pair < end; pair += 8)
      sum = multiplyAdd(v128.load(load<usize>(pair) + at), v128.load(load<usize>(pair, 4) + at), sum)
    storeLanes(to + at, sum, <i32>((row - at) >> 2))
  }
}
