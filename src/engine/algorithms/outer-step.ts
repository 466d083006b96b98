import type { Vector } from '../base/vector.ts'
import { localStep } from '../optimizers/index.ts'
import type { Algorithm, AlgorithmParts, Exchanged } from './types.ts'

/**
 * What algorithms with an outer optimizer share: K local steps, with the momentum `beta` if there
 * is one, and a global average. `outerStep` then replaces that mean x by the next common model;
 * `start` is the last one.
 * @param common the state of the outer optimizer, which all workers have alike
 */
export function withOuterStep(
  { localSteps, beta }: { localSteps: number; beta?: number },
  parts: AlgorithmParts,
  common: Exchanged,
  outerStep: (x: Vector, start: Vector, eta: number) => unknown,
): Algorithm {
  const { model: x, memory } = parts
  const takeStep = localStep(parts, beta === undefined ? undefined : { beta })
  const start = memory.scratch().set(x)
  return {
    model: x,
    async step(context) {
      await takeStep(x, await context.gradient(x), context)
      if ((context.step + 1) % localSteps !== 0) return
      await context.average({ model: x })
      await outerStep(x, start, context.learningRate)
      start.set(x)
    },
    async onRosterChange(context) {
      await context.makeCommon({ model: x, ...common })
      start.set(x)
    },
  }
}
