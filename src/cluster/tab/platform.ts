import type { chooseBackend, TuningStore } from '../../engine/index.ts'
import type { StoreCheckpointPart } from '../checkpoint/common-checkpoints.ts'
import type { MachineMemory } from '../limits/memory.ts'
import type { Cores, StartThread } from '../threads/types.ts'
import type { DataAccess, DataSource } from '../worker/data-loader.ts'
import type { CheckpointFileStore } from './stored-simulation.ts'
import type { StateStore } from './worker-states.ts'

/** What differs between a worker in a browser and one in Node. */
export interface Platform {
  /** Name and version, for sentences about the worker. */
  name: string
  chooseBackend: typeof chooseBackend
  /** Whether this device uses the backend `simd` even if a run prefers `int16`. */
  keepsSimd?: boolean
  /** Where the results of autotuning outlive the worker. */
  tunings?: TuningStore
  hasThreads: boolean
  /** Null if the browser does not tell. */
  memory: MachineMemory | null
  createThreadStarter(datasetsUrl: string): StartThread
  /** Where data sets and the backbone come from, if not from the address that a command names. */
  ownFiles?: Pick<DataAccess, 'openDataset' | 'loadBackbone'>
  /** The kinds of data that extras add. */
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
  /** Absent where runs have no common checkpoints. */
  storeCheckpointPart?: StoreCheckpointPart
  /**
   * Opens the place where simulated runs survive the page; absent where none are simulated. Rejects
   * if nothing can be stored.
   */
  openCheckpointStore?(): Promise<CheckpointFileStore>
}
