/* Trains and evaluates a model on the GPU. */

import { initialState } from '../../models/index.ts'
import type { Mode, Model } from '../../models/types.ts'
import type { Vector } from '../../vector.ts'
import { InParts } from '../in-parts.ts'
import { normalizedTogether } from '../parts.ts'
import type { Plans } from '../plans.ts'
import { countOf, modeOf, resultsOf } from '../plans.ts'
import type { Batch, ModelRunner, WgslName } from '../types.ts'
import type { Commands, Reading } from './commands.ts'
import type { PlanOnDevice } from './compiled.ts'
import { selfTest } from './self-test.ts'
import { recordNetworks, resultsLater, type TrainingSteps } from './training-steps.ts'
import { GpuVector, type VectorKernels } from './vector.ts'

export interface WgslParts {
  name: WgslName
  commands: Commands
  plans: Plans<PlanOnDevice & { steps: TrainingSteps }>
  vectors: VectorKernels
  /** as in `ModelRunner` */
  evaluationBatch: number
}

/** This is enough for steps of 2 ms, because browsers take some milliseconds to report that something is done. */
const STEPS_AHEAD = 4

/** The largest number of predictions to evaluate at a time. For text, more would need buffers that devices need not have. */
const MAX_PREDICTIONS = 8_192

/**
 * Computes loss and gradient of a model with compiled plans, one for each purpose and batch size.
 * @param together as in `Backend`
 */
export function wgslRunner(model: Model, { name, commands, plans, vectors, ...parts }: WgslParts, together = 1): ModelRunner {
  const evaluationBatch = Math.min(parts.evaluationBatch, MAX_PREDICTIONS / model.positions)
  plans.use(model)
  const state = model.stateSize > 0 ? new GpuVector(model.stateSize, vectors) : null
  state?.write(initialState(model))
  /** the results of the last gradient, in parts */
  let unread: Reading[] = []
  let isOver = false
  let lastLoss = Promise.resolve(Number.NaN)

  const forTraining = (batch: number, mode?: Mode) => plans.get(model, batch, 'gradient', { mode, networks: together })
  const record = (compiled: PlanOnDevice, at: Vector, batch: Batch) =>
    recordNetworks(commands, compiled, [{ at: at as GpuVector, state, batch }])

  const space = { size: model.size, zeros: () => new GpuVector(model.size, vectors) }
  const inParts = new InParts({ model, space, state }, () => new GpuVector(model.stateSize, vectors))

  const runner: ModelRunner = {
    model,
    space,
    state,

    async gradient(at, batch, into) {
      for (const reading of unread) reading.drop()
      unread = []
      await inParts.learn(batch, into, async (part, to) => {
        const { steps } = await forTraining(countOf(model, part), modeOf(part))
        unread.push(await steps.record({ at: at as GpuVector, into: to as GpuVector, state, batch: part, isOver: () => isOver }))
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
      const count = countOf(model, batch)
      // In evaluation, images do not affect each other, so a plan for more images can be used.
      const compiled = await plans.get(model, 1 << (32 - Math.clz32(count - 1)), 'evaluation')
      record(compiled, at, batch)
      return resultsOf(new Float32Array(await resultsLater(commands, compiled, batch).read()))
    },

    async logits(at, batch, mode) {
      const compiled = await plans.get(model, countOf(model, batch), 'logits', { mode })
      record(compiled, at, batch)
      const { logits } = compiled.plan
      return new Float32Array(await commands.read(compiled.placeOf(logits), logits.size * 4))
    },

    async prepare(batch, onProgress) {
      // The order matters: the self-test trains while the evaluation is still being compiled.
      const wanted = [forTraining(normalizedTogether(model, batch)), plans.get(model, evaluationBatch, 'evaluation')]
      const tested = plans.tested(model, () => selfTest(name, model, runner, batch))
      let done = 0
      await Promise.all([...wanted, tested].map((part) => part.then(() => onProgress?.(++done / (wanted.length + 1)))))
      return tested
    },

    dispose() {
      isOver = true
      inParts.dispose()
      state?.dispose()
      plans.leave(model)
    },
  }
  return runner
}

async function meanLoss(readings: Promise<ArrayBuffer>[]): Promise<number> {
  const parts = (await Promise.all(readings)).map((results) => resultsOf(new Float32Array(results)))
  return parts.reduce((sum, { lossSum, predictions }) => sum + lossSum / predictions.length, 0) / parts.length
}
