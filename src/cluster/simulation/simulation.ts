/*
 * Simulates the workers of a run in one thread, without tabs or a network. They run the same code
 * as tabs, and only their messages go through memory, so the results are the same. A simulation in
 * several threads (threads/threaded-simulation.ts) has one of these in each thread.
 *
 * The *roster* is the numbered list of the workers. Renewing it makes all of them repair their
 * common state, for example after a GPU was lost.
 */

import {
  type Backend,
  findRemovalStep,
  findRoundEnd,
  findUserData,
  getModality,
  type Insight,
  isPersonalized,
  isWgsl,
  type RunConfig,
  WorkerRemoved,
  yieldToMessages,
} from '../../engine/index.ts'
import {
  createMemoryNetwork,
  DeviceLinks,
  type MemoryNetwork,
  type Roster,
  type SimulatedClock,
} from '../../p2p/index.ts'
import { checkAllClassesPresent, mergeShardClassCounts } from '../datasets/dataset-loader.ts'
import type { RunData } from '../worker/data-loader.ts'
import { createRunWorker } from '../worker/run-worker.ts'
import type { RunWorker, TrainingFacts } from '../worker/types.ts'
import { withData } from '../worker/with-data.ts'
import type {
  LocalSimulation,
  SavedWorkers,
  SimulatedTime,
  SimulatedWorkerState,
  Simulation,
  SimulationOptions,
} from './types.ts'
import { runToSummary, type SimulationResult } from './whole-run.ts'

/**
 * If the workers' models together have more parameters than this, only the first worker's model is
 * sent to the UI.
 */
const MAX_SHOWN_PARAMETERS = 4_000_000

const toPeerId = (rank: number) => `worker-${rank}`

const IMPLAUSIBLE_MESSAGE =
  'A message was far larger than usual, or not finite. From now on, each is checked before it is added, which is slower.'

/**
 * Returns whether an insight (data for the UI) is passed on. The models of many workers are large,
 * so those of other workers than the first are passed on only where the UI shows each of them.
 */
function isWorthShowing(insight: Insight, config: SimulationOptions['config']): boolean {
  if (insight.type !== 'models' || insight.rank === 0) return true
  if (findUserData(config) !== undefined || isPersonalized(config)) return true
  return (
    Boolean(getModality(config).showsEachModel) &&
    insight.own.length * config.workers <= MAX_SHOWN_PARAMETERS
  )
}

/**
 * Runs a whole simulation in this process, from its beginning to its summary. The signal stops its
 * training.
 * @throws LabError if the configuration asks for something that is not available here
 */
export function simulate({ signal, ...options }: SimulationOptions): Promise<SimulationResult> {
  return runToSummary({ ...options, signal }, options.backend.choice, (onEvent) =>
    createSimulation({ ...options, onEvent }),
  )
}

/**
 * Prepares `config.workers` workers on a network in memory. They use the same trainers, exchange
 * and codec as tabs, so the numbers are the same too (bitwise on the CPU). The signal ends the
 * preparation.
 * @throws LabError if the configuration asks for something that is not available here; the signal's
 * reason
 */
export async function createSimulation(options: SimulationOptions): Promise<LocalSimulation> {
  const simulation = new SingleThreadSimulation(options)
  try {
    await withData({ ...options, simulation: options }, options.dataAccess ?? {}, (data) =>
      simulation.prepare(data),
    )
    return simulation
  } catch (error) {
    simulation.dispose()
    throw error
  }
}

/** The part of a simulation that runs in this thread. */
class SingleThreadSimulation implements LocalSimulation {
  /** The ranks of the workers in this thread. */
  private readonly ranks: number[]
  private readonly network: MemoryNetwork
  private readonly workers: RunWorker[] = []
  private readonly deviceLinks?: DeviceLinks
  private roster: Roster
  /** The number of examples of each class, by rank. */
  private classCounts: number[][] = []
  /** Indices of workers that wait because of `runUntil`. */
  private readonly pausedIndices = new Set<number>()
  /** The step before which the workers pause. */
  private pauseStep: number | null = null
  private isTraining = false
  /**
   * The first error that a worker has reported through `onFailure`, which it uses when its own
   * `run` has already returned. This class's `run` throws it.
   */
  private failure: unknown = null
  /** Wakes the calls of `save` when all workers have paused or the run is over. */
  private readonly saveWaiters: (() => void)[] = []

  constructor(private readonly options: SimulationOptions) {
    // A rank has a message port if its worker runs in another thread. `links` describes the
    // simulated network. Only if it is given do the workers measure simulated time.
    const { config, links, ports = [] } = options
    const members = Array.from({ length: config.workers }, (_, rank) => toPeerId(rank))
    this.roster = { number: 1, members }
    this.ranks = [...members.keys()].filter((rank) => !ports[rank])
    const localPeers = this.ranks.map((rank) => members[rank])
    const portsByRemotePeer = new Map(
      members.flatMap((peer, rank) => (ports[rank] ? [[peer, ports[rank]]] : [])),
    )
    this.network = createMemoryNetwork(localPeers, {
      links,
      seed: config.seed,
      ports: portsByRemotePeer,
    })
    // Simulated time is computed from frames that are really sent, and an attack must meet a guard
    // that can refuse it at once.
    const needsFrames = links || config.attack !== 'none' || this.ranks.length < config.workers
    if (isWgsl(options.backend.choice.name) && !needsFrames)
      this.deviceLinks = new DeviceLinks(() => this.renewRoster(IMPLAUSIBLE_MESSAGE))
  }

  async prepare(data: RunData): Promise<void> {
    const { config, signal } = this.options
    for (const [index, rank] of this.ranks.entries()) {
      await yieldToMessages()
      signal?.throwIfAborted()
      this.workers.push(await this.createWorker(rank, index, data))
    }
    this.classCounts = mergeShardClassCounts(
      this.workers.map(({ facts: { shards: classCountsByShard } }, i) => ({
        worker: this.ranks[i],
        counts: classCountsByShard,
      })),
    )
    // The shard of a worker that trains alone may lack classes, since such a run shows what it
    // would gain from others. With several threads, the caller does this check.
    if (this.ranks.length === config.workers && config.workers > 1)
      checkAllClassesPresent(config, this.classCounts)
  }

  private async createWorker(rank: number, index: number, data: RunData): Promise<RunWorker> {
    const { run, config, backend, links, onEvent, onInsight, onPaused, onProgress } = this.options
    const simulatesTime = Boolean(links)
    const selfId = toPeerId(rank)
    const clock = this.network.clock(selfId)
    const savedState = await readSavedWorker(this.options.saved, rank)
    if (savedState?.clock) clock.restore(savedState.clock)
    if (rank === 0 && savedState && savedState.steps > findRemovalStep(config))
      this.dropLastMember()
    return createRunWorker({
      run,
      config,
      self: selfId,
      worker: rank,
      roster: this.roster.members.includes(selfId) ? this.roster : { number: 1, members: [selfId] },
      from: savedState,
      transport: this.network.transport(selfId),
      isSimulated: true,
      evaluatesForFree: !simulatesTime,
      evaluatesAtStart: this.options.evaluatesAtStart,
      load: data.load,
      backend: simulatesTime
        ? withSimulatedClock(backend, clock)
        : withBatchedWorkers(backend, this.ranks.length),
      deviceLinks: this.deviceLinks,
      onEvent: (event) => onEvent?.(event),
      onInsight: (insight) => {
        if (isWorthShowing(insight, config)) onInsight?.(insight)
      },
      renewRoster: (message) =>
        (this.options.askForRoster ?? this.renewRoster)(`worker ${rank}: ${message}`),
      onPaused: (step) => {
        this.pausedIndices.add(index)
        if (this.pausedIndices.size < this.members.length) return
        this.wakeSaveWaiters()
        onPaused?.(step)
      },
      onFailure: (error) => {
        this.failure ??= error
        this.stop()
      },
      onProgress: data.reportsProgress
        ? undefined
        : (stage, fraction) =>
            onProgress?.(
              stage,
              (index + computeReadyFraction(stage, fraction)) / this.ranks.length,
            ),
    })
  }

  renewRoster = (message: string): void => {
    this.roster = { ...this.roster, number: this.roster.number + 1 }
    for (const worker of this.members) worker.changeRoster(this.roster, message)
  }

  /** The workers that train. One that `removeWorkerAt` has removed is only saved with them. */
  private get members(): RunWorker[] {
    return this.workers.slice(0, this.roster.members.length)
  }

  private dropLastMember(): void {
    this.roster = { ...this.roster, members: this.roster.members.slice(0, -1) }
  }

  private async runWorker(worker: RunWorker): Promise<boolean> {
    try {
      return await worker.run()
    } catch (error) {
      if (!(error instanceof WorkerRemoved)) throw error
      this.dropLastMember()
      this.renewRoster(`worker ${this.roster.members.length}: ${error.message}`)
      return true
    }
  }

  /** The first worker's facts, but with the class counts of all workers' shards. */
  get facts(): TrainingFacts {
    return { ...this.workers[0].facts, shards: this.classCounts }
  }

  async run(): Promise<boolean> {
    this.isTraining = true
    try {
      const finished = await Promise.all(this.members.map((worker) => this.runWorker(worker)))
      if (this.failure) throw this.failure
      return finished.every(Boolean)
    } catch (error) {
      this.stop()
      throw error
    } finally {
      this.isTraining = false
      this.wakeSaveWaiters()
    }
  }

  runUntil(step: number | null): number {
    if (step !== this.pauseStep) {
      this.pausedIndices.clear()
      // A worker's `steps` counts the steps that it has completed, so the furthest worker may
      // already be in the step after those. All workers can still pause at the end of that step's
      // round.
      const earliestPauseStep = findRoundEnd(
        this.options.config,
        Math.max(...this.workers.map(({ steps }) => steps)) + 1,
      )
      this.pauseStep = step === null ? null : Math.max(step, earliestPauseStep)
      for (const worker of this.workers) worker.runUntil(this.pauseStep)
    }
    return this.pauseStep ?? Number.POSITIVE_INFINITY
  }

  async *save(): AsyncGenerator<SimulatedWorkerState, void> {
    const wasTraining = this.isTraining
    while (this.isTraining && this.pausedIndices.size < this.members.length)
      await new Promise<void>((resolve) => this.saveWaiters.push(resolve))
    if (wasTraining && !this.isTraining)
      throw new Error('the run was over before all workers waited')
    const clocks = this.options.links && this.listClocks()
    for (const [i, worker] of this.workers.entries())
      yield { ...(await worker.save()), ...(clocks && { clock: clocks[i].save() }) }
  }

  /** Returns the time of the slowest worker; undefined without a simulated network (`links`). */
  simulatedTime(): SimulatedTime | undefined {
    return this.options.links && findSlowestTime(this.listClocks())
  }

  stop(): void {
    for (const worker of this.workers) worker.stop()
  }

  dispose(): void {
    for (const worker of this.workers) worker.dispose()
  }

  private listClocks(): SimulatedClock[] {
    return this.ranks.map((rank) => this.network.clock(toPeerId(rank)))
  }

  private wakeSaveWaiters(): void {
    for (const wake of this.saveWaiters.splice(0)) wake()
  }
}

export const readSavedWorker = async (saved: SavedWorkers | undefined, rank: number) =>
  typeof saved === 'function' ? saved(rank) : saved?.[rank]

/** Returns the number of workers with which a run begins or goes on. */
export const countWorkers = (config: RunConfig, saved?: SavedWorkers | null): number =>
  (typeof saved === 'function' ? saved.workerCount : saved?.length) ?? config.workers

/** Returns the states of all workers at once, for callers that have the memory. */
export async function saveAllWorkers(
  simulation: Pick<Simulation, 'save'>,
): Promise<SimulatedWorkerState[]> {
  const workers: SimulatedWorkerState[] = []
  for await (const worker of simulation.save()) workers.push(worker)
  return workers
}

/** Wraps a backend so that it may compute the gradients of this many workers at once. */
function withBatchedWorkers(backend: Backend, workerCount: number): Backend {
  const { reopen } = backend
  return {
    ...backend,
    reopen: reopen && (async () => withBatchedWorkers(await reopen(), workerCount)),
    runner: (model) => backend.runner(model, workerCount),
  }
}

/** Wraps a backend so that it adds the time of every gradient to a worker's simulated clock. */
function withSimulatedClock(backend: Backend, clock: SimulatedClock): Backend {
  const { reopen } = backend
  return {
    ...backend,
    reopen: reopen && (async () => withSimulatedClock(await reopen(), clock)),
    runner(model) {
      const runner = backend.runner(model)
      return {
        ...runner,
        async gradient(parameters, batch, gradient) {
          const startMs = performance.now()
          await runner.gradient(parameters, batch, gradient)
          await runner.loss()
          clock.advance((performance.now() - startMs) / 1000)
        },
      }
    },
  }
}

function findSlowestTime(clocks: SimulatedClock[]): SimulatedTime {
  const { seconds, computingSeconds, communicatingSeconds } = clocks.reduce((a, b) =>
    b.seconds > a.seconds ? b : a,
  )
  return { totalSeconds: seconds, computingSeconds, communicatingSeconds }
}

/**
 * Returns the fraction of a worker's preparation that is done: it loads its data first, then its
 * model.
 */
const computeReadyFraction = (stage: string, fraction: number) =>
  stage === 'model' ? (1 + fraction) / 2 : fraction / 2
