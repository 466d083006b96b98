import { randomUUID } from 'node:crypto'
import { statSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { BACKBONE_NAME, ensureBackbone } from '../../../../cli/datasets/backbone.ts'
import { ensureDataset } from '../../../../cli/datasets/prepare-dataset.ts'
import { readFolderCheckpoint } from '../../../../cli/runs/interrupted-run.ts'
import { ResultsError, readRunSummary, recordRun } from '../../../../cli/runs/results.ts'
import { getMachineMemory } from '../../../../cli/system/memory.ts'
import { startSimulationThread } from '../../../../cli/threads/start-thread.ts'
import {
  buildImportedModel,
  createWorkersFromModel,
  NotEnoughMemoryError,
  placeSimulation,
  yieldWithHookBeforeLast,
} from '../../../../cluster/index.ts'
import {
  BackendSelector,
  findUserData,
  getErrorMessage,
  getMaxWorkersForClients,
  getProgressUnit,
  hasClients,
  isImported,
  isOnGpu,
  LabError,
  logIgnored,
  type MetricEvent,
  type Provenance,
  parseProvenance,
  type RunConfig,
  usesBackbone,
} from '../../../../engine/index.ts'
import { stateDictBeside } from '../../../models/export/state-dict.ts'
import type { DataOfSweep, SweepFile } from '../../sweep/sweep-file.ts'
import type { ArtifactTransfer } from './artifact-transfer.ts'
import { QueueError } from './database.ts'
import type { Job, Progress, RunOutcome, SweepQueue, TakenJob } from './queue.ts'

export interface WorkOptions {
  queue: SweepQueue
  /** contains a folder for each run, named by its key */
  folder: string
  /** null if the results are collected from the same folder */
  artifacts: ArtifactTransfer | null
  /** those of the sweep, if it learns from people's own */
  data?: DataOfSweep
  /** the sweep's PyTorch model */
  imported?: SweepFile['imported']
  /** threads for all runs together */
  threads: number
  /** the most runs at a time */
  parallel: number
  /** When it fires, running runs are saved and put back into the queue. */
  signal: AbortSignal
  /** Whether to stop when there is nothing to do. */
  isOver(): boolean
  /** Called again and again while there is something to do. */
  onBusy?(): void
  onTake?(job: Job): void
  /** Called with a sentence for the user if a run cannot continue and starts from the beginning. */
  onRestart(message: string): void
}

interface Running {
  threads: number
  progress: Progress
  ended: Promise<void>
  /** Stops the run, because another machine has taken it over. */
  lose(): void
}

const LOOK_MS = 300
/** The lease is renewed this often, and at least four times before it expires. */
const RENEW_MS = 2_000
/**
 * How often a checkpoint is sent to the database. If the machine is lost, the work since then is
 * lost too.
 */
const SEND_SAVED_MS = 60_000

/**
 * Takes runs from the queue and carries them out on all threads, until `isOver` or the signal ends
 * it.
 * @throws ResultsError, QueueError
 */
export async function work(options: WorkOptions): Promise<void> {
  const { queue, threads, parallel, isOver } = options
  const broken = new AbortController()
  const signal = AbortSignal.any([options.signal, broken.signal])
  const fail = (error: unknown) => broken.abort(error)
  const running = new Map<string, Running>()
  const over = new AbortController()
  const renewing = renewRegularly(queue, running, over.signal).catch(fail)
  const datasets = new Map<string, Promise<unknown>>()
  const prepare = (name: string) => {
    const preparing =
      datasets.get(name) ??
      (name === BACKBONE_NAME ? ensureBackbone({ signal }) : ensureDataset(name, { signal }))
    datasets.set(name, preparing)
    // After a failure, the next run tries again.
    preparing.catch(() => datasets.delete(name))
    return preparing
  }

  try {
    while (!signal.aborted) {
      if (running.size > 0) options.onBusy?.()
      const free = threads - [...running.values()].reduce((sum, run) => sum + run.threads, 0)
      const slots = Math.min(free, parallel - running.size)
      const job = slots > 0 ? await queue.take() : null
      if (job) {
        // When few runs are left, each gets more than one thread.
        const share = Math.floor(free / Math.min(slots, 1 + (await queue.waiting())))
        const lost = new AbortController()
        const run: Running = {
          threads: Math.min(share, maxThreadsOf(job.config)),
          progress: { steps: 0, accuracy: null, seconds: 0, threads: 1 },
          ended: Promise.resolve(),
          lose: () => lost.abort(),
        }
        running.set(job.key, run)
        options.onTake?.(job)
        run.ended = carryOut(job, run, {
          ...options,
          prepare,
          signal: AbortSignal.any([signal, lost.signal]),
        })
          .catch(async (error) => {
            // A run that is stopped during its preparation has nothing to save.
            if (signal.aborted) await queue.giveBack(job.key)
            else if (isOfMachine(error)) throw error
            else
              await queue.end(job.key, run.progress, { status: 'failed', message: String(error) })
          })
          .catch(fail)
          .finally(() => running.delete(job.key))
      } else if (running.size === 0 && isOver()) break
      else
        await Promise.race([
          setTimeout(LOOK_MS),
          ...[...running.values()].map(({ ended }) => ended),
        ])
    }
  } catch (error) {
    fail(error)
  }
  await Promise.all([...running.values()].map(({ ended }) => ended))
  over.abort()
  await renewing
  broken.signal.throwIfAborted()
}

/** Clients give the same model whoever plays them, so there can be a worker for each thread. */
const maxThreadsOf = (config: RunConfig) =>
  hasClients(config) ? getMaxWorkersForClients(config) : config.workers

async function renewRegularly(
  queue: SweepQueue,
  running: ReadonlyMap<string, Running>,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    const lost = await queue.renew(
      new Map([...running].map(([key, { progress }]) => [key, progress])),
    )
    for (const key of lost) running.get(key)?.lose()
    await setTimeout(Math.min(RENEW_MS, queue.leaseMs / 4), null, { signal }).catch(
      logIgnored('sweep', 'waiting'),
    )
  }
}

/**
 * The workers with which a run of an imported model begins; undefined for other runs.
 * @throws LabError `model`
 */
async function importedWorkers(
  config: RunConfig,
  { imported, artifacts }: Pick<WorkOptions, 'imported' | 'artifacts'>,
) {
  const from = isImported(config) && parseProvenance(config.parent)?.from
  if (!from) return undefined
  const values =
    imported?.found.parent === config.parent
      ? imported.values
      : await artifacts?.fetchWeights(from.sha256)
  if (!values) throw new LabError('model', `the queue does not have the weights of ${from.file}`)
  return createWorkersFromModel(buildImportedModel(config, values), config)
}

async function carryOut(
  job: TakenJob,
  { threads, progress }: Running,
  {
    queue,
    folder: root,
    artifacts,
    data,
    imported,
    signal,
    prepare,
    onRestart,
  }: WorkOptions & { prepare(dataset: string): Promise<unknown> },
): Promise<void> {
  const { key } = job
  const folder = path.join(root, key)
  if (artifacts) await rm(folder, { recursive: true, force: true })
  await mkdir(folder, { recursive: true })
  await artifacts?.fetch(key, folder)
  const saved = await readFolderCheckpoint(folder).catch((error: Error) => {
    onRestart(`run ${key} begins anew: ${error.message}`)
    return undefined
  })
  if (saved === null) {
    const steps = job.steps || ((await readRunSummary(folder))?.steps ?? 0)
    if (steps > 0)
      onRestart(
        `run ${key} begins anew: it ended after ${steps} ${getProgressUnit(job.config)}s, before it was first saved`,
      )
  }
  let sentMs = performance.now()
  // The models of more workers would not fit into the CPU's cache. A GPU trains the clients of all
  // workers at once.
  const workers =
    hasClients(job.config) && !isOnGpu(job.config.backend) ? threads : job.config.workers
  const config = { ...job.config, workers: saved?.config.workers ?? workers }
  const user = findUserData(config)
  // If this machine lacks the data set or a GPU, this throws and stops it, instead of letting it
  // fail one run after another.
  const placement = await placeSimulation(
    { config },
    {
      backends: new BackendSelector(),
      maxThreads: threads,
      memory: getMachineMemory(),
      startThread: startSimulationThread,
      prepareDataset: prepare,
    },
  ).catch((error: unknown) =>
    error instanceof NotEnoughMemoryError ? error : Promise.reject(error),
  )
  // Smaller runs of the sweep may well fit.
  if (placement instanceof NotEnoughMemoryError)
    return void (await queue.end(key, progress, {
      status: 'failed',
      message: placement.message,
      diverged: false,
    }))
  if (usesBackbone(config)) await prepare(BACKBONE_NAME)
  const provenance: Provenance = {}
  const shards = async () => {
    // The queue may still have runs from before a file was changed.
    if (data?.keyOf(job.config) !== key)
      throw new LabError('dataset', 'this run is for other data than that of the sweep')
    const dealt = await data.dealtFor(config)
    Object.assign(provenance, dealt.provenance)
    return dealt.shards
  }
  progress.threads = placement.threads
  const outcome = await outcomeOf(signal, () =>
    recordRun(
      {
        folder,
        provenance,
        createModelSideFiles: stateDictBeside,
        from: saved && { folder, saved },
        progress: quiet,
        signal,
      },
      async (recorder) =>
        placement.simulate({
          ...recorder,
          run: saved?.run ?? randomUUID(),
          brought: user && (await shards()),
          saved: saved?.readWorker ?? (await importedWorkers(config, { imported, artifacts })),
          onEvent(event) {
            follow(progress, event)
            recorder.onEvent(event)
          },
          async onSave(workers) {
            let bytes = 0
            const onLast = () => {
              bytes = statSync(path.join(folder, 'metrics.jsonl')).size
            }
            await recorder.onSave(yieldWithHookBeforeLast(workers, config.workers, onLast))
            if (!artifacts || !(signal.aborted || performance.now() - sentMs >= SEND_SAVED_MS))
              return
            await artifacts.sendSaved(key, folder, bytes)
            sentMs = performance.now()
          },
        }),
    ),
  )
  if (!outcome) return queue.giveBack(key)
  await artifacts?.sendResults(key, folder)
  await queue.end(key, progress, outcome)
  if (artifacts) await rm(folder, { recursive: true, force: true })
}

/**
 * How a run ended; null if it was stopped. An error of the run becomes its outcome, but an error of
 * this machine is thrown.
 */
async function outcomeOf(
  signal: AbortSignal,
  run: () => Promise<{ status: string }>,
): Promise<RunOutcome | null> {
  try {
    const { status } = await run()
    return status === 'finished' ? { status } : null
  } catch (error) {
    if (error instanceof ResultsError || error instanceof QueueError) throw error
    if (signal.aborted) return null
    const message = getErrorMessage(error)
    return {
      status: 'failed',
      message,
      diverged: error instanceof LabError && error.kind === 'diverged',
    }
  }
}

/**
 * Whether an error is the machine's and not the run's. It must stop this machine, but a faulty run
 * must not stop all machines in turn.
 */
function isOfMachine(error: Error & { kind?: string; code?: string }): boolean {
  return (
    error.kind !== undefined ||
    ['ENOSPC', 'EDQUOT', 'EROFS', 'EACCES', 'EMFILE'].includes(error.code ?? '')
  )
}

function follow(progress: Progress, event: MetricEvent): void {
  if (event.rank !== 0) return
  if (event.type === 'step') progress.steps = event.step
  if (event.type === 'evaluation') progress.accuracy = event.averagedAccuracy
  if ('seconds' in event) progress.seconds = event.seconds
}

/** Single runs show no progress, because many of them run at the same time. */
const quiet = { handleEvent: () => {}, finish: () => {} }
