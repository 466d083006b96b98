/* Stop keeps the very step at which a run ends: its workers pause there, and store their states. */

import type { Run } from '../../../cluster/index.ts'
import { isEmbedded } from '../../base/embedded.ts'
import { isActive } from '../../base/state.ts'
import { useLab, waitForState } from '../store.ts'

/** If the round takes longer than this, the run ends without it, and keeps its last checkpoint. */
const MAX_WAIT_FOR_ROUND_MS = 10_000

let pendingStop: { done: Promise<void>; hurry(): void } | null = null

export const isStopPending = (): boolean => pendingStop !== null

/** Resolves when no run is waiting for the end of its round to stop. */
export const waitUntilStopped = () => Promise.allSettled([pendingStop?.done])

/** Stops a run at the end of its round, or at once when this is called again. @throws RunRefused */
export function stopRun(run: Run): Promise<void> | void {
  if (pendingStop) return pendingStop.hurry()
  const shownRun = useLab.getState().run
  if (shownRun?.phase !== 'running' || isEmbedded) return run.stop()
  const deadline = new AbortController()
  const timer = setTimeout(() => deadline.abort(), MAX_WAIT_FOR_ROUND_MS)
  const done = pauseAndStop(run, shownRun.id, deadline.signal).finally(() => {
    clearTimeout(timer)
    pendingStop = null
  })
  pendingStop = { done, hurry: () => deadline.abort() }
  return done
}

async function pauseAndStop(run: Run, id: string, deadline: AbortSignal): Promise<void> {
  try {
    await run.pause()
  } catch {
    // Stopping may still be possible, or else says why not.
    return run.stop()
  }
  await waitForState(({ run }) => run?.id !== id || run.phase !== 'running', deadline)
  const shownRun = useLab.getState().run
  if (shownRun?.id === id && isActive(shownRun)) await run.stop()
}
