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
  writeFileAtomically,
} from '../../../../cli/runs/results.ts'
import { projectCommand, projectFolder } from '../../../../cli/system/paths.ts'
import { buildAveragedCurve } from '../../../../cluster/index.ts'
import { logIgnored, sum } from '../../../../engine/index.ts'
import { buildSweepNotebook } from '../../figures/notebook.ts'
import type { SweepPlan } from '../../sweep/plan-types.ts'
import type { CurvePoint, SweepSummary } from '../../sweep/sweep-summary.ts'
import { buildSweepTable, formatRunsCsv, formatTableCsv, toRunResults } from '../../sweep/table.ts'
import { countRuns, listNeededRuns, type NeededRun, type RunRecord } from '../../sweep/tuning.ts'
import type { ArtifactTransfer } from './artifact-transfer.ts'
import { SweepForecast } from './forecast.ts'
import type { JobState, Machine, SweepQueue } from './queue.ts'

export interface SweepOptions {
  plan: SweepPlan
  folder: string
  queue: SweepQueue
  /** null if the runs are computed in this folder */
  artifacts: ArtifactTransfer | null
  /** runs that are finished elsewhere */
  known: readonly RunRecord[]
  signal: AbortSignal
  onRun(record: RunRecord, summary: SweepSummary): void
  /**
   * Called at every poll.
   * @param fraction share of the work that is done
   */
  onProgress(summary: SweepSummary, fraction: number): void
}

const POLL_INTERVAL_MS = 500
/** The largest share of the time for writing results, which takes a while for thousands of runs. */
const MAX_WRITING_SHARE = 0.05
/** Results are written at least this often, for a page that follows the sweep. */
const MAX_SAVE_MS = 60_000
/**
 * Missing runs are added to the queue again this often, because another sweep with the same runs
 * may have removed them.
 */
const OFFER_AGAIN_MS = 60_000

export const getRunsFolder = (folder: string) => path.join(folder, 'runs')

/**
 * Puts the runs of a sweep into the queue, collects and writes their results, and resolves when all
 * runs are over or the signal fires.
 */
export async function collectSweep(options: SweepOptions): Promise<SweepSummary> {
  return new Collector(options).collect()
}

class Collector {
  private readonly records = new Map<string, RunRecord>()
  private readonly earlierRecords = new Map<string, RunRecord>()
  private readonly known: ReadonlyMap<string, RunRecord>
  private readonly offered = new Set<string>()
  private readonly forecast: SweepForecast
  private writtenMs = Number.NEGATIVE_INFINITY
  /** how long writing took */
  private writingMs = 0
  private offeredMs = performance.now()

  constructor(private readonly options: SweepOptions) {
    this.forecast = new SweepForecast(options.plan)
    this.known = new Map(options.known.map((run) => [run.key, run]))
  }

  async collect(): Promise<SweepSummary> {
    const { folder, queue, signal, onProgress } = this.options
    await mkdir(getRunsFolder(folder), { recursive: true })
    const text = await readFile(path.join(folder, 'summary.json'), 'utf8').catch(() => '{}')
    for (const record of (JSON.parse(text) as Partial<SweepSummary>).runs ?? [])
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
      const { fraction, end } = this.forecast.predict(this.records, states, machines)
      const isOver = this.listMissingRuns().length === 0
      summary = isOver
        ? this.buildSummary('finished', machines, null)
        : this.buildSummary(signal.aborted ? 'stopped' : 'unfinished', machines, end)
      onProgress(summary, fraction)
      if (isOver || signal.aborted) break
      const pauseMs = Math.min(
        Math.max(SUMMARY_INTERVAL_MS, this.writingMs / MAX_WRITING_SHARE),
        MAX_SAVE_MS,
      )
      if (performance.now() - this.writtenMs >= pauseMs) await this.write(summary)
      await setTimeout(POLL_INTERVAL_MS, null, { signal }).catch(logIgnored('sweep', 'waiting'))
    }
    await this.write(summary)
    return summary
  }

  /**
   * Lists the runs that are needed, as far as tuning has decided that, and that have no results
   * yet.
   */
  private listMissingRuns(): NeededRun[] {
    return listNeededRuns(this.options.plan, this.records).filter(
      ({ key }) => !this.records.has(key),
    )
  }

  /** Takes results of an earlier sweep from the folder, and puts the other runs into the queue. */
  private async queueMissingRuns(): Promise<void> {
    const { queue } = this.options
    const newRuns = this.listMissingRuns().filter(({ key }) => !this.offered.has(key))
    for (const run of newRuns) await this.reuseEarlierResult(run)
    const missing = newRuns.filter(({ key }) => !this.records.has(key))
    if (newRuns.length > 0) {
      const states = await queue.readStates()
      // Runs that failed in an earlier sweep are tried again, and those that were already collected
      // are no longer needed in the queue.
      const isDone = ({ key }: NeededRun) =>
        this.records.has(key) || states.get(key)?.outcome?.status === 'failed'
      await queue.removeRuns(
        newRuns.filter((run) => states.has(run.key) && isDone(run)).map(({ key }) => key),
      )
    }
    const isLate = performance.now() - this.offeredMs > OFFER_AGAIN_MS
    await queue.offer(isLate ? this.listMissingRuns() : missing)
    if (isLate) this.offeredMs = performance.now()
    for (const { key } of missing) this.offered.add(key)
  }

  private async reuseEarlierResult({ key, purpose, settings }: NeededRun): Promise<void> {
    const earlier = this.earlierRecords.get(key)
    const folder = path.join(getRunsFolder(this.options.folder), key)
    const localResults = earlier?.diverged
      ? { ...earlier, reached: earlier.reached ?? (await readLastAccuracy(folder)) }
      : await readFinished(folder, earlier?.curve)
    const results = localResults ?? this.known.get(key)
    if (results)
      this.records.set(key, {
        ...results,
        key,
        purpose,
        settings,
        machine: earlier?.machine ?? null,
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
    const failed = {
      status: 'failed',
      message: outcome?.message ?? null,
      diverged: outcome?.diverged ?? false,
    } as const
    const reached = failed.diverged ? await readLastAccuracy(runFolder) : null
    const noResults = {
      accuracy: null,
      consensusDistance: null,
      sentBytes: null,
      parametersSha256: null,
      curve: [],
    }
    const results = isFailed
      ? { ...failed, ...noResults, reached, steps, seconds }
      : await readFinished(runFolder)
    await queue.removeRuns([key])
    if (!results) {
      this.offered.delete(key)
      return
    }
    // Written at once, because the reason of a failure is stored nowhere else.
    if (isFailed) this.writtenMs = Number.NEGATIVE_INFINITY
    const record = { key, purpose, settings, machine, ...results }
    this.records.set(key, record)
    onRun(record, this.buildSummary('unfinished', [], null))
  }

  private buildSummary(
    status: SweepSummary['status'],
    machines: Machine[],
    end: Date | null,
  ): SweepSummary {
    const { plan } = this.options
    return {
      schema: 'tabswarm/sweep/1',
      name: plan.name,
      defaults: plan.defaults,
      notes: plan.notes,
      status,
      runCount: countRuns(plan, this.records),
      expectedEnd: end?.toISOString() ?? null,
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
    await writeFileAtomically(path.join(folder, 'summary.json'), formatJsonFile(summary))
    await writeFileAtomically(path.join(folder, 'summary.csv'), formatTableCsv(summary.table))
    await writeFileAtomically(path.join(folder, 'runs.csv'), formatRunsCsv(summary.runs))
    const notebook =
      summary.status === 'finished' &&
      buildSweepNotebook(summary, { folder: projectFolder, start: projectCommand })
    if (notebook) await writeFileAtomically(path.join(folder, 'notebook.ipynb'), notebook)
    this.writtenMs = performance.now()
    this.writingMs = this.writtenMs - startMs
  }
}

/**
 * The most points of a run's curve. A chart does not need more, and a thousand runs may be in one
 * file.
 */
const MAX_POINTS = 100

/**
 * Reads the results in a run's folder; null unless the run is finished.
 * @param curve the curve if it is known, because reading it takes a while
 */
async function readFinished(
  folder: string,
  curve?: CurvePoint[],
): Promise<Omit<RunRecord, 'key' | 'purpose' | 'settings' | 'machine'> | null> {
  const summary = await readRunSummary(folder)
  if (summary?.status !== 'finished') return null
  return toRunResults(summary, curve ?? (await readCurve(folder)))
}

async function readCurve(folder: string): Promise<CurvePoint[]> {
  const evaluations = await readRunEvaluations(path.join(folder, 'metrics.jsonl'))
  const curve = buildAveragedCurve(evaluations, (seconds) => Math.max(...seconds), MAX_POINTS)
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
