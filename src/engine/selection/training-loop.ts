/*
 * A minimal training loop on one batch, for timing a backend.
 */

import type { Backend, SelfTest } from '../backends/types.ts'
import { logIgnored } from '../base/debug-log.ts'
import { yieldToMessages } from '../base/yield.ts'
import type { Batch } from '../data/stored-images.ts'
import { getSharedInitialParameters } from '../models/initialize.ts'
import type { Model } from '../models/types.ts'

/**
 * Every timed implementation computes m = momentum m + g; x = x - learningRate m, from the initial
 * parameters of this seed.
 */
export const loopSettings = { momentum: 0.9, learningRate: 0.01, seed: 1 }

/** Trains one model on the same batch again and again. */
export interface TrainingLoop {
  /** Takes one step. Resolves with the mean cross-entropy before the step, in nats. */
  step(): Promise<number>
}

export interface BackendLoop extends TrainingLoop {
  /** The result of the backend's self-test, or null if it needs none. */
  selfTest: SelfTest | null
  /** Takes steps as a run does: it submits the next steps to a GPU before it waits for a loss. */
  steps(count: number): Promise<void>
  dispose(): void
}

/**
 * Trains on one of the lab's backends, in the same way as a run does.
 * @param workerCount the number of loops whose gradients a GPU computes at once
 * @throws LabError `backend` if its self-test fails
 */
export async function createTrainingLoop(
  backend: Backend,
  model: Model,
  batch: Batch,
  workerCount = 1,
): Promise<BackendLoop> {
  const runner = backend.runner(model, workerCount)
  const selfTest = await runner
    .prepare(batch.labels.length / model.positions, { evaluated: 0, frozenMode: batch.mode })
    .catch((error) => {
      runner.dispose()
      throw error
    })
  const [x, momentum, gradient] = [runner.space.zeros(), runner.space.zeros(), runner.space.zeros()]
  x.write(getSharedInitialParameters(model, loopSettings.seed))
  const submitStep = async () => {
    await runner.gradient(x, batch, gradient)
    momentum.scale(loopSettings.momentum).add(1, gradient)
    x.add(-loopSettings.learningRate, momentum)
  }
  return {
    selfTest,
    step: () => submitStep().then(() => runner.loss()),
    async steps(count) {
      const losses: Promise<number>[] = []
      for (let step = 0; step < count; step++) {
        await submitStep()
        losses.push(runner.loss())
        // If the device is lost, all pending losses reject, but only the first is awaited. The
        // others need a handler.
        losses[step].catch(logIgnored('backend', 'reading a loss'))
        if (runner.stepsAhead > 0) await yieldToMessages()
        await losses[step - runner.stepsAhead]
      }
      await Promise.all(losses)
    },
    dispose() {
      for (const vector of [x, momentum, gradient]) vector.dispose()
      runner.dispose()
    },
  }
}

/**
 * Returns the milliseconds in which all loops take one step. It measures for about `durationMs`,
 * and at least one step.
 */
export async function timeLoops(
  loops: readonly BackendLoop[],
  durationMs: number,
): Promise<number> {
  for (let stepCount = 1; ;) {
    const start = performance.now()
    await Promise.all(loops.map((loop) => loop.steps(stepCount)))
    const elapsedMs = performance.now() - start
    // A measurement that is nearly long enough counts. Otherwise the number of steps grows, at most
    // a hundredfold.
    if (elapsedMs >= 0.7 * durationMs) return elapsedMs / stepCount
    stepCount = Math.ceil(stepCount * Math.min(100, durationMs / elapsedMs))
  }
}
