/* Trains and evaluates a model on the GPU. */

import { messageOf } from '../../base/errors.ts'
import type { Vector } from '../../base/vector.ts'
import type { Batch } from '../../data/stored-images.ts'
import { initialState } from '../../models/initialize.ts'
import type { Mode, Model } from '../../models/types.ts'
import type { Purpose } from '../../plan/writer.ts'
import { InParts } from '../in-parts.ts'
import { normalizedTogether } from '../parts.ts'
import { countOf, type Plans, resultsOf } from '../plans.ts'
import type { ModelRunner, SelfTest } from '../types.ts'
import type { Commands, Reading } from './commands.ts'
import type { PlanOnDevice } from './compiled.ts'
import { measureMoments } from './moments.ts'
import type { TestedPlan } from './self-test.ts'
import { recordNetworks, resultsLater, type TrainingSteps } from './training-steps.ts'
import type { VectorKernels } from './vectors/kernels.ts'
import { GpuVector } from './vectors/vector.ts'

export interface WgslParts {
  commands: Commands
  plans: Plans<PlanOnDevice & { steps: TrainingSteps }>
  vectors: VectorKernels
  /**
   * Runs the self-test of a plan, unless its shaders have had it.
   * @throws LabError `backend` if it fails
   */
  verify(plan: TestedPlan): Promise<SelfTest>
  /** as in `ModelRunner` */
  evaluationBatch: number
}

/**
 * This is enough for steps of 2 ms, because browsers take some milliseconds to report that
 * something is done.
 */
const STEPS_AHEAD = 4

/**
 * The largest number of predictions to evaluate at a time. For text, more would need buffers that
 * devices need not have.
 */
const MAX_PREDICTIONS = 8_192

/**
 * Computes loss and gradient of a model with compiled plans, one for each purpose and batch size.
 * @param together as in `Backend`
 */
export function wgslRunner(
  model: Model,
  { commands, plans, vectors, verify, ...parts }: WgslParts,
  together = 1,
): ModelRunner {
  const evaluationBatch = Math.min(
    parts.evaluationBatch,
    MAX_PREDICTIONS / model.positions,
    fittingIntoBinding(model),
  )
  plans.use(model)
  const state = model.stateSize > 0 ? new GpuVector(model.stateSize, vectors) : null
  state?.write(initialState(model))
  /** the results of the last gradient, in parts */
  let unread: Reading[] = []
  let isOver = false
  let lastLoss = Promise.resolve(Number.NaN)

  /** The plans that have passed the self-test; null before `prepare`, when none is tested. */
  let verified: Set<PlanOnDevice> | null = null

  const compile = (batch: number, purpose: Purpose, mode?: Mode) =>
    plans.get(model, batch, purpose, { mode, networks: purpose === 'gradient' ? together : 1 })
  /**
   * A run can come to need further plans, such as one for another batch size. If that fails,
   * the run goes on as after a lost device.
   */
  async function planFor(batch: number, purpose: Purpose, mode?: Mode) {
    try {
      const compiled = await compile(batch, purpose, mode)
      if (verified && !verified.has(compiled)) await verify({ compiled, purpose, mode })
      verified?.add(compiled)
      return compiled
    } catch (error) {
      if (verified) commands.fail(messageOf(error), true)
      throw error
    }
  }
  const record = (compiled: PlanOnDevice, at: Vector, batch: Batch) =>
    recordNetworks(commands, compiled, [{ at: at as GpuVector, state, batch }])

  const space = { size: model.size, zeros: () => new GpuVector(model.size, vectors) }
  const inParts = new InParts(
    { model, space, state },
    () => new GpuVector(model.stateSize, vectors),
  )

  return {
    model,
    space,
    state,

    async gradient(at, batch, into) {
      for (const reading of unread) reading.drop()
      unread = []
      await inParts.learn(batch, into, async (part, to) => {
        const { steps } = await planFor(countOf(model, part), 'gradient', part.mode)
        unread.push(
          await steps.record({
            at: at as GpuVector,
            into: to as GpuVector,
            state,
            batch: part,
            isOver: () => isOver,
          }),
        )
      })
    },

    loss() {
      if (unread.length > 0) lastLoss = meanLoss(unread.map((reading) => reading.read()))
      unread = []
      return lastLoss
    },

    stepsAhead: STEPS_AHEAD,

    evaluationBatch,

    async evaluate(at, batch) {
      const compiled = await planFor(evaluatedAtOnce(countOf(model, batch)), 'evaluation')
      record(compiled, at, batch)
      return resultsOf(new Float32Array(await resultsLater(commands, compiled, batch).read()))
    },

    async logits(at, batch, mode) {
      const compiled = await planFor(countOf(model, batch), 'logits', mode)
      record(compiled, at, batch)
      const { logits } = compiled.plan
      return new Float32Array(await commands.read(compiled.placeOf(logits), logits.size * 4))
    },

    async measureMoments(at, batch, meanOffset) {
      const compiled = await compile(countOf(model, batch), 'calibration')
      return measureMoments(commands, compiled, { at: at as GpuVector, state, batch }, meanOffset)
    },

    async prepare(batch, { evaluated = batch, frozenMode, onProgress } = {}) {
      const learned = normalizedTogether(model, batch)
      const needed: { purpose: Purpose; size: number; mode?: Mode }[] = [
        { purpose: model.size > 0 ? 'gradient' : 'logits', size: learned },
      ]
      if (frozenMode) needed.push({ purpose: 'gradient', size: learned, mode: frozenMode })
      if (evaluated > 0) {
        const size = evaluatedAtOnce(Math.min(evaluated, evaluationBatch))
        needed.push({ purpose: 'evaluation', size })
      }
      let done = 0
      const advance = () => onProgress?.(++done / (2 * needed.length))
      const tests = needed.map(async ({ purpose, size, mode }) => {
        const compiled = await compile(size, purpose, mode).finally(advance)
        return verify({ purpose, compiled, mode }).finally(advance)
      })
      // After a failure the caller frees the plans, which no test may be using then.
      await Promise.allSettled(tests)
      const [ofTraining] = await Promise.all(tests)
      verified ??= new Set()
      return ofTraining
    },

    dispose() {
      isOver = true
      for (const reading of unread.splice(0)) reading.drop()
      inParts.dispose()
      state?.dispose()
      plans.leave(model)
    },
  }
}

/** WebGPU's default limit for a binding. */
const BINDING_BYTES = 2 ** 27

/** The largest power of two of examples with which every activation stays within that limit. */
function fittingIntoBinding({ nodes }: Model): number {
  const largest = Math.max(
    ...nodes.map(({ shape }) => shape.reduce((bytes, size) => bytes * size, 4)),
  )
  return 1 << (31 - Math.clz32(Math.max(1, BINDING_BYTES / largest)))
}

/**
 * In evaluation, examples do not affect each other, so the plan for the next power of two will do.
 */
const evaluatedAtOnce = (count: number) => 1 << (32 - Math.clz32(count - 1))

async function meanLoss(readings: Promise<ArrayBuffer>[]): Promise<number> {
  const parts = (await Promise.all(readings)).map((results) => resultsOf(new Float32Array(results)))
  return (
    parts.reduce((sum, { lossSum, predictions }) => sum + lossSum / predictions.length, 0) /
    parts.length
  )
}
