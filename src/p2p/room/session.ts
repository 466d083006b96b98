/*
 * One channel to one other tab. Both sides say hello and prove that they know the room's secret,
 * without telling it. Nothing is passed on before. The sender of a message is known from its
 * channel, and the number of messages is limited.
 */

import { hmac } from '@noble/hashes/hmac.js'
import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, randomBytes, utf8ToBytes } from '@noble/hashes/utils.js'
import type { Arrival, DataKind, TrafficKind } from '../wire/chunks.ts'
import type { LinkCounts } from '../wire/ledger.ts'
import { Link, type LinkChannel } from '../wire/link.ts'
import type { PeerId } from '../wire/types.ts'
import {
  decodeMessage,
  encodeMessage,
  isOfNewKind,
  MAX_HELLO_BYTES,
  MAX_MESSAGE_TEXT_BYTES,
  protocolOf,
  ROOM_PROTOCOL,
  type RoomMessage,
} from './messages.ts'
import { Ration } from './ration.ts'
import { reasons } from './reach.ts'
import type { Certificates, Connection, Measurement } from './signaling.ts'

/** Time from dialing to a verified proof. A busy machine needs this long. */
const OPENING_TIMEOUT_MS = 60_000
/**
 * A channel between two versions closes after this time, so that this page's hello can arrive and
 * both sides can say which one is older.
 */
const FAREWELL_MS = 1_000
/**
 * Number of messages accepted per second, and at once after a silence. This is far more than a tab
 * sends, and far less than would slow this one down.
 */
const MESSAGES = { perSecond: 50, atOnce: 300 }
const FRAMES = { perSecond: 2_000, atOnce: 10_000 }
/** Limits for the pieces in which the channel carries long messages, of 64 KiB each. */
const CHUNKS = { perSecond: 5_000, atOnce: 50_000 }

export interface SessionHandlers {
  /** Called when both sides have proved that they know the secret. */
  onOpen(session: PeerSession): void
  onMessage(session: PeerSession, message: RoomMessage): void
  /** Asked when a message of data begins, as in ReassemblerOptions. */
  admit(session: PeerSession, kind: DataKind, bytes: number): Arrival | null
  onData(session: PeerSession, kind: DataKind, message: ArrayBuffer): void
  /**
   * Not called after `close`. The reason is part of a sentence. `offense` is true if the other side
   * has done what no tab of this version does.
   */
  onEnd(session: PeerSession, reason: string, offense: boolean): void
}

export interface SessionOptions {
  self: PeerId
  key: Uint8Array
  /** The peer at the other end; null at the rendezvous id, whose holder will say who it is. */
  expected: PeerId | null
  outgoing: boolean
  handlers: SessionHandlers
}

export class PeerSession {
  /** Until it is proved, this is what the signaling server says. */
  peer: PeerId
  readonly outgoing: boolean
  openedAtMs = Number.POSITIVE_INFINITY
  private state: 'opening' | 'open' | 'ended' = 'opening'
  private link: Link | null = null
  private readonly nonce = randomHex(16)
  private theirNonce: string | null = null
  private isOtherVersion = false
  private readonly deadline: ReturnType<typeof setTimeout>
  private readonly messages = new Ration(MESSAGES)
  private readonly frames = new Ration(FRAMES)
  private readonly chunks = new Ration(CHUNKS)

  constructor(
    private readonly connection: Connection,
    private readonly options: SessionOptions,
  ) {
    this.peer = options.expected ?? connection.peer
    this.outgoing = options.outgoing
    this.deadline = setTimeout(() => this.giveUp(), OPENING_TIMEOUT_MS)
    connection.listen({
      onOpen: (channel) => this.start(channel),
      onData: (data) => {
        if (this.chunks.take()) this.link?.receive(data)
        else this.end('it flooded this tab with data', true)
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
  measure(): Promise<Measurement | null> {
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
  expire(): void {
    this.link?.expire()
  }

  /**
   * True if the other side has learned of this channel through the signaling server, and accepts
   * it.
   */
  get isAnswered(): boolean {
    return this.connection.isAnswered
  }

  /** True if the other side has answered, but no packet has arrived yet. */
  get isCutOff(): boolean {
    return this.state === 'opening' && this.link === null && this.isAnswered
  }

  /** Ends the session with a reason, unless it is open by now. */
  giveUp(): void {
    if (this.state === 'opening') this.end(this.isCutOff ? reasons.noWay : reasons.noAnswer)
  }

  /** Ends the session from this side, without calling `onEnd`. */
  close(): void {
    if (this.state === 'ended') return
    this.state = 'ended'
    clearTimeout(this.deadline)
    this.link?.close()
    this.connection.close()
  }

  private end(reason: string, offense = false): void {
    if (this.state === 'ended') return
    this.close()
    this.options.handlers.onEnd(this, reason, offense)
  }

  private start(channel: LinkChannel): void {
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
    this.say({ type: 'hello', protocol: ROOM_PROTOCOL, id: this.options.self, nonce: this.nonce })
  }

  private say(message: RoomMessage): void {
    this.link?.send('control', encodeMessage(message))
  }

  private admit(kind: TrafficKind, bytes: number): Arrival | null {
    if (kind === 'control' && bytes <= MAX_MESSAGE_TEXT_BYTES) return {}
    if (kind === 'control') this.end('it sent a message that makes no sense', true)
    else if (this.state !== 'open')
      this.end('it sent data before proving that it knows the secret of the room')
    else if (!this.frames.take()) this.end('it flooded this tab with data', true)
    else return this.options.handlers.admit(this, kind, bytes)
    return null
  }

  private onControl(data: ArrayBuffer): void {
    if (this.state === 'ended') return
    if (!this.messages.take()) return this.end('it flooded this tab with messages', true)
    if (this.isOtherVersion) return
    const protocol = this.theirNonce === null ? protocolOf(data) : null
    if (protocol !== null && protocol !== ROOM_PROTOCOL) return this.onOtherVersion(protocol)
    const message = decodeMessage(data)
    if (this.state === 'opening') {
      if (message) this.onHandshake(message)
      else this.end('it sent something else than a hello')
    } else if (!message && isOfNewKind(data)) return
    else if (!message || message.type === 'hello' || message.type === 'proof')
      this.end('it sent a message that makes no sense', true)
    else this.options.handlers.onMessage(this, message)
  }

  private onOtherVersion(protocol: number): void {
    this.isOtherVersion = true
    setTimeout(
      () => this.end(protocol < ROOM_PROTOCOL ? reasons.olderThere : reasons.olderHere),
      FAREWELL_MS,
    )
  }

  private onHandshake(message: RoomMessage): void {
    const { self, expected } = this.options
    if (message.type === 'hello' && this.theirNonce === null) {
      if (expected !== null && message.id !== expected)
        return this.end('it says that it is somebody else')
      this.peer = message.id
      this.theirNonce = message.nonce
      const statement = { prover: self, proverNonce: this.nonce, verifierNonce: message.nonce }
      this.say({ type: 'proof', ...this.proofs(statement, ({ own, theirs }) => [own, theirs]) })
    } else if (message.type === 'proof' && this.theirNonce !== null) {
      const statement = {
        prover: this.peer,
        proverNonce: this.theirNonce,
        verifierNonce: this.nonce,
      }
      const expectedProofs = this.proofs(statement, ({ own, theirs }) => [theirs, own])
      if (this.peer === self || message.mac !== expectedProofs.mac)
        return this.end(reasons.otherSecret)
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
   * Returns one proof with the channel's certificates and one without. A peer that knows the secret
   * but sees other certificates is not at the other end of this channel.
   */
  private proofs(
    statement: { prover: PeerId; proverNonce: string; verifierNonce: string },
    order: (certificates: Certificates) => [prover: string, verifier: string],
  ): { mac: string; bound: string } {
    const { key } = this.options
    const [proverCertificate, verifierCertificate] = order(
      this.connection.certificates ?? { own: '', theirs: '' },
    )
    return {
      mac: proofOf(key, { ...statement, proverCertificate: '', verifierCertificate: '' }),
      bound: proofOf(key, { ...statement, proverCertificate, verifierCertificate }),
    }
  }
}

// WebCrypto is not used because it is asynchronous, and missing on plain http, with which a lab on
// a local network may be opened.

/** Derived from a room's name and secret. The signaling server sees only `rendezvous`. */
export interface RoomKey {
  /** The well-known id under which the room's host is found. */
  rendezvous: PeerId
  /** Proves membership and never leaves the page. */
  key: Uint8Array
}

export function roomKey(room: string, secret: string): RoomKey {
  const digest = (purpose: string) =>
    sha256(utf8ToBytes(JSON.stringify(['tabswarm', purpose, room, secret])))
  return {
    rendezvous: `tabswarm-desk-${bytesToHex(digest('rendezvous id')).slice(0, 32)}`,
    key: digest('key'),
  }
}

/** A room's name without its letter case. */
export const foldedRoom = (room: string): string => room.toLowerCase()

/** The id under which the spelling of a room's name can be asked for. */
export function signpostOf(room: string, secret: string): PeerId {
  const digest = sha256(
    utf8ToBytes(JSON.stringify(['tabswarm', 'signpost', foldedRoom(room), secret])),
  )
  return `tabswarm-sign-${bytesToHex(digest).slice(0, 32)}`
}

/** Returns `bytes` random bytes in hex. */
export const randomHex = (bytes: number): string => bytesToHex(randomBytes(bytes))

/**
 * What a prover states: its id, both nonces, and the certificates that it sees at both ends of the
 * channel.
 */
export interface Statement {
  prover: PeerId
  proverNonce: string
  verifierNonce: string
  /** Empty if the statement contains no certificates. */
  proverCertificate: string
  verifierCertificate: string
}

/**
 * Returns the HMAC-SHA256 of the statement in hex. The statement begins with the prover's id, so a
 * proof cannot be sent back to its maker.
 */
export function proofOf(key: Uint8Array, s: Statement): string {
  const text = JSON.stringify([
    'tabswarm hello 2',
    s.prover,
    s.proverNonce,
    s.verifierNonce,
    s.proverCertificate,
    s.verifierCertificate,
  ])
  return bytesToHex(hmac(sha256, key, utf8ToBytes(text)))
}
