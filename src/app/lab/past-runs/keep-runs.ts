import { isActive } from '../../base/state.ts'
import { askToKeep } from '../../base/storage.ts'
import { keptRunOf } from '../../record/past-runs/kept-run.ts'
import { insightOf, useInsight } from '../predictions/insight-store.ts'
import { useLab } from '../store.ts'
import { keepRun, listRuns } from './kept-runs.ts'
import { leaveRun } from './left-run.ts'

let done: Promise<void> = Promise.resolve()

/** Resolves when the runs that have ended so far are stored. */
export const allRunsKept = (): Promise<void> => done

/**
 * Stores every run of this page when it ends, and again if metrics of other tabs or texts of its models arrive later. A simulated run is also stored
 * while it trains, whenever its workers are, because it ends with the page. Returns a function that stops it.
 */
export function keepRuns(): () => void {
  void listRuns()
  /** the last run that has ended, until it is stored */
  let waiting: Parameters<typeof keepRun> | null = null
  let kept = ''
  const keep = () => {
    const { run, metrics, room, replay } = useLab.getState()
    if (replay || !run || metrics.isEmpty) return
    const active: boolean = isActive(run)
    if (active && run.simulation?.storedStep === undefined) return
    const insight = insightOf(run.id)
    const now = JSON.stringify([run.id, active ? run.simulation?.storedStep : [metrics.takenCount, insight?.texts?.length]])
    if (now === kept) return
    kept = now
    const parts: Parameters<typeof keepRun> = [keptRunOf(run, metrics, room, Date.now()), metrics, insight]
    if (!active) waiting = parts
    done = done
      .then(() => keepRun(...parts))
      .catch(() => {})
      .then(() => {
        if (waiting === parts) waiting = null
      })
    // A question in the middle of a run would only disturb. The next run does not wait for its answer.
    if (!active) done.then(askToKeep).catch(() => {})
  }
  const leave = () => {
    if (waiting) leaveRun(waiting[0], waiting[1])
  }
  window.addEventListener('pagehide', leave)
  const ends = [useLab.subscribe(keep), useInsight.subscribe(keep), () => window.removeEventListener('pagehide', leave)]
  return () => {
    for (const end of ends) end()
  }
}
