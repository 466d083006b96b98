/*
 * The page's part in the common checkpoints of its room's run, while that trains and when it ends.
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
import { shareRun, takeLock, takenLocks, usableLocks } from '../../base/locks.ts'
import { addToLog } from '../store.ts'
import { refreshOffer } from './interrupted.ts'
import { waitUntilRunsStored } from './keep-runs.ts'
import { deleteCheckpoints } from './retention.ts'
import { pastRunTexts } from './texts.ts'

/**
 * Each worker's tab holds this lock from the start of a run for as long as its worker is intact. A
 * crashed tab loses it at once, long before the room notices that it is gone.
 */
const getIntactLockName = (run: string, tab: string) => `tabswarm-intact ${run} ${tab}`
let intactLock: Promise<(() => void) | null> | null = null

/** Called when this tab's worker has crashed or was removed from its run. */
export function releaseIntactLock(): void {
  void intactLock?.then((release) => release?.())
  intactLock = null
}

/**
 * Stop gives a run up, unless it has lost a worker: then the user may want to go back to the
 * checkpoint that has them all. Whoever stops a run right after continuing it has only cancelled
 * that.
 */
async function wasGivenUp(status: RunStatus): Promise<boolean> {
  const hasOwnCheckpoint = status.checkpointAt !== undefined
  if (status.phase !== 'stopped' || !hasOwnCheckpoint || !hasOriginalWorkers(status)) return false
  if (!(await usableLocks())) return true
  const lockNames = await takenLocks()
  return status.roster.members.every((id) => lockNames.has(getIntactLockName(status.run, id)))
}

export function watchRoomCheckpoints({ room, coordinator }: Tab): void {
  let current: { id: string; leave(): void; lastReason: string | null } | null = null

  /** @param status null if this tab has lost the room, where the run may go on */
  async function endRun(status: RunStatus | null, leave: () => void): Promise<void> {
    if (status && (await wasGivenUp(status)))
      await deleteCheckpoints(status.run).catch(logIgnored('storage', 'deleting checkpoints'))
    leave()
    await waitUntilRunsStored()
    refreshOffer()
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
    if (current && current.id !== activeId) {
      void endRun(status?.run === current.id ? status : null, current.leave)
      current = null
    }
    if (!status || activeId === null) return
    if (!current) {
      current = { id: activeId, leave: shareRun(activeId), lastReason: null }
      releaseIntactLock()
      intactLock = takeLock(getIntactLockName(activeId, room.selfId))
    }
    if (!status.roster.members.includes(room.selfId)) releaseIntactLock()
    const areAllPresent = status.roster.members.every((id) => coordinator.getState().tabs.has(id))
    if (status.phase === 'preparing' || !areAllPresent) return
    const reason = explainIfNotStored(status)
    if (reason && reason !== current.lastReason) addToLog('info', reason)
    current.lastReason = reason
  })
}
