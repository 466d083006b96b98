/*
 * A worker's count of sent bytes must outlive its training thread, which may crash, be reloaded, or
 * be replaced by that of another tab. So every tab remembers the last counts that it has seen, also
 * through a reload. When a worker leaves, the room's host also publishes its count to all tabs.
 */

import { z } from 'zod'
import { type MetricEvent, stepEvent } from '../../engine/index.ts'
import type { TabStorage } from '../../p2p/index.ts'

const STORAGE_KEY = 'tabswarm-sent'

/**
 * The bytes that a worker has sent: vectors (payload), and the headers of their messages (framing).
 */
export const sentSoFarSchema = stepEvent.pick({
  payloadBytes: true,
  framingBytes: true,
  payloadByKind: true,
})
export type SentSoFar = z.output<typeof sentSoFarSchema>

const countsOfRunSchema = z.object({
  run: z.string(),
  byWorker: z.record(z.string(), sentSoFarSchema),
})
type CountsOfRun = z.output<typeof countsOfRunSchema>

/** Counts only grow, so the larger one is the later one. */
export function chooseLaterCount(first?: SentSoFar, second?: SentSoFar): SentSoFar | undefined {
  if (!first || !second) return first ?? second
  return first.payloadBytes >= second.payloadBytes ? first : second
}

/** What each worker of the room's run has sent, as far as this tab knows. */
export class SentBytesByWorker {
  private counts: CountsOfRun | undefined
  private isStored = true

  /** @param storage survives a reload of this tab */
  constructor(private readonly storage?: TabStorage) {
    this.counts = parseCounts(storage?.getItem(STORAGE_KEY))
  }

  update(runId: string, events: readonly MetricEvent[]): void {
    if (this.counts?.run !== runId) this.counts = { run: runId, byWorker: {} }
    const { byWorker } = this.counts
    for (const event of events) {
      if (event.type !== 'step') continue
      const { rank, payloadBytes, framingBytes, payloadByKind } = event
      if (payloadBytes < (byWorker[rank]?.payloadBytes ?? 0)) continue
      byWorker[rank] = { payloadBytes, framingBytes, payloadByKind }
      this.isStored = false
    }
  }

  /**
   * Writes the counts to the storage. `update` does not, because writing all counts after each
   * worker's step would be quadratic in the number of workers.
   */
  store(): void {
    if (this.isStored) return
    this.storage?.setItem(STORAGE_KEY, JSON.stringify(this.counts))
    this.isStored = true
  }

  find(runId: string, worker: number): SentSoFar | undefined {
    return this.counts?.run === runId ? this.counts.byWorker[worker] : undefined
  }
}

function parseCounts(json: string | null | undefined): CountsOfRun | undefined {
  try {
    return countsOfRunSchema.safeParse(JSON.parse(json ?? 'null')).data
  } catch {
    return undefined
  }
}
