/*
 * Controls a run whose workers are all simulated in this tab's training thread, and tracks its
 * state from that thread's events.
 */

import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import {
  RunRefused,
  type RunState,
  type SimulatedWorkerState,
  type WorkerCommand,
} from '../../../cluster/index.ts'
import {
  countFinishingWorkers,
  isOnGpu,
  type MetricEvent,
  type RunConfig,
} from '../../../engine/index.ts'
import { takeRunLock } from '../../base/locks.ts'
import { isActive } from '../../base/state.ts'
import { createSimulatedWorkers } from '../../record/cluster-view.ts'
import type { InterruptedRun, SimulationControls, SimulationListener } from '../action-types.ts'
import { pastRunTexts } from '../past-runs/texts.ts'
import { addToLog } from '../store.ts'
import type { PageWorker, WorkerRunEvent } from '../threads/page-worker.ts'

/** What a simulated run needs from the page. */
export interface SimulatingPage {
  trainingThread: Pick<PageWorker, 'post' | 'subscribeToRun' | 'unsubscribeFromRun'>
  datasetsUrl: string
  /**
   * Reserves the training thread for the simulated run, or releases it. Absent for a background
   * run, which yields to runs of the room and is not stored.
   * @throws RunRefused while the thread takes part in another run
   */
  setBusy?(busy: boolean): void
}

/**
 * The command that starts a simulation. Its `saved` is the checkpoint to resume from, and
 * `userExamples` is the user's own training data.
 */
type SimulateCommand = Extract<WorkerCommand, { type: 'simulate' }>

/** Training until a step that has already passed pauses at the end of the current round. */
const END_OF_CURRENT_ROUND = 0

export class SimulatedRun implements SimulationControls {
  private state: RunState | null = null
  private finishedWorkerCount = 0
  /** the user has asked for a pause, whether it has begun or not */
  private isPauseRequested = false
  /** Ends `save` with the states of all workers, or with null if the run is over first. */
  private resolveSave: ((workers: SimulatedWorkerState[] | null) => void) | null = null
  private listener: SimulationListener | null = null
  /** Releases the run's lock, so that other tabs of this browser can continue the run. */
  private releaseLock: (() => void) | null = null

  constructor(private readonly page: SimulatingPage) {}

  /** The last simulated run, even after its end, until it is forgotten. */
  getState(): RunState | null {
    return this.state
  }

  get active(): boolean {
    return isActive(this.state)
  }

  private get isBackgroundRun(): boolean {
    return this.page.setBusy === undefined
  }

  listen(listener: SimulationListener): void {
    this.listener = listener
  }

  /**
   * Starts `config.workers` workers in place of the last run.
   * @param userExamples the examples of each worker, in a run with user data
   * @throws RunRefused while the training thread is in a run
   */
  start(
    config: RunConfig,
    savedWorkers?: SimulatedWorkerState[],
    userExamples?: SimulateCommand['userExamples'],
    { evaluatesAtStart }: Pick<SimulateCommand, 'evaluatesAtStart'> = {},
  ): void {
    const id = bytesToHex(randomBytes(16))
    this.begin(id, config, { config, saved: savedWorkers, userExamples, evaluatesAtStart })
    // The lock tells other tabs of this browser that the run is training. The id is new, so the
    // lock is always free.
    void takeRunLock(id).then((releaseLock) => {
      if (this.active && this.state?.id === id) this.releaseLock = releaseLock
      else releaseLock?.()
    })
  }

  /**
   * Continues a run whose page was closed, from its checkpoint in the browser's storage.
   * @param releaseLock releases the run's lock, which the caller has taken
   * @throws RunRefused while the training thread is in a run
   */
  continue(
    { run, step }: Pick<InterruptedRun, 'run' | 'step'>,
    releaseLock: () => void,
    userExamples?: SimulateCommand['userExamples'],
  ): void {
    const [previousBackend] = run.backends
    // A run that was on the CPU stays there, which keeps it bitwise reproducible; `auto` might
    // choose a GPU this time. A run that was on a GPU chooses anew, because that device may be
    // gone.
    const backend =
      run.config.backend === 'auto' && previousBackend && !isOnGpu(previousBackend.name)
        ? previousBackend.name
        : run.config.backend
    this.begin(run.id, run.config, {
      config: { ...run.config, backend },
      saved: step,
      userExamples,
    })
    this.releaseLock = releaseLock
  }

  private begin(
    id: string,
    config: RunConfig,
    command: Pick<SimulateCommand, 'config' | 'saved' | 'userExamples' | 'evaluatesAtStart'>,
  ): void {
    if (this.active) throw new RunRefused('A run is under way. Stop it first.')
    this.page.setBusy?.(true)
    if (this.state) this.page.trainingThread.unsubscribeFromRun(this.state.id)
    this.page.trainingThread.subscribeToRun(id, (event) => this.onWorkerEvent(event))
    this.finishedWorkerCount = 0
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
    this.page.trainingThread.post({
      type: 'simulate',
      run: id,
      datasetsUrl: this.page.datasetsUrl,
      storing: !this.isBackgroundRun,
      ...command,
    })
  }

  pause(): void {
    if (!this.isPauseRequested) this.runUntil(END_OF_CURRENT_ROUND)
  }

  resume(): void {
    this.runUntil(null)
  }

  stepRound(): void {
    this.runUntil(END_OF_CURRENT_ROUND)
  }

  async save(write: (workers: SimulatedWorkerState[]) => Promise<void>): Promise<void> {
    this.requireControllable()
    const wasPaused = this.isPauseRequested
    if (!wasPaused) this.page.trainingThread.post({ type: 'runUntil', step: END_OF_CURRENT_ROUND })
    const savedWorkers = new Promise<SimulatedWorkerState[] | null>((resolve) => {
      this.resolveSave = resolve
    })
    this.page.trainingThread.post({ type: 'save' })
    try {
      const workers = await savedWorkers
      if (!workers) throw new RunRefused('The run was over before it could be saved.')
      await write(workers)
    } finally {
      this.resolveSave = null
      if (!wasPaused && this.active) this.page.trainingThread.post({ type: 'runUntil', step: null })
    }
  }

  stop(): void {
    this.page.trainingThread.post({ type: 'stop' })
    this.updateState({
      phase: 'stopped',
      simulation: { backend: null, ...this.state?.simulation, preparing: null },
    })
  }

  /**
   * Removes a run that is over, so that the room's run can be shown again.
   * @param isPreempted the training thread has begun another run, so this one is removed even if it
   * is not over
   */
  forget(isPreempted = this.isBackgroundRun): void {
    if (!this.state || (this.active && !isPreempted)) return
    this.page.trainingThread.unsubscribeFromRun(this.state.id)
    this.setState(null)
  }

  private onWorkerEvent(event: WorkerRunEvent): void {
    const state = this.state
    if (!state) return
    // An *insight* is data for display besides metrics, such as sample predictions.
    if (event.type === 'insight') return this.listener?.onInsight(event.run, event.insight)
    if (event.type === 'metrics') return this.onMetrics(state, event.events)
    if (event.type === 'saved') return this.resolveSave?.(event.workers)
    // The checkpoint of the step at which a run was stopped is written after that.
    if (event.type === 'stored') {
      const simulation = { backend: null, preparing: null, ...state.simulation }
      return this.updateState({ simulation: { ...simulation, storedStep: event.step } })
    }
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
        this.page.trainingThread.post({ type: 'go' })
        this.updateState({
          phase: 'running',
          shards,
          parameters,
          simulation: { backend, preparing: null },
        })
        break
      }
      case 'paused':
        // Without a request from the user, the workers have only paused to be saved.
        if (this.isPauseRequested) this.updateState({ phase: 'paused' })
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
      // A 'view' event reports a change in which workers take part.
      if (event.type === 'view') this.updateState({ message: event.message })
      if (
        event.type === 'finished' &&
        ++this.finishedWorkerCount === countFinishingWorkers(state.config, event.steps)
      )
        this.updateState({ phase: 'finished' })
    }
  }

  /** Lets the workers train until `step` and then pause, or train without a limit if it is null. */
  private runUntil(step: number | null): void {
    this.requireControllable()
    this.isPauseRequested = step !== null
    this.page.trainingThread.post({ type: 'runUntil', step })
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
      this.releaseLock?.()
      this.releaseLock = null
    }
    this.state = state
    this.listener?.onState(state)
  }
}
