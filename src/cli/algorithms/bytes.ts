/*
 * Finds how many bytes an algorithm sends per worker and step, for the manual: once from the
 * formula in its definition, and once by running it.
 */

import { runQuadratic } from '../../cluster/index.ts'
import {
  type AlgorithmDefinition,
  type Backend,
  buildModel,
  compressorSchema,
  createCompressor,
  mixingMatrix,
  shapes10,
} from '../../engine/index.ts'

/**
 * Bytes are given for ResNet20 on a ring of 8 workers, with averages by all-gather, top-k with 1 %
 * of the entries, and 4 local steps if an algorithm has them.
 */
export const referenceSetup = {
  workers: 8,
  degree: 2,
  dimension: buildModel('resnet20-gn', shapes10.manifest).size,
  localSteps: 4,
  topK: 2_725,
}

/** Returns the values of the variables that an algorithm's `bytesPerStepFormula` may use. */
const getFormulaVariables = ({
  dimension,
  topK,
  workers,
  degree,
  localSteps,
}: typeof referenceSetup): Readonly<Record<string, number>> => ({
  D: dimension,
  k: topK,
  N: workers,
  deg: degree,
  K: localSteps,
  H: localSteps,
})

/**
 * Evaluates a formula such as `8k (N-1) / K` by recursive descent. Adjacent factors are multiplied.
 */
export function evaluateBytesFormula(formula: string, setup = referenceSetup): number {
  const variables = getFormulaVariables(setup)
  const tokens: string[] = formula.match(/\d+|[a-zA-Z]+|[-+/()]/g) ?? []
  const parseSum = (): number => {
    let total = parseProduct()
    while (tokens[0] === '+' || tokens[0] === '-')
      total += tokens.shift() === '+' ? parseProduct() : -parseProduct()
    return total
  }
  const parseProduct = (): number => {
    let total = parseFactor()
    while (tokens.length > 0 && !/^[-+)]$/.test(tokens[0])) {
      if (tokens[0] === '/') {
        tokens.shift()
        total /= parseFactor()
      } else total *= parseFactor()
    }
    return total
  }
  const parseFactor = (): number => {
    const token = tokens.shift() ?? ''
    if (token !== '(') {
      const value = variables[token] ?? Number(token)
      if (Number.isNaN(value))
        throw new RangeError(
          `${formula}: got ${token}; expected a number or one of ${Object.keys(variables).join(', ')}`,
        )
      return value
    }
    const bracketedValue = parseSum()
    tokens.shift()
    return bracketedValue
  }
  return parseSum()
}

/**
 * Measures the payload bytes per worker and step, by running one round on a quadratic problem with
 * the real codec.
 */
export async function measureBytesPerStep(
  definition: AlgorithmDefinition,
  backend: Backend,
  setup = referenceSetup,
): Promise<number> {
  const workers = Math.min(setup.workers, definition.maxWorkers ?? setup.workers)
  const { dimension, localSteps, topK } = setup
  const hyperparameterSchemas = definition.hyperparameters.shape
  const hyperparameters = definition.hyperparameters.parse({
    ...('localSteps' in hyperparameterSchemas && { localSteps }),
    ...('resetInterval' in hyperparameterSchemas && { resetInterval: localSteps }),
  })
  const compressorContext = { size: dimension, seed: 1, worker: 0 }
  const compressor = createCompressor(
    compressorSchema.parse({ id: 'top-k', ratio: topK / dimension }),
    compressorContext,
  )
  // Returns a pseudorandom value for worker i and coordinate d, so that top-k chooses positions as
  // in real vectors. Their compressed size depends on that.
  const pseudorandom = (i: number, d: number) => {
    const scaledSine = Math.sin(d * 12.9898 + i * 78.233) * 43758.5453
    return scaledSine - Math.floor(scaledSine)
  }
  const fillMatrix = (value: (i: number, d: number) => number) =>
    Array.from({ length: workers }, (_, i) =>
      Array.from({ length: dimension }, (_, d) => value(i, d)),
    )
  let sentBytes = 0
  await runQuadratic(
    {
      workers,
      dimension,
      steps: localSteps,
      problem: {
        curvature: fillMatrix(() => 1),
        minimizer: fillMatrix((i, d) => pseudorandom(i, d) - 0.5),
      },
      definition,
      hyperparameters,
      compressor,
      resetCompressor: compressor,
      matrices: [
        mixingMatrix(
          definition.topologies?.names.includes('ring') === false ? 'chain' : 'ring',
          workers,
        ),
      ],
      learningRate: new Array<number>(localSteps).fill(0.1),
      weightDecay: 0,
      initial: new Array<number>(dimension).fill(0),
    },
    backend,
    async (_, workerStates) => {
      sentBytes = workerStates.reduce((sum, worker) => sum + worker.sentPayloadBytes(), 0)
    },
  )
  return sentBytes / workers / localSteps
}
