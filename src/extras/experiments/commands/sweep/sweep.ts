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
import { notebookOfSweep } from '../../figures/notebook.ts'
import type { SweepPlan } from '../../sweep/plan.ts'
import type { CurvePoint, SweepSummary } from '../../sweep/sweep-summary.ts'
import { resultsIn, runsCsv, tableCsv, tableOf } from '../../sweep/table.ts'
import { countRuns, type RunRecord, type WantedRun, wantedRuns } from '../../sweep/tuning.ts'
import type { ArtifactTransfer } from './artifact-transfer.ts'
import { Outlook } from './outlook.ts'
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
  /** Called every `LOOK_MS`. @param fraction share of the work that is done */
  onProgress(summary: SweepSummary, fraction: number): void
}

const LOOK_MS = 500
/** The largest share of the time for writing results, which takes a while for thousands of runs. */
const WRITING_SHARE = 0.05
/** Results are written at least this often, for a page that follows the sweep. */
const MAX_SAVE_MS = 60_000
/**
 * Missing runs are added to the queue again this often, because another sweep with the same runs
 * may have removed them.
 */
const OFFER_AGAIN_MS = 60_000

export const runsFolder = (folder: string) => path.join(folder, 'runs')

/**
 * Puts the runs of a sweep into the queue, collects and writes their results, and resolves when all
 * runs are over or the signal fires.
 */
export async function collectSweep(options: SweepOptions): Promise<SweepSummary> {
  return new Collector(options).collect()
}

class Collector {
  private readonly records = new Map<string, RunRecord>()
  private readonly earlier = new Map<string, RunRecord>()
  private readonly known: ReadonlyMap<string, RunRecord>
  private readonly offered = new Set<string>()
  private readonly outlook: Outlook
  private writtenMs = Number.NEGATIVE_INFINITY
  /** how long writing took */
  private writingMs = 0
  private offeredMs = performance.now()

  constructor(private readonly options: SweepOptions) {
    this.outlook = new Outlook(options.plan)
    this.known = new Map(options.known.map((run) => [run.key, run]))
  }

  async collect(): Promise<SweepSummary> {
    const { folder, queue, signal, onProgress } = this.options
    await mkdir(runsFolder(folder), { recursive: true })
    const text = await readFile(path.join(folder, 'summary.json'), 'utf8').catch(() => '{}')
    for (const record of (JSON.parse(text) as Partial<SweepSummary>).runs ?? [])
      this.earlier.set(record.key, record)

    let summary: SweepSummary
    for (;;) {
      await this.offer()
      const states = await queue.states()
      for (const run of this.open()) {
        const state = states.get(run.key)
        if (state?.outcome) await this.settle(run, state)
      }
      const machines = await queue.machines()
      const { fraction, end } = this.outlook.look(this.records, states, machines)
      const isOver = this.open().length === 0
      summary = this.summary(
        isOver ? 'finished' : signal.aborted ? 'stopped' : 'unfinished',
        machines,
        isOver ? null : end,
      )
      onProgress(summary, fraction)
      if (isOver || signal.aborted) break
      const pauseMs = Math.min(
        Math.max(SUMMARY_INTERVAL_MS, this.writingMs / WRITING_SHARE),
        MAX_SAVE_MS,
      )
      if (performance.now() - this.writtenMs >= pauseMs) await this.write(summary)
      await setTimeout(LOOK_MS, null, { signal }).catch(logIgnored('sweep', 'waiting'))
    }
    await this.write(summary)
    return summary
  }

  /** Runs that are needed, as far as is known now, and have no results yet. */
  private open(): WantedRun[] {
    return wantedRuns(this.options.plan, this.records).filter(({ key }) => !this.records.has(key))
  }

  /** Takes results of an earlier sweep from the folder, and puts the other runs into the queue. */
  private async offer(): Promise<void> {
    const { queue } = this.options
    const added = this.open().filter(({ key }) => !this.offered.has(key))
    for (const run of added) await this.takeEarlier(run)
    const missing = added.filter(({ key }) => !this.records.has(key))
    if (added.length > 0) {
      const states = await queue.states()
      // Runs that failed in an earlier sweep are tried again, and those that were already collected
      // are no longer needed in the queue.
      const isDone = ({ key }: WantedRun) =>
        this.records.has(key) || states.get(key)?.outcome?.status === 'failed'
      await queue.forget(
        added.filter((run) => states.has(run.key) && isDone(run)).map(({ key }) => key),
      )
    }
    const isLate = performance.now() - this.offeredMs > OFFER_AGAIN_MS
    await queue.offer(isLate ? this.open() : missing)
    if (isLate) this.offeredMs = performance.now()
    for (const { key } of missing) this.offered.add(key)
  }

  private async takeEarlier({ key, purpose, settings }: WantedRun): Promise<void> {
    const earlier = this.earlier.get(key)
    const folder = path.join(runsFolder(this.options.folder), key)
    const own = earlier?.diverged
      ? { ...earlier, reached: earlier.reached ?? (await reachedIn(folder)) }
      : await readFinished(folder, earlier?.curve)
    const results = own ?? this.known.get(key)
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
  private async settle(
    { key, purpose, settings }: WantedRun,
    { machine, steps, seconds, outcome }: JobState,
  ): Promise<void> {
    const { queue, artifacts, folder, onRun } = this.options
    const own = path.join(runsFolder(folder), key)
    if (artifacts) {
      await rm(own, { recursive: true, force: true })
      await mkdir(own)
      await artifacts.fetch(key, own)
    }
    const isFailed = outcome?.status === 'failed'
    const failed = {
      status: 'failed',
      message: outcome?.message ?? null,
      diverged: outcome?.diverged ?? false,
    } as const
    const reached = failed.diverged ? await reachedIn(own) : null
    const nothing = {
      accuracy: null,
      consensusDistance: null,
      sentBytes: null,
      parametersSha256: null,
      curve: [],
    }
    const results = isFailed
      ? { ...failed, ...nothing, reached, steps, seconds }
      : await readFinished(own)
    await queue.forget([key])
    if (!results) {
      this.offered.delete(key)
      return
    }
    // Written at once, because the reason of a failure is stored nowhere else.
    if (isFailed) this.writtenMs = Number.NEGATIVE_INFINITY
    const record = { key, purpose, settings, machine, ...results }
    this.records.set(key, record)
    onRun(record, this.summary('unfinished', [], null))
  }

  private summary(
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
      table: tableOf(plan, this.records),
      runs: wantedRuns(this.options.plan, this.records).flatMap(
        ({ key }) => this.records.get(key) ?? [],
      ),
    }
  }

  private async write(summary: SweepSummary): Promise<void> {
    const { folder } = this.options
    const startMs = performance.now()
    await writeFileAtomically(path.join(folder, 'summary.json'), formatJsonFile(summary))
    await writeFileAtomically(path.join(folder, 'summary.csv'), tableCsv(summary.table))
    await writeFileAtomically(path.join(folder, 'runs.csv'), runsCsv(summary.runs))
    const notebook =
      summary.status === 'finished' &&
      notebookOfSweep(summary, { folder: projectFolder, start: projectCommand })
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
  return resultsIn(summary, curve ?? (await readCurve(folder)))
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
const reachedIn = async (folder: string): Promise<number | null> =>
  (await readRunSummary(folder))?.accuracy?.averaged ?? null
