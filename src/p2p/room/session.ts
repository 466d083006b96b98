/*
 * An authenticated channel to one other tab. In the handshake, each side sends a hello with a
 * nonce, and then an HMAC that proves that it knows the room's secret. Nothing is passed on before
 * that. Afterwards, the sender of a message is known from its session, and its rate is limited.
 */

import type { DataKind, TrafficKind, TransferObserver } from '../wire/chunks.ts'
import type { LinkCounts } from '../wire/ledger.ts'
import { Link, type LinkChannel } from '../wire/link.ts'
import type { PeerId } from '../wire/types.ts'
import { UNREACHABLE_REASONS } from './connectivity.ts'
import {
  decodeMessage,
  encodeMessage,
  isUnknownRoomMessage,
  MAX_HELLO_BYTES,
  MAX_MESSAGE_TEXT_BYTES,
  ROOM_PROTOCOL,
  type RoomMessage,
  readHelloProtocol,
} from './messages.ts'
import { RateLimiter } from './rate-limiter.ts'
import { computeHandshakeProof, randomHex } from './room-key.ts'
import type { ChannelMeasurement, Connection } from './signaling.ts'

/** Time from dialing to a verified proof. A busy machine needs this long. */
const OPENING_TIMEOUT_MS = 60_000
/**
 * A channel between tabs with different protocol versions closes after this time, so that this
 * page's hello can arrive and both sides can say which one is older.
 */
const VERSION_MISMATCH_CLOSE_MS = 1_000
/**
 * The rate limit for control messages. It is far more than a tab sends, and far less than would
 * slow this one down.
 */
const CONTROL_MESSAGE_LIMITS = { perSecond: 50, burst: 300 }
const DATA_MESSAGE_LIMITS = { perSecond: 2_000, burst: 10_000 }
/** The rate limit for chunks, the pieces of 64 KiB in which the channel carries long messages. */
const CHUNK_LIMITS = { perSecond: 5_000, burst: 50_000 }

export interface SessionHandlers {
  /** Called when both sides have proved that they know the secret. */
  onOpen(session: PeerSession): void
  onMessage(session: PeerSession, message: RoomMessage): void
  /** Decides whether to receive a binary message whose first chunk has arrived. Null skips it. */
  admit(session: PeerSession, kind: DataKind, bytes: number): TransferObserver | null
  onData(session: PeerSession, kind: DataKind, message: ArrayBuffer): void
  /**
   * Not called after `close`. The reason is part of a sentence. `isViolation` is true if the other
   * side has violated the protocol.
   */
  onEnd(session: PeerSession, reason: string, isViolation: boolean): void
}

export interface SessionOptions {
  selfId: PeerId
  key: Uint8Array
  /**
   * The peer at the other end. Null if a room's well-known id was dialed, whose holder will say who
   * it is.
   */
  expectedPeer: PeerId | null
  isOutgoing: boolean
  handlers: SessionHandlers
}

export class PeerSession {
  /** The id of the other tab. Until the handshake is complete, it is not verified. */
  peer: PeerId
  readonly isOutgoing: boolean
  openedAtMs = Number.POSITIVE_INFINITY
  private state: 'opening' | 'open' | 'ended' = 'opening'
  private link: Link | null = null
  private readonly nonce = randomHex(16)
  private peerNonce: string | null = null
  private isOtherVersion = false
  private readonly deadline: ReturnType<typeof setTimeout>
  private readonly controlLimiter = new RateLimiter(CONTROL_MESSAGE_LIMITS)
  private readonly dataLimiter = new RateLimiter(DATA_MESSAGE_LIMITS)
  private readonly chunkLimiter = new RateLimiter(CHUNK_LIMITS)

  constructor(
    private readonly connection: Connection,
    private readonly options: SessionOptions,
  ) {
    this.peer = options.expectedPeer ?? connection.peer
    this.isOutgoing = options.isOutgoing
    this.deadline = setTimeout(() => this.giveUp(), OPENING_TIMEOUT_MS)
    connection.listen({
      onOpen: (channel) => this.startHandshake(channel),
      onData: (data) => {
        if (this.chunkLimiter.tryTake()) this.link?.receive(data)
        else this.endForViolation('it flooded this tab with data')
      },
      onClose: (reason) => this.end(reason),
    })
  }

  get isOpen(): boolean {
    return this.state === 'open'
  }

  get counts(): LinkCounts | null {
    return this.link?.counts ?? null
  }

  /** Returns the browser's measurements of this channel. */
  measure(): Promise<ChannelMeasurement | null> {
    return this.connection.measure()
  }

  /** Does nothing unless the channel is open. Throws RangeError if the message is too large. */
  send(message: RoomMessage): void {
    if (this.state === 'open') this.sendEncoded(encodeMessage(message))
  }

  /** Sends an encoded message, which may go to several peers and must not be changed any more. */
  sendEncoded(message: ArrayBuffer): void {
    if (this.state === 'open') this.link?.send('control', message)
  }

  /** Takes ownership of the buffer. Does nothing unless the channel is open. */
  sendData(kind: DataKind, message: ArrayBuffer): void {
    if (this.state === 'open') this.link?.send(kind, message)
  }

  /** Gives up an incoming message that has stopped halfway. Must be called at intervals. */
  expireStalledMessage(): void {
    this.link?.expire()
  }

  /**
   * True if the other side has learned of this channel through the signaling server, and accepts
   * it.
   */
  get isAnswered(): boolean {
    return this.connection.isAnswered
  }

  /**
   * True if the other side has answered through the signaling server, but the channel has not
   * opened.
   */
  get isAnsweredButBlocked(): boolean {
    return this.state === 'opening' && this.link === null && this.isAnswered
  }

  /** Ends the session as timed out, unless it is open by now. */
  giveUp(): void {
    if (this.state === 'opening')
      this.end(
        this.isAnsweredButBlocked ? UNREACHABLE_REASONS.noRoute : UNREACHABLE_REASONS.noAnswer,
      )
  }

  /** Ends the session from this side, without calling `onEnd`. */
  close(): void {
    if (this.state === 'ended') return
    this.state = 'ended'
    clearTimeout(this.deadline)
    this.link?.close()
    this.connection.close()
  }

  private endForViolation(reason: string): void {
    this.end(reason, { isViolation: true })
  }

  private end(reason: string, { isViolation = false } = {}): void {
    if (this.state === 'ended') return
    this.close()
    this.options.handlers.onEnd(this, reason, isViolation)
  }

  private startHandshake(channel: LinkChannel): void {
    if (this.state !== 'opening' || this.link) return
    this.link = new Link(channel, {
      maxMessageBytes: () => (this.state === 'open' ? undefined : MAX_HELLO_BYTES),
      onMessage: (kind, message) =>
        kind === 'control'
          ? this.onControl(message)
          : this.options.handlers.onData(this, kind, message),
      admit: (kind, bytes) => this.admit(kind, bytes),
      onError: (error) => this.end(error.message),
    })
    this.sendHandshake({
      type: 'hello',
      protocol: ROOM_PROTOCOL,
      id: this.options.selfId,
      nonce: this.nonce,
    })
  }

  private sendHandshake(message: RoomMessage): void {
    this.link?.send('control', encodeMessage(message))
  }

  private admit(kind: TrafficKind, bytes: number): TransferObserver | null {
    // An empty observer accepts the message without following its progress.
    if (kind === 'control' && bytes <= MAX_MESSAGE_TEXT_BYTES) return {}
    if (kind === 'control') this.endForViolation('it sent a message that makes no sense')
    else if (this.state !== 'open')
      this.end('it sent data before proving that it knows the secret of the room')
    else if (!this.dataLimiter.tryTake()) this.endForViolation('it flooded this tab with data')
    else return this.options.handlers.admit(this, kind, bytes)
    return null
  }

  private onControl(data: ArrayBuffer): void {
    if (this.state === 'ended') return
    if (!this.controlLimiter.tryTake())
      return this.endForViolation('it flooded this tab with messages')
    if (this.isOtherVersion) return
    const protocol = this.peerNonce === null ? readHelloProtocol(data) : null
    if (protocol !== null && protocol !== ROOM_PROTOCOL) return this.onOtherVersion(protocol)
    const message = decodeMessage(data)
    if (this.state === 'opening') {
      if (message) this.onHandshake(message)
      else this.end('it sent something else than a hello')
    } else if (!message && isUnknownRoomMessage(data)) return
    else if (!message || message.type === 'hello' || message.type === 'proof')
      this.endForViolation('it sent a message that makes no sense')
    else this.options.handlers.onMessage(this, message)
  }

  private onOtherVersion(protocol: number): void {
    this.isOtherVersion = true
    setTimeout(
      () =>
        this.end(
          protocol < ROOM_PROTOCOL
            ? UNREACHABLE_REASONS.peerIsOutdated
            : UNREACHABLE_REASONS.selfIsOutdated,
        ),
      VERSION_MISMATCH_CLOSE_MS,
    )
  }

  private onHandshake(message: RoomMessage): void {
    const { selfId, expectedPeer } = this.options
    if (message.type === 'hello' && this.peerNonce === null) {
      if (expectedPeer !== null && message.id !== expectedPeer)
        return this.end('it says that it is somebody else')
      this.peer = message.id
      this.peerNonce = message.nonce
      const statement = { prover: selfId, proverNonce: this.nonce, verifierNonce: message.nonce }
      this.sendHandshake({ type: 'proof', ...this.computeProofs(statement, 'self') })
    } else if (message.type === 'proof' && this.peerNonce !== null) {
      const statement = {
        prover: this.peer,
        proverNonce: this.peerNonce,
        verifierNonce: this.nonce,
      }
      const expectedProofs = this.computeProofs(statement, 'peer')
      if (this.peer === selfId || message.mac !== expectedProofs.mac)
        return this.end(UNREACHABLE_REASONS.wrongSecret)
      if (message.bound !== expectedProofs.bound)
        return this.end(
          'somebody sits between the two tabs, where the signaling server could read along: use another server',
        )
      clearTimeout(this.deadline)
      this.state = 'open'
      this.openedAtMs = performance.now()
      this.options.handlers.onOpen(this)
    } else this.end('it spoke out of turn')
  }

  /**
   * Returns one proof without the channel's certificates (`mac`) and one with them (`bound`). If
   * only the second differs, a man in the middle relays the channel.
   */
  private computeProofs(
    statement: { prover: PeerId; proverNonce: string; verifierNonce: string },
    proverSide: 'self' | 'peer',
  ): { mac: string; bound: string } {
    const { key } = this.options
    const { own: ownCertificate, theirs: peerCertificate } = this.connection.certificates ?? {
      own: '',
      theirs: '',
    }
    const proverCertificate = proverSide === 'self' ? ownCertificate : peerCertificate
    const verifierCertificate = proverSide === 'self' ? peerCertificate : ownCertificate
    return {
      mac: computeHandshakeProof(key, {
        ...statement,
        proverCertificate: '',
        verifierCertificate: '',
      }),
      bound: computeHandshakeProof(key, { ...statement, proverCertificate, verifierCertificate }),
    }
  }
}
