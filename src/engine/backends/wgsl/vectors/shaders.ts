/*
 * The shaders for the operations of base/device.ts. shader.ts explains the names in their bodies.
 */

import { CODE_GROUP_SIZE } from '../../../base/codes.ts'
import { MIN_REMAINING_NORM } from '../../../base/device.ts'
import { createOperations, type Formula, type OperationName } from '../../../base/formula.ts'
import { MAX_RANK } from '../../../base/low-rank.ts'
import { SKETCH_SIZE } from '../../../base/sketch.ts'
import { LLOYD_ITERATIONS } from '../../../compression/quantizer.ts'
import { repeatLines } from '../kernel.ts'
import { defineShader, LANES, type VectorShader } from './shader.ts'

/** Metal's fast math assumes that no float is NaN or infinite, so only the bits can tell. */
const INFINITY_BITS = '0x7f800000u'
const MAGNITUDE_BITS = '0x7fffffffu'
const GROUP = `${CODE_GROUP_SIZE}u`

const COUNT_HEADER_WORDS = `fn countHeaderWords(size: u32, bits: u32) -> u32 {
  let groups = (size + ${GROUP} - 1u) / ${GROUP};
  return select(groups, (groups + 1u) / 2u, bits == 1u);
}`

/** Each term has four more words in the row: its span, its bits or 0 for floats, and its factor. */
const add = defineShader({
  name: 'add',
  parameters: { out: 'span', size: 'u32', keep: 'f32', termCount: 'u32' },
  declarations: `${COUNT_HEADER_WORDS}
fn decode(codes: vec2u, i: u32, size: u32, bits: u32) -> f32 {
  let perWord = 32u / bits;
  let packed = word(codes, countHeaderWords(size, bits) + i / perWord);
  let code = bitcast<i32>(packed << (32u - bits - i % perWord * bits)) >> (32u - bits);
  if (bits > 2u) { return value(codes, i / ${GROUP}) * f32(code) / f32((1u << (bits - 1u)) - 1u); }
  let level = select(i / ${GROUP} * 2u + u32(code < 0), i / ${GROUP}, bits == 1u);
  return bitcast<f32>(((word(codes, level / 2u) >> (level % 2u * 16u)) << 16u) ^ (bitcast<u32>(code) << 31u));
}`,
  body: `for (var i = first; i < size; i += threads) {
  var sum = 0.0;
  if (keep != 0.0) { sum = keep * value(out, i); }
  for (var at = rest; at < rest + 4u * termCount; at += 4u) {
    let source = vec2u(table[at], table[at + 1u]);
    let bits = table[at + 2u];
    let factor = bitcast<f32>(table[at + 3u]);
    if (bits == 0u) { sum += factor * value(source, i); } else { sum += factor * decode(source, i, size, bits); }
  }
  store(out, i, sum);
}`,
})

/** `entries` has all positions, and then all values. */
const scatter = defineShader({
  name: 'scatter',
  parameters: { out: 'span', entries: 'span', count: 'u32', keep: 'u32', factor: 'f32' },
  body: `for (var i = first; i < count; i += threads) {
  let at = word(entries, i);
  store(out, at, select(0.0, value(out, at), keep == 1u) + select(0.0, factor * value(entries, count + i), factor != 0.0));
}`,
})

const expressions: Record<OperationName, (a: string, b: string) => string> = {
  add: (a, b) => `(${a} + ${b})`,
  sub: (a, b) => `(${a} - ${b})`,
  mul: (a, b) => `(${a} * ${b})`,
  div: (a, b) => `(${a} / ${b})`,
  min: (a, b) => `min(${a}, ${b})`,
  max: (a, b) => `max(${a}, ${b})`,
  above: (a, b) => `f32(${a} > ${b})`,
  ifFinite: (a, b) =>
    `select(0.0, ${b}, (bitcast<u32>(${a}) & ${MAGNITUDE_BITS}) < ${INFINITY_BITS})`,
  sqrt: (a) => `sqrt(${a})`,
}

/** How an input of a formula is given: as a number, as a span of size 1, or value by value. */
export type InputKind = 'number' | 'single' | 'values'

export function defineFormulaShader(formula: Formula, kinds: readonly InputKind[]): VectorShader {
  const toCode = (x: string | number) => (typeof x === 'number' ? `f32(${x})` : x)
  const operations = createOperations<string>(
    (name) => (a, b) => expressions[name](toCode(a), toCode(b)),
  )
  const inputs = kinds.map((kind, k) =>
    kind === 'number' ? `input${k}` : `value(input${k}, ${kind === 'single' ? '0u' : 'i'})`,
  )
  const inputTypes = kinds.map((kind, k) => [`input${k}`, kind === 'number' ? 'f32' : 'span'])
  return defineShader({
    name: 'assign',
    parameters: { out: 'span', size: 'u32', ...Object.fromEntries(inputTypes) },
    body: `for (var i = first; i < size; i += threads) { store(out, i, ${formula(operations, ...inputs)}); }`,
  })
}

/** Joins the `own` values of a workgroup's lanes in a tree, and leaves the result in `lanes[0]`. */
const joinLanes = (join: (a: string, b: string) => string) => `lanes[lane] = own;
for (var half = ${LANES / 2}u; half > 0u; half /= 2u) {
  workgroupBarrier();
  if (lane < half) { lanes[lane] = ${join('lanes[lane]', 'lanes[lane + half]')}; }
}`

/** This many values are loaded before any is used, so that the loads overlap. */
const LOADS = 8
export const reductionCodes = { norm: 0, 'sum of magnitudes': 1, 'largest magnitude': 2 }

/**
 * Each workgroup reduces one part of the source. Magnitudes are compared as integers, which keeps
 * their order and makes NaN the largest. A tiny sum of squares lacks those that have underflowed, so
 * it counts as zero.
 */
const reduce = defineShader({
  name: 'reduce',
  parameters: { out: 'span', source: 'span', size: 'u32', partSize: 'u32', reduction: 'u32' },
  declarations: `var<workgroup> lanes: array<u32, ${LANES}>;
fn join(a: u32, b: u32, reduction: u32) -> u32 {
  return select(bitcast<u32>(bitcast<f32>(a) + bitcast<f32>(b)), max(a, b), reduction == 2u);
}
fn toTerm(x: f32, reduction: u32) -> u32 {
  return bitcast<u32>(select(x, x * x, reduction == 0u)) & ${MAGNITUDE_BITS};
}`,
  body: `if (group > 0u && group * partSize >= size) { return; }
let end = min(size, (group + 1u) * partSize);
var own = 0u;
for (var i = group * partSize + lane; i < end; i += ${LOADS * LANES}u) {
  ${repeatLines(LOADS, (k) => `let x${k} = select(0.0, value(source, i + ${k * LANES}u), i + ${k * LANES}u < end);`)}
  ${repeatLines(LOADS, (k) => `own = join(own, toTerm(x${k}, reduction), reduction);`)}
}
${joinLanes((a, b) => `join(${a}, ${b}, reduction)`)}
if (lane > 0u) { return; }
let isRoot = reduction == 0u && (lanes[0] & ${MAGNITUDE_BITS}) < ${INFINITY_BITS};
let sum = bitcast<f32>(lanes[0]);
storeWord(out, group, select(lanes[0], bitcast<u32>(select(0.0, sqrt(sum), sum > 1e-30)), isRoot));`,
})

export const SKETCH_WORKGROUPS = SKETCH_SIZE / 4

/** Each workgroup adds up four neighboring buckets, to which each row of the source gives four values. */
const sketch = defineShader({
  name: 'sketch',
  parameters: { out: 'span', source: 'span', size: 'u32', seed: 'u32' },
  declarations: `var<workgroup> lanes: array<vec4f, ${LANES}>;
fn mixBits(bits: u32) -> u32 {
  var h = (bits ^ (bits >> 16u)) * 0x85ebca6bu;
  h = (h ^ (h >> 13u)) * 0xc2b2ae35u;
  return h ^ (h >> 16u);
}`,
  body: `var own = vec4f();
for (var line = lane; line * ${SKETCH_SIZE}u < size; line += ${LANES}u) {
  let rowHash = mixBits(seed + line);
  let quad = line * ${SKETCH_WORKGROUPS}u + (group - rowHash) % ${SKETCH_WORKGROUPS}u;
  let at = 4u * quad + vec4u(0, 1, 2, 3);
  let four = vec4f(value(source, at.x), value(source, at.y), value(source, at.z), value(source, at.w));
  let isNegative = (vec4u(mixBits(rowHash + quad)) & vec4u(1, 2, 4, 8)) != vec4u();
  own += select(vec4f(), select(four, -four, isNegative), at < vec4u(size));
}
${joinLanes((a, b) => `${a} + ${b}`)}
if (lane == 0u) { ${repeatLines(4, (k) => `store(out, 4u * group + ${k}u, lanes[0][${k}]);`)} }`,
})

/** The words of a product in the table `products`. A matrix has an offset and two strides. */
const productFields = [
  ...['firstTile', 'rows', 'columns', 'depth', 'factor'],
  ...['out', 'a', 'b'].flatMap((matrix) => [`${matrix}At`, `${matrix}Row`, `${matrix}Column`]),
]

/** A thread computes `tile` x `tile` results, and loads `unrolled` terms of their sums at a time. */
function defineProductShader(tile: 2 | 4, unrolled: number) {
  const gather = (element: (k: number) => string) =>
    `vec${tile}f(${Array.from({ length: tile }, (_, k) => element(k))})`
  const addTerms = (count: number) => `
    ${repeatLines(count, (t) => `let left${t} = ${gather((r) => `value(a, ofA[${r}] + (k + ${t}u) * aColumn)`)};`)}
    ${repeatLines(count, (t) => `let right${t} = ${gather((c) => `value(b, ofB[${c}] + (k + ${t}u) * bRow)`)};`)}
    ${repeatLines(count, (t) => repeatLines(tile, (r) => `sums${r} += left${t}[${r}] * right${t};`))}`
  const storeResult = (r: number, c: number) => `if (y[${r}] < rows && x[${c}] < columns) {
    let at = outAt + y[${r}] * outRow + x[${c}] * outColumn;
    store(out, at, scale * bitcast<f32>(factor) * sums${r}[${c}] + select(0.0, addendFactor * value(addend, at), addendFactor != 0.0));
  }`
  const shader = defineShader({
    name: 'multiply',
    parameters: {
      ...{ out: 'span', a: 'span', b: 'span', addend: 'span', products: 'span' },
      ...{ productCount: 'u32', tileCount: 'u32', scale: 'f32', addendFactor: 'f32' },
    },
    body: `for (var i = first; i < tileCount; i += threads) {
  var product = 0u;
  for (var end = productCount; end - product > 1u;) {
    let middle = (product + end) / 2u;
    if (word(products, middle * ${productFields.length}u) <= i) { product = middle; } else { end = middle; }
  }
  ${repeatLines(productFields.length, (k) => `let ${productFields[k]} = word(products, product * ${productFields.length}u + ${k}u);`)}
  let tilesInRow = (columns + ${tile - 1}u) / ${tile}u;
  let places = vec${tile}u(${[...Array(tile).keys()]});
  let y = (i - firstTile) / tilesInRow * ${tile}u + places;
  let x = (i - firstTile) % tilesInRow * ${tile}u + places;
  let ofA = aAt + min(y, vec${tile}u(rows - 1u)) * aRow;
  let ofB = bAt + min(x, vec${tile}u(columns - 1u)) * bColumn;
  ${repeatLines(tile, (r) => `var sums${r} = vec${tile}f();`)}
  var k = 0u;
  for (; k + ${unrolled}u <= depth; k += ${unrolled}u) { ${addTerms(unrolled)} }
  for (; k < depth; k++) { ${addTerms(1)} }
  ${repeatLines(tile, (r) => repeatLines(tile, (c) => storeResult(r, c)))}
}`,
  })
  return { ...shader, tile }
}

/**
 * Each workgroup has one matrix, whose offset, rows and columns are three more words in the row. For
 * each row in turn, the lanes find its overlaps with the later rows, and then subtract them.
 */
const orthonormalize = defineShader({
  name: 'orthonormalize',
  parameters: { out: 'span', matrixCount: 'u32' },
  declarations: `var<workgroup> overlaps: array<f32, ${MAX_RANK}>;
var<workgroup> squaresBefore: array<f32, ${MAX_RANK}>;
fn multiplyRows(matrix: vec2u, a: u32, b: u32, columns: u32) -> f32 {
  var sum = 0.0;
  for (var c = 0u; c < columns; c += ${LOADS}u) {
    ${repeatLines(LOADS, (k) => `sum += select(0.0, value(matrix, a * columns + c + ${k}u) * value(matrix, b * columns + c + ${k}u), c + ${k}u < columns);`)}
  }
  return sum;
}`,
  body: `if (group >= matrixCount) { return; }
let matrix = out + vec2u(0u, table[rest + 3u * group]);
let rows = table[rest + 3u * group + 1u];
let columns = table[rest + 3u * group + 2u];
if (lane < rows) { squaresBefore[lane] = multiplyRows(matrix, lane, lane, columns); }
for (var k = 0u; k < rows; k++) {
  if (lane >= k && lane < rows) { overlaps[lane] = multiplyRows(matrix, lane, k, columns); }
  workgroupBarrier();
  storageBarrier();
  let isIndependent = overlaps[k] > max(${MIN_REMAINING_NORM * MIN_REMAINING_NORM} * squaresBefore[k], 1e-36);
  let factor = select(0.0, inverseSqrt(overlaps[k]), isIndependent);
  for (var c = lane; c < columns; c += ${LANES}u) {
    let x = factor * value(matrix, k * columns + c);
    store(matrix, k * columns + c, x);
    for (var j = k + 1u; j < rows; j++) { store(matrix, j * columns + c, value(matrix, j * columns + c) - factor * overlaps[j] * x); }
  }
  workgroupBarrier();
  storageBarrier();
}`,
})

/** A thread writes one word of headers, which with 1 bit has two groups, and their codes. */
const encode = defineShader({
  name: 'encode',
  parameters: {
    out: 'span',
    source: 'span',
    scale: 'span',
    hasScale: 'u32',
    size: 'u32',
    bits: 'u32',
  },
  declarations: `${COUNT_HEADER_WORDS}
fn encodeGroup(codes: vec2u, source: vec2u, start: u32, end: u32, bits: u32, minScale: u32) -> u32 {
  let count = f32(end - start);
  var largest = minScale;
  var sum = 0.0;
  for (var k = start; k < end; k++) { largest = max(largest, word(source, k) & ${MAGNITUDE_BITS}); sum += abs(value(source, k)); }
  var levels = vec2f(sum / count);
  var threshold = 0.0;
  for (var iteration = 0u; bits == 2u && iteration < ${LLOYD_ITERATIONS}u; iteration++) {
    threshold = (levels.x + levels.y) / 2.0;
    var upper = vec2f();
    for (var k = start; k < end; k++) {
      let x = abs(value(source, k));
      upper += select(vec2f(), vec2f(x, 1.0), x > threshold);
    }
    if (upper.y == 0.0 || upper.y == count) { break; }
    levels = vec2f(max(0.0, sum - upper.x) / (count - upper.y), upper.x / upper.y);
  }
  let perWord = 32u / bits;
  for (var k = start; k < end; k += perWord) {
    var packed = 0u;
    for (var j = 0u; j < min(perWord, end - k); j++) {
      let x = value(source, k + j);
      let rounded = i32(floor(x / max(bitcast<f32>(largest), 1e-37) * f32((1u << (bits - 1u)) - 1u) + 0.5));
      let code = select(u32(x < 0.0) | (u32(abs(x) > threshold) << 1u), bitcast<u32>(select(rounded, 0, largest >= ${INFINITY_BITS})), bits > 2u);
      packed |= (code & ((1u << bits) - 1u)) << (j * bits);
    }
    storeWord(codes, k / perWord, packed);
  }
  let halves = bitcast<vec2u>(levels) >> vec2u(16u);
  return select(select(halves.x | (halves.y << 16u), largest, bits > 2u), 0x7fc07fc0u, largest >= ${INFINITY_BITS});
}`,
  body: `let headerWords = countHeaderWords(size, bits);
let groupsPerWord = select(1u, 2u, bits == 1u);
let minScale = select(0u, word(scale, 0u), hasScale == 1u);
for (var i = first; i < headerWords; i += threads) {
  var headers = 0u;
  for (var half = 0u; half < groupsPerWord; half++) {
    let start = (i * groupsPerWord + half) * ${GROUP};
    if (start >= size) { break; }
    let header = encodeGroup(out + vec2u(0u, headerWords), source, start, min(start + ${GROUP}, size), bits, minScale);
    headers |= select(header, header & 0xffffu, bits == 1u) << (16u * half);
  }
  storeWord(out, i, headers);
}`,
})

/** Radix selection finds the bits of a threshold in this many digits. */
export const DIGIT_COUNT = 8
const DIGIT_BITS = 32 / DIGIT_COUNT
export const DIGIT_VALUES = 2 ** DIGIT_BITS

/**
 * `counts` has a histogram for each digit, of the magnitudes that agree with the threshold in all
 * digits before it. The bits of magnitudes are ordered as these are, and NaN counts as zero.
 */
const RADIX_SELECTION = `fn toKey(bits: u32) -> u32 { return select(bits & ${MAGNITUDE_BITS}, 0u, (bits & ${MAGNITUDE_BITS}) > ${INFINITY_BITS}); }
fn findDigits(counts: vec2u, digitCount: u32, rank: u32) -> u32 {
  var digits = 0u;
  var above = 0u;
  for (var place = 0u; place < digitCount; place++) {
    var digit = ${DIGIT_VALUES - 1}u;
    for (; digit > 0u; digit--) {
      let count = word(counts, place * ${DIGIT_VALUES}u + digit);
      if (above + count >= rank) { break; }
      above += count;
    }
    digits = digits * ${DIGIT_VALUES}u + digit;
  }
  return digits;
}`

const countDigits = defineShader({
  name: 'countDigits',
  parameters: {
    ...{ counts: 'span', source: 'span', size: 'u32', place: 'u32', rank: 'u32' },
    ...{ start: 'u32', stride: 'u32', sampleSize: 'u32' },
  },
  isAtomic: true,
  declarations: RADIX_SELECTION,
  body: `let known = findDigits(counts, place, rank) * ${DIGIT_VALUES}u;
var own = array<u32, ${DIGIT_VALUES}>();
for (var k = first; k < sampleSize; k += threads) {
  let digit = (toKey(word(source, (start + k * stride) % size)) >> (32u - ${DIGIT_BITS}u * (place + 1u))) ^ known;
  if (digit < ${DIGIT_VALUES}u) { own[digit]++; }
}
for (var digit = 0u; digit < ${DIGIT_VALUES}u; digit++) {
  if (own[digit] > 0u) { _ = increase(counts, place * ${DIGIT_VALUES}u + digit, own[digit]); }
}`,
})

/** Writes pairs of value and position in the order in which threads finish, and then their number. */
const collectLargest = defineShader({
  name: 'collectLargest',
  parameters: {
    out: 'span',
    source: 'span',
    counts: 'span',
    size: 'u32',
    rank: 'u32',
    maxCount: 'u32',
  },
  isAtomic: true,
  declarations: RADIX_SELECTION,
  body: `let threshold = max(findDigits(counts, ${DIGIT_COUNT}u, rank), 1u);
for (var i = first; i < size; i += threads) {
  let bits = word(source, i);
  if (toKey(bits) < threshold) { continue; }
  let pair = increase(out, 2u * maxCount, 1u);
  if (pair < maxCount) { storeWord(out, 2u * pair, bits); storeWord(out, 2u * pair + 1u, i); }
}`,
})

/** With this many results, large tiles still give a GPU enough threads. */
export const MIN_RESULTS_FOR_LARGE_TILES = 300_000

export const vectorShaders = {
  add,
  scatter,
  reduce,
  sketch,
  /** Small products need many threads, and large ones few loads for each multiplication. */
  multiplySmall: defineProductShader(2, 8),
  multiplyLarge: defineProductShader(4, 2),
  orthonormalize,
  encode,
  countDigits,
  collectLargest,
}
