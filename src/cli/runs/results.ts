/*
 * Writes the folder of a run while it trains: its configuration, metrics, summary, checkpoint and
 * models. `recordRun` is the entry point, and docs/reference/files.md describes the formats.
 */

import {
  appendFileSync,
  closeSync,
  createReadStream,
  fdatasync,
  fstatSync,
  mkdirSync,
  openSync,
  readSync,
  truncateSync,
} from 'node:fs'
import { access, mkdir, mkdtemp, readFile, rm, rmdir } from 'node:fs/promises'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { gunzipSync } from 'node:zlib'
import { errorCode } from '../../../setup/files.mjs'
import {
  averageStates,
  type Checkpoint,
  type CheckpointSink,
  createMetricHeader,
  type MetricHeader,
  type OpenedCheckpoint,
  openCheckpoint,
  type RunningSummary,
  type RunSummary,
  type SavedWorkers,
  streamCheckpoint,
  toModelWithProvenance,
  type WorkerEvaluation,
  writeSafetensors,
  yieldWithHookBeforeLast,
} from '../../cluster/index.ts'
import {
  type EvaluationEvent,
  getErrorMessage,
  isPersonalized,
  logIgnored,
  type MetricEvent,
  type Provenance,
  parseProvenance,
  type RunConfig,
  type SettingValues,
  toStoredConfig,
} from '../../engine/index.ts'
import type { FolderRecorder } from '../../library/index.ts'
import { buildWorkerTable, formatCsv } from '../../library/index.ts'
import type { CommandExtra } from '../extras.ts'
import { tryLockFolder } from '../system/folder-lock.ts'
import { forgetChecksums } from '../system/output-checksums.ts'
import { quoteShellWord, terminalCommand } from '../system/paths.ts'
import { openRangeReader } from '../system/read-files.ts'
import { removeTemporaryFiles, replaceFile, replaceFileSync } from '../system/replace-file.ts'
import { WriteError } from '../system/write-error.ts'
import { keepCopy, writeOutput } from '../system/write-output.ts'
import { hasOnlyEventsAfter } from './edited-metrics.ts'
import type { RunProgress } from './run-progress.ts'
import type { InterruptedRun, UnsavedRun } from './types.ts'

/**
 * Returns the name of a run's folder, such as `2026-11-20T12-00-00-d-sum-ring-4`. Names sort by
 * time.
 */
function createRunFolderName(config: RunConfig, now = new Date()): string {
  return `${now.toISOString().slice(0, 19).replaceAll(':', '-')}-${config.algorithm.id}-${config.topology}-${config.workers}`
}

/** Results cannot be written to, or read from, the place that the user named. */
export class ResultsError extends Error {
  readonly kind = 'results'
}

/** Says why a checkpoint could not be taken. The run continues without it. */
export class CheckpointSkipped extends Error {}

/**
 * Creates the folder for results before a run begins, so that hours of training do not end with
 * this error.
 * @throws ResultsError
 */
export async function makeResultsFolder(root: string): Promise<void> {
  try {
    await mkdir(root, { recursive: true })
    // Windows ignores access rights when it is asked whether this user may write there.
    await rmdir(await mkdtemp(path.join(root, '.tabswarm-')))
  } catch (error) {
    throw new ResultsError(
      `--out got ${JSON.stringify(root)}, where no results can be written (${getErrorMessage(error)})`,
    )
  }
}

/**
 * Makes this process the only writer of a run's folder, and returns the function that ends this.
 * @throws ResultsError
 */
export function lockRunFolder(folder: string): () => void {
  try {
    const releaseLock = tryLockFolder(folder)
    if (releaseLock) return releaseLock
  } catch (error) {
    throw new ResultsError(`no results can be written to ${folder} (${getErrorMessage(error)})`)
  }
  throw new ResultsError(
    `the run in ${folder} still goes on in another process, which may be suspended. End that one first`,
  )
}

/**
 * How often the summary is written and the metrics are flushed to disk: a power failure loses no
 * more than this.
 */
export const SUMMARY_INTERVAL_MS = 5_000
/** The file from which an interrupted run continues. */
export const CHECKPOINT_FILE = 'saved-run.npz'
/** The averaged model of the last evaluation or checkpoint. */
export const MODEL_FILE = 'model.safetensors'
/** The dashboard at the end of a run in tabs. */
export const SCREENSHOT_FILE = 'dashboard.png'
const METRICS_FILE = 'metrics.jsonl'
const COPY_CHUNK_BYTES = 2 ** 22
/** Each worker's results at each evaluation, for pandas and spreadsheets. */
const WORKERS_FILE = 'workers.csv'

/**
 * The folder of a run. Each event is appended at once, and the summary is written every
 * `SUMMARY_INTERVAL_MS` and at the end. Events are written synchronously, so that they cannot pile
 * up in memory when the disk is slow.
 */
class ResultsFolder {
  readonly path: string
  private readonly metricsDescriptor: number
  private readonly summaryTimer: NodeJS.Timeout
  private readonly releaseLock?: () => void
  /** Whether the folder has a checkpoint, so that the run can continue after an interruption. */
  hasCheckpoint: boolean
  private summaryWrites: Promise<void> = Promise.resolve()
  private hasFailed = false
  private hasWarnedOfSummary = false
  /**
   * The `finished` events are written last, so that the metrics of a final checkpoint have none,
   * and the run can be extended.
   */
  private readonly finishedEvents: MetricEvent[] = []

  /**
   * @param resumedRun the run to continue. If it has a folder, that one is used, and metrics
   * written after its checkpoint are removed
   * @param onFailure called once, when nothing more can be written, for example because the disk is
   * full
   */
  constructor(
    private readonly destination: ResultsDestination,
    resumedRun: InterruptedRun | null,
    readonly summary: RunningSummary,
    private readonly onFailure: (error: ResultsError) => void,
    private readonly warn: (text: string) => void,
  ) {
    const { facts } = summary
    // A run that is extended beyond its original length (`isLonger`) gets a new folder.
    const existingFolder = resumedRun?.isLonger ? null : resumedRun?.folder
    this.path =
      existingFolder ??
      destination.unsavedRun?.folder ??
      ('folder' in destination
        ? destination.folder
        : createUniqueFolder(path.join(destination.root, createRunFolderName(facts.config))))
    const metricsFile = path.join(this.path, METRICS_FILE)
    for (const event of resumedRun?.checkpoint.events ?? []) summary.add(event)
    // A checkpoint in a run's folder stores the length that the metrics file had at that time.
    const checkpointMetricsBytes = resumedRun?.checkpoint.metrics
    this.hasCheckpoint = Boolean(existingFolder)
    try {
      // A resumed run brings the lock of its folder, and a sweep has one for all its runs.
      if (!existingFolder && 'root' in destination)
        this.releaseLock = destination.unsavedRun?.releaseLock ?? lockRunFolder(this.path)
      removeTemporaryFiles(this.path)
      if (existingFolder) truncateSync(metricsFile, Number(checkpointMetricsBytes))
      else this.createFiles(resumedRun)
      this.metricsDescriptor = openSync(metricsFile, 'a')
    } catch (error) {
      throw this.toResultsError(error)
    }
    this.queueSummaryWrite()
    this.summaryTimer = setInterval(() => this.queueSummaryWrite(), SUMMARY_INTERVAL_MS)
  }

  /** Writes the first files of a new folder, including the metrics of the run that it continues. */
  private createFiles(resumedRun: InterruptedRun | null): void {
    const { destination } = this
    const { facts } = this.summary
    const metricsFile = path.join(this.path, METRICS_FILE)
    const configJson = formatJsonFile({
      ...toStoredConfig(facts.config),
      choices: destination.choices,
    })
    replaceFileSync(path.join(this.path, 'config.json'), configJson)
    for (const [name, content] of Object.entries(destination.files ?? {}))
      replaceFileSync(path.join(this.path, name), content)
    const parentModelFile = parseProvenance(facts.config.parent)?.from?.file
    const header = formatJsonLine({
      ...createMetricHeader(facts),
      ...(parentModelFile && { from: parentModelFile }),
    })
    // A file from the dashboard keeps its header, which has more facts, unless the length has
    // changed. Otherwise, a new header is written, and the copy skips the first line.
    let isSkippingHeader = !resumedRun || Boolean(resumedRun.isLonger)
    replaceFileSync(metricsFile, isSkippingHeader ? header : '')
    for (const chunk of resumedRun ? readCheckpointedMetrics(resumedRun) : []) {
      const start = isSkippingHeader ? chunk.indexOf('\n') + 1 : 0
      isSkippingHeader &&= start === 0
      if (!isSkippingHeader) appendFileSync(metricsFile, chunk.subarray(start))
    }
  }

  add(event: MetricEvent): void {
    if (event.type === 'finished') this.finishedEvents.push(event)
    else if (!this.hasFailed) this.append(event)
  }

  /**
   * Writes a checkpoint. Workers are written one at a time, because all of them may not fit into
   * memory.
   * @param createModelFiles its files are written first, so that no checkpoint is without them
   */
  async writeCheckpoint(
    workers: Parameters<CheckpointSink>[0],
    links: Checkpoint['links'],
    createModelFiles: (saved: OpenedCheckpoint) => Promise<Record<string, Uint8Array>>,
  ): Promise<void> {
    if (this.hasFailed) return
    const { run, config, simulated } = this.summary.facts
    const checkpoint = {
      workers,
      links,
      run,
      simulated,
      config,
      events: [] as MetricEvent[],
      metrics: 0,
    }
    // Once all workers' states have been read, this records how far the metrics go at the
    // checkpoint.
    const recordMetricsPosition = async () => {
      checkpoint.metrics = fstatSync(this.metricsDescriptor).size
      checkpoint.events = this.summary.events().filter(({ type }) => type !== 'finished')
      await promisify(fdatasync)(this.metricsDescriptor)
    }
    /**
     * Why the workers' states could not be read, as when the run has ended meanwhile. Unlike an
     * error of the disk, this does not stop the run, and the simulation reports it if it matters.
     */
    let readError: unknown
    const readWorkers = async function* () {
      try {
        yield* workers
      } catch (error) {
        readError = error
        throw error
      }
    }
    checkpoint.workers = yieldWithHookBeforeLast(
      readWorkers(),
      config.workers,
      recordMetricsPosition,
    )
    try {
      const file = path.join(this.path, CHECKPOINT_FILE)
      await replaceFile(file, streamCheckpoint(checkpoint), async (newFile) => {
        // A finished run has its model, and a sweep needs none before that.
        if ('root' in this.destination && this.finishedEvents.length === 0)
          await this.writeResults(
            await createModelFiles(await openCheckpoint(await openRangeReader(newFile))),
          )
        return file
      })
      this.hasCheckpoint = true
    } catch (error) {
      if (error !== readError) return this.fail(error)
      if (error instanceof CheckpointSkipped) this.warn(`warning: ${error.message}`)
    }
  }

  /**
   * Returns the workers of the last checkpoint in this folder, or null.
   * @throws CheckpointError
   */
  async loadCheckpoint(): Promise<SavedWorkers | null> {
    if (!this.hasCheckpoint) return null
    return (await openCheckpoint(await openRangeReader(path.join(this.path, CHECKPOINT_FILE))))
      .readWorker
  }

  /**
   * Writes the attachments and the last summary.
   * @throws ResultsError
   */
  async end(summary: RunSummary, attachments?: RecordedRun['attachments']): Promise<void> {
    clearInterval(this.summaryTimer)
    await this.summaryWrites
    try {
      appendFileSync(
        this.metricsDescriptor,
        this.finishedEvents.splice(0).map(formatJsonLine).join(''),
      )
      await this.writeResults(attachments ?? {})
      // A sweep has tables of its own, and too many runs to keep their last checkpoints.
      const isInSweep = !('root' in this.destination)
      if (!isInSweep) await this.writeWorkerTable()
      // The summary comes last, because `--resume` adds nothing to a run that it calls finished.
      await this.writeSummary(summary)
      if (summary.status !== 'finished') return
      await forgetChecksums(this.path)
      if (isInSweep) await rm(path.join(this.path, CHECKPOINT_FILE), { force: true })
    } catch (error) {
      throw this.toResultsError(error)
    }
  }

  close(): void {
    clearInterval(this.summaryTimer)
    closeSync(this.metricsDescriptor)
    this.releaseLock?.()
  }

  private append(event: MetricEvent): void {
    try {
      appendFileSync(this.metricsDescriptor, formatJsonLine(event))
    } catch (error) {
      this.fail(error)
    }
  }

  private queueSummaryWrite(): void {
    this.summaryWrites = this.summaryWrites
      .then(() => this.writeSummary(this.summary.build('unfinished')))
      .catch((error) => this.onSummaryFailure(error))
  }

  /**
   * Warns once, and lets the run continue unless its folder is gone, because the next summary may
   * succeed. A full disk stops the run at the next metric.
   */
  private onSummaryFailure(error: unknown): void {
    if (errorCode(getSystemError(error)) === 'ENOENT') return this.fail(error)
    if (!this.hasWarnedOfSummary)
      this.warn(
        `warning: summary.json in ${this.path} could not be updated (${getErrorMessage(getSystemError(error))}); the run goes on`,
      )
    this.hasWarnedOfSummary = true
  }

  private async writeSummary(summary: RunSummary): Promise<void> {
    await promisify(fdatasync)(this.metricsDescriptor)
    await this.writeResult('summary.json', formatJsonFile(summary))
  }

  private async writeResults(files: Record<string, Uint8Array>): Promise<void> {
    for (const [name, content] of Object.entries(files)) await this.writeResult(name, content)
  }

  /** Brings a file up to date, and keeps a copy if a person has edited it since the last time. */
  private async writeResult(name: string, content: string | Uint8Array): Promise<void> {
    const file = path.join(this.path, name)
    // The runs of a sweep are its working files, which also come from other machines.
    if ('folder' in this.destination) return replaceFile(file, content)
    // `writeOutput` would create a deleted folder anew, without the metrics.
    await access(path.join(this.path, METRICS_FILE))
    await writeOutput(file, content, { origin: this.summary.facts.run })
  }

  private async writeWorkerTable(): Promise<void> {
    const evaluations = await readRunEvaluations(path.join(this.path, METRICS_FILE))
    if (evaluations.length === 0) return
    const table = formatCsv(buildWorkerTable(this.summary.facts.config, evaluations))
    await writeOutput(path.join(this.path, WORKERS_FILE), table, {
      // A resumed run only adds rows, so any other table has been edited.
      selectReplacedPart: (earlierTable) => (table.startsWith(earlierTable) ? '' : earlierTable),
    })
  }

  private fail(error: unknown): void {
    if (!this.hasFailed) this.onFailure(this.toResultsError(error))
    this.hasFailed = true
  }

  private toResultsError(error: unknown): ResultsError {
    return new ResultsError(
      `results can no longer be written to ${this.path} (${getErrorMessage(getSystemError(error))}); make room there, or name another --out`,
    )
  }
}

/** The messages of a run's folder have their own advice, and need only the cause. */
const getSystemError = (error: unknown) => (error instanceof WriteError ? error.cause : error)

/** A run that goes on in its folder cuts off the metrics after its checkpoint. */
async function keepEditedMetrics({ folder, checkpoint, isLonger }: InterruptedRun): Promise<void> {
  if (!folder || isLonger) return
  const file = path.join(folder, METRICS_FILE)
  if (!(await hasOnlyEventsAfter(file, Number(checkpoint.metrics)))) await keepCopy(file)
}

/**
 * Yields the metrics of a run up to its checkpoint, in chunks. A checkpoint holds either the
 * gzipped metrics, or their length in the folder's file.
 */
function* readCheckpointedMetrics({
  folder,
  checkpoint: { metrics },
}: InterruptedRun): Generator<Buffer> {
  if (typeof metrics !== 'number') return yield gunzipSync(metrics)
  const file = openSync(path.join(String(folder), METRICS_FILE), 'r')
  const chunk = Buffer.alloc(COPY_CHUNK_BYTES)
  try {
    for (let offset = 0; offset < metrics; offset += chunk.length)
      yield chunk.subarray(
        0,
        readSync(file, chunk, 0, Math.min(chunk.length, metrics - offset), offset),
      )
  } finally {
    closeSync(file)
  }
}

/**
 * Creates the folder, with a number at the end if the name is taken, as when two runs begin within
 * the same second.
 */
function createUniqueFolder(basePath: string): string {
  for (let suffix = 1; ; suffix++) {
    const folder = suffix === 1 ? basePath : `${basePath}-${suffix}`
    try {
      mkdirSync(folder)
      return folder
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST')
        throw new ResultsError(`cannot make ${folder} for the results (${getErrorMessage(error)})`)
    }
  }
}

/** Reads the summary in a run's folder; null if it is missing or damaged. */
export async function readRunSummary(folder: string): Promise<RunSummary | null> {
  return readFile(path.join(folder, 'summary.json'), 'utf8')
    .then(JSON.parse)
    .catch(() => null)
}

/**
 * Reads the evaluations in a run's metrics, without the results of single classes, which would take
 * most of the memory.
 */
export async function readRunEvaluations(metricsFile: string): Promise<WorkerEvaluation[]> {
  const evaluations: WorkerEvaluation[] = []
  for await (const line of createInterface({ input: createReadStream(metricsFile) })) {
    // Nearly all lines are steps, so they are skipped without parsing them.
    if (!line.startsWith('{"type":"evaluation"')) continue
    const {
      classAccuracy: _,
      averagedClassAccuracy: __,
      ...evaluation
    }: EvaluationEvent = JSON.parse(line)
    evaluations.push(evaluation)
  }
  return evaluations
}

const formatJsonLine = (value: MetricHeader | MetricEvent) => `${JSON.stringify(value)}\n`
export const formatJsonFile = (value: unknown) => `${JSON.stringify(value, null, 2)}\n`

/**
 * Where a run's results go: to a new folder in `root`, or to `folder`, which already exists.
 * `files` are written there, by name, when the run begins. `choices` go into its config.json, `notes` into its summary, and
 * `provenance` into its model files.
 */
export type ResultsDestination = ({ root: string } | { folder: string }) & {
  /** A run that begins again in its folder. */
  unsavedRun?: UnsavedRun
  files?: Record<string, string>
  choices?: SettingValues
  provenance?: Provenance
  notes?: string[]
  createModelSideFiles?: CommandExtra['createModelSideFiles']
  /** Called when the results are complete. */
  onWritten?(folder: string): void
}

/** The calls through which a run reports to `recordRun`. */
export interface RunRecorder extends FolderRecorder {
  /** Returns the workers that `onSave` has written last; null before that. */
  loadCheckpoint(): Promise<SavedWorkers | null>
  /** Whether the run should also take a checkpoint at its end. */
  savesEnd: boolean
  /** Writes the summary and the models at once, for a run whose attachments take a while. */
  onEnd(summary: RunSummary): Promise<void>
}

export interface RecordedRun {
  summary: RunSummary
  /** More files for the run's folder, by name. */
  attachments?: Record<string, Uint8Array> | null
}

/**
 * Runs `train` and writes its results while it goes on. If the run fails, the results so far are
 * kept, and the user is told where.
 * @param options.resumedRun the interrupted run that this one continues
 * @param options.dataFlags what a command that continues this run needs to find its data
 * @throws ResultsError when nothing more can be written; otherwise whatever the run throws
 */
export async function recordRun<Result extends RecordedRun>(
  {
    resumedRun = null,
    dataFlags = [],
    links,
    progress,
    signal,
    ...destination
  }: ResultsDestination & {
    resumedRun?: InterruptedRun | null
    dataFlags?: readonly string[]
    links?: Checkpoint['links']
    progress: Pick<RunProgress, 'handleEvent' | 'finish'> & Partial<Pick<RunProgress, 'print'>>
    signal: AbortSignal
  },
  train: (recorder: RunRecorder) => Promise<Result>,
): Promise<Result['summary']> {
  const earlierSummary = resumedRun?.folder ? await readRunSummary(resumedRun.folder) : null
  if (resumedRun && 'root' in destination) await keepEditedMetrics(resumedRun)
  const weightsByFileName = new Map<string, Float32Array>()
  const writeFailure = new AbortController()
  let resultsFolder = null as ResultsFolder | null
  let checkpointStep = 0
  function createModelFiles(name: string, weights: Float32Array, { config, privacy }: RunSummary) {
    const trainedModel = toModelWithProvenance(config, weights, privacy, destination.provenance)
    return {
      [name]: writeSafetensors(trainedModel),
      ...destination.createModelSideFiles?.(name, trainedModel),
    }
  }
  /** It replaces the model of an earlier evaluation. */
  async function createCheckpointModel({ config, steps, readWorker }: OpenedCheckpoint) {
    checkpointStep = steps
    weightsByFileName.delete(MODEL_FILE)
    const { averaged } = await averageStates(config, readWorker)
    return createModelFiles(
      MODEL_FILE,
      averaged,
      (resultsFolder as ResultsFolder).summary.build('unfinished'),
    )
  }
  async function writeResults({ summary, attachments }: RecordedRun): Promise<void> {
    writeFailure.signal.throwIfAborted()
    const files = [...weightsByFileName].map(([name, weights]) =>
      createModelFiles(name, weights, summary),
    )
    await resultsFolder?.end(summary, Object.assign({}, attachments, ...files))
    weightsByFileName.clear()
  }
  try {
    const { summary, attachments } = await train({
      onEnd: (summary) => writeResults({ summary }),
      onBegin(summary) {
        summary.facts.notes = [
          ...new Set([...(earlierSummary?.notes ?? []), ...(destination.notes ?? [])]),
        ]
        summary.facts.wasSimulated =
          resumedRun?.checkpoint.simulated || earlierSummary?.privacy?.isPublic
        /** A resumed run keeps its id, unless it is made longer. */
        summary.facts.run =
          (!resumedRun?.isLonger && resumedRun?.checkpoint.run) ||
          destination.unsavedRun?.run ||
          summary.facts.run
        resultsFolder = new ResultsFolder(
          destination,
          resumedRun,
          summary,
          (error) => writeFailure.abort(error),
          (text) => progress.print?.(text),
        )
      },
      onEvent(event) {
        resultsFolder?.add(event)
        progress.handleEvent(event)
      },
      onSave: async (workers) =>
        resultsFolder?.writeCheckpoint(workers, links, createCheckpointModel),
      loadCheckpoint: async () => resultsFolder?.loadCheckpoint() ?? null,
      savesEnd: 'root' in destination,
      onInsight(insight) {
        if (insight.type !== 'models' || !resultsFolder) return
        if (
          insight.step >= checkpointStep &&
          (insight.rank === 0 || !weightsByFileName.has(MODEL_FILE))
        )
          weightsByFileName.set(MODEL_FILE, insight.averaged)
        if (isPersonalized(resultsFolder.summary.facts.config))
          weightsByFileName.set(`model-worker-${insight.rank}.safetensors`, insight.own)
      },
      signal: AbortSignal.any([signal, writeFailure.signal]),
    })
    await writeResults({ summary, attachments })
    if (resultsFolder) destination.onWritten?.(resultsFolder.path)
    progress.finish(`results in ${resultsFolder?.path}`)
    if (resultsFolder?.hasCheckpoint && summary.status === 'stopped')
      progress.finish(
        [
          `to go on: ${terminalCommand} ${getRunCommandName(summary)} --resume ${quoteShellWord(resultsFolder.path)}`,
          ...dataFlags,
        ].join(' '),
      )
    return summary
  } catch (error) {
    if (resultsFolder) {
      // This fails on a full disk, where the last complete summary stays.
      await resultsFolder
        .end(resultsFolder.summary.build('failed'))
        .catch(logIgnored('storage', 'writing the summary of a failed run'))
      progress.finish(`failed; what there was until then is in ${resultsFolder.path}`)
    }
    throw error
  } finally {
    resultsFolder?.close()
    resumedRun?.releaseLock?.()
  }
}

/** Records the run of a program, without a word on the terminal. Resolves with the run's folder. */
export async function recordInFolder(
  options: Pick<ResultsDestination, 'notes' | 'provenance'> & { root: string; signal: AbortSignal },
  train: (recorder: RunRecorder) => Promise<RecordedRun>,
): Promise<string> {
  await makeResultsFolder(options.root)
  let folder = options.root
  const onWritten = (writtenFolder: string) => {
    folder = writtenFolder
  }
  await recordRun({ ...options, onWritten, progress: { handleEvent() {}, finish() {} } }, train)
  return folder
}

/** Returns the command that starts a run of this kind. */
export const getRunCommandName = ({ simulated }: Pick<RunSummary, 'simulated'>) =>
  simulated ? 'simulate' : 'run'
