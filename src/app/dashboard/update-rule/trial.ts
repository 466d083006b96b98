import {
  type AlgorithmConfig,
  findAlgorithm,
  mixingMatrix,
  ruleOf,
  ruleTextOf,
  type TopologyName,
} from '../../../engine/index.ts'
import { tryRule } from './try-rule.ts'

const WORKERS = 6
const DIMENSION = 6
export const TRIAL_STEPS = 200
const LEARNING_RATE = 0.05
/** Entries that are sent of a compressed vector. */
const KEPT = 2
/**
 * What a logarithmic axis shows instead of zero, and the longest distance that is worth showing.
 */
const [SMALLEST, LARGEST] = [1e-9, 1e6]

/** Numbers that differ from worker to worker, always the same. */
const table = (from: number, to: number, salt: number) =>
  Array.from({ length: WORKERS }, (_, i) =>
    Array.from(
      { length: DIMENSION },
      (_, d) => from + ((to - from) * ((i * 131 + d * 37 + salt * 71 + i * d * 17) % 101)) / 100,
    ),
  )

const problem = { curvature: table(0.5, 2, 1), minimizer: table(-3, 3, 2) }
/** The point that is best for all workers together. */
const optimum = problem.curvature[0].map((_, d) => {
  const sum = (value: (i: number) => number) =>
    problem.curvature.reduce((total, _, i) => total + value(i), 0)
  return (
    sum((i) => problem.curvature[i][d] * problem.minimizer[i][d]) /
    sum((i) => problem.curvature[i][d])
  )
})

/**
 * How far the workers are from the optimum after each step of a rule, on quadratics whose minima
 * differ from worker to worker. Shorter if the rule diverges; null if it has mistakes.
 */
export async function distancesOf(text: string, topology: TopologyName): Promise<number[] | null> {
  const found = ruleOf(text)
  if ('problems' in found) return null
  const states = await tryRule(found.rule, {
    steps: TRIAL_STEPS,
    problem,
    initial: new Array<number>(DIMENSION).fill(4),
    matrices: Array.from({ length: TRIAL_STEPS }, (_, round) => matrixOf(topology, round)),
    learningRate: new Array<number>(TRIAL_STEPS).fill(LEARNING_RATE),
    weightDecay: 0,
    compress: (values) => {
      const least = values.map(Math.abs).sort((a, b) => b - a)[KEPT - 1]
      return values.map((value) => (Math.abs(value) >= least ? value : 0))
    },
  })
  const distances = states.map(({ x }) =>
    Math.sqrt(
      x.flat().reduce((sum, value, k) => sum + (value - optimum[k % DIMENSION]) ** 2, 0) / WORKERS,
    ),
  )
  const end = distances.findIndex((distance) => !(distance <= LARGEST))
  return distances
    .slice(0, end < 0 ? undefined : end)
    .map((distance) => Math.max(SMALLEST, distance))
}

const known = new Map<string, number[][]>()

/** The topology's matrix in a round, for six workers, for whom each topology exists. */
function matrixOf(topology: TopologyName, round: number): number[][] {
  const key = `${topology} ${round}`
  const matrix =
    known.get(key) ?? mixingMatrix(topology, WORKERS, { seed: 1, round }).map((row) => [...row])
  known.set(key, matrix)
  return matrix
}

/** The box of an algorithm, as a rule; null if the notation cannot express it. */
export function ruleFrom(algorithm: AlgorithmConfig, pull: number): string | null {
  const definition = findAlgorithm(algorithm)
  const { id: _, ...hyperparameters } = algorithm
  if (!definition || definition.equations) return null
  const text = ruleTextOf(definition, hyperparameters, pull)
  // The mixing matrix of such an algorithm is (I + W) / 2.
  return definition.mixesLazily ? text.replace(/mix\(([^()]*)\)/g, '($1 + mix($1)) / 2') : text
}
