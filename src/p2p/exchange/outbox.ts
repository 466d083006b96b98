import { countChunkHeaderBytes } from '../wire/chunks.ts'
import { encodeFrame, type Frame, type FrameArray } from '../wire/frame.ts'
import { countFrame, countPayloadByKind } from '../wire/frame-count.ts'
import { ENTRY_BYTES, HEADER_BYTES } from '../wire/frame-layout.ts'
import { addBytes, addPayload, zeroBytes, zeroPayload } from '../wire/ledger.ts'
import type { PeerId, Transport } from '../wire/types.ts'

/** Encodes a worker's frames, passes them to the transport and counts them as the links do. */
export class Outbox {
  readonly sent = zeroBytes()
  readonly sentByKind = zeroPayload()
  /** Time spent on writing frames, and on passing them to the transport, in milliseconds. */
  writeMs = 0
  sendMs = 0

  constructor(
    private readonly transport: Transport,
    private readonly maxFrameBytes: number,
    private readonly chunkBytes?: number,
  ) {}

  /** Sends the same frame to several peers. It is encoded only once. */
  send(to: readonly PeerId[], frame: Frame, isCounted = true): void {
    if (to.length === 0) return
    const began = performance.now()
    const message = encodeFrame(frame, this.maxFrameBytes)
    const count = countFrame(message, countChunkHeaderBytes(message.byteLength, this.chunkBytes))
    const byKind = countPayloadByKind(message)
    for (let i = 0; isCounted && i < to.length; i++) {
      addBytes(this.sent, count)
      addPayload(this.sentByKind, byKind)
    }
    const start = performance.now()
    this.writeMs += start - began
    this.handOver(to, message)
    this.sendMs += performance.now() - start
  }

  /** Counts a frame of dense float32 training vectors without writing it. */
  countDense(arrays: readonly FrameArray[]): void {
    const headers = HEADER_BYTES + ENTRY_BYTES * arrays.length
    const payload = arrays.reduce((sum, { message }) => sum + 4 * message.size, 0)
    addBytes(this.sent, {
      payload,
      framing: headers + countChunkHeaderBytes(headers + payload, this.chunkBytes),
      control: 0,
    })
    for (const { kind, message } of arrays)
      if (kind !== 'evaluation') this.sentByKind[kind] += 4 * message.size
  }

  private handOver(to: readonly PeerId[], message: ArrayBuffer): void {
    if (this.transport.sendToAll) {
      this.transport.sendToAll(to, message)
      return
    }
    // The transport takes ownership of a buffer, so all peers but the last get a copy.
    to.forEach((peer, i) => {
      this.transport.send(peer, i < to.length - 1 ? message.slice(0) : message)
    })
  }

  /**
   * Sends a frame to each rank; ranks with the same array object share one. Starts with the next
   * rank and wraps around, so that when all send to all, no worker is the first receiver of all
   * others.
   */
  sendEach(
    members: readonly PeerId[],
    rank: number,
    arrays: ReadonlyMap<number, FrameArray[]>,
    createFrame: (arrays: FrameArray[]) => Frame,
    isCounted: boolean,
  ): void {
    const size = members.length
    const ranks = [...arrays.keys()].sort(
      (a, b) => ((a - rank + size) % size) - ((b - rank + size) % size),
    )
    for (const own of new Set(arrays.values())) {
      const to = ranks.filter((j) => arrays.get(j) === own).map((j) => members[j])
      this.send(to, createFrame(own), isCounted)
    }
  }
}
