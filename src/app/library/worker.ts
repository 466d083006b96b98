/*
 * The library's training worker. Its threads run the same script, because they can load no other.
 */

import { TrainingWorker, type WorkerCommand } from '../../cluster/index.ts'
import { addDebugChannels, chooseBackend, takeDebugChannels } from '../../engine/index.ts'
import { dataSources } from '../../extras/data.ts'
import { browserName } from '../lab/threads/browser-name.ts'
import {
  countFairShareOfCores,
  createThreadFactory,
  serveStarter,
  takeCores,
} from '../lab/threads/cores.ts'

const THREAD = 'thread '
const name = takeDebugChannels(self.name)

if (name.startsWith(THREAD)) serveStarter(dataSources)
else {
  const worker = new TrainingWorker(
    (event, transfer = []) => self.postMessage(event, { transfer }),
    {
      name: browserName(navigator.userAgent),
      chooseBackend,
      sources: dataSources,
      hasThreads: typeof Worker === 'function',
      memory: null,
      createThreadStarter: createThreadFactory(
        () => new Worker(location.href, { name: addDebugChannels(THREAD + name) }),
      ),
      cores: navigator.hardwareConcurrency,
      takeCores,
      countFairShareOfCores,
      // The library stores no training state in other people's sites.
      openStateStore: () => Promise.reject(new Error('nothing is stored')),
    },
  )
  self.onmessage = ({ data }: MessageEvent<WorkerCommand>) => worker.handleCommand(data)
}
