/*
 * The part of a page that shows and stores its room's runs, connected as in session.ts. Its modules
 * have state, so browser.fixture.ts bundles this file and runs it anew for every page.
 */

// Dexie takes the page's IndexedDB when the database is declared, which must happen at once.
import '../../record/database/schema.ts'
import type { Tab, WorkerCheckpoint } from '../../../cluster/index.ts'
import type { LabActions, LaunchRequest } from '../../lab/action-types.ts'
import { storeRunsAutomatically, storeRunUnderWay } from '../../lab/past-runs/auto-store.ts'
import {
  listenForContinuations,
  requestContinuation,
} from '../../lab/past-runs/continue-in-tabs.ts'
import { useInterruptedRun, watchInterruptedRuns } from '../../lab/past-runs/interrupted.ts'
import { watchRoomCheckpoints } from '../../lab/past-runs/room-checkpoints.ts'
import { watchStoredRuns } from '../../lab/past-runs/stored-runs.ts'
import { syncRoomToStore } from '../../lab/room/room-on-screen.ts'
import { syncRunToStore } from '../../lab/run/run-on-screen.ts'
import { SimulatedRun } from '../../lab/run/simulated-run.ts'
import { useLab } from '../../lab/store.ts'
import { storeCheckpointPart } from '../../lab/threads/common-checkpoint-store.ts'

export function startPage({ room, coordinator }: Pick<Tab, 'room' | 'coordinator'>) {
  const tab = { room, coordinator } as Tab
  const launch = ({ config, savedWorkers, earlierEvents }: LaunchRequest) =>
    coordinator.start(config, savedWorkers, earlierEvents)
  const worker = { post() {}, subscribeToRun() {}, unsubscribeFromRun() {} }
  storeRunsAutomatically()
  watchInterruptedRuns()
  void watchStoredRuns()
  syncRoomToStore(tab, { name: 'lobby', secret: '', isHome: true })
  syncRunToStore(
    coordinator,
    new SimulatedRun({ trainingThread: worker, datasetsUrl: '' }),
    () => {},
  )
  watchRoomCheckpoints(tab)
  listenForContinuations({ tab, launch } as LabActions)
  return {
    getScreen: useLab.getState,
    getOffer: () => useInterruptedRun.getState().interrupted,
    requestContinuation,
    async storeState(checkpoint: WorkerCheckpoint): Promise<void> {
      const { isWhole } = await storeCheckpointPart(checkpoint)
      if (isWhole) await storeRunUnderWay(checkpoint.run, checkpoint.state.steps)
    },
  }
}
