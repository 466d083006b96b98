import type { OperationOf } from '../../../plan/operations.ts'
import type { Kernel } from '../kernel.ts'

/**
 * Uses one thread for each row, because there are few classes. If several logits are the largest,
 * the first is the prediction.
 */
export function crossEntropy({
  rows,
  classes,
  smoothing,
  logits,
  results,
  dLogits,
}: OperationOf<'cross-entropy'>): Kernel {
  const others = smoothing / classes
  return {
    name: 'cross-entropy',
    buffers: {
      logits: { at: logits, as: 'f32' },
      labels: { at: 'labels', as: 'u32' },
      results: { at: results, as: 'f32', writes: true },
      ...(dLogits && { dLogits: { at: dLogits, as: 'f32', writes: true as const } }),
    },
    integers: { classes },
    threads: rows,
    loops: [classes],
    body: `
let base = i * g.classes;
let label = i32(load_labels(i));
var best = 0;
for (var c = 1; c < g.classes; c++) { if (load_logits(base + c) > load_logits(base + best)) { best = c; } }
let largest = load_logits(base + best);
var sum = 0.0;
for (var c = 0; c < g.classes; c++) { sum = sum + exp(load_logits(base + c) - largest); }
store_results(i * 3, log(sum) - (load_logits(base + label) - largest));
store_results(i * 3 + 1, f32(best));
store_results(i * 3 + 2, 1.0 / sum);
${
  dLogits
    ? `for (var c = 0; c < g.classes; c++) {
  let target_ = select(f32(${others}), f32(${1 - smoothing + others}), c == label);
  store_dLogits(base + c, (exp(load_logits(base + c) - largest) / sum - target_) / f32(g.threads));
}`
    : ''
}`,
  }
}
