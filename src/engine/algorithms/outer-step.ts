import type { Vector } from '../base/vector.ts'
import { createLocalStep } from '../optimizers/index.ts'
import type { Algorithm, AlgorithmParts, ExchangedVectors } from './types.ts'

/**
 * Creates an algorithm with an outer optimizer: K local steps, with the momentum `beta` if there is
 * one, and then a global average. `outerStep` replaces that mean x by the next common model;
 * `start` is the previous one.
 * @param outerState the state of the outer optimizer, which is the same on all workers
 */
export function createWithOuterStep(
  { localSteps, beta }: { localSteps: number; beta?: number },
  parts: AlgorithmParts,
  outerState: ExchangedVectors,
  outerStep: (x: Vector, start: Vector, eta: number) => unknown,
): Algorithm {
  const { model: x, memory } = parts
  const takeStep = createLocalStep(parts, beta === undefined ? undefined : { beta })
  const start = memory.scratch().set(x)
  return {
    model: x,
    async step(context) {
      takeStep(x, await context.gradient(x), context)
      if ((context.step + 1) % localSteps !== 0) return
      await context.average({ model: x })
      await outerStep(x, start, context.learningRate)
      start.set(x)
    },
    async onRosterChange(context) {
      await context.makeEqualOnAllWorkers({ model: x, ...outerState })
      start.set(x)
    },
  }
}
