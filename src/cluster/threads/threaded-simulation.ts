/* A simulation that uses all cores of a CPU: its workers are spread over several threads. */

import { proxy, type Remote, transfer } from 'comlink'
import type { BackendChoice } from '../../engine/index.ts'
import { logIgnored } from '../../engine/index.ts'
import { mergedCounts, refuseMissingClass } from '../datasets/dataset-loader.ts'
import { readSavedWorker } from '../simulation/simulation.ts'
import type {
  SimulatedTime,
  SimulatedWorkerState,
  Simulation,
  SimulationOptions,
} from '../simulation/types.ts'
import type { TrainingFacts } from '../worker/types.ts'
import type { ThreadFunctions, ThreadListener, ThreadOrder } from './serve-thread.ts'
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
 * has a backend of its own, and frames between threads do not pass through this one.
 * @throws LabError if the configuration asks for something that is not available here; the signal's
 * reason
 */
export async function createThreadedSimulation(
  options: ThreadedSimulationOptions,
): Promise<Simulation> {
  const workers = new WorkersInThreads(options)
  try {
    await workers.prepare()
    return workers
  } catch (error) {
    await workers.dispose()
    throw error
  }
}

/** All workers of a simulation, in several threads. */
class WorkersInThreads implements Simulation {
  private readonly threads: ThreadLink[]
  /** Index of the thread that has each worker, by rank. */
  private readonly threadOf: number[]
  /** How much of the preparation each thread has done. */
  private readonly fractions: number[]
  private factsOf: TrainingFacts[] = []
  private shards: number[][] = []
  private times: SimulatedTime[] = []
  /** The step before which the workers of each thread wait. */
  private readonly waiting: (number | null)[]
  /** The step before which all workers will wait. */
  private target: number | null = null
  /** Settles when the threads have carried out the last `runUntil`. */
  private limited: Promise<void> = Promise.resolve()
  /**
   * Settles when the last saved worker has been read. They are read one at a time, because together
   * they may be too large for the memory.
   */
  private restored: Promise<unknown> = Promise.resolve()

  constructor(private readonly options: ThreadedSimulationOptions) {
    const { config, threads: count, startThread } = options
    // Neighbors share a thread, because on a ring they send to each other. With clients, the first
    // workers may have one more to play, so they are spread.
    this.threadOf = Array.from({ length: config.workers }, (_, rank) =>
      config.clients > 0 ? rank % count : Math.floor((rank * count) / config.workers),
    )
    this.fractions = new Array(count).fill(0)
    this.waiting = new Array(count).fill(null)
    this.threads = Array.from({ length: count }, () => new ThreadLink(startThread))
  }

  async prepare(): Promise<void> {
    const { config, signal } = this.options
    this.factsOf = await Promise.race([Promise.all(this.orderPreparation()), abortOf(signal)])
    this.shards = mergedCounts(
      this.threadOf.map((thread, worker) => ({ worker, counts: this.factsOf[thread].shards })),
    )
    refuseMissingClass(config, this.shards)
  }

  get facts(): TrainingFacts {
    return { ...this.factsOf[0], shards: this.shards }
  }

  async run(): Promise<boolean> {
    try {
      const ends = await Promise.all(
        this.threads.map((thread) => thread.call((remote) => remote.run())),
      )
      this.times = ends.flatMap(({ simulatedTime }) => simulatedTime ?? [])
      return ends.every(({ finished }) => finished)
    } catch (error) {
      this.stop()
      throw error
    }
  }

  runUntil(step: number | null): void {
    // An error in a thread is reported by `run`.
    this.limited = this.limited
      .then(() => this.limit(step))
      .catch(logIgnored('run', 'limiting the threads’ steps'))
  }

  async *save(): AsyncGenerator<SimulatedWorkerState, void> {
    await this.limited
    for (const [rank, thread] of this.threadOf.entries()) {
      const worker = await this.threads[thread].call((remote) =>
        remote.save(this.threadOf.indexOf(thread) === rank ? 'first' : 'next'),
      )
      if (!worker) throw new Error('the run was over before all workers waited')
      yield worker
    }
  }

  simulatedTime(): SimulatedTime | undefined {
    return this.times.toSorted((a, b) => b.totalSeconds - a.totalSeconds).at(0)
  }

  stop(): void {
    this.tellAll((remote) => remote.stop())
  }

  async dispose(): Promise<void> {
    await Promise.all(this.threads.map((thread) => thread.end()))
  }

  private listenerTo(thread: number): ThreadListener {
    const { onEvent, onInsight, onProgress } = this.options
    return {
      onEvents(events) {
        for (const event of events) onEvent?.(event)
      },
      onInsight: (insight) => onInsight?.(insight),
      onPaused: (step) => {
        this.waiting[thread] = step
        this.checkWhetherAllWait()
      },
      onProgress: (stage, fraction) => {
        this.fractions[thread] = fraction
        onProgress?.(stage, this.fractions.reduce((sum, one) => sum + one) / this.fractions.length)
      },
      askForRoster: (message) => this.tellAll((remote) => remote.renewRoster(message)),
      savedWorker: (rank) => this.savedWorker(rank),
    }
  }

  private orderPreparation(): Promise<TrainingFacts>[] {
    const { run, config, choice, links, saved, brought, evaluatesAtStart } = this.options
    const channels = channelsBetween(this.threads.length)
    return this.threads.map((thread, i) => {
      const order: ThreadOrder = {
        run,
        config,
        choice,
        links,
        evaluatesAtStart,
        restored: saved !== undefined,
        brought: brought?.map((examples, rank) => (this.threadOf[rank] === i ? examples : null)),
        ports: this.threadOf.map((other) => channels[i][other]),
      }
      const ports = channels[i].filter((port) => port !== null)
      return thread.call((remote) =>
        remote.prepare(transfer(order, ports), proxy(this.listenerTo(i))),
      )
    })
  }

  private savedWorker(rank: number): Promise<SimulatedWorkerState> {
    const worker = this.restored.then(async () => {
      const saved = await readSavedWorker(this.options.saved, rank)
      if (saved) return saved
      throw new Error(`worker ${rank} was not saved`)
    })
    this.restored = worker.catch(logIgnored('run', 'restoring a worker'))
    return worker
  }

  private async limit(step: number | null): Promise<void> {
    this.target = null
    const runUntil = (thread: ThreadLink, step: number | null) =>
      thread.call((remote) => remote.runUntil(step))
    const limits = await Promise.all(this.threads.map((thread) => runUntil(thread, step)))
    if (step === null) return
    // All threads have a limit now, so no worker can get beyond the furthest of them.
    const furthest = Math.max(...limits)
    await Promise.all(
      this.threads.map((thread, i) => (limits[i] < furthest ? runUntil(thread, furthest) : null)),
    )
    this.target = furthest
    this.checkWhetherAllWait()
  }

  private checkWhetherAllWait(): void {
    const { target } = this
    if (target === null || this.waiting.some((step) => step !== target)) return
    this.target = null
    this.options.onPaused?.(target)
  }

  /** An error in a thread is reported by `run`. */
  private tellAll(tell: (remote: Remote<ThreadFunctions>) => Promise<void>): void {
    for (const thread of this.threads)
      thread.call(tell).catch(logIgnored('run', 'calling a thread'))
  }
}

/** Rejects when the signal is aborted, and never resolves. */
function abortOf(signal?: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    signal?.addEventListener('abort', () => reject(signal.reason), { once: true })
    if (signal?.aborted) reject(signal.reason)
  })
}

/**
 * Creates a channel between each two threads. [i][j] is the end at thread i of its channel to
 * thread j, or null if i = j.
 */
function channelsBetween(count: number): (MessagePort | null)[][] {
  const channels: (MessagePort | null)[][] = Array.from({ length: count }, () =>
    new Array(count).fill(null),
  )
  for (let i = 0; i < count; i++)
    for (let j = 0; j < i; j++) {
      const { port1, port2 } = new MessageChannel()
      channels[i][j] = port1
      channels[j][i] = port2
    }
  return channels
}
