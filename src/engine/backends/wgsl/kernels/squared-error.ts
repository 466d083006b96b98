import type { OperationOf } from '../../../plan/operations.ts'
import type { Kernel } from '../kernel.ts'

/** The loss of a regression. Its targets are where other models have their labels. */
export function squaredError({
  rows,
  logits,
  results,
  dLogits,
}: OperationOf<'squared-error'>): Kernel {
  return {
    name: 'squared-error',
    buffers: {
      logits: { memory: logits, type: 'f32' },
      labels: { memory: 'labels', type: 'f32' },
      results: { memory: results, type: 'f32', writes: true },
      ...(dLogits && { dLogits: { memory: dLogits, type: 'f32', writes: true as const } }),
    },
    integers: {},
    threads: rows,
    loops: [],
    body: `
let residual = load_logits(i) - load_labels(i);
store_results(i * 3, 0.5 * residual * residual);
store_results(i * 3 + 1, 0.0);
store_results(i * 3 + 2, load_logits(i));
${dLogits ? 'store_dLogits(i, residual / f32(g.threads));' : ''}`,
  }
}
