/*
 * The part of a sweep that computes: it takes runs (*jobs*) from the queue, simulates each on some
 * of this machine's threads, and reports how they end. A machine holds its jobs by a *lease*, and
 * others may take them over if it does not renew that in time.
 */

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
import { WriteError } from '../../../../cli/system/write-error.ts'
import { startSimulationThread } from '../../../../cli/threads/start-thread.ts'
import {
  buildImportedModel,
  createWorkersFromModel,
  NotEnoughMemoryError,
  placeSimulation,
  yieldWithHookBeforeLast,
} from '../../../../cluster/index.ts'
import {
  type BackendChoice,
  BackendSelector,
  findUserData,
  getErrorMessage,
  getMaxWorkersForClients,
  getProgressUnit,
  isImported,
  isOnGpu,
  LabError,
  logIgnored,
  type MetricEvent,
  type Provenance,
  parseProvenance,
  type RunConfig,
  usesBackbone,
  usesClientSampling,
} from '../../../../engine/index.ts'
import { createStateDictSideFile } from '../../../models/export/state-dict.ts'
import type { SweepData, SweepFile } from '../../sweep/sweep-file.ts'
import type { ArtifactTransfer } from './artifact-transfer.ts'
import { createSweepBackendChooser } from './backend.ts'
import { QueueError } from './database.ts'
import type { Job, Progress, RunOutcome, SweepQueue, TakenJob } from './queue.ts'

export interface WorkOptions {
  queue: SweepQueue
  /** contains a folder for each run, named by its key */
  folder: string
  /**
   * transfers checkpoints and results to and from the queue's database; null if the results are
   * collected from the same folder
   */
  artifacts: ArtifactTransfer | null
  /** The sweep's data, if it learns from the user's own. */
  data?: SweepData
  /** the sweep's PyTorch model */
  imported?: SweepFile['imported']
  /** threads for all runs together */
  threads: number
  /** the most runs at a time */
  parallel: number
  /** When it fires, running runs are saved and put back into the queue. */
  signal: AbortSignal
  /** Whether to stop when there is nothing to do. */
  shouldStopWhenIdle(): boolean
  /** Called again and again while there is something to do. */
  onBusy?(): void
  onTake?(job: Job): void
  /** Called with a sentence for the user if a run cannot continue and starts from the beginning. */
  onRestart(message: string): void
}

interface ActiveRun {
  threads: number
  progress: Progress
  completion: Promise<void>
  /** Stops the run, because another machine has taken it over. */
  abandon(): void
}

const POLL_INTERVAL_MS = 300
/** A second run fills the pauses of the first. More would mostly take the GPU's memory. */
const MAX_AUTO_GPU_RUNS = 2
/** The lease is renewed this often, and at least four times before it expires. */
const LEASE_RENEWAL_INTERVAL_MS = 2_000
/**
 * How often a checkpoint is sent to the database. If the machine is lost, the work since then is
 * lost too.
 */
const CHECKPOINT_UPLOAD_INTERVAL_MS = 60_000

/**
 * Takes runs from the queue and carries them out on all threads, until the signal fires, or there
 * is nothing to do and `shouldStopWhenIdle` returns true.
 * @throws ResultsError, QueueError
 */
export async function computeQueuedRuns(options: WorkOptions): Promise<void> {
  const { queue, threads, parallel: maxParallelRuns, shouldStopWhenIdle } = options
  const failure = new AbortController()
  const signal = AbortSignal.any([options.signal, failure.signal])
  const fail = (error: unknown) => failure.abort(error)
  const activeRuns = new Map<string, ActiveRun>()
  const stopRenewing = new AbortController()
  const renewing = renewLeaseRegularly(queue, activeRuns, stopRenewing.signal).catch(fail)
  const chooseBackend = createSweepBackendChooser(threads)
  const preparationByDataset = new Map<string, Promise<unknown>>()
  const prepareDataset = (name: string) => {
    const preparation =
      preparationByDataset.get(name) ??
      (name === BACKBONE_NAME ? ensureBackbone({ signal }) : ensureDataset(name, { signal }))
    preparationByDataset.set(name, preparation)
    // After a failure, the next run tries again.
    preparation.catch(() => preparationByDataset.delete(name))
    return preparation
  }

  try {
    while (!signal.aborted) {
      if (activeRuns.size > 0) options.onBusy?.()
      const freeThreads =
        threads - [...activeRuns.values()].reduce((sum, run) => sum + run.threads, 0)
      const freeRunSlots = Math.min(freeThreads, maxParallelRuns - activeRuns.size)
      const job = freeRunSlots > 0 ? await queue.takeNextJob() : null
      if (job) {
        // When few runs are left, each gets more than one thread.
        const threadsPerRun = Math.floor(
          freeThreads / Math.min(freeRunSlots, 1 + (await queue.countWaiting())),
        )
        const takeover = new AbortController()
        const run: ActiveRun = {
          threads: Math.min(threadsPerRun, getMaxThreads(job.config)),
          progress: { steps: 0, accuracy: null, seconds: 0, threads: 1 },
          completion: Promise.resolve(),
          abandon: () => takeover.abort(),
        }
        activeRuns.set(job.key, run)
        options.onTake?.(job)
        const choosing = chooseBackend(job.config).then((choice) => {
          if (job.config.backend === 'auto' && isOnGpu(choice.name))
            run.threads = Math.ceil(threads / MAX_AUTO_GPU_RUNS)
          return choice
        })
        run.completion = choosing
          .then((choice) =>
            executeJob(job, run, choice, {
              ...options,
              prepare: prepareDataset,
              signal: AbortSignal.any([signal, takeover.signal]),
            }),
          )
          .catch(async (error) => {
            // A run that is stopped during its preparation has nothing to save.
            if (signal.aborted) await queue.returnToQueue(job.key)
            else if (isMachineError(error)) throw error
            else
              await queue.endRun(job.key, run.progress, {
                status: 'failed',
                message: String(error),
              })
          })
          .catch(fail)
          .finally(() => activeRuns.delete(job.key))
        // The backend decides how many threads are left. If there is none, `completion` says why.
        await Promise.allSettled([choosing])
      } else if (activeRuns.size === 0 && shouldStopWhenIdle()) break
      else
        await Promise.race([
          setTimeout(POLL_INTERVAL_MS),
          ...[...activeRuns.values()].map(({ completion }) => completion),
        ])
    }
  } catch (error) {
    fail(error)
  }
  await Promise.all([...activeRuns.values()].map(({ completion }) => completion))
  stopRenewing.abort()
  await renewing
  failure.signal.throwIfAborted()
}

/**
 * With simulated clients, the result does not depend on the number of workers that play them, so
 * there can be a worker for each thread.
 */
const getMaxThreads = (config: RunConfig) =>
  usesClientSampling(config) ? getMaxWorkersForClients(config) : config.workers

async function renewLeaseRegularly(
  queue: SweepQueue,
  activeRuns: ReadonlyMap<string, ActiveRun>,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    const lostKeys = await queue.renewLease(
      new Map([...activeRuns].map(([key, { progress }]) => [key, progress])),
    )
    for (const key of lostKeys) activeRuns.get(key)?.abandon()
    await setTimeout(Math.min(LEASE_RENEWAL_INTERVAL_MS, queue.leaseMs / 4), null, {
      signal,
    }).catch(logIgnored('sweep', 'waiting'))
  }
}

/**
 * The workers with which a run of an imported model begins; undefined for other runs.
 * @throws LabError `model`
 */
async function loadImportedWorkers(
  config: RunConfig,
  { imported, artifacts }: Pick<WorkOptions, 'imported' | 'artifacts'>,
) {
  const modelOrigin = isImported(config) && parseProvenance(config.parent)?.from
  if (!modelOrigin) return undefined
  const weights =
    imported?.detectedValues.parent === config.parent
      ? imported.values
      : await artifacts?.fetchWeights(modelOrigin.sha256)
  if (!weights)
    throw new LabError('model', `the queue does not have the weights of ${modelOrigin.file}`)
  return createWorkersFromModel(buildImportedModel(config, weights), config)
}

async function executeJob(
  job: TakenJob,
  { threads, progress }: ActiveRun,
  choice: BackendChoice,
  {
    queue,
    folder: sweepFolder,
    artifacts,
    data,
    imported,
    signal,
    prepare: prepareDataset,
    onRestart,
  }: WorkOptions & { prepare(dataset: string): Promise<unknown> },
): Promise<void> {
  const { key } = job
  const folder = path.join(sweepFolder, key)
  if (artifacts) await rm(folder, { recursive: true, force: true })
  await mkdir(folder, { recursive: true })
  await artifacts?.fetch(key, folder)
  const checkpoint = await readFolderCheckpoint(folder).catch((error: Error) => {
    onRestart(`run ${key} begins anew: ${error.message}`)
    return undefined
  })
  if (checkpoint === null) {
    const steps = job.steps || ((await readRunSummary(folder))?.steps ?? 0)
    if (steps > 0)
      onRestart(
        `run ${key} begins anew: it ended after ${steps} ${getProgressUnit(job.config)}s, before it was first saved`,
      )
  }
  let lastUploadAtMs = performance.now()
  // On a CPU, simulated clients are played by one worker for each thread, because more models would
  // not fit into the cache. A GPU trains the clients of all workers at once.
  const workers =
    usesClientSampling(job.config) && !isOnGpu(choice.name) ? threads : job.config.workers
  // Only a run that continues can have been begun by an earlier trainer.
  const { earlierTrainer, ...settings } = job.config
  const config = checkpoint?.config ?? { ...settings, workers }
  const userData = findUserData(config)
  // If this machine lacks the data set, this throws and stops it, instead of letting it
  // fail one run after another.
  const placement = await placeSimulation(
    { config, choice },
    {
      backends: new BackendSelector(),
      maxThreads: threads,
      memory: getMachineMemory(),
      startThread: startSimulationThread,
      prepareDataset,
    },
  ).catch((error: unknown) =>
    error instanceof NotEnoughMemoryError ? error : Promise.reject(error),
  )
  // A lack of memory fails only this run, because smaller runs of the sweep may well fit.
  if (placement instanceof NotEnoughMemoryError)
    return void (await queue.endRun(key, progress, {
      status: 'failed',
      message: placement.message,
      diverged: false,
    }))
  if (usesBackbone(config)) await prepareDataset(BACKBONE_NAME)
  const provenance: Provenance = {}
  const loadShards = async () => {
    // The queue may still have runs from before a file was changed.
    if (data?.computeKey(job.config) !== key)
      throw new LabError('dataset', 'this run is for other data than that of the sweep')
    const partition = await data.partitionFor(config)
    Object.assign(provenance, partition.provenance)
    return partition.shards
  }
  progress.threads = placement.threads
  const outcome = await captureOutcome(signal, () =>
    recordRun(
      {
        folder,
        provenance,
        createModelSideFiles: createStateDictSideFile,
        resumedRun: checkpoint && { folder, checkpoint },
        progress: silentProgress,
        signal,
      },
      async (recorder) =>
        placement.simulate({
          ...recorder,
          run: checkpoint?.run ?? randomUUID(),
          userExamples: userData && (await loadShards()),
          saved:
            checkpoint?.readWorker ?? (await loadImportedWorkers(config, { imported, artifacts })),
          onEvent(event) {
            updateProgress(progress, event)
            recorder.onEvent(event)
          },
          async onSave(workers) {
            let metricsBytes = 0
            // The size of the metrics file at the checkpoint is sent along with it.
            const measureMetricsFile = () => {
              metricsBytes = statSync(path.join(folder, 'metrics.jsonl')).size
            }
            await recorder.onSave(
              yieldWithHookBeforeLast(workers, config.workers, measureMetricsFile),
            )
            if (
              !artifacts ||
              !(
                signal.aborted ||
                performance.now() - lastUploadAtMs >= CHECKPOINT_UPLOAD_INTERVAL_MS
              )
            )
              return
            await artifacts.sendCheckpoint(key, folder, metricsBytes)
            lastUploadAtMs = performance.now()
          },
        }),
    ),
  )
  if (!outcome) return queue.returnToQueue(key)
  await artifacts?.sendResults(key, folder)
  await queue.endRun(key, progress, outcome)
  if (artifacts) await rm(folder, { recursive: true, force: true })
}

/**
 * How a run ended; null if it was stopped. An error of the run becomes its outcome, but an error of
 * this machine is thrown.
 */
async function captureOutcome(
  signal: AbortSignal,
  run: () => Promise<{ status: string }>,
): Promise<RunOutcome | null> {
  try {
    const { status } = await run()
    return status === 'finished' ? { status } : null
  } catch (error) {
    if (error instanceof ResultsError || error instanceof WriteError || error instanceof QueueError)
      throw error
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
 * Tells whether an error lies with this machine, such as a full disk or one of the lab's errors
 * with a `kind`. Such an error stops the machine. Any other fails only the run, so that a faulty
 * run cannot stop all machines in turn.
 */
function isMachineError(error: Error & { kind?: string; code?: string }): boolean {
  return (
    error.kind !== undefined ||
    ['ENOSPC', 'EDQUOT', 'EROFS', 'EACCES', 'EMFILE'].includes(error.code ?? '')
  )
}

function updateProgress(progress: Progress, event: MetricEvent): void {
  if (event.rank !== 0) return
  if (event.type === 'step') progress.steps = event.step
  if (event.type === 'evaluation') progress.accuracy = event.averagedAccuracy
  if ('seconds' in event) progress.seconds = event.seconds
}

/** Single runs show no progress, because many of them run at the same time. */
const silentProgress = { handleEvent: () => {}, finish: () => {} }
