/*
 * Some drivers compute nonsense without reporting an error. So a compiled plan is compared with the
 * engine on the CPU before a run uses it: with the run's own shaders and batch size, and with other
 * weights and examples for each network (a worker's copy of the model) of a dispatch. A batch repeats a few examples, and the CPU
 * computes only these, which gives the same mean loss and batch statistics.
 */

import { computeProduct, euclideanNorm, relativeError } from '../../base/sums.ts'
import { VectorSpace } from '../../base/vector.ts'
import type { Batch } from '../../data/stored-images.ts'
import type { Mode, Model } from '../../models/types.ts'
import type { Purpose } from '../../plan/writer.ts'
import { hasSimd } from '../choose.ts'
import { findLargestDivisor } from '../parts.ts'
import { countExamples, parseResults } from '../plans.ts'
import {
  createTrialBatch,
  createTrialParameters,
  createTrialState,
  recoverBatchStatistics,
} from '../trial-data.ts'
import type { Backend, EvaluationResult, ModelRunner, SelfTest, WgslName } from '../types.ts'
import type { GpuPlan } from './compiled.ts'
import type { KernelMemory } from './kernel.ts'
import { recordNetworks, recordResultsRead } from './training-steps.ts'
import type { GpuDevice } from './vectors/device.ts'

/** The errors that rounding explains in the results of a backend. */
interface Tolerances {
  /** relative error that is always allowed */
  tolerance: number
  /**
   * Deep networks amplify rounding errors. To see by how much, the CPU repeats its computation with
   * all parameters changed by this relative amount. An error may be `amplification` times the
   * effect.
   */
  perturbation: number
  amplification: number
  /** The same factor for the gradient of a single tensor; 0 if that is exact enough without. */
  tensorAmplification: number
  /**
   * If the gradient of a tensor should be zero, it consists of rounding errors, which are up to
   * this share of the whole gradient.
   */
  negligibleShare: number
}
const tolerancesByBackend: Record<WgslName, Tolerances> = {
  wgsl: {
    tolerance: 1e-3,
    perturbation: 2 ** -22,
    amplification: 10,
    tensorAmplification: 0,
    negligibleShare: 1e-4,
  },
  // A float16 is off by about 2^-11. Measured on CNNs, transformers and GPTs, the gradient's error
  // is about as large as the effect of such changes.
  'wgsl-f16': {
    tolerance: 4e-3,
    perturbation: 2 ** -11,
    amplification: 4,
    tensorAmplification: 4,
    negligibleShare: 1e-3,
  },
}
/** relative error allowed in the gradient of each tensor */
const TENSOR_TOLERANCE = 5e-2
/** Where the two largest logits are nearly equal, rounding decides the prediction. */
const MAX_DIFFERING_SHARE = 0.05
/** The largest number of distinct examples for the first network of a dispatch. */
const MAX_EXAMPLES = 16
/** The same for each further network. */
const MAX_EXAMPLES_OF_OTHER_NETWORKS = 4
const MIN_VALUES_PER_CHANNEL = 8
/**
 * An input of a ReLU can be so close to zero that GPU and CPU round it to different sides. Among
 * many networks, that is likely to happen. So a network that fails narrowly is tested again with
 * other data, up to this many times.
 */
const MAX_ATTEMPTS = 6
/**
 * Chance does not explain an error of the loss or the gradient that is this many times the
 * tolerance.
 */
const GROSS_ERROR_FACTORS = { loss: 5, gradient: 200 }

export interface TestedPlan {
  compiled: GpuPlan
  purpose: Purpose
  mode?: Mode
}

/** What one network gets. `batch` repeats the examples of `distinctExamples`. */
interface Trial {
  parameters: Float32Array
  state: Float32Array
  distinctExamples: Batch
  batch: Batch
}

/** What a plan has computed; each purpose has only some of it. */
interface Outcome extends Partial<Pick<EvaluationResult, 'predictions' | 'probabilities'>> {
  loss?: number
  gradient?: Float32Array
  logits?: Float32Array
  statistics?: Float32Array
}

/** Resolves with the largest errors of any network, or with a sentence about what is wrong. */
export async function runSelfTest(
  backend: WgslName,
  vectors: GpuDevice,
  testedPlan: TestedPlan,
): Promise<SelfTest | string> {
  const { plan, networks } = testedPlan.compiled
  const tolerances = tolerancesByBackend[backend]
  const cpuRunner = (await openReferenceBackend()).runner(plan.model)
  const untestedNetworks = new Set(Array(networks).keys())
  const result = { loss: 0, gradient: 0, speedup: 0 }
  const trials: Trial[] = []
  try {
    for (let attempt = 0; untestedNetworks.size > 0; attempt++) {
      // Seeds advance by a multiple of the number of classes, so a network keeps its labels.
      // Otherwise another attempt could avoid a class whose gradient is wrong.
      const firstSeed = attempt * networks * plan.model.classes
      for (const network of untestedNetworks)
        trials[network] = await createTrial(testedPlan, cpuRunner, network, firstSeed + network)
      const [gpuOutcomes, gpuMs] = await measureTime(() =>
        computeOnGpu(vectors, testedPlan, trials),
      )
      for (const network of untestedNetworks) {
        const [trial, gpuOutcome] = [trials[network], gpuOutcomes[network]]
        const [cpuOutcome, cpuMs] = await measureTime(() =>
          computeOnCpu(cpuRunner, testedPlan, trial),
        )
        const findFaultGiven = (perturbed: Outcome) =>
          findFault(plan.model, gpuOutcome, cpuOutcome, perturbed, tolerances)
        const findFaultAfterPerturbing = async (perturbation: number) =>
          findFaultGiven(await computeOnCpu(cpuRunner, testedPlan, trial, perturbation))
        // An error counts as rounding only if perturbations in both directions explain it. A single
        // one could flip a ReLU by chance, and so excuse a real fault.
        const fault =
          findFaultGiven(cpuOutcome) &&
          ((await findFaultAfterPerturbing(tolerances.perturbation)) ??
            (await findFaultAfterPerturbing(-tolerances.perturbation)))
        const lossError = computeLossError(gpuOutcome, cpuOutcome)
        const gradientError =
          gpuOutcome.gradient && cpuOutcome.gradient
            ? relativeError(gpuOutcome.gradient, cpuOutcome.gradient)
            : 0
        const mayBeChance =
          lossError < GROSS_ERROR_FACTORS.loss * tolerances.tolerance &&
          gradientError < GROSS_ERROR_FACTORS.gradient * tolerances.tolerance
        if (fault && (!mayBeChance || attempt + 1 === MAX_ATTEMPTS))
          return networks > 1 ? `in worker ${network} of ${networks}, ${fault}` : fault
        if (fault) continue
        untestedNetworks.delete(network)
        result.loss = Math.max(result.loss, lossError)
        result.gradient = Math.max(result.gradient, gradientError)
        result.speedup =
          ((cpuMs / countExamples(plan.model, trial.distinctExamples)) * plan.batch * networks) /
          gpuMs
      }
    }
    return result
  } finally {
    cpuRunner.dispose()
  }
}

async function createTrial(
  testedPlan: TestedPlan,
  cpuRunner: ModelRunner,
  network: number,
  seed: number,
): Promise<Trial> {
  const { model, batch: count } = testedPlan.compiled.plan
  let distinctCount = findLargestDivisor(
    count,
    network === 0 ? MAX_EXAMPLES : MAX_EXAMPLES_OF_OTHER_NETWORKS,
  )
  while (
    distinctCount < count &&
    (distinctCount < countMinExamples(model) || count % distinctCount > 0)
  )
    distinctCount++
  const [distinctExamples, batch] = [distinctCount, count].map((size) => ({
    ...createTrialBatch(model, size, seed, distinctCount),
    mode: toFrozenMode(testedPlan.mode),
  }))
  const trial = {
    parameters: createTrialParameters(model, seed),
    state: createTrialState(model, seed),
    distinctExamples,
    batch,
  }
  if (!model.batchNormScope || updatesRunningStatistics(testedPlan)) return trial
  // With running statistics that do not fit the weights, activations would grow from layer to
  // layer.
  const { statistics } = await computeOnCpu(
    cpuRunner,
    { purpose: 'gradient' },
    { ...trial, distinctExamples: createTrialBatch(model, MAX_EXAMPLES, seed) },
  )
  return { ...trial, state: statistics ?? trial.state }
}

/**
 * Returns the fewest distinct examples that a test needs. BatchNorm over a few values amplifies
 * rounding errors beyond any tolerance, and torchvision's networks end with one pixel on small
 * images.
 */
const countMinExamples = ({ nodes }: Model) =>
  Math.max(
    ...nodes.map(({ layer, shape }) =>
      layer.op === 'batch-norm'
        ? Math.max(2, MIN_VALUES_PER_CHANNEL / computeProduct(shape.slice(0, -1)))
        : 1,
    ),
  )

const toFrozenMode = (mode?: Mode) => (mode === 'frozen' || mode === 'folded' ? mode : undefined)

const updatesRunningStatistics = ({ purpose, mode }: Omit<TestedPlan, 'compiled'>) =>
  purpose === 'gradient' && !toFrozenMode(mode)

async function computeOnGpu(
  vectors: GpuDevice,
  testedPlan: TestedPlan,
  trials: readonly Trial[],
): Promise<Outcome[]> {
  const { compiled, purpose } = testedPlan
  const { commands } = vectors
  const { model, logits, batch: count } = compiled.plan
  const upload = (values: Float32Array) =>
    new VectorSpace(vectors, values.length).allocate().write(values)
  const inputs = trials.map(({ parameters, state, batch }) => ({
    parameters: upload(parameters),
    state: state.length > 0 ? upload(state) : null,
    batch,
  }))
  recordNetworks(commands, compiled, inputs)
  for (const vector of inputs.flatMap((input) => [input.parameters, input.state])) vector?.dispose()
  const outcomes = trials.map(async ({ batch, state }, network): Promise<Outcome> => {
    const read = async (at: KernelMemory, size: number) =>
      new Float32Array(await commands.read(compiled.locate(at, network), size * 4))
    const [results, values, stateAfter] = await Promise.all([
      purpose === 'logits' ? null : recordResultsRead(commands, compiled, batch, network).read(),
      purpose === 'gradient' ? read('gradient', model.size) : read(logits, logits.size),
      model.batchNormScope && updatesRunningStatistics(testedPlan)
        ? read('state', model.stateSize)
        : undefined,
    ])
    if (!results) return { logits: values }
    const { lossSum, ...predictionResults } = parseResults(new Float32Array(results))
    const loss = lossSum / batch.labels.length
    if (purpose !== 'gradient') return { loss, logits: values, ...predictionResults }
    return {
      loss,
      gradient: values,
      statistics: stateAfter && recoverBatchStatistics(model, state, stateAfter, count),
    }
  })
  return Promise.all(outcomes)
}

/** @param perturbation the relative change of each parameter, to see the effect of rounding */
async function computeOnCpu(
  runner: ModelRunner,
  { purpose, mode }: Omit<TestedPlan, 'compiled'>,
  trial: Trial,
  perturbation = 0,
): Promise<Outcome> {
  const { parameters, state, distinctExamples } = trial
  const [x, g] = [runner.space.zeros(), runner.space.zeros()]
  x.write(
    perturbation
      ? parameters.map((value, i) => value * (1 + (i % 2 === 0 ? perturbation : -perturbation)))
      : parameters,
  )
  runner.state?.write(state)
  try {
    if (purpose === 'gradient') {
      await runner.gradient(x, distinctExamples, g)
      const stateAfter = await runner.state?.read()
      const statistics =
        stateAfter &&
        recoverBatchStatistics(
          runner.model,
          state,
          stateAfter,
          countExamples(runner.model, distinctExamples),
        )
      return { loss: await runner.loss(), gradient: await g.read(), statistics }
    }
    const logits = await runner.logits(x, distinctExamples, mode ?? 'evaluation')
    if (purpose === 'logits') return { logits }
    const { lossSum, ...predictionResults } = await runner.evaluate(x, distinctExamples)
    return { loss: lossSum / distinctExamples.labels.length, logits, ...predictionResults }
  } finally {
    x.dispose()
    g.dispose()
  }
}

const computeLossError = ({ loss = 1 }: Outcome, { loss: expected = 1 }: Outcome) =>
  Math.abs(loss - expected) / expected

/**
 * Says what is wrong with the GPU's outcome, if anything. Conditions are negated so that NaN counts
 * as wrong.
 * @param perturbed the CPU's outcome after small changes of the parameters
 */
function findFault(
  model: Model,
  gpuOutcome: Outcome,
  cpuOutcome: Outcome,
  perturbed: Outcome,
  tolerances: Tolerances,
): string | null {
  const { tolerance, amplification, tensorAmplification, negligibleShare } = tolerances
  const describeError = (subject: string, error: number, allowed: number) =>
    `${subject} off by ${error.toPrecision(2)}; allowed: up to ${allowed.toPrecision(2)}`
  const allowedLossError = Math.max(
    tolerance,
    amplification * computeLossError(perturbed, cpuOutcome),
  )
  if (!(computeLossError(gpuOutcome, cpuOutcome) <= allowedLossError))
    return describeError('loss', computeLossError(gpuOutcome, cpuOutcome), allowedLossError)
  for (const name of ['gradient', 'statistics', 'logits', 'probabilities'] as const) {
    const [actual, expected, perturbedValues] = [
      gpuOutcome[name],
      cpuOutcome[name],
      perturbed[name],
    ]
    if (!actual || !expected || !perturbedValues) continue
    const error = relativeError(
      actual,
      actual.length === expected.length
        ? expected
        : actual.map((_, k) => expected[k % expected.length]),
    )
    const amplifiedError = amplification * relativeError(perturbedValues, expected)
    if (!(error <= Math.max(tolerance, amplifiedError)))
      return describeError(name, error, Math.max(tolerance, amplifiedError))
    if (name !== 'gradient') continue
    const negligibleNorm = negligibleShare * euclideanNorm(expected)
    for (const { name, offset, size } of model.parameters) {
      const [actualPart, expectedPart, perturbedPart] = [actual, expected, perturbedValues].map(
        (values) => values.subarray(offset, offset + size),
      )
      const error = relativeError(actualPart, expectedPart)
      const allowed = Math.max(
        TENSOR_TOLERANCE,
        amplifiedError,
        tensorAmplification && tensorAmplification * relativeError(perturbedPart, expectedPart),
      )
      if (error > allowed && error * euclideanNorm(expectedPart) > negligibleNorm)
        return describeError(`gradient of ${name}`, error, allowed)
    }
  }
  const [actual, expected] = [gpuOutcome.predictions, cpuOutcome.predictions]
  if (!actual || !expected) return null
  const differingCount = actual.filter((value, k) => value !== expected[k % expected.length]).length
  return differingCount > MAX_DIFFERING_SHARE * actual.length
    ? `${differingCount} of ${actual.length} predictions differ`
    : null
}

/** Browsers round their clocks, so a time may seem to be zero. */
async function measureTime<T>(work: () => Promise<T>): Promise<[result: T, ms: number]> {
  const start = performance.now()
  return [await work(), Math.max(0.01, performance.now() - start)]
}

/** Opens the backend to compare with. Its code is loaded only for this. */
async function openReferenceBackend(): Promise<Backend> {
  const choice = { reason: 'self-test', adapter: null, hardware: false, selfTest: null }
  if (hasSimd())
    return (await import('../simd/backend.ts')).openSimdBackend({ ...choice, name: 'simd' })
  return (await import('../tfjs/backend.ts')).openTfjsBackend({ ...choice, name: 'wasm' })
}
