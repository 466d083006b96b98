import type { ClientShards } from '../data/clients.ts'
import type { Examples } from '../data/shard.ts'
import type { DataShape } from '../models/types.ts'
import type { DatasetCopy } from './events.ts'
import type { WorkerState } from './worker-state.ts'

/** What a worker learns from and is evaluated on. */
export interface WorkerData extends DataShape {
  /** Maps the bytes of each channel to normalized values. */
  table: Float32Array
  /** False if mirroring would change what an image means. */
  canFlip?: boolean
  /**
   * This worker's training examples. With simulated clients, these are the examples of all clients,
   * or only a few to show if the rest stay in their file.
   */
  shard: Examples
  /** The shards of the simulated clients, in cross-device federated learning. */
  clients?: ClientShards
  /** Number of images in an epoch, which is the same for all workers. */
  shardSize: number
  test: Examples
  /** For regression: the standard deviation by which the targets were divided. */
  targetDeviation?: number
  /** False if all workers have the same test images. */
  hasOwnTestSet: boolean
  /** With `hasOwnTestSet`, in a simulation: the test examples of all workers, in random order. */
  commonTest?: Examples
  /** counts[worker][class]. A worker that knows only its own counts has 0 for the others. */
  counts: number[][]
  /** This worker's own distribution, for the personalized accuracy. */
  local?: { counts: number[]; test?: Examples; split?: Examples }
  /** Checksum of what must be the same for all workers. */
  checksum: number
  datasetCopy?: DatasetCopy
  /** What a page shows in place of `shard` and `test`; null if it may show nothing. */
  shown?: Pick<WorkerData, 'shard' | 'test'> | null
  /**
   * The count and hash of the user's own examples. A checkpoint records them to notice if the data
   * have changed.
   */
  identity?: WorkerState['examples']
  /** Resolves with the packed weights of a pretrained model. Absent if there are none here. */
  loadWeights?(): Promise<Uint8Array>
}
