import { watchReplay } from '../../../lab/past-runs/replay.ts'
import { hasOwnData, useLab } from '../../../lab/store.ts'
import { importedRun } from '../../../record/past-runs/kept-run.ts'
import { readMetrics } from '../../../record/past-runs/metrics-file.ts'
import exampleUrl from './metrics.jsonl.gz?url'

/**
 * Shows a first visitor an example of a run: the metrics of `lab simulate --workers 6`, with
 * rounded results.
 */
export async function showExample(): Promise<void> {
  const answer = await fetch(exampleUrl)
  if (!answer.ok) throw new Error(`${answer.status} ${answer.statusText}`)
  const { header, metrics } = await readMetrics(await answer.blob())
  // In the meantime, the user may have started something, or others may have come.
  const { run, view, screen, lesson, room } = useLab.getState()
  if (run || lesson || view !== 'charts' || hasOwnData(screen) || room.tabs.length > 1) return
  watchReplay(importedRun(header, metrics, 0), metrics, null, 'example')
}
