import { openAndPlayReplay } from '../../../lab/past-runs/replay.ts'
import { isUserDataScreen, useLab } from '../../../lab/store.ts'
import { readMetrics } from '../../../record/past-runs/metrics-file.ts'
import { toImportedRun } from '../../../record/past-runs/stored-run.ts'
import exampleUrl from './metrics.jsonl.gz?url'

/**
 * Replays an example run for a new visitor. It has the metrics of `lab simulate --workers 6`, with
 * rounded results.
 */
export async function showExample(): Promise<void> {
  const response = await fetch(exampleUrl)
  if (!response.ok) throw new Error(`${response.status} ${response.statusText}`)
  const { header, metrics } = await readMetrics(await response.blob())
  // In the meantime, the user may have started something, or others may have come.
  const { run, view, screen, lesson, room } = useLab.getState()
  if (run || lesson || view !== 'charts' || isUserDataScreen(screen) || room.tabs.length > 1) return
  openAndPlayReplay(toImportedRun(header, metrics, 0), metrics, null, 'example')
}
