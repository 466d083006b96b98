import type { PeerId, Room } from '../../p2p/index.ts'
import type { RunMessage } from './plan.ts'
import { findTabName } from './workers.ts'

const ANSWER_TIMEOUT_MS = 10_000

interface PendingRequest {
  resolve(refusal: string | null): void
  timer: ReturnType<typeof setTimeout>
}

/** The requests that this tab has sent to the host, and whose answers have not arrived yet. */
export class PendingRequests {
  private readonly requests = new Map<number, PendingRequest>()
  private nextRequestId = 0

  constructor(private readonly room: Room) {}

  /** Resolves with null if the host has carried out the request, and otherwise with the reason. */
  send(hostId: PeerId, request: unknown): Promise<string | null> {
    const id = this.nextRequestId++
    const giveUp = () =>
      this.onAnswer(id, `${findTabName(this.room, hostId)} does not answer. Try again.`)
    return new Promise((resolve) => {
      this.requests.set(id, { resolve, timer: setTimeout(giveUp, ANSWER_TIMEOUT_MS) })
      this.room.send(hostId, { type: 'ask', id, ask: request } satisfies RunMessage)
    })
  }

  onAnswer(id: number, refusal: string | null): void {
    const request = this.requests.get(id)
    if (!request) return
    this.requests.delete(id)
    clearTimeout(request.timer)
    request.resolve(refusal)
  }

  close(): void {
    for (const { timer } of this.requests.values()) clearTimeout(timer)
  }
}
