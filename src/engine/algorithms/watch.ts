/*
 * Finds the update direction that an algorithm makes of a gradient, by observing a step from
 * outside. The direction is how the worker changes its model by itself, leaving out the rounds of
 * communication. It includes momentum, corrections, trackers and the optimizer. The change over a
 * whole step would tell nothing, since gossip makes all workers move alike in the long run.
 */

import type { Vector } from '../base/vector.ts'
import type { Algorithm, ExchangedVectors, StepContext } from './types.ts'

/** The vectors that are recorded in a step: the gradient, and the model at four moments. */
export const STEP_MARKS = ['gradient', 'start', 'beforeRounds', 'afterRounds', 'end'] as const
export type StepMark = (typeof STEP_MARKS)[number]

/** The methods of a step's context that communicate with other workers. */
const ROUND_METHODS = [
  'mix',
  'average',
  'averageMessage',
  'averageSideData',
  'mixSideData',
  'mixMessages',
  'trade',
  'tradeMessages',
] as const

/**
 * Takes a step, and calls `record` with each vector of `STEP_MARKS`. If a mark is recorded several
 * times, the last time counts.
 */
export async function takeObservedStep(
  algorithm: Algorithm,
  context: StepContext,
  record: (mark: StepMark, vector: Vector) => void,
): Promise<void> {
  const { model } = algorithm
  let nextModel = model
  let hasCommunicated = false
  const observeRound =
    (round: (...args: never[]) => Promise<unknown>) =>
    async (...args: never[]) => {
      // Rules that users type, and some algorithms, prepare their next model in another vector than
      // `model`.
      const sentModel = (args[0] as ExchangedVectors | undefined)?.model
      nextModel = sentModel ?? nextModel
      if (!hasCommunicated || sentModel) record('beforeRounds', nextModel)
      hasCommunicated = true
      const result = await round(...args)
      record('afterRounds', nextModel)
      return result
    }
  record('start', model)
  await algorithm.step({
    ...context,
    ...Object.fromEntries(
      ROUND_METHODS.map((name) => [name, context[name] && observeRound(context[name])]),
    ),
    beginMix: async (vectors) =>
      observeRound(await context.beginMix(vectors)) as () => Promise<void>,
    async gradient(at) {
      const gradient = await context.gradient(at)
      record('gradient', gradient)
      return gradient
    },
  })
  if (!hasCommunicated)
    for (const mark of ['beforeRounds', 'afterRounds'] as const) record(mark, model)
  record('end', model)
}

/**
 * Returns the direction d of the update x <- x - eta d. Most algorithms update before their round;
 * those that first exchange gradients or trackers update after it.
 */
export function computeUpdateDirection(
  { start, beforeRounds, afterRounds, end }: Record<StepMark, Float32Array>,
  learningRate: number,
): Float32Array {
  const updatesBeforeRounds = start.some((value, k) => value !== beforeRounds[k])
  const [from, to] = updatesBeforeRounds ? [start, beforeRounds] : [afterRounds, end]
  return from.map((value, k) => (value - to[k]) / (learningRate || 1))
}
