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
 * Returns the `DataAccess` for a command's main thread. It reads data sets from this computer,
 * downloads missing ones, and prepares data in threads on this computer's cores.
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
