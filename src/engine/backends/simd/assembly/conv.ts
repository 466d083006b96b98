// Convolutions of any shape, as matrix products over windows of a padded image. Images are [batch, height,
// width, channels]. A convolution with a 1x1 kernel, stride 1 and no padding is a dense layer, which is a matrix
// product already. `inputs` is the number of values that one output reads: kernel x kernel x channels. Packed
// matrices are described in matmul.ts.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. An optional
// array is absent if its address is 0.

import { convolveQuantizedPatches, FILTER_GRADIENT, FORWARD, hasQuantizedPatches, INPUT_GRADIENT, movePatches, PATCH_BLOCK } from './im2col'
import { BLOCK, int16Multiply, int16Scratch, isQuantized } from './int16-matmul'
import { copyTo } from './lanes'
import {
  multiply,
  multiplyRows,
  multiplyTransposed,
  multiplyTransposedLines,
  multiplyUnpacked,
  multiplyWindows,
  pack,
  packedSize,
  packTransposed,
} from './matmul'
import { paddedSize, padImage } from './padded'

/** number of output pixels that are computed at once */
const PIXEL_BLOCK: i32 = 64
/** number of floats between rows that are read column by column, so that they do not compete for the same cache lines */
const ROW_PADDING: i32 = 16
/**
 * A dense layer with more weights than this does not fit into a core's cache. With few rows, reading them takes longer than multiplying, so they are
 * read once, and not packed before. (The same number is in parts.ts, where such models get more rows.)
 */
const MAX_CACHED_WEIGHTS: i32 = 1 << 20
/** number of inputs whose weights such a layer uses at once: as many as fit into the fastest cache */
const INPUT_BLOCK: i32 = 32
/** number of inputs for which the gradient of the weights is written at once */
const GRADIENT_BLOCK_INPUTS: i32 = 64

/**
 * Returns the number of floats of scratch for each of the three functions below. A patch is the row
 * of `inputs` values that one output pixel reads (im2col.ts). "Quantized" products use int16
 * (int16-matmul.ts).
 */
export function convScratch(height: i32, width: i32, channels: i32, outChannels: i32, kernel: i32, padding: i32): i32 {
  const inputs = kernel * kernel * channels
  return (
    int16Scratch(outChannels, BLOCK) +
    (hasQuantizedPatches(kernel, inputs, outChannels) ? PATCH_BLOCK * inputs : 0) +
    max(packedSize(inputs, outChannels), packedSize(outChannels, inputs)) +
    max(PIXEL_BLOCK * (inputs + outChannels + 2 * ROW_PADDING), paddedSize(height, width, channels, padding))
  )
}

/**
 * Computes y = conv(x, weight [kernel, kernel, channels, outChannels]) (+ bias). Here and below,
 * `pitch` is the number of floats in a row of the padded image, and `line` that in a row of the
 * window.
 */
export function conv(
  x: usize,
  weight: usize,
  bias: usize,
  y: usize,
  batch: i32,
  height: i32,
  width: i32,
  channels: i32,
  outHeight: i32,
  outWidth: i32,
  outChannels: i32,
  kernel: i32,
  stride: i32,
  padding: i32,
  scratch: usize,
): void {
  const inputs = kernel * kernel * channels
  const pixelCount = batch * outHeight * outWidth
  const isDense = kernel === 1 && stride === 1 && padding === 0
  if (isDense && isQuantized(pixelCount, inputs, outChannels)) {
    int16Multiply(x, false, weight, false, y, pixelCount, inputs, outChannels, bias, 0, scratch)
    return
  }
  if (isDense && pixelCount <= PIXEL_BLOCK && inputs * outChannels > MAX_CACHED_WEIGHTS) {
    for (let first = 0; first < inputs; first += INPUT_BLOCK) {
      const blockLength = min(INPUT_BLOCK, inputs - first)
      const weights = weight + ((<usize>(first * outChannels)) << 2)
      multiplyUnpacked(
        x + ((<usize>first) << 2),
        inputs,
        weights,
        y,
        pixelCount,
        blockLength,
        outChannels,
        first ? y : bias,
        first ? outChannels : 0,
      )
    }
    return
  }
  if (hasQuantizedPatches(kernel, inputs, outChannels)) {
    // biome-ignore format: one line
    convolveQuantizedPatches(FORWARD, x, weight, bias, y, pixelCount, height, width, channels, outHeight, outWidth, outChannels, kernel, stride, padding, scratch)
    return
  }
  pack(weight, outChannels, inputs, outChannels, scratch)
  if (isDense) {
    for (let first = 0; first < pixelCount; first += PIXEL_BLOCK) {
      const from = x + ((<usize>(first * channels)) << 2)
      const to = y + ((<usize>(first * outChannels)) << 2)
      multiply(from, inputs, scratch, to, outChannels, min(PIXEL_BLOCK, pixelCount - first), inputs, outChannels, bias)
    }
    return
  }
  const padded = scratch + ((<usize>packedSize(inputs, outChannels)) << 2)
  const imageBytes = (<usize>(height * width * channels)) << 2
  const pitch = (width + 2 * padding) * channels
  memory.fill(padded, 0, (<usize>paddedSize(height, width, channels, padding)) << 2)
  for (let n = 0; n < batch; n++) {
    padImage(x + <usize>n * imageBytes, height, width, channels, padding, padded)
    for (let row = 0; row < outHeight; row++) {
      const from = padded + ((<usize>(row * stride * pitch)) << 2)
      const to = y + ((<usize>((n * outHeight + row) * outWidth * outChannels)) << 2)
      const line = kernel * channels
      multiplyWindows(from, stride * channels, kernel, pitch, scratch, to, outChannels, outWidth, line, outChannels, bias)
    }
  }
}

/** Computes dx, the gradient of the input (+ addend). */
export function convInputGradient(
  dy: usize,
  weight: usize,
  addend: usize,
  dx: usize,
  batch: i32,
  height: i32,
  width: i32,
  channels: i32,
  outHeight: i32,
  outWidth: i32,
  outChannels: i32,
  kernel: i32,
  stride: i32,
  padding: i32,
  scratch: usize,
): void {
  const inputs = kernel * kernel * channels
  const pixelCount = batch * outHeight * outWidth
  const patches = scratch + ((<usize>packedSize(outChannels, inputs)) << 2)
  const size = (<usize>(batch * height * width * channels)) << 2
  const isDense = kernel === 1 && stride === 1 && padding === 0
  if (isDense && isQuantized(pixelCount, inputs, outChannels)) {
    int16Multiply(dy, false, weight, true, dx, pixelCount, outChannels, inputs, addend, inputs, scratch)
    return
  }
  if (isDense && pixelCount <= PIXEL_BLOCK && outChannels % 4 === 0 && channels % 4 === 0 && channels * outChannels > MAX_CACHED_WEIGHTS) {
    multiplyRows(dy, weight, dx, pixelCount, outChannels, channels, addend)
    return
  }
  if (!hasQuantizedPatches(kernel, inputs, outChannels)) packTransposed(weight, outChannels, outChannels, inputs, scratch)
  if (isDense) {
    for (let first = 0; first < pixelCount; first += PIXEL_BLOCK) {
      const from = dy + ((<usize>(first * outChannels)) << 2)
      const at = (<usize>(first * channels)) << 2
      const blockAddend = addend ? addend + at : 0
      multiply(
        from,
        outChannels,
        scratch,
        dx + at,
        channels,
        min(PIXEL_BLOCK, pixelCount - first),
        outChannels,
        channels,
        blockAddend,
        channels,
      )
    }
    return
  }
  if (addend) memory.copy(dx, addend, size)
  else memory.fill(dx, 0, size)
  if (hasQuantizedPatches(kernel, inputs, outChannels)) {
    // biome-ignore format: one line
    convolveQuantizedPatches(INPUT_GRADIENT, dx, weight, 0, dy, pixelCount, height, width, channels, outHeight, outWidth, outChannels, kernel, stride, padding, scratch)
    return
  }
  for (let first = 0; first < pixelCount; first += PIXEL_BLOCK) {
    const blockLength = min(PIXEL_BLOCK, pixelCount - first)
    const from = dy + ((<usize>(first * outChannels)) << 2)
    multiply(from, outChannels, scratch, patches, inputs, blockLength, outChannels, inputs)
    movePatches(false, patches, dx, first, blockLength, height, width, channels, outHeight, outWidth, kernel, stride, padding)
  }
}

/** Computes the gradient [kernel, kernel, channels, outChannels] of the weights. */
export function convFilterGradient(
  x: usize,
  dy: usize,
  gradient: usize,
  batch: i32,
  height: i32,
  width: i32,
  channels: i32,
  outHeight: i32,
  outWidth: i32,
  outChannels: i32,
  kernel: i32,
  stride: i32,
  padding: i32,
  scratch: usize,
): void {
  const inputs = kernel * kernel * channels
  const pixelCount = batch * outHeight * outWidth
  if (hasQuantizedPatches(kernel, inputs, outChannels)) {
    // biome-ignore format: one line
    convolveQuantizedPatches(FILTER_GRADIENT, x, gradient, 0, dy, pixelCount, height, width, channels, outHeight, outWidth, outChannels, kernel, stride, padding, scratch)
    return
  }
  if (kernel === 1 && stride === 1 && padding === 0) {
    if (isQuantized(pixelCount, channels, outChannels)) {
      int16Multiply(x, true, dy, false, gradient, channels, pixelCount, outChannels, 0, 0, scratch)
      return
    }
    const row = channels + ROW_PADDING
    const dRow = outChannels + ROW_PADDING
    const dRows = scratch + ((<usize>(PIXEL_BLOCK * row)) << 2)
    for (let first = 0; first < pixelCount; first += PIXEL_BLOCK) {
      const blockLength = min(PIXEL_BLOCK, pixelCount - first)
      copyWithRowPadding(x + ((<usize>(first * channels)) << 2), blockLength, channels, scratch)
      copyWithRowPadding(dy + ((<usize>(first * outChannels)) << 2), blockLength, outChannels, dRows)
      for (let c = 0; c < channels; c += GRADIENT_BLOCK_INPUTS) {
        const to = gradient + ((<usize>(c * outChannels)) << 2)
        const inputCount = min(GRADIENT_BLOCK_INPUTS, channels - c)
        multiplyTransposed(scratch + ((<usize>c) << 2), row, dRows, dRow, to, outChannels, inputCount, blockLength, outChannels, first > 0)
      }
    }
    return
  }
  const imageBytes = (<usize>(height * width * channels)) << 2
  const pitch = (width + 2 * padding) * channels
  const line = kernel * channels
  const rows = max(1, PIXEL_BLOCK / outWidth)
  memory.fill(scratch, 0, (<usize>paddedSize(height, width, channels, padding)) << 2)
  for (let n = 0; n < batch; n++) {
    padImage(x + <usize>n * imageBytes, height, width, channels, padding, scratch)
    for (let row = 0; row < outHeight; row += rows) {
      const blockLength = min(rows, outHeight - row)
      const dyRows = dy + ((<usize>((n * outHeight + row) * outWidth * outChannels)) << 2)
      const accumulates = n > 0 || row > 0
      for (let ky = 0; ky < kernel; ky++) {
        const from = scratch + ((<usize>((row * stride + ky) * pitch)) << 2)
        const to = gradient + ((<usize>(ky * line * outChannels)) << 2)
        const windowStride = stride * channels
        multiplyTransposedLines(
          from,
          windowStride,
          blockLength,
          stride * pitch,
          dyRows,
          outChannels,
          to,
          outChannels,
          line,
          outWidth,
          outChannels,
          accumulates,
        )
      }
    }
  }
}

/** Copies rows and leaves ROW_PADDING floats between them. */
function copyWithRowPadding(rows: usize, pixelCount: i32, columns: i32, to: usize): void {
  const row = (<usize>columns) << 2
  for (let i = 0; i < pixelCount; i++) {
    copyTo(to, rows, columns)
    rows += row
    to += row + ((<usize>ROW_PADDING) << 2)
  }
}
