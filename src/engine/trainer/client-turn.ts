/*
 * In cross-device federated learning, a worker simulates many clients. A client's *turn* is its
 * local training in one round. An algorithm averages after a fixed number of local steps, but each
 * client has a different number of batches. So the algorithm is created with rounds of two steps.
 * It is given step 0 for every batch but the client's last, and step 1 for the last one, after
 * which it averages.
 */

import type { Algorithm, ExchangedVectors, StepContext } from '../algorithms/types.ts'

/** The `localSteps` with which an algorithm is created for clients. */
export const STEPS_IN_TURN = 2
const LOCAL_STEP = 0
/** The step in which the algorithm averages. */
export const LAST_STEP = STEPS_IN_TURN - 1

/**
 * Thrown from `average` to leave the algorithm's step early. The rest of that step is the server's
 * update, which a client does not make.
 */
class TurnOver {}

/** Takes `steps` local steps, and passes what the algorithm would then average to `send`. */
export async function takeTurn(
  algorithm: Algorithm,
  context: StepContext,
  steps: number,
  {
    send,
    onStep,
  }: {
    send(vectors: ExchangedVectors, scalars?: Float32Array): Promise<void>
    onStep(stepsDone: number): void
  },
): Promise<void> {
  const average: StepContext['average'] = async (vectors, scalars) => {
    await send(vectors, scalars)
    throw new TurnOver()
  }
  for (let stepsDone = 1; stepsDone <= steps; stepsDone++) {
    try {
      await algorithm.step({
        ...context,
        step: stepsDone < steps ? LOCAL_STEP : LAST_STEP,
        average,
      })
    } catch (error) {
      if (!(error instanceof TurnOver)) throw error
    }
    onStep(stepsDone)
  }
}
