import { readSavedRun, type SavedRun, SavedRunError, type SimulatedWorkerState, writeSavedRun } from '../../../cluster/index.ts'
import { countedIn } from '../../../engine/index.ts'
import { download, fileNameOf } from '../../base/download.ts'
import { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { headerOf, keptRunOf, runTitle } from '../../record/past-runs/kept-run.ts'
import { packMetrics, readMetrics } from '../../record/past-runs/metrics-file.ts'
import { useLab } from '../store.ts'

export const isSavedRun = ({ name }: File) => /\.npz$/i.test(name)

/** Downloads the run on screen, with its workers, settings and metrics, as a file from which it can continue. */
export async function downloadRun(workers: SimulatedWorkerState[]): Promise<void> {
  const { run, metrics, room } = useLab.getState()
  if (!run) return
  const packed = await packMetrics(headerOf(keptRunOf(run, metrics, room, Date.now())), metrics)
  const { id, config, simulation } = run
  const pieces = await writeSavedRun({
    run: id,
    simulated: simulation !== null,
    config,
    workers,
    events: [...metrics.notes, ...metrics.lastEvents()],
    metrics: packed,
  })
  download(`${fileNameOf(runTitle(config), Date.now())} ${countedIn(config)} ${metrics.maxStep}.npz`, new Blob(pieces))
}

/**
 * Reads such a file, or the one that the command line saves in a run's folder, which contains only its latest metrics. Rejects with a message for the
 * user.
 */
export async function readRunFile(file: File): Promise<{ saved: SavedRun; metrics: MetricsStore }> {
  try {
    const saved = await readSavedRun(file)
    if (typeof saved.metrics !== 'number') return { saved, metrics: (await readMetrics(new Blob([saved.metrics]))).metrics }
    const metrics = new MetricsStore()
    for (const event of saved.events) metrics.add(event)
    return { saved, metrics }
  } catch (error) {
    throw error instanceof SavedRunError ? new SavedRunError(`${file.name} ${error.message}`) : error
  }
}
