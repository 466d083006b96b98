/*
 * WGSL for multi-head attention and its gradient (../kernel.ts explains the names in shaders). The
 * input x is [batch, tokens, 3 width]: each row has a token's query, key and value. Each thread
 * computes a *block* of tokens for one head. It holds a head's values as `parts` vectors, in
 * variables such as q0_1: vector 1 of the query of the block's token 0. No kernel uses workgroup
 * memory, so all also run on software adapters.
 */

import type { OperationOf } from '../../../plan/operations.ts'
import { findLargestDivisor } from '../../parts.ts'
import { chooseVectorWidth, type Kernel, repeatLines, vectorType } from '../kernel.ts'

type AttentionOperation = OperationOf<'attention'> | OperationOf<'attention-gradient'>

/**
 * Each thread reads all keys once for a few queries of a head, and updates the maximum and the sums
 * on the way (online softmax).
 */
export function attention(operation: OperationOf<'attention'>, maxBlockSize: number): Kernel {
  const { x, y, logSums } = operation
  const { tokens } = operation.shape
  const {
    type,
    parts,
    blockSize,
    prologue,
    dotProduct,
    integers,
    threads,
    productFlops,
    keysEnd,
    unlessMasked,
  } = buildSharedKernelParts(operation, maxBlockSize)
  return {
    name: 'attention',
    buffers: {
      x: { memory: x, type },
      parameters: { memory: 'parameters', type: 'f32' },
      y: { memory: y, type, writes: true },
      logSums: { memory: logSums, type: 'f32', writes: true },
    },
    integers,
    threads,
    loops: [tokens],
    flops: 2 * productFlops,
    body: `${prologue}
${repeatLines(
  blockSize,
  (t) => `${loadHead('q', t, parts, 'x', `first + ${t}`, '0', 'g.row')}
var top${t} = -3.0e38; var sum${t} = 0.0;
${repeatLines(parts, (k) => `var a${t}_${k} = ${type}();`)}`,
)}
for (var j = 0; j < ${keysEnd}; j++) {
${loadHead('k', 0, parts, 'x', 'j', 'g.width', 'g.row')}
${loadHead('v', 0, parts, 'x', 'j', '2 * g.width', 'g.row')}
${repeatLines(
  blockSize,
  (t) => `${unlessMasked(`first + ${t}`, 'j')} {
  let s = temperature * ${dotProduct(`q${t}`, 'k0')};
  let top = max(top${t}, s);
  let old = exp(top${t} - top);
  let p = exp(s - top);
  top${t} = top;
  sum${t} = sum${t} * old + p;
${repeatLines(parts, (k) => `a${t}_${k} = a${t}_${k} * old + p * v0_${k};`)}
}`,
)}
}
${repeatLines(
  blockSize,
  (
    t,
  ) => `${repeatLines(parts, (k) => `store_y((n * g.tokens + first + ${t}) * g.width + part + ${k}, a${t}_${k} / sum${t});`)}
store_logSums((n * g.heads + head) * g.tokens + first + ${t}, top${t} + log(sum${t}));`,
)}`,
  }
}

/**
 * Returns the kernels of the backward pass. O is the output, S the scores, and P the attention
 * weights, which are computed again from `logSums`, the log-sum-exp of each query's scores.
 *
 * D_i = dO_i O_i
 * dS_ij = P_ij (dO_i v_j - D_i)
 * dq_i = temperature sum_j dS_ij k_j
 * dk_j = temperature sum_i dS_ij q_i
 * dv_j = sum_i P_ij dO_i
 * dTemperature = sum dS_ij (q_i k_j)
 */
export function attentionGradient(
  operation: OperationOf<'attention-gradient'>,
  maxBlockSize: number,
): Kernel[] {
  const { shape, x, y, logSums, dy, dx, temperature } = operation
  const { batch, tokens, heads } = shape
  const {
    type,
    parts,
    blockSize,
    prologue,
    dotProduct,
    integers,
    threads,
    productFlops,
    keysEnd,
    queriesBegin,
    unlessMasked,
  } = buildSharedKernelParts(operation, maxBlockSize)
  const queryCount = batch * heads * tokens
  const queryKernel: Kernel = {
    name: 'attention query gradient',
    buffers: {
      x: { memory: x, type },
      parameters: { memory: 'parameters', type: 'f32' },
      y: { memory: y, type },
      dy: { memory: dy, type },
      logSums: { memory: logSums, type: 'f32' },
      dx: { memory: dx, type, writes: true, floats: dx.size / 3 },
      products: { memory: 'coefficients', type: 'f32', writes: true },
      ...(temperature && {
        partial: { memory: 'partial' as const, type: 'f32' as const, writes: true as const },
      }),
    },
    integers,
    threads,
    loops: [tokens],
    flops: 3 * productFlops,
    coefficients: queryCount,
    partial: temperature ? threads : 0,
    body: `${prologue}
var dTemperature = 0.0;
${repeatLines(
  blockSize,
  (t) => `${loadHead('q', t, parts, 'x', `first + ${t}`, '0', 'g.row')}
${loadHead('o', t, parts, 'dy', `first + ${t}`, '0', 'g.width')}
${loadHead('y', t, parts, 'y', `first + ${t}`, '0', 'g.width')}
let d${t} = ${dotProduct(`o${t}`, `y${t}`)};
store_products((n * g.heads + head) * g.tokens + first + ${t}, d${t});
let l${t} = load_logSums((n * g.heads + head) * g.tokens + first + ${t});
${repeatLines(parts, (k) => `var a${t}_${k} = ${type}();`)}`,
)}
for (var j = 0; j < ${keysEnd}; j++) {
${loadHead('k', 0, parts, 'x', 'j', 'g.width', 'g.row')}
${loadHead('v', 0, parts, 'x', 'j', '2 * g.width', 'g.row')}
${repeatLines(
  blockSize,
  (t) => `${unlessMasked(`first + ${t}`, 'j')} {
  let s = ${dotProduct(`q${t}`, 'k0')};
  let ds = exp(temperature * s - l${t}) * (${dotProduct(`o${t}`, 'v0')} - d${t});
  dTemperature = dTemperature + ds * s;
${repeatLines(parts, (k) => `a${t}_${k} = a${t}_${k} + ds * k0_${k};`)}
}`,
)}
}
${repeatLines(blockSize, (t) => repeatLines(parts, (k) => `store_dx((n * g.tokens + first + ${t}) * g.row + part + ${k}, temperature * a${t}_${k});`))}
${temperature ? 'store_partial(i, dTemperature);' : ''}`,
  }
  const keyKernel: Kernel = {
    name: 'attention key gradient',
    buffers: {
      x: { memory: x, type },
      parameters: { memory: 'parameters', type: 'f32' },
      dy: { memory: dy, type },
      logSums: { memory: logSums, type: 'f32' },
      products: { memory: 'coefficients', type: 'f32' },
      dx: { memory: dx, type, writes: true, floats: (dx.size / 3) * 2 },
    },
    integers,
    threads,
    loops: [tokens],
    flops: 4 * productFlops,
    coefficients: queryCount,
    body: `${prologue}
${repeatLines(
  blockSize,
  (t) => `${loadHead('k', t, parts, 'x', `first + ${t}`, 'g.width', 'g.row')}
${loadHead('v', t, parts, 'x', `first + ${t}`, '2 * g.width', 'g.row')}
${repeatLines(parts, (k) => `var a${t}_${k} = ${type}(); var b${t}_${k} = ${type}();`)}`,
)}
for (var j = ${queriesBegin}; j < g.tokens; j++) {
${loadHead('q', 0, parts, 'x', 'j', '0', 'g.row')}
${loadHead('o', 0, parts, 'dy', 'j', '0', 'g.width')}
let l = load_logSums((n * g.heads + head) * g.tokens + j);
let d = load_products((n * g.heads + head) * g.tokens + j);
${repeatLines(
  blockSize,
  (t) => `${unlessMasked('j', `(first + ${t})`)} {
  let p = exp(temperature * ${dotProduct('q0', `k${t}`)} - l);
  let ds = p * (${dotProduct('o0', `v${t}`)} - d);
${repeatLines(parts, (k) => `a${t}_${k} = a${t}_${k} + ds * q0_${k};\nb${t}_${k} = b${t}_${k} + p * o0_${k};`)}
}`,
)}
}
${repeatLines(blockSize, (t) =>
  repeatLines(
    parts,
    (
      k,
    ) => `store_dx((n * g.tokens + first + ${t}) * g.row + g.width + part + ${k}, temperature * a${t}_${k});
store_dx((n * g.tokens + first + ${t}) * g.row + 2 * g.width + part + ${k}, b${t}_${k});`,
  ),
)}`,
  }
  if (!temperature) return [queryKernel, keyKernel]
  const temperatureKernel: Kernel = {
    name: 'temperature gradient',
    buffers: {
      partial: { memory: 'partial', type: 'f32' },
      gradient: { memory: 'gradient', type: 'f32', writes: true },
    },
    integers: { batch, blocks: tokens / blockSize, temperature: temperature.offset },
    threads: heads,
    loops: [batch, tokens / blockSize],
    body: `
var sum = 0.0;
for (var n = 0; n < g.batch; n++) {
  for (var b = 0; b < g.blocks; b++) { sum = sum + load_partial((n * g.threads + i) * g.blocks + b); }
}
store_gradient(g.temperature + i, sum);`,
  }
  return [queryKernel, keyKernel, temperatureKernel]
}

/** With larger heads, a single token fills the registers. */
const MAX_BLOCKED_HEAD_SIZE = 32

/**
 * Returns the common parts of the three kernels. Each thread computes a block of tokens for one
 * head of one image.
 */
function buildSharedKernelParts(
  { shape, temperature, mask }: AttentionOperation,
  maxBlockSize: number,
) {
  const { batch, tokens, width, heads } = shape
  const headSize = width / heads
  const vectorWidth = chooseVectorWidth(headSize)
  const parts = headSize / vectorWidth
  const blockSize = findLargestDivisor(tokens, headSize <= MAX_BLOCKED_HEAD_SIZE ? maxBlockSize : 1)
  const temperatureExpression = temperature
    ? 'load_parameters(g.temperature + head)'
    : `f32(${1 / Math.sqrt(headSize)})`
  return {
    type: vectorType(vectorWidth),
    parts,
    blockSize,
    threads: (batch * heads * tokens) / blockSize,
    /** multiplications and additions of one matrix product for all heads, such as q k' */
    productFlops: 2 * batch * tokens * tokens * width,
    integers: {
      tokens,
      heads,
      width: width / vectorWidth,
      row: (3 * width) / vectorWidth,
      temperature: temperature?.offset ?? 0,
    },
    /** `first` is the first token of the block; `part` is where the head begins in a row */
    prologue: `
let blocks = g.tokens / ${blockSize};
let first = i % blocks * ${blockSize};
let head = i / blocks % g.heads;
let n = i / blocks / g.heads;
let part = head * ${parts};
let temperature = ${temperatureExpression};`,
    dotProduct: (a: string, b: string) =>
      `(${Array.from({ length: parts }, (_, k) => (vectorWidth === 4 ? `dot(${a}_${k}, ${b}_${k})` : `${a}_${k} * ${b}_${k}`)).join(' + ')})`,
    /**
     * `keysEnd` ends the loop over the keys for a block of queries, and `queriesBegin` begins the
     * loop over the queries for a block of keys. The mask `later` is the causal mask.
     */
    keysEnd: mask === 'later' ? `first + ${blockSize}` : 'g.tokens',
    queriesBegin: mask === 'later' ? 'first' : '0',
    /** Skips pairs of tokens that the mask excludes. */
    unlessMasked: (query: string, key: string) =>
      ({ none: '', self: `if (${query} != ${key})`, later: `if (${key} <= ${query})` })[mask],
  }
}

/**
 * Returns WGSL that loads a head's part of a row into the variables `${name}${t}_0`,
 * `${name}${t}_1`, ...
 */
const loadHead = (
  name: string,
  t: number,
  parts: number,
  buffer: string,
  row: string,
  column: string,
  stride: string,
) =>
  repeatLines(
    parts,
    (k) =>
      `let ${name}${t}_${k} = load_${buffer}((n * g.tokens + ${row}) * ${stride} + ${column} + part + ${k});`,
  )
