import { payloadKinds } from '../base/message.ts'
import type { Communicator, SentBytes } from './communicator.ts'
import type { PayloadByKind } from './events.ts'

/** What a worker has counted since the run began. This is plain data that can be saved. */
export interface Totals {
  seconds: number
  /** spent in pauses and evaluations */
  otherMs: number
  sent: SentBytes & { byKind: PayloadByKind }
  serverScalars: { up: number; down: number }
  /** waiting time by the rank of the worker that came last */
  waitedForMs: Record<string, number>
}

/** Counts a worker's time and bytes, and adds what it had counted before it was saved. */
export class Counters {
  /** spent in pauses and evaluations */
  otherMs: number
  private readonly serverScalars: Totals['serverScalars']
  private startedMs = performance.now()

  constructor(
    private readonly communicator: Communicator,
    private readonly before: Totals | undefined,
  ) {
    this.otherMs = before?.otherMs ?? 0
    this.serverScalars = { ...(before?.serverScalars ?? { up: 0, down: 0 }) }
  }

  /** Starts the clock. */
  start(): void {
    this.startedMs = performance.now()
  }

  countServerScalars(up: number, down: number): void {
    this.serverScalars.up += up
    this.serverScalars.down += down
  }

  seconds(): number {
    return (this.before?.seconds ?? 0) + (performance.now() - this.startedMs) / 1000
  }

  sent(): Totals['sent'] {
    const now = { ...this.communicator.sentBytes(), byKind: this.communicator.sentBytesByKind() }
    if (!this.before) return now
    const { payload, framing, control, byKind } = this.before.sent
    for (const kind of payloadKinds) now.byKind[kind] += byKind[kind]
    return {
      payload: now.payload + payload,
      framing: now.framing + framing,
      control: now.control + control,
      byKind: now.byKind,
    }
  }

  /** waiting time by the rank of the worker that came last */
  waitedForMs(): Map<number, number> {
    const now = new Map(this.communicator.roundTimes().waitedForMs)
    for (const [rank, ms] of Object.entries(this.before?.waitedForMs ?? {}))
      now.set(Number(rank), (now.get(Number(rank)) ?? 0) + ms)
    return now
  }

  totals(): Totals {
    return {
      seconds: this.seconds(),
      otherMs: this.otherMs,
      sent: this.sent(),
      serverScalars: { ...this.serverScalars },
      waitedForMs: Object.fromEntries(this.waitedForMs()),
    }
  }
}
