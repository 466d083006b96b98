/*
 * Some drivers compute nonsense without reporting an error. So a compiled plan is compared with the
 * engine on the CPU before a run uses it: with the run's own shaders and batch size, and with other
 * weights and examples for each network of a dispatch. A batch repeats a few examples, and the CPU
 * computes only these, which gives the same mean loss and batch statistics.
 */

import { lengthOf, productOf, relativeError } from '../../base/sums.ts'
import type { Batch } from '../../data/stored-images.ts'
import type { Mode, Model } from '../../models/types.ts'
import type { Purpose } from '../../plan/writer.ts'
import { hasSimd } from '../choose.ts'
import { divisorUpTo } from '../parts.ts'
import { countOf, resultsOf } from '../plans.ts'
import { batchStatistics, trialBatch, trialParameters, trialState } from '../trial-data.ts'
import type { Backend, EvaluationResult, ModelRunner, SelfTest, WgslName } from '../types.ts'
import type { PlanOnDevice } from './compiled.ts'
import type { KernelMemory } from './kernel.ts'
import { recordNetworks, resultsLater } from './training-steps.ts'
import type { VectorKernels } from './vectors/kernels.ts'
import { GpuVector } from './vectors/vector.ts'

/** What rounding can change in the results of a backend. */
interface Rounding {
  /** relative error that is always allowed */
  tolerance: number
  /**
   * Deep networks amplify rounding errors. So an error may be `times` the effect that relative
   * changes of this size in all parameters have on the CPU.
   */
  nudge: number
  times: number
  /** the same for the gradient of a single tensor; 0 if that is exact enough without */
  timesInTensor: number
  /**
   * If the gradient of a tensor should be zero, it consists of rounding errors, which are up to
   * this share of the whole gradient.
   */
  nothing: number
}
const roundings: Record<WgslName, Rounding> = {
  wgsl: { tolerance: 1e-3, nudge: 2 ** -22, times: 10, timesInTensor: 0, nothing: 1e-4 },
  // A float16 is off by about 2^-11. Measured on CNNs, transformers and GPTs, the gradient's error
  // is about as large as the effect of such changes.
  'wgsl-f16': { tolerance: 4e-3, nudge: 2 ** -11, times: 4, timesInTensor: 4, nothing: 1e-3 },
}
/** relative error allowed in the gradient of each tensor */
const TENSOR_TOLERANCE = 5e-2
/** Where the two largest logits are nearly equal, rounding decides the prediction. */
const MAX_OTHER_PREDICTIONS = 0.05
/** The most different examples of the first network, and of each other one. */
const [MAX_EXAMPLES, MAX_OTHER_EXAMPLES] = [16, 4]
const MIN_NORMALIZED = 8
/**
 * An input of a ReLU can be zero within rounding errors by chance, and among many networks that is
 * likely. Such a network gets other data.
 */
const TRIES = 6
/**
 * Chance does not explain an error of the loss or the gradient that is this many times the
 * tolerance.
 */
const GROSS = { loss: 5, gradient: 200 }

export interface TestedPlan {
  compiled: PlanOnDevice
  purpose: Purpose
  mode?: Mode
}

/** What one network gets. `batch` repeats the examples of `few`. */
interface Trial {
  parameters: Float32Array
  state: Float32Array
  few: Batch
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
export async function selfTest(
  backend: WgslName,
  vectors: VectorKernels,
  tested: TestedPlan,
): Promise<SelfTest | string> {
  const { plan, networks } = tested.compiled
  const rounding = roundings[backend]
  const oracle = (await openOracle()).runner(plan.model)
  const unproven = new Set(Array(networks).keys())
  const result = { loss: 0, gradient: 0, speedup: 0 }
  const trials: Trial[] = []
  try {
    for (let attempt = 0; unproven.size > 0; attempt++) {
      // A network keeps its labels, so that another try cannot avoid a class whose gradient is
      // wrong.
      const firstSeed = attempt * networks * plan.model.classes
      for (const network of unproven)
        trials[network] = await trialFor(tested, oracle, network, firstSeed + network)
      const [found, gpuMs] = await timed(() => onGpu(vectors, tested, trials))
      for (const network of unproven) {
        const [trial, mine] = [trials[network], found[network]]
        const [its, cpuMs] = await timed(() => onCpu(oracle, tested, trial))
        const faultBeside = (nudged: Outcome) => faultOf(plan.model, mine, its, nudged, rounding)
        const faultAfter = async (nudge: number) =>
          faultBeside(await onCpu(oracle, tested, trial, nudge))
        // A ReLU that one nudge flips by chance must not excuse a fault. What the network really
        // amplifies shows in both directions.
        const fault =
          faultBeside(its) &&
          ((await faultAfter(rounding.nudge)) ?? (await faultAfter(-rounding.nudge)))
        const loss = lossError(mine, its)
        const gradient =
          mine.gradient && its.gradient ? relativeError(mine.gradient, its.gradient) : 0
        const mayBeChance =
          loss < GROSS.loss * rounding.tolerance && gradient < GROSS.gradient * rounding.tolerance
        if (fault && (!mayBeChance || attempt + 1 === TRIES))
          return networks > 1 ? `in worker ${network} of ${networks}, ${fault}` : fault
        if (fault) continue
        unproven.delete(network)
        result.loss = Math.max(result.loss, loss)
        result.gradient = Math.max(result.gradient, gradient)
        result.speedup = ((cpuMs / countOf(plan.model, trial.few)) * plan.batch * networks) / gpuMs
      }
    }
    return result
  } finally {
    oracle.dispose()
  }
}

async function trialFor(
  tested: TestedPlan,
  oracle: ModelRunner,
  network: number,
  seed: number,
): Promise<Trial> {
  const { model, batch: count } = tested.compiled.plan
  let different = divisorUpTo(count, network === 0 ? MAX_EXAMPLES : MAX_OTHER_EXAMPLES)
  while (different < count && (different < fewestExamples(model) || count % different > 0))
    different++
  const [few, batch] = [different, count].map((size) => ({
    ...trialBatch(model, size, seed, different),
    mode: frozenModeOf(tested.mode),
  }))
  const trial = {
    parameters: trialParameters(model, seed),
    state: trialState(model, seed),
    few,
    batch,
  }
  if (!model.normalizes || learnsStatistics(tested)) return trial
  // With running statistics that do not fit the weights, activations would grow from layer to
  // layer.
  const { statistics } = await onCpu(
    oracle,
    { purpose: 'gradient' },
    { ...trial, few: trialBatch(model, MAX_EXAMPLES, seed) },
  )
  return { ...trial, state: statistics ?? trial.state }
}

/**
 * BatchNorm over a few values amplifies rounding errors beyond any tolerance, and torchvision's
 * networks end with one pixel on small images.
 */
const fewestExamples = ({ nodes }: Model) =>
  Math.max(
    ...nodes.map(({ layer, shape }) =>
      layer.op === 'batch-norm' ? Math.max(2, MIN_NORMALIZED / productOf(shape.slice(0, -1))) : 1,
    ),
  )

const frozenModeOf = (mode?: Mode) => (mode === 'frozen' || mode === 'folded' ? mode : undefined)

const learnsStatistics = ({ purpose, mode }: Omit<TestedPlan, 'compiled'>) =>
  purpose === 'gradient' && !frozenModeOf(mode)

async function onGpu(
  vectors: VectorKernels,
  tested: TestedPlan,
  trials: readonly Trial[],
): Promise<Outcome[]> {
  const { compiled, purpose } = tested
  const { commands } = vectors
  const { model, logits, batch: count } = compiled.plan
  const uploaded = (values: Float32Array) => {
    const vector = new GpuVector(values.length, vectors)
    vector.write(values)
    return vector
  }
  const inputs = trials.map(({ parameters, state, batch }) => ({
    at: uploaded(parameters),
    state: state.length > 0 ? uploaded(state) : null,
    batch,
  }))
  recordNetworks(commands, compiled, inputs)
  for (const vector of inputs.flatMap(({ at, state }) => [at, state])) vector?.dispose()
  const outcomes = trials.map(async ({ batch, state }, network): Promise<Outcome> => {
    const read = async (at: KernelMemory, size: number) =>
      new Float32Array(await commands.read(compiled.placeOf(at, network), size * 4))
    const [results, values, after] = await Promise.all([
      purpose === 'logits' ? null : resultsLater(commands, compiled, batch, network).read(),
      purpose === 'gradient' ? read('gradient', model.size) : read(logits, logits.size),
      model.normalizes && learnsStatistics(tested) ? read('state', model.stateSize) : undefined,
    ])
    if (!results) return { logits: values }
    const { lossSum, ...predicted } = resultsOf(new Float32Array(results))
    const loss = lossSum / batch.labels.length
    if (purpose !== 'gradient') return { loss, logits: values, ...predicted }
    return {
      loss,
      gradient: values,
      statistics: after && batchStatistics(model, state, after, count),
    }
  })
  return Promise.all(outcomes)
}

/** @param nudge relative change of each parameter, to see the effect of rounding */
async function onCpu(
  runner: ModelRunner,
  { purpose, mode }: Omit<TestedPlan, 'compiled'>,
  trial: Trial,
  nudge = 0,
): Promise<Outcome> {
  const { parameters, state, few } = trial
  const [x, g] = [runner.space.zeros(), runner.space.zeros()]
  x.write(
    nudge ? parameters.map((value, i) => value * (1 + (i % 2 === 0 ? nudge : -nudge))) : parameters,
  )
  runner.state?.write(state)
  try {
    if (purpose === 'gradient') {
      await runner.gradient(x, few, g)
      const after = await runner.state?.read()
      const statistics =
        after && batchStatistics(runner.model, state, after, countOf(runner.model, few))
      return { loss: await runner.loss(), gradient: await g.read(), statistics }
    }
    const logits = await runner.logits(x, few, mode ?? 'evaluation')
    if (purpose === 'logits') return { logits }
    const { lossSum, ...predicted } = await runner.evaluate(x, few)
    return { loss: lossSum / few.labels.length, logits, ...predicted }
  } finally {
    x.dispose()
    g.dispose()
  }
}

const lossError = ({ loss = 1 }: Outcome, { loss: expected = 1 }: Outcome) =>
  Math.abs(loss - expected) / expected

/**
 * Says what is wrong with the first outcome, if anything. Conditions are negated so that NaN counts
 * as wrong.
 * @param nudged the second outcome after small changes of the parameters
 */
function faultOf(
  model: Model,
  mine: Outcome,
  its: Outcome,
  nudged: Outcome,
  rounding: Rounding,
): string | null {
  const { tolerance, times, timesInTensor, nothing } = rounding
  const off = (what: string, error: number, allowed: number) =>
    `${what} off by ${error.toPrecision(2)}; allowed: up to ${allowed.toPrecision(2)}`
  const ofLoss = Math.max(tolerance, times * lossError(nudged, its))
  if (!(lossError(mine, its) <= ofLoss)) return off('loss', lossError(mine, its), ofLoss)
  for (const name of ['gradient', 'statistics', 'logits', 'probabilities'] as const) {
    const [own, expected, moved] = [mine[name], its[name], nudged[name]]
    if (!own || !expected || !moved) continue
    const error = relativeError(
      own,
      own.length === expected.length ? expected : own.map((_, k) => expected[k % expected.length]),
    )
    const amplified = times * relativeError(moved, expected)
    if (!(error <= Math.max(tolerance, amplified)))
      return off(name, error, Math.max(tolerance, amplified))
    if (name !== 'gradient') continue
    const negligible = nothing * lengthOf(expected)
    for (const { name, offset, size } of model.parameters) {
      const [ownPart, expectedPart, movedPart] = [own, expected, moved].map((values) =>
        values.subarray(offset, offset + size),
      )
      const error = relativeError(ownPart, expectedPart)
      const allowed = Math.max(
        TENSOR_TOLERANCE,
        amplified,
        timesInTensor && timesInTensor * relativeError(movedPart, expectedPart),
      )
      if (error > allowed && error * lengthOf(expectedPart) > negligible)
        return off(`gradient of ${name}`, error, allowed)
    }
  }
  const [own, expected] = [mine.predictions, its.predictions]
  if (!own || !expected) return null
  const others = own.filter((value, k) => value !== expected[k % expected.length]).length
  return others > MAX_OTHER_PREDICTIONS * own.length
    ? `${others} of ${own.length} predictions differ`
    : null
}

/** Browsers round their clocks, so a time may seem to be zero. */
async function timed<T>(work: () => Promise<T>): Promise<[result: T, ms: number]> {
  const start = performance.now()
  return [await work(), Math.max(0.01, performance.now() - start)]
}

/** Opens the backend to compare with. Its code is loaded only for this. */
async function openOracle(): Promise<Backend> {
  const choice = { reason: 'self-test', adapter: null, hardware: false, selfTest: null }
  if (hasSimd()) return (await import('../simd/backend.ts')).openSimd({ ...choice, name: 'simd' })
  return (await import('../tfjs/backend.ts')).openTfjs({ ...choice, name: 'wasm' })
}
