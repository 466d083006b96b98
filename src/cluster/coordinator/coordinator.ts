/*
 * What a page does about the runs of its room. Anybody can ask for something. The host decides, from the reports of all tabs, and writes its
 * decisions into the room's plan. Every page, including the host's, follows the plan with its own worker, so a new host can continue where the
 * former one stopped.
 */

import type { MetricEvent, RunConfigInput } from '../../engine/index.ts'
import type { PeerId, Room, RoomState, Roster, TabStorage } from '../../p2p/index.ts'
import type { SimulatedWorkerState } from '../simulation/simulation.ts'
import { partnersOf } from '../worker/partners.ts'
import { CheckpointRelay } from './checkpoint-relay.ts'
import { HistoryRelay } from './history-relay.ts'
import { MetricsRelay } from './metrics-relay.ts'
import { OwnWorker, type WorkerNews, type WorkerOrder } from './own-worker.ts'
import { type About, isActive, type RoomPlan, type RunAsk, type RunMessage, type RunStatus, readMessage, readWorkerBefore } from './plan.ts'
import { type RoomExtra, RoomFields } from './room-extras.ts'
import { type Run, RunRefused, type RunState } from './run.ts'
import { RunHost } from './run-host.ts'
import { rosterToCome, workerOf } from './workers.ts'

const ANSWER_TIMEOUT_MS = 10_000
/** Shortest time between two reports on the progress of preparing. */
const PROGRESS_EVERY_MS = 1_000
const WORKER_KEY = 'tabswarm-worker'

/** An immutable snapshot of what this page knows about the runs of its room. */
export interface CoordinatorState extends Omit<RoomPlan, 'run'> {
  /** The run under way, or the last one; null without one. */
  run: RunState | null
  /** The workers that train now; null without a run. */
  roster: Roster | null
  /** True if this page trains in the run; otherwise it only watches. */
  participates: boolean
  /** The workers pause, or will pause, before this gradient step; null for no pause. */
  until: number | null
  /** What each tab in the room reports about itself. */
  tabs: ReadonlyMap<PeerId, About>
}

export class RunCoordinator implements Run {
  private readonly worker: OwnWorker
  private readonly metrics: MetricsRelay
  private readonly history: HistoryRelay
  private readonly historyHandlers = new Set<(events: MetricEvent[]) => void>()
  private readonly host: RunHost
  private readonly relay: CheckpointRelay
  private readonly fields: RoomFields
  private readonly flushListeners = new Set<() => void>()
  private plan: RoomPlan
  private about: About
  /** This page's worker simulates others. */
  private isBusy = false
  private toldProgressAtMs = Number.NEGATIVE_INFINITY
  private progress: About['preparing'] = null
  /** A run that is over and has been removed from this page. */
  private forgotten: string | null = null
  private wasHost = false
  /** True if a connection to a partner was lost, and no new roster has been asked for since. */
  private cut = false
  private asks = new Map<number, { resolve(): void; reject(error: Error): void; timer: ReturnType<typeof setTimeout> }>()
  private asked = 0
  private state: CoordinatorState
  private stateListeners = new Set<(state: CoordinatorState) => void>()
  private readonly unsubscribe: (() => void)[]

  /** @param storage survives a reload of this tab, which then becomes the same worker again */
  constructor(
    private readonly room: Room,
    private readonly post: (order: WorkerOrder) => void,
    private readonly storage?: TabStorage,
    extras: readonly RoomExtra[] = [],
  ) {
    this.fields = new RoomFields(extras)
    this.plan = this.fields.planOf({ phase: 'joining', plan: null })
    this.about = { ...this.fields.aboutOf(null), before: readWorkerBefore(storage?.getItem(WORKER_KEY)) }
    room.keepPlanWith(this.fields.keptPlan)
    this.worker = new OwnWorker(post, room.selfId)
    this.relay = new CheckpointRelay(room, this)
    this.metrics = new MetricsRelay(room)
    this.history = new HistoryRelay(room, (events) => this.historyHandlers.forEach((handler) => handler(events)))
    this.metrics.onEvents((events) => this.history.add(events))
    this.host = new RunHost(room, this.metrics, this.fields)
    this.state = this.snapshot(room.getState())
    this.unsubscribe = [
      room.subscribe(() => this.onRoom()),
      room.onMessage((from, body) => this.onMessage(from, body)),
      room.onLoss((id, reason) => this.host.onLoss(id, reason)),
    ]
    this.onRoom()
  }

  getState = (): CoordinatorState => this.state

  /** Calls the listener after every change. Returns a function that stops this. */
  subscribe = (listener: (state: CoordinatorState) => void): (() => void) => {
    this.stateListeners.add(listener)
    return () => this.stateListeners.delete(listener)
  }

  /** Reports metrics of all workers, including this page's own. Their `rank` is the number of the worker: its rank at the start of the run. */
  onMetrics(handler: (events: MetricEvent[]) => void): () => void {
    return this.metrics.onEvents(handler)
  }

  /**
   * Reports what was measured before this page joined the run under way, with some steps left out. Called once for such a run, some seconds later.
   */
  onHistory(handler: (events: MetricEvent[]) => void): () => void {
    this.historyHandlers.add(handler)
    return () => this.historyHandlers.delete(handler)
  }

  /** Calls the listener with every `flush`, for deadlines that must hold in a hidden page. */
  onFlush(listener: () => void): void {
    this.flushListeners.add(listener)
  }

  // --- what a user wants; each of these rejects with RunRefused if the host refuses ---

  /** Starts a run. `workers` in the configuration is replaced by the number of tabs in the room. Only the host can continue from saved workers. */
  start = (config: RunConfigInput, saved?: SimulatedWorkerState[]): Promise<void> =>
    saved ? this.relay.open(config, saved) : this.ask({ type: 'start', config })
  pause = (): Promise<void> => this.ask({ type: 'pause' })
  resume = (): Promise<void> => this.ask({ type: 'resume' })
  stepRound = (): Promise<void> => this.ask({ type: 'stepRound' })
  stop = (): Promise<void> => this.ask({ type: 'stop' })
  save: Run['save'] = (write) => this.relay.save(write)

  /**
   * On the host: starts a run whose workers continue from saved states. Each waits for its state, which must be sent to its tab.
   * @throws RunRefused
   */
  restore(config: RunConfigInput, workers: number): void {
    if (!this.room.isHost || this.room.getState().standsIn) throw new RunRefused('Only the host can open a checkpoint for the room.')
    const error = this.host.start(config, workers)
    if (error) throw new RunRefused(error)
  }

  /** Whether this page trains the worker with this number. */
  hasWorker(worker: number): boolean {
    return this.worker.run !== null && this.plan.run?.workers[worker]?.id === this.room.selfId
  }

  /** For a program on this device: the state of this page's worker, during a pause or after the run. It goes to no other tab. */
  saveOwn(part?: number): Promise<SimulatedWorkerState | null> {
    const saved = this.relay.nextOwn()
    this.post({ type: 'save', part })
    return saved
  }

  /** Tells how much has arrived from another tab of what this page's worker begins with. The host then knows that the worker is alive. */
  onArriving(from: PeerId, stage: string, fraction: number): void {
    this.progress = { stage, fraction }
    this.host.awaited = fraction < 1 ? from : null
  }

  /** Gives this page's worker the state that it waits for. `isMoved`: nobody else has its vectors. */
  restoreOwn(worker: SimulatedWorkerState, isMoved = false): void {
    this.post({ type: 'restore', worker, isMoved })
  }

  /** On the host, during a pause: orders all workers to report their states, which their tabs then send. The order ends with the pause. */
  setSaving(saving: boolean): void {
    this.host.setSaving(saving)
  }

  /** Removes a run that is over, from this page only. */
  reset(): void {
    const { run } = this.plan
    if (run && !isActive(run)) this.forgotten = run.run
    this.changed()
  }

  /**
   * Decides for all tabs who trains in the next run, whether latecomers do, which lesson everybody sees, or a field of an extra.
   * @throws RoomError on a page that is not the host
   */
  decide(changes: Partial<Omit<RoomPlan, 'run'>>): void {
    if (this.room.getState().standsIn) throw new RunRefused('Only the host can decide this for all tabs.')
    this.host.change(changes)
  }

  // --- the page's duties ---

  /**
   * Marks this page as busy: its worker has other work, gets no orders, and is left out of runs that start meanwhile. In a room that another tab has
   * locked, the page's own work gives way to these runs instead, so that nobody changes who takes part.
   * @throws RunRefused while the worker takes part in a run
   */
  setBusy(busy: boolean): void {
    const { run } = this.plan
    const needed = run !== null && isActive(run) && (this.room.isHost || rosterToCome(run).members.includes(this.room.selfId))
    if (busy && needed) throw new RunRefused('This tab takes part in a run of the room. Stop that first.')
    if (busy) this.worker.stop()
    this.isBusy = busy
    this.tellBusy()
  }

  private tellBusy(): void {
    const { locked, standsIn } = this.room.getState()
    const busy = this.isBusy && (!locked || (this.room.isHost && !standsIn))
    if (busy !== this.about.busy) this.say({ busy })
  }

  /** Tells all tabs something about this one, such as which browser it is in. */
  say(about: Partial<About>): void {
    this.about = { ...this.about, ...about }
    this.room.say({ about: this.about })
  }

  /** Returns whether this tab may send data to this page's worker. */
  isWorker(id: PeerId): boolean {
    return this.plan.run?.workers.some((worker) => worker.id === id) ?? false
  }

  onWorker(news: WorkerNews): void {
    if (news.type === 'hello') return this.say({ backend: news.backend })
    // The host waits for the workers and reports if one does not arrive.
    if (news.type === 'saved')
      return void this.relay.takeOwn((news.run === this.state.run?.id && news.workers?.[0]) || null).catch(() => {})
    if (news.run !== this.worker.run) return
    if (news.type === 'progress') {
      this.progress = { stage: news.stage, fraction: news.fraction }
      return
    }
    if (news.type === 'ready') this.say({ backend: news.backend, preparing: null })
    if (news.type === 'metrics') this.metrics.take(news.events)
    // Measurements must arrive before the decisions that follow from them.
    if (news.type !== 'metrics' || news.events.some(({ type }) => type === 'finished')) this.metrics.send()
    this.report(() => this.worker.take(news, this.linked))
  }

  /** Called when this page's worker has died. Its replacement knows of no run. */
  onWorkerReplaced(): void {
    this.report(() => this.worker.onReplaced())
  }

  /** Sends collected metrics and checks deadlines. Must be called up to 4 times per second, from a worker's timer or messages. */
  flush(): void {
    const nowMs = performance.now()
    if (this.progress && nowMs - this.toldProgressAtMs >= PROGRESS_EVERY_MS) {
      this.toldProgressAtMs = nowMs
      if (this.worker.run && !this.worker.report?.facts) this.say({ preparing: this.progress })
      this.progress = null
    }
    this.metrics.send()
    if (this.room.isHost) this.metrics.greet()
    this.history.flush()
    for (const listener of this.flushListeners) listener()
    this.checkWorker()
    this.host.consider()
  }

  close(): void {
    for (const unsubscribe of this.unsubscribe) unsubscribe()
    for (const { timer } of this.asks.values()) clearTimeout(timer)
  }

  /** Makes a change and tells the host if it affects the report on this page's worker. */
  private report(change: () => void): void {
    const before = this.worker.report
    change()
    if (this.worker.report !== before) this.room.say({ report: this.worker.report })
    this.host.consider()
  }

  // --- asking and answering ---

  /** Asks the host for something of the core or of an extra. @throws RunRefused */
  async ask(ask: RunAsk | { type: string; [field: string]: unknown }): Promise<void> {
    const { hostId } = this.room.getState()
    if (hostId === null) throw new RunRefused('This tab is not in the room yet. Wait a moment, then try again.')
    if (this.room.isHost) {
      const error = this.host.answer(hostId, ask)
      if (error) throw new RunRefused(error)
      return
    }
    const id = this.asked++
    await new Promise<void>((resolve, reject) => {
      const timer = setTimeout(() => this.answered(id, `${this.nameOf(hostId)} does not answer. Try again.`), ANSWER_TIMEOUT_MS)
      this.asks.set(id, { resolve, reject, timer })
      this.room.send(hostId, { type: 'ask', id, ask } satisfies RunMessage)
    })
  }

  private answered(id: number, error: string | null): void {
    const ask = this.asks.get(id)
    this.asks.delete(id)
    clearTimeout(ask?.timer)
    if (error === null) ask?.resolve()
    else ask?.reject(new RunRefused(error))
  }

  private onMessage(from: PeerId, body: unknown): void {
    const message = readMessage(body)
    if (message === 'new') return
    if (!message || (message.type === 'ask' && !this.host.read(message.ask)))
      return this.room.accuse(from, 'it sent a message about runs that makes no sense')
    switch (message.type) {
      case 'ask':
        if (this.room.isHost)
          this.room.send(from, { type: 'answer', id: message.id, error: this.host.answer(from, message.ask) } satisfies RunMessage)
        break
      case 'answer':
        this.answered(message.id, message.error)
        break
      case 'metrics':
        this.metrics.receive(from, message.run, message.events)
        break
      case 'askHistory':
        this.history.answer(from, message.run)
        break
      case 'history':
        if (!this.history.receive(from, message)) this.room.accuse(from, 'it sent metrics that cannot be')
        break
      default:
        message satisfies never
    }
  }

  // --- the plan ---

  private onRoom(): void {
    const state = this.room.getState()
    const before = this.plan
    this.plan = this.fields.planOf(state)
    const { run } = this.plan
    if (run && this.room.isHost && !this.wasHost) this.metrics.onMoved()
    this.wasHost = this.room.isHost
    this.tellBusy()
    if (run !== before.run) this.follow(run, before.run)
    if (state.phase !== 'joined') this.worker.stop()
    this.checkWorker()
    this.changed()
    this.host.consider()
  }

  private follow(run: RunStatus | null, before: RunStatus | null): void {
    if (run?.run !== before?.run) {
      this.metrics.reset()
      this.history.begin(run?.run, run?.phase === 'running' || run?.phase === 'paused')
    }
    // With a new run or roster, all rounds begin again anyway.
    if (run?.run !== before?.run || run?.roster.number !== before?.roster.number) this.cut = false
    if (run?.roster !== before?.roster || run?.coming !== before?.coming || run?.phase !== before?.phase) this.room.meet(this.partners())
    const worker = run ? workerOf(run, this.room.selfId) : -1
    if (run && worker >= 0 && run.workers !== before?.workers)
      this.storage?.setItem(WORKER_KEY, JSON.stringify({ run: run.run, worker } satisfies About['before']))
    this.report(() => this.worker.follow(run, this.about.busy))
  }

  /** Returns the tabs with which this page's worker exchanges in the run, including those that it will need once all newcomers have joined. */
  private partners(): PeerId[] {
    const { run } = this.plan
    if (!run || !isActive(run)) return []
    const of = (roster: Roster) => partnersOf(run.config, roster, this.room.selfId)
    return [...new Set([...of(run.roster), ...of(rosterToCome(run))])]
  }

  /** True if this page reaches all partners of its worker. If the worker is still joining, these are its future partners. */
  private get linked(): boolean {
    const { run } = this.plan
    if (!run) return false
    const { selfId } = this.room
    const roster = run.roster.members.includes(selfId) ? run.roster : rosterToCome(run)
    return this.room.reaches(partnersOf(run.config, roster, selfId))
  }

  /** Messages are lost with their connection. Once it is back, all workers must begin their round again. */
  private checkWorker(): void {
    const { run } = this.plan
    if (!run || !this.worker.run) return
    const linked = this.linked
    this.report(() => {
      this.worker.checkProgress(linked)
      if (this.worker.report?.facts && !linked && run.roster.members.includes(this.room.selfId)) this.cut = true
      if (!this.cut || !linked) return
      this.cut = false
      this.worker.renewRoster('its connection to another worker was lost, and is back.')
    })
  }

  private nameOf = (id: PeerId | null): string => this.room.getState().tabs.find((member) => member.id === id)?.name ?? 'Another tab'

  // --- the snapshot ---

  private changed(): void {
    this.state = this.snapshot(this.room.getState())
    this.stateListeners.forEach((listener) => listener(this.state))
  }

  private snapshot(room: RoomState): CoordinatorState {
    const { run: status, ...plan } = this.plan
    const tabs = new Map(room.tabs.map(({ id, about }) => [id, this.fields.aboutOf(about)]))
    if (room.phase === 'left' && this.state?.run)
      return { ...this.state, run: { ...this.state.run, phase: 'stopped', message: 'This tab has left the room.' }, tabs }
    if (!status || status.run === this.forgotten) return { run: null, roster: null, participates: false, until: null, tabs, ...plan }
    const { run: id, config, phase, workers, roster, coming, until, message, facts } = status
    return {
      run: {
        id,
        config,
        phase,
        workers: workers.map((worker) => ({
          ...worker,
          lost: !roster.members.includes(worker.id),
          coming: coming.some((other) => other.id === worker.id),
        })),
        shards: facts?.shards ?? null,
        parameters: facts?.parameters ?? null,
        message,
        simulation: null,
      },
      roster,
      participates: roster.members.includes(room.selfId) && this.worker.report?.run === id,
      until,
      tabs,
      ...plan,
    }
  }
}
