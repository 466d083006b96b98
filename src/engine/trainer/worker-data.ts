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
  /** With clients, the images of all of them, or only some to show if they stay in their file. */
  shard: Examples
  /** The images of all clients, if the run has any. */
  clients?: ClientShards
  /** Number of images in an epoch, which is the same for all workers. */
  shardSize: number
  test: Examples
  /** For regression: the standard deviation by which the targets were divided. */
  targetDeviation?: number
  /** False if all workers have the same test images. */
  testIsOwn: boolean
  /** counts[worker][class]. A worker that knows only its own counts has 0 for the others. */
  counts: number[][]
  /** This worker's own distribution, for the personalized accuracy. */
  local?: { counts: number[]; test?: Examples; split?: Examples }
  /** Checksum of what must be the same for all workers. */
  checksum: number
  datasetCopy?: DatasetCopy
  /** What a page shows in place of `shard` and `test`; null if it may show nothing. */
  shown?: Pick<WorkerData, 'shard' | 'test'> | null
  /** What a checkpoint records of data that could change until it is continued. */
  identity?: WorkerState['examples']
  /** Resolves with the packed weights of a pretrained model. Absent if there are none here. */
  loadWeights?(): Promise<Uint8Array>
}
