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
import { type Guess, invertGradient } from './inversion.ts'

export type Protection = 'none' | 'masks' | 'noise'

/**
 * Number of workers whose gradients are added up behind masks. Each learns from a different
 * picture.
 */
export const WORKERS = 8
/** The defaults of the form. */
const NOISE = { clip: 10, noise: 1 }

/** The attacker's current guess, as the bytes of an image. */
export interface ShownGuess extends Pick<Guess, 'step' | 'similarity'> {
  bytes: Uint8Array
}

/** An image of the test set. */
export const pictureAt = async (index: number): Promise<Uint8Array> =>
  (await shapes10.testImages(index + 1)).subarray(
    index * countImageBytes(shapes10.manifest.imageShape),
  )

/**
 * A worker learns from one picture, with the small CNN in its initial state, and sends its gradient
 * under a protection. The attacker takes what can be seen of that gradient and reconstructs the
 * picture.
 */
export async function* attack(picture: number, protection: Protection): AsyncGenerator<ShownGuess> {
  const model = buildModel('cnn', shapes10.manifest)
  const backend = await openBackend(await chooseBackend('simd'))
  const runner = backend.runner(model)
  const at = runner.space.zeros()
  at.write(initialParameters(model, 42))
  try {
    const seen = await seenGradient(runner, at, picture, protection)
    for await (const { step, similarity, image: guess } of invertGradient(
      runner,
      model,
      at,
      seen,
    )) {
      yield { step, similarity, bytes: toBytes(guess) }
      await yieldToMessages()
    }
  } finally {
    at.dispose()
    runner.dispose()
  }
}

/**
 * What others can see: the gradient itself, the mean of all workers' gradients, or a gradient with
 * noise.
 */
async function seenGradient(
  runner: ModelRunner,
  at: Vector,
  picture: number,
  protection: Protection,
): Promise<Float32Array> {
  const into = runner.space.zeros()
  const gradientOf = async (index: number) => {
    await runner.gradient(at, await batchOf(index), into)
    return into.read()
  }
  try {
    switch (protection) {
      case 'none':
        return await gradientOf(picture)
      case 'noise': {
        const { clip, noise } = NOISE
        await computeNoisyGradient(runner, at, await batchOf(picture), into, {
          clip,
          deviation: clip * noise,
          random: secretStream(),
        })
        return await into.read()
      }
      case 'masks': {
        const gradients: Float32Array[] = []
        for (let worker = 0; worker < WORKERS; worker++)
          gradients.push(await gradientOf(picture + worker))
        return await secureAverage(gradients)
      }
      default:
        protection satisfies never
        throw new Error('unreachable')
    }
  } finally {
    into.dispose()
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
    (self) =>
      new Exchange({
        run: 'reconstruction',
        self,
        roster: { number: 1, members },
        transport: network.transport(self),
        secureAggregation: true,
        mixing: () => [],
        rosterChanged: (roster) => new Error(`view ${roster}`),
      }),
  )
  await Promise.all(
    exchanges.map((exchange, rank) =>
      exchange.average([{ kind: 'gradient', values: gradients[rank] }]),
    ),
  )
  return gradients[0]
}

async function batchOf(index: number): Promise<Batch> {
  const bytes = await pictureAt(index)
  const labels = await shapes10.testLabels()
  return {
    images: { bytes, crops: new Int8Array(3), table: buildNormalizationTable(shapes10.manifest) },
    labels: labels.subarray(index, index + 1),
  }
}

/** The attack cannot recover brightness and contrast, so the image gets typical ones. */
function toBytes(guess: Float32Array): Uint8Array {
  const mean = guess.reduce((sum, value) => sum + value, 0) / guess.length
  const deviation = Math.sqrt(
    guess.reduce((sum, value) => sum + (value - mean) * (value - mean), 0) / guess.length,
  )
  return Uint8Array.from(guess, (value) =>
    Math.max(0, Math.min(255, 128 + (50 * (value - mean)) / deviation)),
  )
}
