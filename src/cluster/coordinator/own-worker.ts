/*
 * Runs the state machine of this tab's worker (worker-machine.ts), and carries out its effects:
 * *orders* (commands) go to the training thread, and the worker's *report* goes to the room's host.
 * `status` is the run as the host has published it; `status.run` is the run's id, and
 * `status.roster` lists the workers that train now.
 */

import { logIgnored, type RunConfig } from '../../engine/index.ts'
import type { PeerId, Room, TabStorage } from '../../p2p/index.ts'
import type { FindOwnState } from '../checkpoint/common-checkpoints.ts'
import type { RunGuard } from '../terms/run-guard.ts'
import { listPartners } from '../worker/partners.ts'
import { type About, isActive, parseFormerIdentity, type RunStatus } from './plan.ts'
import { chooseLaterCount, type SentBytesByWorker } from './sent-so-far.ts'
import {
  advanceWorker,
  initialWorkerState,
  type WorkerMachineEvent,
  type WorkerOrder,
} from './worker-machine.ts'
import { findWorkerNumber, listMemberNumbers, predictRoster } from './workers.ts'

const IDENTITY_STORAGE_KEY = 'tabswarm-worker'

export class OwnWorker {
  /** The settings with which the training thread was last told to prepare. */
  config: RunConfig | null = null
  /** Without it, this tab's worker has no stored states. */
  findState: FindOwnState | null = null
  private state = initialWorkerState
  /** The room's run, whether or not this tab takes part. */
  private status: RunStatus | null = null
  /** The roster that the training thread was given last. */
  private threadMembers: readonly PeerId[] = []

  /** @param storage survives a reload of this tab, which then becomes the same worker again */
  constructor(
    private readonly room: Room,
    private readonly postOrder: (order: WorkerOrder) => void,
    private readonly sentBytes: SentBytesByWorker,
    private readonly guard: RunGuard,
    private readonly storage?: TabStorage,
  ) {}

  /** The id of the run that the training thread has; null while it is idle. */
  get runId(): string | null {
    return this.state.name === 'idle' ? null : this.state.status.run
  }

  /** The id of the last run for which this tab was asked to prepare, even if that is over. */
  get lastRunId(): string | undefined {
    return this.state.report?.run
  }

  get isPreparing(): boolean {
    return this.state.name === 'preparing' || this.state.name === 'linking'
  }

  /** Which worker of which run this tab was before it was reloaded. */
  readFormerIdentity(): About['before'] {
    return parseFormerIdentity(this.storage?.getItem(IDENTITY_STORAGE_KEY))
  }

  /** Called whenever the host has changed the run in the room's plan. */
  followPlan(status: RunStatus | null, { isBusy }: { isBusy: boolean }): void {
    this.status = status
    // Opens WebRTC channels to these tabs.
    this.room.setPartners(this.listNeededPeers())
    if (status) this.storeIdentity(status)
    this.dispatch({ type: 'planChanged', status, isBusy })
    if (status) this.reviewMissedRun(status)
  }

  /**
   * A run that the host's own worker declines has failed before other tabs hear of it. Their owners
   * must still learn whether they would have declined it too.
   */
  private reviewMissedRun({ run, phase, config, roster }: RunStatus): void {
    const isMissed = phase === 'failed' && run !== this.lastRunId
    if (!isMissed || !roster.members.includes(this.room.selfId)) return
    this.guard.prepare(run, config, roster.members, {})
    this.guard.review()
  }

  /**
   * Looks for what no event reports: links that have opened or broken, and a pause that the worker
   * has missed, and terms that have changed.
   */
  check(): void {
    if (this.state.name === 'idle') return
    if (!this.state.report.finished && !this.passesGuard()) return
    const partners = this.listOwnPartners(this.status ?? this.state.status)
    this.dispatch({
      type: 'check',
      isLinked: this.room.isConnectedTo(partners),
      hasBrokenLink: this.room.hasBrokenLinkTo(partners),
    })
  }

  dispatch(event: WorkerMachineEvent): void {
    if (event.type === 'ready') this.guard.update({ batchesPerPass: event.batchesPerPass ?? 1 })
    if (event.type === 'metrics') this.guard.recordSteps(event.events)
    if (event.type === 'paused' && event.step >= (this.status?.until ?? Number.POSITIVE_INFINITY))
      this.guard.recordPause(event.step)
    const previousReport = this.state.report
    const { state, orders } = advanceWorker(this.state, event, {
      selfId: this.room.selfId,
      nowMs: performance.now(),
    })
    this.state = state
    for (const order of orders) {
      if (!this.admitOrder(order)) return
      if (order.type === 'prepare') this.config = order.config
      this.postOrder(this.completeOrder(order))
      if (order.type === 'prepare' && order.continues) void this.restoreStoredState(order.worker)
    }
    if (this.state.report !== previousReport) this.room.updateOwnTab({ report: this.state.report })
  }

  /** Gives the worker of a continued run the state that this device has stored, or none. */
  private async restoreStoredState(worker: number): Promise<void> {
    if (this.state.name === 'idle') return
    const { status } = this.state
    const stored = await this.findState?.(status, worker).catch(
      logIgnored('storage', 'reading a worker’s state', null),
    )
    const isStillWanted =
      this.isPreparing &&
      this.state.report?.run === status.run &&
      this.state.report.since === status.roster.number
    if (!isStillWanted) return
    if (stored) {
      const isExact = `${stored.exactAmong}` === `${listMemberNumbers(status)}`
      this.dispatch({ type: 'restored', restored: isExact ? 'exactly' : 'model' })
    }
    this.guard.recordRestore(stored?.state.steps ?? null)
    const sentBefore = this.sentBytes.find(status.run, worker)
    this.postOrder({ type: 'restore', worker: stored?.state ?? null, sentBefore })
  }

  /** Shows the guard what an order would change, before the thread gets it. */
  private admitOrder(order: WorkerOrder): boolean {
    switch (order.type) {
      case 'prepare': {
        // A worker that joins is alone while it prepares, so its future partners count.
        const { members } = order.joins && this.status ? predictRoster(this.status) : order.roster
        this.guard.prepare(order.run, order.config, members, order)
        this.threadMembers = order.roster.members
        return this.passesGuard()
      }
      case 'roster':
        this.threadMembers = order.roster.members
        this.guard.update({ members: this.threadMembers })
        return this.passesGuard()
      case 'runUntil':
        this.guard.recordPause(null)
        return true
      case 'go':
        this.guard.recordPause(null)
        this.guard.update({ members: this.threadMembers, isTraining: true })
        return this.passesGuard()
      default:
        return true
    }
  }

  /** Leaves the run if it breaks the terms of this tab's data. */
  private passesGuard(): boolean {
    const breach = this.guard.review()
    if (breach) this.dispatch({ type: 'declined', reason: breach.reason })
    return breach === null
  }

  /**
   * Adds the numbers of a roster's workers to an order. A thread that joins a run under way gets the
   * bytes that its worker has already sent instead, so that it can continue the count.
   */
  private completeOrder(order: WorkerOrder): WorkerOrder {
    if (order.type !== 'prepare' && order.type !== 'roster') return order
    if (order.type === 'roster' || !order.joins)
      return this.status ? { ...order, members: listMemberNumbers(this.status) } : order
    const bytesInPlan = this.status?.workers[order.worker].sent
    const sentBefore = chooseLaterCount(bytesInPlan, this.sentBytes.find(order.run, order.worker))
    return sentBefore ? { ...order, sentBefore } : order
  }

  private storeIdentity(status: RunStatus): void {
    const worker = findWorkerNumber(status, this.room.selfId)
    if (worker < 0) return
    const identity: About['before'] = { run: status.run, worker }
    this.storage?.setItem(IDENTITY_STORAGE_KEY, JSON.stringify(identity))
  }

  /** The tabs to which this one needs a channel, now or once all invited tabs have joined. */
  private listNeededPeers(): PeerId[] {
    const { status } = this
    if (!status || !isActive(status)) return []
    const currentPartners = listPartners(status.config, status.roster, this.room.selfId)
    const futurePartners = listPartners(status.config, predictRoster(status), this.room.selfId)
    return [...new Set([...currentPartners, ...futurePartners])]
  }

  /** For a worker that is still joining, these are its future partners. */
  private listOwnPartners(status: RunStatus): readonly PeerId[] {
    const { selfId } = this.room
    const roster = status.roster.members.includes(selfId) ? status.roster : predictRoster(status)
    return listPartners(status.config, roster, selfId)
  }
}
