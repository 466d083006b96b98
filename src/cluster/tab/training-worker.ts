/*
 * Trains for a page, one run after the other, in a thread of its own, so that the page can still draw and answer. In a browser that is the page's
 * dedicated worker, and elsewhere a thread of Node.
 */

import {
  type Backend,
  type BackendChoice,
  BackendSelector,
  LabError,
  type MetricEvent,
  messageOf,
  sustainedStepMs,
  type WorkerState,
  workloadOf,
} from '../../engine/index.ts'
import { DirectLinks, Ledger, type PeerId, type Transport } from '../../p2p/index.ts'
import { filesAt } from '../datasets/fetch-backbone.ts'
import { type Machine, type Placement, placeSimulation } from '../simulation/placement.ts'
import { allSaved, type SimulatedWorkerState } from '../simulation/simulation.ts'
import { startBatchHelpers } from '../threads/thread-link.ts'
import { type DataPlace, withData } from '../worker/data-loader.ts'
import { createRunWorker, type RunWorker, type RunWorkerOptions, type Training } from '../worker/run-worker.ts'
import { lossyTransport, noFaults, stragglingBackend } from './fault-injection.ts'
import type { Platform } from './platform.ts'
import type { WorkerCommand, WorkerEvent } from './protocol.ts'
import { StoredSimulation, storedWorkers } from './stored-simulation.ts'
import { buffersOf, WorkerStates } from './worker-states.ts'

/** The page's regular work is driven by this tick, because a worker's timers keep their pace when the page is hidden. */
const TICK_MS = 1_000
/** Metrics are collected for this long, because the page shares the CPU with the workers. */
const GATHER_MS = 200

/** A run, from the moment when its preparation is ordered. */
interface Current {
  run: string
  /** Null during preparation. */
  training: Training | null
  /** Aborted when the run is stopped. */
  stopping: AbortController
  /** Settles when training has ended. */
  ended: Promise<void>
  /** Handles frames from other tabs; null for a simulated run. */
  receive: ((from: PeerId, message: ArrayBuffer) => void) | null
  changeRoster: RunWorker['changeRoster'] | null
  /** Links to the workers in other tabs of this browser. */
  direct: DirectLinks | null
  /** Returns the states of all workers that are here, once they wait. */
  save: ((part?: number) => Promise<SimulatedWorkerState[]>) | null
  /** Passes the state to a worker that waits for it. */
  restore(worker: WorkerState): void
  restored: Promise<WorkerState>
}

/** A run whose backend is decided. */
interface Placed {
  choice: BackendChoice
  prepare(): Promise<Training>
}

type JoinCommand = Extract<WorkerCommand, { type: 'prepare' }>
type SimulateCommand = Extract<WorkerCommand, { type: 'simulate' }>
type PrepareCommand = JoinCommand | SimulateCommand
type Post = (event: WorkerEvent, transfer?: Transferable[]) => void
type SharedOptions = Pick<RunWorkerOptions, 'run' | 'config' | 'onEvent' | 'onInsight' | 'onPaused' | 'onProgress'>

export class TrainingWorker {
  private current: Current | null = null
  private readonly backends: BackendSelector
  private faults = noFaults
  private maxCores = 1
  private readonly states: WorkerStates
  /** Bytes over direct links in all runs. */
  private readonly directBytes = new Ledger()
  /** Commands that take time run one after the other. */
  private queue: Promise<void> = Promise.resolve()
  /** Metrics that have not been sent yet, all from one run. */
  private metrics: { run: string; events: MetricEvent[] } | null = null
  private readonly post: Post

  constructor(
    post: Post,
    private readonly platform: Platform,
  ) {
    this.post = (event, transfer) => {
      // Measurements must arrive before the events that follow from them.
      if (event.type !== 'frame') this.tellMetrics()
      post(event, transfer)
    }
    this.backends = new BackendSelector(platform)
    this.states = new WorkerStates(platform.openStateStore)
    setInterval(() => {
      this.tellDirectLinks()
      this.post({ type: 'tick' })
    }, TICK_MS)
    void platform.chooseBackend('auto').then((choice) => this.post({ type: 'hello', backend: choice }))
  }

  take(data: WorkerCommand): void {
    switch (data.type) {
      case 'prepare':
      case 'simulate':
        this.replaceBy(data)
        break
      case 'go':
        if (this.current?.training) this.current.ended = this.train(this.current.run, this.current.training)
        break
      case 'frame':
        this.current?.receive?.(data.from, data.message)
        break
      case 'roster':
        this.current?.changeRoster?.(data.roster, data.message)
        break
      case 'runUntil':
        this.current?.training?.runUntil(data.step)
        break
      case 'restore':
        this.current?.restore(data.worker)
        break
      case 'save':
        if (this.current) void this.saveWorkers(this.current, data.part)
        break
      case 'stop':
        if (this.current) stop(this.current)
        break
      case 'faults':
        this.faults = data.faults
        break
      case 'cores':
        this.maxCores = data.most
        break
      default:
        data satisfies never
    }
  }

  private replaceBy(command: PrepareCommand): void {
    const previous = this.current
    const stopping = new AbortController()
    let restore = (_: WorkerState) => {}
    const restored = new Promise<WorkerState>((resolve, reject) => {
      restore = resolve
      stopping.signal.addEventListener('abort', () => reject(stopping.signal.reason))
    })
    // Most runs never wait for this promise, so its rejection must not count as unhandled.
    restored.catch(() => {})
    const place: Current = {
      run: command.run,
      training: null,
      stopping,
      ended: Promise.resolve(),
      receive: null,
      changeRoster: null,
      direct: null,
      save: null,
      restore,
      restored,
    }
    this.current = place
    if (previous) stop(previous)
    this.queue = this.queue.then(async () => {
      await previous?.ended
      previous?.training?.dispose()
      if (this.current === place) await this.prepare(command, place)
    })
  }

  private async prepare(command: PrepareCommand, place: Current): Promise<void> {
    const { run, config } = command
    try {
      const shared: SharedOptions = {
        run,
        config,
        onEvent: (event) => this.gather(run, event),
        onInsight: (insight) => this.post({ type: 'insight', run, insight }),
        onPaused: (step) => this.post({ type: 'paused', run, step }),
        onProgress: (stage, fraction) => this.post({ type: 'progress', run, stage, fraction }),
      }
      const placeOn = (backend?: Backend) =>
        command.type === 'simulate'
          ? this.placeSimulation(command, place, shared, backend)
          : this.placeWorker(command, place, shared, backend)
      let placed = await placeOn()
      const training = await placed.prepare().catch(async (error) => {
        // A GPU that has passed its tests can still lack the memory for all workers, or get lost meanwhile.
        if (config.backend !== 'auto' || placed.choice.name !== 'wgsl' || !(error instanceof LabError && error.kind === 'backend'))
          throw error
        placed = await placeOn(await this.backends.onCpu(config, `the GPU is of no use: ${error.message}`))
        return placed.prepare()
      })
      // Another run may have been prepared in the meantime.
      if (this.current !== place) return training.dispose()
      place.training = training
      const { selfTest, ...facts } = training.facts
      this.post({
        type: 'ready',
        run,
        browser: this.platform.name,
        backend: { ...placed.choice, selfTest },
        ...facts,
      })
    } catch (error) {
      // A run that is stopped during autotuning has not failed.
      if (command.type === 'simulate' || error !== place.stopping.signal.reason) this.fail(run, error)
    }
  }

  private async placeSimulation(command: SimulateCommand, place: Current, shared: SharedOptions, backend?: Backend): Promise<Placed> {
    const { platform, backends, maxThreads } = this
    const machine: Machine = {
      backends,
      maxThreads,
      memory: platform.memory,
      takeCores: platform.takeCores,
      prepareDataset: platform.ownFiles?.openDataset,
      startThread: (onBroken) => platform.threadsIn(command.datasetsUrl)(onBroken),
      here: this.dataPlace(command.datasetsUrl),
    }
    const placement = await placeSimulation({ ...shared, signal: place.stopping.signal }, machine, backend)
    const prepare = () =>
      this.prepareSimulation(command, place, shared, placement).catch((error) => {
        placement.giveBack()
        throw error
      })
    return { choice: placement.choice, prepare }
  }

  private async placeWorker(command: JoinCommand, place: Current, shared: SharedOptions, decided?: Backend): Promise<Placed> {
    const { config, onProgress } = shared
    // The tabs of a machine share its GPU, which therefore has to beat the cores of all of them.
    const rivals = { cores: Math.min(this.platform.cores, this.maxThreads * config.workers), sharers: config.workers }
    const backend =
      decided ?? (await this.backends.open(config.backend, workloadOf(config), { ...rivals, onProgress, signal: place.stopping.signal }))
    return { choice: backend.choice, prepare: () => this.prepareWorker(command, place, { ...shared, backend }) }
  }

  private async prepareSimulation(
    { run: id, saved: from, brought, config, storing }: SimulateCommand,
    place: Current,
    shared: SharedOptions,
    { create, threads, giveBack }: Placement,
  ): Promise<Training> {
    const store = (storing && (await this.platform.openCheckpointStore?.().catch(() => null))) || null
    const saved = typeof from === 'number' ? await storedWorkers(store, id, from) : from
    let stored: StoredSimulation | null = null
    const onPaused = (step: number) => {
      if (!stored || stored.isPaused) shared.onPaused?.(step)
    }
    const simulation = await create({ ...shared, onPaused, saved, brought, signal: place.stopping.signal })
    if (store)
      stored = new StoredSimulation(simulation, { run: id, config }, store, {
        onStored: (step) => this.post({ type: 'stored', run: id, step }),
        onRefused: (message) => this.post({ type: 'unstored', run: id, message }),
      })
    const trained = stored ?? simulation
    place.save = () => allSaved(trained)
    const run = async () => {
      this.post({ type: 'cores', count: threads })
      try {
        return await trained.run()
      } finally {
        giveBack()
        // The next run needs the cores, so wait until the threads have ended.
        if (threads > 1) await simulation.dispose()
      }
    }
    const dispose = () => {
      giveBack()
      return simulation.dispose()
    }
    return { facts: simulation.facts, run, dispose, runUntil: (step) => trained.runUntil(step), stop: () => trained.stop() }
  }

  private async saveWorkers({ run, save }: Current, part?: number): Promise<void> {
    const workers = save && (await save(part).catch(() => null))
    this.post({ type: 'saved', run, workers }, part === undefined ? [] : workers?.flatMap(buffersOf))
  }

  private async prepareWorker(command: JoinCommand, place: Current, shared: SharedOptions & { backend: Backend }): Promise<RunWorker> {
    const { run, self, roster, worker, joins, switchboard } = command
    const receive = (from: PeerId, message: ArrayBuffer) => place.receive?.(from, message)
    place.direct ??= switchboard && new DirectLinks({ switchboard, run, self, ledger: this.directBytes, onMessage: receive })
    const transport: Transport = {
      send: (to, message) => {
        // Workers in other browsers have no port, and the port of one in this browser may still be missing.
        if (!(shared.config.links === 'direct' && place.direct?.send(to, message))) this.post({ type: 'frame', to, message }, [message])
      },
      onMessage(handler) {
        place.receive = handler
      },
    }
    const stepMs = command.measures ? await this.measure(command, shared.backend) : undefined
    const from = joins ? await this.states.find(run, worker) : command.restored ? await place.restored : null
    const options: Omit<RunWorkerOptions, 'load'> = {
      ...shared,
      worker,
      from: from ?? undefined,
      joinsAs: joins ? (from ? 'returned' : 'new') : undefined,
      startIsUnknown: joins && !from && command.restored,
      onInsight: (insight) => {
        if (insight.type !== 'models') return shared.onInsight?.(insight)
        // A message would copy them twice.
        const [own, averaged] = [insight.own.slice(), insight.averaged.slice()]
        this.post({ type: 'insight', run, insight: { ...insight, own, averaged } }, [own.buffer, averaged.buffer])
      },
      onRoundEnd: (save) => this.states.keep(run, worker, save),
      onEvent: (event) => {
        if (event.type === 'finished') {
          void this.states.forget(run, worker)
          this.tellDirectLinks()
        }
        shared.onEvent(event)
      },
      backend: stragglingBackend(shared.backend, () => this.faults),
      self,
      roster,
      transport: lossyTransport(transport, () => this.faults),
      renewRoster: (message) => this.post({ type: 'renewRoster', run: shared.run, message }),
      onFailure: (error) => this.fail(run, error),
      onStalled: (stall) => this.post({ type: 'stalled', run: shared.run, stall }),
    }
    const brought = command.brought && [...new Array<null>(worker).fill(null), command.brought]
    const runWorker = await withData(
      { ...shared, brought, signal: place.stopping.signal },
      this.dataPlace(command.datasetsUrl),
      ({ load }) => createRunWorker({ ...options, load }),
    )
    place.changeRoster = (roster, message) => runWorker.changeRoster(roster, message)
    // The vectors are on the device now, and would stay in memory for the whole run.
    if (from && !joins) from.algorithm = { vectors: {}, values: {} }
    place.save = async (part) => [await runWorker.save(part)]
    // The ports have arrived once all workers are ready.
    if (shared.config.links === 'direct') await place.direct?.ready
    const own = await this.platform.takeCores(1)
    return {
      ...runWorker,
      facts: { ...runWorker.facts, stepMs },
      run: async () => {
        const help = await this.findHelp(shared.backend, command.datasetsUrl)
        try {
          return await runWorker.run()
        } finally {
          help.end()
          own.giveBack()
        }
      },
      dispose() {
        own.giveBack()
        return runWorker.dispose()
      },
    }
  }

  /** The time of a gradient step with all cores that this tab will train on. */
  private async measure({ config, datasetsUrl }: JoinCommand, backend: Backend): Promise<number> {
    const own = await this.platform.takeCores(1)
    const help = await this.findHelp(backend, datasetsUrl)
    return sustainedStepMs(backend, workloadOf(config)).finally(() => {
      help.end()
      own.giveBack()
    })
  }

  /** Starts threads that compute parts of this tab's batches, on the cores that the tab may use besides its own. */
  private async findHelp(backend: Backend, datasetsUrl: string): Promise<{ end(): void }> {
    const most = backend.shareBatches ? Math.min(this.maxThreads, await this.platform.fairShare()) : 1
    const cores = await this.platform.takeCores(most - 1)
    const helpers = startBatchHelpers(backend, cores.count, this.platform.threadsIn(datasetsUrl))
    this.post({ type: 'cores', count: 1 + cores.count })
    return {
      end() {
        helpers.end()
        cores.giveBack()
      },
    }
  }

  private dataPlace(datasetsUrl: string): DataPlace {
    const { platform } = this
    // Each thread needs memory of its own, and only devices with little say how much they have.
    const take = (most: number) => platform.takeCores(Math.min(most, this.maxThreads, platform.memory ? 2 : most))
    const threads = { take, start: platform.threadsIn(datasetsUrl) }
    return { ...(platform.ownFiles ?? filesAt(datasetsUrl)), sources: platform.sources, threads }
  }

  private get maxThreads(): number {
    return this.platform.hasThreads ? this.maxCores : 1
  }

  private async train(run: string, training: Training): Promise<void> {
    try {
      await training.run()
      this.tellMetrics()
    } catch (error) {
      this.fail(run, error)
    }
  }

  private gather(run: string, event: MetricEvent): void {
    if (this.metrics?.run !== run) this.tellMetrics()
    if (!this.metrics) setTimeout(() => this.tellMetrics(), GATHER_MS)
    this.metrics ??= { run, events: [] }
    this.metrics.events.push(event)
  }

  private tellMetrics(): void {
    const metrics = this.metrics
    this.metrics = null
    if (metrics) this.post({ type: 'metrics', ...metrics })
  }

  private tellDirectLinks(): void {
    const near = this.current?.direct?.peers ?? []
    const peers = new Set([...this.directBytes.peers(), ...near])
    if (peers.size === 0) return
    const links = [...peers].map((peer) => ({ peer, counts: this.directBytes.link(peer), near: near.includes(peer) }))
    this.post({ type: 'directLinks', links })
  }

  private fail(run: string, error: unknown): void {
    this.post({ type: 'failed', run, message: messageOf(error) })
  }
}

function stop(place: Current): void {
  place.stopping.abort()
  place.training?.stop()
  place.direct?.close()
  place.direct = null
}
