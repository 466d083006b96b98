/*
 * A worker's count of sent bytes outlives its training thread, which may crash, be reloaded, or be
 * replaced by that of another tab. Two records keep the count: the room's plan has the last one
 * that reached the host, and the worker's own tab has the last one that it has shown.
 */

import { z } from 'zod'
import { type StepEvent, stepEvent } from '../../engine/index.ts'
import type { TabStorage } from '../../p2p/index.ts'

const STORAGE_KEY = 'tabswarm-sent'

export const sentSoFar = stepEvent.pick({
  payloadBytes: true,
  framingBytes: true,
  payloadByKind: true,
})
export type SentSoFar = z.output<typeof sentSoFar>

const ownRecord = z.object({ run: z.string(), worker: z.int(), sent: sentSoFar })
type OwnRecord = z.output<typeof ownRecord>

export const toSentSoFar = (step: StepEvent): SentSoFar => ({
  payloadBytes: step.payloadBytes,
  framingBytes: step.framingBytes,
  payloadByKind: step.payloadByKind,
})

/** Counts only grow, so the larger one is the later one. */
export function chooseLaterCount(first?: SentSoFar, second?: SentSoFar): SentSoFar | undefined {
  if (!first || !second) return first ?? second
  return first.payloadBytes >= second.payloadBytes ? first : second
}

/** What this tab's worker has sent. */
export class OwnSentBytes {
  private record: OwnRecord | undefined

  /** @param storage survives a reload of this tab */
  constructor(private readonly storage?: TabStorage) {
    this.record = parseRecord(storage?.getItem(STORAGE_KEY))
  }

  update(run: string, step: StepEvent): void {
    this.record = { run, worker: step.rank, sent: toSentSoFar(step) }
    this.storage?.setItem(STORAGE_KEY, JSON.stringify(this.record))
  }

  find(run: string, worker: number): SentSoFar | undefined {
    const { record } = this
    return record?.run === run && record.worker === worker ? record.sent : undefined
  }
}

function parseRecord(json: string | null | undefined): OwnRecord | undefined {
  try {
    return ownRecord.safeParse(JSON.parse(json ?? 'null')).data
  } catch {
    return undefined
  }
}
