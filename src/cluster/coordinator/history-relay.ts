/*
 * Sends a run's *history*, its metric events so far, to tabs that have missed them: a tab that
 * joins late, or any tab in a run that continues from a checkpoint. Such a tab asks the room's
 * host, or the former host if it is the host itself.
 */

import { z } from 'zod'
import { type MetricEvent, sortEvents } from '../../engine/index.ts'
import type { PeerId, Room } from '../../p2p/index.ts'
import { readEvents } from './metrics-relay.ts'
import { PartTransfer } from './part-transfer.ts'
import { readRoomPlan } from './plan.ts'
import { RunHistory } from './run-history.ts'

/** Training continues meanwhile, so the parts are small. */
const PART_BYTES = 2 ** 16
const MAX_HISTORY_BYTES = 2 ** 24
/** Encoding takes time, so a tab that asks again this soon gets the same answer. */
const MIN_ANSWER_AGE_MS = 2_000
const MAX_ANSWER_IDLE_MS = 60_000
/** Significant digits of numbers that are not whole: more than any chart shows. */
const SIGNIFICANT_DIGITS = 5

/** Events travel as tables, which contain the names of the fields only once. */
const tablesSchema = z
  .array(
    z.object({
      fields: z.array(z.string().max(60)).max(100),
      rows: z.array(z.array(z.unknown()).max(100)).max(10_000),
    }),
  )
  .max(100)

export class HistoryRelay {
  private history = new RunHistory()
  /** The id of the run whose beginning this page has missed. */
  private missedRunId: string | undefined
  /** The history as it was when each tab asked for its first part. */
  private readonly answers = new Map<PeerId, { bytes: Uint8Array; usedAtMs: number }>()
  private readonly transfer: PartTransfer

  constructor(
    private readonly room: Room,
    private readonly onHistory: (events: MetricEvent[]) => void,
  ) {
    this.transfer = new PartTransfer(room, 'history', {
      partBytes: PART_BYTES,
      maxBytes: MAX_HISTORY_BYTES,
      listWanted: () => {
        const { hostId, formerHostId, selfId } = room.getState()
        const from = hostId === selfId ? formerHostId : hostId
        // The host may still be reading the history of a continued run from its storage.
        const { run: status } = readRoomPlan(room.getState())
        if (status?.continued && status.phase === 'preparing') return []
        return from && this.missedRunId ? [{ from, item: this.missedRunId }] : []
      },
      findOffer: (to, runId, offset) =>
        readRoomPlan(room.getState()).run?.run === runId ? this.answer(to, offset) : null,
      onArrival: (from, bytes) => this.receive(from, bytes),
    })
  }

  /** Called when another run begins. `needsHistory` is true if it began without this tab. */
  begin(runId: string | undefined, { needsHistory }: { needsHistory: boolean }): void {
    this.history = new RunHistory()
    this.answers.clear()
    this.missedRunId = needsHistory ? runId : undefined
    this.transfer.update()
  }

  add(events: MetricEvent[]): void {
    for (const event of events) this.history.add(event)
  }

  /**
   * Adds what was measured before this page followed the run.
   * @param toShared returns what other tabs may get of an event
   */
  addEarlier(
    events: MetricEvent[],
    toShared = (event: MetricEvent): MetricEvent | [] => event,
  ): void {
    if (events.length === 0) return
    const liveEvents = this.history.events()
    this.history = new RunHistory()
    this.add(sortEvents([...events.flatMap(toShared), ...liveEvents]))
    this.onHistory(events)
  }

  tick(): void {
    this.transfer.requestIfDue()
    for (const [id, { usedAtMs }] of this.answers)
      if (performance.now() - usedAtMs > MAX_ANSWER_IDLE_MS) this.answers.delete(id)
  }

  private answer(to: PeerId, offset: number) {
    const nowMs = performance.now()
    const earlier = this.answers.get(to)
    const isCurrent = earlier && (offset > 0 || nowMs - earlier.usedAtMs < MIN_ANSWER_AGE_MS)
    const bytes = isCurrent ? earlier.bytes : encodeHistory(this.history.events())
    this.answers.set(to, { bytes, usedAtMs: nowMs })
    return { bytes }
  }

  private receive(from: PeerId, bytes: Uint8Array): void {
    const status = readRoomPlan(this.room.getState()).run
    if (!status) return
    const uncheckedEvents = decodeHistory(bytes)
    const events = uncheckedEvents && readEvents(status, uncheckedEvents)
    if (!events) return this.room.banPeer(from, 'it sent metrics that cannot be')
    this.missedRunId = undefined
    this.addEarlier(events)
  }
}

export function encodeHistory(events: MetricEvent[]): Uint8Array {
  // Events of one type may differ in their optional fields, so they are grouped by their fields.
  const groups = Map.groupBy(events, (event) => listFields(event).join())
  const tables = [...groups.values()].map((group) => {
    const fields = listFields(group[0])
    const rows = group.map((event) => fields.map((field) => event[field as keyof MetricEvent]))
    return { fields, rows }
  })
  return new TextEncoder().encode(JSON.stringify(tables, roundNumber))
}

/** Returns null for bytes that are not such tables. */
export function decodeHistory(bytes: Uint8Array): unknown[] | null {
  try {
    return tablesSchema
      .parse(JSON.parse(new TextDecoder().decode(bytes)))
      .flatMap(({ fields, rows }) =>
        rows.map((row) => Object.fromEntries(fields.map((field, i) => [field, row[i]]))),
      )
  } catch {
    return null
  }
}

const listFields = (event: MetricEvent): string[] =>
  Object.entries(event).flatMap(([field, value]) => (value === undefined ? [] : [field]))

const roundNumber = (_key: string, value: unknown): unknown =>
  typeof value === 'number' && !Number.isInteger(value)
    ? Number(value.toPrecision(SIGNIFICANT_DIGITS))
    : value
