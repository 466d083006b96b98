/*
 * How a worker gets its data. It is given one loader, and does not know what kind of data that
 * loads. Published data sets have a built-in loader. An optional feature can add a `DataSource` to
 * the list in extras/data.ts; these sources are asked first. with-data.ts chooses the loader.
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
  /**
   * If the worker continues a checkpoint: the `identity` of the examples that it trained on, which
   * the loaded data must match.
   */
  expectedIdentity?: WorkerState['examples']
  onProgress?(stage: string, fraction: number): void
}

/** @throws LabError `dataset` or `partition` */
export type DataLoader = (request: DataRequest) => Promise<WorkerData>

/** The loader for all workers that a thread prepares for one run. */
export interface RunData {
  load: DataLoader
  /**
   * Whether the loader reports the progress of all these workers together. Loading then takes
   * nearly all of the time, so other stages are not reported.
   */
  reportsProgress?: boolean
  close?(): Promise<void>
}

/** A run whose data is wanted. */
export interface DataRun {
  config: RunConfig
  backend: Backend
  /**
   * The user's own examples for each worker, by its number; null for workers elsewhere. Only data
   * sources read them, and they are sent to no other tab.
   */
  userExamples?: readonly (Examples | null)[]
  /** Set if the workers are simulated. It gets their combined progress. */
  simulation?: { onProgress?(stage: string, fraction: number): void }
  signal?: AbortSignal
}

/** What a thread offers for loading data. */
export interface DataAccess {
  /** Absent: there is only the built-in data set. */
  openDataset?: OpenDataset
  /**
   * Resolves with the weight file of the pretrained backbone that embeds images, from wherever this
   * program keeps it.
   * @throws LabError `model`
   */
  loadBackbone?(): Promise<Uint8Array>
  sources?: readonly DataSource[]
  /** Further threads for preparing data. Absent: there is only this one. */
  threads?: { take(maxCount: number): Promise<Cores>; start: StartThread }
  /** Shows a sentence to the user. */
  showMessage?(line: string): void
}

export interface DataSource {
  isFor(config: RunConfig): boolean
  open(run: DataRun, dataAccess: DataAccess): Promise<RunData>
  /** Functions that every further thread exposes, so that the source can call them there. */
  threadFunctions?: object
}
