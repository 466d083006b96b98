/*
 * Trains for a page, one run after the other, in a thread of its own, so that the page can still draw and answer. In a browser that is the page's
 * dedicated worker, and elsewhere a thread of Node.
 */

import {
  type Backend,
  type BackendChoice,
  browserDatasets,
  isOnGpu,
  LabError,
  type MetricEvent,
  openBackend,
  type RunConfig,
  userDataOf,
  type WorkerState,
} from '../../engine/index.ts'
import { DirectLinks, Ledger, type PeerId, type Transport } from '../../p2p/index.ts'
import { type OpenEmbedders, withRows } from '../backbone/embeddings.ts'
import { fetchBackbone } from '../backbone/fetch-backbone.ts'
import { lossyTransport, noFaults, stragglingBackend } from '../fault-injection.ts'
import { memoryLine } from '../limits/index.ts'
import { createRunWorker, type RunWorker, type RunWorkerOptions, type Training } from '../run-worker.ts'
import { allSaved, createSimulation, type SimulatedWorkerState } from '../simulation.ts'
import { embedInThreads, MAX_EMBEDDING_THREADS } from '../threads/embed-in-threads.ts'
import { createThreadedSimulation, maxThreads, startBatchHelpers } from '../threads/index.ts'
import type { Platform } from './platform.ts'
import type { WorkerCommand, WorkerEvent } from './protocol.ts'
import { StoredSimulation, storedWorkers } from './stored-simulation.ts'
import { WorkerStates } from './worker-states.ts'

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
  save: (() => Promise<SimulatedWorkerState[]>) | null
  /** Passes the state to a worker that waits for it. */
  restore(worker: WorkerState): void
  restored: Promise<WorkerState>
}

type JoinCommand = Extract<WorkerCommand, { type: 'prepare' }>
type PrepareCommand = JoinCommand | Extract<WorkerCommand, { type: 'simulate' }>
type Post = (event: WorkerEvent, transfer?: Transferable[]) => void
type SharedOptions = Omit<
  RunWorkerOptions,
  'userExamples' | 'worker' | 'from' | 'joinsAs' | 'startIsUnknown' | 'self' | 'roster' | 'transport' | 'renewRoster' | 'onStalled'
>

export class TrainingWorker {
  private current: Current | null = null
  private backend: Backend | null = null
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
        if (this.current) void this.saveWorkers(this.current)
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
    const { run, config, datasetsUrl } = command
    try {
      const others: Omit<SharedOptions, 'backend'> = {
        run,
        config,
        openDataset: this.platform.ownFiles?.openDataset ?? browserDatasets(datasetsUrl),
        onEvent: (event) => this.gather(run, event),
        onInsight: (insight) => this.post({ type: 'insight', run, insight }),
        onPaused: (step) => this.post({ type: 'paused', run, step }),
        onProgress: (stage, fraction) => this.post({ type: 'progress', run, stage, fraction }),
      }
      // Simulated workers could use this many cores instead of the one GPU.
      const cores = command.type === 'simulate' ? Math.min(this.maxCores, config.workers) : 1
      const { training, backend } = await this.prepareFitting(config.backend, cores, (backend) => {
        const shared = { ...others, backend }
        return command.type === 'simulate' ? this.prepareSimulation(command, place, shared) : this.prepareWorker(command, place, shared)
      })
      // Another run may have been prepared in the meantime.
      if (this.current !== place) return training.dispose()
      place.training = training
      const { selfTest, ...facts } = training.facts
      this.post({
        type: 'ready',
        run,
        browser: this.platform.name,
        backend: { ...backend.choice, selfTest },
        ...facts,
      })
    } catch (error) {
      this.fail(run, error)
    }
  }

  /**
   * Prepares on the chosen backend. If `auto` has chosen a GPU that is slower than the CPU or computes nonsense, it uses the
   * CPU.
   */
  private async prepareFitting(
    wish: RunConfig['backend'],
    cores: number,
    prepare: (backend: Backend) => Promise<Training>,
  ): Promise<{ training: Training; backend: Backend }> {
    const backend = await this.open(await this.platform.chooseBackend(wish))
    const isFinal = wish !== 'auto' || backend.choice.name !== 'wgsl'
    let why: string
    try {
      const training = await prepare(backend)
      const speedup = (training.facts.selfTest?.speedup ?? cores) / cores
      if (isFinal || speedup >= 1) return { training, backend }
      await training.dispose()
      why = `it is ${(1 / speedup).toPrecision(2)} times as fast here as the GPU`
    } catch (error) {
      if (isFinal || !(error instanceof LabError && error.kind === 'backend')) throw error
      why = `the GPU is of no use. ${error.message}`
    }
    const cpu = await this.open({
      ...(await this.platform.chooseBackend('simd')),
      reason: `the compiled engine on the CPU, because ${why}`,
    })
    return { training: await prepare(cpu), backend: cpu }
  }

  private async prepareSimulation(
    { run: id, saved: from, userExamples, config, datasetsUrl, storing }: Extract<WorkerCommand, { type: 'simulate' }>,
    place: Current,
    shared: SharedOptions,
  ): Promise<Training> {
    const { choice } = shared.backend
    const store = (storing && (await this.platform.openCheckpointStore?.().catch(() => null))) || null
    const saved = typeof from === 'number' ? await storedWorkers(store, id, from) : from
    let stored: StoredSimulation | null = null
    const onPaused = (step: number) => {
      if (!stored || stored.isPaused) shared.onPaused?.(step)
    }
    const options = { ...shared, onPaused, saved, userExamples, signal: place.stopping.signal }
    // Each thread opens the files itself, so they must be there before.
    if (config.dataset !== 'shapes10' && !userDataOf(config)) await this.platform.ownFiles?.openDataset(config.dataset)
    const cores = await this.platform.takeCores(Math.min(this.maxThreads, maxThreads(choice, config)))
    const threads = Math.max(1, cores.count)
    try {
      if (!isOnGpu(choice.name)) await memoryLine(config, threads, this.platform.memory)
      const simulation =
        threads > 1
          ? await createThreadedSimulation({ ...options, choice, threads, startThread: this.platform.threadsIn(datasetsUrl) })
          : await createSimulation({ ...options, openEmbedders: this.looksFrom(datasetsUrl) })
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
          cores.giveBack()
          // The next run needs the cores, so wait until the threads have ended.
          if (threads > 1) await simulation.dispose()
        }
      }
      const dispose = () => {
        cores.giveBack()
        return simulation.dispose()
      }
      const { facts } = simulation
      return { facts, run, dispose, runUntil: (step) => trained.runUntil(step), stop: () => trained.stop() }
    } catch (error) {
      cores.giveBack()
      throw error
    }
  }

  private async saveWorkers({ run, save }: Current): Promise<void> {
    const workers = save && (await save().catch(() => null))
    this.post({ type: 'saved', run, workers })
  }

  private async prepareWorker(command: JoinCommand, place: Current, shared: SharedOptions): Promise<RunWorker> {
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
    const from = joins ? await this.states.find(run, worker) : command.restored ? await place.restored : null
    const options: RunWorkerOptions = {
      ...shared,
      worker,
      userExamples: command.userExamples,
      from: from ?? undefined,
      joinsAs: joins ? (from ? 'returned' : 'new') : undefined,
      startIsUnknown: joins && !from && command.restored,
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
      onStalled: (stall) => this.post({ type: 'stalled', run: shared.run, stall }),
    }
    const looking = { openEmbedders: this.looksFrom(command.datasetsUrl), signal: place.stopping.signal }
    const runWorker = await withRows(looking, (rowsOf) => createRunWorker({ ...options, rowsOf }))
    place.changeRoster = (roster, message) => runWorker.changeRoster(roster, message)
    place.save = async () => [await runWorker.save()]
    // The ports have arrived once all workers are ready.
    if (shared.config.links === 'direct') await place.direct?.ready
    const own = await this.platform.takeCores(1)
    return {
      ...runWorker,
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

  /** Opens the backbone on the cores that other tabs leave to this one. */
  private looksFrom(datasetsUrl: string): OpenEmbedders {
    return async () => {
      const packed = await (this.platform.ownFiles?.loadBackbone() ?? fetchBackbone(datasetsUrl))
      // Only devices with little memory say how much they have.
      const cores = await this.platform.takeCores(Math.min(this.maxThreads, this.platform.memory ? 2 : MAX_EMBEDDING_THREADS))
      const open = embedInThreads(async () => packed, cores.count, this.platform.threadsIn(datasetsUrl))
      const { embedders, end } = await open().catch((error) => {
        cores.giveBack()
        throw error
      })
      return {
        embedders,
        end() {
          end()
          cores.giveBack()
        },
      }
    }
  }

  private get maxThreads(): number {
    return this.platform.hasThreads ? this.maxCores : 1
  }

  private async open(choice: BackendChoice): Promise<Backend> {
    if (this.backend?.choice.name !== choice.name || !this.backend.usable()) this.backend = await openBackend(choice)
    return { ...this.backend, choice }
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
    this.post({ type: 'failed', run, message: error instanceof Error ? error.message : String(error) })
  }
}

function stop(place: Current): void {
  place.stopping.abort()
  place.training?.stop()
  place.direct?.close()
  place.direct = null
}
