// Multi-head attention of x [batch, tokens, 3 width], which contains q, k and v, each with its heads side by side. The scores of one head of one
// image are a matrix in scratch, whose rows are padded to whole panels.

import { exponentials } from './exp'
import { BLOCK as MAX_SUMMED, multiplyPanels, usesIntegers } from './int16-matmul'
import { packColumns, packRows } from './int16-pack'
import { lanesBelow, largestOfLanes, multiplyAdd, storeLanes, sumOfLanes } from './lanes'
import { multiply, multiplyTransposed, pack, packedSize, packTransposed } from './matmul'

/** a larger size than any score has */
const FAR: f32 = 1e30

// Which tokens a token cannot attend to (`AttentionMask`); 0: none of them.
const SELF = 1
const LATER = 2
/**
 * If tokens cannot attend to later ones, weights are 0 behind the diagonal. The products then go through the matrix in blocks of this many rows
 * or columns, and skip the blocks that are 0.
 */
const BLOCK = 16

function rowOf(tokens: i32): i32 {
  return (tokens + 15) & ~15
}

/** Returns the number of floats of scratch for each of the two functions below. */
export function attentionScratch(tokens: i32, size: i32): i32 {
  return 3 * tokens * rowOf(tokens) + max(packedSize(size, tokens), packedSize(tokens, size))
}

/**
 * Computes y [batch, tokens, width] = softmax(temperature q k') v, and logSums [batch, heads, tokens].
 * @param temperatures [heads], or 0 for 1 / sqrt(size of a head)
 */
export function attention(
  x: usize,
  temperatures: usize,
  mask: i32,
  y: usize,
  logSums: usize,
  batch: i32,
  tokens: i32,
  width: i32,
  heads: i32,
  scratch: usize,
): void {
  const size = width / heads
  const row = rowOf(tokens)
  const weights = scratch
  const sums = weights + ((<usize>(tokens * row)) << 2)
  const packed = scratch + ((<usize>(3 * tokens * row)) << 2)
  for (let n = 0; n < batch; n++)
    for (let head = 0; head < heads; head++) {
      const q = x + ((<usize>(n * tokens * 3 * width + head * size)) << 2)
      const v = q + ((<usize>width) << 3)
      scores(q, 3 * width, q + ((<usize>width) << 2), 3 * width, tokens, size, mask, packed, weights)
      softmax(weights, temperatureOf(temperatures, head, size), mask, tokens, sums, logSums)
      const to = y + ((<usize>(n * tokens * width + head * size)) << 2)
      sumKeys(weights, v, 3 * width, to, width, tokens, size, mask, packed)
      divide(to, sums, tokens, size, width)
      logSums += (<usize>tokens) << 2
    }
}

/** Computes dx [batch, tokens, 3 width], and the gradient [heads] of the temperatures unless they are 0. */
export function attentionGradient(
  x: usize,
  temperatures: usize,
  mask: i32,
  logSums: usize,
  dy: usize,
  dx: usize,
  temperatureGradient: usize,
  batch: i32,
  tokens: i32,
  width: i32,
  heads: i32,
  scratch: usize,
): void {
  const size = width / heads
  const row = rowOf(tokens)
  const matrix = (<usize>(tokens * row)) << 2
  const given = scratch
  const weights = given + matrix
  const gradients = weights + matrix
  const packed = gradients + matrix
  const third = (<usize>width) << 2
  if (temperatures) memory.fill(temperatureGradient, 0, (<usize>heads) << 2)
  for (let n = 0; n < batch; n++)
    for (let head = 0; head < heads; head++) {
      const place = (<usize>(n * tokens * 3 * width + head * size)) << 2
      const q = x + place
      const dq = dx + place
      const from = dy + ((<usize>(n * tokens * width + head * size)) << 2)
      const temperature = temperatureOf(temperatures, head, size)
      scores(q, 3 * width, q + third, 3 * width, tokens, size, mask, packed, given)
      weigh(given, weights, temperature, mask, tokens, logSums)
      // dv = weights' dy
      sumQueries(weights, from, width, dq + 2 * third, 3 * width, tokens, size, mask, packed)
      // dy v' is the gradient of the weights. Passing it back through the softmax gives the gradient of the scores.
      scores(from, width, q + 2 * third, 3 * width, tokens, size, mask, packed, gradients)
      const sum = softmaxGradient(given, weights, gradients, temperature, mask, tokens)
      if (temperatures) {
        const at = temperatureGradient + ((<usize>head) << 2)
        store<f32>(at, load<f32>(at) + sum)
      }
      // dq = dscores k, dk = dscores' q
      sumKeys(gradients, q + third, 3 * width, dq, 3 * width, tokens, size, mask, packed)
      sumQueries(gradients, q, 3 * width, dq + third, 3 * width, tokens, size, mask, packed)
      logSums += (<usize>tokens) << 2
    }
}

function temperatureOf(temperatures: usize, head: i32, size: i32): f32 {
  return temperatures ? load<f32>(temperatures + ((<usize>head) << 2)) : 1 / Mathf.sqrt(<f32>size)
}

/** Returns how many tokens are computed at once. */
function blockOf(tokens: i32, mask: i32): i32 {
  return mask === LATER ? BLOCK : tokens
}

/** Whether the products use integers. Not with a causal mask: through a common scale, later tokens would affect earlier ones. */
function isQuantized(tokens: i32, size: i32, mask: i32): bool {
  return usesIntegers && mask !== LATER && size % 16 === 0 && tokens >= 32 && max(tokens, size) <= MAX_SUMMED
}

/** Computes to [tokens, row] = q k'. Rows of q are `ldq` floats apart, and those of k `ldk`. */
function scores(q: usize, ldq: i32, k: usize, ldk: i32, tokens: i32, size: i32, mask: i32, packed: usize, to: usize): void {
  const row = rowOf(tokens)
  if (isQuantized(tokens, size, mask)) {
    packRows(k, ldk, tokens, size, packed)
    multiplyPanels(q, ldq, false, packed, to, row, tokens, size, row)
    return
  }
  packTransposed(k, ldk, size, tokens, packed)
  const block = blockOf(tokens, mask)
  for (let i = 0; i < tokens; i += block) {
    const seen = min(row, i + rowOf(block))
    multiply(q + ((<usize>(i * ldq)) << 2), ldq, packed, to + ((<usize>(i * row)) << 2), row, min(block, tokens - i), size, seen)
  }
}

/** Computes to [tokens, size] = weights v, with weights [tokens, row]. */
function sumKeys(weights: usize, v: usize, ldv: i32, to: usize, ldTo: i32, tokens: i32, size: i32, mask: i32, packed: usize): void {
  const row = rowOf(tokens)
  if (isQuantized(tokens, size, mask)) {
    packColumns(v, ldv, tokens, size, packed)
    multiplyPanels(weights, row, false, packed, to, ldTo, tokens, tokens, size)
    return
  }
  pack(v, ldv, tokens, size, packed)
  const block = blockOf(tokens, mask)
  for (let i = 0; i < tokens; i += block) {
    const from = weights + ((<usize>(i * row)) << 2)
    const seen = min(tokens, i + block)
    for (let j = 0; j < size; j += 16) {
      const panel = packed + ((<usize>(j * tokens)) << 2)
      multiply(from, row, panel, to + ((<usize>(i * ldTo + j)) << 2), ldTo, min(block, tokens - i), seen, min(16, size - j))
    }
  }
}

/** Computes to [tokens, size] = weights' q, with weights [tokens, row]. */
function sumQueries(weights: usize, q: usize, ldq: i32, to: usize, ldTo: i32, tokens: i32, size: i32, mask: i32, packed: usize): void {
  const row = rowOf(tokens)
  if (isQuantized(tokens, size, mask)) {
    packColumns(q, ldq, tokens, size, packed)
    multiplyPanels(weights, row, true, packed, to, ldTo, tokens, tokens, size)
    return
  }
  const block = blockOf(tokens, mask)
  for (let i = 0; i < tokens; i += block) {
    const from = weights + ((<usize>(i * row + i)) << 2)
    const into = to + ((<usize>(i * ldTo)) << 2)
    multiplyTransposed(from, row, q + ((<usize>(i * ldq)) << 2), ldq, into, ldTo, min(block, tokens - i), tokens - i, size, false)
  }
}

/** Computes the unnormalized weights of token i from its scores, and returns their sum. Weights are 0 up to the end of the block. */
function weightsOf(scores: usize, weights: usize, temperature: f32, shift: f32, i: i32, tokens: i32, mask: i32): f32 {
  if (mask !== LATER) return exponentials(scores, weights, temperature, shift, tokens)
  const written = (i + 4) & ~3
  memory.fill(weights + ((<usize>written) << 2), 0, (<usize>(rowOf(i + 1) - written)) << 2)
  return exponentials(scores, weights, temperature, shift, i + 1)
}

/** Replaces scores by weights that must still be divided by their sums [tokens]. */
function softmax(matrix: usize, temperature: f32, mask: i32, tokens: i32, sums: usize, logSums: usize): void {
  const factor = f32x4.splat(temperature)
  const row = (<usize>rowOf(tokens)) << 2
  for (let i = 0; i < tokens; i++) {
    const scores = matrix + <usize>i * row
    const own = scores + ((<usize>i) << 2)
    // The score must be far below all others, also if the temperature is negative. It cannot be infinite, because the temperature can be zero.
    if (mask === SELF) store<f32>(own, temperature < 0 ? FAR : -FAR)
    let largests = f32x4.splat(-Infinity)
    const seen = mask === LATER ? i + 1 : tokens
    for (let j = 0; j < seen; j += 4) {
      const score = f32x4.mul(factor, v128.load(scores + ((<usize>j) << 2)))
      largests = f32x4.pmax(largests, seen - j >= 4 ? score : v128.bitselect(score, largests, lanesBelow(seen - j)))
    }
    store<f32>(logSums + ((<usize>i) << 2), largestOfLanes(largests))
  }
  // This is a separate loop, because in the first one each row would have to wait for its largest score.
  for (let i = 0; i < tokens; i++) {
    const at = (<usize>i) << 2
    const largest = load<f32>(logSums + at)
    let sum = weightsOf(matrix, matrix, temperature, -largest, i, tokens, mask)
    if (mask === SELF) {
      sum -= load<f32>(matrix + at)
      store<f32>(matrix + at, 0)
    }
    store<f32>(sums + at, sum)
    store<f32>(logSums + at, largest + Mathf.log(sum))
    matrix += row
  }
}

/** Divides rows of `size` floats by their sums. Rows are `apart` floats from each other. */
function divide(y: usize, sums: usize, rows: i32, size: i32, apart: i32): void {
  for (let i = 0; i < rows; i++) {
    const inverse = f32x4.splat(<f32>1 / load<f32>(sums + ((<usize>i) << 2)))
    for (let c = 0; c < size; c += 4) {
      const at = y + ((<usize>c) << 2)
      storeLanes(at, f32x4.mul(v128.load(at), inverse), size - c)
    }
    y += (<usize>apart) << 2
  }
}

/** Computes weights from scores and the logarithms of their sums. */
function weigh(given: usize, weights: usize, temperature: f32, mask: i32, tokens: i32, logSums: usize): void {
  const row = (<usize>rowOf(tokens)) << 2
  for (let i = 0; i < tokens; i++) {
    const at = (<usize>i) << 2
    weightsOf(given, weights, temperature, -load<f32>(logSums + at), i, tokens, mask)
    if (mask === SELF) store<f32>(weights + at, 0)
    given += row
    weights += row
  }
}

/** Replaces the gradients of the weights by those of q k', and returns the gradient of the temperature. Weights behind the last token are 0. */
function softmaxGradient(given: usize, weights: usize, gradients: usize, temperature: f32, mask: i32, tokens: i32): f32 {
  const factor = f32x4.splat(temperature)
  const row = (<usize>rowOf(tokens)) << 2
  let ofTemperature = f32x4.splat(0)
  for (let i = 0; i < tokens; i++) {
    // The weights add up to 1 except for rounding errors, which would have a large effect on the gradient of the temperature.
    let totals = f32x4.splat(0)
    let sums = f32x4.splat(0)
    const seen = mask === LATER ? rowOf(i + 1) : tokens
    for (let j = 0; j < seen; j += 4) {
      const at = (<usize>j) << 2
      const weight = v128.load(weights + at)
      totals = f32x4.add(totals, weight)
      sums = multiplyAdd(weight, v128.load(gradients + at), sums)
    }
    const sum = f32x4.splat(sumOfLanes(sums) / sumOfLanes(totals))
    // Each row is summed separately, so that rounding errors do not grow with the number of rows.
    let ofRow = f32x4.splat(0)
    for (let j = 0; j < seen; j += 4) {
      const at = (<usize>j) << 2
      const change = f32x4.mul(v128.load(weights + at), f32x4.sub(v128.load(gradients + at), sum))
      ofRow = multiplyAdd(change, v128.load(given + at), ofRow)
      v128.store(gradients + at, f32x4.mul(change, factor))
    }
    ofTemperature = f32x4.add(ofTemperature, ofRow)
    given += row
    weights += row
    gradients += row
  }
  return sumOfLanes(ofTemperature)
}
