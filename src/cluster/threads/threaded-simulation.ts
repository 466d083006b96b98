/* A simulation that uses all cores of a CPU: its workers are spread over several threads. */

import { proxy, type Remote, transfer } from 'comlink'
import type { BackendChoice } from '../../engine/index.ts'
import { logIgnored } from '../../engine/index.ts'
import { checkAllClassesPresent, mergeShardClassCounts } from '../datasets/dataset-loader.ts'
import { readSavedWorker } from '../simulation/simulation.ts'
import type {
  SimulatedTime,
  SimulatedWorkerState,
  Simulation,
  SimulationOptions,
} from '../simulation/types.ts'
import type { TrainingFacts } from '../worker/types.ts'
import type { ThreadAssignment, ThreadFunctions, ThreadListener } from './serve-thread.ts'
import { ThreadLink } from './thread-link.ts'
import type { StartThread } from './types.ts'

export interface ThreadedSimulationOptions
  extends Omit<SimulationOptions, 'backend' | 'dataAccess' | 'ports'> {
  /** The backend that each thread opens for itself. */
  choice: BackendChoice
  /** Number of threads, from 1 to config.workers. */
  threads: number
  startThread: StartThread
}

/**
 * Prepares a simulation like `createSimulation`, with the workers spread over threads. Each thread
 * has a backend of its own, and messages between those threads do not pass through the calling
 * thread.
 * @throws LabError if the configuration asks for something that is not available here, or the
 * reason of `options.signal` if it is aborted
 */
export async function createThreadedSimulation(
  options: ThreadedSimulationOptions,
): Promise<Simulation> {
  const simulation = new ThreadedSimulation(options)
  try {
    await simulation.prepare()
    return simulation
  } catch (error) {
    await simulation.dispose()
    throw error
  }
}

/** All workers of a simulation, in several threads. */
class ThreadedSimulation implements Simulation {
  private readonly threads: ThreadLink[]
  /** Index of the thread that has each worker, by rank. */
  private readonly threadByRank: number[]
  /** How much of the preparation each thread has done. */
  private readonly progressByThread: number[]
  /** What each thread knows once its workers are ready, such as the sizes of model and shards. */
  private factsByThread: TrainingFacts[] = []
  /** classCounts[rank][label] is the number of examples of a class that a worker has. */
  private classCounts: number[][] = []
  private simulatedTimes: SimulatedTime[] = []
  /** The step before which the workers of each thread wait. */
  private readonly pausedStepByThread: (number | null)[]
  /** The step before which all workers will wait. */
  private pauseStep: number | null = null
  /** Settles when the threads have carried out the last `runUntil`. */
  private lastRunUntil: Promise<void> = Promise.resolve()
  /**
   * Settles when the last saved worker has been read. They are read one at a time, because together
   * they may be too large for the memory.
   */
  private lastRestore: Promise<unknown> = Promise.resolve()

  constructor(private readonly options: ThreadedSimulationOptions) {
    const { config, threads: threadCount, startThread } = options
    // Neighboring ranks share a thread, because on a ring they send to each other. With simulated
    // clients, the first workers may have one client more than the rest, so they go to different
    // threads.
    this.threadByRank = Array.from({ length: config.workers }, (_, rank) =>
      config.clients > 0 ? rank % threadCount : Math.floor((rank * threadCount) / config.workers),
    )
    this.progressByThread = new Array(threadCount).fill(0)
    this.pausedStepByThread = new Array(threadCount).fill(null)
    this.threads = Array.from({ length: threadCount }, () => new ThreadLink(startThread))
  }

  async prepare(): Promise<void> {
    const { config, signal } = this.options
    this.factsByThread = await Promise.race([
      Promise.all(this.prepareThreads()),
      rejectOnAbort(signal),
    ])
    this.classCounts = mergeShardClassCounts(
      this.threadByRank.map((threadIndex, worker) => ({
        worker,
        counts: this.factsByThread[threadIndex].shards,
      })),
    )
    checkAllClassesPresent(config, this.classCounts)
  }

  get facts(): TrainingFacts {
    return { ...this.factsByThread[0], shards: this.classCounts }
  }

  async run(): Promise<boolean> {
    try {
      const outcomes = await Promise.all(
        this.threads.map((thread) => thread.call((remote) => remote.run())),
      )
      this.simulatedTimes = outcomes.flatMap(({ simulatedTime }) => simulatedTime ?? [])
      return outcomes.every(({ finished }) => finished)
    } catch (error) {
      this.stop()
      throw error
    }
  }

  runUntil(step: number | null): void {
    // An error in a thread is reported by `run`.
    this.lastRunUntil = this.lastRunUntil
      .then(() => this.setPauseStep(step))
      .catch(logIgnored('run', 'limiting the threads’ steps'))
  }

  async *save(): AsyncGenerator<SimulatedWorkerState, void> {
    await this.lastRunUntil
    for (const [rank, threadIndex] of this.threadByRank.entries()) {
      // Each call returns the state of one more of the thread's workers.
      const whichWorker = this.threadByRank.indexOf(threadIndex) === rank ? 'first' : 'next'
      const workerState = await this.threads[threadIndex].call((remote) => remote.save(whichWorker))
      if (!workerState) throw new Error('the run was over before all workers waited')
      yield workerState
    }
  }

  simulatedTime(): SimulatedTime | undefined {
    return this.simulatedTimes.toSorted((a, b) => b.totalSeconds - a.totalSeconds).at(0)
  }

  stop(): void {
    this.callAllThreads((remote) => remote.stop())
  }

  async dispose(): Promise<void> {
    await Promise.all(this.threads.map((thread) => thread.end()))
  }

  private createListener(threadIndex: number): ThreadListener {
    const { onEvent, onInsight, onProgress } = this.options
    return {
      onEvents(events) {
        for (const event of events) onEvent?.(event)
      },
      onInsight: (insight) => onInsight?.(insight),
      onPaused: (step) => {
        this.pausedStepByThread[threadIndex] = step
        this.reportIfAllPaused()
      },
      onProgress: (stage, fraction) => {
        this.progressByThread[threadIndex] = fraction
        const total = this.progressByThread.reduce((sum, threadFraction) => sum + threadFraction)
        onProgress?.(stage, total / this.progressByThread.length)
      },
      askForRoster: (message) => this.callAllThreads((remote) => remote.renewRoster(message)),
      readSavedWorker: (rank) => this.readSavedWorkerInTurn(rank),
    }
  }

  private prepareThreads(): Promise<TrainingFacts>[] {
    const { run, config, choice, links, saved, userExamples, evaluatesAtStart } = this.options
    const channels = createChannelMesh(this.threads.length)
    // Each thread tests its local models on the test examples of all workers.
    const sharedExamples = userExamples?.map(
      (examples) => examples && { ...examples, images: toSharedBytes(examples.images) },
    )
    return this.threads.map((thread, i) => {
      const assignment: ThreadAssignment = {
        run,
        config,
        choice,
        links,
        evaluatesAtStart,
        isRestored: saved !== undefined,
        userExamples: sharedExamples,
        ports: this.threadByRank.map((otherThreadIndex) => channels[i][otherThreadIndex]),
      }
      const ports = channels[i].filter((port) => port !== null)
      return thread.call((remote) =>
        remote.prepare(transfer(assignment, ports), proxy(this.createListener(i))),
      )
    })
  }

  private readSavedWorkerInTurn(rank: number): Promise<SimulatedWorkerState> {
    const pendingState = this.lastRestore.then(async () => {
      const saved = await readSavedWorker(this.options.saved, rank)
      if (saved) return saved
      throw new Error(`worker ${rank} was not saved`)
    })
    this.lastRestore = pendingState.catch(logIgnored('run', 'restoring a worker'))
    return pendingState
  }

  /** Makes all threads pause before the same step, or resume if it is null. */
  private async setPauseStep(step: number | null): Promise<void> {
    this.pauseStep = null
    const runUntil = (thread: ThreadLink, step: number | null) =>
      thread.call((remote) => remote.runUntil(step))
    const pauseSteps = await Promise.all(this.threads.map((thread) => runUntil(thread, step)))
    if (step === null) return
    // Every thread has a step to pause at now, so no worker can get beyond the furthest of these
    // steps.
    const furthestStep = Math.max(...pauseSteps)
    await Promise.all(
      this.threads.map((thread, i) =>
        pauseSteps[i] < furthestStep ? runUntil(thread, furthestStep) : null,
      ),
    )
    this.pauseStep = furthestStep
    this.reportIfAllPaused()
  }

  private reportIfAllPaused(): void {
    const { pauseStep } = this
    if (pauseStep === null || this.pausedStepByThread.some((step) => step !== pauseStep)) return
    this.pauseStep = null
    this.options.onPaused?.(pauseStep)
  }

  /** An error in a thread is reported by `run`. */
  private callAllThreads(invoke: (remote: Remote<ThreadFunctions>) => Promise<void>): void {
    for (const thread of this.threads)
      thread.call(invoke).catch(logIgnored('run', 'calling a thread'))
  }
}

/** Rejects when the signal is aborted, and never resolves. */
function rejectOnAbort(signal?: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    signal?.addEventListener('abort', () => reject(signal.reason), { once: true })
    if (signal?.aborted) reject(signal.reason)
  })
}

/**
 * Creates a channel between each two threads. [i][j] is the end at thread i of its channel to
 * thread j, or null if i = j.
 */
function createChannelMesh(threadCount: number): (MessagePort | null)[][] {
  const channels: (MessagePort | null)[][] = Array.from({ length: threadCount }, () =>
    new Array(threadCount).fill(null),
  )
  for (let i = 0; i < threadCount; i++)
    for (let j = 0; j < i; j++) {
      const { port1, port2 } = new MessageChannel()
      channels[i][j] = port1
      channels[j][i] = port2
    }
  return channels
}

/** Threads get these bytes without a copy each, except in a page that may not share memory. */
function toSharedBytes(bytes: Uint8Array): Uint8Array {
  if (!globalThis.SharedArrayBuffer) return bytes
  const sharedBytes = new Uint8Array(new SharedArrayBuffer(bytes.length))
  sharedBytes.set(bytes)
  return sharedBytes
}
