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
import { shareRun } from '../../base/locks.ts'
import { addToLog } from '../store.ts'
import { deleteCommonCheckpoints } from '../threads/common-checkpoint-store.ts'
import { pastRunTexts } from './texts.ts'

export function watchRoomCheckpoints({ room, coordinator }: Tab): void {
  let current: { id: string; leave(): void; lastReason: string | null } | null = null

  /** A run also stops when its last worker is gone. Then somebody may want to continue it. */
  function hasEndedOnPurpose({ phase, roster, checkpointAt }: RunStatus): boolean {
    // Whoever stops a run right after continuing it has only cancelled that.
    const hasOwnCheckpoint = checkpointAt !== undefined
    const hasWorkers = room.getState().tabs.some(({ id }) => roster.members.includes(id))
    return phase === 'finished' || (phase === 'stopped' && hasWorkers && hasOwnCheckpoint)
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
      const isObsolete = status?.run === current.id && hasEndedOnPurpose(status)
      if (isObsolete) deleteCommonCheckpoints(current.id).catch(() => {})
      current.leave()
      current = null
    }
    if (!status || activeId === null) return
    current ??= { id: activeId, leave: shareRun(activeId), lastReason: null }
    const areAllPresent = status.roster.members.every((id) => coordinator.getState().tabs.has(id))
    if (status.phase === 'preparing' || !areAllPresent) return
    const reason = explainIfNotStored(status)
    if (reason && reason !== current.lastReason) addToLog('info', reason)
    current.lastReason = reason
  })
}
