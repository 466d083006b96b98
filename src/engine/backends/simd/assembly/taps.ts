// Convolutions with any window and any groups, as one matrix product for each tap (a position in the window) and
// group. The rows of that product are the pixels of the whole batch whose tap is inside the image. They are
// gathered into the scratch arrays `xRows` and `yRows`, whose rows are `xPitch` and `yPitch` floats apart. So
// padding is not multiplied, and weights are read once for many images, which makes this the fastest way for
// many weights too. Sums have the order that they have in conv.ts, so both give bitwise equal results if
// channels are multiples of 16. The shape (batch, height, kernelY and so on) is in the globals of window.ts.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. An optional
// array is absent if its address is 0.

import { addTo, copyTo } from './lanes'
import { multiply, multiplyTransposed, pack, packedSize, packTransposed } from './matmul'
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
  pixelAddress,
  width,
} from './window'

/** number of floats between gathered rows, so that they do not compete for the same cache lines */
const ROW_PADDING: i32 = 16
/** number of inputs for which the gradient of the weights is written at once */
const GRADIENT_BLOCK_INPUTS: i32 = 64

const pixelPairs: usize = memory.data(8 * MAX_LISTED_PIXELS, 16)
/** where the addresses of x and of y are in a pair of the list */
const X: usize = 0
const Y: usize = 4

/** Returns the number of floats of scratch for each of the functions below: rows of x, rows of y, and the packed weights of a tap. */
export function tapsScratch(inChannels: i32, outChannels: i32, groups: i32): i32 {
  const inputs = inChannels / groups
  const outputs = outChannels / groups
  return (
    MAX_LISTED_PIXELS * (inChannels + outChannels + 2 * ROW_PADDING) +
    groups * max(packedSize(inputs, outputs), packedSize(outputs, inputs))
  )
}

/**
 * Computes y = conv(x, weight) (+ bias). `xRows` is the beginning of the scratch. `inputs` and
 * `outputs` are the channels of one group, and `panels` is the number of floats of its packed
 * weights.
 */
export function tapsConv(x: usize, weight: usize, bias: usize, y: usize, outChannels: i32, groups: i32, xRows: usize): void {
  const inputs = channels / groups
  const outputs = outChannels / groups
  const xPitch = channels + ROW_PADDING
  const yPitch = outChannels + ROW_PADDING
  const yRows = pixelAddress(xRows, MAX_LISTED_PIXELS, xPitch)
  const packed = pixelAddress(yRows, MAX_LISTED_PIXELS, yPitch)
  const panels = packedSize(inputs, outputs)
  const pixels = batch * outHeight * outWidth
  // conv.ts computes pixels in pairs, whose sums begin with the bias, and adds the bias last for a
  // pixel that is left over. The same order is kept here.
  const pairedWidth = outWidth & ~1
  memory.fill(y, 0, (<usize>(pixels * outChannels)) << 2)
  if (bias) for (let i = 0; i < pixels; i++) if (i % outWidth < pairedWidth) copyTo(pixelAddress(y, i, outChannels), bias, outChannels)
  for (let tap = 0; tap < kernelY * kernelX; tap++) {
    const weights = pixelAddress(weight, tap * inputs, outChannels)
    for (let first = 0, isPacked = false; first < pixels; first += MAX_LISTED_PIXELS) {
      const count = listPixels(tap, first, x, y, outChannels, pixelPairs)
      if (count === 0) continue
      gatherRows(X, count, channels, xRows)
      gatherRows(Y, count, outChannels, yRows)
      for (let g = 0; g < groups; g++) {
        if (!isPacked) pack(pixelAddress(weights, g, outputs), outChannels, inputs, outputs, pixelAddress(packed, g, panels))
        const sums = pixelAddress(yRows, g, outputs)
        // The number of rows is rounded up to an even one. A single last row would be rounded
        // differently, and results must not depend on how threads divide the batch
        // (shared-layers.ts).
        multiply(
          pixelAddress(xRows, g, inputs),
          xPitch,
          pixelAddress(packed, g, panels),
          sums,
          yPitch,
          (count + 1) & ~1,
          inputs,
          outputs,
          sums,
          yPitch,
        )
      }
      isPacked = true
      for (let i = 0; i < count; i++) copyTo(listedAddress(Y, i), pixelAddress(yRows, i, yPitch), outChannels)
    }
  }
  if (bias && pairedWidth < outWidth)
    for (let i = pairedWidth; i < pixels; i += outWidth) addTo(pixelAddress(y, i, outChannels), bias, outChannels)
}

export function tapsInputGradient(dy: usize, weight: usize, addend: usize, dx: usize, outChannels: i32, groups: i32, xRows: usize): void {
  const inputs = channels / groups
  const outputs = outChannels / groups
  const xPitch = channels + ROW_PADDING
  const yPitch = outChannels + ROW_PADDING
  const yRows = pixelAddress(xRows, MAX_LISTED_PIXELS, xPitch)
  const packed = pixelAddress(yRows, MAX_LISTED_PIXELS, yPitch)
  const panels = packedSize(outputs, inputs)
  const size = (<usize>(batch * height * width * channels)) << 2
  if (addend) memory.copy(dx, addend, size)
  else memory.fill(dx, 0, size)
  // With the last tap first, a pixel gets its gradients in the order of the outputs.
  for (let tap = kernelY * kernelX - 1; tap >= 0; tap--) {
    const weights = pixelAddress(weight, tap * inputs, outChannels)
    for (let first = 0, isPacked = false; first < batch * outHeight * outWidth; first += MAX_LISTED_PIXELS) {
      const count = listPixels(tap, first, dx, dy, outChannels, pixelPairs)
      if (count === 0) continue
      gatherRows(Y, count, outChannels, yRows)
      for (let g = 0; g < groups; g++) {
        if (!isPacked) packTransposed(pixelAddress(weights, g, outputs), outChannels, outputs, inputs, pixelAddress(packed, g, panels))
        multiply(
          pixelAddress(yRows, g, outputs),
          yPitch,
          pixelAddress(packed, g, panels),
          pixelAddress(xRows, g, inputs),
          xPitch,
          count,
          outputs,
          inputs,
        )
      }
      isPacked = true
      for (let i = 0; i < count; i++) addTo(listedAddress(X, i), pixelAddress(xRows, i, xPitch), channels)
    }
  }
}

export function tapsFilterGradient(x: usize, dy: usize, gradient: usize, outChannels: i32, groups: i32, xRows: usize): void {
  const inputs = channels / groups
  const outputs = outChannels / groups
  const xPitch = channels + ROW_PADDING
  const yPitch = outChannels + ROW_PADDING
  const yRows = pixelAddress(xRows, MAX_LISTED_PIXELS, xPitch)
  for (let tap = 0; tap < kernelY * kernelX; tap++) {
    const sums = pixelAddress(gradient, tap * inputs, outChannels)
    let accumulates = false
    for (let first = 0; first < batch * outHeight * outWidth; first += MAX_LISTED_PIXELS) {
      const count = listPixels(tap, first, x, dy, outChannels, pixelPairs)
      if (count === 0) continue
      gatherRows(X, count, channels, xRows)
      gatherRows(Y, count, outChannels, yRows)
      for (let g = 0; g < groups; g++)
        for (let c = 0; c < inputs; c += GRADIENT_BLOCK_INPUTS) {
          const from = pixelAddress(xRows, g * inputs + c, 1)
          const to = pixelAddress(sums, c * groups + g, outputs)
          multiplyTransposed(
            from,
            xPitch,
            pixelAddress(yRows, g, outputs),
            yPitch,
            to,
            outChannels,
            min(GRADIENT_BLOCK_INPUTS, inputs - c),
            count,
            outputs,
            accumulates,
          )
        }
      accumulates = true
    }
    if (!accumulates) memory.fill(sums, 0, (<usize>(inputs * outChannels)) << 2)
  }
}

/** Returns one address of a pair in `pixelPairs`. `side` is X or Y. */
function listedAddress(side: usize, index: i32): usize {
  return load<usize>(pixelPairs + ((<usize>index) << 3) + side)
}

/** Copies the listed pixels of x or of y, each with `floats` channels, into padded rows. */
function gatherRows(side: usize, count: i32, floats: i32, rows: usize): void {
  for (let i = 0; i < count; i++) copyTo(pixelAddress(rows, i, floats + ROW_PADDING), listedAddress(side, i), floats)
}
