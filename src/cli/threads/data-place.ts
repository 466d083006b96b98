import { availableParallelism } from 'node:os'
import type { DataAccess } from '../../cluster/index.ts'
import { loadBackbone } from '../datasets/backbone.ts'
import { ensureDataset } from '../datasets/prepare-dataset.ts'
import { startThread } from './start-thread.ts'

export interface Preparing extends Pick<DataAccess, 'sources' | 'tell' | 'openDataset'> {
  /** the most that may prepare data; default: one for each core */
  threads?: number
  signal?: AbortSignal
}

/**
 * What a command's main thread offers for loading data: the files of this computer, which are
 * downloaded if they are missing, and its cores.
 */
export const dataHere = ({
  threads = availableParallelism(),
  signal,
  ...place
}: Preparing): DataAccess => ({
  openDataset: ensureDataset,
  loadBackbone: () => loadBackbone(signal),
  threads: {
    take: async (most) => ({ count: Math.min(most, threads), release() {} }),
    start: startThread,
  },
  ...place,
})
