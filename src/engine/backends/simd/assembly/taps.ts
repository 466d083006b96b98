// Convolutions with any window and any groups, as one matrix product for each tap and group. Its rows are the pixels of the whole batch whose tap is
// inside the image. So padding is not multiplied, and weights are read once for many images, which makes this the fastest way for many weights too.
// Sums have the order that they have in conv.ts, so either gives bitwise equal results if channels are multiples of 16. The shape is that of window.ts.

import { addTo, copyTo } from './lanes'
import { multiply, multiplyTransposed, pack, packedSize, packTransposed } from './matmul'
import { batch, channels, height, kernelX, kernelY, LISTED, listPixels, outHeight, outWidth, pixelAt, width } from './window'

/** number of floats between gathered rows, so that they do not compete for the same cache lines */
const ROW_PADDING: i32 = 16
/** number of inputs for which the gradient of the weights is written at once */
const WRITTEN: i32 = 64

const list: usize = memory.data(8 * LISTED, 16)
/** where the addresses of x and of y are in a pair of the list */
const X: usize = 0
const Y: usize = 4

/** Returns the number of floats of scratch for each of the functions below: rows of x, rows of y, and the packed weights of a tap. */
export function tapsScratch(inChannels: i32, outChannels: i32, groups: i32): i32 {
  const inputs = inChannels / groups
  const outputs = outChannels / groups
  return LISTED * (inChannels + outChannels + 2 * ROW_PADDING) + groups * max(packedSize(inputs, outputs), packedSize(outputs, inputs))
}

export function tapsConv(x: usize, weight: usize, bias: usize, y: usize, outChannels: i32, groups: i32, xRows: usize): void {
  const inputs = channels / groups
  const outputs = outChannels / groups
  const xPitch = channels + ROW_PADDING
  const yPitch = outChannels + ROW_PADDING
  const yRows = pixelAt(xRows, LISTED, xPitch)
  const packed = pixelAt(yRows, LISTED, yPitch)
  const panels = packedSize(inputs, outputs)
  const pixels = batch * outHeight * outWidth
  // In conv.ts, pixels are computed in pairs that begin with the bias, and one that is left over ends with it.
  const paired = outWidth & ~1
  memory.fill(y, 0, (<usize>(pixels * outChannels)) << 2)
  if (bias) for (let i = 0; i < pixels; i++) if (i % outWidth < paired) copyTo(pixelAt(y, i, outChannels), bias, outChannels)
  for (let tap = 0; tap < kernelY * kernelX; tap++) {
    const weights = pixelAt(weight, tap * inputs, outChannels)
    for (let first = 0, isPacked = false; first < pixels; first += LISTED) {
      const count = listPixels(tap, first, x, y, outChannels, list)
      if (count === 0) continue
      gather(X, count, channels, xRows)
      gather(Y, count, outChannels, yRows)
      for (let g = 0; g < groups; g++) {
        if (!isPacked) pack(pixelAt(weights, g, outputs), outChannels, inputs, outputs, pixelAt(packed, g, panels))
        const sums = pixelAt(yRows, g, outputs)
        // A single last row would be rounded differently, and results must not depend on how threads divide the batch (shared-layers.ts).
        multiply(
          pixelAt(xRows, g, inputs),
          xPitch,
          pixelAt(packed, g, panels),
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
      for (let i = 0; i < count; i++) copyTo(listed(Y, i), pixelAt(yRows, i, yPitch), outChannels)
    }
  }
  if (bias && paired < outWidth) for (let i = paired; i < pixels; i += outWidth) addTo(pixelAt(y, i, outChannels), bias, outChannels)
}

export function tapsInputGradient(dy: usize, weight: usize, addend: usize, dx: usize, outChannels: i32, groups: i32, xRows: usize): void {
  const inputs = channels / groups
  const outputs = outChannels / groups
  const xPitch = channels + ROW_PADDING
  const yPitch = outChannels + ROW_PADDING
  const yRows = pixelAt(xRows, LISTED, xPitch)
  const packed = pixelAt(yRows, LISTED, yPitch)
  const panels = packedSize(outputs, inputs)
  const size = (<usize>(batch * height * width * channels)) << 2
  if (addend) memory.copy(dx, addend, size)
  else memory.fill(dx, 0, size)
  // With the last tap first, a pixel gets its gradients in the order of the outputs.
  for (let tap = kernelY * kernelX - 1; tap >= 0; tap--) {
    const weights = pixelAt(weight, tap * inputs, outChannels)
    for (let first = 0, isPacked = false; first < batch * outHeight * outWidth; first += LISTED) {
      const count = listPixels(tap, first, dx, dy, outChannels, list)
      if (count === 0) continue
      gather(Y, count, outChannels, yRows)
      for (let g = 0; g < groups; g++) {
        if (!isPacked) packTransposed(pixelAt(weights, g, outputs), outChannels, outputs, inputs, pixelAt(packed, g, panels))
        multiply(pixelAt(yRows, g, outputs), yPitch, pixelAt(packed, g, panels), pixelAt(xRows, g, inputs), xPitch, count, outputs, inputs)
      }
      isPacked = true
      for (let i = 0; i < count; i++) addTo(listed(X, i), pixelAt(xRows, i, xPitch), channels)
    }
  }
}

export function tapsFilterGradient(x: usize, dy: usize, gradient: usize, outChannels: i32, groups: i32, xRows: usize): void {
  const inputs = channels / groups
  const outputs = outChannels / groups
  const xPitch = channels + ROW_PADDING
  const yPitch = outChannels + ROW_PADDING
  const yRows = pixelAt(xRows, LISTED, xPitch)
  for (let tap = 0; tap < kernelY * kernelX; tap++) {
    const sums = pixelAt(gradient, tap * inputs, outChannels)
    let adds = false
    for (let first = 0; first < batch * outHeight * outWidth; first += LISTED) {
      const count = listPixels(tap, first, x, dy, outChannels, list)
      if (count === 0) continue
      gather(X, count, channels, xRows)
      gather(Y, count, outChannels, yRows)
      for (let g = 0; g < groups; g++)
        for (let c = 0; c < inputs; c += WRITTEN) {
          const from = pixelAt(xRows, g * inputs + c, 1)
          const to = pixelAt(sums, c * groups + g, outputs)
          multiplyTransposed(
            from,
            xPitch,
            pixelAt(yRows, g, outputs),
            yPitch,
            to,
            outChannels,
            min(WRITTEN, inputs - c),
            count,
            outputs,
            adds,
          )
        }
      adds = true
    }
    if (!adds) memory.fill(sums, 0, (<usize>(inputs * outChannels)) << 2)
  }
}

function listed(which: usize, index: i32): usize {
  return load<usize>(list + ((<usize>index) << 3) + which)
}

function gather(which: usize, count: i32, floats: i32, rows: usize): void {
  for (let i = 0; i < count; i++) copyTo(pixelAt(rows, i, floats + ROW_PADDING), listed(which, i), floats)
}
