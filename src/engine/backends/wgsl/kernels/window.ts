/*
 * WGSL for kernels in which each thread has one pixel of an image, and goes through the taps of a
 * window: pooling, and convolutions of any shape.
 */

import { tapsOf, type WindowShape } from '../../../plan/operations.ts'

/**
 * The integers that the code below reads. Kernels add `channels`, the number of vectors that their
 * threads write for each pixel.
 */
export const sidesOf = ({ height, width, outHeight, outWidth }: WindowShape) => ({
  height,
  width,
  outHeight,
  outWidth,
})

/**
 * Computes the vector `c`, the pixel (`oy`, `ox`) and the image `n` of a thread that writes an
 * output.
 */
export const AT_OUTPUT = `
let c = i % g.channels;
let ox = i / g.channels % g.outWidth;
let oy = i / g.channels / g.outWidth % g.outHeight;
let n = i / g.channels / g.outWidth / g.outHeight;`

/**
 * Runs `body` if tap number `tap` of the output (n, oy, ox) is inside the image, with the number of
 * that input as `pixel`.
 */
export function atTap(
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
export const overInputs = (shape: WindowShape, body: string): string => `
for (var tap = 0; tap < ${tapsOf(shape)}; tap++) {
${atTap(shape, 'tap', body)}
}`

/** The same as AT_OUTPUT for the gradient of an input, at (`row`, `column`). */
export const AT_INPUT = `
let c = i % g.channels;
let column = i / g.channels % g.width;
let row = i / g.channels / g.width % g.height;
let n = i / g.channels / g.width / g.height;`

/**
 * For a thread that writes the gradient of an input, runs `body` for each `output` (oy, ox) whose
 * `tap` reads it.
 */
export function overOutputs(shape: WindowShape, body: string): string {
  const { stride, pad, across = shape } = shape
  return `
for (var tap = 0; tap < ${tapsOf(shape)}; tap++) {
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
