/*
 * The vectors that an evaluation copies from the device and averages, and what they say about how
 * far the workers agree.
 */

import type { Algorithm } from '../algorithms/types.ts'
import { logIgnored } from '../base/debug-log.ts'
import { LARGE_MODEL_SIZE } from '../base/memory.ts'
import { divideOrZero, euclideanNorm, squaredDistance, squaredNorm } from '../base/sums.ts'
import type { Vector } from '../base/vector.ts'
import type { Examples } from '../data/shard.ts'
import type { RoundArray } from './communicator.ts'
import { asEvaluationArray } from './evaluation-average.ts'
import type { ScoringParts } from './scoring.ts'

/**
 * What an evaluation compares: this worker's vectors on the host, and copies of them that are
 * averaged over all workers.
 */
export interface EvaluatedVectors {
  /**
   * `correction` is the gradient tracker minus the last gradient. `pull` is a sketch of the gossip
   * step in compressed gossip, and otherwise empty. Both must sum to zero over the workers.
   */
  own: {
    model: Float32Array
    state: Float32Array | null
    correction: Float32Array | null
    pull: number[]
  }
  /** `point` is the evaluation point, null if that is the model itself */
  mean: {
    model: RoundArray
    point: RoundArray | null
    state: RoundArray | null
    correction: RoundArray | null
  }
}

export interface VectorParts extends Pick<ScoringParts, 'runner' | 'test'> {
  /** whether the invariants of a small model, too, are checked on a sample of its entries */
  samplesInvariants?: boolean
}

export async function readEvaluatedVectors(
  parts: VectorParts,
  algorithm: Algorithm,
): Promise<EvaluatedVectors> {
  const { state } = parts.runner
  const own = { model: await algorithm.model.read(), state: state && (await state.read()) }
  const writeAndRead = (
    write: (into: Vector) => void,
    read: (vector: Vector) => Promise<Float32Array>,
  ) =>
    borrowVector(parts, (vector) => {
      write(vector)
      return read(vector)
    })
  const point = algorithm.evaluationPoint
    ? await writeAndRead(
        (into) => algorithm.evaluationPoint?.(into),
        (vector) => vector.read(),
      )
    : null
  // Invariants hold for each entry, so a large model checks only some. All corrections would double
  // what an evaluation sends.
  const stride = parts.samplesInvariants || own.model.length > LARGE_MODEL_SIZE ? 101 : 1
  const readSample = (vector: Vector) =>
    stride > 1 ? vector.sample(0, stride, Math.floor(vector.size / stride)) : vector.read()
  const correction = algorithm.correction
    ? await writeAndRead((into) => algorithm.correction?.(into), readSample)
    : null
  const pull =
    algorithm.writeCopiesPull && (await writeAndRead(algorithm.writeCopiesPull, readSample))
  return {
    own: {
      ...own,
      correction,
      pull: pull
        ? sketchPull(pull, stride > 1 ? await readSample(algorithm.model) : own.model)
        : [],
    },
    mean: {
      model: asEvaluationArray(own.model.slice()),
      point: point && asEvaluationArray(point),
      state: own.state && asEvaluationArray(own.state.slice()),
      correction: correction && asEvaluationArray(correction.slice()),
    },
  }
}

/**
 * Returns the vector's norm, with a floor for rounding errors, and seven strided sums of its
 * values. If the workers' vectors sum to zero, so do these.
 */
function sketchPull(pull: Float32Array, model: Float32Array): number[] {
  const sums = new Array<number>(7).fill(0)
  for (let k = 0; k < pull.length; k++) sums[k % sums.length] += pull[k]
  return [Math.sqrt(squaredNorm(pull) + 1e-4 * squaredNorm(model)), ...sums]
}

/** What each worker adds to the sums from which `measureConsensus` follows. */
export const listConsensusTerms = ({ own, mean }: EvaluatedVectors) => ({
  squaredDistance: [squaredDistance(own.model, mean.model.values)],
  squaredCorrection: [own.correction ? squaredNorm(own.correction) : 0],
  pull: own.pull,
})

/**
 * How far models, statistics, trackers and public copies are from what they should be together.
 * @param means of `listConsensusTerms`
 */
export function measureConsensus(
  { own, mean }: EvaluatedVectors,
  means: Record<keyof ReturnType<typeof listConsensusTerms>, Float32Array>,
) {
  const pullSize = means.pull[0]
  const pull = means.pull.subarray(1)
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
    copiesError: pull.length > 0 ? divideOrZero(euclideanNorm(pull), pullSize) : null,
  }
}

/** The end of the queue of borrowers, for each test set. */
const lastBorrowings = new WeakMap<Examples, Promise<unknown>>()

/**
 * Lends a vector of zeros, after everything else with the same test images. Simulated workers share
 * those and evaluate at the same time, so all would need another vector at once.
 */
export function borrowVector<T>(
  { runner, test }: VectorParts,
  work: (vector: Vector) => Promise<T>,
): Promise<T> {
  const done = (lastBorrowings.get(test) ?? Promise.resolve()).then(async () => {
    const vector = runner.space.zeros()
    try {
      return await work(vector)
    } finally {
      vector.dispose()
    }
  })
  lastBorrowings.set(test, done.catch(logIgnored('run', 'an evaluation')))
  return done
}
