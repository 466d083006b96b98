/*
 * WGSL for the input of a vision transformer (../kernel.ts explains the names in shaders).
 * `patches` cuts an image into rows of features. With a shift, it stacks four diagonally moved
 * copies on the image (shifted patch tokenization). `tokens` puts the class token first, and adds
 * the position embedding.
 */

import type { OperationOf } from '../../../plan/operations.ts'
import { chooseVectorWidth, type Kernel, vectorType } from '../kernel.ts'

/**
 * rows and columns by which the content of each stacked image is moved, in multiples of the shift
 */
const SHIFT_DIRECTIONS = [
  [0, 0],
  [1, 1],
  [1, -1],
  [-1, 1],
  [-1, -1],
]

/** Each thread writes one pixel of one of the stacked images. */
export function patches({ shape, shift, x, y }: OperationOf<'patches'>): Kernel {
  const { batch, height, width, channels, size: patchSize } = shape
  const copyCount = shift === 0 ? 1 : SHIFT_DIRECTIONS.length
  const moves = SHIFT_DIRECTIONS.slice(0, copyCount).map(
    ([row, column]) => `vec2i(${row * shift}, ${column * shift})`,
  )
  return {
    name: 'patches',
    buffers: { x: { memory: x, type: 'f32' }, y: { memory: y, type: 'f32', writes: true } },
    integers: {},
    threads: batch * height * width * copyCount,
    body: `
let copy = i % ${copyCount};
let pixel = i / ${copyCount};
let column = pixel % ${width};
let row = pixel / ${width} % ${height};
let n = pixel / ${height * width};
let moves = array<vec2i, ${copyCount}>(${moves.join(', ')});
let at = vec2i(row, column) - moves[copy];
let inside = all(at >= vec2i()) && all(at < vec2i(${height}, ${width}));
let patch_ = row / ${patchSize} * ${width / patchSize} + column / ${patchSize};
let feature = (row % ${patchSize} * ${patchSize} + column % ${patchSize}) * ${copyCount * channels} + copy * ${channels};
let to = (n * ${(height / patchSize) * (width / patchSize)} + patch_) * ${patchSize * patchSize * copyCount * channels} + feature;
for (var c = 0; c < ${channels}; c++) {
  store_y(to + c, select(0.0, load_x(((n * ${height} + clamp(at.x, 0, ${height - 1})) * ${width} + clamp(at.y, 0, ${width - 1})) * ${channels} + c), inside));
}`,
  }
}

export function tokens({ shape, classToken, position, x, y }: OperationOf<'tokens'>): Kernel {
  const { rows, columns } = shape
  const vectorWidth = chooseVectorWidth(columns, classToken.offset, position.offset)
  const type = vectorType(vectorWidth)
  return {
    name: 'tokens',
    buffers: {
      x: { memory: x, type },
      parameters: { memory: 'parameters', type },
      y: { memory: y, type, writes: true },
    },
    integers: {
      rows,
      columns: columns / vectorWidth,
      classToken: classToken.offset / vectorWidth,
      position: position.offset / vectorWidth,
    },
    threads: y.size / vectorWidth,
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
  const vectorWidth = chooseVectorWidth(columns, classToken.offset, position.offset)
  const type = vectorType(vectorWidth)
  const parameterKernel: Kernel = {
    name: 'tokens gradient',
    buffers: { dy: { memory: dy, type }, gradient: { memory: 'gradient', type, writes: true } },
    integers: {
      batch,
      columns: columns / vectorWidth,
      classToken: classToken.offset / vectorWidth,
      position: position.offset / vectorWidth,
    },
    threads: ((rows + 1) * columns) / vectorWidth,
    loops: [batch],
    body: `
var sum = ${type}();
for (var n = 0; n < g.batch; n++) { sum = sum + load_dy(n * g.threads + i); }
store_gradient(g.position + i, sum);
if (i < g.columns) { store_gradient(g.classToken + i, sum); }`,
  }
  if (!dx) return [parameterKernel]
  const inputKernel: Kernel = {
    name: 'tokens input gradient',
    buffers: { dy: { memory: dy, type }, dx: { memory: dx, type, writes: true } },
    integers: { perImage: (rows * columns) / vectorWidth, columns: columns / vectorWidth },
    threads: dx.size / vectorWidth,
    body: 'store_dx(i, load_dy(i + (i / g.perImage + 1) * g.columns));',
  }
  return [parameterKernel, inputKernel]
}
