/*
 * Tests linear speedup: N workers reach a target loss in an N-th of the steps of one worker. The
 * theorem hides constants, so a speedup counts as linear if it is at least half of N. A row of a
 * sweep is one combination of settings, which is run with several seeds.
 */

import { findStepsToLoss } from '../../../../cluster/index.ts'
import { matchesRow } from '../../sweep/rows.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import { type Estimate, estimateMean } from '../../sweep/table.ts'
import type { RunRecord } from '../../sweep/tuning.ts'
import type { RowSelector, SpeedupTest, Verdict } from './claim.ts'

/** The parallel efficiency, which is speedup divided by workers, from which the claim holds. */
const MIN_EFFICIENCY = 0.5

export interface MeasuredSpeedup {
  test: SpeedupTest
  /** the geometric mean over the seeds; null before there is a pair of runs */
  speedup: Estimate | null
  /** the geometric mean of the steps to the target loss */
  steps: number | null
  /** the number of seeds for which both the single worker and the N workers have a usable run */
  seeds: number
  /**
   * The number of seeds with which the workers did not reach the target. They count as reaching it
   * in the last step, so `speedup` is then an upper bound.
   */
  misses: number
  verdict: Verdict
}

/** Evaluates the tests whose rows the sweep has. */
export function measureSpeedups(
  tests: readonly SpeedupTest[],
  { table, runs }: Pick<SweepSummary, 'table' | 'runs'>,
): MeasuredSpeedup[] {
  const hasRow = (selector: RowSelector) =>
    table.some(({ settings }) => matchesRow(settings, selector))
  return tests
    .filter(({ row, oneWorker }) => hasRow(row) && hasRow(oneWorker))
    .map((test) => measureSpeedup(test, runs))
}

function measureSpeedup(test: SpeedupTest, runs: readonly RunRecord[]): MeasuredSpeedup {
  const oneWorkerResults = listStepsToTarget(runs, test.oneWorker, test.targetLoss)
  const pairs = listStepsToTarget(runs, test.row, test.targetLoss).flatMap((manyWorkers) => {
    const singleWorker = oneWorkerResults.find(({ seed }) => seed === manyWorkers.seed)
    // Without the single worker's steps, not even a bound is known.
    return singleWorker && !singleWorker.isMiss ? { one: singleWorker, many: manyWorkers } : []
  })
  const speedup = estimateGeometricMean(
    pairs.map(({ one: singleWorker, many: manyWorkers }) => singleWorker.steps / manyWorkers.steps),
  )
  const meanSteps = estimateGeometricMean(pairs.map(({ many: manyWorkers }) => manyWorkers.steps))
  const misses = pairs.filter(({ many: manyWorkers }) => manyWorkers.isMiss).length
  const verdict = decideSpeedup(speedup, misses, MIN_EFFICIENCY * test.workers)
  return { test, speedup, steps: meanSteps?.mean ?? null, seeds: pairs.length, misses, verdict }
}

/** Returns, for each seed of a row, the step at which its run reached the target loss. */
function listStepsToTarget(runs: readonly RunRecord[], row: RowSelector, targetLoss: number) {
  const results = runs.filter(
    ({ purpose, settings, status, diverged }) =>
      purpose === 'result' && matchesRow(settings, row) && (status === 'finished' || diverged),
  )
  // A run that diverged has fewer steps than the others of its row.
  const lastStep = Math.max(...results.map(({ steps }) => steps))
  return results.map(({ settings, curve }) => {
    const steps = findStepsToLoss(curve, targetLoss)
    return { seed: settings.seed, steps: steps ?? lastStep, isMiss: steps === null }
  })
}

/** Ratios are averaged as logarithms, so that twice as fast and half as fast cancel out. */
function estimateGeometricMean(values: number[]): Estimate | null {
  const logEstimate = estimateMean(values.map(Math.log))
  if (!logEstimate) return null
  const { mean, interval } = logEstimate
  return {
    mean: Math.exp(mean),
    interval: interval && [Math.exp(interval[0]), Math.exp(interval[1])],
  }
}

function decideSpeedup(speedup: Estimate | null, misses: number, minSpeedup: number): Verdict {
  if (!speedup?.interval) return 'not decided'
  const [low, high] = speedup.interval
  if (high < minSpeedup) return 'does not hold'
  return low >= minSpeedup && misses === 0 ? 'holds' : 'not decided'
}
