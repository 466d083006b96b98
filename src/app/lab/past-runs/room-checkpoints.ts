/*
 * Manages the checkpoints of a run that trains in the tabs of a room: holds the run's lock while it
 * trains, tells the user if it gets no checkpoints, and deletes them if the user gives it up.
 */

import {
  explainNoCheckpoints,
  hasOriginalWorkers,
  isActive,
  type RunStatus,
  readRoomPlan,
  type Tab,
} from '../../../cluster/index.ts'
import { logIgnored } from '../../../engine/index.ts'
import { getLockManager, listExclusiveLocks, queueForRunLock, takeLock } from '../../base/locks.ts'
import { addToLog } from '../store.ts'
import { waitUntilRunsStored } from './auto-store.ts'
import { refreshInterruptedOffer } from './interrupted.ts'
import { deleteCheckpoints } from './retention.ts'
import { pastRunTexts } from './texts.ts'

/**
 * Each worker's tab holds this lock from the start of a run for as long as its worker is intact. A
 * crashed tab loses it at once, long before the room notices that it is gone.
 */
const getIntactLockName = (runId: string, tabId: string) => `tabswarm-intact ${runId} ${tabId}`
let intactLock: Promise<(() => void) | null> | null = null

/** Called when this tab's worker has crashed or was removed from its run. */
export function releaseIntactLock(): void {
  void intactLock?.then((release) => release?.())
  intactLock = null
}

/**
 * Whether the user has stopped the run for good. That is not so if the run has lost a worker,
 * because the user may want to go back to the checkpoint that has them all. Nor is it so if a
 * resumed run is stopped before its first new checkpoint, which only cancels the resumption.
 */
async function wasGivenUp(status: RunStatus): Promise<boolean> {
  const hasOwnCheckpoint = status.checkpointAt !== undefined
  if (status.phase !== 'stopped' || !hasOwnCheckpoint || !hasOriginalWorkers(status)) return false
  if (!(await getLockManager())) return true
  const lockNames = await listExclusiveLocks()
  return status.roster.members.every((id) => lockNames.has(getIntactLockName(status.run, id)))
}

export function watchRoomCheckpoints({ room, coordinator }: Tab): void {
  let activeRun: { id: string; leaveLockQueue(): void; lastReason: string | null } | null = null

  /** @param status null if this tab has lost the room, where the run may go on */
  async function endRun(status: RunStatus | null, leaveLockQueue: () => void): Promise<void> {
    if (status && (await wasGivenUp(status)))
      await deleteCheckpoints(status.run).catch(logIgnored('storage', 'deleting checkpoints'))
    leaveLockQueue()
    await waitUntilRunsStored()
    refreshInterruptedOffer()
  }

  function explainIfNotStored({ config, facts, roster, workers }: RunStatus): string | null {
    if (!hasOriginalWorkers({ config, roster, workers }))
      return pastRunTexts.interrupted.workersDiffer(config.workers)
    const { tabs } = coordinator.getState()
    const browsers = roster.members.map((id) => tabs.get(id)?.browser ?? null)
    const reason = explainNoCheckpoints({ config, parameters: facts?.parameters ?? 0, browsers })
    return reason && pastRunTexts.interrupted.cannotContinue(reason)
  }

  coordinator.subscribe(() => {
    const status = readRoomPlan(room.getState()).run
    const activeId = status && isActive(status) ? status.run : null
    if (activeRun && activeRun.id !== activeId) {
      void endRun(status?.run === activeRun.id ? status : null, activeRun.leaveLockQueue)
      activeRun = null
    }
    if (!status || activeId === null) return
    if (!activeRun) {
      activeRun = { id: activeId, leaveLockQueue: queueForRunLock(activeId), lastReason: null }
      releaseIntactLock()
      intactLock = takeLock(getIntactLockName(activeId, room.selfId))
    }
    if (!status.roster.members.includes(room.selfId)) releaseIntactLock()
    const areAllPresent = status.roster.members.every((id) => coordinator.getState().tabs.has(id))
    if (status.phase === 'preparing' || !areAllPresent) return
    const reason = explainIfNotStored(status)
    if (reason && reason !== activeRun.lastReason) addToLog('info', reason)
    activeRun.lastReason = reason
  })
}
