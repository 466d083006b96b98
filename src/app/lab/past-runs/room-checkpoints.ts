/*
 * Connects the runs of a room with this browser's storage: holds a run's Web Lock while it trains,
 * stores its record with each checkpoint, and gives a run that goes on its state and its curves. In a
 * `RunStatus`, `run` is the run's id.
 */

import {
  isActive,
  type RunStatus,
  readRoomPlan,
  type Tab,
  type WorkerEvent,
} from '../../../cluster/index.ts'
import { logIgnored, sleep } from '../../../engine/index.ts'
import { queueForRunLock } from '../../base/locks.ts'
import { formatStep } from '../../base/texts/labels.ts'
import { addToLog } from '../store.ts'
import { storeRunAtStep, waitUntilRunsStored } from './auto-store.ts'
import { refreshInterruptedOffer, truncateMetrics } from './interrupted.ts'
import { loadDatabase } from './open-archive.ts'
import { loadMetrics, loadRecord } from './stored-runs.ts'
import { pastRunTexts } from './texts.ts'

/** How long a stopped run stays locked while this tab's worker is being stored. */
const MAX_LAST_WRITE_MS = 4_000

let endWaitForLastWrite = () => {}

/** Called when the training thread has stored its worker's state, or has failed to. */
export function onStateStored(event: Extract<WorkerEvent, { type: 'stored' | 'unstored' }>): void {
  endWaitForLastWrite()
  if (event.type === 'unstored')
    addToLog('warning', pastRunTexts.interrupted.roomRunNotStored(event.message))
  else if (!event.awaitsOthers) void storeRunAtStep(event.run, event.step)
}

export function watchRoomCheckpoints(tab: Tab): void {
  const { room, coordinator } = tab
  coordinator.offerStoredStates(async (status, worker) => {
    const run = await loadRecord(status.run)
    if (!run) return null
    const exampleCount = tab.findOwnExamples(status.config, worker)?.labels.length
    return (await loadDatabase()).checkpoints.findOwnState(run, status, worker, exampleCount)
  })

  let activeRun: { status: RunStatus; leaveLockQueue(): void } | null = null
  coordinator.subscribe(({ participates }) => {
    const status = readRoomPlan(room.getState()).run
    const activeStatus = status && isActive(status) ? status : null
    if (activeRun && !isSameStart(activeRun.status, activeStatus)) {
      void unlockRun(activeRun.leaveLockQueue, participates && activeRun.status.phase === 'paused')
      activeRun = null
    }
    if (!activeStatus) return
    if (!activeRun)
      addStoredMetrics(tab, activeStatus).catch(logIgnored('storage', 'reading earlier metrics'))
    activeRun ??= { status: activeStatus, leaveLockQueue: queueForRunLock(activeStatus.run) }
    activeRun.status = activeStatus
  })
}

const isSameStart = (status: RunStatus, other: RunStatus | null) =>
  status.run === other?.run && status.continued?.roster === other.continued?.roster

async function unlockRun(leaveLockQueue: () => void, isBeingStored: boolean): Promise<void> {
  if (isBeingStored) {
    const { promise, resolve } = Promise.withResolvers<void>()
    endWaitForLastWrite = resolve
    await Promise.race([promise, sleep(MAX_LAST_WRITE_MS)])
  }
  await waitUntilRunsStored()
  leaveLockQueue()
  refreshInterruptedOffer()
}

/** Puts the curves of a continued run back, as far as this browser has them. */
async function addStoredMetrics({ room, coordinator }: Tab, status: RunStatus): Promise<void> {
  const run = status.continued && (await loadRecord(status.run))
  if (!run || !status.continued) return
  const { step } = status.continued
  // The steps after the checkpoint will be measured again.
  const metrics = truncateMetrics(await loadMetrics(run), step)
  if (!isSameStart(status, readRoomPlan(room.getState()).run)) return
  coordinator.addEarlierEvents(metrics.events(), run.config)
  if (status.phase === 'preparing')
    addToLog('info', pastRunTexts.checkpoint.opened(run.name, formatStep(run.config, step)))
  await storeRunAtStep(run.id, 0)
}
