/*
 * The seam between a worker and its data. A worker gets one loader, and does not know what kind of
 * data it has. The core loads published data sets. An extra adds a `DataSource` to the list in
 * extras/data.ts, and is asked first.
 *
 *     await withData({ config, backend }, { openDataset, sources }, ({ load }) => createRunWorker({ ...options, load }))
 */

import type {
  Backend,
  Examples,
  OpenDataset,
  RunConfig,
  WorkerData,
  WorkerState,
} from '../../engine/index.ts'
import type { Cores, StartThread } from '../threads/types.ts'

export interface DataRequest {
  config: RunConfig
  worker: number
  /** The `identity` that the data must have, because the worker continues a checkpoint. */
  expected?: WorkerState['examples']
  onProgress?(stage: string, fraction: number): void
}

/** @throws LabError `dataset` or `partition` */
export type DataLoader = (request: DataRequest) => Promise<WorkerData>

/** The loader for all workers that a thread prepares for one run. */
export interface RunData {
  load: DataLoader
  /**
   * Whether it reports the progress of all these workers together. Beside it, their other stages
   * take no time.
   */
  reportsProgress?: boolean
  close?(): Promise<void>
}

/** A run whose data is wanted. */
export interface DataRun {
  config: RunConfig
  backend: Backend
  /**
   * What each worker brings, by its number; null for workers elsewhere. Only data sources read it,
   * and it is sent to no other tab.
   */
  brought?: readonly (Examples | null)[]
  /** Set if the workers are simulated, and hears how far they are together. */
  together?: { onProgress?(stage: string, fraction: number): void }
  signal?: AbortSignal
}

/** What a thread offers for loading data. */
export interface DataAccess {
  /** Absent: there is only the built-in data set. */
  openDataset?: OpenDataset
  /**
   * Resolves with the packed backbone, from wherever this program has it. @throws LabError `model`
   */
  loadBackbone?(): Promise<Uint8Array>
  sources?: readonly DataSource[]
  /** Further threads for preparing data. Absent: there is only this one. */
  threads?: { take(most: number): Promise<Cores>; start: StartThread }
  /** Shows a sentence to the user. */
  tell?(line: string): void
}

export interface DataSource {
  isFor(config: RunConfig): boolean
  open(run: DataRun, dataAccess: DataAccess): Promise<RunData>
  /** Functions that every further thread exposes, so that the source can call them there. */
  inThreads?: object
}
