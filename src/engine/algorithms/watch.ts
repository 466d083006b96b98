/*
 * Finds the direction that any algorithm makes of a gradient, without asking the algorithm: it is
 * how the worker moves its model by itself, apart from what a round does to it. That includes
 * momentum, corrections, trackers and the optimizer. Whole steps would tell nothing, since gossip
 * makes all workers move alike in the long run.
 */

import type { Vector } from '../base/vector.ts'
import type { Algorithm, Exchanged, StepContext } from './types.ts'

/** The gradient, and the model at four moments of a step. */
export const marks = ['gradient', 'start', 'beforeRounds', 'afterRounds', 'end'] as const
export type Mark = (typeof marks)[number]

const rounds = [
  'mix',
  'average',
  'averageMessage',
  'averageSideData',
  'mixSideData',
  'mixMessages',
  'trade',
  'tradeMessages',
] as const

/** Takes a step. If a mark is noted several times, the last one counts. */
export async function watchedStep(
  algorithm: Algorithm,
  context: StepContext,
  note: (mark: Mark, vector: Vector) => void,
): Promise<void> {
  const { model } = algorithm
  let next = model
  let hasRound = false
  const watched =
    (round: (...given: never[]) => Promise<unknown>) =>
    async (...given: never[]) => {
      // Typed rules, and some algorithms, prepare their next model in another vector.
      const sent = (given[0] as Exchanged | undefined)?.model
      next = sent ?? next
      if (!hasRound || sent) note('beforeRounds', next)
      hasRound = true
      const result = await round(...given)
      note('afterRounds', next)
      return result
    }
  note('start', model)
  await algorithm.step({
    ...context,
    ...Object.fromEntries(rounds.map((name) => [name, context[name] && watched(context[name])])),
    beginMix: async (vectors) => watched(await context.beginMix(vectors)) as () => Promise<void>,
    async gradient(at) {
      const gradient = await context.gradient(at)
      note('gradient', gradient)
      return gradient
    },
  })
  if (!hasRound) for (const mark of ['beforeRounds', 'afterRounds'] as const) note(mark, model)
  note('end', model)
}

/**
 * The d of x <- x - eta d. Most algorithms step before their round; those that first exchange
 * gradients or trackers step after it.
 */
export function directionOf(
  { start, beforeRounds, afterRounds, end }: Record<Mark, Float32Array>,
  learningRate: number,
): Float32Array {
  const [from, to] = start.some((value, k) => value !== beforeRounds[k])
    ? [start, beforeRounds]
    : [afterRounds, end]
  return from.map((value, k) => (value - to[k]) / (learningRate || 1))
}
