/*
 * Shows why gradients are not private: from the gradient of one image, this attack reconstructs the
 * image.
 */

import {
  countImageBytes,
  createNormalSampler,
  type ImageShape,
  type Model,
  type ModelRunner,
  randomStream,
  type Vector,
} from '../../../engine/index.ts'

/** The image that the attack has reconstructed so far. */
export interface Guess {
  /** step of the attack, up to INVERSION_STEPS */
  step: number
  /**
   * Its brightness and contrast are arbitrary, because normalization removes them from the
   * gradient.
   */
  image: Float32Array
  /** cosine between its gradient and the observed one; 1: the same direction */
  similarity: number
}

export const INVERSION_STEPS = 250
const RATE = 0.1
/** weight of the total variation, a penalty that makes images smooth */
const SMOOTHNESS = 4e-4
/** how far the weights are moved to estimate a derivative, relative to their length */
const MOVE = 1e-3

/**
 * Reconstructs the image from which a gradient was computed (Geiping et al. 2020, Inverting
 * gradients). It starts with noise x and changes it until its gradient g(x) has the direction of
 * the observed one. With D = 1 - cos(g(x), seen) and r = dD/dg,
 *
 *     dD/dx = d/dx <g(x), r> = [ dL/dx at theta + e r  -  dL/dx at theta - e r ] / 2 e
 *
 * so gradients of the loss L are sufficient.
 */
export async function* invertGradient(
  runner: ModelRunner,
  model: Model,
  at: Vector,
  seen: Float32Array,
): AsyncGenerator<Guess> {
  const { space, imageGradient } = runner
  if (!imageGradient)
    throw new TypeError('expected the engine simd, which alone knows the gradient of images')
  const labels = Uint8Array.of(labelFrom(model, seen))
  const weights = await at.read()
  const moved = space.zeros()
  const gradient = space.zeros()
  const x = Float32Array.from(
    { length: countImageBytes(model.imageShape) },
    createNormalSampler(randomStream(1, 'inversion'), 0.1),
  )
  const adam = new Adam(x.length)
  const seenLength = lengthOf(seen)
  try {
    for (let step = 1; step <= INVERSION_STEPS; step++) {
      const batch = { images: x, labels }
      await runner.gradient(at, batch, gradient)
      const own = await gradient.read()
      const ownLength = lengthOf(own)
      const similarity = dot(own, seen) / (ownLength * seenLength)
      const r = own.map(
        (value, k) => ((similarity * value) / ownLength - seen[k] / seenLength) / ownLength,
      )
      const e = (MOVE * lengthOf(weights)) / lengthOf(r)
      const imageGradientAt = (distance: number) => {
        moved.write(weights.map((weight, k) => weight + distance * r[k]))
        return imageGradient(moved, batch, gradient)
      }
      const [ahead, behind] = [await imageGradientAt(e), await imageGradientAt(-e)]
      const slope = ahead.map((value, i) => (value - behind[i]) / (2 * e))
      addVariation(slope, x, model.imageShape)
      adam.descend(
        x,
        slope,
        step < 0.4 * INVERSION_STEPS
          ? RATE
          : step < 0.7 * INVERSION_STEPS
            ? 0.3 * RATE
            : 0.1 * RATE,
      )
      yield { step, image: x.slice(), similarity }
    }
  } finally {
    moved.dispose()
    gradient.dispose()
  }
}

/**
 * Finds the label from the last layer's biases: their gradient is p - 1 at the label, which is
 * negative, and p everywhere else (Zhao et al. 2020, iDLG).
 */
function labelFrom({ parameters }: Model, seen: Float32Array): number {
  const { offset, size } = parameters[parameters.length - 1]
  const slopes = seen.subarray(offset, offset + size)
  return slopes.indexOf(Math.min(...slopes))
}

/**
 * Adds the gradient of the total variation: slope += SMOOTHNESS d/dx sum |x_i - x_j| over all
 * neighbors i and j.
 */
function addVariation(slope: Float32Array, x: Float32Array, [, width, channels]: ImageShape): void {
  const row = width * channels
  const between = (i: number, j: number) => {
    const pull = SMOOTHNESS * Math.sign(x[j] - x[i])
    slope[i] -= pull
    slope[j] += pull
  }
  for (let i = 0; i < x.length; i++) {
    if (i % row < row - channels) between(i, i + channels)
    if (i + row < x.length) between(i, i + row)
  }
}

/** The optimizer of Kingma and Ba (2015). */
class Adam {
  private readonly mean: Float32Array
  private readonly square: Float32Array
  /** weight that the zeros at the start still have in `mean` and `square` */
  private missing = [1, 1]

  constructor(size: number) {
    this.mean = new Float32Array(size)
    this.square = new Float32Array(size)
  }

  descend(x: Float32Array, slope: Float32Array, rate: number): void {
    this.missing = [0.9 * this.missing[0], 0.999 * this.missing[1]]
    const [a, b] = this.missing.map((missing) => 1 - missing)
    for (let i = 0; i < x.length; i++) {
      this.mean[i] += 0.1 * (slope[i] - this.mean[i])
      this.square[i] += 0.001 * (slope[i] * slope[i] - this.square[i])
      x[i] -= (rate * this.mean[i]) / a / (Math.sqrt(this.square[i] / b) + 1e-10)
    }
  }
}

const lengthOf = (a: Float32Array) => Math.sqrt(dot(a, a))

function dot(a: Float32Array, b: Float32Array): number {
  let sum = 0
  for (let k = 0; k < a.length; k++) sum += a[k] * b[k]
  return sum
}
