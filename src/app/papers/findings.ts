/*
 * What the lab's experiments say about each paper. scripts/tools/headlines.mts computes
 * findings.json from the raw data in docs/results, and a test keeps the two equal.
 */

import type { StoredConfig } from '../../engine/index.ts'
import type { ForestRow } from '../../library/index.ts'

/** A mean over seeds. `interval` is its 95 % confidence interval, which one seed does not have. */
interface SeedStatistics {
  mean: number
  interval: [low: number, high: number] | null
  seeds: number
}

export interface SpeedupPoint extends SeedStatistics {
  workers: number
  /** the steps between two exchanges */
  period: number
  /** Some seeds did not reach the target loss, so the true speedup is below `mean`. */
  isUpperBound: boolean
}

export interface SpeedupSeries {
  title: string
  points: SpeedupPoint[]
  /**
   * for a series over `period`: the longest period that the paper's theorem covers, taking its
   * unspecified constant as 1
   */
  theoremBound?: number
}

/** A difference of test accuracy in percentage points, between runs with the same seed. */
export type Difference = ForestRow & SeedStatistics

export interface Experiment {
  title: string
  differences: Difference[]
}

/**
 * The competing runs that the page can train by itself, with tuned learning rates and the
 * experiment's median seed.
 */
export interface Race {
  runs: { name: string; config: StoredConfig }[]
  /**
   * If set, the runs are compared by the steps that they need to reach this loss, and otherwise by
   * accuracy.
   */
  targetLoss?: number
}

export type RacesByDataset = Record<'cifar10' | 'shapes10', Race>

/**
 * The findings by paper: parallel restarted SGD with momentum, the unified momentum paradigm (D-SUM
 * and GT-DSUM), and global momentum compression.
 */
export interface Findings {
  'pr-sgd': {
    verdict: string
    byWorkers: SpeedupSeries[]
    /** the speedup against `period` */
    byInterval: SpeedupSeries[]
    races: RacesByDataset
  }
  ump: { verdict: string; experiments: Experiment[] }
  gmc: { verdict: string; experiments: Experiment[]; races: RacesByDataset }
}
