/*
 * WGSL for y = a + b or y = a b, where a is [batch, positions, channels], and b has one value for
 * each channel (../kernel.ts explains the names in shaders). b is either a parameter, or a region
 * with a row for each example. Only regions have an `id`.
 */

import type { OperationOf } from '../../../plan/operations.ts'
import { chooseVectorWidth, type Kernel, vectorType } from '../kernel.ts'
import { rowSum } from './row-sum.ts'

export function broadcast({
  kind,
  shape: { positions, channels },
  a,
  b,
  y,
}: OperationOf<'broadcast'>): Kernel {
  const [memory, offset] = 'id' in b ? [b, 0] : (['parameters', b.offset] as const)
  const width = chooseVectorWidth(channels, offset)
  const type = vectorType(width)
  return {
    name: 'broadcast',
    buffers: { a: { memory: a, type }, b: { memory, type }, y: { memory: y, type, writes: true } },
    integers: { positions, channels: channels / width, offset: offset / width },
    threads: y.size / width,
    body: `store_y(i, load_a(i) ${kind === 'add' ? '+' : '*'} load_b(g.offset + i / g.channels / g.positions * g.channels + i % g.channels));`,
  }
}

/**
 * The gradient of a parameter is a sum over all rows, in slices. For that of a region, each thread
 * goes through the positions of one example.
 */
export function broadcastGradient(
  { shape: { positions, channels }, dy, a, db }: OperationOf<'broadcast-gradient'>,
  chunk: number,
): Kernel[] {
  if (!('id' in db)) return rowSum(dy, db, chunk, a)
  const width = chooseVectorWidth(channels)
  const type = vectorType(width)
  return [
    {
      name: 'broadcast gradient',
      buffers: {
        dy: { memory: dy, type },
        ...(a && { a: { memory: a, type } }),
        db: { memory: db, type, writes: true },
      },
      integers: { positions, channels: channels / width },
      threads: db.size / width,
      loops: [positions],
      body: `
var sum = ${type}();
for (var p = 0; p < g.positions; p++) {
  let at = (i / g.channels * g.positions + p) * g.channels + i % g.channels;
  sum += load_dy(at)${a ? ' * load_a(at)' : ''};
}
store_db(i, sum);`,
    },
  ]
}
