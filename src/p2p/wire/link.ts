/*
 * Sends long messages over a WebRTC data channel, which takes only short ones and must not be
 * filled too fast. A *link* adds chunking (chunks.ts), back-pressure and byte counts. A *frame* is
 * a message with training vectors. Bytes are counted as *payload* (those vectors), *framing* (their
 * headers) or *control* (all else).
 */

import {
  CHUNK_HEADER_BYTES,
  type ChunkFault,
  countChunkHeaderBytes,
  cutIntoChunks,
  DEFAULT_CHUNK_BYTES,
  Reassembler,
  type ReassemblerOptions,
  type TrafficKind,
} from './chunks.ts'
import { countFrame, countPayloadByKind } from './frame-count.ts'
import { MAX_MESSAGE_BYTES } from './frame-layout.ts'
import {
  addBytes,
  addPayload,
  type ByteCount,
  type LinkCounts,
  type PayloadByKind,
  zeroLinkCounts,
  zeroPayload,
} from './ledger.ts'

/**
 * The part of an RTCDataChannel that a link needs. The channel must be reliable, ordered and
 * binary.
 */
export interface LinkChannel {
  readonly readyState: RTCDataChannelState
  readonly bufferedAmount: number
  bufferedAmountLowThreshold: number
  send(data: ArrayBuffer): void
  addEventListener(type: 'open' | 'bufferedamountlow', listener: () => void): void
  removeEventListener(type: 'open' | 'bufferedamountlow', listener: () => void): void
}

export type LinkErrorKind =
  | ChunkFault
  /** The other side receives nothing and too many bytes are waiting, so the message was dropped. */
  | 'queue-full'
  /** The channel refused a chunk, so the link has closed itself. */
  | 'send-failed'

/**
 * A message was lost on this link. Rounds need every frame, so it is best to give up such a link.
 */
export class LinkError extends Error {
  constructor(
    readonly kind: LinkErrorKind,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options)
  }
}

export interface LinkOptions extends ReassemblerOptions {
  /** Called when a message is complete. The checksum of a frame has not been checked yet. */
  onMessage(kind: TrafficKind, message: ArrayBuffer): void
  onError(error: LinkError): void
  /**
   * Largest message of the channel including the chunk header: its maxMessageSize. At most
   * DEFAULT_CHUNK_BYTES are used.
   */
  maxChunkBytes?: number
}

/**
 * Enough to keep the channel busy until it reports that its buffer runs low, and far below the size
 * that channels refuse.
 */
const HIGH_WATER_BYTES = 2 ** 20
const LOW_WATER_BYTES = 2 ** 18
const MAX_QUEUED_BYTES = 2 * MAX_MESSAGE_BYTES

interface OutgoingMessage {
  chunks: Generator<ArrayBuffer, void>
  /** Its payload, framing and control bytes, which are added to the link's counts once it is sent. */
  count: ByteCount
  byKind: PayloadByKind
  /** Its length without chunk headers. */
  bytes: number
  /** The bytes of the chunks that have been passed to the channel so far. */
  handedOverBytes: number
}

/**
 * One peer's end of a data channel. It cuts messages into chunks, waits for the channel to drain,
 * and counts every byte. Control messages are sent before waiting data, but never in the middle of
 * a data message. The owner of the channel must pass what arrives to `receive`, and call `expire`
 * at intervals.
 */
export class Link {
  /**
   * Bytes by purpose. Each message is counted when it is complete; bytes of lost messages count as
   * framing.
   */
  readonly counts: LinkCounts = zeroLinkCounts()
  /** Number of lost messages, by cause. */
  readonly errorCounts: Partial<Record<LinkErrorKind, number>> = {}
  private readonly chunkBytes: number
  private readonly reassembler: Reassembler
  private readonly queues: Record<'control' | 'data', OutgoingMessage[]> = { control: [], data: [] }
  private currentMessage: OutgoingMessage | null = null
  private queuedBytes = 0
  /** The bytes of the incoming message so far, with chunk headers. */
  private arrivingBytes = 0
  private nextId = 0
  private isPumping = false
  private isClosed = false

  constructor(
    private readonly channel: LinkChannel,
    private readonly options: LinkOptions,
  ) {
    this.chunkBytes = Math.min(options.maxChunkBytes ?? DEFAULT_CHUNK_BYTES, DEFAULT_CHUNK_BYTES)
    if (!(this.chunkBytes > CHUNK_HEADER_BYTES))
      throw new RangeError(
        `maxChunkBytes must exceed the ${CHUNK_HEADER_BYTES} bytes of a chunk header, got ${options.maxChunkBytes}`,
      )
    this.reassembler = new Reassembler(options)
    channel.bufferedAmountLowThreshold = LOW_WATER_BYTES
    channel.addEventListener('open', this.pump)
    channel.addEventListener('bufferedamountlow', this.pump)
  }

  /** Queues a message, whose buffer must not be changed any more. Does nothing on a closed link. */
  send(kind: TrafficKind, message: ArrayBuffer): void {
    if (this.isClosed) return
    const bytes = message.byteLength
    if (bytes > MAX_MESSAGE_BYTES) {
      this.fail(
        'too-large',
        `a message of ${bytes} bytes exceeds ${MAX_MESSAGE_BYTES} and was not sent`,
      )
      return
    }
    if (this.queuedBytes + bytes > MAX_QUEUED_BYTES) {
      this.fail(
        'queue-full',
        `${this.queuedBytes} bytes wait for the other side already, ${bytes} more were dropped`,
      )
      return
    }
    const chunks = cutIntoChunks(kind, this.nextId, message, this.chunkBytes)
    this.nextId = (this.nextId + 1) >>> 0
    const count = countMessage(kind, message, countChunkHeaderBytes(bytes, this.chunkBytes))
    this.queues[kind === 'control' ? 'control' : 'data'].push({
      chunks,
      count,
      byKind: countMessagePayload(kind, message),
      bytes,
      handedOverBytes: 0,
    })
    this.queuedBytes += bytes
    this.pump()
  }

  /**
   * Takes one message of the channel. Anything but an ArrayBuffer is an error of the other side.
   */
  receive(data: unknown): void {
    if (this.isClosed) return
    if (!(data instanceof ArrayBuffer)) {
      this.fail('not-a-chunk', `expected an ArrayBuffer from the channel, got ${typeof data}`)
      return
    }
    const { message, fault } = this.reassembler.accept(data)
    if (fault) this.countLostArrivals()
    this.arrivingBytes += data.byteLength
    if (message) {
      addBytes(
        this.counts.received,
        countMessage(message.kind, message.bytes, this.arrivingBytes - message.bytes.byteLength),
      )
      addPayload(this.counts.receivedByKind, countMessagePayload(message.kind, message.bytes))
      this.arrivingBytes = 0
    } else if (this.reassembler.heldBytes === 0) this.countLostArrivals()
    if (fault) this.fail(fault, `an incoming message was lost: ${fault}`)
    if (message) this.options.onMessage(message.kind, message.bytes)
  }

  /** Gives up an incoming message whose next chunk is overdue. */
  expire(): void {
    const fault = this.isClosed ? undefined : this.reassembler.expire()
    if (!fault) return
    this.countLostArrivals()
    this.fail(fault, 'an incoming message stopped halfway and was given up')
  }

  /** Discards waiting messages and stops listening. The channel itself is left to its owner. */
  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.counts.sent.framing += this.currentMessage?.handedOverBytes ?? 0
    this.countLostArrivals()
    // Browsers keep a closed channel, and what belongs to it, for a long time.
    this.reassembler.releaseTransfer()
    this.currentMessage = null
    this.queuedBytes = 0
    this.queues.control.length = 0
    this.queues.data.length = 0
    this.channel.removeEventListener('open', this.pump)
    this.channel.removeEventListener('bufferedamountlow', this.pump)
  }

  /** Passes waiting chunks to the channel until its buffer is full. */
  private readonly pump = (): void => {
    if (this.isPumping || this.isClosed || this.channel.readyState !== 'open') return
    this.isPumping = true
    try {
      while (!this.isClosed && this.channel.bufferedAmount < HIGH_WATER_BYTES) {
        this.currentMessage ??= this.queues.control.shift() ?? this.queues.data.shift() ?? null
        if (!this.currentMessage) return
        this.sendNextChunk(this.currentMessage)
      }
    } catch (cause) {
      this.close()
      this.fail(
        'send-failed',
        `the channel refused a chunk: ${cause instanceof Error ? cause.message : String(cause)}`,
        { cause },
      )
    } finally {
      this.isPumping = false
    }
  }

  private sendNextChunk(outgoing: OutgoingMessage): void {
    const chunk = outgoing.chunks.next()
    if (!chunk.done) {
      this.channel.send(chunk.value)
      outgoing.handedOverBytes += chunk.value.byteLength
      return
    }
    addBytes(this.counts.sent, outgoing.count)
    addPayload(this.counts.sentByKind, outgoing.byKind)
    this.queuedBytes -= outgoing.bytes
    this.currentMessage = null
  }

  private countLostArrivals(): void {
    this.counts.received.framing += this.arrivingBytes
    this.arrivingBytes = 0
  }

  private fail(kind: LinkErrorKind, message: string, options?: ErrorOptions): void {
    this.errorCounts[kind] = (this.errorCounts[kind] ?? 0) + 1
    this.options.onError(new LinkError(kind, message, options))
  }
}

function countMessage(
  kind: TrafficKind,
  message: ArrayBuffer,
  chunkHeaderBytes: number,
): ByteCount {
  if (kind === 'frame') return countFrame(message, chunkHeaderBytes)
  return { payload: 0, framing: 0, control: message.byteLength + chunkHeaderBytes }
}

function countMessagePayload(kind: TrafficKind, message: ArrayBuffer): PayloadByKind {
  return kind === 'frame' ? countPayloadByKind(message) : zeroPayload()
}
