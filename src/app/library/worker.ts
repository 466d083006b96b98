/*
 * The library's training worker. Its helper threads run this same script, because they can load no
 * other, and are told apart by their name.
 */

import { TrainingWorker, type WorkerCommand } from '../../cluster/index.ts'
import { addDebugChannels, chooseBackend, takeDebugChannels } from '../../engine/index.ts'
import { dataSources } from '../../extras/data.ts'
import { describeBrowser } from '../lab/threads/browser-name.ts'
import {
  countFairShareOfCores,
  createThreadFactory,
  serveParentThread,
  takeCores,
} from '../lab/threads/cores.ts'

const HELPER_NAME_PREFIX = 'thread '
const name = takeDebugChannels(self.name)

if (name.startsWith(HELPER_NAME_PREFIX)) serveParentThread(dataSources)
else {
  const worker = new TrainingWorker(
    (event, transfer = []) => self.postMessage(event, { transfer }),
    {
      name: describeBrowser(navigator.userAgent),
      chooseBackend,
      sources: dataSources,
      hasThreads: typeof Worker === 'function',
      memory: null,
      createThreadStarter: createThreadFactory(
        () => new Worker(location.href, { name: addDebugChannels(HELPER_NAME_PREFIX + name) }),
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
