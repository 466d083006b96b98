/*
 * The entry point of a thread that trains for workers without a browser. It does the work that a
 * page gives to its Web Worker.
 */

import { availableParallelism } from 'node:os'
import { workerData } from 'node:worker_threads'
import { type Platform, TrainingWorker, type WorkerCommand } from '../../cluster/index.ts'
import { chooseBackend, setWebGpuInstaller } from '../../engine/index.ts'
import { dataSources } from '../../extras/data.ts'
import { ensureBackbone } from '../datasets/backbone.ts'
import { ensureDataset } from '../datasets/prepare-dataset.ts'
import { installWebGpu } from '../system/set-up.ts'
import { nodeBackendOptions } from '../system/tunings.ts'
import { startSimulationThread } from '../threads/start-thread.ts'
import { openFolderStateStore } from './folder-storage.ts'
import { hasGpu } from './gpu.ts'
import type { TrainingThreadData } from './start-training-thread.ts'

const { backend, keepsSimd, workers }: TrainingThreadData = workerData
setWebGpuInstaller(installWebGpu)

const chooseThreadBackend: typeof chooseBackend = async (requestedBackend) => {
  const effectiveBackend = requestedBackend === 'auto' ? backend : requestedBackend
  if (effectiveBackend !== 'auto' || hasGpu) return chooseBackend(effectiveBackend, true)
  return {
    ...(await chooseBackend('simd')),
    reason: 'the compiled engine on the CPU, because this computer has no GPU',
  }
}

for (const { port, folder, keepsModel, hasOwnFiles } of workers) {
  const platform: Platform = {
    ...nodeBackendOptions,
    chooseBackend: chooseThreadBackend,
    sources: dataSources,
    keepsSimd,
    hasThreads: true,
    cores: availableParallelism(),
    memory: null,
    createThreadStarter: () => startSimulationThread,
    ...(hasOwnFiles && {
      localFiles: { openDataset: ensureDataset, loadBackbone: ensureBackbone },
    }),
    // The main thread has already said how many cores this worker may use.
    takeCores: async (maxCount) => ({ count: maxCount, release() {} }),
    countFairShareOfCores: async () => Number.POSITIVE_INFINITY,
    openStateStore:
      folder === null
        ? () => Promise.reject(new Error('no folder'))
        : () => openFolderStateStore(folder),
  }
  const worker = new TrainingWorker((event, transfer = []) => {
    // Images and predictions are not sent, because there is no screen to show them.
    if (
      event.type !== 'insight' ||
      event.insight.type === 'clients' ||
      (keepsModel && event.insight.type === 'models')
    )
      port.postMessage(event, transfer)
  }, platform)
  port.onmessage = ({ data }: MessageEvent<WorkerCommand>) => worker.handleCommand(data)
}
