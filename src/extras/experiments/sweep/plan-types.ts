/*
 * The plan of a sweep: a table whose rows are combinations of settings. A row has one candidate for
 * each combination of its tuned settings. Each candidate has a trial, which is a run that is scored
 * on held-out images, and the candidate with the best trial is then run with every seed.
 */

import type { RunConfig, SettingValues } from '../../../engine/index.ts'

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
  /** this candidate's values of the tuned settings */
  tuned: Settings
  trial: PlannedRun
  /** a run for each seed */
  runs: PlannedRun[]
  /**
   * Set where the accuracy of the averaged model says little. Workers that never communicate are
   * scored by the `mean` over their local models, and personalized ones on their own distributions.
   */
  score?: 'mean' | 'personalized'
  /**
   * Present if the candidate has the lowest or highest of the tuned learning rates. Plans the same
   * candidate with the next learning rate beyond that edge of the grid.
   */
  planNextCandidate?(): TuningCandidate | null
}

export interface SweepPlan {
  /** warnings about some of its runs */
  notes?: string[]
  name: string
  rows: PlannedRow[]
  /** what summary.json remembers of the sweep's first start */
  start?: { version: number; keptValues?: Record<string, SettingValues> }
}
