/*
 * A tab's part in the runs of its *room*, the group of tabs that can train together. One tab is the
 * *host*, and information goes in a circle:
 *
 * 1. Any tab asks the host to start, pause or stop a run (`askHost`).
 * 2. The host writes its decision into the *plan*, which all tabs get (run-host.ts).
 * 3. Every tab makes its own worker follow the plan, by sending *orders* (commands) to its training
 * thread (own-worker.ts).
 * 4. Every tab sends a *report* on its worker to the host, which decides again.
 *
 * Each tab also publishes an `About` of itself, such as its backend. plan.ts has all these schemas.
 * Models and gradients do not pass through here: workers send them directly to each other.
 *
 * `plan.run` is the *status* of the run. Its keys are sent between tabs: `status.run` is the run's
 * id, and `status.roster` lists the workers that train now.
 */

import type { MetricEvent, RunConfig, RunConfigInput } from '../../engine/index.ts'
import { logIgnored, toSharedEvent } from '../../engine/index.ts'
import type { PeerId, Room, TabStorage } from '../../p2p/index.ts'
import type { FindOwnState } from '../checkpoint/common-checkpoints.ts'
import type { SimulatedWorkerState } from '../simulation/types.ts'
import type { WorkerEvent } from '../tab/protocol.ts'
import { getDeviceSecret } from '../terms/devices.ts'
import { OwnTerms, type RoomAndDevice } from '../terms/own-terms.ts'
import { RunGuard } from '../terms/run-guard.ts'
import { CheckpointRelay } from './checkpoint-relay.ts'
import { type CoordinatorState, toRunState } from './coordinator-state.ts'
import { HistoryRelay } from './history-relay.ts'
import { MetricsRelay } from './metrics-relay.ts'
import { OwnWorker } from './own-worker.ts'
import { PendingRequests } from './pending-requests.ts'
import {
  type About,
  findActiveRun,
  isActive,
  type RoomPlan,
  type RunMessage,
  type RunRequest,
  readMessage,
} from './plan.ts'
import { type RoomExtraFields, RoomFields } from './room-extras.ts'
import { type Run, RunRefused } from './run.ts'
import { RunHost } from './run-host.ts'
import { SentBytesByWorker } from './sent-so-far.ts'
import type { ThreadEvent, WorkerOrder } from './worker-machine.ts'
import { predictRoster } from './workers.ts'

/** The shortest time between two announcements of the progress in preparing. */
const PROGRESS_INTERVAL_MS = 1_000
const INVALID_MESSAGE = 'it sent a message about runs that makes no sense'

export class RunCoordinator implements Run {
  /** The terms on which this tab's own data trains. */
  readonly terms: OwnTerms
  private readonly guard: RunGuard
  private readonly fields: RoomFields
  private readonly host: RunHost
  private readonly worker: OwnWorker
  private readonly requests: PendingRequests
  private readonly metrics: MetricsRelay
  private readonly history: HistoryRelay
  private readonly checkpoints: CheckpointRelay

  private plan: RoomPlan
  private about: About
  private state: CoordinatorState
  private wasHost = false
  private isSimulating = false
  private unpublishedProgress: About['preparing'] = null
  private progressPublishedAtMs = Number.NEGATIVE_INFINITY
  /** A run that is over, and that the user has cleared from this tab. */
  private forgottenRunId: string | null = null

  private readonly stateListeners = new Set<(state: CoordinatorState) => void>()
  private readonly historyListeners = new Set<(events: MetricEvent[]) => void>()
  private readonly tickListeners = new Set<() => void>()
  private readonly roomSubscriptions: (() => void)[]

  /**
   * @param postOrder sends an order to this tab's training thread
   * @param storage survives a reload of this tab, which then becomes the same worker again
   * @param extras optional features, which add fields and requests of their own
   */
  constructor(
    private readonly room: Room,
    private readonly postOrder: (order: WorkerOrder) => void,
    storage?: TabStorage,
    extras: readonly RoomExtraFields[] = [],
    roomAndDevice: RoomAndDevice = { roomId: '', deviceSecret: getDeviceSecret() },
  ) {
    this.fields = new RoomFields(extras)
    const sentBytes = new SentBytesByWorker(storage)
    this.terms = new OwnTerms(room, roomAndDevice, storage)
    this.guard = new RunGuard(room, this.terms, storage)
    this.worker = new OwnWorker(room, postOrder, sentBytes, this.guard, storage)
    this.plan = this.fields.readPlan({ phase: 'joining', plan: null })
    const workerBeforeReload = this.worker.readFormerIdentity()
    this.about = { ...this.fields.initialAbout, before: workerBeforeReload }
    // While the owner of a locked room is away, another tab stands in as host, with fewer rights.
    room.setInterimPlanFilter(this.fields.restrictStandInPlan)
    room.setActiveRunFinder(findActiveRun)
    this.requests = new PendingRequests(room)
    this.metrics = new MetricsRelay(room, sentBytes, (events) => this.history.add(events))
    this.history = new HistoryRelay(room, (events) => {
      const status = this.plan.run
      if (status) sentBytes.update(status.run, events)
      for (const listener of this.historyListeners) listener(events)
    })
    this.host = new RunHost(room, this.metrics, this.fields)
    this.checkpoints = new CheckpointRelay(room, this)
    this.state = this.buildState()
    this.roomSubscriptions = [
      room.subscribe(() => this.onRoomChange()),
      room.onMessage((from, body) => this.onMessage(from, body)),
      room.onLoss((id, reason) => this.host.observer.lossReasons.set(id, reason)),
    ]
    this.terms.subscribe(() => this.updateAbout(this.terms.getState()))
    this.updateAbout(this.terms.getState())
    this.onRoomChange()
  }

  close(): void {
    for (const unsubscribe of this.roomSubscriptions) unsubscribe()
    this.requests.close()
  }

  // --- watching the run ---

  getState = (): CoordinatorState => this.state

  /** Calls the listener after every change. Returns a function that stops this. */
  subscribe = (listener: (state: CoordinatorState) => void): (() => void) => {
    this.stateListeners.add(listener)
    return () => this.stateListeners.delete(listener)
  }

  /**
   * Reports the metrics of all workers. Their `rank` is the worker's rank at the start of the run.
   */
  onMetrics(listener: (events: MetricEvent[]) => void): () => void {
    return this.metrics.onEvents(listener)
  }

  /** Reports once what was measured before this tab joined a run under way. */
  onHistory(listener: (events: MetricEvent[]) => void): () => void {
    this.historyListeners.add(listener)
    return () => this.historyListeners.delete(listener)
  }

  /** Calls the listener with every `tick`. Unlike a timer, that keeps its pace in a hidden tab. */
  onTick(listener: () => void): void {
    this.tickListeners.add(listener)
  }

  /** Whether this tab trains the worker with this number. */
  hasWorker(worker: number): boolean {
    return this.worker.runId !== null && this.plan.run?.workers[worker]?.id === this.room.selfId
  }

  /** Whether a tab has a worker in the run, and so may send training vectors to this one. */
  isWorker(id: PeerId): boolean {
    return this.plan.run?.workers.some((worker) => worker.id === id) ?? false
  }

  /** The number of the run's workers in this browser or process, including this tab's. */
  countLocalWorkers(): number {
    const workerIds = new Set(this.plan.run?.workers.map(({ id }) => id))
    const otherTabs = this.room
      .getState()
      .tabs.filter(({ id }) => id !== this.room.selfId && workerIds.has(id))
    const getBrowserOrComputerId = ({ browser, computer }: About) => browser ?? computer
    const ownMachineId = getBrowserOrComputerId(this.about)
    const localTabs = otherTabs.filter(
      ({ about }) =>
        ownMachineId && getBrowserOrComputerId(this.fields.readAbout(about)) === ownMachineId,
    )
    return 1 + localTabs.length
  }

  // --- controlling the run; a refusal is a `RunRefused` ---

  /**
   * Starts a run with one worker for each free tab. Only the host can continue saved workers.
   * @param earlierEvents what was measured until they were saved; all tabs get it as history
   */
  start = (
    config: RunConfigInput,
    savedStates?: SimulatedWorkerState[],
    earlierEvents?: MetricEvent[],
  ): Promise<void> =>
    savedStates
      ? this.checkpoints.startFromStates(config, savedStates, earlierEvents)
      : this.askHost({ type: 'start', config })
  pause = (): Promise<void> => this.askHost({ type: 'pause' })
  resume = (): Promise<void> => this.askHost({ type: 'resume' })
  stepRound = (): Promise<void> => this.askHost({ type: 'stepRound' })
  stop = (): Promise<void> => this.askHost({ type: 'stop' })

  async askHost(request: RunRequest | { type: string; [field: string]: unknown }): Promise<void> {
    const { hostId } = this.room.getState()
    if (hostId === null)
      throw new RunRefused('This tab is not in the room yet. Wait a moment, then try again.')
    const refusal = this.room.isHost
      ? this.host.handleRequest(hostId, this.fields.parseRequest(request))
      : await this.requests.send(hostId, request)
    if (refusal !== null) throw new RunRefused(refusal)
  }

  /**
   * On the host: changes a part of the plan other than the run, such as who trains in the next run.
   */
  changePlan(changes: Partial<Omit<RoomPlan, 'run'>>): void {
    if (this.room.getState().isInterimHost)
      throw new RunRefused('Only the host can decide this for all tabs.')
    this.host.changePlan(changes)
  }

  /** Clears a run that is over, from this tab only. */
  forgetEndedRun(): void {
    const { run: status } = this.plan
    if (status && !isActive(status)) this.forgottenRunId = status.run
    this.publishState()
  }

  /** A tab that only stands in for the absent owner of a locked room does not have these rights. */
  private get hasHostRights(): boolean {
    return this.room.isHost && !this.room.getState().isInterimHost
  }

  // --- checkpoints ---

  save: Run['save'] = (write) => this.checkpoints.save(write)

  /**
   * On the host, during a pause: orders all tabs to send their workers' states, or ends that order.
   */
  setSaving(options: { isSaving: boolean }): void {
    this.host.setSaving(options)
  }

  /** On the host: starts a run whose workers each wait for `restoreOwn` in their tab. */
  startFromCheckpoint(
    config: RunConfigInput,
    workerCount: number,
    earlierEvents: MetricEvent[] = [],
  ): void {
    if (!this.hasHostRights)
      throw new RunRefused('Only the host can open a checkpoint for the room.')
    const joinedCount = Math.max(0, workerCount - (config.workers ?? workerCount))
    const refusal = this.host.startRun(
      config,
      { type: 'checkpoint', workerCount, joinedCount },
      this.room.selfId,
    )
    if (refusal) throw new RunRefused(refusal)
    this.history.addEarlier(earlierEvents)
  }

  /** Says where this tab's worker finds its state when a stored run goes on. */
  offerStoredStates(findState: FindOwnState): void {
    this.worker.findState = findState
  }

  /** Adds what this device has stored of the room's run, for this tab and for those that ask. */
  addEarlierEvents(events: MetricEvent[], config: RunConfig): void {
    this.history.addEarlier(events, (event) => toSharedEvent(config, event) ?? [])
  }

  /**
   * Returns the state of this tab's worker, during a pause or after the run.
   * @param part only one part of the state, which needs less memory (engine/trainer/saving.ts)
   */
  saveOwn(part?: number): Promise<SimulatedWorkerState | null> {
    const pendingState = this.checkpoints.waitForOwnState()
    this.postOrder({ type: 'save', part })
    return pendingState
  }

  /** Whether the host may have the state of this tab's worker. */
  maySendState(): boolean {
    return this.guard.maySendState
  }

  /** Whether the terms of this worker's data let these tabs have the model of its finished run. */
  maySendModel(runId: string, recipients: readonly PeerId[]): boolean {
    return this.guard.reviewModel(runId, recipients) === null
  }

  /**
   * Gives this tab's worker its saved state. With `isMoved`, the buffers are transferred, not
   * copied.
   */
  restoreOwn(workerState: SimulatedWorkerState, { isMoved = false } = {}): void {
    this.guard.recordRestore(null)
    this.postOrder({ type: 'restore', worker: workerState, isMoved })
  }

  /** Gives this tab's worker a state that another tab has sent, if the terms of its data allow it. */
  restoreFrom(sender: PeerId, workerState: SimulatedWorkerState): void {
    const concernsData = workerState.batches !== null || workerState.examples !== undefined
    if (concernsData && this.terms.devices.includeOthers([sender]))
      this.guard.update({ hasForeignState: true })
    this.worker.check()
    if (this.worker.runId !== null) this.restoreOwn(workerState)
  }

  /**
   * Called while a checkpoint or initial weights arrive, so that the host does not give up on this
   * tab.
   */
  onTransferProgress(from: PeerId, stage: string, fraction: number): void {
    this.unpublishedProgress = { stage, fraction }
    this.host.observer.weightsSender = fraction < 1 ? from : null
  }

  // --- what this tab publishes about itself ---

  /** The room passes what a tab says about itself to the host, and from there to all tabs. */
  updateAbout(changes: Partial<About>): void {
    this.about = { ...this.about, ...changes }
    this.room.updateOwnTab({ about: this.about })
  }

  /** Reserves the training thread for a simulation, or frees it. New runs leave out a busy tab. */
  setBusy(isSimulating: boolean): void {
    if (isSimulating) {
      if (this.isNeededInRun())
        throw new RunRefused('This tab takes part in a run of the room. Stop that first.')
      this.worker.dispatch({ type: 'leave' })
    }
    this.isSimulating = isSimulating
    this.publishBusy()
  }

  private isNeededInRun(): boolean {
    const { run: status } = this.plan
    if (!status || !isActive(status)) return false
    return this.room.isHost || predictRoster(status).members.includes(this.room.selfId)
  }

  /**
   * Tells the room whether this tab is too busy to join a run. In a room that another tab has
   * locked, it never is, because the host's runs end this tab's simulation.
   */
  private publishBusy(): void {
    const mayOptOut = !this.room.getState().locked || this.hasHostRights
    const busy = this.isSimulating && mayOptOut
    if (busy !== this.about.busy) this.updateAbout({ busy })
  }

  private publishProgressIfDue(): void {
    const nowMs = performance.now()
    if (!this.unpublishedProgress || nowMs - this.progressPublishedAtMs < PROGRESS_INTERVAL_MS)
      return
    this.progressPublishedAtMs = nowMs
    if (this.worker.isPreparing) this.updateAbout({ preparing: this.unpublishedProgress })
    this.unpublishedProgress = null
  }

  // --- events of the training thread ---

  onWorkerEvent(
    event: ThreadEvent | Extract<WorkerEvent, { type: 'hello' | 'progress' | 'saved' }>,
  ): void {
    switch (event.type) {
      case 'hello':
        this.updateAbout({ backend: event.backend })
        break
      case 'saved': {
        const states = event.run === this.state.run?.id ? event.workers : null
        // If the state cannot be sent, the host reports that it is missing.
        this.checkpoints
          .onOwnState(states?.[0] ?? null)
          .catch(logIgnored('storage', 'sending a worker’s state'))
        break
      }
      case 'progress':
        if (event.run === this.worker.runId)
          this.unpublishedProgress = { stage: event.stage, fraction: event.fraction }
        break
      default:
        if (event.run === this.worker.runId) this.reportToHost(event)
    }
  }

  private reportToHost(event: ThreadEvent): void {
    if (event.type === 'ready') this.updateAbout({ backend: event.backend, preparing: null })
    if (event.type === 'metrics' && this.worker.config)
      this.metrics.addOwnEvents(event.run, event.events, this.worker.config)
    // Metrics are usually sent with the next `tick`. But the host must get them before any report
    // that follows them, so they are sent now if the report is about to change.
    const changesReport =
      event.type !== 'metrics' || event.events.some(({ type }) => type === 'finished')
    if (changesReport) this.metrics.send()
    this.worker.dispatch(event)
    if (event.type === 'ready') this.worker.check()
    this.host.check()
  }

  /** Called when the training thread has crashed, and a new one has taken its place. */
  onWorkerReplaced(): void {
    this.worker.dispatch({ type: 'threadReplaced' })
    this.host.check()
  }

  /** Sends collected metrics and checks deadlines. The tab calls it one to four times a second. */
  tick(): void {
    this.terms.endLapsedAgreements()
    this.publishProgressIfDue()
    this.metrics.send()
    if (this.room.isHost) this.metrics.updateNewcomers()
    this.history.tick()
    this.checkpoints.tick()
    for (const listener of this.tickListeners) listener()
    this.worker.check()
    this.host.check()
  }

  // --- events of the room ---

  /**
   * A new kind of message between a tab and the host needs a case here, and a schema in plan.ts.
   */
  private onMessage(from: PeerId, body: unknown): void {
    const message = readMessage(body)
    const isOfNewerRelease = message === 'new'
    if (isOfNewerRelease) return
    if (message === null) return this.room.banPeer(from, INVALID_MESSAGE)
    switch (message.type) {
      case 'ask':
        return this.answerRequest(from, message.id, message.ask)
      case 'answer':
        return this.requests.onAnswer(message.id, message.error)
      case 'metrics':
        return this.metrics.receive(from, message.run, message.events)
      default:
        message satisfies never
    }
  }

  private answerRequest(from: PeerId, id: number, request: unknown): void {
    const parsed = this.fields.parseRequest(request)
    if (parsed.kind === 'invalid') return this.room.banPeer(from, INVALID_MESSAGE)
    if (!this.room.isHost) return
    const error = this.host.handleRequest(from, parsed)
    this.room.send(from, { type: 'answer', id, error } satisfies RunMessage)
  }

  /**
   * Called when tabs or links have come or gone, and when the plan, an `About` or a report has
   * changed.
   */
  private onRoomChange(): void {
    this.terms.endLapsedAgreements()
    this.publishBusy()
    const previousStatus = this.plan.run
    this.plan = this.fields.readPlan(this.room.getState())
    const status = this.plan.run

    const hasBecomeHost = this.room.isHost && !this.wasHost
    this.wasHost = this.room.isHost
    if (status && hasBecomeHost) this.metrics.onBecameHost()

    const isAnotherRun =
      status?.run !== previousStatus?.run ||
      status?.continued?.roster !== previousStatus?.continued?.roster
    if (isAnotherRun) {
      // In a run that is `restored` from a checkpoint, only the host has the earlier metrics.
      const hasMissedStart = status?.phase === 'running' || status?.phase === 'paused'
      const isContinuedByOtherTab =
        Boolean(status?.restored || status?.continued) && !this.room.isHost
      if (status?.continued) this.forgottenRunId = null
      this.metrics.reset()
      this.history.begin(status?.run, { needsHistory: hasMissedStart || isContinuedByOtherTab })
    }
    // A tab that has lost the room has an empty plan, so this also stops its worker.
    if (status !== previousStatus) this.worker.followPlan(status, { isBusy: this.about.busy })
    if (status && isAnotherRun) this.terms.forgetDeclinedExcept(status.run)
    this.worker.check()
    this.host.check()
    this.publishState()
    this.checkpoints.update()
  }

  private publishState(): void {
    const { run } = this.state
    const newState = this.buildState()
    const hasLeftRoom = this.room.getState().phase === 'left'
    // The run stays on screen, although it is no longer in this tab's plan.
    this.state =
      hasLeftRoom && run
        ? {
            ...this.state,
            run: { ...run, phase: 'stopped', message: 'This tab has left the room.' },
            tabs: newState.tabs,
          }
        : newState
    for (const listener of this.stateListeners) listener(this.state)
  }

  private buildState(): CoordinatorState {
    const { run: status, ...restOfPlan } = this.plan
    const tabs = new Map(
      this.room.getState().tabs.map(({ id, about }) => [id, this.fields.readAbout(about)]),
    )
    if (!status || status.run === this.forgottenRunId)
      return {
        ...restOfPlan,
        tabs,
        run: null,
        roster: null,
        participates: false,
        pauseAtStep: null,
      }
    const { roster, until: pauseAtStep } = status
    const participates =
      roster.members.includes(this.room.selfId) && this.worker.lastRunId === status.run
    return { ...restOfPlan, tabs, run: toRunState(status), roster, participates, pauseAtStep }
  }
}
