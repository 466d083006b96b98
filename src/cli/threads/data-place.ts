import { availableParallelism } from 'node:os'
import type { DataPlace } from '../../cluster/index.ts'
import { loadBackbone } from '../datasets/backbone.ts'
import { ensureDataset } from '../datasets/prepare-dataset.ts'
import { startThread } from './start-thread.ts'

export interface Preparing extends Pick<DataPlace, 'sources' | 'tell' | 'openDataset'> {
  /** the most that may prepare data; default: one for each core */
  threads?: number
  signal?: AbortSignal
}

/** What a command's main thread offers for loading data: the files of this computer, which are downloaded if they are missing, and its cores. */
export const dataHere = ({ threads = availableParallelism(), signal, ...place }: Preparing): DataPlace => ({
  openDataset: ensureDataset,
  loadBackbone: () => loadBackbone(signal),
  threads: { take: async (most) => ({ count: Math.min(most, threads), giveBack() {} }), start: startThread },
  ...place,
})
