// Group and batch normalization of x [batch, positions, channels]. A group consists of neighboring channels at all positions of one image,
// which share a mean and a variance. For batch normalization, the whole batch is one image, and each channel is a group. Statistics are
// [batch, groups, 2]: mean and 1 / sqrt(variance + epsilon). With `isEvoNorm`, hardswish(x) takes the place of x - mean (EvoNorm).
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. An optional
// array is absent if its address is 0. A loop marked `@widen` is unrolled for 256-bit SIMD by
// setup/widen-kernels.mjs.

import { addTo, keepFirstLanes, storeLanes, sumLanes } from './lanes'
import { reluGradient } from './pointwise'

/** Positions are summed in blocks, so that rounding errors do not grow with their number. */
const BLOCK: i32 = 128

/** Constants are read from memory, since engines would build SIMD literals anew at every use. */
const constants: usize = memory.data<f32>([0, 1, 0.5, 1.0 / 6, 1.0 / 3, 3, -3])

/** Returns the number of floats of scratch for each of the functions below. */
export function normScratch(channels: i32): i32 {
  return 6 * <i32>(channelVectorBytes(channels) >> 2)
}

/** Computes the mean and 1 / sqrt(variance + epsilon) of each group of each image. */
export function normStatistics(
  x: usize,
  statistics: usize,
  batch: i32,
  positions: i32,
  channels: i32,
  groups: i32,
  epsilon: f32,
  scratch: usize,
): void {
  const groupChannels = channels / groups
  const count = <f32>(positions * groupChannels)
  const means = scratch + channelVectorBytes(channels)
  const imageBytes = (<usize>(positions * channels)) << 2
  for (let n = 0; n < batch; n++) {
    sumChannels(x, 0, scratch, positions, channels)
    for (let g = 0; g < groups; g++) {
      const mean = sumValues(scratch + ((<usize>(g * groupChannels)) << 2), groupChannels) / count
      store<f32>(statistics + ((<usize>g) << 3), mean)
      fill(means + ((<usize>(g * groupChannels)) << 2), f32x4.splat(mean), groupChannels)
    }
    sumChannels(x, means, scratch, positions, channels)
    for (let g = 0; g < groups; g++) {
      const variance = sumValues(scratch + ((<usize>(g * groupChannels)) << 2), groupChannels) / count
      store<f32>(statistics + ((<usize>g) << 3), 1 / Mathf.sqrt(variance + epsilon), 4)
    }
    x += imageBytes
    statistics += (<usize>groups) << 3
  }
}

/** Computes y = [relu] (scale (x - mean) / sqrt(variance + epsilon) + bias [+ residual]). */
export function normApply(
  x: usize,
  statistics: usize,
  scale: usize,
  bias: usize,
  residual: usize,
  relu: bool,
  isEvoNorm: bool,
  y: usize,
  batch: i32,
  positions: i32,
  channels: i32,
  groups: i32,
  scratch: usize,
): void {
  const means = scratch
  const factors = means + channelVectorBytes(channels)
  const zero = v128.load32_splat(constants)
  const one = v128.load32_splat(constants + 4)
  const half = v128.load32_splat(constants + 8)
  const sixth = v128.load32_splat(constants + 12)
  for (let n = 0; n < batch; n++) {
    broadcastStatistics(statistics, scale, means, factors, channels, groups)
    for (let p = 0; p < positions; p++) {
      // @widen
      for (let c = 0; c < channels; c += 4) {
        const at = (<usize>c) << 2
        let value = v128.load(x + at)
        if (isEvoNorm) {
          const gate = f32x4.add(f32x4.mul(value, sixth), half)
          value = f32x4.mul(value, f32x4.pmin(one, f32x4.pmax(zero, gate)))
        } else {
          value = f32x4.sub(value, v128.load(means + at))
        }
        value = f32x4.add(f32x4.mul(value, v128.load(factors + at)), v128.load(bias + at))
        if (residual) value = f32x4.add(value, v128.load(residual + at))
        if (relu) value = f32x4.pmax(zero, value)
        storeLanes(y + at, value, channels - c)
      }
      const row = (<usize>channels) << 2
      x += row
      y += row
      if (residual) residual += row
    }
    statistics += (<usize>groups) << 3
  }
}

/**
 * Computes dx and the gradients of scale and bias. dz is the gradient before the ReLU: with `relu`,
 * this writes dz = dy where y > 0, and otherwise dz must be dy. `isFrozen` says that the statistics
 * are constants.
 */
export function normGradient(
  x: usize,
  y: usize,
  dy: usize,
  statistics: usize,
  scale: usize,
  relu: bool,
  isEvoNorm: bool,
  dz: usize,
  dx: usize,
  scaleGradient: usize,
  biasGradient: usize,
  batch: i32,
  positions: i32,
  channels: i32,
  groups: i32,
  scratch: usize,
  isFrozen: bool,
): void {
  const vectorBytes = channelVectorBytes(channels)
  const means = scratch
  const inverses = means + vectorBytes
  const sums = inverses + vectorBytes
  const products = sums + vectorBytes
  const bases = products + vectorBytes
  const slopes = bases + vectorBytes
  const groupChannels = channels / groups
  const count = <f32>(positions * groupChannels)
  const imageBytes = (<usize>(positions * channels)) << 2
  memory.fill(scaleGradient, 0, (<usize>channels) << 2)
  memory.fill(biasGradient, 0, (<usize>channels) << 2)
  for (let n = 0; n < batch; n++) {
    broadcastStatistics(statistics, 0, means, inverses, channels, groups)
    sumGradients(x, y, dy, relu, isEvoNorm, dz, means, inverses, sums, products, positions, channels)
    addTo(biasGradient, sums, channels)
    addTo(scaleGradient, products, channels)
    // The two means below come from how the statistics depend on x, which frozen ones do not.
    if (isFrozen) {
      memory.fill(sums, 0, vectorBytes)
      memory.fill(products, 0, vectorBytes)
    }
    // dx = inverse (scale dz - base - (x - mean) slope), with base = mean(scale dz) and slope =
    // inverse mean(scale dz xhat).
    // Here, inverse = 1 / sqrt(variance + epsilon) and xhat = (x - mean) inverse.
    for (let g = 0; g < groups; g++) {
      const first = (<usize>(g * groupChannels)) << 2
      const inverse = load<f32>(statistics + ((<usize>g) << 3), 4)
      fill(bases + first, f32x4.splat(dot(scale + first, sums + first, groupChannels) / count), groupChannels)
      fill(slopes + first, f32x4.splat((inverse * dot(scale + first, products + first, groupChannels)) / count), groupChannels)
    }
    inputGradient(x, dz, isEvoNorm, scale, means, inverses, bases, slopes, dx, positions, channels)
    x += imageBytes
    y += imageBytes
    dy += imageBytes
    dz += imageBytes
    dx += imageBytes
    statistics += (<usize>groups) << 3
  }
}

/** Computes statistics [channels, 2] from running mean and variance. */
export function runningStatistics(mean: usize, variance: usize, statistics: usize, channels: i32, epsilon: f32): void {
  for (let c = 0; c < channels; c++) {
    const at = (<usize>c) << 2
    store<f32>(statistics + 2 * at, load<f32>(mean + at))
    store<f32>(statistics + 2 * at, 1 / Mathf.sqrt(load<f32>(variance + at) + epsilon), 4)
  }
}

/**
 * Moves the running mean and variance towards those of the batch by `momentum`. The batch's
 * variance is made unbiased, where `count` is the number of values of a channel.
 */
export function moveRunning(statistics: usize, mean: usize, variance: usize, channels: i32, count: i32, epsilon: f32, momentum: f32): void {
  const unbiased = <f32>count / <f32>(count - 1)
  for (let c = 0; c < channels; c++) {
    const at = (<usize>c) << 2
    const inverse = load<f32>(statistics + 2 * at, 4)
    const batchVariance: f32 = (<f32>1 / (inverse * inverse) - epsilon) * unbiased
    store<f32>(mean + at, (1 - momentum) * load<f32>(mean + at) + momentum * load<f32>(statistics + 2 * at))
    store<f32>(variance + at, (1 - momentum) * load<f32>(variance + at) + momentum * batchVariance)
  }
}

/**
 * Returns the number of bytes for one float per channel. There is room for a whole vector of four after any group, because the loops below write
 * beyond its end, where the next group then overwrites it.
 */
function channelVectorBytes(channels: i32): usize {
  return (<usize>((channels + 11) & ~7)) << 2
}

/** Computes dx of one image, from what `normGradient` has prepared for each channel. */
function inputGradient(
  x: usize,
  dz: usize,
  isEvoNorm: bool,
  scale: usize,
  means: usize,
  inverses: usize,
  bases: usize,
  slopes: usize,
  dx: usize,
  positions: i32,
  channels: i32,
): void {
  const one = v128.load32_splat(constants + 4)
  const half = v128.load32_splat(constants + 8)
  const third = v128.load32_splat(constants + 16)
  const three = v128.load32_splat(constants + 20)
  const minusThree = v128.load32_splat(constants + 24)
  const row = (<usize>channels) << 2
  const end = <usize>positions * row
  for (let p: usize = 0; p < end; p += row) {
    // @widen
    for (let c = 0; c < channels; c += 4) {
      const k = (<usize>c) << 2
      const at = p + k
      const value = v128.load(x + at)
      let directTerm = f32x4.mul(v128.load(scale + k), v128.load(dz + at))
      if (isEvoNorm) {
        // The derivative of hardswish is 0 below -3, 1 above 3, and x / 3 + 1/2 in between.
        const gate = f32x4.add(f32x4.mul(value, third), half)
        directTerm = f32x4.mul(directTerm, v128.and(v128.bitselect(gate, one, f32x4.le(value, three)), f32x4.le(minusThree, value)))
      } else {
        directTerm = f32x4.sub(directTerm, v128.load(bases + k))
      }
      const correctedTerm = f32x4.sub(directTerm, f32x4.mul(f32x4.sub(value, v128.load(means + k)), v128.load(slopes + k)))
      const result = f32x4.mul(v128.load(inverses + k), correctedTerm)
      storeLanes(dx + at, result, channels - c)
    }
  }
}

function fill(to: usize, value: v128, count: i32): void {
  for (let c = 0; c < count; c += 4) v128.store(to + ((<usize>c) << 2), value)
}

function multiplyBy(values: usize, factor: f32, to: usize, count: i32): void {
  const factors = f32x4.splat(factor)
  for (let c = 0; c < count; c += 4) {
    const at = (<usize>c) << 2
    v128.store(to + at, f32x4.mul(factors, v128.load(values + at)))
  }
}

function sumValues(values: usize, count: i32): f32 {
  let sum = f32x4.splat(0)
  for (let c = 0; c < count; c += 4) sum = f32x4.add(sum, keepFirstLanes(v128.load(values + ((<usize>c) << 2)), count - c))
  return sumLanes(sum)
}

function dot(a: usize, b: usize, count: i32): f32 {
  let sum = f32x4.splat(0)
  for (let c = 0; c < count; c += 4) {
    const at = (<usize>c) << 2
    sum = f32x4.add(sum, keepFirstLanes(f32x4.mul(v128.load(a + at), v128.load(b + at)), count - c))
  }
  return sumLanes(sum)
}

/** Copies each group's mean and 1 / sqrt(variance + epsilon) [times scale] to all of its channels. */
function broadcastStatistics(statistics: usize, scale: usize, means: usize, factors: usize, channels: i32, groups: i32): void {
  const groupChannels = channels / groups
  for (let g = 0; g < groups; g++) {
    const first = (<usize>(g * groupChannels)) << 2
    const inverse = load<f32>(statistics + ((<usize>g) << 3), 4)
    fill(means + first, v128.load32_splat(statistics + ((<usize>g) << 3)), groupChannels)
    if (scale) multiplyBy(scale + first, inverse, factors + first, groupChannels)
    else fill(factors + first, f32x4.splat(inverse), groupChannels)
  }
}

/** Computes sums [channels] of x [positions, channels], or of (x - mean)^2 if there are means [channels]. */
function sumChannels(x: usize, means: usize, sums: usize, positions: i32, channels: i32): void {
  const row = (<usize>channels) << 2
  fill(sums, f32x4.splat(0), channels)
  for (let first = 0; first < positions; first += BLOCK) {
    const blockLength = min(BLOCK, positions - first)
    // @widen
    for (let c = 0; c < channels; c += 4) {
      const at = (<usize>c) << 2
      let p = x + <usize>first * row + at
      let even = f32x4.splat(0)
      let odd = f32x4.splat(0)
      let i = 0
      if (means) {
        const mean = v128.load(means + at)
        for (; i + 2 <= blockLength; i += 2) {
          const a = f32x4.sub(v128.load(p), mean)
          const b = f32x4.sub(v128.load(p + row), mean)
          even = f32x4.add(even, f32x4.mul(a, a))
          odd = f32x4.add(odd, f32x4.mul(b, b))
          p += 2 * row
        }
        if (i < blockLength) {
          const a = f32x4.sub(v128.load(p), mean)
          even = f32x4.add(even, f32x4.mul(a, a))
        }
      } else {
        for (; i + 2 <= blockLength; i += 2) {
          even = f32x4.add(even, v128.load(p))
          odd = f32x4.add(odd, v128.load(p + row))
          p += 2 * row
        }
        if (i < blockLength) {
          even = f32x4.add(even, v128.load(p))
        }
      }
      const total = f32x4.add(v128.load(sums + at), f32x4.add(even, odd))
      v128.store(sums + at, total)
    }
  }
}

/** Computes dz, and for each channel the sums of dz and of dz (x - mean) inverse. */
function sumGradients(
  x: usize,
  y: usize,
  dy: usize,
  relu: bool,
  isEvoNorm: bool,
  dz: usize,
  means: usize,
  inverses: usize,
  sums: usize,
  products: usize,
  positions: i32,
  channels: i32,
): void {
  const row = (<usize>channels) << 2
  const zero = v128.load32_splat(constants)
  const one = v128.load32_splat(constants + 4)
  const half = v128.load32_splat(constants + 8)
  const sixth = v128.load32_splat(constants + 12)
  fill(sums, zero, channels)
  fill(products, zero, channels)
  for (let first = 0; first < positions; first += BLOCK) {
    const blockLength = min(BLOCK, positions - first)
    const start = <usize>first * row
    const end = start + <usize>blockLength * row
    if (relu) reluGradient(y + start, dy + start, dz + start, blockLength * channels)
    // @widen
    for (let c = 0; c < channels; c += 4) {
      const k = (<usize>c) << 2
      const mean = v128.load(means + k)
      let sum = f32x4.splat(0)
      let product = f32x4.splat(0)
      for (let at = start + k; at < end; at += row) {
        const d = v128.load(dz + at)
        let value = v128.load(x + at)
        if (isEvoNorm) {
          const gate = f32x4.add(f32x4.mul(value, sixth), half)
          value = f32x4.mul(value, f32x4.pmin(one, f32x4.pmax(zero, gate)))
        } else {
          value = f32x4.sub(value, mean)
        }
        sum = f32x4.add(sum, d)
        product = f32x4.add(product, f32x4.mul(d, value))
      }
      sum = f32x4.add(v128.load(sums + k), sum)
      product = f32x4.add(v128.load(products + k), product)
      v128.store(sums + k, sum)
      v128.store(products + k, product)
    }
  }
  for (let k: usize = 0; k < row; k += 16) v128.store(products + k, f32x4.mul(v128.load(products + k), v128.load(inverses + k)))
}
