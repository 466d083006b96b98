import {
  type Checkpoint,
  CheckpointError,
  NotMetricsError,
  readCheckpoint,
  type SimulatedWorkerState,
  writeCheckpoint,
} from '../../../cluster/index.ts'
import {
  getProgressUnit,
  isCompleteConfig,
  listNoteTexts,
  messageOf,
  parseChoices,
  readPastConfig,
  resolveStored,
} from '../../../engine/index.ts'
import { findMinimalDraft } from '../../../library/index.ts'
import { download, fileNameOf } from '../../base/download.ts'
import { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { packMetrics, readMetrics } from '../../record/past-runs/metrics-file.ts'
import { openWithProgress } from '../../record/past-runs/opening.ts'
import {
  formatRunTitle,
  toImportedRun,
  toMetricHeader,
  toStoredRun,
} from '../../record/past-runs/stored-run.ts'
import { changeWithUndo, leaveStartPage } from '../page-actions.ts'
import { addToLog, useLab } from '../store.ts'
import { loadInsight, refreshStoredRuns, storeRun, useKeptRuns } from './kept-runs.ts'
import { watchReplay } from './replay.ts'
import { pastRunTexts } from './texts.ts'

export const isCheckpoint = ({ name }: File) => /\.npz$/i.test(name)

/**
 * Downloads the run on screen, with its workers, settings and metrics, as a file from which it can
 * continue.
 */
export async function downloadRun(workers: SimulatedWorkerState[]): Promise<void> {
  const { run, metrics, room } = useLab.getState()
  if (!run) return
  const packed = await packMetrics(
    toMetricHeader(toStoredRun(run, metrics, room, Date.now())),
    metrics,
  )
  const { id, config, simulation } = run
  const pieces = await writeCheckpoint({
    run: id,
    simulated: simulation !== null,
    config,
    workers,
    events: [...metrics.notes, ...metrics.lastEvents()],
    metrics: packed,
  })
  download(
    `${fileNameOf(formatRunTitle(config), Date.now())} ${getProgressUnit(config)} ${metrics.maxStep}.npz`,
    new Blob(pieces),
  )
}

/**
 * Reads such a file, or the one that the command line saves in a run's folder, which contains only
 * its latest metrics. Rejects with a message for the user.
 */
export async function readRunFile(
  file: File,
): Promise<{ saved: Checkpoint; metrics: MetricsStore }> {
  try {
    const saved = await readCheckpoint(file)
    if (typeof saved.metrics !== 'number')
      return { saved, metrics: (await readMetrics(new Blob([saved.metrics]))).metrics }
    const metrics = new MetricsStore()
    for (const event of saved.events) metrics.add(event)
    return { saved, metrics }
  } catch (error) {
    throw error instanceof CheckpointError
      ? new CheckpointError(`${file.name} ${error.message}`)
      : error
  }
}

export const isMetricsFile = ({ name }: File) => /\.jsonl(\.gz)?$/i.test(name)

/**
 * Stores the run of a metrics file, unless it is stored already, and shows it as a recording.
 * Errors are logged for the user.
 */
export async function importRun(file: File): Promise<void> {
  try {
    const read = await openWithProgress(file.name, (watch) => readMetrics(file, watch))
    if (!read) return
    const { header, metrics, isTruncated: cutOff } = read
    await refreshStoredRuns()
    const known = useKeptRuns.getState().runs?.find(({ id }) => id === header.run)
    const run = known ?? toImportedRun(header, metrics, file.lastModified)
    // Metrics files have no predictions, but a run that is stored already may have some.
    const insight = known ? await loadInsight(known) : null
    if (cutOff) addToLog('warning', pastRunTexts.keptRuns.cutOff(file.name))
    // Packing a long run takes seconds, so the recording opens before that is done.
    const keeping = known ? null : storeRun(run, metrics, null)
    try {
      watchReplay(run, metrics, insight)
    } finally {
      await keeping
      addToLog('info', pastRunTexts.keptRuns.imported(run.name))
    }
  } catch (error) {
    const { notImported, notMetrics } = pastRunTexts.keptRuns
    if (error instanceof NotMetricsError) addToLog('error', notMetrics(file.name))
    else addToLog('error', notImported(file.name, messageOf(error)))
  }
}

/**
 * Puts the settings into the form if this is what a run's `config.json` or `summary.json` holds.
 * @returns false if it is something else
 * @throws ConfigError for settings that cannot be read; Error for the results of a sweep
 */
export function openSettings(name: string, json: unknown): boolean {
  const file: { schema?: unknown; config?: unknown } =
    typeof json === 'object' && json !== null ? json : {}
  if (String(file.schema).startsWith('tabswarm/sweep'))
    throw new Error(pastRunTexts.keptRuns.isSweep)
  const isSummary = String(file.schema).startsWith('tabswarm/summary/')
  const isConfig = ['dataset', 'algorithm', 'recipe'].some((key) => key in file)
  if (!isSummary && !isConfig) return false
  const settings = isSummary ? file.config : file
  if (!settings) return false
  const { config, notes } = isCompleteConfig(parseChoices(settings))
    ? { config: readPastConfig(settings), notes: [] }
    : resolveStored(settings, { frontEnd: 'file' })
  leaveStartPage()
  changeWithUndo(
    useLab,
    { draft: findMinimalDraft(config), simulated: true, settingsNotes: listNoteTexts(notes) },
    pastRunTexts.keptRuns.tookSettings(name),
  )
  return true
}
