import { availableParallelism } from 'node:os'
import { workerData } from 'node:worker_threads'
import { type Platform, TrainingWorker, type WorkerCommand } from '../../cluster/index.ts'
import { chooseBackend, setWebGpuInstaller } from '../../engine/index.ts'
import { dataSources } from '../../extras/data.ts'
import { ensureBackbone } from '../datasets/backbone.ts'
import { ensureDataset } from '../datasets/prepare-dataset.ts'
import { installWebGpu } from '../system/set-up.ts'
import { inNode } from '../system/tunings.ts'
import { startThread } from '../threads/start-thread.ts'
import { hasGpu } from './gpu.ts'
import { folderStateStore } from './kept.ts'
import type { TrainingThreadStart } from './start-training-thread.ts'

const { backend, keepsSimd, workers }: TrainingThreadStart = workerData
setWebGpuInstaller(installWebGpu)

const choose: typeof chooseBackend = async (wish) => {
  const asked = wish === 'auto' ? backend : wish
  if (asked !== 'auto' || hasGpu) return chooseBackend(asked, true)
  return {
    ...(await chooseBackend('simd')),
    reason: 'the compiled engine on the CPU, because this computer has no GPU',
  }
}

// For tabs without a browser, this thread does the work of a page's dedicated worker.
for (const { port, folder, keepsModel, hasOwnFiles } of workers) {
  const platform: Platform = {
    ...inNode,
    chooseBackend: choose,
    sources: dataSources,
    keepsSimd,
    hasThreads: true,
    cores: availableParallelism(),
    memory: null,
    createThreadStarter: () => startThread,
    ...(hasOwnFiles && { ownFiles: { openDataset: ensureDataset, loadBackbone: ensureBackbone } }),
    // The tab has already said how many cores this worker may use.
    takeCores: async (most) => ({ count: most, release() {} }),
    countFairShareOfCores: async () => Number.POSITIVE_INFINITY,
    openStateStore:
      folder === null
        ? () => Promise.reject(new Error('no folder'))
        : () => folderStateStore(folder),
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
