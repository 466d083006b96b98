/*
 * WGSL for a language model's embedding, y = token[x] + position, and its gradient (../kernel.ts
 * explains the names in shaders). x is [batch, rows] and has token ids as floats; y is [batch,
 * rows, columns].
 */

import type { OperationOf } from '../../../plan/operations.ts'
import { chooseVectorWidth, type Kernel, vectorType } from '../kernel.ts'

export function embedding({ shape, token, position, x, y }: OperationOf<'embedding'>): Kernel {
  const { rows, columns } = shape
  const width = chooseVectorWidth(columns, token.offset, position.offset)
  const type = vectorType(width)
  return {
    name: 'embedding',
    buffers: {
      x: { memory: x, type: 'f32' },
      parameters: { memory: 'parameters', type },
      y: { memory: y, type, writes: true },
    },
    integers: {
      perImage: (rows * columns) / width,
      columns: columns / width,
      token: token.offset / width,
      position: position.offset / width,
    },
    threads: y.size / width,
    body: `
let ofToken = load_parameters(g.token + i32(load_x(i / g.columns)) * g.columns + i % g.columns);
store_y(i, ofToken + load_parameters(g.position + i % g.perImage));`,
  }
}

/**
 * Each thread adds up the gradient of a token or position in the order of the batch, so the sum
 * does not depend on how threads are scheduled.
 */
export function embeddingGradient({
  shape,
  token,
  position,
  x,
  dy,
}: OperationOf<'embedding-gradient'>): Kernel[] {
  const { batch, rows, columns } = shape
  const width = chooseVectorWidth(columns, token.offset, position.offset)
  const type = vectorType(width)
  const tokenKernel: Kernel = {
    name: 'token gradient',
    buffers: {
      x: { memory: x, type: 'f32' },
      dy: { memory: dy, type },
      gradient: { memory: 'gradient', type, writes: true },
    },
    integers: { rows: batch * rows, columns: columns / width, token: token.offset / width },
    threads: token.size / width,
    loops: [batch * rows],
    body: `
let own = f32(i / g.columns);
let column = i % g.columns;
var sum = ${type}();
for (var row = 0; row < g.rows; row++) { if (load_x(row) == own) { sum = sum + load_dy(row * g.columns + column); } }
store_gradient(g.token + i, sum);`,
  }
  const positionKernel: Kernel = {
    name: 'position gradient',
    buffers: { dy: { memory: dy, type }, gradient: { memory: 'gradient', type, writes: true } },
    integers: { batch, position: position.offset / width },
    threads: position.size / width,
    loops: [batch],
    body: `
var sum = ${type}();
for (var n = 0; n < g.batch; n++) { sum = sum + load_dy(n * g.threads + i); }
store_gradient(g.position + i, sum);`,
  }
  return [tokenKernel, positionKernel]
}
