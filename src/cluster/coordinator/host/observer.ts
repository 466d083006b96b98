/*
 * Collects the `Observation` on which the room's host decides about a run, from the room, the
 * workers' metrics and the clock. Its sources are the run's *status*, which the host publishes,
 * each tab's `about`, which describes the tab, and each worker's *report*.
 */

import { findUserData, hasSecureAggregation } from '../../../engine/index.ts'
import type { PeerId, Room } from '../../../p2p/index.ts'
import { countDevices, listDevices, readTerms } from '../../terms/proposal.ts'
import { findBreach } from '../../terms/terms.ts'
import type { MetricsRelay } from '../metrics-relay.ts'
import {
  type About,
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
  /** For each tab that was lost, a sentence that says why. */
  readonly lossReasons = new Map<PeerId, string>()
  /** The tab that is still sending the run's initial weights to this one. */
  weightsSender: PeerId | null = null
  /** For each worker, a value that changes with its progress, and when it last did. */
  private readonly lastProgress = new Map<PeerId, { marker: unknown; atMs: number }>()
  private lastCheckpointRequest = { key: '', atMs: 0, step: 0 }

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
    const { run: status } = readRoomPlan(state)
    const reports = status ? this.collectReports(status) : new Map<PeerId, WorkerReport>()
    return {
      hostId: state.selfId,
      hostStep: status ? this.metrics.getReportedStep(findWorkerNumber(status, state.selfId)) : 0,
      members:
        status?.roster.members.map((id) =>
          this.observeMember(status, id, reports.get(id) ?? null),
        ) ?? [],
      presentTabs: new Set(state.tabs.map(({ id }) => id)),
      lossReasons: this.lossReasons,
      reports,
      sinceCheckpointRequest: this.measureSinceCheckpointRequest(status),
      candidates: status ? this.listCandidates(status) : [],
      weightsSenderName:
        this.weightsSender && (this.findTab(this.weightsSender)?.name ?? 'A tab that has left'),
      weightsSenderLoss: this.explainLostWeightsSender(),
    }
  }

  private explainLostWeightsSender(): string | null {
    if (!this.weightsSender || this.findTab(this.weightsSender)) return null
    return this.lossReasons.get(this.weightsSender) ?? 'A tab is gone.'
  }

  private collectReports({ run, config, continued }: RunStatus): Map<PeerId, WorkerReport> {
    const reports = new Map<PeerId, WorkerReport>()
    for (const [id, uncheckedValue] of this.room.reports) {
      const report = readReport(uncheckedValue)
      if (report?.run !== run || report.since < (continued?.roster ?? 0)) continue
      const { beyond: stepPastPause, pausedAt } = report
      const isWithinRunLength = Math.max(stepPastPause, pausedAt ?? 0) <= config.steps
      reports.set(
        id,
        isWithinRunLength ? report : { ...report, failure: 'it reports what cannot be.' },
      )
    }
    return reports
  }

  private observeMember(status: RunStatus, id: PeerId, report: WorkerReport | null): Member {
    const worker = findWorkerNumber(status, id)
    const step = this.metrics.getReportedStep(worker)
    const { until: pauseAtStep } = status
    const isPaused = pauseAtStep !== null && hasPaused(report, pauseAtStep)
    // The marker changes whenever the worker makes progress. While it prepares, that shows in its
    // `about`. Later, a step, a pause or its end count as progress.
    const progressMarker =
      status.phase === 'preparing'
        ? readAbout(this.findTab(id)?.about)
        : `${status.phase} ${isPaused} ${step}`
    return {
      id,
      name: status.workers[worker].name,
      report,
      step,
      sentBytes: this.metrics.sentBytes.find(status.run, worker),
      silenceMs: this.measureSilence(id, progressMarker),
    }
  }

  private measureSilence(id: PeerId, progressMarker: unknown): number {
    const nowMs = performance.now()
    const lastProgress = this.lastProgress.get(id)
    if (lastProgress && lastProgress.marker === progressMarker) return nowMs - lastProgress.atMs
    this.lastProgress.set(id, { marker: progressMarker, atMs: nowMs })
    return 0
  }

  private measureSinceCheckpointRequest(
    status: RunStatus | null,
  ): Observation['sinceCheckpointRequest'] {
    const nowMs = performance.now()
    const firstWorker = status ? findWorkerNumber(status, status.roster.members[0]) : 0
    const step = this.metrics.getReportedStep(firstWorker)
    const key = `${status?.run} ${status?.continued?.roster} ${status?.checkpointAt}`
    // The measurement also restarts until a first step is reported. Otherwise a run that continues
    // from a checkpoint would seem to have done all earlier steps at once.
    if (key !== this.lastCheckpointRequest.key || this.lastCheckpointRequest.step === 0)
      this.lastCheckpointRequest = { key, atMs: nowMs, step }
    return {
      elapsedMs: nowMs - this.lastCheckpointRequest.atMs,
      steps: step - this.lastCheckpointRequest.step,
    }
  }

  /** Whether a worker would have to decline the run if this tab joined it. */
  private wouldBreakTerms({ config, roster }: RunStatus, newcomer: About): boolean {
    const kind = findUserData(config)?.presenceField
    if (!kind) return false
    const members = roster.members.map((id) => readAbout(this.findTab(id)?.about))
    const deviceCount = countDevices([...members, newcomer])
    const release = {
      reachesOtherDevices: deviceCount > 1,
      devices: listDevices([...members, newcomer]),
      maskedDevices: hasSecureAggregation(config) ? deviceCount : 0,
      rho: 0,
    }
    const lacksWebCrypto = hasSecureAggregation(config) && !newcomer.device?.canMask
    return lacksWebCrypto || members.some((about) => findBreach(readTerms(about, kind), release))
  }

  private listCandidates(status: RunStatus): Candidate[] {
    const { run, config, workers } = status
    const state = this.room.getState()
    const { latecomers: admitsLatecomers, assignment } = readRoomPlan(state)
    if (!admitsLatecomers) return []
    return state.tabs.flatMap(({ id, name, link, about: uncheckedValue }): Candidate[] => {
      const about = this.fields.readAbout(uncheckedValue)
      const isAvailable = link === 'open' && about.backend !== null && !about.busy
      if (!isAvailable || assignment.sitOut.includes(id) || !this.fields.hasDataFor(config, about))
        return []
      if (!status.roster.members.includes(id) && this.wouldBreakTerms(status, about)) return []
      const { before: workerBeforeReload } = about
      if (workerBeforeReload?.run !== run) {
        const staysOut = about.onlyReads || declinesRun(about, config.dataset)
        return staysOut ? [] : [{ id, name, worker: null }]
      }

      // A reloaded tab has a new id. It waits until its former page has been removed from the room.
      const { worker } = workerBeforeReload
      const formerPage = this.findTab(workers[worker]?.id)
      const isFormerPageLeaving = formerPage !== undefined && formerPage.link !== 'open'
      return isFormerPageLeaving ? [] : [{ id, name, worker }]
    })
  }

  private findTab(id: PeerId | undefined) {
    return this.room.getState().tabs.find((tab) => tab.id === id)
  }
}
