/*
 * The page's part in the common checkpoints of its room's run, while that trains and when it ends.
 */

import {
  explainNoCheckpoints,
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
  let current: { id: string; leave(): void; isExplained: boolean } | null = null

  /** A run also stops when its last worker is gone. Then somebody may want to continue it. */
  function hasEndedOnPurpose({ phase, roster }: RunStatus): boolean {
    const hasWorkers = room.getState().tabs.some(({ id }) => roster.members.includes(id))
    return phase === 'finished' || (phase === 'stopped' && hasWorkers)
  }

  function explainIfNotStored({ config, facts, roster }: RunStatus): void {
    const { tabs } = coordinator.getState()
    const browsers = roster.members.map((id) => tabs.get(id)?.browser ?? null)
    const reason = explainNoCheckpoints({ config, parameters: facts?.parameters ?? 0, browsers })
    if (reason) addToLog('info', pastRunTexts.interrupted.cannotContinue(reason))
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
    current ??= { id: activeId, leave: shareRun(activeId), isExplained: false }
    if (status.phase === 'preparing' || current.isExplained) return
    current.isExplained = true
    explainIfNotStored(status)
  })
}
