/*
 * WGSL fragments for pooling and for convolutions of any shape (../kernel.ts explains the names in
 * shaders). Each thread has one vector of one pixel, and loops over the *taps*, which are the
 * positions of a sliding window. `across` has the horizontal size, stride and padding of a window
 * that is not square.
 */

import { countTaps, type WindowShape } from '../../../plan/operations.ts'

/**
 * The integers that the code below reads. Kernels add `channels`, the number of vectors that their
 * threads write for each pixel.
 */
export const pickImageSizes = ({ height, width, outHeight, outWidth }: WindowShape) => ({
  height,
  width,
  outHeight,
  outWidth,
})

/**
 * Computes the vector `c`, the pixel (`oy`, `ox`) and the image `n` of a thread that writes an
 * output.
 */
export const LOCATE_OUTPUT = `
let c = i % g.channels;
let ox = i / g.channels % g.outWidth;
let oy = i / g.channels / g.outWidth % g.outHeight;
let n = i / g.channels / g.outWidth / g.outHeight;`

/**
 * Returns WGSL that runs `body` if tap number `tap` of the output (n, oy, ox) is inside the image.
 * `pixel` is then the index of the input pixel.
 */
export function ifTapIsInside(
  { kernel, stride, pad, across = { kernel, stride, pad } }: WindowShape,
  tap: string,
  body: string,
): string {
  return `let iy = oy * ${stride} + ${tap} / ${across.kernel} - ${pad};
let ix = ox * ${across.stride} + ${tap} % ${across.kernel} - ${across.pad};
if (iy >= 0 && iy < g.height && ix >= 0 && ix < g.width) {
let pixel = (n * g.height + iy) * g.width + ix;
${body}
}`
}

/**
 * For a thread that writes an output, runs `body` for each `tap` and `pixel` of its window that is
 * inside the image.
 */
export const loopOverInputs = (shape: WindowShape, body: string): string => `
for (var tap = 0; tap < ${countTaps(shape)}; tap++) {
${ifTapIsInside(shape, 'tap', body)}
}`

/** The same as LOCATE_OUTPUT for the gradient of an input, at (`row`, `column`). */
export const LOCATE_INPUT = `
let c = i % g.channels;
let column = i / g.channels % g.width;
let row = i / g.channels / g.width % g.height;
let n = i / g.channels / g.width / g.height;`

/**
 * For a thread that writes the gradient of an input, runs `body` for each `output` (oy, ox) whose
 * `tap` reads it.
 */
export function loopOverOutputs(shape: WindowShape, body: string): string {
  const { stride, pad, across = shape } = shape
  return `
for (var tap = 0; tap < ${countTaps(shape)}; tap++) {
let top = row + ${pad} - tap / ${across.kernel};
let left = column + ${across.pad} - tap % ${across.kernel};
let oy = top / ${stride};
let ox = left / ${across.stride};
if (top >= 0 && left >= 0 && oy * ${stride} == top && ox * ${across.stride} == left && oy < g.outHeight && ox < g.outWidth) {
let output = (n * g.outHeight + oy) * g.outWidth + ox;
${body}
}
}`
}
