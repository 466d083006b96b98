/*
 * Saves and opens the files of a run: checkpoints (.npz), metrics (.jsonl) and settings (.json).
 */

import {
  type Checkpoint,
  CheckpointError,
  NotMetricsError,
  readCheckpoint,
  readSafetensors,
  readSavedWorker,
  type SimulatedWorkerState,
  writeCheckpoint,
} from '../../../cluster/index.ts'
import {
  getErrorMessage,
  getProgressUnit,
  isCompleteConfig,
  listNoteTexts,
  parseChoices,
  readPastConfig,
  resolveStored,
  unpackZip,
} from '../../../engine/index.ts'
import { findMinimalDraft } from '../../../library/index.ts'
import { buildRunFileName, downloadFile } from '../../base/download.ts'
import { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { packMetrics, readMetrics } from '../../record/past-runs/metrics-file.ts'
import { openWithProgress } from '../../record/past-runs/opening.ts'
import {
  type StoredRun,
  toImportedRun,
  toMetricHeader,
  toStoredRun,
} from '../../record/past-runs/stored-run.ts'
import type { InterruptedRun } from '../action-types.ts'
import { changeWithUndo, leaveStartPage } from '../page-actions.ts'
import { addToLog, useLab } from '../store.ts'
import { truncateMetrics } from './interrupted.ts'
import { loadDatabase } from './open-archive.ts'
import { addStoredModels, openAndPlayReplay } from './replay.ts'
import { loadInsight, loadMetrics, loadRecord, restoreRun, storeRun } from './stored-runs.ts'
import { pastRunTexts } from './texts.ts'

export const isCheckpointFile = ({ name }: File) => /\.npz$/i.test(name)

/** Downloads the run on screen as a file from which it can continue. */
export async function downloadRun(workers: SimulatedWorkerState[]): Promise<void> {
  const { run, metrics, room } = useLab.getState()
  if (run) await downloadCheckpoint(toStoredRun(run, metrics, room, Date.now()), metrics, workers)
}

/** Downloads a whole checkpoint that this browser has stored. */
export async function downloadStoredCheckpoint(checkpoint: InterruptedRun): Promise<void> {
  const { run, step, stored } = checkpoint
  const savedWorkers = await (await loadDatabase()).checkpoints.loadWorkers(checkpoint)
  const workers = await Promise.all(stored.map((rank) => readSavedWorker(savedWorkers, rank)))
  const metrics = truncateMetrics(await loadMetrics(run), step)
  await downloadCheckpoint(run, metrics, workers as SimulatedWorkerState[])
}

async function downloadCheckpoint(
  run: StoredRun,
  metrics: MetricsStore,
  workers: SimulatedWorkerState[],
): Promise<void> {
  const packedMetrics = await packMetrics(toMetricHeader(run), metrics)
  const { id, name, config, simulated } = run
  const pieces = await writeCheckpoint({
    run: id,
    simulated,
    config,
    workers,
    events: [...metrics.notes, ...metrics.lastEvents()],
    metrics: packedMetrics,
  })
  const baseName = buildRunFileName(name, Date.now())
  downloadFile(`${baseName} ${getProgressUnit(config)} ${metrics.maxStep}.npz`, new Blob(pieces))
}

/**
 * Reads a checkpoint from `downloadRun`, or one that the command line has saved, which contains
 * only the latest metrics. Rejects with a message for the user.
 */
export async function readRunFile(
  file: File,
): Promise<{ checkpoint: Checkpoint; metrics: MetricsStore }> {
  try {
    const checkpoint = await readCheckpoint(file)
    // In a checkpoint from a browser, `checkpoint.metrics` holds the compressed history of all
    // metrics. In other checkpoints it is a number, and `events` has only the latest metrics.
    if (typeof checkpoint.metrics !== 'number')
      return { checkpoint, metrics: (await readMetrics(new Blob([checkpoint.metrics]))).metrics }
    const metrics = new MetricsStore()
    for (const event of checkpoint.events) metrics.add(event)
    return { checkpoint, metrics }
  } catch (error) {
    throw error instanceof CheckpointError
      ? new CheckpointError(`${file.name} ${error.message}`)
      : error
  }
}

export const isMetricsFile = ({ name }: File) => /\.jsonl(\.gz)?$/i.test(name)

/**
 * Whether these are the files of a run's folder, or its “Everything (.zip)”. In a ZIP file, the name
 * of the first entry begins at byte 30.
 */
export const isRunFolder = async (files: File[]): Promise<boolean> =>
  files.length > 1
    ? files.filter(({ name }) => name === 'metrics.jsonl').length === 1
    : (await files[0].slice(30, 41).text()) === 'config.json'

/** Imports the metrics and the model of such files. Errors are logged for the user. */
export async function importRunFolder(files: File[]): Promise<void> {
  try {
    const contents = files.length > 1 ? files : await unpackFiles(files[0])
    const findFile = (name: string) => contents.find((file) => file.name === name)
    const modelBytes = await findFile('model.safetensors')?.arrayBuffer()
    const model = modelBytes && readSafetensors(new Uint8Array(modelBytes))
    await importRun(findFile('metrics.jsonl') ?? files[0], model?.weights)
  } catch (error) {
    addToLog('error', pastRunTexts.storedRuns.notImported(files[0].name, getErrorMessage(error)))
  }
}

async function unpackFiles(archive: File): Promise<File[]> {
  const files: File[] = []
  for await (const entry of unpackZip(archive.name, archive))
    files.push(new File([await entry.read()], entry.path, { lastModified: archive.lastModified }))
  return files
}

/**
 * Stores the run of a metrics file, unless it is stored already, and shows it as a recording.
 * Errors are logged for the user.
 */
export async function importRun(file: File, weights?: Float32Array): Promise<void> {
  try {
    const metricsFile = await openWithProgress(file.name, (readOptions) =>
      readMetrics(file, readOptions),
    )
    if (!metricsFile) return
    const { header, metrics, isTruncated } = metricsFile
    const storedRun = await loadRecord(header.run)
    if (storedRun?.deletedAtMs !== undefined) await restoreRun(storedRun.id)
    const run = storedRun ?? toImportedRun(header, metrics, file.lastModified)
    // Metrics files have no predictions, but a run that is stored already may have some.
    const storedPredictions = storedRun ? await loadInsight(storedRun) : null
    if (isTruncated) addToLog('warning', pastRunTexts.storedRuns.cutOff(file.name))
    // Compressing a long run for storage takes seconds, so the recording opens before that is done.
    const models =
      weights &&
      ({ type: 'models', rank: 0, step: metrics.maxStep, own: weights, averaged: weights } as const)
    const pendingStore = storedRun ? null : storeRun(run, metrics, null, models)
    try {
      openAndPlayReplay(run, metrics, storedPredictions)
    } finally {
      await pendingStore
      await addStoredModels(run.id)
      addToLog('info', pastRunTexts.storedRuns.imported(run.name))
    }
  } catch (error) {
    const { notImported, notMetrics } = pastRunTexts.storedRuns
    if (error instanceof NotMetricsError) addToLog('error', notMetrics(file.name))
    else addToLog('error', notImported(file.name, getErrorMessage(error)))
  }
}

/**
 * Puts a run's settings into the form, if `json` is the content of a `config.json` or
 * `summary.json`.
 * @returns false if it is something else
 * @throws ConfigError for settings that cannot be read; Error for the results of a sweep
 */
export function importSettings(fileName: string, json: unknown): boolean {
  const content: { schema?: unknown; config?: unknown } =
    typeof json === 'object' && json !== null ? json : {}
  if (String(content.schema).startsWith('tabswarm/sweep'))
    throw new Error(pastRunTexts.storedRuns.isSweep)
  if ('traceEvents' in content) throw new Error(pastRunTexts.storedRuns.isTrace)
  const isSummary = String(content.schema).startsWith('tabswarm/summary/')
  const isConfig = ['dataset', 'algorithm', 'recipe'].some((key) => key in content)
  if (!isSummary && !isConfig) return false
  const settings = isSummary ? content.config : content
  if (!settings) return false
  // The form shows what is wrong with the settings of a past run that the lab refuses today.
  const { config, notes } =
    isCompleteConfig(parseChoices(settings)) && !('choices' in content)
      ? { config: readPastConfig(settings), notes: [] }
      : resolveStored(settings)
  leaveStartPage()
  changeWithUndo(
    useLab,
    { draft: findMinimalDraft(config), simulated: true, settingsNotes: listNoteTexts(notes) },
    pastRunTexts.storedRuns.tookSettings(fileName),
  )
  return true
}
