/* Collects the host's `Observation` from the room, the workers' metrics and the clock. */

import type { PeerId, Room } from '../../../p2p/index.ts'
import type { MetricsRelay } from '../metrics-relay.ts'
import {
  declinesRun,
  hasPaused,
  type RunStatus,
  readAbout,
  readReport,
  readRoomPlan,
  type WorkerReport,
} from '../plan.ts'
import type { RoomFields } from '../room-extras.ts'
import { type Candidate, findWorkerNumber } from '../workers.ts'
import type { Member, Observation } from './observation.ts'

export class RoomObserver {
  readonly lossReasons = new Map<PeerId, string>()
  /** The tab that is still sending the run's initial weights to this one. */
  weightsSender: PeerId | null = null
  /** For each worker, a value that changes with its progress, and when it last did. */
  private readonly lastProgress = new Map<PeerId, { marker: unknown; atMs: number }>()
  private checkpointOrder = { key: '', atMs: 0, step: 0 }

  constructor(
    private readonly room: Room,
    private readonly metrics: MetricsRelay,
    private readonly fields: RoomFields,
  ) {}

  /** Called when the workers are told to prepare. */
  reset(): void {
    this.lossReasons.clear()
    this.weightsSender = null
    this.lastProgress.clear()
  }

  observe(): Observation {
    const state = this.room.getState()
    const { run } = readRoomPlan(state)
    const reports = run ? this.collectReports(run) : new Map<PeerId, WorkerReport>()
    return {
      hostId: state.selfId,
      hostStep: run ? this.metrics.getReportedStep(findWorkerNumber(run, state.selfId)) : 0,
      members:
        run?.roster.members.map((id) => this.observeMember(run, id, reports.get(id) ?? null)) ?? [],
      presentTabs: new Set(state.tabs.map(({ id }) => id)),
      lossReasons: this.lossReasons,
      reports,
      sinceCheckpointOrder: this.measureSinceCheckpointOrder(run),
      candidates: run ? this.listCandidates(run) : [],
      weightsSenderName:
        this.weightsSender && (this.findTab(this.weightsSender)?.name ?? 'A tab that has left'),
      weightsSenderLoss: this.explainLostWeightsSender(),
    }
  }

  private explainLostWeightsSender(): string | null {
    if (!this.weightsSender || this.findTab(this.weightsSender)) return null
    return this.lossReasons.get(this.weightsSender) ?? 'A tab is gone.'
  }

  private collectReports({ run, config }: RunStatus): Map<PeerId, WorkerReport> {
    const reports = new Map<PeerId, WorkerReport>()
    for (const [id, unchecked] of this.room.reports) {
      const report = readReport(unchecked)
      if (report?.run !== run) continue
      const isPossible = Math.max(report.beyond, report.pausedAt ?? 0) <= config.steps
      reports.set(id, isPossible ? report : { ...report, failure: 'it reports what cannot be.' })
    }
    return reports
  }

  private observeMember(status: RunStatus, id: PeerId, report: WorkerReport | null): Member {
    const worker = findWorkerNumber(status, id)
    const step = this.metrics.getReportedStep(worker)
    const isPaused = status.until !== null && hasPaused(report, status.until)
    // A tab announces its progress while it prepares. Later, steps, pausing and resuming count.
    const marker =
      status.phase === 'preparing'
        ? readAbout(this.findTab(id)?.about)
        : `${status.phase} ${isPaused} ${step}`
    return {
      id,
      name: status.workers[worker].name,
      report,
      step,
      sent: this.metrics.sentBytes.find(status.run, worker),
      browser: readAbout(this.findTab(id)?.about).browser,
      silenceMs: this.measureSilence(id, marker),
    }
  }

  private measureSilence(id: PeerId, marker: unknown): number {
    const nowMs = performance.now()
    const last = this.lastProgress.get(id)
    if (last && last.marker === marker) return nowMs - last.atMs
    this.lastProgress.set(id, { marker, atMs: nowMs })
    return 0
  }

  private measureSinceCheckpointOrder(
    status: RunStatus | null,
  ): Observation['sinceCheckpointOrder'] {
    const nowMs = performance.now()
    const step = this.metrics.getReportedStep(0)
    const key = `${status?.run} ${status?.checkpointAt}`
    // A continued run reports no step before the one after its checkpoint.
    if (key !== this.checkpointOrder.key || this.checkpointOrder.step === 0)
      this.checkpointOrder = { key, atMs: nowMs, step }
    return { elapsedMs: nowMs - this.checkpointOrder.atMs, steps: step - this.checkpointOrder.step }
  }

  private listCandidates({ run, config, workers }: RunStatus): Candidate[] {
    const state = this.room.getState()
    const { latecomers, assignment } = readRoomPlan(state)
    if (!latecomers) return []
    return state.tabs.flatMap(({ id, name, link, about: unchecked }): Candidate[] => {
      const about = this.fields.readAbout(unchecked)
      const isAvailable = link === 'open' && about.backend !== null && !about.busy
      if (!isAvailable || assignment.sitOut.includes(id) || !this.fields.hasDataFor(config, about))
        return []
      if (about.before?.run !== run)
        return about.onlyReads || declinesRun(about, config.dataset)
          ? []
          : [{ id, name, worker: null }]

      // A reloaded tab has a new id. It waits until its former page has been removed from the room.
      const { worker } = about.before
      const formerPage = this.findTab(workers[worker]?.id)
      const isFormerPageLeaving = formerPage !== undefined && formerPage.link !== 'open'
      return isFormerPageLeaving ? [] : [{ id, name, worker }]
    })
  }

  private findTab(id: PeerId | undefined) {
    return this.room.getState().tabs.find((tab) => tab.id === id)
  }
}
