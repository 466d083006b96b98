/*
 * Checks an algorithm against a reference trajectory: a small distributed run on a quadratic, with
 * the expected models of all workers at some of its steps (`checkpoints`).
 */

import { z } from 'zod'
import { computeMeanEvaluationPoint, runQuadratic } from '../../../cluster/index.ts'
import {
  type Backend,
  type Compressor,
  createBlockCompressor,
  exactTopK,
  findAlgorithm,
  optimizerSchema,
} from '../../../engine/index.ts'
import {
  type CaseResult,
  computeRelativeL2Error,
  type ErrorMeasure,
  toCaseResult,
} from './case-result.ts'

const matrixSchema = z.array(z.array(z.number()))

const compressorSchema = z.discriminatedUnion('id', [
  z.object({ id: z.literal('top-k'), k: z.int().min(1) }),
  z.object({ id: z.literal('block'), k: z.int().min(1), starts: z.array(z.int()) }),
  z.object({ id: z.literal('identity') }),
])

/** Format `reference-case/1`: a small distributed run in which everything random is given. */
const trajectorySchema = z.object({
  format: z.literal('reference-case/1'),
  id: z.string(),
  workers: z.int().min(1),
  dimension: z.int().min(1),
  steps: z.int().min(1),
  problem: z.object({
    kind: z.literal('quadratic'),
    curvature: matrixSchema,
    minimizer: matrixSchema,
  }),
  algorithm: z.looseObject({ id: z.string() }),
  compressor: compressorSchema.optional(),
  resetCompressor: compressorSchema.optional(),
  topology: z.object({
    mixing: matrixSchema.optional(),
    mixingPerStep: z.array(matrixSchema).optional(),
  }),
  learningRate: z.array(z.number()),
  /** For quasi-global momentum: the share of the gossip step that the momentum takes up. */
  pull: z.number().optional(),
  weightDecay: z.number(),
  optimizer: optimizerSchema.optional(),
  /** The parts of the vector that Muon treats as matrices. */
  innerMatrices: z
    .array(z.object({ offset: z.int().min(0), rows: z.int().min(1), columns: z.int().min(1) }))
    .optional(),
  /** The number of local steps that each worker takes in a round, by rank. */
  ownSteps: z.array(z.int().min(1)).optional(),
  initial: z.array(z.number()),
  checkpoints: z.array(
    z.object({
      step: z.int(),
      /** The expected model of each worker. */
      x: matrixSchema,
      sentScalars: z.number().optional(),
      /** The expected mean of the points at which the algorithm wants to be tested. */
      evaluationX: z.array(z.number()).optional(),
    }),
  ),
  tolerance: z.number(),
})

/**
 * Runs a reference case on a backend. Compares models, evaluated points and the number of floats
 * sent at every checkpoint.
 * @throws ZodError if the file has another format
 */
export async function verifyTrajectory(json: unknown, backend: Backend): Promise<CaseResult> {
  const reference = trajectorySchema.parse(json)
  const { id, tolerance, checkpoints, topology } = reference
  const { id: algorithm, ...hyperparameters } = reference.algorithm
  const definition = findAlgorithm(algorithm)
  if (!definition) return { id, status: 'not-implemented', detail: `algorithm ${algorithm}` }
  // A case that omits one of these hyperparameters predates it. It gets the behavior of that time,
  // whatever the algorithm's default is today.
  const hyperparameterSchemas = definition.hyperparameters.shape
  const legacyDefaults = {
    ...('nesterov' in hyperparameterSchemas && { nesterov: false }),
    ...('momentumChanges' in hyperparameterSchemas && { momentumChanges: 'each-step' }),
    ...('overSenders' in hyperparameterSchemas && { overSenders: false }),
  }
  const run = {
    ...reference,
    definition,
    hyperparameters: definition.hyperparameters
      .strict()
      .parse({ ...legacyDefaults, ...hyperparameters }),
    compressor: createCaseCompressor(reference.compressor),
    resetCompressor: createCaseCompressor(reference.resetCompressor),
    matrices: topology.mixingPerStep ?? (topology.mixing ? [topology.mixing] : []),
  }

  const measures: ErrorMeasure[] = []
  await runQuadratic(run, backend, async (step, workers, sentScalars) => {
    const checkpoint = checkpoints.find((candidate) => candidate.step === step)
    if (!checkpoint) return
    const models = await Promise.all(workers.map((worker) => worker.algorithm.model.read()))
    const modelValues = models.flatMap((model) => [...model])
    measures.push({
      name: `models after step ${step}`,
      error: computeRelativeL2Error(modelValues, checkpoint.x.flat()),
      tolerance,
    })
    // Counts are integers, so this tolerance accepts only the exact one.
    const { sentScalars: expectedScalars = sentScalars } = checkpoint
    measures.push({
      name: `${sentScalars} floats sent up to step ${step}`,
      error: Math.abs(sentScalars - expectedScalars),
      tolerance: 0.5,
    })
    if (!checkpoint.evaluationX) return
    const scratch = backend.vectors(reference.dimension).zeros()
    const point = await computeMeanEvaluationPoint(workers, scratch)
    scratch.dispose()
    measures.push({
      name: `evaluated model after step ${step}`,
      error: computeRelativeL2Error(point, checkpoint.evaluationX),
      tolerance,
    })
  })
  return toCaseResult(id, measures)
}

/**
 * Returns the case's compressor. Algorithms that do not compress receive one that they never call.
 */
function createCaseCompressor(
  config: z.infer<typeof compressorSchema> = { id: 'identity' },
): Compressor {
  switch (config.id) {
    case 'top-k':
      return exactTopK(config.k)
    case 'block':
      return createBlockCompressor(config.k, (step) => config.starts[step])
    case 'identity':
      return { compress: async (v) => ({ kind: 'dense', size: v.size, values: await v.read() }) }
    default:
      config satisfies never
      throw new Error('unreachable')
  }
}
