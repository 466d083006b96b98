/*
 * Detects that hidden browser tabs slow a run down. Some systems give hidden tabs a low priority,
 * efficiency cores or less of the GPU, and every round then waits for those tabs. The tabs of one
 * browser share their hardware, so a visible tab shows how fast the hidden ones could be.
 */

import { getWorkerBatchSize } from '../../engine/index.ts'
import type { ShownRun, ShownTab } from '../base/state.ts'
import type { MetricsStore } from './metrics/metrics-store.ts'
import { averageStepTimes } from './metrics/step-times.ts'

const COMPARED_STEPS = 20
/** Smaller ratios also occur between tabs that merely compete for the same cores. */
const MIN_SLOWDOWN = 1.8
/** A person would not notice a smaller delay of each step. */
const MIN_DELAY_MS = 50

/**
 * Returns how many times longer the workers in this browser's hidden tabs take to compute than
 * those in its visible tabs. Returns null unless all hidden ones are clearly slower.
 */
export function findHiddenSlowdown(
  { config, workers }: Pick<ShownRun, 'config' | 'workers'>,
  tabs: readonly Pick<ShownTab, 'id' | 'self' | 'browser' | 'hidden' | 'backend'>[],
  metrics: MetricsStore,
): number | null {
  const ownBackendName = tabs.find(({ self }) => self)?.backend?.name
  const hiddenMs: number[] = []
  const visibleMs: number[] = []
  for (const worker of metrics.listWorkers()) {
    const tab = tabs.find(({ id }) => id === workers[worker.rank]?.id)
    const isComparable =
      (tab?.self || tab?.browser === 'this') && tab.backend?.name === ownBackendName
    const times = averageStepTimes(worker, COMPARED_STEPS)
    if (!isComparable || times?.stepCount !== COMPARED_STEPS) continue
    // Workers may have different batch sizes, so the times are scaled to the run's batch size.
    const fullBatchMs =
      (times.parts.compute * config.batchSize) / getWorkerBatchSize(config, worker.rank)
    if (tab.hidden) hiddenMs.push(fullBatchMs)
    else visibleMs.push(fullBatchMs)
  }
  if (hiddenMs.length === 0 || visibleMs.length === 0) return null
  const fastestHiddenMs = Math.min(...hiddenMs)
  const slowestVisibleMs = Math.max(...visibleMs)
  const slowdown = fastestHiddenMs / slowestVisibleMs
  const isClearlySlower =
    slowdown >= MIN_SLOWDOWN && fastestHiddenMs - slowestVisibleMs >= MIN_DELAY_MS
  return isClearlySlower ? slowdown : null
}
