/*
 * Runs an algorithm on the quadratic problem, and reads from its curve how near it has come to the
 * optimum.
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
import { optimum, quadraticDistance, quadraticProblem } from './problem.ts'

/** The path of one algorithm to the optimum. */
export interface Curve {
  method: QuadraticMethodId
  /** Number of entries that top-k keeps; null for an algorithm that sends everything. */
  k: number | null
  /**
   * Distances between the optimum and the point where the algorithm is evaluated, before the first
   * step and after each one. A run that diverged has fewer.
   */
  distances: number[]
  /** These points as [x, y], at the same steps. Empty with more than two dimensions. */
  path: [number, number][]
  diverged: boolean
}

/** Returns algorithm and k of each curve of an experiment. */
export function curvesOf({
  methods,
  k,
}: Pick<Experiment, 'methods' | 'k'>): Pick<Curve, 'method' | 'k'>[] {
  return methods.flatMap((method): Pick<Curve, 'method' | 'k'>[] =>
    quadraticMethods[method].compresses ? k.map((k) => ({ method, k })) : [{ method, k: null }],
  )
}

/** A run has diverged at this distance from the optimum, measured in starting distances. */
const DIVERGED = 1e6
/** Longest time to compute before the page may handle its events, so that it stays responsive. */
const GIVE_WAY_MS = 8

class Diverged extends Error {}

/**
 * Runs one algorithm with the real algorithm and exchange on plain vectors. Lets the page handle
 * its events every few milliseconds.
 * @throws the signal's reason when aborted
 */
export async function runCurve(
  experiment: Experiment,
  { method, k }: Pick<Curve, 'method' | 'k'>,
  signal?: AbortSignal,
): Promise<Curve> {
  const problem = quadraticProblem(experiment.preset, experiment.seed)
  const { algorithm, hyperparameters } = quadraticMethods[method]
  const definition = findAlgorithm(algorithm)
  if (!definition) throw new RangeError(`no algorithm ${algorithm}`)
  const [workers, dimension] = [problem.minimizer.length, problem.start.length]
  const target = optimum(problem)
  const scratch = createPlainVectorSpace(dimension).zeros()
  const compressor = exactTopK(k ?? dimension)
  const curve: Curve = { method, k, distances: [], path: [], diverged: false }
  const record = (point: ArrayLike<number>) => {
    curve.distances.push(quadraticDistance(point, target))
    if (dimension === 2) curve.path.push([point[0], point[1]])
  }
  record(problem.start)

  let since = performance.now()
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
        // The paper uses a server too. In one process it is also faster than all-gather.
        exchange: { aggregation: 'server' },
        learningRate: Array.from({ length: experiment.steps }, () => experiment.learningRate),
        weightDecay: 0,
        initial: problem.start,
      },
      { vectors: createPlainVectorSpace },
      async (_, workers) => {
        const point = await computeMeanEvaluationPoint(workers, scratch)
        // This condition is also true for NaN.
        if (!(quadraticDistance(point, target) <= DIVERGED * curve.distances[0]))
          throw new Diverged()
        record(point)
        if (performance.now() - since < GIVE_WAY_MS) return
        await yieldToMessages()
        signal?.throwIfAborted()
        since = performance.now()
      },
    )
  } catch (error) {
    if (!(error instanceof Diverged)) throw error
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

const TAIL = 0.1
const NEAR = 0.2

export function milestonesOf(
  { distances, diverged }: Pick<Curve, 'distances' | 'diverged'>,
  steps: number,
): Milestones {
  const first = distances.findIndex((distance) => distance <= NEAR * distances[0])
  const tail = distances.slice(-Math.max(1, Math.round(TAIL * steps)))
  return {
    distances: [Math.round(steps / 10), Math.round(steps / 2), steps].map((step) => ({
      step,
      distance: distances[step] ?? null,
    })),
    tailDistance: diverged ? null : tail.reduce((sum, distance) => sum + distance, 0) / tail.length,
    firstWithinFifth: first < 0 ? null : first,
  }
}
