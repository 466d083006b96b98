/*
 * Lets an algorithm that knows nothing of clients take a client's turn. An algorithm averages at
 * the end of each round of local steps, but every client has another number of them. So it is told
 * that a round has two steps, and gets the first number until the client's last batch.
 */

import type { Algorithm, ExchangedVectors, StepContext } from '../algorithms/types.ts'

/** The `localSteps` with which an algorithm is created for clients. */
export const STEPS_IN_TURN = 2
const LOCAL_STEP = 0
/** The step in which the algorithm averages. */
export const LAST_STEP = STEPS_IN_TURN - 1

/**
 * Unwinds an algorithm from its `average`: what follows that is the server's step, which a client
 * does not take.
 */
class TurnOver {}

/** Takes so many local steps, and passes what the algorithm would then average to `send`. */
export async function takeTurn(
  algorithm: Algorithm,
  context: StepContext,
  steps: number,
  {
    send,
    onStep,
  }: {
    send(vectors: ExchangedVectors, numbers?: Float32Array): Promise<void>
    onStep(done: number): void
  },
): Promise<void> {
  const average: StepContext['average'] = async (vectors, numbers) => {
    await send(vectors, numbers)
    throw new TurnOver()
  }
  for (let done = 1; done <= steps; done++) {
    try {
      await algorithm.step({ ...context, step: done < steps ? LOCAL_STEP : LAST_STEP, average })
    } catch (error) {
      if (!(error instanceof TurnOver)) throw error
    }
    onStep(done)
  }
}
