// Pooling over windows and over whole images. Images are [batch, height, width, channels]. For windows, the
// shape (batch, height, kernelY, strideY and so on) is in the globals of window.ts.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. A loop
// marked `@widen` is unrolled for 256-bit SIMD by setup/widen-kernels.mjs.

import { storeLanes } from './lanes'
import { addScaled } from './vector'
import { batch, channels, height, kernelX, kernelY, outHeight, outWidth, padX, padY, pixelAddress, strideX, strideY, width } from './window'

/** Computes y, the largest value of each window. */
export function maxPool(x: usize, y: usize): void {
  const floats = channels
  const pixelBytes = (<usize>floats) << 2
  const lineBytes = <usize>width * pixelBytes
  for (let n = 0; n < batch; n++)
    for (let row = 0; row < outHeight; row++) {
      const rows = countRowsInside(row)
      for (let column = 0; column < outWidth; column++) {
        const columns = countColumnsInside(column)
        const corner = firstPixelInside(x, n, row, column)
        for (let i = 0, from = corner; i < rows; i++, from += lineBytes)
          for (let j = 0, at = from; j < columns; j++, at += pixelBytes) {
            // The window's first pixel is compared with itself, which initializes y.
            const previous = at === corner ? at : y
            // @widen
            for (let c = 0; c < floats; c += 4) {
              const k = (<usize>c) << 2
              const largest = f32x4.pmax(v128.load(previous + k), v128.load(at + k))
              storeLanes(y + k, largest, floats - c)
            }
          }
        y += pixelBytes
      }
    }
}

/**
 * Gives the gradient to the largest value of each window, or to the first of several. Values
 * outside all windows get zero. `unassigned` keeps dy in the lanes whose largest value has not been
 * found yet.
 */
export function maxPoolGradient(x: usize, y: usize, dy: usize, dx: usize): void {
  const floats = channels
  const pixelBytes = (<usize>floats) << 2
  const lineBytes = <usize>width * pixelBytes
  const overlaps = strideY < kernelY || strideX < kernelX
  const coversImage =
    strideY === kernelY && strideX === kernelX && outHeight * strideY - padY >= height && outWidth * strideX - padX >= width
  if (!coversImage) memory.fill(dx, 0, <usize>(batch * height) * lineBytes)
  for (let n = 0; n < batch; n++)
    for (let row = 0; row < outHeight; row++) {
      const rows = countRowsInside(row)
      for (let column = 0; column < outWidth; column++) {
        const columns = countColumnsInside(column)
        const corner = firstPixelInside(0, n, row, column)
        // @widen
        for (let c = 0; c < floats; c += 4) {
          const largest = v128.load(y + ((<usize>c) << 2))
          let unassigned = v128.load(dy + ((<usize>c) << 2))
          for (let i = 0, from = corner + ((<usize>c) << 2); i < rows; i++, from += lineBytes)
            for (let j = 0, at = from; j < columns; j++, at += pixelBytes) {
              const isMaximum = f32x4.eq(v128.load(x + at), largest)
              let gradient = v128.and(unassigned, isMaximum)
              if (overlaps) gradient = f32x4.add(gradient, v128.load(dx + at))
              storeLanes(dx + at, gradient, floats - c)
              unassigned = v128.andnot(unassigned, isMaximum)
            }
        }
        y += pixelBytes
        dy += pixelBytes
      }
    }
}

/** Computes y, the mean of each window. With `isGradient`, it computes the gradient instead: then x receives dx, and y holds dy. */
export function averagePool(x: usize, y: usize, countsPadding: bool, isGradient: bool): void {
  memory.fill(isGradient ? x : y, 0, (<usize>(batch * (isGradient ? height * width : outHeight * outWidth) * channels)) << 2)
  for (let n = 0; n < batch; n++)
    for (let row = 0; row < outHeight; row++)
      for (let column = 0; column < outWidth; column++) {
        const rows = countRowsInside(row)
        const columns = countColumnsInside(column)
        const corner = firstPixelInside(x, n, row, column)
        const share = <f32>1 / <f32>(countsPadding ? kernelY * kernelX : rows * columns)
        for (let i = 0; i < rows; i++)
          for (let j = 0; j < columns; j++) {
            const at = pixelAddress(corner, i * width + j, channels)
            addScaled(isGradient ? at : y, share, isGradient ? y : at, channels)
          }
        y += (<usize>channels) << 2
      }
}

/** Returns the first pixel of a window that is inside the image. */
function firstPixelInside(x: usize, n: i32, row: i32, column: i32): usize {
  return pixelAddress(x, (n * height + max(0, row * strideY - padY)) * width + max(0, column * strideX - padX), channels)
}

/** Returns how many rows of a window are inside the image. */
function countRowsInside(row: i32): i32 {
  return min(height, row * strideY - padY + kernelY) - max(0, row * strideY - padY)
}

function countColumnsInside(column: i32): i32 {
  return min(width, column * strideX - padX + kernelX) - max(0, column * strideX - padX)
}

/** Computes y [batch, channels], the mean over the positions of x [batch, positions, channels]. */
export function meanPool(x: usize, y: usize, batch: i32, positions: i32, channels: i32): void {
  const share = f32x4.splat(<f32>positions)
  for (let n = 0; n < batch; n++)
    for (let c = 0; c < channels; c += 4) {
      let sum = f32x4.splat(0)
      for (let p = 0; p < positions; p++) sum = f32x4.add(sum, v128.load(x + ((<usize>((n * positions + p) * channels + c)) << 2)))
      storeLanes(y + ((<usize>(n * channels + c)) << 2), f32x4.div(sum, share), channels - c)
    }
}

export function meanPoolGradient(dy: usize, dx: usize, batch: i32, positions: i32, channels: i32): void {
  const share = f32x4.splat(<f32>positions)
  for (let n = 0; n < batch; n++)
    for (let p = 0; p < positions; p++)
      for (let c = 0; c < channels; c += 4) {
        const value = f32x4.div(v128.load(dy + ((<usize>(n * channels + c)) << 2)), share)
        storeLanes(dx + ((<usize>((n * positions + p) * channels + c)) << 2), value, channels - c)
      }
}
