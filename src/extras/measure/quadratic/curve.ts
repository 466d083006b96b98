/*
 * Runs an algorithm on the quadratic problem, records its distance to the optimum after each step
 * (its curve), and summarizes that curve.
 */

import { computeMeanEvaluationPoint, runQuadratic } from '../../../cluster/index.ts'
import {
  createPlainVectorSpace,
  exactTopK,
  findAlgorithm,
  mixingMatrix,
  yieldToMessages,
} from '../../../engine/index.ts'
import { type Experiment, type QuadraticMethodId, quadraticMethods } from './experiment.ts'
import { computeEuclideanDistance, computeOptimum, createQuadraticProblem } from './problem.ts'

/** The progress of one algorithm toward the optimum. */
export interface Curve {
  method: QuadraticMethodId
  /** Number of entries that top-k keeps; null for an algorithm that sends everything. */
  k: number | null
  /**
   * Distances between the optimum and the point where the algorithm is evaluated, before the first
   * step and after each one. A run that diverged has fewer.
   */
  distances: number[]
  /**
   * The points where the algorithm is evaluated, as [x, y], at the same steps as `distances`. Empty
   * with more than two dimensions.
   */
  path: [number, number][]
  diverged: boolean
}

/** Returns algorithm and k of each curve of an experiment. */
export function listExperimentCurves({
  methods,
  k,
}: Pick<Experiment, 'methods' | 'k'>): Pick<Curve, 'method' | 'k'>[] {
  return methods.flatMap((method): Pick<Curve, 'method' | 'k'>[] =>
    quadraticMethods[method].compresses ? k.map((k) => ({ method, k })) : [{ method, k: null }],
  )
}

/** A run has diverged once its distance to the optimum has grown by this factor. */
const DIVERGENCE_FACTOR = 1e6
/**
 * The longest time to compute before the page may handle its events, so that it stays responsive.
 */
const YIELD_INTERVAL_MS = 8

class DivergenceError extends Error {}

/**
 * Computes one curve with the lab's real algorithm and message exchange, on vectors in plain
 * JavaScript. Lets the page handle its events every few milliseconds.
 * @throws the signal's reason when aborted
 */
export async function runCurve(
  experiment: Experiment,
  { method, k }: Pick<Curve, 'method' | 'k'>,
  signal?: AbortSignal,
): Promise<Curve> {
  const problem = createQuadraticProblem(experiment.preset, experiment.seed)
  const { algorithm, hyperparameters } = quadraticMethods[method]
  const definition = findAlgorithm(algorithm)
  if (!definition) throw new RangeError(`no algorithm ${algorithm}`)
  // Each worker has an objective of its own, with its own minimizer.
  const workers = problem.minimizer.length
  const dimension = problem.start.length
  const optimum = computeOptimum(problem)
  const scratch = createPlainVectorSpace(dimension).zeros()
  const compressor = exactTopK(k ?? dimension)
  const curve: Curve = { method, k, distances: [], path: [], diverged: false }
  const recordPoint = (point: ArrayLike<number>) => {
    curve.distances.push(computeEuclideanDistance(point, optimum))
    if (dimension === 2) curve.path.push([point[0], point[1]])
  }
  recordPoint(problem.start)

  let lastYieldMs = performance.now()
  try {
    await runQuadratic(
      {
        workers,
        dimension,
        steps: experiment.steps,
        problem,
        definition,
        hyperparameters: definition.hyperparameters
          .strict()
          .parse({ beta: experiment.beta, ...hyperparameters }),
        compressor,
        resetCompressor: compressor,
        matrices: [mixingMatrix('complete', workers)],
        // The paper on global momentum compression (GMC), whose experiment this repeats, uses a
        // server too. In one process, a server is also faster than all-gather.
        exchange: { aggregation: 'server' },
        learningRate: Array.from({ length: experiment.steps }, () => experiment.learningRate),
        weightDecay: 0,
        initial: problem.start,
      },
      { vectors: createPlainVectorSpace },
      async (_, workers) => {
        const point = await computeMeanEvaluationPoint(workers, scratch)
        // This condition is also true for NaN.
        if (!(computeEuclideanDistance(point, optimum) <= DIVERGENCE_FACTOR * curve.distances[0]))
          throw new DivergenceError()
        recordPoint(point)
        if (performance.now() - lastYieldMs < YIELD_INTERVAL_MS) return
        await yieldToMessages()
        signal?.throwIfAborted()
        lastYieldMs = performance.now()
      },
    )
  } catch (error) {
    if (!(error instanceof DivergenceError)) throw error
    curve.diverged = true
  }
  return curve
}

/**
 * How near a curve has come to the optimum, and when. Distances are null for a run that diverged.
 */
export interface Milestones {
  /** Step and distance after a tenth of the steps, after half of them and at the end. */
  distances: { step: number; distance: number | null }[]
  /** Mean distance over the last tenth of the steps. */
  tailDistance: number | null
  /** First step that ends within a fifth of the starting distance; null if none does. */
  firstWithinFifth: number | null
}

const TAIL_FRACTION = 0.1
const NEAR_FRACTION = 0.2

export function computeMilestones(
  { distances, diverged }: Pick<Curve, 'distances' | 'diverged'>,
  steps: number,
): Milestones {
  const firstNearStep = distances.findIndex((distance) => distance <= NEAR_FRACTION * distances[0])
  const tail = distances.slice(-Math.max(1, Math.round(TAIL_FRACTION * steps)))
  return {
    distances: [Math.round(steps / 10), Math.round(steps / 2), steps].map((step) => ({
      step,
      distance: distances[step] ?? null,
    })),
    tailDistance: diverged ? null : tail.reduce((sum, distance) => sum + distance, 0) / tail.length,
    firstWithinFifth: firstNearStep < 0 ? null : firstNearStep,
  }
}
