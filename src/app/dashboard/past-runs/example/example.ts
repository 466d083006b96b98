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
  // During the download, the user may have started something, or other tabs may have joined the
  // room.
  const { run, view, screen, lesson, room } = useLab.getState()
  if (run || lesson || view !== 'charts' || isUserDataScreen(screen) || room.tabs.length > 1) return
  const endedAtMs = 0 // The example's date is never shown.
  const recordedPredictions = null
  const exampleRun = toImportedRun(header, metrics, endedAtMs)
  openAndPlayReplay(exampleRun, metrics, recordedPredictions, 'example')
}
