import type { MetricEvent } from '../../engine/index.ts'
import type { WorkerPace } from './bottleneck.ts'

interface TimeTotals {
  steps: number
  busyMs: number
  exchangeMs: number
  /** The total time since the start that this worker has waited for each other one, by its rank. */
  waitedForMs: Map<number, number>
}

/**
 * Measures how the workers of a run spend their time. Means leave out the first step, which
 * includes set-up.
 */
export class PaceMeter {
  private readonly totalsByRank = new Map<number, TimeTotals>()

  add(event: MetricEvent): void {
    if (event.type !== 'step') return
    const { rank, computeMs, encodeMs, sendMs, waitMs, waitedFor, waitedForMs } = event
    const totals = this.totalsByRank.get(rank)
    if (!totals) {
      this.totalsByRank.set(rank, { steps: 0, busyMs: 0, exchangeMs: 0, waitedForMs: new Map() })
      return
    }
    totals.steps++
    totals.busyMs += computeMs + encodeMs
    totals.exchangeMs += sendMs + waitMs
    // `waitedFor` is the rank whose message came last. The event's `waitedForMs` is already the
    // total for that rank since the start, so it replaces the earlier value.
    if (waitedFor !== null && waitedForMs !== null) totals.waitedForMs.set(waitedFor, waitedForMs)
  }

  /** Returns each worker's mean times per step, and its total waits for other workers, by rank. */
  listWorkerPaces(): WorkerPace[] {
    return [...this.totalsByRank]
      .filter(([, { steps }]) => steps > 0)
      .map(([rank, { steps, busyMs, exchangeMs, waitedForMs }]) => ({
        rank,
        busyMs: busyMs / steps,
        exchangeMs: exchangeMs / steps,
        waitedFor: [...waitedForMs].map(([rank, ms]) => ({ rank, ms })),
      }))
      .sort((a, b) => a.rank - b.rank)
  }
}
