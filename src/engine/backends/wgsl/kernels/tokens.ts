/*
 * How an image becomes a row of tokens for a transformer, and back for the gradients, on the GPU.
 */

import type { OperationOf } from '../../../plan/operations.ts'
import { type Kernel, typeOf, widthFor } from '../kernel.ts'

/**
 * rows and columns by which the content of each stacked image is moved, in multiples of the shift
 */
const MOVES = [
  [0, 0],
  [1, 1],
  [1, -1],
  [-1, 1],
  [-1, -1],
]

/** Each thread writes one pixel of one of the stacked images. */
export function patches({ shape, shift, x, y }: OperationOf<'patches'>): Kernel {
  const { batch, height, width, channels, size } = shape
  const stacked = shift === 0 ? 1 : MOVES.length
  const moves = MOVES.slice(0, stacked).map(
    ([row, column]) => `vec2i(${row * shift}, ${column * shift})`,
  )
  return {
    name: 'patches',
    buffers: { x: { at: x, as: 'f32' }, y: { at: y, as: 'f32', writes: true } },
    integers: {},
    threads: batch * height * width * stacked,
    body: `
let copy = i % ${stacked};
let pixel = i / ${stacked};
let column = pixel % ${width};
let row = pixel / ${width} % ${height};
let n = pixel / ${height * width};
let moves = array<vec2i, ${stacked}>(${moves.join(', ')});
let at = vec2i(row, column) - moves[copy];
let inside = all(at >= vec2i()) && all(at < vec2i(${height}, ${width}));
let patch_ = row / ${size} * ${width / size} + column / ${size};
let feature = (row % ${size} * ${size} + column % ${size}) * ${stacked * channels} + copy * ${channels};
let to = (n * ${(height / size) * (width / size)} + patch_) * ${size * size * stacked * channels} + feature;
for (var c = 0; c < ${channels}; c++) {
  store_y(to + c, select(0.0, load_x(((n * ${height} + clamp(at.x, 0, ${height - 1})) * ${width} + clamp(at.y, 0, ${width - 1})) * ${channels} + c), inside));
}`,
  }
}

export function tokens({ shape, classToken, position, x, y }: OperationOf<'tokens'>): Kernel {
  const { rows, columns } = shape
  const width = widthFor(columns, classToken.offset, position.offset)
  const as = typeOf(width)
  return {
    name: 'tokens',
    buffers: {
      x: { at: x, as },
      parameters: { at: 'parameters', as },
      y: { at: y, as, writes: true },
    },
    integers: {
      rows,
      columns: columns / width,
      classToken: classToken.offset / width,
      position: position.offset / width,
    },
    threads: y.size / width,
    body: `
let perImage = (g.rows + 1) * g.columns;
let at = i % perImage;
let n = i / perImage;
var value = load_parameters(g.position + at);
if (at < g.columns) { value = value + load_parameters(g.classToken + at); }
else { value = value + load_x((n * g.rows - 1) * g.columns + at); }
store_y(i, value);`,
  }
}

/**
 * The gradient of each position is the sum over the images. That of the class token equals that of
 * the first position.
 */
export function tokensGradient({
  shape,
  classToken,
  position,
  dy,
  dx,
}: OperationOf<'tokens-gradient'>): Kernel[] {
  const { batch, rows, columns } = shape
  const width = widthFor(columns, classToken.offset, position.offset)
  const as = typeOf(width)
  const sums: Kernel = {
    name: 'tokens gradient',
    buffers: { dy: { at: dy, as }, gradient: { at: 'gradient', as, writes: true } },
    integers: {
      batch,
      columns: columns / width,
      classToken: classToken.offset / width,
      position: position.offset / width,
    },
    threads: ((rows + 1) * columns) / width,
    loops: [batch],
    body: `
var sum = ${as}();
for (var n = 0; n < g.batch; n++) { sum = sum + load_dy(n * g.threads + i); }
store_gradient(g.position + i, sum);
if (i < g.columns) { store_gradient(g.classToken + i, sum); }`,
  }
  if (!dx) return [sums]
  const rest: Kernel = {
    name: 'tokens input gradient',
    buffers: { dy: { at: dy, as }, dx: { at: dx, as, writes: true } },
    integers: { perImage: (rows * columns) / width, columns: columns / width },
    threads: dx.size / width,
    body: 'store_dx(i, load_dy(i + (i / g.perImage + 1) * g.columns));',
  }
  return [sums, rest]
}
