/*
 * Watches a run that trains in the tabs of a room: holds the run's Web Lock while it trains,
 * stores its record ahead of its first checkpoint, and tells the user if it gets none. In a
 * `RunStatus`, `run` is the run's id, and `roster.members` are the ids of the tabs that train now.
 */

import {
  explainNoCheckpoints,
  hasOriginalWorkers,
  isActive,
  type RunStatus,
  readRoomPlan,
  type Tab,
} from '../../../cluster/index.ts'
import { queueForRunLock } from '../../base/locks.ts'
import { addToLog } from '../store.ts'
import { storeRunUnderWay, waitUntilRunsStored } from './auto-store.ts'
import { refreshInterruptedOffer } from './interrupted.ts'
import { pastRunTexts } from './texts.ts'

interface ActiveRun {
  id: string
  leaveLockQueue(): void
  lastLoggedReason: string | null
  awaitsFirstCheckpoint: boolean
}

export function watchRoomCheckpoints({ room, coordinator }: Tab): void {
  let activeRun: ActiveRun | null = null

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
      activeRun.leaveLockQueue()
      void waitUntilRunsStored().then(refreshInterruptedOffer)
      activeRun = null
    }
    if (!status || activeId === null) return
    activeRun ??= {
      id: activeId,
      leaveLockQueue: queueForRunLock(activeId),
      lastLoggedReason: null,
      awaitsFirstCheckpoint: status.checkpointAt === undefined,
    }
    // The workers' states have no settings, so they could not continue without the run's record.
    if (activeRun.awaitsFirstCheckpoint && status.checkpointAt !== undefined) {
      activeRun.awaitsFirstCheckpoint = false
      void storeRunUnderWay(activeId, 0)
    }
    const areAllPresent = status.roster.members.every((id) => coordinator.getState().tabs.has(id))
    if (status.phase === 'preparing' || !areAllPresent) return
    const reason = explainIfNotStored(status)
    if (reason && reason !== activeRun.lastLoggedReason) addToLog('info', reason)
    activeRun.lastLoggedReason = reason
  })
}
