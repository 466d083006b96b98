/* The vectors that an evaluation copies from the device and averages, and what they say about how far the workers agree. */

import type { Algorithm } from '../algorithms/types.ts'
import { LARGE_MODEL_SIZE } from '../base/memory.ts'
import { lengthOf, relativeTo, squaredDistance, squaredNorm } from '../base/sums.ts'
import type { Vector } from '../base/vector.ts'
import type { Examples } from '../data/shard.ts'
import type { RoundArray } from './communicator.ts'
import type { ScoringParts } from './scoring.ts'
import { toAverage } from './sparing-average.ts'

/** What an evaluation compares: this worker's vectors on the host, and copies of them that are averaged over all workers. */
export interface EvaluatedVectors {
  /** `pull` is a sketch of how the public copies pull the model; empty without any */
  own: { model: Float32Array; state: Float32Array | null; correction: Float32Array | null; pull: number[] }
  /** `point` is the evaluation point, null if that is the model itself */
  mean: { model: RoundArray; point: RoundArray | null; state: RoundArray | null; correction: RoundArray | null }
}

type Parts = Pick<ScoringParts, 'runner' | 'test'>

export async function vectorsOf(parts: Parts, algorithm: Algorithm): Promise<EvaluatedVectors> {
  const { state } = parts.runner
  const own = { model: await algorithm.model.read(), state: state && (await state.read()) }
  const written = (write: (into: Vector) => void, read: (vector: Vector) => Promise<Float32Array>) =>
    withVector(parts, (vector) => {
      write(vector)
      return read(vector)
    })
  const point = algorithm.evaluationPoint
    ? await written(
        (into) => algorithm.evaluationPoint?.(into),
        (vector) => vector.read(),
      )
    : null
  // Invariants hold for each entry, so a large model checks only some. All corrections would double what an evaluation sends.
  const stride = own.model.length > LARGE_MODEL_SIZE ? 101 : 1
  const some = (vector: Vector) => (stride > 1 ? vector.sample(0, stride, Math.floor(vector.size / stride)) : vector.read())
  const correction = algorithm.correction ? await written((into) => algorithm.correction?.(into), some) : null
  const pull = algorithm.pullOfCopies && (await written(algorithm.pullOfCopies, some))
  return {
    own: { ...own, correction, pull: pull ? sketchOf(pull, stride > 1 ? await some(algorithm.model) : own.model) : [] },
    mean: {
      model: toAverage(own.model.slice()),
      point: point && toAverage(point),
      state: own.state && toAverage(own.state.slice()),
      correction: correction && toAverage(correction.slice()),
    },
  }
}

/** The length of a pull, but no less than float32 can tell beside the model, followed by a few sums of its values: they cancel if the vectors do. */
function sketchOf(pull: Float32Array, model: Float32Array): number[] {
  const sums = new Array<number>(7).fill(0)
  for (let k = 0; k < pull.length; k++) sums[k % sums.length] += pull[k]
  return [Math.sqrt(squaredNorm(pull) + 1e-4 * squaredNorm(model)), ...sums]
}

/** What each worker adds to the sums from which `agreementOf` follows. */
export const disagreementOf = ({ own, mean }: EvaluatedVectors) => ({
  squaredDistance: [squaredDistance(own.model, mean.model.values)],
  squaredCorrection: [own.correction ? squaredNorm(own.correction) : 0],
  pull: own.pull,
})

/** How far models, statistics, trackers and public copies are from what they should be together. @param means of `disagreementOf` */
export function agreementOf({ own, mean }: EvaluatedVectors, means: Record<keyof ReturnType<typeof disagreementOf>, Float32Array>) {
  const [pullSize, pull] = [means.pull[0], means.pull.subarray(1)]
  return {
    consensusDistance: Math.sqrt(means.squaredDistance[0]),
    stateError:
      own.state && mean.state && Math.sqrt(relativeTo(squaredDistance(own.state, mean.state.values), squaredNorm(mean.state.values))),
    trackerError: mean.correction && relativeTo(lengthOf(mean.correction.values), Math.sqrt(means.squaredCorrection[0])),
    copiesError: pull.length > 0 ? relativeTo(lengthOf(pull), pullSize) : null,
  }
}

/** What is done last with these test images. */
const turns = new WeakMap<Examples, Promise<unknown>>()

/**
 * Lends a vector of zeros, after everything else with the same test images. Simulated workers share those and evaluate at the same time, so all
 * would need another vector at once.
 */
export function withVector<T>({ runner, test }: Parts, work: (vector: Vector) => Promise<T>): Promise<T> {
  const done = (turns.get(test) ?? Promise.resolve()).then(async () => {
    const vector = runner.space.zeros()
    try {
      return await work(vector)
    } finally {
      vector.dispose()
    }
  })
  turns.set(
    test,
    done.catch(() => {}),
  )
  return done
}
