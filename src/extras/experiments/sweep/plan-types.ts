/*
 * The plan of a sweep: a table whose rows are combinations of settings. A row has one candidate for
 * each combination of its tuned settings. A trial on held-out images chooses among them, and the
 * winner is then run with every seed.
 */

import type { ChangedDefault, RunConfig } from '../../../engine/index.ts'

/** The settings in which runs of a sweep differ: `{ algorithm: 'd-sum', alpha: 0.1 }` */
export type Settings = Record<string, string | number | boolean>

export interface PlannedRun {
  /** a hash of the configuration */
  key: string
  config: RunConfig
  settings: Settings
}

/** A row of the table: one combination of all axes except the seed. */
export interface PlannedRow {
  settings: Settings
  /** If there are several, the one whose trial is best on held-out images is used. */
  candidates: TuningCandidate[]
  /** If this is set, the best trial is the one that first reaches this loss. */
  targetLoss?: number
}

export interface TuningCandidate {
  tuned: Settings
  trial: PlannedRun
  /** a run for each seed */
  runs: PlannedRun[]
  /**
   * Set for workers that never communicate. They are judged by their local models, because the
   * average of these says little.
   */
  score?: 'mean'
  /**
   * Present at an edge of the grid. Plans the same candidate with the next learning rate beyond
   * that edge.
   */
  planNextCandidate?(): TuningCandidate | null
}

export interface SweepPlan {
  /** warnings about some of its runs */
  notes?: string[]
  name: string
  rows: PlannedRow[]
  /** the version whose defaults apply to everything that the file leaves out */
  defaults: number
  /**
   * The settings that the file leaves out, and whose default has changed since `defaults`, or since
   * the first version if that is the current one.
   */
  changedDefaults: ChangedDefault[]
}
