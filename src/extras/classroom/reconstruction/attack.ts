/*
 * Sets up a gradient inversion attack: computes the gradient of one image, applies a protection,
 * and attacks what others could observe.
 */

import {
  type Batch,
  buildModel,
  buildNormalizationTable,
  chooseBackend,
  computeNoisyGradient,
  countImageBytes,
  initialParameters,
  type ModelRunner,
  openBackend,
  secretStream,
  shapes10,
  type Vector,
  yieldToMessages,
} from '../../../engine/index.ts'
import { createMemoryNetwork, Exchange } from '../../../p2p/index.ts'
import { type InversionGuess, invertGradient } from './inversion.ts'

export type Protection = 'none' | 'secure-aggregation' | 'dp'

/** The number of workers whose gradients secure aggregation adds up. Each has a different image. */
export const SECURE_AGGREGATION_WORKERS = 8
/** The clipping norm and the noise multiplier, as the lab's form has them by default. */
const DP_SGD_SETTINGS = { dpClipNorm: 10, noiseMultiplier: 1 }

const INITIAL_WEIGHTS_SEED = 42

/** The attacker's current guess, as the bytes of an image. */
export interface ShownGuess extends Pick<InversionGuess, 'step' | 'similarity'> {
  bytes: Uint8Array
}

export const loadTestImage = async (index: number): Promise<Uint8Array> =>
  (await shapes10.testImages(index + 1)).subarray(
    index * countImageBytes(shapes10.manifest.imageShape),
  )

/**
 * Yields the attacker's successive guesses. The victim has computed the gradient of one image, with
 * the small CNN at its initial weights.
 */
export async function* runInversionAttack(
  imageIndex: number,
  protection: Protection,
): AsyncGenerator<ShownGuess> {
  const model = buildModel('cnn', shapes10.manifest)
  const backend = await openBackend(await chooseBackend('simd'))
  const runner = backend.runner(model)
  const weights = runner.space.zeros()
  weights.write(initialParameters(model, INITIAL_WEIGHTS_SEED))
  try {
    const observedGradient = await computeObservedGradient(runner, weights, imageIndex, protection)
    for await (const { step, similarity, image: guess } of invertGradient(
      runner,
      model,
      weights,
      observedGradient,
    )) {
      yield { step, similarity, bytes: toDisplayBytes(guess) }
      await yieldToMessages()
    }
  } finally {
    weights.dispose()
    runner.dispose()
  }
}

/**
 * Returns what others can observe: the gradient itself, the mean of all workers' gradients, or a
 * clipped gradient with noise.
 */
async function computeObservedGradient(
  runner: ModelRunner,
  weights: Vector,
  imageIndex: number,
  protection: Protection,
): Promise<Float32Array> {
  const gradient = runner.space.zeros()
  const computeGradient = async (index: number) => {
    await runner.gradient(weights, await loadSingleImageBatch(index), gradient)
    return gradient.read()
  }
  try {
    switch (protection) {
      case 'none':
        return await computeGradient(imageIndex)
      case 'dp': {
        const { dpClipNorm, noiseMultiplier } = DP_SGD_SETTINGS
        await computeNoisyGradient(
          runner,
          weights,
          await loadSingleImageBatch(imageIndex),
          gradient,
          {
            clip: dpClipNorm,
            expectedSize: 1,
            deviation: dpClipNorm * noiseMultiplier,
            random: secretStream(),
          },
        )
        return await gradient.read()
      }
      case 'secure-aggregation': {
        const gradients: Float32Array[] = []
        for (let worker = 0; worker < SECURE_AGGREGATION_WORKERS; worker++)
          gradients.push(await computeGradient(imageIndex + worker))
        return await secureAverage(gradients)
      }
      default:
        protection satisfies never
        throw new Error('unreachable')
    }
  } finally {
    gradient.dispose()
  }
}

/**
 * Averages the gradients as in a run, through exchanges between workers, but over a network in
 * memory.
 */
async function secureAverage(gradients: Float32Array[]): Promise<Float32Array> {
  const members = gradients.map((_, rank) => `worker-${rank}`)
  const network = createMemoryNetwork(members)
  const exchanges = members.map(
    (memberId) =>
      new Exchange({
        run: 'reconstruction',
        self: memberId,
        roster: { number: 1, members },
        transport: network.transport(memberId),
        secureAggregation: true,
        mixing: () => [],
        createRosterChangedError: (roster) => new Error(`view ${roster}`),
      }),
  )
  await Promise.all(
    exchanges.map((exchange, rank) =>
      exchange.average([{ kind: 'gradient', values: gradients[rank] }]),
    ),
  )
  // `average` works in place, so every worker's array now holds the mean.
  return gradients[0]
}

async function loadSingleImageBatch(index: number): Promise<Batch> {
  const bytes = await loadTestImage(index)
  const labels = await shapes10.testLabels()
  return {
    /** A crop of three zeros leaves the image as it is. */
    images: { bytes, crops: new Int8Array(3), table: buildNormalizationTable(shapes10.manifest) },
    labels: labels.subarray(index, index + 1),
  }
}

/**
 * The attack cannot recover brightness and contrast, so the image is scaled to typical ones: a mean
 * of 128 and a standard deviation of 50.
 */
function toDisplayBytes(guess: Float32Array): Uint8Array {
  const mean = guess.reduce((sum, value) => sum + value, 0) / guess.length
  const deviation = Math.sqrt(
    guess.reduce((sum, value) => sum + (value - mean) * (value - mean), 0) / guess.length,
  )
  return Uint8Array.from(guess, (value) =>
    Math.max(0, Math.min(255, 128 + (50 * (value - mean)) / deviation)),
  )
}
