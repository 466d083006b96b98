/*
 * The toy problems of the quadratic experiment. Each worker has a quadratic objective with a
 * diagonal Hessian, and F is their mean.
 */

import { randomStream } from '../../../engine/index.ts'

/** F(w) = mean over workers i of 1/2 sum over d of curvature[i][d] (w[d] - minimizer[i][d])^2. */
export interface QuadraticProblem {
  /** curvature[worker][dimension], above 0. */
  curvature: number[][]
  /** minimizer[worker][dimension]: the point where each worker's own objective is smallest. */
  minimizer: number[][]
  /** The point where every algorithm starts. */
  start: number[]
}

export const quadraticPresets = ['plane', 'large'] as const
export type QuadraticPreset = (typeof quadraticPresets)[number]

/**
 * The constants of section 3.2 of the GMC paper (global momentum compression) are not available.
 * These were chosen to show its effect: the minimizers lie far apart and the workers' curvatures
 * differ, so the residual that a worker has not sent yet keeps pulling the shared model away from
 * the optimum.
 */
const planeProblem: QuadraticProblem = {
  curvature: [
    [4, 16],
    [8, 8],
  ],
  minimizer: [
    [6, -0.5],
    [-3, 1],
  ],
  start: [-6, 6],
}

/** The size of the large problem, and the ranges from which its values are drawn uniformly. */
const LARGE_PROBLEM = {
  workers: 8,
  dimension: 100,
  curvature: [0.5, 1.5],
  minimizer: [-2, 2],
  start: [-5, 5],
} as const

/** @param seed for the random numbers of the large preset; the plane has none */
export function createQuadraticProblem(preset: QuadraticPreset, seed: number): QuadraticProblem {
  switch (preset) {
    case 'plane':
      return planeProblem
    case 'large': {
      const drawVector = (quantity: 'curvature' | 'minimizer' | 'start', worker: number) => {
        const random = randomStream(seed, 'quadratic', quantity, worker)
        const [low, high] = LARGE_PROBLEM[quantity]
        return Array.from(
          { length: LARGE_PROBLEM.dimension },
          () => low + (high - low) * random.uniform(),
        )
      }
      const drawForAllWorkers = (quantity: 'curvature' | 'minimizer') =>
        Array.from({ length: LARGE_PROBLEM.workers }, (_, worker) => drawVector(quantity, worker))
      return {
        curvature: drawForAllWorkers('curvature'),
        minimizer: drawForAllWorkers('minimizer'),
        start: drawVector('start', 0),
      }
    }
    default:
      preset satisfies never
      throw new Error('unreachable')
  }
}

export const getPresetDimension = (preset: QuadraticPreset): number =>
  preset === 'plane' ? planeProblem.start.length : LARGE_PROBLEM.dimension

/** Returns the curvature of F in each dimension: the mean of the workers' curvatures. */
export function computeMeanCurvature({ curvature, start }: QuadraticProblem): number[] {
  return start.map((_, d) => curvature.reduce((sum, row) => sum + row[d], 0) / curvature.length)
}

/** Returns the point where F is smallest: the mean of the minimizers, weighted by curvature. */
export function computeOptimum(problem: QuadraticProblem): number[] {
  const { curvature, minimizer } = problem
  return computeMeanCurvature(problem).map(
    (mean, d) =>
      curvature.reduce((sum, row, i) => sum + row[d] * minimizer[i][d], 0) /
      (curvature.length * mean),
  )
}

/** Returns the Euclidean distance. */
export function computeEuclideanDistance(a: ArrayLike<number>, b: ArrayLike<number>): number {
  let sum = 0
  for (let d = 0; d < a.length; d++) sum += (a[d] - b[d]) * (a[d] - b[d])
  return Math.sqrt(sum)
}
