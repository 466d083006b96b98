/*
 * The `ModelRunner` of the WebGPU backend. It records the dispatches of compiled plans, and reads
 * results back as late as possible, so that the GPU always has work.
 */

import { getErrorMessage } from '../../base/errors.ts'
import { type Vector, VectorSpace } from '../../base/vector.ts'
import type { Batch } from '../../data/stored-images.ts'
import { initialState } from '../../models/initialize.ts'
import type { Mode, Model } from '../../models/types.ts'
import type { Purpose } from '../../plan/writer.ts'
import { getBatchNormPartSize } from '../parts.ts'
import { PartwiseGradient } from '../partwise-gradient.ts'
import { countExamples, type PlanCache, parseResults } from '../plans.ts'
import type { ModelRunner, SelfTest } from '../types.ts'
import type { Commands, PendingRead } from './commands.ts'
import type { GpuPlan } from './compiled.ts'
import { beginCalibrationPass } from './moments.ts'
import type { TestedPlan } from './self-test.ts'
import { recordNetworks, recordResultsRead, type StepBatcher } from './training-steps.ts'
import type { GpuDevice } from './vectors/device.ts'

export interface WgslRunnerParts {
  commands: Commands
  plans: PlanCache<GpuPlan & { steps: StepBatcher }>
  vectors: GpuDevice
  /**
   * Runs the self-test of a plan, unless its shaders have had it.
   * @throws LabError `backend` if it fails
   */
  verify(plan: TestedPlan): Promise<SelfTest>
  /** The number of images to evaluate at a time. */
  evaluationBatch: number
}

/**
 * How many steps are submitted before the first loss is awaited. Browsers take some milliseconds to
 * report a finished step, and this many keep the GPU busy even with steps of 2 ms.
 */
const STEPS_AHEAD = 4

/**
 * The largest number of predictions to evaluate at a time. For text, more would need larger buffers
 * than WebGPU guarantees.
 */
const MAX_PREDICTIONS = 8_192

/**
 * Computes loss and gradient of a model with compiled plans, one for each purpose and batch size.
 * @param workerCount the number of simulated workers whose gradients are computed in the same
 * dispatches
 */
export function createWgslRunner(
  model: Model,
  { commands, plans, vectors, verify, ...parts }: WgslRunnerParts,
  workerCount = 1,
): ModelRunner {
  const evaluationBatch = Math.min(
    parts.evaluationBatch,
    MAX_PREDICTIONS / model.positions,
    findMaxBatchForBinding(model),
  )
  plans.addUser(model)
  const space = new VectorSpace(vectors, model.size)
  const state = model.stateSize > 0 ? space.allocate(model.stateSize) : null
  state?.write(initialState(model))
  /** the results of the last gradient, in parts */
  let pendingResults: PendingRead[] = []
  let isDisposed = false
  let lastLoss = Promise.resolve(Number.NaN)

  /** The plans that have passed the self-test; null before `prepare`, when none is tested. */
  let verifiedPlans: Set<GpuPlan> | null = null

  const compile = (batch: number, purpose: Purpose, mode?: Mode) =>
    plans.get(model, batch, purpose, { mode, networks: purpose === 'gradient' ? workerCount : 1 })
  /**
   * Returns a plan that has passed its self-test. A run can need further plans later, such as one
   * for another batch size. If such a plan fails, the device is given up, and the run recovers as
   * after a lost device.
   */
  async function getVerifiedPlan(batch: number, purpose: Purpose, mode?: Mode) {
    try {
      const gpuPlan = await compile(batch, purpose, mode)
      if (verifiedPlans && !verifiedPlans.has(gpuPlan))
        await verify({ compiled: gpuPlan, purpose, mode })
      verifiedPlans?.add(gpuPlan)
      return gpuPlan
    } catch (error) {
      const areKernelsToBlame = true
      if (verifiedPlans) commands.fail(getErrorMessage(error), areKernelsToBlame)
      throw error
    }
  }
  const record = (gpuPlan: GpuPlan, parameters: Vector, batch: Batch) =>
    recordNetworks(commands, gpuPlan, [{ parameters, state, batch }])

  const partwiseGradient = new PartwiseGradient({ model, space, state })

  return {
    model,
    space,
    state,

    async gradient(parameters, batch, into) {
      // A step ends with a request for its loss.
      const continuesStep = pendingResults.length > 0
      for (const pendingRead of pendingResults) pendingRead.drop()
      pendingResults = []
      await partwiseGradient.compute(batch, into, async (part, partGradient) => {
        const { steps: stepBatcher } = await getVerifiedPlan(
          countExamples(model, part),
          'gradient',
          part.mode,
        )
        pendingResults.push(
          await stepBatcher.record({
            parameters,
            gradient: partGradient,
            state,
            batch: part,
            continuesStep,
            hasWorkerLeft: () => isDisposed,
          }),
        )
      })
    },

    loss() {
      if (pendingResults.length > 0)
        lastLoss = computeMeanLoss(pendingResults.map((pendingRead) => pendingRead.read()))
      pendingResults = []
      return lastLoss
    },

    stepsAhead: STEPS_AHEAD,

    evaluationBatch,

    async evaluate(parameters, batch) {
      const gpuPlan = await getVerifiedPlan(
        roundUpToPowerOfTwo(countExamples(model, batch)),
        'evaluation',
      )
      record(gpuPlan, parameters, batch)
      return parseResults(
        new Float32Array(await recordResultsRead(commands, gpuPlan, batch).read()),
      )
    },

    async logits(parameters, batch, mode) {
      const gpuPlan = await getVerifiedPlan(countExamples(model, batch), 'logits', mode)
      record(gpuPlan, parameters, batch)
      const { logits } = gpuPlan.plan
      return new Float32Array(await commands.read(gpuPlan.locate(logits), logits.size * 4))
    },

    beginPass: (parameters, batch) =>
      beginCalibrationPass(commands, () => compile(countExamples(model, batch), 'calibration'), {
        parameters,
        state,
        batch,
      }),

    async prepare(batch, { evaluated = batch, frozenMode, onProgress } = {}) {
      const trainingBatchSize = getBatchNormPartSize(model, batch)
      const neededPlans: { purpose: Purpose; size: number; mode?: Mode }[] = [
        { purpose: model.size > 0 ? 'gradient' : 'logits', size: trainingBatchSize },
      ]
      if (frozenMode)
        neededPlans.push({ purpose: 'gradient', size: trainingBatchSize, mode: frozenMode })
      if (evaluated > 0) {
        const size = roundUpToPowerOfTwo(Math.min(evaluated, evaluationBatch))
        neededPlans.push({ purpose: 'evaluation', size })
      }
      let finishedStages = 0
      const reportStageDone = () => onProgress?.(++finishedStages / (2 * neededPlans.length))
      const tests = neededPlans.map(async ({ purpose, size, mode }) => {
        const gpuPlan = await compile(size, purpose, mode).finally(reportStageDone)
        return verify({ purpose, compiled: gpuPlan, mode }).finally(reportStageDone)
      })
      // All tests must have ended before an error is thrown, because the caller then frees their
      // plans.
      await Promise.allSettled(tests)
      const [trainingTest] = await Promise.all(tests)
      verifiedPlans ??= new Set()
      return trainingTest
    },

    dispose() {
      isDisposed = true
      for (const pendingRead of pendingResults.splice(0)) pendingRead.drop()
      partwiseGradient.dispose()
      state?.dispose()
      plans.removeUser(model)
    },
  }
}

/** WebGPU's default limit for a binding. */
const MAX_BINDING_BYTES = 2 ** 27

/** The largest power of two of examples with which every activation stays within that limit. */
function findMaxBatchForBinding({ nodes }: Model): number {
  const largestActivationBytes = Math.max(
    ...nodes.map(({ shape }) => shape.reduce((bytes, size) => bytes * size, 4)),
  )
  return 1 << (31 - Math.clz32(Math.max(1, MAX_BINDING_BYTES / largestActivationBytes)))
}

/**
 * In evaluation, examples do not affect each other, so the plan for the next power of two will do.
 */
const roundUpToPowerOfTwo = (count: number) => 1 << (32 - Math.clz32(count - 1))

async function computeMeanLoss(readings: Promise<ArrayBuffer>[]): Promise<number> {
  const parts = (await Promise.all(readings)).map((results) =>
    parseResults(new Float32Array(results)),
  )
  return (
    parts.reduce((sum, { lossSum, predictions }) => sum + lossSum / predictions.length, 0) /
    parts.length
  )
}
