import { countChunkHeaderBytes } from '../wire/chunks.ts'
import { encodeFrame, type Frame, type FrameArray } from '../wire/frame.ts'
import { countFrame, countPayloadByKind } from '../wire/frame-count.ts'
import { ENTRY_BYTES, HEADER_BYTES } from '../wire/frame-layout.ts'
import { addBytes, addPayload, zeroBytes, zeroPayload } from '../wire/ledger.ts'
import type { PeerId, Transport } from '../wire/types.ts'

/**
 * Encodes a worker's *frames* (its messages to other workers), and passes them to the transport. It
 * counts their bytes in the same way as the WebRTC links between tabs do.
 */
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
  send(recipients: readonly PeerId[], frame: Frame, isCounted = true): void {
    if (recipients.length === 0) return
    const writeStartMs = performance.now()
    const message = encodeFrame(frame, this.maxFrameBytes)
    const byteCount = countFrame(
      message,
      countChunkHeaderBytes(message.byteLength, this.chunkBytes),
    )
    const payloadByKind = countPayloadByKind(message)
    for (let i = 0; isCounted && i < recipients.length; i++) {
      addBytes(this.sent, byteCount)
      addPayload(this.sentByKind, payloadByKind)
    }
    const sendStartMs = performance.now()
    this.writeMs += sendStartMs - writeStartMs
    this.handOver(recipients, message)
    this.sendMs += performance.now() - sendStartMs
  }

  /**
   * Adds the bytes of a frame of dense float32 training vectors to the counts, without encoding or
   * sending it.
   */
  countDense(arrays: readonly FrameArray[]): void {
    const headerBytes = HEADER_BYTES + ENTRY_BYTES * arrays.length
    const payloadBytes = arrays.reduce(
      (sum, { message }) => sum + Float32Array.BYTES_PER_ELEMENT * message.size,
      0,
    )
    addBytes(this.sent, {
      payload: payloadBytes,
      framing: headerBytes + countChunkHeaderBytes(headerBytes + payloadBytes, this.chunkBytes),
      control: 0,
    })
    for (const { kind, message } of arrays)
      if (kind !== 'evaluation')
        this.sentByKind[kind] += Float32Array.BYTES_PER_ELEMENT * message.size
  }

  private handOver(recipients: readonly PeerId[], message: ArrayBuffer): void {
    if (this.transport.sendToAll) {
      this.transport.sendToAll(recipients, message)
      return
    }
    // The transport takes ownership of a buffer, so all peers but the last get a copy.
    recipients.forEach((peer, i) => {
      this.transport.send(peer, i < recipients.length - 1 ? message.slice(0) : message)
    })
  }

  /**
   * Sends a frame to each rank; ranks with the same array object share one frame. Sending starts
   * with the rank after this worker's own and wraps around, so that the workers do not all send to
   * the same receiver first.
   */
  sendEach(
    members: readonly PeerId[],
    ownRank: number,
    arraysByRank: ReadonlyMap<number, FrameArray[]>,
    createFrame: (arrays: FrameArray[]) => Frame,
    isCounted: boolean,
  ): void {
    const size = members.length
    const ranks = [...arraysByRank.keys()].sort(
      (a, b) => ((a - ownRank + size) % size) - ((b - ownRank + size) % size),
    )
    for (const frameArrays of new Set(arraysByRank.values())) {
      const recipients = ranks
        .filter((j) => arraysByRank.get(j) === frameArrays)
        .map((j) => members[j])
      this.send(recipients, createFrame(frameArrays), isCounted)
    }
  }
}
