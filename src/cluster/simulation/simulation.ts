/*
 * All workers of a run in one process, without tabs or a network. They do what tabs do, only their
 * messages go through memory, so the results are the same.
 */

import {
  type Backend,
  findRoundEnd,
  type Insight,
  isPersonalized,
  modalityOf,
  SharedDevice,
  userDataOf,
  yieldToMessages,
} from '../../engine/index.ts'
import {
  createMemoryNetwork,
  type MemoryNetwork,
  type Roster,
  type SimulatedClock,
} from '../../p2p/index.ts'
import { mergedCounts, refuseMissingClass } from '../datasets/dataset-loader.ts'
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
import { type SimulationResult, wholeRun } from './whole-run.ts'

/**
 * If the workers' models of text have more parameters together, only the first worker shows its
 * own.
 */
const MAX_SHOWN = 4_000_000

type ShownModels = Extract<Insight, { type: 'models' }>

/**
 * Runs a whole simulation in this process, from its beginning to its summary. The signal stops its
 * training.
 * @throws LabError if the configuration asks for something that is not available here
 */
export function simulate({ signal, ...options }: SimulationOptions): Promise<SimulationResult> {
  return wholeRun({ ...options, signal }, options.backend.choice, (onEvent) =>
    createSimulation({ ...options, onEvent }),
  )
}

/**
 * Prepares `config.workers` workers on a network in memory. They use the same trainers, exchange
 * and codec as tabs, so the numbers are the same too (bitwise on wasm). The signal ends the
 * preparation.
 * @throws LabError if the configuration asks for something that is not available here; the signal's
 * reason
 */
export async function createSimulation(options: SimulationOptions): Promise<LocalSimulation> {
  const workers = new WorkersHere(options)
  try {
    await withData({ ...options, together: options }, options.dataAccess ?? {}, (data) =>
      workers.prepare(data),
    )
    return workers
  } catch (error) {
    workers.dispose()
    throw error
  }
}

/** The part of a simulation that runs in this thread. */
class WorkersHere implements LocalSimulation {
  private readonly ranks: number[]
  private readonly network: MemoryNetwork
  private readonly workers: RunWorker[] = []
  private readonly sharedDevice = new SharedDevice()
  private roster: Roster
  private shards: number[][] = []
  /** Indices of workers that wait because of `runUntil`. */
  private readonly waiting = new Set<number>()
  private limit: number | null = null
  private training = false
  /** What a worker has thrown after its `run` had ended. */
  private failure: unknown = null
  /** Called when all workers wait or the run is over. */
  private readonly savers: (() => void)[] = []

  constructor(private readonly options: SimulationOptions) {
    const { config, links, ports = [] } = options
    const members = Array.from({ length: config.workers }, (_, rank) => `worker-${rank}`)
    this.roster = { number: 1, members }
    this.ranks = [...members.keys()].filter((rank) => !ports[rank])
    const peersHere = this.ranks.map((rank) => members[rank])
    const portsElsewhere = new Map(
      members.flatMap((peer, rank) => (ports[rank] ? [[peer, ports[rank]]] : [])),
    )
    this.network = createMemoryNetwork(peersHere, {
      links,
      seed: config.seed,
      ports: portsElsewhere,
    })
  }

  async prepare(data: RunData): Promise<void> {
    const { config, signal } = this.options
    for (const [index, rank] of this.ranks.entries()) {
      await yieldToMessages()
      signal?.throwIfAborted()
      this.workers.push(await this.workerAt(rank, index, data))
    }
    this.shards = mergedCounts(
      this.workers.map(({ facts }, i) => ({ worker: this.ranks[i], counts: facts.shards })),
    )
    // A single worker may lack classes: that shows what it would gain from others.
    if (this.ranks.length === config.workers && config.workers > 1)
      refuseMissingClass(config, this.shards)
  }

  private async workerAt(rank: number, index: number, data: RunData): Promise<RunWorker> {
    const { run, config, backend, links, onEvent, onInsight, onPaused, onProgress } = this.options
    const self = this.roster.members[rank]
    const clock = this.network.clock(self)
    const from = await readSavedWorker(this.options.saved, rank)
    if (from?.clock) clock.restore(from.clock)
    return createRunWorker({
      run,
      config,
      self,
      roster: this.roster,
      from,
      transport: this.network.transport(self),
      repeatable: true,
      evaluatesAtStart: this.options.evaluatesAtStart,
      load: data.load,
      backend: links ? onClock(backend, clock) : inStep(backend, this.ranks.length),
      // Simulated time follows from the real frames.
      sharedDevice: !links && this.ranks.length === config.workers ? this.sharedDevice : undefined,
      onEvent: (event) => onEvent?.(event),
      // The models of many workers are large. Only with own data, text or personalization does each
      // of them show something of its own.
      onInsight: (insight) => {
        const isOfUse = ({ own }: ShownModels) =>
          userDataOf(config) !== undefined ||
          isPersonalized(config) ||
          (modalityOf(config).showsEachModel && own.length * config.workers <= MAX_SHOWN)
        if (insight.type !== 'models' || insight.rank === 0 || isOfUse(insight))
          onInsight?.(insight)
      },
      renewRoster: (message) =>
        (this.options.askForRoster ?? this.renewRoster)(`worker ${rank}: ${message}`),
      onPaused: (step) => {
        this.waiting.add(index)
        if (this.waiting.size < this.workers.length) return
        this.tellSavers()
        onPaused?.(step)
      },
      onFailure: (error) => {
        this.failure ??= error
        this.stop()
      },
      onProgress: data.reportsProgress
        ? undefined
        : (stage, fraction) =>
            onProgress?.(stage, (index + partReady(stage, fraction)) / this.ranks.length),
    })
  }

  renewRoster = (message: string): void => {
    this.sharedDevice.clear()
    this.roster = { ...this.roster, number: this.roster.number + 1 }
    for (const worker of this.workers) worker.changeRoster(this.roster, message)
  }

  get facts(): TrainingFacts {
    return { ...this.workers[0].facts, shards: this.shards }
  }

  async run(): Promise<boolean> {
    this.training = true
    try {
      const finished = await Promise.all(this.workers.map((worker) => worker.run()))
      if (this.failure) throw this.failure
      return finished.every(Boolean)
    } catch (error) {
      this.stop()
      throw error
    } finally {
      this.training = false
      this.tellSavers()
    }
  }

  runUntil(step: number | null): number {
    if (step !== this.limit) {
      this.waiting.clear()
      // Only completed steps are counted: the furthest worker may be in its next step, and no
      // worker can be beyond that.
      const soonest = findRoundEnd(
        this.options.config,
        Math.max(...this.workers.map(({ steps }) => steps)) + 1,
      )
      this.limit = step === null ? null : Math.max(step, soonest)
      for (const worker of this.workers) worker.runUntil(this.limit)
    }
    return this.limit ?? Number.POSITIVE_INFINITY
  }

  async *save(): AsyncGenerator<SimulatedWorkerState, void> {
    const during = this.training
    while (this.training && this.waiting.size < this.workers.length)
      await new Promise<void>((resolve) => this.savers.push(resolve))
    if (during && !this.training) throw new Error('the run was over before all workers waited')
    const clocks = this.options.links && this.clocks()
    for (const [i, worker] of this.workers.entries())
      yield { ...(await worker.save()), ...(clocks && { clock: clocks[i].save() }) }
  }

  simulatedTime(): SimulatedTime | undefined {
    return this.options.links && longest(this.clocks())
  }

  stop(): void {
    for (const worker of this.workers) worker.stop()
  }

  dispose(): void {
    for (const worker of this.workers) worker.dispose()
    this.sharedDevice.clear()
  }

  private clocks(): SimulatedClock[] {
    return this.ranks.map((rank) => this.network.clock(this.roster.members[rank]))
  }

  private tellSavers(): void {
    for (const tell of this.savers.splice(0)) tell()
  }
}

export const readSavedWorker = async (saved: SavedWorkers | undefined, rank: number) =>
  typeof saved === 'function' ? saved(rank) : saved?.[rank]

/** Returns the states of all workers at once, for callers that have the memory. */
export async function saveAllWorkers(
  simulation: Pick<Simulation, 'save'>,
): Promise<SimulatedWorkerState[]> {
  const workers: SimulatedWorkerState[] = []
  for await (const worker of simulation.save()) workers.push(worker)
  return workers
}

/** Returns the backend, which may compute the gradients of this many workers at once. */
function inStep(backend: Backend, workers: number): Backend {
  const { reopen } = backend
  return {
    ...backend,
    reopen: reopen && (async () => inStep(await reopen(), workers)),
    runner: (model) => backend.runner(model, workers),
  }
}

/** Returns the backend, which adds the time of every gradient to a worker's simulated clock. */
function onClock(backend: Backend, clock: SimulatedClock): Backend {
  const { reopen } = backend
  return {
    ...backend,
    reopen: reopen && (async () => onClock(await reopen(), clock)),
    runner(model) {
      const runner = backend.runner(model)
      return {
        ...runner,
        async gradient(at, batch, into) {
          const start = performance.now()
          await runner.gradient(at, batch, into)
          await runner.loss()
          clock.advance((performance.now() - start) / 1000)
        },
      }
    },
  }
}

function longest(clocks: SimulatedClock[]): SimulatedTime {
  const { seconds, computingSeconds, communicatingSeconds } = clocks.reduce((a, b) =>
    b.seconds > a.seconds ? b : a,
  )
  return { totalSeconds: seconds, computingSeconds, communicatingSeconds }
}

/**
 * Returns how much of a worker is ready, which never falls: it loads its images first, then its
 * model.
 */
const partReady = (stage: string, fraction: number) =>
  stage === 'model' ? (1 + fraction) / 2 : fraction / 2
