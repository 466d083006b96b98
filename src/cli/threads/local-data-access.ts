import { availableParallelism } from 'node:os'
import type { DataAccess } from '../../cluster/index.ts'
import { loadBackbone } from '../datasets/backbone.ts'
import { ensureDataset } from '../datasets/prepare-dataset.ts'
import { startSimulationThread } from './start-thread.ts'

export interface LocalDataOptions
  extends Pick<DataAccess, 'sources' | 'showMessage' | 'openDataset'> {
  /** The largest number of threads that prepare data. The default is one for each core. */
  threads?: number
  signal?: AbortSignal
}

/**
 * Returns the access to data that a command's main thread has: the files on this computer, which
 * are downloaded if they are missing, and its cores.
 */
export const createLocalDataAccess = ({
  threads = availableParallelism(),
  signal,
  ...overrides
}: LocalDataOptions): DataAccess => ({
  openDataset: ensureDataset,
  loadBackbone: () => loadBackbone(signal),
  threads: {
    take: async (maxCount) => ({ count: Math.min(maxCount, threads), release() {} }),
    start: startSimulationThread,
  },
  ...overrides,
})
