/*
 * Finds how many bytes an algorithm sends per worker and step, for the manual: once from its
 * definition, and once by running it.
 */

import { runQuadratic } from '../../cluster/index.ts'
import {
  type AlgorithmDefinition,
  type Backend,
  buildModel,
  compressorSchema,
  createCompressor,
  listTransfers,
  mixingMatrix,
  shapes10,
  sum,
} from '../../engine/index.ts'

/**
 * Bytes are given for ResNet20 on a ring of 8 workers, with averages by all-gather, top-k with 1 %
 * of the entries, and 4 local steps if an algorithm has them.
 */
export const referenceSetup = {
  workers: 8,
  dimension: buildModel('resnet20-gn', shapes10.manifest).size,
  localSteps: 4,
  topK: 2_725,
}

/**
 * Returns the formula of the payload per worker and step, and its value. A sparse entry counts with
 * 4 bytes for its position.
 */
export function computeBytesPerStep(definition: AlgorithmDefinition, setup = referenceSetup) {
  const terms = listTransfers(definition, getHyperparameters(definition, setup)).map(
    ({ method, period, vectors, messages, isReset }) => {
      const partners = method === 'mix' ? computeMeanDegree(definition, setup) : setup.workers - 1
      const roundBytes = 4 * vectors.length * setup.dimension + 8 * messages * setup.topK
      const content = messages > 0 ? `${8 * messages}k` : `${4 * vectors.length}D`
      const divisor = period === 1 ? '' : ` / ${isReset ? 'H' : 'K'}`
      return {
        formula: `${content} ${method === 'mix' ? 'deg' : '(N-1)'}${divisor}`,
        bytes: (roundBytes * partners) / period,
      }
    },
  )
  return {
    formula: terms.map(({ formula }) => formula).join(' + '),
    bytes: sum(terms.map(({ bytes }) => bytes)),
  }
}

const chooseTopology = ({ topologies }: AlgorithmDefinition) =>
  topologies?.names.includes('ring') === false ? 'chain' : 'ring'

const computeMeanDegree = (definition: AlgorithmDefinition, { workers }: typeof referenceSetup) =>
  chooseTopology(definition) === 'ring' ? 2 : (2 * (workers - 1)) / workers

function getHyperparameters(
  { hyperparameters }: AlgorithmDefinition,
  { localSteps }: typeof referenceSetup,
) {
  return hyperparameters.parse({
    ...('localSteps' in hyperparameters.shape && { localSteps }),
    ...('resetInterval' in hyperparameters.shape && { resetInterval: localSteps }),
  })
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
  const hyperparameters = getHyperparameters(definition, setup)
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
      matrices: [mixingMatrix(chooseTopology(definition), workers)],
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
