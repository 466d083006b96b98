/*
 * Watches a run that trains in the tabs of a room: holds the run's Web Lock while it trains, and
 * tells the user if it gets no checkpoints. In a `RunStatus`, `run` is the run's id, and
 * `roster.members` are the ids of the tabs that currently train.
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
import { waitUntilRunsStored } from './auto-store.ts'
import { refreshInterruptedOffer } from './interrupted.ts'
import { pastRunTexts } from './texts.ts'

export function watchRoomCheckpoints({ room, coordinator }: Tab): void {
  let activeRun: { id: string; leaveLockQueue(): void; lastLoggedReason: string | null } | null =
    null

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
    }
    const areAllPresent = status.roster.members.every((id) => coordinator.getState().tabs.has(id))
    if (status.phase === 'preparing' || !areAllPresent) return
    const reason = explainIfNotStored(status)
    if (reason && reason !== activeRun.lastLoggedReason) addToLog('info', reason)
    activeRun.lastLoggedReason = reason
  })
}
