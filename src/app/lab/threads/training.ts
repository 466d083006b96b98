import {
  type DataSource,
  type MachineMemory,
  TrainingWorker,
  type WorkerAlive,
  type WorkerCommand,
  type WorkerEvent,
} from '../../../cluster/index.ts'
import { chooseBackend } from '../../../engine/index.ts'
import { getLockManager } from '../../base/locks.ts'
import { describeBrowser } from './browser-name.ts'
import { countFairShareOfCores, createThreadStarter, takeCores } from './cores.ts'
import { openBrowserStateStore } from './state-store.ts'
import { browserTunings } from './tuning-store.ts'

const CAPPED_GIBIBYTES = 8

/** Makes this thread the page's training worker. */
export function serveTraining(sources: readonly DataSource[]): void {
  const worker = new TrainingWorker(
    (event: WorkerEvent, transfer = []) => self.postMessage(event, { transfer }),
    {
      name: describeBrowser(navigator.userAgent),
      chooseBackend,
      sources,
      tunings: browserTunings,
      // In some browsers, a worker cannot start other workers.
      hasThreads: typeof Worker === 'function',
      memory: getDeviceMemory(),
      createThreadStarter,
      cores: navigator.hardwareConcurrency,
      takeCores,
      countFairShareOfCores,
      openStateStore: openBrowserStateStore,
      // The database's code is loaded only once a run needs it.
      storeCheckpointPart: async (part) =>
        (await import('./common-checkpoint-store.ts')).storeCheckpointPart(part),
      openCheckpointStore: async () =>
        (await import('./checkpoint-store.ts')).openCheckpointStore(),
    },
  )
  self.onmessage = ({ data }: MessageEvent<WorkerCommand>) => worker.handleCommand(data)

  // This thread holds the lock forever, and the page requests it too. The page thus gets the lock
  // exactly when this thread has died, and can tell that from a thread that is only busy.
  const livenessLockName = `tabswarm-worker ${performance.timeOrigin} ${Math.random()}`
  void getLockManager().then((locks) =>
    locks?.request(livenessLockName, () => {
      self.postMessage({ type: 'alive', lock: livenessLockName } satisfies WorkerAlive)
      return new Promise(() => {})
    }),
  )
}

/**
 * Returns the device's memory if it is below 8 GiB, and otherwise null. Browsers may cap the
 * reported value at 8 GiB, and some report none.
 */
function getDeviceMemory(): MachineMemory | null {
  const { deviceMemory: gibibytes = CAPPED_GIBIBYTES } = navigator as { deviceMemory?: number }
  const total = gibibytes * 2 ** 30
  return gibibytes < CAPPED_GIBIBYTES ? { total, free: total } : null
}
