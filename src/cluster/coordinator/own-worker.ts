/*
 * The host's plan says how a run should be, but a page's own training worker only understands orders. This turns the plan into orders, each sent
 * only once, and the worker's events into a report, from which the host decides.
 */

import { type MetricEvent, nextEvaluation } from '../../engine/index.ts'
import type { PeerId } from '../../p2p/index.ts'
import type { WorkerCommand, WorkerEvent } from '../tab/protocol.ts'
import { isActive, type RunFacts, type RunStatus, type WorkerReport } from './plan.ts'
import { workerOf } from './workers.ts'

/** Orders of the coordinator to this page's training worker. The page adds to `prepare` what only it knows, such as the address of the data sets. */
export type WorkerOrder =
  | Omit<Extract<WorkerCommand, { type: 'prepare' }>, 'datasetsUrl' | 'switchboard' | 'brought'>
  | Extract<WorkerCommand, { type: 'go' | 'roster' | 'runUntil' | 'save' | 'restore' | 'stop' }>

/** Events of this page's training worker that the coordinator needs. */
export type WorkerNews = Extract<
  WorkerEvent,
  { type: 'hello' | 'progress' | 'ready' | 'metrics' | 'paused' | 'saved' | 'renewRoster' | 'stalled' | 'failed' }
>

/** A worker that has done the last step before a pause and reports nothing for this long must already be in the next step. */
const PAUSE_DOUBT_MS = 1_000

export class OwnWorker {
  private status: RunStatus | null = null
  private went = false
  /** Why the worker has restarted in the middle of a run; null if it has not. It asks for a new roster when it is ready. */
  private restartReason: string | null = null
  /** The orders that the worker has received so far. */
  private lastOrders = { until: null as number | null, roster: 0, saving: false }
  private untilSinceMs = 0
  private facts: RunFacts | null = null
  private last = { step: 0, evaluatedStep: 0, atMs: 0 }
  /** Null on a page that does not train. */
  report: WorkerReport | null = null

  constructor(
    private readonly post: (order: WorkerOrder) => void,
    private readonly self: PeerId,
  ) {}

  /** Id of the run that the worker is in; null if there is none. */
  get run(): string | null {
    return this.status?.run ?? null
  }

  /** Follows the host's status: leaves the previous run, prepares for this one if the worker takes part, and sends the orders that are new. */
  follow(status: RunStatus | null, busy: boolean): void {
    const isMember = status?.roster.members.includes(this.self) ?? false
    const joins = status?.coming.find(({ id }) => id === this.self)
    const isOver = status?.phase === 'stopped' || status?.phase === 'failed'
    // The status that removes a worker may already invite it to come back.
    const isOut = joins ? joins.since !== this.report?.since : !isMember
    if (this.status && (status?.run !== this.status.run || isOut || isOver)) this.stop()
    if (!status || !(isMember || joins)) return
    const isNew = status.run !== this.report?.run || status.roster.number !== this.report.since
    if (joins ? !this.status : isNew && status.phase === 'preparing') this.begin(status, busy, joins?.since)
    else if (this.isStillAwaited(status)) this.beginAgain(status, busy, 'it lost the room for a moment, and is back.')
    if (!this.status) return
    this.status = status
    if (!isMember || !this.report?.facts) return
    if (status.until !== this.lastOrders.until) {
      this.lastOrders.until = status.until
      this.untilSinceMs = performance.now()
      this.post({ type: 'runUntil', step: status.until })
    }
    if (status.saving && !this.lastOrders.saving) this.post({ type: 'save' })
    this.lastOrders.saving = status.saving
    if (status.roster.number > this.lastOrders.roster) {
      this.lastOrders.roster = status.roster.number
      this.post({ type: 'roster', roster: status.roster, message: status.message })
    }
    if (!this.went && status.phase !== 'preparing') {
      this.went = true
      this.post({ type: 'go' })
    }
  }

  /** A tab stops its worker when it loses the room. If it is back quickly, the host has kept it in the roster, and the others wait for it. */
  private isStillAwaited(status: RunStatus): boolean {
    const { report } = this
    return !this.status && isActive(status) && report?.run === status.run && !report.failure && !report.finished
  }

  /** Called when the worker has been replaced. The new one joins the run as the same worker, like a tab that comes back. */
  onReplaced(): void {
    if (this.status) this.beginAgain(this.status, false, 'its training worker broke down, and another one goes on.')
  }

  private beginAgain(status: RunStatus, busy: boolean, reason: string): void {
    const joins = status.coming.find(({ id }) => id === this.self)
    this.begin(status, busy, status.phase === 'preparing' ? undefined : (joins?.since ?? status.roster.number))
    this.restartReason = status.phase !== 'preparing' && !joins ? reason : null
  }

  private begin(status: RunStatus, busy: boolean, joinsSince?: number): void {
    const { run, config } = status
    const self = this.self
    const since = joinsSince ?? status.roster.number
    this.report = {
      run,
      since,
      facts: null,
      browser: '',
      pausedAt: null,
      beyond: 0,
      finished: false,
      failure: null,
      renew: null,
      stalled: null,
    }
    if (busy) {
      this.say({ failure: 'it has just become busy with simulated workers; start again without it' })
      return
    }
    this.status = status
    this.went = false
    this.restartReason = null
    this.facts = null
    this.last = { step: 0, evaluatedStep: 0, atMs: performance.now() }
    this.lastOrders = { until: null, roster: since, saving: false }
    const joins = joinsSince !== undefined
    const roster = joins ? { number: since, members: [self] } : status.roster
    const measuring = status.computers && { measures: true }
    this.post({
      type: 'prepare',
      run,
      config,
      roster,
      self,
      worker: workerOf(status, self),
      joins,
      restored: status.restored,
      ...measuring,
    })
  }

  stop(): void {
    if (!this.status) return
    this.status = null
    this.post({ type: 'stop' })
  }

  /** Takes an event about the worker's run. `linked` is true if this page reaches all partners of its worker. */
  take(news: Exclude<WorkerNews, { type: 'hello' | 'progress' | 'saved' }>, linked: boolean): void {
    switch (news.type) {
      case 'ready': {
        const { browser, stepMs, parameters, shards, shardSize, checksums } = news
        this.facts = { parameters, shards, shardSize, checksums }
        this.say({ browser, stepMs })
        this.checkProgress(linked)
        break
      }
      case 'metrics':
        news.events.forEach((event) => this.takeMetric(event))
        break
      case 'paused':
        this.say({ pausedAt: news.step })
        break
      case 'failed':
        this.say({ failure: news.message })
        break
      case 'renewRoster':
        this.renewRoster(news.message)
        break
      case 'stalled':
        this.say({ stalled: news.stall })
        break
      default:
        news satisfies never
    }
  }

  /** Asks for a new roster of the same members, so that they restore what they hold together. */
  renewRoster(message: string): void {
    if (this.status) this.say({ renew: { roster: this.status.roster.number, message } })
  }

  /**
   * Detects what no event reports. The worker is ready once it listens and its partners are linked. And it may have begun the next round before the
   * order to pause arrived; then the others must finish that round with it.
   */
  checkProgress(linked: boolean): void {
    const { report } = this
    const status = this.status
    if (!report || !status || !isActive(status)) return
    if (this.facts && !report.facts && linked) {
      this.say({ facts: this.facts })
      if (this.restartReason) this.renewRoster(this.restartReason)
    }
    const { until, config } = status
    const { step, evaluatedStep, atMs } = this.last
    if (until === null || report.finished || step < until || (report.pausedAt ?? -1) >= until || report.beyond >= step) return
    const evaluates = evaluatedStep < step && nextEvaluation(config, step - 1) === step
    const doubtMs = performance.now() - Math.max(this.untilSinceMs, atMs)
    if (step > until || (!evaluates && doubtMs >= PAUSE_DOUBT_MS)) this.say({ beyond: step })
  }

  private takeMetric(event: MetricEvent): void {
    this.last.atMs = performance.now()
    if (event.type === 'step') this.last.step = event.step
    else if (event.type === 'evaluation') this.last.evaluatedStep = event.step
    else if (event.type === 'finished') this.say({ finished: true })
  }

  private say(changes: Partial<WorkerReport>): void {
    if (this.report) this.report = { ...this.report, ...changes }
  }
}
