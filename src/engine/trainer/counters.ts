/*
 * Counts the time that a worker has spent and the bytes that it has sent. The counts go on across a
 * save and a restore.
 */

import { payloadKinds } from '../base/message.ts'
import type { Communicator, SentBytes } from './communicator.ts'
import type { PayloadByKind } from './events.ts'

/** What a worker has counted since the run began. This is plain data that can be saved. */
export interface Totals {
  seconds: number
  /** spent in pauses and evaluations */
  otherMs: number
  /**
   * bytes of vectors (`payload`), of their headers (`framing`) and of other messages (`control`)
   */
  sent: SentBytes & { byKind: PayloadByKind }
  /** The floats that would go to a parameter server and back, which is how papers count cost. */
  serverScalars: { up: number; down: number }
  /** waiting time by the rank of the worker that came last */
  waitedForMs: Record<string, number>
}

/** Adds what is counted now to `savedTotals`, the counts of a restored worker. */
export class Counters {
  /** spent in pauses and evaluations */
  otherMs: number
  private readonly serverScalars: Totals['serverScalars']
  private startedMs = performance.now()

  constructor(
    private readonly communicator: Communicator,
    private readonly savedTotals: Totals | undefined,
  ) {
    this.otherMs = savedTotals?.otherMs ?? 0
    this.serverScalars = { ...(savedTotals?.serverScalars ?? { up: 0, down: 0 }) }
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
    return (this.savedTotals?.seconds ?? 0) + (performance.now() - this.startedMs) / 1000
  }

  sent(): Totals['sent'] {
    const currentBytes = {
      ...this.communicator.sentBytes(),
      byKind: this.communicator.sentBytesByKind(),
    }
    if (!this.savedTotals) return currentBytes
    const { payload, framing, control, byKind } = this.savedTotals.sent
    for (const kind of payloadKinds) currentBytes.byKind[kind] += byKind[kind]
    return {
      payload: currentBytes.payload + payload,
      framing: currentBytes.framing + framing,
      control: currentBytes.control + control,
      byKind: currentBytes.byKind,
    }
  }

  /** waiting time by the rank of the worker that came last */
  waitedForMs(): Map<number, number> {
    const waitMsByRank = new Map(this.communicator.roundTimes().waitedForMs)
    for (const [rank, ms] of Object.entries(this.savedTotals?.waitedForMs ?? {}))
      waitMsByRank.set(Number(rank), (waitMsByRank.get(Number(rank)) ?? 0) + ms)
    return waitMsByRank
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
