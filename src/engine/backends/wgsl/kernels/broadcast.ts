import type { OperationOf } from '../../../plan/operations.ts'
import { type Kernel, typeOf, widthFor } from '../kernel.ts'
import { rowSum } from './row-sum.ts'

export function broadcast({
  kind,
  shape: { positions, channels },
  a,
  b,
  y,
}: OperationOf<'broadcast'>): Kernel {
  const [at, offset] = 'id' in b ? [b, 0] : (['parameters', b.offset] as const)
  const width = widthFor(channels, offset)
  const as = typeOf(width)
  return {
    name: 'broadcast',
    buffers: { a: { at: a, as }, b: { at, as }, y: { at: y, as, writes: true } },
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
  const width = widthFor(channels)
  const as = typeOf(width)
  return [
    {
      name: 'broadcast gradient',
      buffers: {
        dy: { at: dy, as },
        ...(a && { a: { at: a, as } }),
        db: { at: db, as, writes: true },
      },
      integers: { positions, channels: channels / width },
      threads: db.size / width,
      loops: [positions],
      body: `
var sum = ${as}();
for (var p = 0; p < g.positions; p++) {
  let at = (i / g.channels * g.positions + p) * g.channels + i % g.channels;
  sum += load_dy(at)${a ? ' * load_a(at)' : ''};
}
store_db(i, sum);`,
    },
  ]
}
