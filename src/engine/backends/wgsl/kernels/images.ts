/*
 * WGSL for the layers that prepare images (../kernel.ts explains the names in shaders): cropping,
 * mirroring and normalizing their bytes; whitening; and resizing. Images are [batch, height, width,
 * channels].
 */

import type { OperationOf } from '../../../plan/operations.ts'
import { type Kernel, repeatLines } from '../kernel.ts'

/**
 * Each thread creates one pixel. A word of `pixels` has four bytes, and `table` has the normalized
 * value of each byte for each channel. `crops` has three integers for each image
 * (stored-images.ts): a row shift, a column shift, and flags. Flag 1 mirrors the image, and flag 2
 * reflects it at the edges instead of padding it.
 */
export function images({
  shape: { batch, height, width, channels },
  x,
}: OperationOf<'images'>): Kernel {
  return {
    name: 'images',
    buffers: {
      pixels: { memory: 'pixels', type: 'u32' },
      crops: { memory: 'crops', type: 'i32' },
      table: { memory: 'table', type: 'f32' },
      x: { memory: x, type: 'f32', writes: true },
    },
    integers: {},
    threads: batch * height * width,
    body: `
let n = i / ${height * width};
let column = i % ${width};
let flags = load_crops(n * 3 + 2);
let reflects = (flags & 2) != 0;
let down = i / ${width} % ${height} + load_crops(n * 3);
let row = select(down, max(0, ${height - 1} - abs(${height - 1} - abs(down))), reflects);
let right = select(column, ${width - 1} - column, (flags & 1) != 0) + load_crops(n * 3 + 1);
let place = select(right, max(0, ${width - 1} - abs(${width - 1} - abs(right))), reflects);
let inside = row >= 0 && row < ${height} && place >= 0 && place < ${width};
let first = ((n * ${height} + clamp(row, 0, ${height - 1})) * ${width} + clamp(place, 0, ${width - 1})) * ${channels};
for (var c = 0; c < ${channels}; c++) {
  let byte = (load_pixels((first + c) / 4) >> u32((first + c) % 4 * 8)) & 255u;
  store_x(i * ${channels} + c, load_table(c * 256 + i32(select(0u, byte, inside))));
}`,
  }
}

/**
 * Applies 2 x 2 whitening filters. Each thread computes four output channels of a pixel, from the 2
 * x 2 patch whose lower right corner is that pixel. The image is padded by repeating its edge.
 */
export function whiten({
  shape: { batch, height, width, channels },
  filters,
  x,
  y,
}: OperationOf<'whiten'>): Kernel {
  const vectorsPerPixel = y.size / (batch * height * width) / 4
  return {
    name: 'whiten',
    buffers: {
      x: { memory: x, type: 'f32' },
      filters: { memory: 'state', type: 'f32', floats: filters.size },
      y: { memory: y, type: 'vec4f', writes: true },
    },
    integers: { filters: filters.offset },
    threads: batch * height * width * vectorsPerPixel,
    loops: [4 * channels],
    body: `
let pixel = i / ${vectorsPerPixel};
let column = pixel % ${width};
let row = pixel / ${width} % ${height};
let first = pixel - column - row * ${width};
var sum = vec4f();
for (var square = 0; square < 4; square++) {
  let at = (first + max(0, row - 1 + square / 2) * ${width} + max(0, column - 1 + square % 2)) * ${channels};
  for (var c = 0; c < ${channels}; c++) {
    let weight = g.filters + ((square * ${channels} + c) * ${vectorsPerPixel} + i % ${vectorsPerPixel}) * 4;
    sum += load_x(at + c) * vec4f(load_filters(weight), load_filters(weight + 1), load_filters(weight + 2), load_filters(weight + 3));
  }
}
store_y(i, sum);`,
  }
}

/**
 * Resizes images to `side` x `side` pixels. Each thread computes one pixel, by bicubic
 * interpolation as in data/resize.ts, and then scales and shifts its three channels by `factors`
 * and `offsets`.
 */
export function resize({
  shape: { batch, height, width, channels },
  side,
  factors,
  offsets,
  x,
  y,
}: OperationOf<'resize'>): Kernel {
  const toVectorLiteral = (values: number[]) =>
    `vec3f(${values.map((value) => value.toExponential())})`
  return {
    name: 'resize',
    buffers: { x: { memory: x, type: 'f32' }, y: { memory: y, type: 'f32', writes: true } },
    integers: {},
    threads: batch * side * side,
    body: `
let center = (vec2f(vec2i(i % ${side}, i / ${side} % ${side})) + 0.5) * vec2f(${width}.0, ${height}.0) / ${side}.0 - 0.5;
var sum = vec3f();
for (var tap = 0; tap < 16; tap++) {
  let place = vec2i(floor(center)) + vec2i(tap % 4 - 1, tap / 4 - 1);
  let d = abs(center - vec2f(place));
  let weights = select(((d - 5.0) * d + 8.0) * d * -0.75 + 3.0, (1.25 * d - 2.25) * d * d + 1.0, d <= vec2f(1.0));
  let at = ((i / ${side * side} * ${height} + clamp(place.y, 0, ${height - 1})) * ${width} + clamp(place.x, 0, ${width - 1})) * ${channels};
  sum += weights.x * weights.y * vec3f(${factors.map((_, c) => `load_x(at + ${c % channels})`)});
}
let pixel = sum * ${toVectorLiteral(factors)} + ${toVectorLiteral(offsets)};
${repeatLines(3, (c) => `store_y(i * 3 + ${c}, pixel[${c}]);`)}`,
  }
}
