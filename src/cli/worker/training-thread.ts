/*
 * The entry point of a thread that trains for one or more workers without a browser, as a Web
 * Worker does for a page. Each worker gets commands from the main thread through its own port, and
 * sends events back.
 */

import { availableParallelism } from 'node:os'
import { workerData } from 'node:worker_threads'
import {
  type Platform,
  TrainingWorker,
  type WorkerCommand,
  type WorkerEvent,
} from '../../cluster/index.ts'
import { chooseBackend } from '../../engine/index.ts'
import { dataSources } from '../../extras/data.ts'
import { ensureBackbone } from '../datasets/backbone.ts'
import { ensureDataset } from '../datasets/prepare-dataset.ts'
import { setUpNodeGpu } from '../system/set-up.ts'
import { nodeBackendOptions } from '../system/tunings.ts'
import { startSimulationThread } from '../threads/start-thread.ts'
import { openFolderStateStore } from './folder-storage.ts'
import type { TrainingThreadData } from './start-training-thread.ts'

const { backend: defaultBackend, keepsSimd, workers }: TrainingThreadData = workerData
setUpNodeGpu()

const chooseThreadBackend: typeof chooseBackend = (requestedBackend) =>
  chooseBackend(requestedBackend === 'auto' ? defaultBackend : requestedBackend)

/**
 * Returns whether an event is worth sending. Events of the type `insight` carry data for display,
 * such as images and predictions. Without a screen, only two kinds are needed: the progress of
 * simulated federated clients, and the models if the main thread wants them.
 */
function isNeededByMainThread(event: WorkerEvent, options: { sendsModels: boolean }): boolean {
  if (event.type !== 'insight') return true
  if (event.insight.type === 'models') return options.sendsModels
  return event.insight.type === 'clients'
}

for (const { port, folder, sendsModels, readsLocalFiles } of workers) {
  const platform: Platform = {
    ...nodeBackendOptions,
    chooseBackend: chooseThreadBackend,
    sources: dataSources,
    keepsSimd,
    hasThreads: true,
    cores: availableParallelism(),
    memory: null,
    createThreadStarter: () => startSimulationThread,
    ...(readsLocalFiles && {
      localFiles: { openDataset: ensureDataset, loadBackbone: ensureBackbone },
    }),
    // The main thread has already divided the cores among the workers. So every request for cores
    // is granted here, and there is no further limit.
    takeCores: async (maxCount) => ({ count: maxCount, release() {} }),
    countFairShareOfCores: async () => Number.POSITIVE_INFINITY,
    openStateStore:
      folder === null
        ? () => Promise.reject(new Error('no folder'))
        : () => openFolderStateStore(folder),
  }
  const worker = new TrainingWorker((event, transfer = []) => {
    if (isNeededByMainThread(event, { sendsModels })) port.postMessage(event, transfer)
  }, platform)
  port.onmessage = ({ data }: MessageEvent<WorkerCommand>) => worker.handleCommand(data)
}
