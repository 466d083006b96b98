import { countChunkHeaderBytes } from '../wire/chunks.ts'
import { chooseArrayCoding } from '../wire/codec.ts'
import { encodeFrame, type Frame, type FrameArray, type RoundFrame } from '../wire/frame.ts'
import { countFrame, countPayloadByKind } from '../wire/frame-count.ts'
import { ENTRY_BYTES, HEADER_BYTES, padToFourBytes } from '../wire/frame-layout.ts'
import { addBytes, addPayload, zeroBytes, zeroPayload } from '../wire/ledger.ts'
import type { PeerId, Transport } from '../wire/types.ts'
import { listDeviceMessages } from './device-links.ts'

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
    private readonly handOverOnDevice: (to: PeerId, frame: RoundFrame) => void,
    private readonly maxFrameBytes: number,
    private readonly chunkBytes?: number,
  ) {}

  /** Sends the same frame to several peers. It is encoded only once. */
  send(recipients: readonly PeerId[], frame: Frame): void {
    if (recipients.length === 0) return
    if (frame.type === 'round' && listDeviceMessages(frame.arrays).length > 0)
      return this.sendOnDevice(recipients, frame)
    const writeStartMs = performance.now()
    const message = encodeFrame(frame, this.maxFrameBytes)
    const byteCount = countFrame(
      message,
      countChunkHeaderBytes(message.byteLength, this.chunkBytes),
    )
    const payloadByKind = countPayloadByKind(message)
    for (let i = 0; i < recipients.length; i++) {
      addBytes(this.sent, byteCount)
      addPayload(this.sentByKind, payloadByKind)
    }
    const sendStartMs = performance.now()
    this.writeMs += sendStartMs - writeStartMs
    this.handOver(recipients, message)
    this.sendMs += performance.now() - sendStartMs
  }

  /** Counts the bytes that the frame would have. Vectors for evaluations are never on a device. */
  private sendOnDevice(recipients: readonly PeerId[], frame: RoundFrame): void {
    let [payload, length] = [0, HEADER_BYTES]
    for (const { kind, message } of frame.arrays) {
      const bytes = countArrayBytes(message)
      payload += bytes
      length += ENTRY_BYTES + padToFourBytes(bytes)
      if (kind !== 'evaluation') this.sentByKind[kind] += recipients.length * bytes
    }
    const framing = length - payload + countChunkHeaderBytes(length, this.chunkBytes)
    for (const peer of recipients) {
      addBytes(this.sent, { payload, framing, control: 0 })
      this.handOverOnDevice(peer, frame)
    }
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
  ): void {
    const size = members.length
    const ranks = [...arraysByRank.keys()].sort(
      (a, b) => ((a - ownRank + size) % size) - ((b - ownRank + size) % size),
    )
    for (const frameArrays of new Set(arraysByRank.values())) {
      const recipients = ranks
        .filter((j) => arraysByRank.get(j) === frameArrays)
        .map((j) => members[j])
      this.send(recipients, createFrame(frameArrays))
    }
  }
}

function countArrayBytes(message: FrameArray['message']): number {
  if (message.kind === 'device') return message.bytes
  return message.kind === 'sum' ? 4 * message.size : chooseArrayCoding(message).bytes
}
