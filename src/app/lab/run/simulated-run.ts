import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import {
  RunRefused,
  type RunState,
  type SimulatedWorkerState,
  type WorkerCommand,
} from '../../../cluster/index.ts'
import { isOnGpu, logIgnored, type MetricEvent, type RunConfig } from '../../../engine/index.ts'
import { takeRun } from '../../base/locks.ts'
import { isActive } from '../../base/state.ts'
import { createSimulatedWorkers } from '../../record/cluster-view.ts'
import type { InterruptedRun, SimulationControls, SimulationListener } from '../action-types.ts'
import { deleteCheckpoints } from '../past-runs/retention.ts'
import { pastRunTexts } from '../past-runs/texts.ts'
import { addToLog } from '../store.ts'
import type { PageWorker, WorkerRunEvent } from '../threads/page-worker.ts'

export interface SimulatingPage {
  worker: Pick<PageWorker, 'post' | 'follow' | 'leave'>
  datasetsUrl: string
  /**
   * Reserves the training worker for the simulated run, or releases it. Absent for a run that gives
   * way to those of the room, and is not stored.
   * @throws RunRefused while the worker takes part in another run
   */
  setBusy?(busy: boolean): void
}

type SimulateCommand = Extract<WorkerCommand, { type: 'simulate' }>

/** A run of simulated workers in this tab's training worker. */
export class SimulatedRun implements SimulationControls {
  private state: RunState | null = null
  private finishedWorkers = 0
  /** the user has asked for a pause, whether it has begun or not */
  private isPauseRequested = false
  /** Ends `save` with the states of all workers, or with null if the run is over first. */
  private resolveSave: ((workers: SimulatedWorkerState[] | null) => void) | null = null
  private listener: SimulationListener | null = null
  /** Lets other tabs of this browser continue the run. */
  private release: (() => void) | null = null

  constructor(private readonly page: SimulatingPage) {}

  /** The last simulated run, even after its end, until it is forgotten. */
  getState(): RunState | null {
    return this.state
  }

  get active(): boolean {
    return isActive(this.state)
  }

  listen(listener: SimulationListener): void {
    this.listener = listener
  }

  /**
   * Starts `config.workers` workers in place of the last run.
   * @param brought what each worker learns from in a run with user data
   * @throws RunRefused while the training worker is in a run
   */
  start(
    config: RunConfig,
    saved?: SimulatedWorkerState[],
    brought?: SimulateCommand['brought'],
    { evaluatesAtStart }: Pick<SimulateCommand, 'evaluatesAtStart'> = {},
  ): void {
    const id = bytesToHex(randomBytes(16))
    this.begin(id, config, { config, saved, brought, evaluatesAtStart })
    // Nobody else knows this run, so the lock is free.
    void takeRun(id).then((release) => {
      if (this.active && this.state?.id === id) this.release = release
      else release?.()
    })
  }

  /**
   * Continues a run that ended with its page, from what the browser has stored of it.
   * @param release ends this tab's claim on the run
   * @throws RunRefused while the training worker is in a run
   */
  continue(
    { run, step }: InterruptedRun,
    release: () => void,
    brought?: SimulateCommand['brought'],
  ): void {
    const [before] = run.backends
    // The CPU gives bitwise equal results, but `auto` might choose a GPU this time. Such a device
    // may be gone, so it is chosen anew.
    const backend =
      run.config.backend === 'auto' && before && !isOnGpu(before.name)
        ? before.name
        : run.config.backend
    this.begin(run.id, run.config, { config: { ...run.config, backend }, saved: step, brought })
    this.release = release
  }

  private begin(
    id: string,
    config: RunConfig,
    order: Pick<SimulateCommand, 'config' | 'saved' | 'brought' | 'evaluatesAtStart'>,
  ): void {
    if (this.active) throw new RunRefused('A run is under way. Stop it first.')
    this.page.setBusy?.(true)
    if (this.state) this.page.worker.leave(this.state.id)
    this.page.worker.follow(id, (event) => this.onWorkerEvent(event))
    this.finishedWorkers = 0
    this.isPauseRequested = false
    this.resolveSave?.(null)
    this.setState({
      id,
      config,
      phase: 'preparing',
      workers: createSimulatedWorkers(config.workers),
      shards: null,
      parameters: null,
      message: '',
      simulation: { backend: null, preparing: null },
    })
    this.page.worker.post({
      type: 'simulate',
      run: id,
      datasetsUrl: this.page.datasetsUrl,
      storing: this.page.setBusy !== undefined,
      ...order,
    })
  }

  pause(): void {
    if (!this.isPauseRequested) this.runUntil(0)
  }

  resume(): void {
    this.runUntil(null)
  }

  stepRound(): void {
    this.runUntil(0)
  }

  async save(write: (workers: SimulatedWorkerState[]) => Promise<void>): Promise<void> {
    this.requireControllable()
    const paused = this.isPauseRequested
    if (!paused) this.page.worker.post({ type: 'runUntil', step: 0 })
    const saved = new Promise<SimulatedWorkerState[] | null>((resolve) => {
      this.resolveSave = resolve
    })
    this.page.worker.post({ type: 'save' })
    try {
      const workers = await saved
      if (!workers) throw new RunRefused('The run was over before it could be saved.')
      await write(workers)
    } finally {
      this.resolveSave = null
      if (!paused && this.active) this.page.worker.post({ type: 'runUntil', step: null })
    }
  }

  stop(): void {
    this.page.worker.post({ type: 'stop' })
    // The training thread deletes the checkpoints of a stopped run only once it has begun.
    if (this.state?.phase === 'preparing')
      void deleteCheckpoints(this.state.id).catch(logIgnored('storage', 'deleting checkpoints'))
    this.updateState({
      phase: 'stopped',
      simulation: { backend: null, ...this.state?.simulation, preparing: null },
    })
  }

  /**
   * Removes a run that is over, so that the room's run can be shown again, or one that has to give
   * way to another.
   * @param givesWay the training worker has begun another run
   */
  forget(givesWay = this.page.setBusy === undefined): void {
    if (!this.state || (this.active && !givesWay)) return
    this.page.worker.leave(this.state.id)
    this.setState(null)
  }

  private onWorkerEvent(event: WorkerRunEvent): void {
    const state = this.state
    if (!state) return
    if (event.type === 'insight') return this.listener?.onInsight(event.run, event.insight)
    if (event.type === 'metrics') return this.onMetrics(state, event.events)
    if (event.type === 'saved') return this.resolveSave?.(event.workers)
    if (!this.active) return
    switch (event.type) {
      case 'progress':
        this.updateState({
          simulation: {
            backend: null,
            preparing: { stage: event.stage, fraction: event.fraction },
          },
        })
        break
      case 'ready': {
        const { shards, parameters, backend } = event
        this.page.worker.post({ type: 'go' })
        this.updateState({
          phase: 'running',
          shards,
          parameters,
          simulation: { backend, preparing: null },
        })
        break
      }
      case 'paused':
        // Otherwise, the workers have only stopped to be saved.
        if (this.isPauseRequested) this.updateState({ phase: 'paused' })
        break
      case 'stored':
        this.updateState({
          simulation: {
            backend: null,
            preparing: null,
            ...state.simulation,
            storedStep: event.step,
          },
        })
        break
      case 'unstored':
        addToLog('warning', pastRunTexts.interrupted.notStored(event.message))
        break
      case 'renewRoster':
      case 'stalled':
        // The simulation handles these itself.
        break
      case 'failed':
        this.updateState({ phase: 'failed', message: event.message })
        break
      default:
        event satisfies never
    }
  }

  private onMetrics(state: RunState, events: MetricEvent[]): void {
    this.listener?.onMetrics(events)
    for (const event of events) {
      if (event.type === 'view') this.updateState({ message: event.message })
      if (event.type === 'finished' && ++this.finishedWorkers === state.workers.length)
        this.updateState({ phase: 'finished' })
    }
  }

  /**
   * Workers stop at the end of the current round if `step` has already passed, and never if it is
   * null.
   */
  private runUntil(step: number | null): void {
    this.requireControllable()
    this.isPauseRequested = step !== null
    this.page.worker.post({ type: 'runUntil', step })
    this.updateState({ phase: 'running' })
  }

  private requireControllable(): void {
    if (!this.active) throw new RunRefused('There is no run to steer. Start one first.')
    if (this.state?.phase === 'preparing')
      throw new RunRefused('The run is still being prepared. Wait until it runs.')
    if (this.resolveSave) throw new RunRefused('The run is being saved. Wait a moment.')
  }

  private updateState(changes: Partial<RunState>): void {
    if (this.state) this.setState({ ...this.state, ...changes })
  }

  private setState(state: RunState | null): void {
    if (this.active && !isActive(state)) {
      this.page.setBusy?.(false)
      this.release?.()
      this.release = null
    }
    this.state = state
    this.listener?.onState(state)
  }
}
