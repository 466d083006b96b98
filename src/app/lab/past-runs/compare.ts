/*
 * Chooses the earlier runs whose curves the charts show beside those of the current run.
 */

import type { ShownRun } from '../../base/state.ts'
import { chartTexts } from '../../record/charts/texts.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import type { ArchivedRun } from '../../record/past-runs/archive.ts'
import {
  addPinnedRun,
  addPreviousRun,
  MAX_COMPARED_RUNS,
} from '../../record/past-runs/earlier-runs.ts'
import { formatRunTitle } from '../../record/past-runs/stored-run.ts'
import { changeWithUndo } from '../page-actions.ts'
import { addToLog, useLab } from '../store.ts'
import { loadMetrics } from './stored-runs.ts'
import { pastRunTexts } from './texts.ts'

/**
 * Adds the lines of a stored run to the charts, or removes them. Rejects with a message for the
 * user.
 */
export async function toggleComparison(run: ArchivedRun): Promise<void> {
  const { earlierRuns, lesson, lessonRunIds } = useLab.getState()
  if (earlierRuns.some(({ id }) => id === run.id)) return endComparison(run.id)
  if (lesson)
    return useLab.setState({ lessonRunIds: [...lessonRunIds, { id: run.id, step: lesson.step }] })
  const metrics = await loadMetrics(run)
  if (metrics.evaluationCount === 0)
    addToLog('warning', pastRunTexts.storedRuns.notEvaluated(run.name))
  else
    useLab.setState(({ earlierRuns }) => ({ earlierRuns: addPinnedRun(earlierRuns, run, metrics) }))
}

/**
 * Makes the charts draw only these runs. Runs beyond the first `MAX_COMPARED_RUNS` are left out.
 */
export async function compareOnlyRuns(runs: readonly ArchivedRun[]): Promise<void> {
  const selectedRuns = runs.slice(0, MAX_COMPARED_RUNS)
  useLab.setState(({ earlierRuns }) => ({
    earlierRuns: earlierRuns.filter(({ id }) => selectedRuns.some((run) => run.id === id)),
  }))
  for (const run of selectedRuns.toReversed()) {
    if (useLab.getState().earlierRuns.some(({ id }) => id === run.id)) continue
    const metrics = await loadMetrics(run)
    useLab.setState(({ earlierRuns }) => ({
      earlierRuns: addPreviousRun(earlierRuns, run, metrics),
    }))
  }
}

/** Removes the lines of a run from the charts, and so from the open lesson. */
export function endComparison(id: string): void {
  useLab.setState(({ earlierRuns, lessonRunIds }) => ({
    earlierRuns: earlierRuns.filter((other) => other.id !== id),
    lessonRunIds: lessonRunIds.filter((other) => other.id !== id),
  }))
}

/** Removes the lines of all earlier runs from the charts. Can be undone. */
export const endComparisons = (): void =>
  changeWithUndo(useLab, { earlierRuns: [], lessonRunIds: [] }, chartTexts.runs.cleared)

/**
 * Keeps the curves of the run on screen in the charts when the next run replaces it. Logs a message
 * if that evicts another run, or if there is no room for this one.
 */
export function compareWithNext(run: Pick<ShownRun, 'id' | 'config'>, metrics: MetricsStore): void {
  const { earlierRuns, lesson } = useLab.getState()
  // A lesson draws its own runs (session/lesson-runs.ts).
  if (lesson) return
  const updatedRuns = addPreviousRun(earlierRuns, run, metrics)
  useLab.setState({ earlierRuns: updatedRuns })
  const evictedRun = earlierRuns.find((other) => !updatedRuns.includes(other))
  const hadNoRoom =
    updatedRuns === earlierRuns &&
    metrics.evaluationCount > 0 &&
    !updatedRuns.some(({ id }) => id === run.id)
  if (evictedRun)
    addToLog(
      'info',
      chartTexts.runs.evicted(evictedRun.lineStyle.letter, formatRunTitle(evictedRun.config)),
    )
  else if (hadNoRoom) addToLog('warning', chartTexts.runs.notAdded(formatRunTitle(run.config)))
}
