// Convolutions of any shape, as matrix products over windows of a padded image. With a 1x1 kernel, stride 1 and no border (a dense layer), the
// convolution is a matrix product already.

import { byPatches, FILTER_GRADIENT, FORWARD, hasQuantizedPatches, INPUT_GRADIENT, movePatches, PATCHES } from './im2col'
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
const PIXELS: i32 = 64
/** number of floats between rows that are read column by column, so that they do not compete for the same cache lines */
const ROW_PADDING: i32 = 16
/**
 * A dense layer with more weights than this does not fit into a core's cache. With few rows, reading them takes longer than multiplying, so they are
 * read once, and not packed before. (The same number is in parts.ts, where such models get more rows.)
 */
const MANY_WEIGHTS: i32 = 1 << 20
/** number of inputs whose weights are used at once then: as many as fit into the fastest cache */
const INPUTS: i32 = 32
/** number of inputs for which the gradient of the weights is written at once */
const WRITTEN: i32 = 64

/** Returns the number of floats of scratch for each of the three functions below. */
export function convScratch(height: i32, width: i32, channels: i32, outChannels: i32, kernel: i32, border: i32): i32 {
  const inputs = kernel * kernel * channels
  return (
    int16Scratch(outChannels, BLOCK) +
    (hasQuantizedPatches(kernel, inputs, outChannels) ? PATCHES * inputs : 0) +
    max(packedSize(inputs, outChannels), packedSize(outChannels, inputs)) +
    max(PIXELS * (inputs + outChannels + 2 * ROW_PADDING), paddedSize(height, width, channels, border))
  )
}

/** Computes y = conv(x, weight [kernel, kernel, channels, outChannels]) (+ bias). */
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
  border: i32,
  scratch: usize,
): void {
  const inputs = kernel * kernel * channels
  const count = batch * outHeight * outWidth
  const asItIs = kernel === 1 && stride === 1 && border === 0
  if (asItIs && isQuantized(count, inputs, outChannels)) {
    int16Multiply(x, false, weight, false, y, count, inputs, outChannels, bias, 0, scratch)
    return
  }
  if (asItIs && count <= PIXELS && inputs * outChannels > MANY_WEIGHTS) {
    for (let first = 0; first < inputs; first += INPUTS) {
      const many = min(INPUTS, inputs - first)
      const weights = weight + ((<usize>(first * outChannels)) << 2)
      multiplyUnpacked(x + ((<usize>first) << 2), inputs, weights, y, count, many, outChannels, first ? y : bias, first ? outChannels : 0)
    }
    return
  }
  if (hasQuantizedPatches(kernel, inputs, outChannels)) {
    // biome-ignore format: one line
    byPatches(FORWARD, x, weight, bias, y, count, height, width, channels, outHeight, outWidth, outChannels, kernel, stride, border, scratch)
    return
  }
  pack(weight, outChannels, inputs, outChannels, scratch)
  if (asItIs) {
    for (let first = 0; first < count; first += PIXELS) {
      const from = x + ((<usize>(first * channels)) << 2)
      const to = y + ((<usize>(first * outChannels)) << 2)
      multiply(from, inputs, scratch, to, outChannels, min(PIXELS, count - first), inputs, outChannels, bias)
    }
    return
  }
  const padded = scratch + ((<usize>packedSize(inputs, outChannels)) << 2)
  const image = (<usize>(height * width * channels)) << 2
  const pitch = (width + 2 * border) * channels
  memory.fill(padded, 0, (<usize>paddedSize(height, width, channels, border)) << 2)
  for (let n = 0; n < batch; n++) {
    padImage(x + <usize>n * image, height, width, channels, border, padded)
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
  border: i32,
  scratch: usize,
): void {
  const inputs = kernel * kernel * channels
  const count = batch * outHeight * outWidth
  const patches = scratch + ((<usize>packedSize(outChannels, inputs)) << 2)
  const size = (<usize>(batch * height * width * channels)) << 2
  const asItIs = kernel === 1 && stride === 1 && border === 0
  if (asItIs && isQuantized(count, inputs, outChannels)) {
    int16Multiply(dy, false, weight, true, dx, count, outChannels, inputs, addend, inputs, scratch)
    return
  }
  if (asItIs && count <= PIXELS && outChannels % 4 === 0 && channels % 4 === 0 && channels * outChannels > MANY_WEIGHTS) {
    multiplyRows(dy, weight, dx, count, outChannels, channels, addend)
    return
  }
  if (!hasQuantizedPatches(kernel, inputs, outChannels)) packTransposed(weight, outChannels, outChannels, inputs, scratch)
  if (asItIs) {
    for (let first = 0; first < count; first += PIXELS) {
      const from = dy + ((<usize>(first * outChannels)) << 2)
      const at = (<usize>(first * channels)) << 2
      const added = addend ? addend + at : 0
      multiply(from, outChannels, scratch, dx + at, channels, min(PIXELS, count - first), outChannels, channels, added, channels)
    }
    return
  }
  if (addend) memory.copy(dx, addend, size)
  else memory.fill(dx, 0, size)
  if (hasQuantizedPatches(kernel, inputs, outChannels)) {
    // biome-ignore format: one line
    byPatches(INPUT_GRADIENT, dx, weight, 0, dy, count, height, width, channels, outHeight, outWidth, outChannels, kernel, stride, border, scratch)
    return
  }
  for (let first = 0; first < count; first += PIXELS) {
    const many = min(PIXELS, count - first)
    const from = dy + ((<usize>(first * outChannels)) << 2)
    multiply(from, outChannels, scratch, patches, inputs, many, outChannels, inputs)
    movePatches(false, patches, dx, first, many, height, width, channels, outHeight, outWidth, kernel, stride, border)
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
  border: i32,
  scratch: usize,
): void {
  const inputs = kernel * kernel * channels
  const count = batch * outHeight * outWidth
  if (hasQuantizedPatches(kernel, inputs, outChannels)) {
    // biome-ignore format: one line
    byPatches(FILTER_GRADIENT, x, gradient, 0, dy, count, height, width, channels, outHeight, outWidth, outChannels, kernel, stride, border, scratch)
    return
  }
  if (kernel === 1 && stride === 1 && border === 0) {
    if (isQuantized(count, channels, outChannels)) {
      int16Multiply(x, true, dy, false, gradient, channels, count, outChannels, 0, 0, scratch)
      return
    }
    const row = channels + ROW_PADDING
    const dRow = outChannels + ROW_PADDING
    const dRows = scratch + ((<usize>(PIXELS * row)) << 2)
    for (let first = 0; first < count; first += PIXELS) {
      const many = min(PIXELS, count - first)
      spread(x + ((<usize>(first * channels)) << 2), many, channels, scratch)
      spread(dy + ((<usize>(first * outChannels)) << 2), many, outChannels, dRows)
      for (let c = 0; c < channels; c += WRITTEN) {
        const to = gradient + ((<usize>(c * outChannels)) << 2)
        const written = min(WRITTEN, channels - c)
        multiplyTransposed(scratch + ((<usize>c) << 2), row, dRows, dRow, to, outChannels, written, many, outChannels, first > 0)
      }
    }
    return
  }
  const image = (<usize>(height * width * channels)) << 2
  const pitch = (width + 2 * border) * channels
  const line = kernel * channels
  const rows = max(1, PIXELS / outWidth)
  memory.fill(scratch, 0, (<usize>paddedSize(height, width, channels, border)) << 2)
  for (let n = 0; n < batch; n++) {
    padImage(x + <usize>n * image, height, width, channels, border, scratch)
    for (let row = 0; row < outHeight; row += rows) {
      const many = min(rows, outHeight - row)
      const by = dy + ((<usize>((n * outHeight + row) * outWidth * outChannels)) << 2)
      const adds = n > 0 || row > 0
      for (let ky = 0; ky < kernel; ky++) {
        const from = scratch + ((<usize>((row * stride + ky) * pitch)) << 2)
        const to = gradient + ((<usize>(ky * line * outChannels)) << 2)
        const apart = stride * channels
        multiplyTransposedLines(from, apart, many, stride * pitch, by, outChannels, to, outChannels, line, outWidth, outChannels, adds)
      }
    }
  }
}

/** Copies rows and leaves ROW_PADDING floats between them. */
function spread(rows: usize, count: i32, columns: i32, to: usize): void {
  const row = (<usize>columns) << 2
  for (let i = 0; i < count; i++) {
    copyTo(to, rows, columns)
    rows += row
    to += row + ((<usize>ROW_PADDING) << 2)
  }
}
