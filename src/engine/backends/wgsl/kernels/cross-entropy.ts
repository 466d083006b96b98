/*
 * WGSL for the softmax cross-entropy with label smoothing, and its gradient (../kernel.ts explains
 * the names in shaders). `logits` is [rows, classes]. `results` has three floats for each row: its
 * loss, the predicted class, and that class's probability.
 */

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
  const otherClassTarget = smoothing / classes
  return {
    name: 'cross-entropy',
    buffers: {
      logits: { memory: logits, type: 'f32' },
      labels: { memory: 'labels', type: 'u32' },
      results: { memory: results, type: 'f32', writes: true },
      ...(dLogits && { dLogits: { memory: dLogits, type: 'f32', writes: true as const } }),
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
  let target_ = select(f32(${otherClassTarget}), f32(${1 - smoothing + otherClassTarget}), c == label);
  store_dLogits(base + c, (exp(load_logits(base + c) - largest) / sum - target_) / f32(g.threads));
}`
    : ''
}`,
  }
}
