/*
 * Sends a run's *history*, its metric events so far, to tabs that have missed them: a tab that
 * joins late, or any tab in a run that continues from a checkpoint. Such a tab asks the room's
 * host, or the former host if it is the host itself. The answer comes in small parts, so that no
 * training has to wait.
 */

import { type MetricEvent, sortEvents } from '../../engine/index.ts'
import { type PeerId, type Room, splitIntoMessageBatches } from '../../p2p/index.ts'
import { readEvents } from './metrics-relay.ts'
import { type RunMessage, readRoomPlan } from './plan.ts'

/**
 * The size of a part. Training continues meanwhile, so each flush sends only this much to each of a
 * few tabs.
 */
const PART_LIMITS = { maxItems: 250, maxBytes: 50_000 }
const MAX_RECEIVERS_PER_FLUSH = 4
/** After this time without a part, a tab asks again, because the host may have changed. */
const RETRY_AFTER_MS = 5_000
const MAX_REQUESTS = 6
/**
 * Largest number of events accepted. It leaves room for several answers of which only the last one
 * was complete.
 */
const MAX_RECEIVED_EVENTS = 30_000
/** Significant digits of numbers that are not whole: more than any chart shows. */
const SIGNIFICANT_DIGITS = 5

type HistoryPart = Extract<RunMessage, { type: 'history' }>

export class HistoryRelay {
  private history = new RunHistory()
  /**
   * Set if this page has missed the beginning of the run. `events` are those that it has received
   * so far.
   */
  private pendingRequest: {
    run: string
    from: PeerId | null
    lastActivityMs: number
    requestCount: number
    events: MetricEvent[]
  } | null = null
  /** Parts that have yet to be sent to each tab that has asked. */
  private readonly unsentParts = new Map<PeerId, HistoryPart[]>()

  constructor(
    private readonly room: Room,
    private readonly onHistory: (events: MetricEvent[]) => void,
  ) {}

  /** Called when another run begins. `needsHistory` is true if it began without this tab. */
  begin(runId: string | undefined, { needsHistory }: { needsHistory: boolean }): void {
    this.history = new RunHistory()
    this.unsentParts.clear()
    this.pendingRequest =
      runId && needsHistory
        ? {
            run: runId,
            from: null,
            lastActivityMs: Number.NEGATIVE_INFINITY,
            requestCount: 0,
            events: [],
          }
        : null
    this.requestIfDue()
  }

  add(events: MetricEvent[]): void {
    for (const event of events) this.history.add(event)
  }

  /** Adds what was measured before this page followed the run. */
  addEarlier(events: MetricEvent[]): void {
    if (events.length === 0) return
    const liveEvents = this.history.events()
    this.history = new RunHistory()
    this.add(sortEvents([...events, ...liveEvents]))
    this.onHistory(events)
  }

  /** Must be called a few times per second. */
  flush(): void {
    this.requestIfDue()
    for (const [id, parts] of [...this.unsentParts].slice(0, MAX_RECEIVERS_PER_FLUSH)) {
      for (const part of takeNextParts(parts)) this.room.send(id, part)
      if (parts.length === 0) this.unsentParts.delete(id)
    }
  }

  private requestIfDue(): void {
    const request = this.pendingRequest
    if (!request || performance.now() - request.lastActivityMs < RETRY_AFTER_MS) return
    const { hostId, formerHostId, selfId } = this.room.getState()
    const from = hostId === selfId ? formerHostId : hostId
    if (from === null || request.requestCount === MAX_REQUESTS) return
    // A host that is merely slow goes on with its first answer, so the events from the same tab
    // remain valid.
    const events = from === request.from ? request.events : []
    this.pendingRequest = {
      ...request,
      from,
      lastActivityMs: performance.now(),
      requestCount: request.requestCount + 1,
      events,
    }
    this.room.send(from, { type: 'askHistory', run: request.run } satisfies RunMessage)
  }

  /** Called when another tab has missed the beginning of the run. */
  answer(to: PeerId, runId: string): void {
    if (!this.unsentParts.has(to) && this.readStatus()?.run === runId)
      this.unsentParts.set(to, splitHistory(runId, this.history.events()))
  }

  /** Handles a part of the answer. Returns false if the part is invalid. */
  receive(from: PeerId, { run, fields, rows, last: isLastPart }: HistoryPart): boolean {
    const request = this.pendingRequest
    const status = this.readStatus()
    // A part of an earlier answer may arrive late.
    if (!status || !request || request.from !== from || request.run !== run) return true
    const uncheckedEvents = rows.map((row) =>
      Object.fromEntries(fields.map((field, i) => [field, row[i]])),
    )
    const events = readEvents(status, uncheckedEvents)
    if (!events || request.events.length > MAX_RECEIVED_EVENTS) return false
    request.events.push(...events)
    request.lastActivityMs = performance.now()
    if (!isLastPart) return true
    this.pendingRequest = null
    this.addEarlier(request.events)
    return true
  }

  /** Returns the status of the room's run, whose key `run` is the run's id. */
  private readStatus() {
    return readRoomPlan(this.room.getState()).run
  }
}

/** Removes and returns the next part, and as many more as fit into the size of one. */
function takeNextParts(parts: HistoryPart[]): HistoryPart[] {
  let bytes = 0
  const end = parts.findIndex((part) => {
    bytes += JSON.stringify(part).length
    return bytes > PART_LIMITS.maxBytes
  })
  return parts.splice(0, end < 0 ? parts.length : Math.max(1, end))
}

/** Returns the events as tables, which contain the names of the fields only once. */
export function splitHistory(runId: string, events: MetricEvent[]): HistoryPart[] {
  const parts: HistoryPart[] = []
  // Events of one type may differ in their optional fields, so they are grouped by their fields.
  const tables = new Map<string, MetricEvent[]>()
  for (const event of events) {
    const header = listFields(event).join()
    if (!tables.has(header)) tables.set(header, [])
    tables.get(header)?.push(event)
  }
  for (const tableEvents of tables.values()) {
    const fields = listFields(tableEvents[0])
    const rows = tableEvents.map((event) =>
      fields.map((field) => roundNumbers(event[field as keyof MetricEvent])),
    )
    for (const rowsOfPart of splitIntoMessageBatches(rows, PART_LIMITS))
      parts.push({ type: 'history', run: runId, fields, rows: rowsOfPart, last: false })
  }
  return [...parts, { type: 'history', run: runId, fields: [], rows: [], last: true }]
}

const listFields = (event: MetricEvent): string[] =>
  Object.entries(event).flatMap(([field, value]) => (value === undefined ? [] : [field]))

const roundNumbers = (value: unknown): unknown =>
  JSON.parse(
    JSON.stringify(value, (_, item) =>
      typeof item === 'number' && !Number.isInteger(item)
        ? Number(item.toPrecision(SIGNIFICANT_DIGITS))
        : item,
    ),
  )

/**
 * The most events that are kept, for any length of run and number of workers. Together they take at
 * most 2 MB, or 0.9 MB when sent. That gives charts over 600 steps for each of three workers, or 50
 * steps for each of 40.
 */
const MAX_STEP_EVENTS = 2_000
const MAX_EVALUATIONS = 1_000
const MAX_SKETCHES = 120
const MAX_OTHER_EVENTS = 500

/** All measurements of a run since it began. More and more steps are left out as the run grows. */
export class RunHistory {
  private readonly steps = new ThinnedEvents(MAX_STEP_EVENTS)
  private readonly evaluations = new ThinnedEvents(MAX_EVALUATIONS)
  private readonly sketches = new ThinnedEvents(MAX_SKETCHES)
  private others: MetricEvent[] = []

  add(event: MetricEvent): void {
    if (event.type === 'step') this.steps.add(event)
    else if (event.type === 'evaluation') this.evaluations.add(event)
    else if (event.type === 'sketch') this.sketches.add(event)
    else if (this.others.length < MAX_OTHER_EVENTS) this.others.push(event)
  }

  /** Events of the same type and worker are in order. */
  events(): MetricEvent[] {
    return [
      ...this.steps.events(),
      ...this.evaluations.events(),
      ...this.sketches.events(),
      ...this.others,
    ]
  }
}

type EventWithStep = Extract<MetricEvent, { type: 'step' | 'evaluation' | 'sketch' }>

/**
 * Events of some steps at about equal distances. Each of these steps has the events of all workers,
 * because a mean over changing workers would jump.
 */
class ThinnedEvents {
  private byStep = new Map<number, EventWithStep[]>()
  private count = 0
  /** The first step that is far enough from the last one kept. */
  private nextKeptStep = 0
  private stepSpacing = 0

  constructor(readonly limit: number) {}

  add(event: EventWithStep): void {
    let eventsOfStep = this.byStep.get(event.step)
    if (!eventsOfStep) {
      // The first worker to reach a step decides whether it is kept.
      if (event.step < this.nextKeptStep) return
      eventsOfStep = []
      this.byStep.set(event.step, eventsOfStep)
      this.nextKeptStep = event.step + Math.max(1, this.stepSpacing)
    }
    if (eventsOfStep.some(({ rank }) => rank === event.rank)) return
    eventsOfStep.push(event)
    if (++this.count > this.limit) this.thin()
  }

  events(): MetricEvent[] {
    return [...this.byStep.values()].flat()
  }

  /** Keeps every second step, beginning with the first. */
  private thin(): void {
    this.byStep = new Map([...this.byStep].filter((_, i) => i % 2 === 0))
    this.count = this.events().length
    const steps = [...this.byStep.keys()]
    const lastStep = steps[steps.length - 1]
    this.stepSpacing = steps.length > 1 ? Math.floor((lastStep - steps[0]) / (steps.length - 1)) : 0
    this.nextKeptStep = Math.max(this.nextKeptStep, lastStep + this.stepSpacing)
  }
}
