/*
 * Manages the checkpoints of a run that trains in the tabs of a room: holds the run's Web Lock
 * while it trains, tells the user if it gets no checkpoints, and deletes them if the user gives it
 * up. In a `RunStatus`, `run` is the run's id, and `roster.members` are the ids of the tabs that
 * currently train.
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
 * Returns the name of the lock that shows that a tab's worker is still intact. The tab holds it
 * from the start of the run until its worker crashes or is removed. A crashed tab loses the lock at
 * once, long before the room notices that the tab is gone.
 */
const getIntactLockName = (runId: string, tabId: string) => `tabswarm-intact ${runId} ${tabId}`
let intactLock: Promise<(() => void) | null> | null = null

/** Called when this tab's worker has crashed or was removed from its run. */
export function releaseIntactLock(): void {
  void intactLock?.then((release) => release?.())
  intactLock = null
}

/**
 * Whether the user has stopped the run for good, so that its checkpoints can be deleted. Two kinds
 * of stopped run keep them. One has lost a worker, and the user may want to go back to a checkpoint
 * with all workers. The other was resumed and has no new checkpoint yet, so stopping it only
 * cancels the resumption.
 */
async function wasGivenUp(status: RunStatus): Promise<boolean> {
  const hasOwnCheckpoint = status.checkpointAt !== undefined
  if (status.phase !== 'stopped' || !hasOwnCheckpoint || !hasOriginalWorkers(status)) return false
  if (!(await getLockManager())) return true
  const lockNames = await listExclusiveLocks()
  return status.roster.members.every((id) => lockNames.has(getIntactLockName(status.run, id)))
}

export function watchRoomCheckpoints({ room, coordinator }: Tab): void {
  let activeRun: { id: string; leaveLockQueue(): void; lastLoggedReason: string | null } | null =
    null

  /**
   * Cleans up after a run.
   * @param status null if this tab has lost its connection to the room; the run may still go on
   * there
   * @param leaveLockQueue releases the run's lock, or stops waiting for it
   */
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
      activeRun = {
        id: activeId,
        leaveLockQueue: queueForRunLock(activeId),
        lastLoggedReason: null,
      }
      releaseIntactLock()
      intactLock = takeLock(getIntactLockName(activeId, room.selfId))
    }
    if (!status.roster.members.includes(room.selfId)) releaseIntactLock()
    const areAllPresent = status.roster.members.every((id) => coordinator.getState().tabs.has(id))
    if (status.phase === 'preparing' || !areAllPresent) return
    const reason = explainIfNotStored(status)
    if (reason && reason !== activeRun.lastLoggedReason) addToLog('info', reason)
    activeRun.lastLoggedReason = reason
  })
}
