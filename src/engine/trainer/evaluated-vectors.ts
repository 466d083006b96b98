/*
 * The vectors that an evaluation copies from the device and averages, and what they say about how
 * far the workers agree. Two kinds of algorithms have an *invariant*, a vector whose sum over the
 * workers must stay zero. In gradient tracking it is the *correction*: the tracker minus the last
 * gradient. In compressed gossip it is the *pull*: the step toward the neighbors' public copies of
 * their models.
 */

import type { Algorithm } from '../algorithms/types.ts'
import { logIgnored } from '../base/debug-log.ts'
import { LARGE_MODEL_SIZE } from '../base/memory.ts'
import {
  divideOrZero,
  euclideanNorm,
  relativeError,
  squaredDistance,
  squaredNorm,
} from '../base/sums.ts'
import type { Vector } from '../base/vector.ts'
import type { Examples } from '../data/shard.ts'
import type { RoundArray } from './communicator.ts'
import { asEvaluationArray } from './evaluation-average.ts'
import type { ScoringParts } from './scoring.ts'

/**
 * What an evaluation compares: this worker's vectors in main memory (`own`), and copies of them
 * that are averaged over all workers in place (`mean`).
 */
export interface EvaluatedVectors {
  /** `state` has BatchNorm's statistics. `pull` is the result of `sketchPull`, or empty. */
  own: {
    model: Float32Array
    state: Float32Array | null
    correction: Float32Array | null
    pull: number[]
  }
  /**
   * `point` has the parameters at which the algorithm wants to be tested; null if that is the
   * model.
   */
  mean: {
    model: RoundArray
    point: RoundArray | null
    state: RoundArray | null
    correction: RoundArray | null
  }
}

export interface VectorParts extends Pick<ScoringParts, 'runner' | 'test'> {
  /**
   * Invariants of a large model are always checked on a sample of its entries. If this is set, so
   * are those of a small one.
   */
  samplesInvariants?: boolean
}

/** The distance between the entries of a vector that are sampled. */
const SAMPLE_STRIDE = 101
/**
 * A pull is summarized by this many sums (its *sketch*). Entry k is added to the sum k modulo this
 * number.
 */
const SKETCH_SUM_COUNT = 7
/** The share of the model's squared norm that is added to the pull's, as a floor for rounding errors. */
const ROUNDING_FLOOR = 1e-4

export async function readEvaluatedVectors(
  parts: VectorParts,
  algorithm: Algorithm,
): Promise<EvaluatedVectors> {
  const { state } = parts.runner
  const own = { model: await algorithm.model.read(), state: state && (await state.read()) }
  // Lets the algorithm write into a temporary vector on the device, and reads that back.
  const writeAndRead = (
    write: (output: Vector) => void,
    read: (vector: Vector) => Promise<Float32Array>,
  ) =>
    borrowVector(parts, (vector) => {
      write(vector)
      return read(vector)
    })
  const evaluationPoint = algorithm.evaluationPoint
    ? await writeAndRead(
        (output) => algorithm.evaluationPoint?.(output),
        (vector) => vector.read(),
      )
    : null
  // An invariant holds for each entry, so a sample of the entries is enough. Sending the whole
  // correction would double the bytes of an evaluation.
  const stride = parts.samplesInvariants || own.model.length > LARGE_MODEL_SIZE ? SAMPLE_STRIDE : 1
  const takeSample = (values: Float32Array) =>
    stride > 1
      ? Float32Array.from(
          { length: Math.floor(values.length / stride) },
          (_, k) => values[k * stride],
        )
      : values
  const readSample = async (vector: Vector) => takeSample(await vector.read())
  const correction = algorithm.correction
    ? await writeAndRead((output) => algorithm.correction?.(output), readSample)
    : null
  const pull =
    algorithm.writeCopiesPull && (await writeAndRead(algorithm.writeCopiesPull, readSample))
  return {
    own: {
      ...own,
      correction,
      pull: pull ? sketchPull(pull, takeSample(own.model)) : [],
    },
    mean: {
      model: asEvaluationArray(own.model.slice()),
      point: evaluationPoint && asEvaluationArray(evaluationPoint),
      state: own.state && asEvaluationArray(own.state.slice()),
      correction: correction && asEvaluationArray(correction.slice()),
    },
  }
}

/** A model that is further from the mean than this share of its norm is no matter of rounding. */
const MAX_ROUNDING_DRIFT = 1e-2

/**
 * A GPU and a CPU round the same step differently, so a model that is never sent drifts apart. Each
 * worker then continues from the mean. On equal devices, that is its own model.
 */
export function restoreCommonModel(model: Vector, { own, mean }: EvaluatedVectors): void {
  const drift = relativeError(own.model, mean.model.values)
  if (drift === 0 || drift > MAX_ROUNDING_DRIFT) return
  own.model.set(mean.model.values)
  model.write(own.model)
}

/**
 * Returns the pull's norm, followed by strided sums of its values. If the workers' pulls sum to
 * zero, so does each of these sums.
 */
function sketchPull(pull: Float32Array, model: Float32Array): number[] {
  const sums = new Array<number>(SKETCH_SUM_COUNT).fill(0)
  for (let k = 0; k < pull.length; k++) sums[k % sums.length] += pull[k]
  return [Math.sqrt(squaredNorm(pull) + ROUNDING_FLOOR * squaredNorm(model)), ...sums]
}

/** Returns this worker's terms. `measureConsensus` needs their means over all workers. */
export const listConsensusTerms = ({ own, mean }: EvaluatedVectors) => ({
  squaredDistance: [squaredDistance(own.model, mean.model.values)],
  squaredCorrection: [own.correction ? squaredNorm(own.correction) : 0],
  pull: own.pull,
})

/**
 * Measures how far the workers' models and statistics differ, and how far the invariants are from
 * zero.
 * @param means the means of `listConsensusTerms` over all workers
 */
export function measureConsensus(
  { own, mean }: EvaluatedVectors,
  means: Record<keyof ReturnType<typeof listConsensusTerms>, Float32Array>,
) {
  const meanPullNorm = means.pull[0]
  const meanPullSums = means.pull.subarray(1)
  return {
    consensusDistance: Math.sqrt(means.squaredDistance[0]),
    stateError:
      own.state &&
      mean.state &&
      Math.sqrt(
        divideOrZero(squaredDistance(own.state, mean.state.values), squaredNorm(mean.state.values)),
      ),
    trackerError:
      mean.correction &&
      divideOrZero(euclideanNorm(mean.correction.values), Math.sqrt(means.squaredCorrection[0])),
    copiesError:
      meanPullSums.length > 0 ? divideOrZero(euclideanNorm(meanPullSums), meanPullNorm) : null,
  }
}

/** The end of the queue of borrowers, for each test set. */
const queueTailByTestSet = new WeakMap<Examples, Promise<unknown>>()

/**
 * Lends a temporary vector of zeros to `work`. Simulated workers evaluate at the same time, and a
 * vector for each would take much memory. So they queue, and the test set that they share
 * identifies the queue.
 */
export function borrowVector<T>(
  { runner, test: testSet }: VectorParts,
  work: (vector: Vector) => Promise<T>,
): Promise<T> {
  const result = (queueTailByTestSet.get(testSet) ?? Promise.resolve()).then(async () => {
    const vector = runner.space.zeros()
    try {
      return await work(vector)
    } finally {
      vector.dispose()
    }
  })
  queueTailByTestSet.set(testSet, result.catch(logIgnored('run', 'an evaluation')))
  return result
}
