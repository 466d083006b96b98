import type { MetricEvent } from '../../engine/index.ts'
import type { WorkerPace } from './limits.ts'

interface Sums {
  steps: number
  busyMs: number
  exchangeMs: number
  waitedForMs: Map<number, number>
}

/**
 * Measures how the workers of a run spend their time. Means leave out the first step, which
 * includes set-up.
 */
export class PaceMeter {
  private readonly sums = new Map<number, Sums>()

  add(event: MetricEvent): void {
    if (event.type !== 'step') return
    const { rank, computeMs, encodeMs, sendMs, waitMs, waitedFor, waitedForMs } = event
    const sums = this.sums.get(rank)
    if (!sums) {
      this.sums.set(rank, { steps: 0, busyMs: 0, exchangeMs: 0, waitedForMs: new Map() })
      return
    }
    sums.steps++
    sums.busyMs += computeMs + encodeMs
    sums.exchangeMs += sendMs + waitMs
    if (waitedFor !== null && waitedForMs !== null) sums.waitedForMs.set(waitedFor, waitedForMs)
  }

  workers(): WorkerPace[] {
    return [...this.sums]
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
