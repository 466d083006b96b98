/*
 * Every tab of a room stores the same run, and one that was reloaded or came late has only some of
 * its metrics. So a record is never replaced by one with fewer events: the two are merged.
 */

import { MetricsFileError } from '../../../cluster/index.ts'
import type { MetricEvent, RunConfig } from '../../../engine/index.ts'
import { withLock } from '../../base/locks.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'
import type { RecordedInsight } from '../predictions/recorded-insight.ts'
import type { RunArchive } from './archive.ts'
import { figuresOf, headerOf, type KeptRun } from './kept-run.ts'
import { packMetrics, readMetrics } from './metrics-file.ts'

/** The last step that each worker has reported, by rank. */
export function listLastSteps(metrics: MetricsStore): number[] {
  const length = Math.max(-1, ...metrics.workers.keys()) + 1
  return Array.from({ length }, (_, rank) => metrics.workers.get(rank)?.step ?? 0)
}

/** The last step that all workers with which the run began have reported. */
export function findCoveredStep(lastSteps: number[], { workers }: RunConfig): number {
  return lastSteps.length < workers ? 0 : Math.min(...lastSteps.slice(0, workers))
}

/** Adds a run to the archive, or brings its record up to date. */
export function putRun(
  archive: RunArchive,
  run: KeptRun,
  ownMetrics: MetricsStore,
  insight: RecordedInsight | null,
): Promise<void> {
  return withLock(`tabswarm-record ${run.id}`, async () => {
    const before = (await archive.list()).find(({ id }) => id === run.id)
    const record = before ? updateRecord(before, run) : { ...run }
    let metrics = ownMetrics
    // A simulation has only one page, which drops steps on purpose when it repeats them.
    if (before && !run.simulated && mayLackEvents(ownMetrics, before)) {
      metrics = ownMetrics.mergeEarlierEvents(await loadEvents(archive, run.id))
      record.figures = figuresOf(metrics)
    }
    // More events may arrive while these are packed.
    const lastSteps = listLastSteps(metrics)
    const file = await packMetrics(headerOf(record), metrics)
    record.coverage = { lastSteps, eventCount: metrics.eventCount }
    await archive.put(record, { metrics: file, insight })
  })
}

/** Reading a long run takes a while, so a page that has seen all of it does without. */
function mayLackEvents(metrics: MetricsStore, { coverage }: KeptRun): boolean {
  if (!coverage || metrics.eventCount < coverage.eventCount) return true
  const ownSteps = listLastSteps(metrics)
  const isBehind = coverage.lastSteps.some((step, rank) => step > (ownSteps[rank] ?? 0))
  return isBehind || metrics.listWorkers().some(({ steps, step }) => steps.length < step)
}

/** A damaged file has nothing that could be kept. */
async function loadEvents(archive: RunArchive, id: string): Promise<MetricEvent[]> {
  const files = await archive.files(id)
  try {
    return files ? (await readMetrics(new Blob([files.metrics]))).metrics.events() : []
  } catch (error) {
    if (error instanceof MetricsFileError) return []
    throw error
  }
}

/** The user may have renamed the stored run. */
function updateRecord(before: KeptRun, run: KeptRun): KeptRun {
  if (run.simulated) return { ...run, name: before.name }
  // Other tabs may have seen more of the run than this one.
  if (before.end === 'finished') return { ...before, figures: run.figures }
  return {
    ...run,
    name: before.name,
    seats: before.seats.length > run.seats.length ? before.seats : run.seats,
    // A run of the room ended when its first page said so.
    endedAtMs: before.wasUnderWay ? run.endedAtMs : before.endedAtMs,
  }
}
