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
import { loadMetrics } from './kept-runs.ts'
import { pastRunTexts } from './texts.ts'

/**
 * Adds the lines of a stored run to the charts, or removes them. Rejects with a message for the
 * user.
 */
export async function toggleComparison(run: ArchivedRun): Promise<void> {
  const isCompared = useLab.getState().earlier.some(({ id }) => id === run.id)
  if (isCompared) return endComparison(run.id)
  const metrics = await loadMetrics(run)
  if (metrics.evaluationCount === 0)
    addToLog('warning', pastRunTexts.keptRuns.notEvaluated(run.name))
  else useLab.setState(({ earlier }) => ({ earlier: addPinnedRun(earlier, run, metrics) }))
}

/** Makes the charts draw these runs, or as many of the first as fit, and no others. */
export async function selectRuns(runs: readonly ArchivedRun[]): Promise<void> {
  const wanted = runs.slice(0, MAX_COMPARED_RUNS)
  useLab.setState(({ earlier }) => ({
    earlier: earlier.filter(({ id }) => wanted.some((run) => run.id === id)),
  }))
  for (const run of wanted.toReversed()) {
    if (useLab.getState().earlier.some(({ id }) => id === run.id)) continue
    const metrics = await loadMetrics(run)
    useLab.setState(({ earlier }) => ({ earlier: addPreviousRun(earlier, run, metrics) }))
  }
}

/** Removes the lines of a run from the charts. */
export function endComparison(id: string): void {
  useLab.setState(({ earlier }) => ({ earlier: earlier.filter((other) => other.id !== id) }))
}

/** Removes the lines of all earlier runs from the charts. Can be undone. */
export const endComparisons = (): void =>
  changeWithUndo(useLab, { earlier: [] }, chartTexts.runs.cleared)

/**
 * Keeps the lines of the run on screen when the next one replaces it. If another run has to give
 * way, or there is no room for this one, that is logged.
 */
export function compareWithNext(run: Pick<ShownRun, 'id' | 'config'>, metrics: MetricsStore): void {
  const { earlier, runIdBeforeLesson } = useLab.getState()
  if (run.id === runIdBeforeLesson) return
  const now = addPreviousRun(earlier, run, metrics)
  useLab.setState({ earlier: now })
  const left = earlier.find((other) => !now.includes(other))
  if (left)
    addToLog('info', chartTexts.runs.evicted(left.lineStyle.letter, formatRunTitle(left.config)))
  else if (now === earlier && metrics.evaluationCount > 0 && now.every(({ id }) => id !== run.id))
    addToLog('warning', chartTexts.runs.notAdded(formatRunTitle(run.config)))
}
