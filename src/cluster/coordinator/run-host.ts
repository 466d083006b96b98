import { type DataChoice, modalityOf, userDataOf } from '../../engine/index.ts'
import type { PeerId, Room } from '../../p2p/index.ts'
import { type Decision, firstStatus, type HostKnowledge, hasPaused, nextDecision, steer } from './decisions.ts'
import type { MetricsRelay } from './metrics-relay.ts'
import { isActive, keepsOut, planOf, type RoomPlan, type RunStatus, readAbout, readAsk, readReport } from './plan.ts'
import type { RoomFields } from './room-extras.ts'
import { withMeasuring } from './stragglers.ts'
import { type Candidate, workerOf } from './workers.ts'

/**
 * The host's part in runs: it does what users ask for and makes the decisions that follow from the tabs' reports. Every page has this object, because
 * every page may become host.
 */
export class RunHost {
  /** What was last heard of the workers' progress, and when it changed. */
  private heard = new Map<PeerId, { what: unknown; atMs: number }>()
  private losses = new Map<PeerId, string>()
  private deciding = false
  /** The tab from which this one is receiving what the workers begin with. */
  awaited: PeerId | null = null

  constructor(
    private readonly room: Room,
    private readonly metrics: MetricsRelay,
    private readonly fields: RoomFields,
  ) {}

  /** Called when a tab is gone. The reason is a sentence. */
  onLoss(id: PeerId, reason: string): void {
    this.losses.set(id, reason)
  }

  /** Does what a tab asks for, or returns the reason why not. */
  answer(from: PeerId, asked: unknown): string | null {
    const ask = this.read(asked)
    if (ask === null) return 'The host does not understand this request.'
    if (ask === 'new') return 'The host has an older version of the lab, which cannot do this. Its page has to be reloaded.'
    const state = this.room.getState()
    const { locked, standsIn, tabs, hostId } = state
    const { run } = planOf(state)
    const nameOf = (id: PeerId | null) => tabs.find((member) => member.id === id)?.name ?? 'Another tab'
    if (locked && (from !== hostId || standsIn)) {
      const who = standsIn ? 'whoever locked it, and is away for a moment,' : `its host (${nameOf(hostId)})`
      return `The room is locked: only ${who} can ${'request' in ask ? ask.request.doing : 'start, pause or stop runs'}.`
    }
    if ('request' in ask) {
      const changes = ask.request.answer(ask.value, this.fields.planOf(state))
      if (typeof changes === 'string') return changes
      this.change(changes)
      return null
    }
    if (ask.type === 'start') return this.start(ask.config, null, from, ask.hasWeights)
    if (!run || !isActive(run)) return 'There is no run to steer. Start one first.'
    const decision = steer(this.knowledge(run), ask.type, nameOf(from))
    if (typeof decision === 'string') return decision
    if (decision) this.decide({ ...run, ...decision })
    return null
  }

  /** Starts a run, or returns the reason why not. `saved` is the number of saved workers to continue; null for a run from the beginning. */
  start(config: unknown, saved: number | null = null, askedBy = this.room.selfId, hasWeights = false): string | null {
    const state = this.room.getState()
    const { run, assignment } = planOf(state)
    if (run && isActive(run)) return 'A run is under way. Stop it first.'
    const self = state.tabs.find((member) => member.self)
    if (readAbout(self?.about).busy)
      return `${self?.name}, the host of this room, is busy with simulated workers. Stop them there, or wait until they are done.`
    const willing = state.tabs.filter(({ id, about }) => id === askedBy || !keepsOut(readAbout(about), choiceIn(config).dataset))
    if (self && !willing.includes(self))
      return `${self.name}, the host of this room, is doing something else. Choose “Simulated here”, or leave the room.`
    const free = willing.filter(({ link, about }) => link === 'open' && !readAbout(about).busy && this.mayTrain(about, config))
    if (free.length === 0 && self && !this.mayTrain(self.about, config)) return nobodyBrings(config)
    const status = firstStatus(config, free, assignment, saved)
    if (typeof status === 'string') return status
    this.losses.clear()
    this.awaited = null
    this.heard.clear()
    this.decide(hasWeights ? { ...status, restored: true, weightsFrom: askedBy } : withMeasuring(status, free))
    return null
  }

  /** Reads a request of the core or of an extra. Returns null for nonsense, and 'new' for one that only other versions know. */
  read(asked: unknown) {
    const ask = readAsk(asked)
    const request = ask === 'new' && this.fields.requestOf((asked as { type: string }).type)
    if (!request) return ask
    const { success, data: value } = request.schema.safeParse(asked)
    return success ? { request, value } : null
  }

  /** @throws RoomError on a page that is not the host */
  change(changes: Partial<RoomPlan>): void {
    this.room.decide({ ...this.fields.planOf(this.room.getState()), ...changes })
  }

  /** Orders all tabs to send the states of their workers, or ends that order. Only possible during a pause. */
  setSaving(saving: boolean): void {
    const { run } = planOf(this.room.getState())
    if (this.room.isHost && run?.phase === 'paused' && run.saving !== saving) this.decide({ ...run, saving })
  }

  /** Decides until nothing more follows from what the host knows. Does nothing on other pages. */
  consider(): void {
    if (this.deciding || !this.room.isHost) return
    for (;;) {
      const { run } = planOf(this.room.getState())
      const decision: Decision | null = run && isActive(run) ? nextDecision(this.knowledge(run)) : null
      if (!run || !decision) return
      this.decide({ ...run, ...decision })
    }
  }

  private decide(run: RunStatus): void {
    this.metrics.sendAll()
    this.deciding = true
    this.change({ run })
    this.deciding = false
    this.consider()
  }

  /** Returns the tabs that could join the run, if latecomers may train. */
  private candidates({ run, config, workers }: RunStatus): Candidate[] {
    const state = this.room.getState()
    const { latecomers, assignment } = planOf(state)
    if (!latecomers) return []
    const isAway = (id: PeerId | undefined) => state.tabs.some((member) => member.id === id && member.link !== 'open')
    return state.tabs.flatMap(({ id, name, link, about }) => {
      const { backend, busy, before } = readAbout(about)
      if (link !== 'open' || !backend || busy || assignment.sitOut.includes(id) || !this.mayTrain(about, config)) return []
      const worker = before?.run === run ? before.worker : null
      if (worker === null && keepsOut(readAbout(about), config.dataset)) return []
      // Wait until the page that was this worker before has been removed from the room.
      return worker !== null && isAway(workers[worker]?.id) ? [] : [{ id, name, worker }]
    })
  }

  /** For a run with user data, a tab must have enough of it, or a shard from a script. */
  private mayTrain(said: unknown, config: unknown): boolean {
    const [about, choice] = [this.fields.aboutOf(said), choiceIn(config)]
    return !userDataOf(choice) || about.hasShard || this.fields.extras.some((extra) => extra.hasDataFor?.(choice, about))
  }

  private knowledge(status: RunStatus): HostKnowledge {
    const { tabs } = this.room.getState()
    const nowMs = performance.now()
    return {
      status,
      self: this.room.selfId,
      present: new Set(tabs.map(({ id }) => id)),
      candidates: this.candidates(status),
      awaited: this.awaited && (tabs.find(({ id }) => id === this.awaited)?.name ?? 'A tab that has left'),
      lossOf: (id) => this.losses.get(id) ?? `${status.workers[workerOf(status, id)]?.name ?? 'A tab'} is gone.`,
      reportOf: (id) => {
        const report = readReport(this.room.reports.get(id))
        if (report?.run !== status.run) return null
        return Math.max(report.beyond, report.pausedAt ?? 0) <= status.config.steps
          ? report
          : { ...report, failure: 'it reports what cannot be.' }
      },
      stepOf: (id) => this.metrics.stepOf(workerOf(status, id)),
      silenceOf: (id) => {
        // When a worker pauses, and after a pause, the time begins anew.
        const rests = status.until !== null && hasPaused(readReport(this.room.reports.get(id)), status.until)
        const what =
          status.phase === 'preparing'
            ? readAbout(tabs.find((member) => member.id === id)?.about)
            : `${status.phase} ${rests} ${this.metrics.stepOf(workerOf(status, id))}`
        const heard = this.heard.get(id)
        if (heard?.what === what) return nowMs - heard.atMs
        this.heard.set(id, { what, atMs: nowMs })
        return 0
      },
    }
  }
}

const choiceIn = (config: unknown): DataChoice => (typeof config === 'object' && config !== null ? config : {})

const nobodyBrings = (config: unknown) => `To train, one tab needs ${modalityOf(choiceIn(config)).user.needed}, or choose another data set.`
