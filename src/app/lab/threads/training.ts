import {
  type DataSource,
  type MachineMemory,
  TrainingWorker,
  type WorkerAlive,
  type WorkerCommand,
  type WorkerEvent,
} from '../../../cluster/index.ts'
import { chooseBackend } from '../../../engine/index.ts'
import { usableLocks } from '../../base/locks.ts'
import { browserName } from './browser-name.ts'
import { openCheckpointStore } from './checkpoint-store.ts'
import { storeCheckpointPart } from './common-checkpoint-store.ts'
import { countFairShareOfCores, createThreadStarter, takeCores } from './cores.ts'
import { browserStateStore } from './state-store.ts'
import { browserTunings } from './tuning-store.ts'

/** Makes this thread the page's training worker. */
export function serveTraining(sources: readonly DataSource[]): void {
  const worker = new TrainingWorker(
    (event: WorkerEvent, transfer = []) => self.postMessage(event, { transfer }),
    {
      name: browserName(navigator.userAgent),
      chooseBackend,
      sources,
      tunings: browserTunings,
      // In some browsers, a worker cannot start other workers.
      hasThreads: typeof Worker === 'function',
      memory: deviceMemory(),
      createThreadStarter,
      cores: navigator.hardwareConcurrency,
      takeCores,
      countFairShareOfCores,
      openStateStore: browserStateStore,
      storeCheckpointPart,
      openCheckpointStore,
    },
  )
  self.onmessage = ({ data }: MessageEvent<WorkerCommand>) => worker.handleCommand(data)

  // The browser gives this lock to the page only when this worker is dead, not when it is busy.
  const lock = `tabswarm-worker ${performance.timeOrigin} ${Math.random()}`
  void usableLocks().then((locks) =>
    locks?.request(lock, () => {
      self.postMessage({ type: 'alive', lock } satisfies WorkerAlive)
      return new Promise(() => {})
    }),
  )
}

/** Some browsers say how much memory a device has. They say 8 GB, or 32, for everything above. */
function deviceMemory(): MachineMemory | null {
  const { deviceMemory: gibibytes = 8 } = navigator as { deviceMemory?: number }
  const total = gibibytes * 2 ** 30
  return gibibytes < 8 ? { total, free: total } : null
}
