/* Local fine-tuning: after a run, each worker trains a copy of its model on its own shard. */

import { LabError } from '../base/errors.ts'
import { Memory } from '../base/memory.ts'
import { yieldToMessages } from '../base/yield.ts'
import type { BatchSource } from '../data/batches.ts'
import { sizeOfGroup } from '../models/groups.ts'
import { listOptimizerTensors } from '../optimizers/index.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import type { DeviceObjects } from './device-objects.ts'
import type { FineTuning } from './evaluation.ts'
import { applyClippingAndDecay } from './gradient.ts'
import { getBatchNormMode } from './model-state.ts'
import { createLocalOptimizer } from './personal-tensors.ts'

/** Tensors that belong to no other group are shared between the workers. */
const SHARED_GROUP = undefined

/**
 * Returns a function that fine-tunes a copy of the model, passes it to `test`, and then restores
 * the worker's BatchNorm statistics.
 */
export const createFineTuning =
  (
    { algorithm, personal, runner: sharedRunner }: DeviceObjects,
    config: RunConfig,
    batches: BatchSource,
    isStopped: () => boolean,
  ): FineTuning =>
  async (test) => {
    // The algorithm has only the shared tensors. Fine-tuning also trains the *personal* ones, which
    // a worker never sends.
    const runner = personal?.fullRunner ?? sharedRunner
    const startParameters = personal?.join(algorithm.model) ?? algorithm.model
    const { model, space, state } = runner
    const { fineTuneSteps: steps, fineTuneRate, learningRate } = config
    const originalStatistics = await state?.read()
    const memory = new Memory(space)
    try {
      const x = memory.vector('model', startParameters)
      const g = memory.scratch()
      const takeStep = createLocalOptimizer(
        config,
        memory,
        listOptimizerTensors(model, [SHARED_GROUP, 'personal']),
      )
      const trainableCount = model.size - sizeOfGroup(model.parameters, 'frozen')
      for (let step = 0; step < steps && !isStopped(); step++) {
        await yieldToMessages()
        await runner.gradient(
          x,
          { ...batches.take(), mode: getBatchNormMode(config, config.steps) },
          g,
        )
        if (!Number.isFinite(await runner.loss()))
          throw new LabError(
            'diverged',
            `fineTuneRate: got ${fineTuneRate}, with which fine-tuning has diverged; take a smaller one`,
          )
        applyClippingAndDecay(g, x, model, config)
        takeStep(x, g, { learningRate: fineTuneRate * learningRate * (1 - step / steps) })
        // Frozen tensors come last in the vector. Weight decay has moved them, so they are put
        // back.
        if (trainableCount < model.size)
          x.part(trainableCount, model.size - trainableCount).set(
            startParameters.part(trainableCount, model.size - trainableCount),
          )
      }
      return {
        ...(await test(runner, x)),
        tuned: { parameters: await x.read(), state: state && (await state.read()) },
      }
    } finally {
      if (originalStatistics) state?.write(originalStatistics)
      memory.dispose()
    }
  }
