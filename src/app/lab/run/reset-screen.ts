/*
 * The Reset button and its undo. `draft` holds the form's values, and a run's `insight` is its
 * sample predictions and generated texts.
 */

import type { RunCoordinator } from '../../../cluster/index.ts'
import { isActive } from '../../base/state.ts'
import { headerTexts } from '../../base/texts/header.ts'
import { toStoredRun } from '../../record/past-runs/stored-run.ts'
import { enterStep } from '../lessons/visit.ts'
import { offerUndo, restorePage } from '../page-actions.ts'
import { leaveReplay, openReplay } from '../past-runs/replay.ts'
import { findInsight } from '../predictions/insight-store.ts'
import { useLab } from '../store.ts'
import { restoreDefaults } from './first-settings.ts'
import type { SimulatedRun } from './simulated-run.ts'

/** Takes the run on screen away, unless it is still training. */
export function clearEndedRun(coordinator: RunCoordinator, simulation: SimulatedRun): void {
  leaveReplay()
  coordinator.forgetEndedRun()
  simulation.forget()
}

/**
 * Clears the charts, and resets the form to its defaults. An open lesson begins afresh instead. No
 * run is deleted.
 */
export function resetScreen(coordinator: RunCoordinator, simulation: SimulatedRun): void {
  const undo = rememberScreen()
  clearEndedRun(coordinator, simulation)
  restorePage({
    urlProblems: [],
    settingsNotes: [],
    earlierRuns: [],
    lessonRunIds: [],
    runTabs: null,
  })
  const { lesson } = useLab.getState()
  if (lesson) enterStep({ ...lesson, step: 0 })
  else restoreDefaults()
  offerUndo(headerTexts.controls.wasReset, undo)
}

/**
 * Returns a function that brings back the current settings, and the current results as a recording.
 */
function rememberScreen(): () => void {
  const { draft, simulated, runTabs, urlProblems, earlierRuns, view, xAxis } = useLab.getState()
  const { lesson, lessonRunIds } = useLab.getState()
  const results = captureResults()
  return () => {
    if (results && !isActive(useLab.getState().run))
      openReplay(results.run, results.metrics, results.insight)
    restorePage({ draft, simulated, runTabs, urlProblems, earlierRuns, view, xAxis })
    restorePage({ lesson, lessonRunIds })
  }
}

/**
 * Returns the results on screen, or null if there are none, or only the example for first-time
 * visitors.
 */
function captureResults() {
  const { run, metrics, room, replay } = useLab.getState()
  if (replay?.isExample) return null
  if (replay)
    return {
      run: replay.storedRun,
      metrics: replay.cursor.recording.allMetrics,
      insight: replay.insight,
    }
  if (!run || metrics.isEmpty) return null
  return { run: toStoredRun(run, metrics, room, Date.now()), metrics, insight: findInsight(run.id) }
}
