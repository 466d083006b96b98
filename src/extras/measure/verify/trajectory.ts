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
import { type CaseResult, type Measure, relativeError, resultOf } from './case-result.ts'

const matrix = z.array(z.array(z.number()))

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
  problem: z.object({ kind: z.literal('quadratic'), curvature: matrix, minimizer: matrix }),
  algorithm: z.looseObject({ id: z.string() }),
  compressor: compressorSchema.optional(),
  resetCompressor: compressorSchema.optional(),
  topology: z.object({ mixing: matrix.optional(), mixingPerStep: z.array(matrix).optional() }),
  learningRate: z.array(z.number()),
  pull: z.number().optional(),
  weightDecay: z.number(),
  optimizer: optimizerSchema.optional(),
  innerMatrices: z
    .array(z.object({ offset: z.int().min(0), rows: z.int().min(1), columns: z.int().min(1) }))
    .optional(),
  ownSteps: z.array(z.int().min(1)).optional(),
  initial: z.array(z.number()),
  checkpoints: z.array(
    z.object({
      step: z.int(),
      x: matrix,
      sentScalars: z.number().optional(),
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
  // What a case does not mention means what it meant when there was nothing else, whatever the
  // algorithm's default is today.
  const own = definition.hyperparameters.shape
  const first = {
    ...('nesterov' in own && { nesterov: false }),
    ...('momentumChanges' in own && { momentumChanges: 'each-step' }),
    ...('overSenders' in own && { overSenders: false }),
  }
  const run = {
    ...reference,
    definition,
    hyperparameters: definition.hyperparameters.strict().parse({ ...first, ...hyperparameters }),
    compressor: compressorOf(reference.compressor),
    resetCompressor: compressorOf(reference.resetCompressor),
    matrices: topology.mixingPerStep ?? (topology.mixing ? [topology.mixing] : []),
  }

  const measures: Measure[] = []
  await runQuadratic(run, backend, async (step, workers, sentScalars) => {
    const checkpoint = checkpoints.find((candidate) => candidate.step === step)
    if (!checkpoint) return
    const models = await Promise.all(workers.map((worker) => worker.algorithm.model.read()))
    const flat = models.flatMap((model) => [...model])
    measures.push({
      name: `models after step ${step}`,
      error: relativeError(flat, checkpoint.x.flat()),
      tolerance,
    })
    // Counts are whole numbers, so this tolerance accepts only the exact one.
    const { sentScalars: expected = sentScalars } = checkpoint
    measures.push({
      name: `${sentScalars} floats sent up to step ${step}`,
      error: Math.abs(sentScalars - expected),
      tolerance: 0.5,
    })
    if (!checkpoint.evaluationX) return
    const scratch = backend.vectors(reference.dimension).zeros()
    const point = await computeMeanEvaluationPoint(workers, scratch)
    scratch.dispose()
    measures.push({
      name: `evaluated model after step ${step}`,
      error: relativeError(point, checkpoint.evaluationX),
      tolerance,
    })
  })
  return resultOf(id, measures)
}

/**
 * Returns the case's compressor. Algorithms that do not compress receive one that they never call.
 */
function compressorOf(config: z.infer<typeof compressorSchema> = { id: 'identity' }): Compressor {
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
