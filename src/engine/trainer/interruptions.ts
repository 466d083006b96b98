/*
 * Two things interrupt a worker without ending its run: the loss of its GPU, and a change of the
 * *roster*, the list of the workers that train now.
 */

import { RosterChanged } from './communicator.ts'
import type { TrainerParts } from './trainer-parts.ts'

/**
 * Returns the result of the work, or `interrupted` if the roster has changed or the GPU was lost. A
 * lost GPU is replaced here, which also starts a new roster. So after `interrupted`, the caller
 * must call `settleInRoster` to agree with the others on how to continue. Other errors are thrown.
 */
export async function runInterruptibly<Result>(
  parts: TrainerParts,
  work: () => Promise<Result>,
): Promise<Result | 'interrupted'> {
  try {
    return await work()
  } catch (error) {
    const needsNewDevice = !parts.progress.isStopped && parts.device.isLost
    if (needsNewDevice) await recoverDevice(parts, error)
    else if (!(error instanceof RosterChanged)) throw error
    return 'interrupted'
  }
}

async function recoverDevice(
  { device, losses, progress, counters }: TrainerParts,
  cause: unknown,
): Promise<void> {
  const startedMs = performance.now()
  await device.replace(cause)
  losses.discardPending()
  // Tells the others that this worker has only its model left, and no momentum or tracker.
  if (progress.joinKind === 'stayed') progress.joinKind = 'recovered'
  counters.otherMs += performance.now() - startedMs
}
