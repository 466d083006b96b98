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
import { openCheckpointStore } from './checkpoint-store.ts'
import { storeCheckpointPart } from './common-checkpoint-store.ts'
import { countFairShareOfCores, createThreadStarter, takeCores } from './cores.ts'
import { openBrowserStateStore } from './state-store.ts'
import { browserTunings } from './tuning-store.ts'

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
      storeCheckpointPart,
      openCheckpointStore,
    },
  )
  self.onmessage = ({ data }: MessageEvent<WorkerCommand>) => worker.handleCommand(data)

  // The browser gives this lock to the page only when this worker is dead, not when it is busy.
  const livenessLockName = `tabswarm-worker ${performance.timeOrigin} ${Math.random()}`
  void getLockManager().then((locks) =>
    locks?.request(livenessLockName, () => {
      self.postMessage({ type: 'alive', lock: livenessLockName } satisfies WorkerAlive)
      return new Promise(() => {})
    }),
  )
}

/**
 * Returns the memory of a small device, or null if it is unknown. Some browsers report it, but cap
 * the value at 8 GB or 32 GB.
 */
function getDeviceMemory(): MachineMemory | null {
  const { deviceMemory: gibibytes = 8 } = navigator as { deviceMemory?: number }
  const total = gibibytes * 2 ** 30
  return gibibytes < 8 ? { total, free: total } : null
}
