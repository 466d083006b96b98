/*
 * Continues a stored run in the tabs of the room, under its own id. Any tab can ask the *host*, the
 * tab that coordinates the room. Each worker then takes its state from its own browser
 * (room-checkpoints.ts).
 */

import { RunRefused } from '../../../cluster/index.ts'
import { takeRunLock } from '../../base/locks.ts'
import { isActive } from '../../base/state.ts'
import { listFreeTabs } from '../../record/cluster-view.ts'
import type { ArchivedRun } from '../../record/past-runs/archive.ts'
import type { InterruptedRun, LabActions } from '../action-types.ts'
import { openDashboardTab } from '../room/open-tab.ts'
import { type LabState, useLab, waitForState } from '../store.ts'
import { loadDatabase } from './open-archive.ts'
import { loadResults, loadStoredRun } from './stored-runs.ts'
import { pastRunTexts } from './texts.ts'

/** A tab that opens later than this may be meant for something else. */
const WAIT_FOR_TABS_MS = 120_000
/** The tabs of a run that was just stopped hold its lock until they have stored their states. */
const WAIT_FOR_LOCK_MS = 5_000

/**
 * @param chosenCheckpoint by default the latest
 * @throws RunRefused
 */
export async function continueInTabs(
  { id, name }: ArchivedRun,
  { launch, tab }: Pick<LabActions, 'launch' | 'tab'>,
  chosenCheckpoint?: InterruptedRun,
): Promise<void> {
  // The lock is free if no tab of this browser trains the run, in any room.
  const releaseLock = await takeRunLock(id, WAIT_FOR_LOCK_MS)
  if (!releaseLock) throw new RunRefused(pastRunTexts.interrupted.alreadyContinued)
  releaseLock()
  const run = await loadStoredRun(id)
  if (!run) throw new RunRefused(pastRunTexts.storedRuns.gone(name))
  const checkpoint =
    chosenCheckpoint ?? (await (await loadDatabase()).checkpoints.findCheckpoint(run))
  if (!checkpoint?.wasInTabs) throw new RunRefused(pastRunTexts.interrupted.alreadyContinued)
  const { config, seats: workers } = run
  const { step, members, stored } = checkpoint
  // In metrics, a roster is called a view.
  const { notes } = await loadResults(run)
  const roster = Math.max(1, ...notes.map((note) => (note.type === 'view' ? note.view : 0)))
  const request = { type: 'continue', run: id, config, step, workers, members, stored, roster }
  const startInRoom = () => tab.coordinator.askHost(request)
  await launch({ config, simulated: false, kind: 'continued', startInRoom })
}

/**
 * Tries to open the missing tabs, and resolves with whether they have come. Most browsers open only
 * one tab for each click unless pop-ups are allowed, and a page cannot tell which were blocked. The
 * tab that does open then offers to open the remaining ones.
 */
export async function openMissingTabs(neededCount: number): Promise<boolean> {
  const missingCount = neededCount - listFreeTabs(useLab.getState().room).length
  for (let i = 0; i < missingCount; i++) openDashboardTab()
  const hasAllTabs = ({ room }: LabState) =>
    listFreeTabs(room).filter(({ link, backend }) => link === 'open' && backend).length >=
    neededCount
  const timeout = AbortSignal.timeout(WAIT_FOR_TABS_MS)
  await waitForState((state) => hasAllTabs(state) || isActive(state.run), timeout)
  return !timeout.aborted && !isActive(useLab.getState().run)
}
