/*
 * Runs the host's state machine (host-machine.ts), and writes its decisions into the room's plan,
 * which is the state that the host publishes to all tabs. Every tab has this object, because every
 * tab may become the host. An *about* is what a tab publishes about itself, and *extras* are
 * optional features with requests of their own.
 */

import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import type { PeerId, Room } from '../../p2p/index.ts'
import { RoomObserver } from './host/observer.ts'
import type { RunOrigin } from './host/starting.ts'
import { advanceHost, type HostEvent, type HostState, readHostState } from './host-machine.ts'
import type { MetricsRelay } from './metrics-relay.ts'
import { type RoomPlan, type RunRequest, type RunStatus, readReport, readRoomPlan } from './plan.ts'
import type { ParsedRequest, RoomFields } from './room-extras.ts'
import { findTabName } from './workers.ts'

/** The sentence that says why a request was refused; null if it was carried out. */
type Refusal = string | null

export class RunHost {
  readonly observer: RoomObserver
  /** Publishing calls this tab's own listeners at once, which must not begin another decision. */
  private isPublishing = false

  constructor(
    private readonly room: Room,
    private readonly metrics: MetricsRelay,
    private readonly fields: RoomFields,
  ) {
    this.observer = new RoomObserver(room, metrics, fields)
  }

  /** Carries out what a tab asks for. That may be the host's own tab. */
  handleRequest(requesterId: PeerId, parsedRequest: ParsedRequest): Refusal {
    switch (parsedRequest.kind) {
      case 'invalid':
        return 'The host does not understand this request.'
      case 'unknown':
        return 'The host has an older version of the lab, which cannot do this. Its page has to be reloaded.'
      case 'run':
        return (
          this.checkLock(requesterId, 'start, pause or stop runs') ??
          this.handleRunRequest(requesterId, parsedRequest.request)
        )
      case 'extra':
        return (
          this.checkLock(requesterId, parsedRequest.handler.actionName) ??
          this.handleExtraRequest(parsedRequest)
        )
      default:
        return parsedRequest satisfies never
    }
  }

  startRun(config: unknown, origin: RunOrigin, requesterId: PeerId): Refusal {
    const state = this.room.getState()
    const settings = typeof config === 'object' && config !== null ? config : {}
    const tabs = state.tabs.map((tab) => {
      const about = this.fields.readAbout(tab.about)
      const hasData = this.fields.hasDataFor(settings, about)
      return {
        id: tab.id,
        name: tab.name,
        about,
        isHost: tab.self,
        isConnected: tab.link === 'open',
        hasData,
      }
    })
    const runId = bytesToHex(randomBytes(16))
    const { assignment } = readRoomPlan(state)
    return this.dispatch({
      type: 'start',
      request: { runId, settings, origin, requesterId, assignment, tabs },
    })
  }

  /** During a pause: orders all tabs to send the states of their workers, or ends that order. */
  setSaving({ isSaving }: { isSaving: boolean }): void {
    if (this.room.isHost) this.dispatch({ type: 'setSaving', isSaving })
  }

  /** Applies the host's rules to the run until none changes it. Does nothing on other tabs. */
  check(): void {
    if (this.isPublishing || !this.room.isHost || this.state.name === 'idle') return
    this.dispatch({ type: 'check', observation: this.observer.observe() })
  }

  /** @throws RoomError on a tab that is not the host */
  changePlan(changes: Partial<RoomPlan>): void {
    this.room.setPlan({ ...this.fields.readPlan(this.room.getState()), ...changes })
  }

  private get state(): HostState {
    return readHostState(readRoomPlan(this.room.getState()).run)
  }

  private dispatch(event: HostEvent): Refusal {
    const { state, effect } = advanceHost(this.state, event)
    if (effect.type === 'refuse') return effect.reason
    if (effect.type === 'none') return null
    if (state.name === 'preparing') this.observer.reset()
    this.publish(effect.status)
    // One change may lead to the next.
    this.check()
    return null
  }

  private publish(status: RunStatus): void {
    // Tabs get the metrics before the decision that follows from them, such as the end of the run.
    this.metrics.sendAll()
    this.isPublishing = true
    try {
      this.changePlan({ run: status })
    } finally {
      this.isPublishing = false
    }
  }

  /**
   * A locked room obeys only the tab that has locked it. While that is away, another tab stands in
   * as host and keeps the run going, but does not get its rights.
   */
  private checkLock(requesterId: PeerId, action: string): Refusal {
    const { locked, isInterimHost, hostId } = this.room.getState()
    if (!locked) return null
    if (isInterimHost)
      return `The room is locked: only whoever locked it, and is away, can ${action}.`
    if (requesterId === hostId) return null
    return `The room is locked: only its host (${findTabName(this.room, hostId)}) can ${action}.`
  }

  private handleRunRequest(requesterId: PeerId, request: RunRequest): Refusal {
    if (request.type === 'start') {
      const { config, hasWeights, evaluatesAtStart } = request
      const origin: RunOrigin = hasWeights
        ? { type: 'importedWeights' }
        : { type: 'seed', evaluatesAtStart }
      return this.startRun(config, origin, requesterId)
    }
    if (request.type === 'continue') {
      const roster = Math.max(request.roster, this.findLastRoster(request.run))
      return this.startRun(request.config, { ...request, roster }, requesterId)
    }
    if (request.type === 'stop')
      return this.dispatch({ type: 'stop', requesterName: findTabName(this.room, requesterId) })
    if (request.type === 'runUntil') return this.dispatch(request)
    return this.dispatch({ type: request.type, observation: this.observer.observe() })
  }

  /** A continued run needs a higher roster number than any that tabs of this room still know. */
  private findLastRoster(runId: string): number {
    const { run: status } = readRoomPlan(this.room.getState())
    const reports = [...this.room.reports.values()].map(readReport)
    return Math.max(
      status?.run === runId ? status.roster.number : 0,
      ...reports.map((report) => (report?.run === runId ? report.since : 0)),
    )
  }

  private handleExtraRequest({
    handler,
    request,
  }: Extract<ParsedRequest, { kind: 'extra' }>): Refusal {
    const changesOrRefusal = handler.answer(request, this.fields.readPlan(this.room.getState()))
    if (typeof changesOrRefusal === 'string') return changesOrRefusal
    this.changePlan(changesOrRefusal)
    return null
  }
}
