// Multi-head attention of x [batch, tokens, 3 width], which contains q, k and v, each with its heads side by side. The scores of one head of one
// image are a matrix in scratch, whose rows are padded to whole panels.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. An optional
// array is absent if its address is 0.

import { exponentiateAndSum } from './exp'
import { BLOCK as MAX_SUMMED, multiplyPanels, usesIntegers } from './int16-matmul'
import { packColumns, packRows } from './int16-pack'
import { maskFirstLanes, maxLanes, multiplyAdd, storeLanes, sumLanes } from './lanes'
import { multiply, multiplyTransposed, pack, packedSize, packTransposed } from './matmul'

/** A magnitude beyond that of any score. */
const MASKED_SCORE: f32 = 1e30

// The values of `mask` (`AttentionMask`): a token cannot attend to itself, or to later tokens. With
// 0, it attends to all.
const MASK_SELF = 1
const MASK_CAUSAL = 2
/**
 * With a causal mask, weights are 0 above the diagonal. The products then go through the matrix in
 * blocks of this many rows or columns, and skip the blocks that are 0.
 */
const BLOCK = 16

/** Rounds up to whole panels of 16 columns (matmul.ts). */
function padToPanels(tokens: i32): i32 {
  return (tokens + 15) & ~15
}

/** Returns the number of floats of scratch for each of the two functions below. */
export function attentionScratch(tokens: i32, headSize: i32): i32 {
  return 3 * tokens * padToPanels(tokens) + max(packedSize(headSize, tokens), packedSize(tokens, headSize))
}

/**
 * Computes y [batch, tokens, width] = softmax(temperature q k') v, and logSums [batch, heads,
 * tokens], the log-sum-exp of each query's scores.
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
  const headSize = width / heads
  const row = padToPanels(tokens)
  const weights = scratch
  const sums = weights + ((<usize>(tokens * row)) << 2)
  const packed = scratch + ((<usize>(3 * tokens * row)) << 2)
  for (let n = 0; n < batch; n++)
    for (let head = 0; head < heads; head++) {
      const q = x + ((<usize>(n * tokens * 3 * width + head * headSize)) << 2)
      const v = q + ((<usize>width) << 3)
      computeScores(q, 3 * width, q + ((<usize>width) << 2), 3 * width, tokens, headSize, mask, packed, weights)
      softmax(weights, readTemperature(temperatures, head, headSize), mask, tokens, sums, logSums)
      const to = y + ((<usize>(n * tokens * width + head * headSize)) << 2)
      sumOverKeys(weights, v, 3 * width, to, width, tokens, headSize, mask, packed)
      divideRows(to, sums, tokens, headSize, width)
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
  const headSize = width / heads
  const row = padToPanels(tokens)
  const matrix = (<usize>(tokens * row)) << 2
  const rawScores = scratch
  const weights = rawScores + matrix
  const gradients = weights + matrix
  const packed = gradients + matrix
  const sectionBytes = (<usize>width) << 2
  if (temperatures) memory.fill(temperatureGradient, 0, (<usize>heads) << 2)
  for (let n = 0; n < batch; n++)
    for (let head = 0; head < heads; head++) {
      const headOffset = (<usize>(n * tokens * 3 * width + head * headSize)) << 2
      const q = x + headOffset
      const dq = dx + headOffset
      const from = dy + ((<usize>(n * tokens * width + head * headSize)) << 2)
      const temperature = readTemperature(temperatures, head, headSize)
      computeScores(q, 3 * width, q + sectionBytes, 3 * width, tokens, headSize, mask, packed, rawScores)
      recomputeWeights(rawScores, weights, temperature, mask, tokens, logSums)
      // dv = weights' dy
      sumOverQueries(weights, from, width, dq + 2 * sectionBytes, 3 * width, tokens, headSize, mask, packed)
      // dy v' is the gradient of the weights. Passing it back through the softmax gives the gradient of the scores.
      computeScores(from, width, q + 2 * sectionBytes, 3 * width, tokens, headSize, mask, packed, gradients)
      const sum = softmaxGradient(rawScores, weights, gradients, temperature, mask, tokens)
      if (temperatures) {
        const at = temperatureGradient + ((<usize>head) << 2)
        store<f32>(at, load<f32>(at) + sum)
      }
      // dq = dscores k, dk = dscores' q
      sumOverKeys(gradients, q + sectionBytes, 3 * width, dq, 3 * width, tokens, headSize, mask, packed)
      sumOverQueries(gradients, q, 3 * width, dq + sectionBytes, 3 * width, tokens, headSize, mask, packed)
      logSums += (<usize>tokens) << 2
    }
}

function readTemperature(temperatures: usize, head: i32, headSize: i32): f32 {
  return temperatures ? load<f32>(temperatures + ((<usize>head) << 2)) : 1 / Mathf.sqrt(<f32>headSize)
}

/** Returns how many tokens are computed at once. */
function tokensPerBlock(tokens: i32, mask: i32): i32 {
  return mask === MASK_CAUSAL ? BLOCK : tokens
}

/** Whether the products use integers. Not with a causal mask: through a common scale, later tokens would affect earlier ones. */
function isQuantized(tokens: i32, headSize: i32, mask: i32): bool {
  return usesIntegers && mask !== MASK_CAUSAL && headSize % 16 === 0 && tokens >= 32 && max(tokens, headSize) <= MAX_SUMMED
}

/**
 * Computes to [tokens, row] = q k', where `row` is the number of tokens padded to whole panels.
 * Rows of q are `ldq` floats apart, and those of k `ldk`. `packed` is scratch for the packed right
 * factor.
 */
function computeScores(q: usize, ldq: i32, k: usize, ldk: i32, tokens: i32, headSize: i32, mask: i32, packed: usize, to: usize): void {
  const row = padToPanels(tokens)
  if (isQuantized(tokens, headSize, mask)) {
    packRows(k, ldk, tokens, headSize, packed)
    multiplyPanels(q, ldq, false, packed, to, row, tokens, headSize, row)
    return
  }
  packTransposed(k, ldk, headSize, tokens, packed)
  const block = tokensPerBlock(tokens, mask)
  for (let i = 0; i < tokens; i += block) {
    const visibleTokens = min(row, i + padToPanels(block))
    multiply(
      q + ((<usize>(i * ldq)) << 2),
      ldq,
      packed,
      to + ((<usize>(i * row)) << 2),
      row,
      min(block, tokens - i),
      headSize,
      visibleTokens,
    )
  }
}

/** Computes to [tokens, headSize] = weights v, with weights [tokens, row]. */
function sumOverKeys(weights: usize, v: usize, ldv: i32, to: usize, ldTo: i32, tokens: i32, headSize: i32, mask: i32, packed: usize): void {
  const row = padToPanels(tokens)
  if (isQuantized(tokens, headSize, mask)) {
    packColumns(v, ldv, tokens, headSize, packed)
    multiplyPanels(weights, row, false, packed, to, ldTo, tokens, tokens, headSize)
    return
  }
  pack(v, ldv, tokens, headSize, packed)
  const block = tokensPerBlock(tokens, mask)
  for (let i = 0; i < tokens; i += block) {
    const from = weights + ((<usize>(i * row)) << 2)
    const visibleTokens = min(tokens, i + block)
    for (let j = 0; j < headSize; j += 16) {
      const panel = packed + ((<usize>(j * tokens)) << 2)
      multiply(from, row, panel, to + ((<usize>(i * ldTo + j)) << 2), ldTo, min(block, tokens - i), visibleTokens, min(16, headSize - j))
    }
  }
}

/** Computes to [tokens, headSize] = weights' q, with weights [tokens, row]. */
function sumOverQueries(
  weights: usize,
  q: usize,
  ldq: i32,
  to: usize,
  ldTo: i32,
  tokens: i32,
  headSize: i32,
  mask: i32,
  packed: usize,
): void {
  const row = padToPanels(tokens)
  if (isQuantized(tokens, headSize, mask)) {
    packColumns(q, ldq, tokens, headSize, packed)
    multiplyPanels(weights, row, true, packed, to, ldTo, tokens, tokens, headSize)
    return
  }
  const block = tokensPerBlock(tokens, mask)
  for (let i = 0; i < tokens; i += block) {
    const from = weights + ((<usize>(i * row + i)) << 2)
    const target = to + ((<usize>(i * ldTo)) << 2)
    multiplyTransposed(from, row, q + ((<usize>(i * ldq)) << 2), ldq, target, ldTo, min(block, tokens - i), tokens - i, headSize, false)
  }
}

/**
 * Computes the unnormalized weights exp(temperature score + shift) of token i, and returns their
 * sum. With a causal mask, the weights of later tokens are set to 0 up to the end of the block.
 */
function computeRowWeights(scores: usize, weights: usize, temperature: f32, shift: f32, i: i32, tokens: i32, mask: i32): f32 {
  if (mask !== MASK_CAUSAL) return exponentiateAndSum(scores, weights, temperature, shift, tokens)
  const writtenCount = (i + 4) & ~3
  memory.fill(weights + ((<usize>writtenCount) << 2), 0, (<usize>(padToPanels(i + 1) - writtenCount)) << 2)
  return exponentiateAndSum(scores, weights, temperature, shift, i + 1)
}

/** Replaces scores by weights that must still be divided by their sums [tokens]. */
function softmax(matrix: usize, temperature: f32, mask: i32, tokens: i32, sums: usize, logSums: usize): void {
  const factor = f32x4.splat(temperature)
  const row = (<usize>padToPanels(tokens)) << 2
  for (let i = 0; i < tokens; i++) {
    const scores = matrix + <usize>i * row
    const ownScore = scores + ((<usize>i) << 2)
    // The score must be far below all others, also if the temperature is negative. It cannot be infinite, because the temperature can be zero.
    if (mask === MASK_SELF) store<f32>(ownScore, temperature < 0 ? MASKED_SCORE : -MASKED_SCORE)
    let maxima = f32x4.splat(-Infinity)
    const visibleTokens = mask === MASK_CAUSAL ? i + 1 : tokens
    for (let j = 0; j < visibleTokens; j += 4) {
      const score = f32x4.mul(factor, v128.load(scores + ((<usize>j) << 2)))
      maxima = f32x4.pmax(maxima, visibleTokens - j >= 4 ? score : v128.bitselect(score, maxima, maskFirstLanes(visibleTokens - j)))
    }
    store<f32>(logSums + ((<usize>i) << 2), maxLanes(maxima))
  }
  // This is a separate loop, because in the first one each row would have to wait for its largest score.
  for (let i = 0; i < tokens; i++) {
    const at = (<usize>i) << 2
    const largest = load<f32>(logSums + at)
    let sum = computeRowWeights(matrix, matrix, temperature, -largest, i, tokens, mask)
    if (mask === MASK_SELF) {
      sum -= load<f32>(matrix + at)
      store<f32>(matrix + at, 0)
    }
    store<f32>(sums + at, sum)
    store<f32>(logSums + at, largest + Mathf.log(sum))
    matrix += row
  }
}

/** Divides rows of `headSize` floats by their sums. Rows are `rowStride` floats from each other. */
function divideRows(y: usize, sums: usize, rows: i32, headSize: i32, rowStride: i32): void {
  for (let i = 0; i < rows; i++) {
    const inverse = f32x4.splat(<f32>1 / load<f32>(sums + ((<usize>i) << 2)))
    for (let c = 0; c < headSize; c += 4) {
      const at = y + ((<usize>c) << 2)
      storeLanes(at, f32x4.mul(v128.load(at), inverse), headSize - c)
    }
    y += (<usize>rowStride) << 2
  }
}

/** Computes weights from scores and the logarithms of their sums. */
function recomputeWeights(rawScores: usize, weights: usize, temperature: f32, mask: i32, tokens: i32, logSums: usize): void {
  const row = (<usize>padToPanels(tokens)) << 2
  for (let i = 0; i < tokens; i++) {
    const at = (<usize>i) << 2
    computeRowWeights(rawScores, weights, temperature, -load<f32>(logSums + at), i, tokens, mask)
    if (mask === MASK_SELF) store<f32>(weights + at, 0)
    rawScores += row
    weights += row
  }
}

/** Replaces the gradients of the weights by those of q k', and returns the gradient of the temperature. Weights behind the last token are 0. */
function softmaxGradient(rawScores: usize, weights: usize, gradients: usize, temperature: f32, mask: i32, tokens: i32): f32 {
  const factor = f32x4.splat(temperature)
  const row = (<usize>padToPanels(tokens)) << 2
  let temperatureSums = f32x4.splat(0)
  for (let i = 0; i < tokens; i++) {
    // The weights add up to 1 except for rounding errors, which would have a large effect on the gradient of the temperature.
    let totals = f32x4.splat(0)
    let sums = f32x4.splat(0)
    const visibleTokens = mask === MASK_CAUSAL ? padToPanels(i + 1) : tokens
    for (let j = 0; j < visibleTokens; j += 4) {
      const at = (<usize>j) << 2
      const weight = v128.load(weights + at)
      totals = f32x4.add(totals, weight)
      sums = multiplyAdd(weight, v128.load(gradients + at), sums)
    }
    const sum = f32x4.splat(sumLanes(sums) / sumLanes(totals))
    // Each row is summed separately, so that rounding errors do not grow with the number of rows.
    let rowSums = f32x4.splat(0)
    for (let j = 0; j < visibleTokens; j += 4) {
      const at = (<usize>j) << 2
      const change = f32x4.mul(v128.load(weights + at), f32x4.sub(v128.load(gradients + at), sum))
      rowSums = multiplyAdd(change, v128.load(rawScores + at), rowSums)
      v128.store(gradients + at, f32x4.mul(change, factor))
    }
    temperatureSums = f32x4.add(temperatureSums, rowSums)
    rawScores += row
    weights += row
    gradients += row
  }
  return sumLanes(temperatureSums)
}
