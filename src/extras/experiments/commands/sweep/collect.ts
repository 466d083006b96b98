/*
 * Collects the results of a sweep. It puts the missing runs into the queue, polls for those that
 * have ended, and writes the summary files. The runs are computed by work.ts, on this machine or on
 * others.
 */

import { mkdir, readFile, rm } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout } from 'node:timers/promises'
import {
  formatJsonFile,
  readRunEvaluations,
  readRunSummary,
  SUMMARY_INTERVAL_MS,
} from '../../../../cli/runs/results.ts'
import { projectCommand, projectFolder } from '../../../../cli/system/paths.ts'
import { writeOutput } from '../../../../cli/system/write-output.ts'
import { buildAveragedCurve } from '../../../../cluster/index.ts'
import { logIgnored, sum } from '../../../../engine/index.ts'
import { listSweepMethods } from '../../figures/methods.ts'
import { buildSweepNotebook } from '../../figures/notebook.ts'
import type { SweepPlan } from '../../sweep/plan-types.ts'
import { type CurvePoint, readSweepSummary, type SweepSummary } from '../../sweep/sweep-summary.ts'
import { buildSweepTable, toRunResults } from '../../sweep/table.ts'
import { countRuns, listNeededRuns, type NeededRun, type RunRecord } from '../../sweep/tuning.ts'
import { formatRunsCsv, formatTableCsv } from '../../table/csv.ts'
import type { ArtifactTransfer } from './artifact-transfer.ts'
import { SweepForecast } from './forecast.ts'
import type { JobState, Machine, SweepQueue } from './queue.ts'

export interface SweepOptions {
  plan: SweepPlan
  folder: string
  queue: SweepQueue
  /**
   * fetches the files of runs from the machines that computed them; null if the runs are computed
   * in this folder
   */
  artifacts: ArtifactTransfer | null
  /** finished runs from another folder, which need not be computed again */
  knownRecords: readonly RunRecord[]
  signal: AbortSignal
  onRun(record: RunRecord, summary: SweepSummary): void
  /**
   * Called at every poll.
   * @param fraction share of the work that is done
   */
  onProgress(summary: SweepSummary, fraction: number): void
}

const POLL_INTERVAL_MS = 500
/**
 * Writing the results of thousands of runs is slow, so it may take at most this share of the time.
 */
const MAX_WRITING_SHARE = 0.05
/** Results are written at least this often, for a page that follows the sweep. */
const MAX_WRITE_INTERVAL_MS = 60_000
/**
 * Missing runs are added to the queue again this often, because another sweep with the same runs
 * may have removed them.
 */
const REQUEUE_INTERVAL_MS = 60_000

export const getRunsFolder = (folder: string) => path.join(folder, 'runs')

/**
 * Returns null if the summary is missing, or is no JSON. The sweep then rebuilds it from its runs,
 * and `writeSweepFile` keeps the damaged one under another name.
 */
export async function readFolderSummary(folder: string): Promise<SweepSummary | null> {
  const content = await readFile(path.join(folder, 'summary.json'), 'utf8')
    .then(JSON.parse)
    .catch(() => null)
  return content && readSweepSummary(JSON.stringify(content))
}

/** Brings a file of a sweep's folder up to date. If somebody has edited it, a copy is kept. */
export const writeSweepFile = (folder: string, name: string, text: string) =>
  writeOutput(path.join(folder, name), text, { origin: 'sweep' })

/**
 * Puts the runs of a sweep into the queue, collects and writes their results, and resolves when all
 * runs are over or the signal fires.
 */
export async function collectSweep(options: SweepOptions): Promise<SweepSummary> {
  return new Collector(options).collect()
}

class Collector {
  /** The runs that have ended, by their keys. */
  private readonly records = new Map<string, RunRecord>()
  /** The runs in the summary.json that an earlier sweep has left in this folder. */
  private readonly earlierRecords = new Map<string, RunRecord>()
  private readonly knownRecords: ReadonlyMap<string, RunRecord>
  private readonly queuedKeys = new Set<string>()
  private readonly forecast: SweepForecast
  private lastWriteAtMs = Number.NEGATIVE_INFINITY
  private writeDurationMs = 0
  private lastRequeueAtMs = performance.now()

  constructor(private readonly options: SweepOptions) {
    this.forecast = new SweepForecast(options.plan)
    this.knownRecords = new Map(options.knownRecords.map((run) => [run.key, run]))
  }

  async collect(): Promise<SweepSummary> {
    const { folder, queue, signal, onProgress } = this.options
    await mkdir(getRunsFolder(folder), { recursive: true })
    for (const record of (await readFolderSummary(folder))?.runs ?? [])
      this.earlierRecords.set(record.key, record)

    let summary: SweepSummary
    for (;;) {
      await this.queueMissingRuns()
      const states = await queue.readStates()
      for (const run of this.listMissingRuns()) {
        const state = states.get(run.key)
        if (state?.outcome) await this.recordEndedRun(run, state)
      }
      const machines = await queue.listMachines()
      const { fraction, end: expectedEnd } = this.forecast.predict(this.records, states, machines)
      const isOver = this.listMissingRuns().length === 0
      summary = isOver
        ? this.buildSummary('finished', machines, null)
        : this.buildSummary(signal.aborted ? 'stopped' : 'unfinished', machines, expectedEnd)
      onProgress(summary, fraction)
      if (isOver || signal.aborted) break
      const pauseMs = Math.min(
        Math.max(SUMMARY_INTERVAL_MS, this.writeDurationMs / MAX_WRITING_SHARE),
        MAX_WRITE_INTERVAL_MS,
      )
      if (performance.now() - this.lastWriteAtMs >= pauseMs) await this.write(summary)
      await setTimeout(POLL_INTERVAL_MS, null, { signal }).catch(logIgnored('sweep', 'waiting'))
    }
    await this.write(summary)
    return summary
  }

  /**
   * Lists the runs without results. If a row of the sweep's table (one combination of settings) is
   * tuned, its final runs appear only once tuning has chosen its settings.
   */
  private listMissingRuns(): NeededRun[] {
    return listNeededRuns(this.options.plan, this.records).filter(
      ({ key }) => !this.records.has(key),
    )
  }

  /** Takes results of an earlier sweep from the folder, and puts the other runs into the queue. */
  private async queueMissingRuns(): Promise<void> {
    const { queue } = this.options
    const newRuns = this.listMissingRuns().filter(({ key }) => !this.queuedKeys.has(key))
    for (const run of newRuns) await this.reuseEarlierResult(run)
    const runsToQueue = newRuns.filter(({ key }) => !this.records.has(key))
    if (newRuns.length > 0) {
      const states = await queue.readStates()
      // Runs that failed in an earlier sweep are tried again, and those that were already collected
      // are no longer needed in the queue.
      const shouldLeaveQueue = ({ key }: NeededRun) =>
        this.records.has(key) || states.get(key)?.outcome?.status === 'failed'
      await queue.removeRuns(
        newRuns.filter((run) => states.has(run.key) && shouldLeaveQueue(run)).map(({ key }) => key),
      )
    }
    const isRequeueDue = performance.now() - this.lastRequeueAtMs > REQUEUE_INTERVAL_MS
    await queue.enqueue(isRequeueDue ? this.listMissingRuns() : runsToQueue)
    if (isRequeueDue) this.lastRequeueAtMs = performance.now()
    for (const { key } of runsToQueue) this.queuedKeys.add(key)
  }

  private async reuseEarlierResult({ key, purpose, settings }: NeededRun): Promise<void> {
    const earlierRecord = this.earlierRecords.get(key)
    const folder = path.join(getRunsFolder(this.options.folder), key)
    const localResults = earlierRecord?.diverged
      ? { ...earlierRecord, reached: earlierRecord.reached ?? (await readLastAccuracy(folder)) }
      : await readFinishedResults(folder, earlierRecord?.curve)
    const results = localResults ?? this.knownRecords.get(key)
    if (results)
      this.records.set(key, {
        ...results,
        key,
        purpose,
        settings,
        machine: earlierRecord?.machine ?? null,
      })
  }

  /** Records a run that is over. If its results are missing, it is put into the queue again. */
  private async recordEndedRun(
    { key, purpose, settings }: NeededRun,
    { machine, steps, seconds, outcome }: JobState,
  ): Promise<void> {
    const { queue, artifacts, folder, onRun } = this.options
    const runFolder = path.join(getRunsFolder(folder), key)
    if (artifacts) {
      await rm(runFolder, { recursive: true, force: true })
      await mkdir(runFolder)
      await artifacts.fetch(key, runFolder)
    }
    const isFailed = outcome?.status === 'failed'
    const failure = {
      status: 'failed',
      message: outcome?.message ?? null,
      diverged: outcome?.diverged ?? false,
    } as const
    const accuracyBeforeDivergence = failure.diverged ? await readLastAccuracy(runFolder) : null
    const noResults = {
      accuracy: null,
      consensusDistance: null,
      sentBytes: null,
      parametersSha256: null,
      curve: [],
    }
    const results = isFailed
      ? { ...failure, ...noResults, reached: accuracyBeforeDivergence, steps, seconds }
      : await readFinishedResults(runFolder)
    await queue.removeRuns([key])
    if (!results) {
      this.queuedKeys.delete(key)
      return
    }
    // A failure makes the next poll write the summary, because its reason is stored nowhere else.
    if (isFailed) this.lastWriteAtMs = Number.NEGATIVE_INFINITY
    const record = { key, purpose, settings, machine, ...results }
    this.records.set(key, record)
    onRun(record, this.buildSummary('unfinished', [], null))
  }

  private buildSummary(
    status: SweepSummary['status'],
    machines: Machine[],
    expectedEnd: Date | null,
  ): SweepSummary {
    const { plan } = this.options
    return {
      schema: 'tabswarm/sweep/1',
      name: plan.name,
      start: plan.start,
      notes: plan.notes,
      status,
      runCount: countRuns(plan, this.records),
      expectedEnd: expectedEnd?.toISOString() ?? null,
      machines,
      table: buildSweepTable(plan, this.records),
      runs: listNeededRuns(this.options.plan, this.records).flatMap(
        ({ key }) => this.records.get(key) ?? [],
      ),
    }
  }

  private async write(summary: SweepSummary): Promise<void> {
    const { folder } = this.options
    const startMs = performance.now()
    await writeSweepFile(folder, 'summary.json', formatJsonFile(summary))
    await writeSweepFile(folder, 'summary.csv', formatTableCsv(listSweepMethods(summary)))
    await writeSweepFile(folder, 'runs.csv', formatRunsCsv(summary.runs))
    const notebook =
      summary.status === 'finished' &&
      buildSweepNotebook(summary, { folder: projectFolder, start: projectCommand })
    if (notebook) await writeSweepFile(folder, 'notebook.ipynb', notebook)
    this.lastWriteAtMs = performance.now()
    this.writeDurationMs = this.lastWriteAtMs - startMs
  }
}

/**
 * The most points of a run's curve. A chart does not need more, and a thousand runs may be in one
 * file.
 */
const MAX_STORED_CURVE_POINTS = 100

/**
 * Reads the results in a run's folder; null unless the run is finished.
 * @param curve the curve if it is known, because reading it takes a while
 */
async function readFinishedResults(
  folder: string,
  curve?: CurvePoint[],
): Promise<Omit<RunRecord, 'key' | 'purpose' | 'settings' | 'machine'> | null> {
  const summary = await readRunSummary(folder)
  if (summary?.status !== 'finished') return null
  return toRunResults(summary, curve ?? (await readCurve(folder)))
}

async function readCurve(folder: string): Promise<CurvePoint[]> {
  const evaluations = await readRunEvaluations(path.join(folder, 'metrics.jsonl'))
  const curve = buildAveragedCurve(evaluations, [], MAX_STORED_CURVE_POINTS)
  return curve.map((point) => {
    const workers = evaluations.filter(({ step }) => step === point.step)
    const localAccuracy = sum(workers.map(({ accuracy }) => accuracy)) / workers.length
    return { ...point, localAccuracy }
  })
}

/**
 * Accuracy of the averaged model at the last evaluation before a run diverged; null if there was
 * none.
 */
const readLastAccuracy = async (folder: string): Promise<number | null> =>
  (await readRunSummary(folder))?.accuracy?.averaged ?? null
