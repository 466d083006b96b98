/*
 * Tries an update rule that the user has typed on a tiny problem, which takes milliseconds. Each of
 * six workers has a quadratic loss with another minimizer, as with non-IID shards.
 */

import {
  type AlgorithmConfig,
  compileRule,
  findAlgorithm,
  formatPseudocodeAsRule,
  mixingMatrix,
  type TopologyName,
} from '../../../engine/index.ts'
import { tryRule } from './try-rule.ts'

const WORKER_COUNT = 6
const DIMENSION = 6
export const TRIAL_STEPS = 200
const LEARNING_RATE = 0.05
const INITIAL_COORDINATE = 4
/** The compressor is top-k with this k. */
const TOP_K = 2
/** Smaller distances are raised to this, because a logarithmic axis cannot show zero. */
const MIN_DISTANCE = 1e-9
/** Beyond this distance, the rule counts as diverged. */
const MAX_DISTANCE = 1e6

/**
 * Creates a fixed pseudo-random matrix with a row for each worker and values from `min` to `max`.
 * The constants of its hash are arbitrary.
 */
const createRandomMatrix = ({ min, max, salt }: { min: number; max: number; salt: number }) =>
  Array.from({ length: WORKER_COUNT }, (_, i) =>
    Array.from(
      { length: DIMENSION },
      (_, d) => min + ((max - min) * ((i * 131 + d * 37 + salt * 71 + i * d * 17) % 101)) / 100,
    ),
  )

const problem = {
  curvature: createRandomMatrix({ min: 0.5, max: 2, salt: 1 }),
  minimizer: createRandomMatrix({ min: -3, max: 3, salt: 2 }),
}
/**
 * The minimizer of the sum of all losses: the mean of the workers' minimizers, weighted by
 * curvature.
 */
const optimum = problem.curvature[0].map((_, d) => {
  const sum = (value: (i: number) => number) =>
    problem.curvature.reduce((total, _, i) => total + value(i), 0)
  return (
    sum((i) => problem.curvature[i][d] * problem.minimizer[i][d]) /
    sum((i) => problem.curvature[i][d])
  )
})

/**
 * Returns the workers' root mean square distance from the optimum after each step of a rule. The
 * list ends early if the rule diverges. Returns null if the rule has errors.
 */
export async function computeRuleDistances(
  text: string,
  topology: TopologyName,
): Promise<number[] | null> {
  const parseResult = compileRule(text)
  if ('problems' in parseResult) return null
  const states = await tryRule(parseResult.rule, {
    steps: TRIAL_STEPS,
    problem,
    initial: new Array<number>(DIMENSION).fill(INITIAL_COORDINATE),
    matrices: Array.from({ length: TRIAL_STEPS }, (_, round) => getMixingMatrix(topology, round)),
    learningRate: new Array<number>(TRIAL_STEPS).fill(LEARNING_RATE),
    weightDecay: 0,
    compress: (values) => {
      const threshold = values.map(Math.abs).sort((a, b) => b - a)[TOP_K - 1]
      return values.map((value) => (Math.abs(value) >= threshold ? value : 0))
    },
  })
  const distances = states.map(({ x: workerModels }) =>
    Math.sqrt(
      workerModels
        .flat()
        .reduce((sum, value, k) => sum + (value - optimum[k % DIMENSION]) ** 2, 0) / WORKER_COUNT,
    ),
  )
  const divergedIndex = distances.findIndex((distance) => !(distance <= MAX_DISTANCE))
  return distances
    .slice(0, divergedIndex < 0 ? undefined : divergedIndex)
    .map((distance) => Math.max(MIN_DISTANCE, distance))
}

const matrixCache = new Map<string, number[][]>()

/** Returns the topology's mixing matrix in a round. Every topology exists for six workers. */
function getMixingMatrix(topology: TopologyName, round: number): number[][] {
  const key = `${topology} ${round}`
  const matrix =
    matrixCache.get(key) ??
    mixingMatrix(topology, WORKER_COUNT, { seed: 1, round }).map((row) => [...row])
  matrixCache.set(key, matrix)
  return matrix
}

/**
 * Writes an algorithm as the text of an editable rule. Returns null if the notation of rules cannot
 * express it.
 * @param gossipMomentumShare for quasi-global momentum, the share of gossip's change to the model
 * that is added to the momentum
 */
export function toRuleText(algorithm: AlgorithmConfig, gossipMomentumShare: number): string | null {
  const definition = findAlgorithm(algorithm)
  const { id: _, ...hyperparameters } = algorithm
  // An algorithm lists its transfers by hand if its pseudocode is no valid rule.
  if (!definition || definition.transfers) return null
  const text = formatPseudocodeAsRule(definition, hyperparameters, gossipMomentumShare)
  // A lazily mixing algorithm uses the matrix (I + W) / 2, so each `mix(v)` becomes `(v + mix(v)) /
  // 2`.
  return definition.usesLazyMixingMatrix
    ? text.replace(/mix\(([^()]*)\)/g, '($1 + mix($1)) / 2')
    : text
}
