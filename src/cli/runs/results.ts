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
  writeFileSync,
} from 'node:fs'
import { mkdir, mkdtemp, readFile, rm, rmdir, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { gunzipSync } from 'node:zlib'
import { errorCode, renameWithRetries } from '../../../setup/files.mjs'
import {
  type Checkpoint,
  type CheckpointSink,
  createMetricHeader,
  type MetricHeader,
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
  type Insight,
  isPersonalized,
  logIgnored,
  type MetricEvent,
  messageOf,
  type Provenance,
  parseProvenance,
  type RunConfig,
  toStoredConfig,
} from '../../engine/index.ts'
import { buildWorkerTable, formatCsv } from '../../library/index.ts'
import type { CommandExtra } from '../extras.ts'
import { shellWord, shownCommand } from '../system/paths.ts'
import { openPieces } from '../system/read-files.ts'
import type { InterruptedRun } from './interrupted-run.ts'
import type { RunProgress } from './run-progress.ts'

/** The name of a run's folder, such as `2026-11-20T12-00-00-d-sum-ring-4`. Names sort by time. */
function runName(config: RunConfig, now = new Date()): string {
  return `${now.toISOString().slice(0, 19).replaceAll(':', '-')}-${config.algorithm.id}-${config.topology}-${config.workers}`
}

/** Results cannot be written to, or read from, the place that the user named. */
export class ResultsError extends Error {
  readonly kind = 'results'
}

/** Why a run goes on without the checkpoint that was due. */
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
      `--out got ${JSON.stringify(root)}, where no results can be written (${messageOf(error)})`,
    )
  }
}

/**
 * How often the summary is written and the metrics are flushed to disk: a power failure loses no
 * more than this.
 */
export const SAVE_MS = 5_000
/** The file from which an interrupted run continues. */
export const CHECKPOINT_FILE = 'saved-run.npz'
/** The averaged model of the last evaluation. */
export const MODEL_FILE = 'model.safetensors'
/** The dashboard at the end of a run in tabs. */
export const SCREENSHOT_FILE = 'dashboard.png'
const METRICS = 'metrics.jsonl'
/** What each worker has reached at each evaluation, for pandas and spreadsheets. */
const WORKERS_FILE = 'workers.csv'

/**
 * The folder of a run, written while the run goes on: each event at once, the summary every
 * `SAVE_MS` and at the end. Events are written synchronously, so that they cannot pile up in memory
 * when the disk is slow. Formats: docs/reference/files.md.
 */
class ResultsFolder {
  readonly path: string
  private readonly metrics: number
  private readonly timer: NodeJS.Timeout
  /** Whether the run was saved, so that it can continue after an interruption. */
  canGoOn: boolean
  private saved: Promise<void> = Promise.resolve()
  private broken = false
  private hasWarnedOfSummary = false
  /**
   * They are written last, so that a checkpoint of the end has none, and a longer run can follow.
   */
  private readonly finished: MetricEvent[] = []

  /**
   * @param from the run to continue. If it has a folder, that one is used, and metrics written
   * after the run was saved are removed
   * @param onBroken called once, when nothing more can be written, for example because the disk is
   * full
   */
  constructor(
    private readonly place: ResultsPlace,
    from: InterruptedRun | null,
    readonly summary: RunningSummary,
    private readonly onBroken: (error: ResultsError) => void,
    private readonly warn: (text: string) => void,
  ) {
    const { facts } = summary
    const own = from?.isLonger ? null : from?.folder
    this.path =
      own ??
      ('folder' in place ? place.folder : newFolder(path.join(place.root, runName(facts.config))))
    const metricsFile = path.join(this.path, METRICS)
    for (const event of from?.saved.events ?? []) summary.add(event)
    const before = from?.saved.metrics
    this.canGoOn = Boolean(own)
    if (own) truncateSync(metricsFile, Number(before))
    else {
      writeFileSync(path.join(this.path, 'config.json'), jsonText(toStoredConfig(facts.config)), {
        flush: true,
      })
      for (const [name, content] of Object.entries(place.files ?? {}))
        writeFileSync(path.join(this.path, name), content)
      const parent = parseProvenance(facts.config.parent)?.from?.file
      const header = jsonLine({ ...createMetricHeader(facts), ...(parent && { from: parent }) })
      // The header of the dashboard's file has more facts, and holds unless the length has changed.
      let isInHeader = !from || Boolean(from.isLonger)
      writeFileSync(metricsFile, isInHeader ? header : '')
      for (const piece of from ? metricsOf(from) : []) {
        const start = isInHeader ? piece.indexOf('\n') + 1 : 0
        isInHeader &&= start === 0
        if (!isInHeader) appendFileSync(metricsFile, piece.subarray(start))
      }
    }
    this.metrics = openSync(metricsFile, 'a')
    this.save()
    this.timer = setInterval(() => this.save(), SAVE_MS)
  }

  add(event: MetricEvent): void {
    if (event.type === 'finished') this.finished.push(event)
    else if (!this.broken) this.append(event)
  }

  /**
   * Saves the run, so that it can continue from here. Workers are written one at a time, because
   * all of them may not fit into memory.
   */
  async keep(workers: Parameters<CheckpointSink>[0], links: Checkpoint['links']): Promise<void> {
    if (this.broken) return
    const { run, config, simulated } = this.summary.facts
    const saved = {
      workers,
      links,
      run,
      simulated,
      config,
      events: [] as MetricEvent[],
      metrics: 0,
    }
    const onLast = async () => {
      saved.metrics = fstatSync(this.metrics).size
      saved.events = this.summary.events().filter(({ type }) => type !== 'finished')
      await promisify(fdatasync)(this.metrics)
    }
    /**
     * why the workers could not be read to their end, as when the run is over meanwhile; the
     * simulation itself reports what matters of that
     */
    let unread: unknown
    const read = async function* () {
      try {
        yield* workers
      } catch (error) {
        unread = error
        throw error
      }
    }
    saved.workers = yieldWithHookBeforeLast(read(), config.workers, onLast)
    try {
      await writeWhole(path.join(this.path, CHECKPOINT_FILE), streamCheckpoint(saved))
      this.canGoOn = true
    } catch (error) {
      if (error !== unread) return this.break(error)
      if (error instanceof CheckpointSkipped) this.warn(`warning: ${error.message}`)
    }
  }

  /** The workers of the last checkpoint in this folder; null without one. @throws CheckpointError */
  async loadCheckpoint(): Promise<SavedWorkers | null> {
    if (!this.canGoOn) return null
    return (await openCheckpoint(await openPieces(path.join(this.path, CHECKPOINT_FILE))))
      .readWorker
  }

  /** Writes the attachments and the last summary. @throws ResultsError */
  async end(summary: RunSummary, attachments?: RecordedRun['attachments']): Promise<void> {
    clearInterval(this.timer)
    await this.saved
    try {
      appendFileSync(this.metrics, this.finished.splice(0).map(jsonLine).join(''))
      for (const [name, content] of Object.entries(attachments ?? {}))
        await writeWhole(path.join(this.path, name), content)
      await this.write(summary)
      // A sweep has tables of its own, and too many runs to keep their last checkpoints.
      if ('root' in this.place) await this.writeWorkers()
      else if (summary.status === 'finished')
        await rm(path.join(this.path, CHECKPOINT_FILE), { force: true })
    } catch (error) {
      throw this.errorOf(error)
    }
  }

  close(): void {
    clearInterval(this.timer)
    closeSync(this.metrics)
  }

  private append(event: MetricEvent): void {
    try {
      appendFileSync(this.metrics, jsonLine(event))
    } catch (error) {
      this.break(error)
    }
  }

  private save(): void {
    this.saved = this.saved
      .then(() => this.write(this.summary.build('unfinished')))
      .catch((error) => this.onSummaryFailure(error))
  }

  /**
   * The next summary replaces this one, so the run goes on, unless its folder is gone. A full disk
   * stops it at the next metric.
   */
  private onSummaryFailure(error: unknown): void {
    if (errorCode(error) === 'ENOENT') return this.break(error)
    if (!this.hasWarnedOfSummary)
      this.warn(
        `warning: summary.json in ${this.path} could not be updated (${messageOf(error)}); the run goes on`,
      )
    this.hasWarnedOfSummary = true
  }

  private async write(summary: RunSummary): Promise<void> {
    await promisify(fdatasync)(this.metrics)
    await writeWhole(path.join(this.path, 'summary.json'), jsonText(summary))
  }

  private async writeWorkers(): Promise<void> {
    const results = await evaluationsIn(path.join(this.path, METRICS))
    if (results.length > 0)
      await writeWhole(
        path.join(this.path, WORKERS_FILE),
        formatCsv(buildWorkerTable(this.summary.facts.config, results)),
      )
  }

  private break(error: unknown): void {
    if (!this.broken) this.onBroken(this.errorOf(error))
    this.broken = true
  }

  private errorOf(error: unknown): ResultsError {
    return new ResultsError(
      `results can no longer be written to ${this.path} (${messageOf(error)}); make room there, or name another --out`,
    )
  }
}

/** The metrics of a run up to its checkpoint, in pieces. */
function* metricsOf({ folder, saved: { metrics } }: InterruptedRun): Generator<Buffer> {
  if (typeof metrics !== 'number') return yield gunzipSync(metrics)
  const file = openSync(path.join(String(folder), METRICS), 'r')
  const piece = Buffer.alloc(2 ** 22)
  try {
    for (let at = 0; at < metrics; at += piece.length)
      yield piece.subarray(0, readSync(file, piece, 0, Math.min(piece.length, metrics - at), at))
  } finally {
    closeSync(file)
  }
}

/**
 * Creates the folder, with a number at the end if the name is taken, as when two runs begin within
 * the same second.
 */
function newFolder(wanted: string): string {
  for (let number = 1; ; number++) {
    const folder = number === 1 ? wanted : `${wanted}-${number}`
    try {
      mkdirSync(folder)
      return folder
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST')
        throw new ResultsError(`cannot make ${folder} for the results (${messageOf(error)})`)
    }
  }
}

/** Reads the summary in a run's folder; null if there is none. */
export async function summaryIn(folder: string): Promise<RunSummary | null> {
  const text = await readFile(path.join(folder, 'summary.json'), 'utf8').catch(() => null)
  return text === null ? null : JSON.parse(text)
}

/**
 * Reads the evaluations in a run's metrics, without the results of single classes, which would take
 * most of the memory.
 */
export async function evaluationsIn(metrics: string): Promise<WorkerEvaluation[]> {
  const evaluations: WorkerEvaluation[] = []
  for await (const line of createInterface({ input: createReadStream(metrics) })) {
    // Nearly all lines are steps, so they are skipped without parsing them.
    if (!line.startsWith('{"type":"evaluation"')) continue
    const {
      classAccuracy: _,
      averagedClassAccuracy: __,
      ...results
    }: EvaluationEvent = JSON.parse(line)
    evaluations.push(results)
  }
  return evaluations
}

/**
 * Writes a file under a temporary name and then renames it, so that nobody ever reads half of it.
 */
export async function writeWhole(
  file: string,
  content: string | Uint8Array | AsyncIterable<string | Uint8Array>,
): Promise<void> {
  await writeFile(`${file}.new`, content, { flush: true }).catch(async (error) => {
    await rm(`${file}.new`).catch(logIgnored('storage', 'deleting a half-written file'))
    throw error
  })
  await renameWithRetries(`${file}.new`, file)
}

const jsonLine = (value: MetricHeader | MetricEvent) => `${JSON.stringify(value)}\n`
export const jsonText = (value: unknown) => `${JSON.stringify(value, null, 2)}\n`

/**
 * Where a run's results go: to a new folder in `root`, or to `folder`, which already exists.
 * `files` are written there, by name, when it begins. `notes` are for its summary, and `provenance`
 * for its models.
 */
export type ResultsPlace = ({ root: string } | { folder: string }) & {
  files?: Record<string, string>
  provenance?: Provenance
  notes?: string[]
  filesBeside?: CommandExtra['filesBeside']
  /** called when the results are complete */
  onWritten?(folder: string): void
}

/** The calls through which a run reports to `recordRun`. */
export interface RunRecorder {
  onBegin(summary: RunningSummary): void
  onEvent(event: MetricEvent): void
  /** Called with the state of all workers, from which the run can continue. */
  onSave: CheckpointSink
  /** The workers that `onSave` has written last; null before that. */
  loadCheckpoint(): Promise<SavedWorkers | null>
  savesEnd: boolean
  /** Takes the models of an evaluation. */
  onInsight(insight: Insight): void
  /** Writes the summary and the models at once, for a run whose attachments take a while. */
  onEnd(summary: RunSummary): Promise<void>
  /** When it fires, the run should stop and return the results that it has. */
  signal: AbortSignal
}

export interface RecordedRun {
  summary: RunSummary
  /** More files for the run's folder, by name. */
  attachments?: Record<string, Uint8Array> | null
}

/**
 * Carries out a run and writes its results while it goes on. If the run fails, the results so far
 * are kept, and the user is told where.
 * @param options.from the interrupted run that this one continues
 * @param options.dataFlags what a command that continues this run needs to find its data
 * @throws ResultsError when nothing more can be written; otherwise whatever the run throws
 */
export async function recordRun<Ended extends RecordedRun>(
  {
    from = null,
    dataFlags = [],
    links,
    progress,
    signal,
    ...place
  }: ResultsPlace & {
    from?: InterruptedRun | null
    dataFlags?: readonly string[]
    links?: Checkpoint['links']
    progress: Pick<RunProgress, 'event' | 'done'> & Partial<Pick<RunProgress, 'tell'>>
    signal: AbortSignal
  },
  run: (recorder: RunRecorder) => Promise<Ended>,
): Promise<Ended['summary']> {
  const earlier = from?.folder ? await summaryIn(from.folder).catch(() => null) : null
  const models = new Map<string, Float32Array>()
  const broken = new AbortController()
  let results = null as ResultsFolder | null
  async function writeResults({ summary, attachments }: RecordedRun): Promise<void> {
    broken.signal.throwIfAborted()
    const files = [...models].flatMap(([name, weights]) => {
      const trained = toModelWithProvenance(
        summary.config,
        weights,
        summary.privacy,
        place.provenance,
      )
      return [
        [name, writeSafetensors(trained)],
        ...Object.entries(place.filesBeside?.(name, trained) ?? {}),
      ]
    })
    await results?.end(summary, { ...attachments, ...Object.fromEntries(files) })
    models.clear()
  }
  try {
    const { summary, attachments } = await run({
      onEnd: (summary) => writeResults({ summary }),
      onBegin(summary) {
        summary.facts.notes = [...new Set([...(earlier?.notes ?? []), ...(place.notes ?? [])])]
        summary.facts.wasSimulated = from?.saved.simulated || earlier?.privacy?.isPublic
        summary.facts.run = (!from?.isLonger && from?.saved.run) || summary.facts.run
        results = new ResultsFolder(
          place,
          from,
          summary,
          (error) => broken.abort(error),
          (text) => progress.tell?.(text),
        )
      },
      onEvent(event) {
        results?.add(event)
        progress.event(event)
      },
      onSave: async (workers) => results?.keep(workers, links),
      loadCheckpoint: async () => results?.loadCheckpoint() ?? null,
      savesEnd: 'root' in place,
      onInsight(insight) {
        if (insight.type !== 'models' || !results) return
        if (insight.rank === 0 || !models.has(MODEL_FILE)) models.set(MODEL_FILE, insight.averaged)
        if (isPersonalized(results.summary.facts.config))
          models.set(`model-worker-${insight.rank}.safetensors`, insight.own)
      },
      signal: AbortSignal.any([signal, broken.signal]),
    })
    await writeResults({ summary, attachments })
    if (results) place.onWritten?.(results.path)
    progress.done(`results in ${results?.path}`)
    if (results?.canGoOn && summary.status === 'stopped')
      progress.done(
        [
          `to go on: ${shownCommand} ${commandFor(summary)} --resume ${shellWord(results.path)}`,
          ...dataFlags,
        ].join(' '),
      )
    return summary
  } catch (error) {
    if (results) {
      // This fails on a full disk, where the last complete summary stays.
      await results
        .end(results.summary.build('failed'))
        .catch(logIgnored('storage', 'writing the summary of a failed run'))
      progress.done(`failed; what there was until then is in ${results.path}`)
    }
    throw error
  } finally {
    results?.close()
  }
}

export const commandFor = ({ simulated }: Pick<RunSummary, 'simulated'>) =>
  simulated ? 'simulate' : 'run'
