import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import { type Run, RunRefused, type RunState, type SimulatedWorkerState, type WorkerCommand } from '../../../cluster/index.ts'
import { type Insight, isOnGpu, type MetricEvent, type RunConfig } from '../../../engine/index.ts'
import { takeRun } from '../../base/locks.ts'
import { isActive } from '../../base/state.ts'
import { simulatedWorkers } from '../../record/cluster-view.ts'
import { forgetStored, type InterruptedRun } from '../past-runs/interrupted.ts'
import { pastRunTexts } from '../past-runs/texts.ts'
import { addToLog } from '../store.ts'
import type { PageWorker, RunNews } from '../threads/page-worker.ts'

export interface SimulatingPage {
  worker: Pick<PageWorker, 'post' | 'follow' | 'leave'>
  datasetsUrl: string
  /**
   * Reserves the training worker for the simulated run, or releases it. Absent for a run that gives way to those of the room, and is not stored.
   * @throws RunRefused while the worker takes part in another run
   */
  setBusy?(busy: boolean): void
}

type SimulateCommand = Extract<WorkerCommand, { type: 'simulate' }>

interface Listener {
  onState(state: RunState | null): void
  onMetrics(events: MetricEvent[]): void
  onInsight(run: string, insight: Insight): void
}

/** A run of simulated workers in this tab's training worker. */
export class SimulatedRun implements Run {
  private state: RunState | null = null
  private finished = 0
  /** the user has asked for a pause, whether it has begun or not */
  private pausing = false
  /** Ends `save` with the states of all workers, or with null if the run is over first. */
  private saving: ((workers: SimulatedWorkerState[] | null) => void) | null = null
  private listener: Listener | null = null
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

  listen(listener: Listener): void {
    this.listener = listener
  }

  /**
   * Starts `config.workers` workers in place of the last run.
   * @param brought what each worker learns from in a run with user data
   * @throws RunRefused while the training worker is in a run
   */
  start(config: RunConfig, saved?: SimulatedWorkerState[], brought?: SimulateCommand['brought']): void {
    const id = bytesToHex(randomBytes(16))
    this.begin(id, config, { config, saved, brought })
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
  continue({ run, step }: InterruptedRun, release: () => void, brought?: SimulateCommand['brought']): void {
    const [before] = run.backends
    // The CPU gives bitwise equal results, but `auto` might choose a GPU this time. Such a device may be gone, so it is chosen anew.
    const backend = run.config.backend === 'auto' && before && !isOnGpu(before.name) ? before.name : run.config.backend
    this.begin(run.id, run.config, { config: { ...run.config, backend }, saved: step, brought })
    this.release = release
  }

  private begin(id: string, config: RunConfig, order: Pick<SimulateCommand, 'config' | 'saved' | 'brought'>): void {
    if (this.active) throw new RunRefused('A run is under way. Stop it first.')
    this.page.setBusy?.(true)
    if (this.state) this.page.worker.leave(this.state.id)
    this.page.worker.follow(id, (news) => this.take(news))
    this.finished = 0
    this.pausing = false
    this.saving?.(null)
    this.set({
      id,
      config,
      phase: 'preparing',
      workers: simulatedWorkers(config.workers),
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
    if (!this.pausing) this.runUntil(0)
  }

  resume(): void {
    this.runUntil(null)
  }

  stepRound(): void {
    this.runUntil(0)
  }

  async save(write: (workers: SimulatedWorkerState[]) => Promise<void>): Promise<void> {
    this.refuseUnlessSteered()
    const paused = this.pausing
    if (!paused) this.page.worker.post({ type: 'runUntil', step: 0 })
    const saved = new Promise<SimulatedWorkerState[] | null>((resolve) => {
      this.saving = resolve
    })
    this.page.worker.post({ type: 'save' })
    try {
      const workers = await saved
      if (!workers) throw new RunRefused('The run was over before it could be saved.')
      await write(workers)
    } finally {
      this.saving = null
      if (!paused && this.active) this.page.worker.post({ type: 'runUntil', step: null })
    }
  }

  stop(): void {
    this.page.worker.post({ type: 'stop' })
    // The worker deletes what is stored of a run at its end, and a run that is being prepared has no end.
    if (this.state?.phase === 'preparing') void forgetStored(this.state.id).catch(() => {})
    this.change({ phase: 'stopped', simulation: { backend: null, ...this.state?.simulation, preparing: null } })
  }

  /**
   * Removes a run that is over, so that the room's run can be shown again, or one that has to give way to another.
   * @param givesWay the training worker has begun another run
   */
  forget(givesWay = this.page.setBusy === undefined): void {
    if (!this.state || (this.active && !givesWay)) return
    this.page.worker.leave(this.state.id)
    this.set(null)
  }

  private take(news: RunNews): void {
    const state = this.state
    if (!state) return
    if (news.type === 'insight') return this.listener?.onInsight(news.run, news.insight)
    if (news.type === 'metrics') return this.takeMetrics(state, news.events)
    if (news.type === 'saved') return this.saving?.(news.workers)
    if (!this.active) return
    switch (news.type) {
      case 'progress':
        this.change({ simulation: { backend: null, preparing: { stage: news.stage, fraction: news.fraction } } })
        break
      case 'ready': {
        const { shards, parameters, backend } = news
        this.page.worker.post({ type: 'go' })
        this.change({ phase: 'running', shards, parameters, simulation: { backend, preparing: null } })
        break
      }
      case 'paused':
        // Otherwise, the workers have only stopped to be saved.
        if (this.pausing) this.change({ phase: 'paused' })
        break
      case 'stored':
        this.change({ simulation: { backend: null, preparing: null, ...state.simulation, storedStep: news.step } })
        break
      case 'unstored':
        addToLog('warning', pastRunTexts.interrupted.notStored(news.message))
        break
      case 'renewRoster':
      case 'stalled':
        // The simulation handles these itself.
        break
      case 'failed':
        this.change({ phase: 'failed', message: news.message })
        break
      default:
        news satisfies never
    }
  }

  private takeMetrics(state: RunState, events: MetricEvent[]): void {
    this.listener?.onMetrics(events)
    for (const event of events) {
      if (event.type === 'view') this.change({ message: event.message })
      if (event.type === 'finished' && ++this.finished === state.workers.length) this.change({ phase: 'finished' })
    }
  }

  /** Workers stop at the end of the current round if `step` has already passed, and never if it is null. */
  private runUntil(step: number | null): void {
    this.refuseUnlessSteered()
    this.pausing = step !== null
    this.page.worker.post({ type: 'runUntil', step })
    this.change({ phase: 'running' })
  }

  private refuseUnlessSteered(): void {
    if (!this.active) throw new RunRefused('There is no run to steer. Start one first.')
    if (this.state?.phase === 'preparing') throw new RunRefused('The run is still being prepared. Wait until it runs.')
    if (this.saving) throw new RunRefused('The run is being saved. Wait a moment.')
  }

  private change(changes: Partial<RunState>): void {
    if (this.state) this.set({ ...this.state, ...changes })
  }

  private set(state: RunState | null): void {
    if (this.active && !isActive(state)) {
      this.page.setBusy?.(false)
      this.release?.()
      this.release = null
    }
    this.state = state
    this.listener?.onState(state)
  }
}
