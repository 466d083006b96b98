import { workerData } from 'node:worker_threads'
import { serveThread } from '../../cluster/index.ts'
import { dataSources } from '../../extras/data.ts'
import { ensureBackbone } from '../datasets/backbone.ts'
import { openFileDataset } from '../datasets/file-dataset.ts'
import { datasetsFolder } from '../system/paths.ts'
import { setUpNodeGpu } from '../system/set-up.ts'
import { nodeBackendOptions } from '../system/tunings.ts'

setUpNodeGpu()

/**
 * This program runs in a thread, and computes some of a simulation's workers. Data sets must be
 * prepared before it starts.
 */
serveThread(
  workerData,
  {
    openDataset: (name) => openFileDataset(datasetsFolder, name),
    loadBackbone: ensureBackbone,
    sources: dataSources,
  },
  nodeBackendOptions,
)
