import type { Backend, Batch, SelfTest } from '../backends/types.ts'
import { initialParameters } from '../models/index.ts'
import type { Model } from '../models/types.ts'
/** Every engine computes m = MOMENTUM m + g; x = x - LEARNING_RATE m. */
export const MOMENTUM = 0.9
export const LEARNING_RATE = 0.01
/** Seed of the initial parameters. */
export const SEED = 1

/** Trains one model on the same batch again and again. */
export interface TrainingLoop {
  /** Takes one step. Resolves with the mean cross-entropy before the step, in nats. */
  step(): Promise<number>
}

export interface LabLoop extends TrainingLoop {
  /** null for engines that need no test */
  selfTest: SelfTest | null
  dispose(): void
}

/** Trains on one of the lab's backends, in the same way as a run does. @throws LabError `backend` if its self-test fails */
export async function labLoop(backend: Backend, model: Model, batch: Batch): Promise<LabLoop> {
  const runner = backend.runner(model)
  const selfTest = await runner.prepare(batch.labels.length / model.positions)
  const [x, m, gradient] = [runner.space.zeros(), runner.space.zeros(), runner.space.zeros()]
  x.write(initialParameters(model, SEED))
  return {
    selfTest,
    async step() {
      await runner.gradient(x, batch, gradient)
      m.scale(MOMENTUM).add(1, gradient)
      x.add(-LEARNING_RATE, m)
      return runner.loss()
    },
    dispose() {
      for (const vector of [x, m, gradient]) vector.dispose()
      runner.dispose()
    },
  }
}
