/*
 * A data channel carries messages of limited size, so a long message is cut into chunks. Each
 * begins with
 *
 *      0  u8   version            4  u32  message id, counted by the sender, wraps
 *      1  u8   kind, see below    8  u32  length of the whole message in bytes
 *                                12  u32  where this chunk begins in it
 *      2  u16  zero              16       the bytes
 *
 * All numbers are little-endian. The channel is reliable and ordered, and a link never interleaves
 * two messages. So anything but the next chunk of the current message is an error of the other
 * side: it is reported, the message is dropped, and reading continues with the next message.
 */

import { MAX_MESSAGE_BYTES } from './frame-layout.ts'

/**
 * What a message carries, with its code in the header: control messages of the room, a frame of a
 * training round, sums of tables, or a part of a worker's state, a trained model, imported weights
 * or a run's history.
 */
const kindCodes = {
  control: 1,
  frame: 2,
  worker: 3,
  model: 4,
  sums: 5,
  weights: 6,
  history: 7,
} as const
export type TrafficKind = keyof typeof kindCodes
/** The kinds of binary messages. Each has a receiver of its own (room/transfers.ts). */
export type DataKind = Exclude<TrafficKind, 'control'>

/**
 * Length of a chunk with its header, unless the channel's limit is lower. Every WebRTC
 * implementation supports this length.
 */
export const DEFAULT_CHUNK_BYTES = 65_536
export const CHUNK_HEADER_BYTES = 16
const TRANSFER_DEADLINE_MS = 30_000

const VERSION = 1
/**
 * The most memory that is reserved because a sender announces a long message. Beyond that, the
 * buffer is at most twice as large as what has arrived.
 */
const MAX_PREALLOCATED_BYTES = 2 ** 20

export type ChunkFault =
  /** The chunk is too short, or has another version or an unknown kind. */
  | 'not-a-chunk'
  /** The message would exceed the limit. */
  | 'too-large'
  /** The chunk does not continue the current message, or there is none. */
  | 'out-of-order'
  /** The chunk disagrees with the first one about length or kind, or exceeds the length. */
  | 'inconsistent'
  /** A new message began before the last one was complete. */
  | 'interrupted'
  /** The next chunk of the current message is overdue. */
  | 'deadline'

/** Result of one chunk: a complete message, a lost one, or (rarely) both. */
export interface Reassembled {
  message?: { kind: TrafficKind; bytes: ArrayBuffer }
  fault?: ChunkFault
}

/** Returns the number of bytes in chunk headers that a link adds to a message of this length. */
export function countChunkHeaderBytes(
  messageLength: number,
  chunkBytes = DEFAULT_CHUNK_BYTES,
): number {
  return (
    CHUNK_HEADER_BYTES * Math.max(1, Math.ceil(messageLength / (chunkBytes - CHUNK_HEADER_BYTES)))
  )
}

/**
 * Cuts a message into chunks of at most `chunkBytes`, including the header. Each has a buffer of
 * its own.
 */
export function* cutIntoChunks(
  kind: TrafficKind,
  id: number,
  message: ArrayBuffer,
  chunkBytes = DEFAULT_CHUNK_BYTES,
): Generator<ArrayBuffer, void> {
  const dataBytesPerChunk = chunkBytes - CHUNK_HEADER_BYTES
  let offset = 0
  do {
    const bytes = new Uint8Array(
      message,
      offset,
      Math.min(dataBytesPerChunk, message.byteLength - offset),
    )
    const chunk = new Uint8Array(CHUNK_HEADER_BYTES + bytes.length)
    const view = new DataView(chunk.buffer)
    view.setUint8(0, VERSION)
    view.setUint8(1, kindCodes[kind])
    view.setUint32(4, id, true)
    view.setUint32(8, message.byteLength, true)
    view.setUint32(12, offset, true)
    chunk.set(bytes, CHUNK_HEADER_BYTES)
    yield chunk.buffer
    offset += dataBytesPerChunk
  } while (offset < message.byteLength)
}

/** The callbacks for an incoming message that has been admitted. */
export interface TransferObserver {
  onProgress?(receivedBytes: number): void
  /** Called once, when the message is complete or lost. */
  onEnd?(): void
}

interface Transfer {
  observer: TransferObserver
  kind: TrafficKind
  id: number
  length: number
  bytes: Uint8Array<ArrayBuffer>
  receivedBytes: number
  lastChunkMs: number
}

interface Chunk {
  kind: TrafficKind
  id: number
  length: number
  offset: number
  bytes: Uint8Array<ArrayBuffer>
}

export interface ReassemblerOptions {
  /** Longest message accepted, checked when a message begins; default MAX_MESSAGE_BYTES. */
  maxMessageBytes?: () => number | undefined
  /**
   * Asked when a message begins. With null, its chunks are skipped, which is no fault. By default,
   * all are admitted.
   */
  admit?: (kind: TrafficKind, bytes: number) => TransferObserver | null
  /** Milliseconds after its last chunk when an incomplete message is given up. */
  deadlineMs?: number
  /** Returns the time in milliseconds, on any clock that never jumps. */
  now?: () => number
}

/** Puts the messages of one channel together again. Never throws, whatever arrives. */
export class Reassembler {
  private transfer: Transfer | null = null
  /**
   * Id of a message that was skipped or reported as lost. Its remaining chunks need no further
   * report.
   */
  private lostId: number | null = null
  private readonly maxMessageBytes: () => number | undefined
  private readonly admit: NonNullable<ReassemblerOptions['admit']>
  private readonly deadlineMs: number
  private readonly now: () => number

  constructor({
    maxMessageBytes = () => undefined,
    admit = () => ({}),
    deadlineMs = TRANSFER_DEADLINE_MS,
    now = () => performance.now(),
  }: ReassemblerOptions = {}) {
    this.maxMessageBytes = maxMessageBytes
    this.admit = admit
    this.deadlineMs = deadlineMs
    this.now = now
  }

  /** Bytes of memory held for the current message. */
  get heldBytes(): number {
    return this.transfer?.bytes.length ?? 0
  }

  accept(data: ArrayBuffer): Reassembled {
    const deadlineFault = this.expire()
    const result = this.processChunk(data)
    return deadlineFault && !result.fault ? { ...result, fault: deadlineFault } : result
  }

  /**
   * Drops and reports a message whose next chunk is overdue. Must be called at intervals, so that a
   * message that never ends does not hold memory.
   */
  expire(): ChunkFault | undefined {
    if (!this.transfer || this.now() - this.transfer.lastChunkMs <= this.deadlineMs)
      return undefined
    return this.dropTransfer('deadline')
  }

  /** Releases the memory of the current message. */
  releaseTransfer(): void {
    this.transfer?.observer.onEnd?.()
    this.transfer = null
  }

  private processChunk(data: ArrayBuffer): Reassembled {
    const chunk = readChunk(data)
    if (!chunk) return { fault: this.dropTransfer('not-a-chunk') }
    if (chunk.offset === 0) {
      const fault = this.transfer ? this.dropTransfer('interrupted') : undefined
      this.lostId = null
      if (chunk.length > (this.maxMessageBytes() ?? MAX_MESSAGE_BYTES))
        return { fault: this.markLost(chunk.id, 'too-large') }
      const observer = this.admit(chunk.kind, chunk.length)
      if (!observer) {
        this.lostId = chunk.id
        return { fault }
      }
      this.transfer = {
        ...chunk,
        observer,
        bytes: new Uint8Array(Math.min(chunk.length, MAX_PREALLOCATED_BYTES)),
        receivedBytes: 0,
        lastChunkMs: 0,
      }
      return { fault, ...this.append(this.transfer, chunk) }
    }
    if (!this.transfer && chunk.id === this.lostId) return {}
    if (!this.transfer) return { fault: this.markLost(chunk.id, 'out-of-order') }
    return this.append(this.transfer, chunk)
  }

  private append(transfer: Transfer, chunk: Chunk): Reassembled {
    if (chunk.id !== transfer.id || chunk.offset !== transfer.receivedBytes)
      return { fault: this.dropTransfer('out-of-order') }
    const end = transfer.receivedBytes + chunk.bytes.length
    const makesNoProgress = chunk.bytes.length === 0 && transfer.length > 0
    const matchesHeader = chunk.length === transfer.length && chunk.kind === transfer.kind
    if (!matchesHeader || end > transfer.length || makesNoProgress)
      return { fault: this.dropTransfer('inconsistent') }
    if (end > transfer.bytes.length) {
      const grownBuffer = new Uint8Array(
        Math.min(transfer.length, Math.max(end, 2 * transfer.bytes.length)),
      )
      grownBuffer.set(transfer.bytes.subarray(0, transfer.receivedBytes))
      transfer.bytes = grownBuffer
    }
    transfer.bytes.set(chunk.bytes, transfer.receivedBytes)
    transfer.receivedBytes = end
    transfer.lastChunkMs = this.now()
    if (end < transfer.length) {
      transfer.observer.onProgress?.(end)
      return {}
    }
    this.releaseTransfer()
    return { message: { kind: transfer.kind, bytes: transfer.bytes.buffer } }
  }

  private dropTransfer(fault: ChunkFault): ChunkFault {
    if (!this.transfer) return fault
    return this.markLost(this.transfer.id, fault)
  }

  private markLost(id: number, fault: ChunkFault): ChunkFault {
    this.releaseTransfer()
    this.lostId = id
    return fault
  }
}

function readChunk(data: ArrayBuffer): Chunk | null {
  if (data.byteLength < CHUNK_HEADER_BYTES) return null
  const view = new DataView(data)
  const code = view.getUint8(1)
  const kind = (Object.keys(kindCodes) as TrafficKind[]).find(
    (candidate) => kindCodes[candidate] === code,
  )
  if (!kind || view.getUint8(0) !== VERSION || view.getUint16(2, true) !== 0) return null
  return {
    kind,
    id: view.getUint32(4, true),
    length: view.getUint32(8, true),
    offset: view.getUint32(12, true),
    bytes: new Uint8Array(data, CHUNK_HEADER_BYTES),
  }
}
