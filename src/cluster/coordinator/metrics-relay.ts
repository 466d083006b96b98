/*
 * Brings each worker's metrics to the charts of all tabs. A worker sends its own metrics to the
 * host, the tab that coordinates the room. The host has every step of every worker, and relays them
 * to all tabs. In a large run it relays only a few steps per second, each for all workers, so that
 * a tab's traffic does not grow with the number of workers.
 *
 * `status` is the run as the host publishes it, and `status.run` is the run's id.
 */

import {
  type MetricEvent,
  metricEvent,
  type RunConfig,
  readMetricEvent,
  resolveInputFormat,
  type StepEvent,
  toSharedEvent,
} from '../../engine/index.ts'
import { hasUnknownType, type PeerId, type Room, splitIntoMessageBatches } from '../../p2p/index.ts'
import { type RunMessage, type RunStatus, readRoomPlan } from './plan.ts'
import type { SentBytesByWorker } from './sent-so-far.ts'
import { findWorkerNumber } from './workers.ts'

const EVENTS_PER_MESSAGE = 500
/**
 * Largest number of workers with which every tab receives every step. In larger runs only the host
 * does.
 */
const MAX_WORKERS_WITH_ALL_STEPS = 8
/**
 * In a large run, the time between two relayed steps is this times the number of workers: one
 * second for 40.
 */
const RELAY_INTERVAL_MS_PER_WORKER = 25
/**
 * For this long after a change of host, the former host may still relay the metrics of other
 * workers. The new host ignores them, and does not ban the sender.
 */
const HOST_CHANGE_GRACE_MS = 10_000

export class MetricsRelay {
  private readonly handlers = new Set<(events: MetricEvent[]) => void>()
  /** Events that have not been sent yet. */
  private outbox: MetricEvent[] = []
  /** Number of gradient steps done, by worker. */
  private steps = new Map<number, number>()
  /** On the host: for each step, whether it is relayed. */
  private relayedSteps = new Map<number, boolean>()
  private relayedAtMs = Number.NEGATIVE_INFINITY
  /** On the host: each worker's latest step event, if that was not relayed. */
  private heldBackSteps = new Map<number, StepEvent>()
  /** The last step event of each worker. */
  private readonly latestSteps = new Map<number, StepEvent>()
  /**
   * On the host: the tabs that were present at the last `updateNewcomers`, and those that were new
   * then.
   */
  private presentTabIds = new Set<PeerId>()
  private newcomers: PeerId[] = []
  private becameHostAtMs = Number.NEGATIVE_INFINITY

  constructor(
    private readonly room: Room,
    readonly sentBytes: SentBytesByWorker,
    /** Gets the events that may be passed on to other tabs, now or later. */
    private readonly onSharedEvents: (events: MetricEvent[]) => void,
  ) {}

  onEvents(handler: (events: MetricEvent[]) => void): () => void {
    this.handlers.add(handler)
    return () => this.handlers.delete(handler)
  }

  /** Returns the number of gradient steps that a worker has reported. */
  getReportedStep(worker: number): number {
    return this.steps.get(worker) ?? 0
  }

  /** Called when another run begins. */
  reset(): void {
    this.outbox = []
    this.steps.clear()
    this.relayedSteps.clear()
    this.relayedAtMs = Number.NEGATIVE_INFINITY
    this.heldBackSteps.clear()
    this.latestSteps.clear()
  }

  /**
   * Called on the host at intervals: tells newcomers how far each worker is. This is needed only
   * during a pause, because otherwise the next step tells them.
   */
  updateNewcomers(): void {
    const { tabs, selfId } = this.room.getState()
    const { run: status } = readRoomPlan(this.room.getState())
    // The newcomers joined before the previous call, so they know the run by now.
    if (status?.phase === 'paused')
      for (const id of this.newcomers)
        if (id !== selfId)
          for (const message of splitIntoMessages(status.run, [...this.latestSteps.values()]))
            this.room.send(id, message)
    this.newcomers = tabs.flatMap(({ id }) => (this.presentTabIds.has(id) ? [] : [id]))
    this.presentTabIds = new Set(tabs.map(({ id }) => id))
  }

  /** Called when this page has become host during a run. */
  onBecameHost(): void {
    this.becameHostAtMs = performance.now()
  }

  /**
   * Takes events of this page's own worker.
   * @param config the settings with which the worker trains, whatever the host has published since
   */
  addOwnEvents(runId: string, events: MetricEvent[], config: RunConfig): void {
    const sharedEvents = events.flatMap((event) => toSharedEvent(config, event) ?? [])
    this.recordSteps(runId, sharedEvents)
    this.sentBytes.store()
    this.onSharedEvents(sharedEvents.filter((event) => !this.isTakenFromHost(event)))
    this.notifyHandlers(events.filter((event) => !this.isTakenFromHost(event)))
    this.queueForSending(sharedEvents)
  }

  /** Takes events from another tab. */
  receive(from: PeerId, runId: string, events: readonly unknown[]): void {
    const { run: status } = readRoomPlan(this.room.getState())
    if (status?.run !== runId) return
    const ownRank = findWorkerNumber(status, this.room.selfId)
    const senderRank = findWorkerNumber(status, from)
    const parsedEvents = readEvents(status, events)
    // A tab may report only its own worker; the host passes on the reports of all.
    const isAllowedFromSender = (event: MetricEvent) =>
      !this.room.isHost || event.rank === senderRank
    const hasHostJustChanged = performance.now() - this.becameHostAtMs < HOST_CHANGE_GRACE_MS
    if (!parsedEvents || !(hasHostJustChanged || parsedEvents.every(isAllowedFromSender)))
      return this.room.banPeer(from, 'it sent metrics that cannot be')
    const acceptedEvents = parsedEvents.filter(isAllowedFromSender)
    this.recordSteps(runId, acceptedEvents)
    const newEvents = acceptedEvents.filter(
      (event) => event.rank !== ownRank || this.isTakenFromHost(event),
    )
    this.onSharedEvents(newEvents)
    this.notifyHandlers(newEvents)
    if (this.room.isHost) this.queueForSending(acceptedEvents)
  }

  /** Sends the collected events. */
  send(): void {
    this.sentBytes.store()
    const state = this.room.getState()
    const { run: status } = readRoomPlan(state)
    // After a change of host, the events wait until the channel to the new host is open.
    if (!status || !state.hostId || !this.room.isConnectedTo([state.hostId])) return
    const ownRank = findWorkerNumber(status, state.selfId)
    const events = this.outbox.splice(0).filter(({ rank }) => this.room.isHost || rank === ownRank)
    for (const message of splitIntoMessages(status.run, events)) {
      if (this.room.isHost) this.room.broadcast(message)
      else this.room.send(state.hostId, message)
    }
  }

  /**
   * Sends the collected events and the last step of each worker, so that all tabs know what came
   * before the host's next decision.
   */
  sendAll(): void {
    this.outbox.push(...this.heldBackSteps.values())
    this.heldBackSteps.clear()
    this.send()
  }

  private recordSteps(runId: string, events: MetricEvent[]): void {
    this.sentBytes.update(runId, events)
    for (const event of events) if (event.type === 'step') this.latestSteps.set(event.rank, event)
    for (const event of events)
      this.steps.set(event.rank, Math.max(this.getReportedStep(event.rank), readStep(event)))
  }

  private notifyHandlers(events: MetricEvent[]): void {
    if (events.length > 0) this.handlers.forEach((handler) => handler(events))
  }

  /**
   * If a tab receives only some steps of the others, it also takes its own worker's steps from the
   * host. Otherwise a mean would be over one worker at some steps and over all at others.
   */
  private isTakenFromHost({ type }: MetricEvent): boolean {
    return type === 'step' && !this.room.isHost && this.workerCount > MAX_WORKERS_WITH_ALL_STEPS
  }

  private get workerCount(): number {
    return readRoomPlan(this.room.getState()).run?.workers.length ?? 0
  }

  private queueForSending(events: MetricEvent[]): void {
    for (const event of events) {
      if (event.type === 'step' && this.room.isHost && !this.isRelayedStep(event.step)) {
        this.heldBackSteps.set(event.rank, event)
        continue
      }
      const heldBackStep = this.heldBackSteps.get(event.rank)
      if (heldBackStep && event.type === 'finished') this.outbox.push(heldBackStep)
      if (event.type === 'finished' || event.type === 'step') this.heldBackSteps.delete(event.rank)
      this.outbox.push(event)
    }
  }

  /**
   * Whether the host relays a step. That is decided when the first worker reports the step, and
   * then holds for all workers.
   */
  private isRelayedStep(step: number): boolean {
    const workerCount = this.workerCount
    if (workerCount <= MAX_WORKERS_WITH_ALL_STEPS) return true
    let isRelayed = this.relayedSteps.get(step)
    if (isRelayed === undefined) {
      const nowMs = performance.now()
      isRelayed = nowMs - this.relayedAtMs >= workerCount * RELAY_INTERVAL_MS_PER_WORKER
      if (isRelayed) this.relayedAtMs = nowMs
      this.relayedSteps.set(step, isRelayed)
    }
    return isRelayed
  }
}

/**
 * Returns the events that another tab has sent, without kinds that only newer versions know. Null
 * if one of them is invalid for this run.
 */
export function readEvents(
  { workers, config }: RunStatus,
  uncheckedEvents: readonly unknown[],
): MetricEvent[] | null {
  const eventsOfKnownType = uncheckedEvents.filter((event) => !hasUnknownType(metricEvent, event))
  const events = eventsOfKnownType.map(readMetricEvent).filter((event) => event !== null)
  if (
    events.length < eventsOfKnownType.length ||
    events.some((event) => event.rank >= workers.length || readStep(event) > config.steps)
  )
    return null
  // Entries for classes that the run does not have are cut off, so that no tab can make the
  // others store and relay them.
  const classCount = resolveInputFormat(config).classNames.length
  return events.map((event) =>
    event.type === 'evaluation'
      ? {
          ...event,
          classAccuracy: event.classAccuracy.slice(0, classCount),
          classSupport: event.classSupport?.slice(0, classCount) ?? null,
          averagedClassAccuracy: event.averagedClassAccuracy?.slice(0, classCount) ?? null,
        }
      : event,
  )
}

/**
 * Splits events into messages of limited count and size. The size matters because an evaluation
 * grows with the number of classes.
 */
const splitIntoMessages = (runId: string, events: MetricEvent[]): RunMessage[] =>
  splitIntoMessageBatches(events, { maxItems: EVENTS_PER_MESSAGE }).map((part) => ({
    type: 'metrics',
    run: runId,
    events: part,
  }))

/** Returns the number of gradient steps that the worker had done at this event. */
const readStep = (event: MetricEvent): number =>
  event.type === 'finished' ? event.steps : event.step
