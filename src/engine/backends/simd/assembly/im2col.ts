// Convolutions as products with a matrix that has a patch of the input in each row (im2col).
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset.

import { int16Multiply, isQuantized } from './int16-matmul'
import { addTo } from './lanes'

/** number of patches that are copied into a matrix at once (im2col), to be quantized */
export const PATCH_BLOCK: i32 = 256

/** Whether a convolution uses integers. It must not depend on the batch, which threads divide as they like (shared-layers.ts). */
export function hasQuantizedPatches(kernel: i32, inputs: i32, outputs: i32): bool {
  return kernel > 1 && outputs >= 64 && isQuantized(PATCH_BLOCK, inputs, outputs)
}

export const FORWARD = 0
export const INPUT_GRADIENT = 1
export const FILTER_GRADIENT = 2

/**
 * Computes a pass (FORWARD, INPUT_GRADIENT or FILTER_GRADIENT) with 16-bit integers. `x`, `weight`
 * and `y` are the values or their gradients, as the pass needs. `count` is the number of output
 * pixels in the batch. The gradient of the input is added to what `x` holds.
 */
export function convolveQuantizedPatches(
  pass: i32,
  x: usize,
  weight: usize,
  bias: usize,
  y: usize,
  count: i32,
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
  const packed = scratch + ((<usize>(PATCH_BLOCK * inputs)) << 2)
  for (let first = 0; first < count; first += PATCH_BLOCK) {
    const patchCount = min(PATCH_BLOCK, count - first)
    const rows = y + ((<usize>(first * outChannels)) << 2)
    if (pass === INPUT_GRADIENT) int16Multiply(rows, false, weight, true, scratch, patchCount, outChannels, inputs, 0, 0, packed)
    movePatches(
      pass !== INPUT_GRADIENT,
      scratch,
      x,
      first,
      patchCount,
      height,
      width,
      channels,
      outHeight,
      outWidth,
      kernel,
      stride,
      padding,
    )
    if (pass === FORWARD) int16Multiply(scratch, false, weight, false, rows, patchCount, inputs, outChannels, bias, 0, packed)
    if (pass === FILTER_GRADIENT)
      int16Multiply(scratch, true, rows, false, weight, inputs, patchCount, outChannels, first ? weight : 0, outChannels, packed)
  }
}

/**
 * Adds patches [patchCount, kernel, kernel, channels], which belong to the output pixels from `first` on, to the input pixels that they came from.
 * With `gathers`, it fills the patches from those pixels instead. Pixels in the padding count as zeros.
 */
export function movePatches(
  gathers: bool,
  patches: usize,
  pixels: usize,
  first: i32,
  patchCount: i32,
  height: i32,
  width: i32,
  channels: i32,
  outHeight: i32,
  outWidth: i32,
  kernel: i32,
  stride: i32,
  padding: i32,
): void {
  const pixelBytes = (<usize>channels) << 2
  const lineBytes = <usize>kernel * pixelBytes
  for (let i = first; i < first + patchCount; i++) {
    const left = (i % outWidth) * stride - padding
    const top = ((i / outWidth) % outHeight) * stride - padding
    const imageRow = (i / outWidth / outHeight) * height
    const begin = max(0, -left)
    const end = min(kernel, width - left)
    const skippedBytes = <usize>begin * pixelBytes
    if (gathers && (end - begin < kernel || top < 0 || top + kernel > height)) memory.fill(patches, 0, <usize>kernel * lineBytes)
    if (begin < end)
      for (let ky = max(0, -top); ky < min(kernel, height - top); ky++) {
        const inImage = pixels + <usize>((imageRow + top + ky) * width + left) * pixelBytes + skippedBytes
        const inPatch = patches + <usize>ky * lineBytes + skippedBytes
        if (gathers) memory.copy(inPatch, inImage, <usize>(end - begin) * pixelBytes)
        else addTo(inImage, inPatch, (end - begin) * channels)
      }
    patches += <usize>kernel * lineBytes
  }
}
