import type { chooseBackend, TuningStore } from '../../engine/index.ts'
import type { StoreCheckpointPart } from '../checkpoint/common-checkpoints.ts'
import type { MachineMemory } from '../limits/memory.ts'
import type { Cores, StartThread } from '../threads/types.ts'
import type { DataAccess, DataSource } from '../worker/data-loader.ts'
import type { CheckpointFileStore } from './stored-simulation.ts'
import type { StateStore } from './worker-states.ts'

/** What differs between a worker in a browser and one in Node. */
export interface Platform {
  /** The name and version of the browser or of Node, for messages to the user. */
  name: string
  chooseBackend: typeof chooseBackend
  /** Whether this device uses the backend `simd` even if a run prefers `int16`. */
  keepsSimd?: boolean
  /** Keeps the results of GPU autotuning beyond the life of the worker. */
  tunings?: TuningStore
  hasThreads: boolean
  /** Null if the browser does not tell. */
  memory: MachineMemory | null
  createThreadStarter(datasetsUrl: string): StartThread
  /**
   * Reads data sets and the pretrained backbone without a server. If absent, they are fetched from
   * the `datasetsUrl`.
   */
  localFiles?: Pick<DataAccess, 'openDataset' | 'loadBackbone'>
  /** The kinds of data that optional features add. */
  sources: readonly DataSource[]
  /** number of cores of the machine */
  cores: number
  /** Takes up to `maxCount` cores that no other worker uses, perhaps none. */
  takeCores(maxCount: number): Promise<Cores>
  /**
   * Resolves with the number of cores that each worker training now may have, which is the same for
   * all.
   */
  countFairShareOfCores(): Promise<number>
  /** Opens a place where the states of workers survive a crash. Rejects if there is none. */
  openStateStore(): Promise<StateStore>
  /**
   * Stores one worker's part of a checkpoint of a run in several tabs. Absent if that is not
   * possible.
   */
  storeCheckpointPart?: StoreCheckpointPart
  /**
   * Opens the store in which simulated runs survive a reload. Absent if this platform simulates
   * none. Rejects if nothing can be stored.
   */
  openCheckpointStore?(): Promise<CheckpointFileStore>
}
