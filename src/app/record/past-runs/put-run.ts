/*
 * Writes a run to the browser's archive. Every tab of a multi-tab run stores the same run, and a
 * tab that was reloaded, joined late or went back to a checkpoint has only some of the metrics. So a stored record is never
 * replaced by one with fewer events: the two are merged. A record's `coverage` says which events it
 * has, `figures` are its key results, and `seats` are its workers.
 */

import { MetricsFileError } from '../../../cluster/index.ts'
import type { MetricEvent } from '../../../engine/index.ts'
import { withLock } from '../../base/locks.ts'
import type { RunModels } from '../database/schema.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'
import type { RecordedInsight } from '../predictions/recorded-insight.ts'
import type { RunArchive } from './archive.ts'
import { packMetrics, readMetrics } from './metrics-file.ts'
import { computeRunFigures, type StoredRun, toMetricHeader } from './stored-run.ts'

/** Lists the last step that each worker has reported, by rank. */
function listLastSteps(metrics: MetricsStore): number[] {
  const length = Math.max(-1, ...metrics.workers.keys()) + 1
  return Array.from({ length }, (_, rank) => metrics.workers.get(rank)?.step ?? 0)
}

/** Adds a run to the archive, or brings its record up to date. */
export function putRun(
  archive: RunArchive,
  run: StoredRun,
  ownMetrics: MetricsStore,
  insight: RecordedInsight | null,
  models?: RunModels,
): Promise<void> {
  return withLock(`tabswarm-record ${run.id}`, async () => {
    const storedRun = await archive.get(run.id)
    const record = storedRun ? updateRecord(storedRun, run) : { ...run }
    let metrics = ownMetrics
    if (storedRun && mayLackEvents(ownMetrics, storedRun)) {
      metrics = ownMetrics.mergeEarlierEvents(await loadEvents(archive, run.id))
      record.figures = computeRunFigures(metrics, record.config)
    }
    // More events may arrive while these are packed.
    const lastSteps = listLastSteps(metrics)
    const file = await packMetrics(toMetricHeader(record), metrics)
    record.coverage = { lastSteps, eventCount: metrics.eventCount }
    await archive.put(record, { metrics: file, insight }, models)
  })
}

/**
 * Returns whether the stored run may have events that `metrics` lacks. Reading a long run takes a
 * while, so a page that has seen all of it skips the merge.
 */
function mayLackEvents(metrics: MetricsStore, { coverage }: StoredRun): boolean {
  if (!coverage || metrics.eventCount < coverage.eventCount) return true
  const ownSteps = listLastSteps(metrics)
  const isBehind = coverage.lastSteps.some((step, rank) => step > (ownSteps[rank] ?? 0))
  const hasGaps = metrics.listWorkers().some(({ steps, step: lastStep }) => steps.length < lastStep)
  return isBehind || hasGaps
}

/** Loads the stored events of a run. A damaged file counts as empty. */
async function loadEvents(archive: RunArchive, id: string): Promise<MetricEvent[]> {
  const files = await archive.files(id)
  try {
    return files ? (await readMetrics(new Blob([files.metrics]))).metrics.events() : []
  } catch (error) {
    if (error instanceof MetricsFileError) return []
    throw error
  }
}

/**
 * Combines the stored record with a newer one. It keeps the name, which the user may have changed.
 */
function updateRecord(storedRun: StoredRun, run: StoredRun): StoredRun {
  // A record that another tab has stored as finished stays, because that tab may have seen more of
  // the run.
  if (storedRun.end === 'finished' && !run.simulated) return { ...storedRun, figures: run.figures }
  // The end of a run of several tabs is the time at which the first of them stored it.
  const hasEnded = !run.simulated && !run.wasUnderWay && !storedRun.wasUnderWay
  return {
    ...run,
    name: storedRun.name,
    seats: storedRun.seats.length > run.seats.length ? storedRun.seats : run.seats,
    // A continued run knows these only once its workers are ready.
    shards: run.shards ?? storedRun.shards,
    parameters: run.parameters ?? storedRun.parameters,
    endedAtMs: hasEnded ? storedRun.endedAtMs : run.endedAtMs,
  }
}
