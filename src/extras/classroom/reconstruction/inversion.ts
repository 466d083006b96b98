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
export interface InversionGuess {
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
const LEARNING_RATE = 0.1
/** weight of the total variation, a penalty that makes images smooth */
const TOTAL_VARIATION_WEIGHT = 4e-4
/** how far the weights are moved to estimate a derivative, relative to their length */
const FINITE_DIFFERENCE_STEP = 1e-3

function getLearningRate(step: number): number {
  if (step < 0.4 * INVERSION_STEPS) return LEARNING_RATE
  if (step < 0.7 * INVERSION_STEPS) return 0.3 * LEARNING_RATE
  return 0.1 * LEARNING_RATE
}

/**
 * Reconstructs the image from which a gradient was computed (Geiping et al. 2020, Inverting
 * gradients). It starts with noise x and changes it until its gradient g(x) has the direction of
 * the observed one. With D = 1 - cos(g(x), observed) and r = dD/dg,
 *
 *     dD/dx = d/dx <g(x), r> = [ dL/dx at theta + e r  -  dL/dx at theta - e r ] / 2 e
 *
 * so gradients of the loss L are sufficient.
 */
export async function* invertGradient(
  runner: ModelRunner,
  model: Model,
  theta: Vector,
  observed: Float32Array,
): AsyncGenerator<InversionGuess> {
  const { space, imageGradient } = runner
  if (!imageGradient)
    throw new TypeError('expected the engine simd, which alone knows the gradient of images')
  const labels = Uint8Array.of(inferLabel(model, observed))
  const weights = await theta.read()
  const shiftedTheta = space.zeros()
  const gradient = space.zeros()
  const x = Float32Array.from(
    { length: countImageBytes(model.imageShape) },
    createNormalSampler(randomStream(1, 'inversion'), 0.1),
  )
  const adam = new Adam(x.length)
  const observedNorm = norm(observed)
  try {
    for (let step = 1; step <= INVERSION_STEPS; step++) {
      const batch = { images: x, labels }
      await runner.gradient(theta, batch, gradient)
      const guessGradient = await gradient.read()
      const guessNorm = norm(guessGradient)
      const similarity = dot(guessGradient, observed) / (guessNorm * observedNorm)
      // `r` and `e` are those of the formula above: the direction dD/dg, and the step along it.
      const r = guessGradient.map(
        (value, k) => ((similarity * value) / guessNorm - observed[k] / observedNorm) / guessNorm,
      )
      const e = (FINITE_DIFFERENCE_STEP * norm(weights)) / norm(r)
      const computeShiftedImageGradient = (distance: number) => {
        shiftedTheta.write(weights.map((weight, k) => weight + distance * r[k]))
        return imageGradient(shiftedTheta, batch, gradient)
      }
      const [imageGradientAhead, imageGradientBehind] = [
        await computeShiftedImageGradient(e),
        await computeShiftedImageGradient(-e),
      ]
      const pixelGradient = imageGradientAhead.map(
        (value, i) => (value - imageGradientBehind[i]) / (2 * e),
      )
      addTotalVariationGradient(pixelGradient, x, model.imageShape)
      adam.step(x, pixelGradient, getLearningRate(step))
      yield { step, image: x.slice(), similarity }
    }
  } finally {
    shiftedTheta.dispose()
    gradient.dispose()
  }
}

/**
 * Finds the label from the last layer's biases: their gradient is p - 1 at the label, which is
 * negative, and p everywhere else (Zhao et al. 2020, iDLG).
 */
function inferLabel({ parameters }: Model, observed: Float32Array): number {
  const { offset, size } = parameters[parameters.length - 1]
  const biasGradients = observed.subarray(offset, offset + size)
  return biasGradients.indexOf(Math.min(...biasGradients))
}

/**
 * Adds the gradient of the total variation, which is the sum of |x_i - x_j| over all neighboring
 * pixels i and j.
 */
function addTotalVariationGradient(
  pixelGradient: Float32Array,
  x: Float32Array,
  [, width, channels]: ImageShape,
): void {
  const rowStride = width * channels
  const addPair = (i: number, j: number) => {
    const term = TOTAL_VARIATION_WEIGHT * Math.sign(x[j] - x[i])
    pixelGradient[i] -= term
    pixelGradient[j] += term
  }
  for (let i = 0; i < x.length; i++) {
    if (i % rowStride < rowStride - channels) addPair(i, i + channels)
    if (i + rowStride < x.length) addPair(i, i + rowStride)
  }
}

/** The optimizer of Kingma and Ba (2015). */
class Adam {
  private readonly mean: Float32Array
  private readonly meanSquare: Float32Array
  /** β₁ and β₂ to the power of the number of steps, for the bias correction */
  private beta1Power = 1
  private beta2Power = 1

  constructor(size: number) {
    this.mean = new Float32Array(size)
    this.meanSquare = new Float32Array(size)
  }

  step(x: Float32Array, pixelGradient: Float32Array, learningRate: number): void {
    this.beta1Power *= 0.9
    this.beta2Power *= 0.999
    const meanCorrection = 1 - this.beta1Power
    const squareCorrection = 1 - this.beta2Power
    for (let i = 0; i < x.length; i++) {
      // 0.1 and 0.001 are 1 - β₁ and 1 - β₂.
      this.mean[i] += 0.1 * (pixelGradient[i] - this.mean[i])
      this.meanSquare[i] += 0.001 * (pixelGradient[i] * pixelGradient[i] - this.meanSquare[i])
      x[i] -=
        (learningRate * this.mean[i]) /
        meanCorrection /
        (Math.sqrt(this.meanSquare[i] / squareCorrection) + 1e-10)
    }
  }
}

const norm = (a: Float32Array) => Math.sqrt(dot(a, a))

function dot(a: Float32Array, b: Float32Array): number {
  let sum = 0
  for (let k = 0; k < a.length; k++) sum += a[k] * b[k]
  return sum
}
