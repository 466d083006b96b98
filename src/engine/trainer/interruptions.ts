/* Two things interrupt a worker without ending its run: a new roster, and the loss of its GPU. */

import { RosterChanged } from './communicator.ts'
import type { TrainerParts } from './trainer-parts.ts'

/**
 * Returns the result of the work, or `interrupted`. A lost device has then been replaced, and in
 * both cases the worker is in a new roster, in which it must settle. Other errors are thrown.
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
  if (progress.joinKind === 'stayed') progress.joinKind = 'recovered'
  counters.otherMs += performance.now() - startedMs
}
