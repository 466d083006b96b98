/*
 * The part of a page that shows and stores its room's runs, connected as in session.ts. Its modules
 * have state, so browser.fixture.ts bundles this file and runs it anew for every page.
 */

// Dexie takes the page's IndexedDB when the database is declared, which must happen at once.
import '../../record/database/schema.ts'
import type { Tab, WorkerCheckpoint } from '../../../cluster/index.ts'
import type { InterruptedRun, LaunchRequest } from '../../lab/action-types.ts'
import { storeRunsAutomatically } from '../../lab/past-runs/auto-store.ts'
import { continueInTabs } from '../../lab/past-runs/continue-in-tabs.ts'
import { wasStorageRefused } from '../../lab/past-runs/full-storage.ts'
import { useInterruptedRun, watchInterruptedRuns } from '../../lab/past-runs/interrupted.ts'
import { onStateStored, watchRoomCheckpoints } from '../../lab/past-runs/room-checkpoints.ts'
import {
  moveRunToTrash,
  renameRun,
  restoreRun,
  useStoredRuns,
  watchStoredRuns,
} from '../../lab/past-runs/stored-runs.ts'
import { addInsight } from '../../lab/predictions/insight-store.ts'
import { syncRoomToStore } from '../../lab/room/room-on-screen.ts'
import { syncRunToStore } from '../../lab/run/run-on-screen.ts'
import { SimulatedRun } from '../../lab/run/simulated-run.ts'
import { useLab } from '../../lab/store.ts'
import { storeCheckpointPart } from '../../lab/threads/common-checkpoint-store.ts'

/** @param tab null for a page that is in no room, and only manages the stored runs */
export function startPage(tab: Pick<Tab, 'room' | 'coordinator'> | null) {
  storeRunsAutomatically()
  watchInterruptedRuns()
  void watchStoredRuns()
  if (tab) joinRoom(tab as Tab)
  return {
    getScreen: useLab.getState,
    getStoredRuns: useStoredRuns.getState,
    getOffer: () => useInterruptedRun.getState().interrupted,
    continueRun: ({ run }: InterruptedRun) => continueInTabs(run, { tab: tab as Tab, launch }),
    renameRun,
    moveRunToTrash,
    restoreRun,
    wasStorageRefused,
    addInsight,
    async storeState(checkpoint: WorkerCheckpoint): Promise<void> {
      const { run, state } = checkpoint
      onStateStored({
        type: 'stored',
        run,
        step: state.steps,
        ...(await storeCheckpointPart(checkpoint)),
      })
    },
  }
}

const launch = async ({ startInRoom }: LaunchRequest) => startInRoom?.()

function joinRoom(tab: Tab): void {
  const { coordinator } = tab
  const worker = { post() {}, subscribeToRun() {}, unsubscribeFromRun() {} }
  syncRoomToStore(tab, { name: 'lobby', secret: '', isHome: true })
  syncRunToStore(
    coordinator,
    new SimulatedRun({ trainingThread: worker, datasetsUrl: '' }),
    () => {},
  )
  watchRoomCheckpoints(Object.assign(tab, { findOwnExamples: () => undefined }))
}
