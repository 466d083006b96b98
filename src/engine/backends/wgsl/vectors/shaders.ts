/*
 * The shaders that compute with flat vectors. Each thread works alone, without workgroup memory, so
 * the same shaders serve every variant of a model's kernels. `i` is the thread, and `g` the uniform
 * block.
 */

import { CODE_GROUP_SIZE } from '../../../base/codes.ts'
import { SKETCH_SIZE } from '../../../base/sketch.ts'
import { LLOYD_ITERATIONS } from '../../../compression/quantizer.ts'
import { repeatLines, WORKGROUP_SIZE } from '../kernel.ts'

/**
 * The integers of the uniform block. `first` is the first thread. `words` and `values` are the
 * offsets of the dispatch's tables of integers and of floats in the buffer `uploads`. Each shader
 * gives the other fields its own meaning.
 */
export const INTEGERS = [
  'threads',
  'first',
  'words',
  'values',
  'start',
  'stride',
  'size',
  'count',
  'shift',
  'rank',
] as const
export const FLOATS = ['a', 'b'] as const

/**
 * Sums over a vector are a tree reduction. The shader `statistics` leaves FOLD_WIDTH^2 partial
 * results for each segment, and each pass of `fold` combines this many into one.
 */
export const FOLD_WIDTH = 32
/** A thread of `products` computes TILE x TILE values. */
export const TILE = 4
/** Radix selection finds this many bits of the threshold in each pass. */
export const DIGIT_BITS = 4
export const DIGIT_VALUE_COUNT = 1 << DIGIT_BITS

/** @param buffers element types by name, in binding order. Only the first buffer is written. */
const defineShader = (buffers: Record<string, string>, body: string) => ({
  buffers: Object.keys(buffers).length,
  code: `struct Block { ${[...INTEGERS.map((name) => `${name}: u32`), ...FLOATS.map((name) => `${name}: f32`)].join(', ')} }
@group(0) @binding(0) var<uniform> g: Block;
${Object.entries(buffers)
  .map(
    ([name, type], binding) =>
      `@group(0) @binding(${binding + 1}) var<storage, ${binding === 0 ? 'read_write' : 'read'}> ${name}: array<${type}>;`,
  )
  .join('\n')}
@compute @workgroup_size(${WORKGROUP_SIZE}) fn main(@builtin(global_invocation_id) id: vec3u, @builtin(num_workgroups) grid: vec3u) {
let i = g.first + id.x + id.y * grid.x * ${WORKGROUP_SIZE}u;
if (i >= g.first + g.threads) { return; }
${body}
}`,
})

/**
 * Returns WGSL that finds a thread's `row` in an uploaded table of `g.count` rows by binary search.
 * That is the last row whose first word is at most `i`. The row's words get these names.
 */
const findTableRow = (...names: string[]) => `var row = 0u;
for (var end = g.count; end - row > 1u;) {
  let middle = (row + end) / 2u;
  if (uploads[g.words + middle * ${names.length}u] <= i) { row = middle; } else { end = middle; }
}
${repeatLines(names.length, (k) => `let ${names[k]} = uploads[g.words + row * ${names.length}u + ${k}u];`)}`

/** Metal's fast math assumes that no float is NaN or infinite, so only the bits can tell. */
const INFINITY_BITS = '0x7f800000u'
/** The bits of a magnitude, which are ordered as magnitudes are. NaN counts as zero. */
const magnitudeKey = (bits: string) =>
  `select(${bits} & 0x7fffffffu, 0u, (${bits} & 0x7fffffffu) > ${INFINITY_BITS})`
/**
 * WGSL that declares the vector's `norm` from the result of `statistics`, or ends the thread if the
 * norm is not finite.
 */
const DECLARE_NORM_OR_RETURN = `if (totals[0].w != 0u || totals[0].x >= ${INFINITY_BITS}) { return; }
let norm = sqrt(bitcast<f32>(totals[0].x));`
const buildTileVector = (value: (k: number) => string) =>
  `vec4f(${Array.from({ length: TILE }, (_, k) => value(k)).join(', ')})`
/**
 * Returns WGSL that declares a variable with the hash of a value, as `mixBits` computes it on the
 * CPU.
 */
const declareHash = (variable: string, value: string) =>
  `var ${variable} = ${value}; ${variable} = (${variable} ^ (${variable} >> 16u)) * 0x85ebca6bu; ${variable} = (${variable} ^ (${variable} >> 13u)) * 0xc2b2ae35u; ${variable} ^= ${variable} >> 16u;`
const SKETCH_VECTORS = SKETCH_SIZE / 4

export const vectorShaders = {
  scale: defineShader({ v: 'vec4f' }, 'v[i] = g.a * v[i];'),
  scalePart: defineShader({ v: 'f32' }, 'v[g.start + i] = g.a * v[g.start + i];'),
  add: defineShader({ v: 'vec4f', w: 'vec4f' }, 'v[i] = v[i] + g.a * w[i];'),
  addSquare: defineShader({ v: 'vec4f', w: 'vec4f' }, 'v[i] = v[i] + g.a * (w[i] * w[i]);'),
  addRatio: defineShader(
    { v: 'vec4f', u: 'vec4f', w: 'vec4f' },
    'v[i] = v[i] + g.a * (u[i] / (sqrt(w[i]) + g.b));',
  ),
  addUploaded: defineShader(
    { v: 'f32', uploads: 'f32' },
    'v[g.start + i] = v[g.start + i] + g.a * uploads[g.values + i];',
  ),
  scatterUploaded: defineShader(
    { v: 'f32', uploads: 'u32' },
    'let at = uploads[g.words + i]; v[at] = v[at] + g.a * bitcast<f32>(uploads[g.values + i]);',
  ),
  zeroUploaded: defineShader({ v: 'f32', uploads: 'u32' }, 'v[uploads[g.words + i]] = 0.0;'),
  sample: defineShader({ out: 'f32', v: 'f32' }, 'out[i] = v[(g.start + i * g.stride) % g.size];'),

  /**
   * Writes `g.count` partial sketches (random projections, see base/sketch.ts). The vector is cut
   * into rows of SKETCH_SIZE values, and each partial sketch covers some of the rows. `g.shift` is
   * the seed.
   */
  sketchRows: defineShader(
    { out: 'vec4f', v: 'vec4f' },
    `var sum = vec4f();
for (var row = i / ${SKETCH_VECTORS}u; row * ${SKETCH_SIZE}u < g.size; row += g.count) {
  ${declareHash('ofRow', 'g.shift + row')}
  let quad = row * ${SKETCH_VECTORS}u + (i - ofRow) % ${SKETCH_VECTORS}u;
  if (4u * quad >= g.size) { continue; }
  ${declareHash('signs', 'ofRow + quad')}
  let four = select(v[quad], -v[quad], (vec4u(signs) & vec4u(1, 2, 4, 8)) != vec4u());
  sum += select(four, vec4f(), 4u * quad + vec4u(0, 1, 2, 3) >= vec4u(g.size));
}
out[i] = sum;`,
  ),
  addSketches: defineShader(
    { out: 'f32', parts: 'f32' },
    `var sum = 0.0;
for (var k = 0u; k < g.count; k++) { sum += parts[k * ${SKETCH_SIZE}u + i]; }
out[g.start + i] = sum;`,
  ),

  /**
   * Writes, for a part of each segment (offset, size): the sum of squares, the sum of magnitudes,
   * the largest one, and 1 if a value is not finite.
   */
  statistics: defineShader(
    { out: 'vec4f', v: 'u32', uploads: 'u32' },
    `let at = g.words + i / ${FOLD_WIDTH * FOLD_WIDTH}u * 2u;
var all = vec4f();
for (var k = i % ${FOLD_WIDTH * FOLD_WIDTH}u; k < uploads[at + 1u]; k += ${FOLD_WIDTH * FOLD_WIDTH}u) {
  let bits = v[uploads[at] + k] & 0x7fffffffu;
  let x = bitcast<f32>(bits);
  all = vec4f(all.xy + vec2f(x * x, x), max(all.zw, vec2f(x, f32(bits >= ${INFINITY_BITS}))));
}
out[i] = all;`,
  ),
  fold: defineShader(
    { out: 'vec4f', parts: 'vec4f' },
    `var all = vec4f();
for (var k = 0u; k < g.count; k++) {
  let part = parts[i * g.count + k];
  all = vec4f(all.xy + part.xy, max(all.zw, part.zw));
}
out[i] = all;`,
  ),
  clip: defineShader(
    { v: 'vec4f', totals: 'vec4u' },
    `${DECLARE_NORM_OR_RETURN}\nif (norm > g.a) { v[i] = g.a / norm * v[i]; }`,
  ),
  addClipped: defineShader(
    { v: 'vec4f', w: 'vec4f', totals: 'vec4u' },
    `${DECLARE_NORM_OR_RETURN}\nv[i] = v[i] + g.a / max(norm, g.a) * w[i];`,
  ),
  normalize: defineShader(
    { v: 'f32', totals: 'vec4f', uploads: 'u32' },
    `${findTableRow('offset', 'size')}
if (i >= offset && i - offset < size && totals[row].x > 0.0) { v[i] = bitcast<f32>(uploads[g.values + row]) / sqrt(totals[row].x) * v[i]; }`,
  ),
  /**
   * out = factor (a p q + b q) for many matrices at once, with p [n, depth] and q [depth, m]. Each
   * has an offset and two strides.
   */
  products: defineShader(
    { out: 'f32', p: 'f32', q: 'f32', uploads: 'u32' },
    `${findTableRow('firstThread', 'n', 'm', 'depth', ...['out', 'p', 'q'].flatMap((matrix) => [`${matrix}At`, `${matrix}Row`, `${matrix}Column`]))}
let tiles = (m + ${TILE - 1}u) / ${TILE}u;
let rows = (i - firstThread) / tiles * ${TILE}u + vec4u(0, 1, 2, 3);
let columns = (i - firstThread) % tiles * ${TILE}u + vec4u(0, 1, 2, 3);
let ofP = pAt + min(rows, vec4u(n - 1u)) * pRow;
let ofQ = qAt + min(columns, vec4u(m - 1u)) * qColumn;
${repeatLines(TILE, (r) => `var sum${r} = vec4f();`)}
for (var k = 0u; k < depth; k++) {
  let right = ${buildTileVector((c) => `q[ofQ[${c}] + k * qRow]`)};
  ${repeatLines(TILE, (r) => `sum${r} += p[ofP[${r}] + k * pColumn] * right;`)}
}
let factor = bitcast<f32>(uploads[g.values + row]);
for (var c = 0u; c < min(${TILE}u, m - columns.x); c++) {
  ${repeatLines(TILE, (r) => `if (rows[${r}] < n) { out[outAt + rows[${r}] * outRow + columns[c] * outColumn] = factor * (g.a * sum${r}[c] + g.b * q[ofQ[c] + rows[${r}] * qRow]); }`)}
}`,
  ),

  /**
   * Radix selection. `found` has the threshold's known bits, the number of magnitudes above them,
   * and a count for each value of the next digit.
   */
  countDigits: defineShader(
    { found: 'atomic<u32>', v: 'u32' },
    `let known = atomicLoad(&found[0]) >> g.shift;
var counts = array<u32, ${DIGIT_VALUE_COUNT}>();
for (var k = i; k < g.count; k += g.threads) {
  let bits = v[(g.start + k * g.stride) % g.size];
  let digit = (${magnitudeKey('bits')} >> g.shift) ^ known;
  if (digit < ${DIGIT_VALUE_COUNT}u) { counts[digit]++; }
}
for (var digit = 0u; digit < ${DIGIT_VALUE_COUNT}u; digit++) { if (counts[digit] > 0u) { atomicAdd(&found[2u + digit], counts[digit]); } }`,
  ),
  chooseDigit: defineShader(
    { found: 'u32' },
    `var digit = ${DIGIT_VALUE_COUNT - 1}u;
for (; digit > 0u && found[1] + found[2u + digit] < g.rank; digit--) { found[1] += found[2u + digit]; }
found[0] |= digit << g.shift;
for (var k = 0u; k < ${DIGIT_VALUE_COUNT}u; k++) { found[2u + k] = 0u; }`,
  ),
  /**
   * Writes the number of entries that reach the threshold, followed by pairs of position and value
   * in the order in which threads finish.
   */
  reaching: defineShader(
    { out: 'atomic<u32>', v: 'u32', found: 'u32' },
    `if (${magnitudeKey('v[i]')} < max(found[0], 1u)) { return; }
let place = atomicAdd(&out[0], 1u);
if (place < g.count) { atomicStore(&out[1u + 2u * place], i); atomicStore(&out[2u + 2u * place], v[i]); }`,
  ),

  /**
   * Quantizes a group to `g.count` bits a value. Each header gets a whole word, and the codes
   * follow from word `g.start` on.
   */
  quantize: defineShader(
    { out: 'u32', v: 'u32' },
    `let first = i * ${CODE_GROUP_SIZE}u;
let end = min(first + ${CODE_GROUP_SIZE}u, g.size);
let size = f32(end - first);
var largest = 0u;
var sum = 0.0;
for (var k = first; k < end; k++) { largest = max(largest, v[k] & 0x7fffffffu); sum += abs(bitcast<f32>(v[k])); }
var levels = vec2f(sum / size);
var threshold = 0.0;
for (var iteration = 0u; g.count == 2u && iteration < ${LLOYD_ITERATIONS}u; iteration++) {
  threshold = (levels.x + levels.y) / 2.0;
  var upper = vec2f();
  for (var k = first; k < end; k++) {
    let x = abs(bitcast<f32>(v[k]));
    upper += select(vec2f(), vec2f(x, 1.0), x > threshold);
  }
  if (upper.y == 0.0 || upper.y == size) { break; }
  levels = vec2f(max(0.0, sum - upper.x) / (size - upper.y), upper.x / upper.y);
}
let halves = bitcast<vec2u>(levels) >> vec2u(16u);
out[i] = select(select(halves.x | (halves.y << 16u), largest, g.count > 2u), 0x7fc07fc0u, largest >= ${INFINITY_BITS});
let each = 32u / g.count;
for (var k = first; k < end; k += each) {
  var word = 0u;
  for (var j = 0u; j < min(each, end - k); j++) {
    let x = bitcast<f32>(v[k + j]);
    let rounded = i32(floor(x / max(bitcast<f32>(largest), 1e-37) * g.b + 0.5));
    let code = select(u32(x < 0.0) | (u32(abs(x) > threshold) << 1u), bitcast<u32>(rounded), g.count > 2u);
    word |= (code & ((1u << g.count) - 1u)) << (j * g.count);
  }
  out[g.start + k / each] = word;
}`,
  ),
  /** Adds the values of a message with `g.count` bits each, whose codes begin at bit `g.start`. */
  addCodes: defineShader(
    { v: 'f32', codes: 'u32' },
    `let at = g.start + i * g.count;
let code = bitcast<i32>(codes[at / 32u] << (32u - g.count - at % 32u)) >> (32u - g.count);
let level = select(i / ${CODE_GROUP_SIZE}u * 2u + u32(code < 0), i / ${CODE_GROUP_SIZE}u, g.count == 1u);
let header = codes[level / 2u];
let withSign = ((header >> (level % 2u * 16u)) << 16u) ^ (bitcast<u32>(code) << 31u);
v[i] = v[i] + g.a * select(bitcast<f32>(withSign), bitcast<f32>(header) * f32(code) / max(g.b, 1.0), g.count > 2u);`,
  ),

  byte: defineShader(
    { out: 'u32', v: 'vec4f', totals: 'vec4f' },
    'out[i] = select(0u, pack4x8snorm(v[i] / totals[0].z), totals[0].z > 0.0);',
  ),
  sign: defineShader(
    { out: 'u32', v: 'f32' },
    `var bits = 0u;
for (var k = 0u; k < min(32u, g.size - 32u * i); k++) { bits |= u32(v[32u * i + k] >= 0.0) << k; }
out[i] = bits;`,
  ),
}

export type VectorShader = keyof typeof vectorShaders
