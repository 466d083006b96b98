/*
 * The channels of this page to other tabs, at most one to each. Wanted tabs are dialed until a
 * channel opens, with longer and longer pauses.
 */

import type { PeerId } from '../wire/types.ts'
import type { RoomMessage } from './messages.ts'
import { PeerSession, type SessionHandlers } from './session.ts'
import type { Connection, Registration, Signaling, SignalingState } from './signaling.ts'

/** If forty tabs of one machine dial all their partners at once, none of them succeeds in time. */
export const MAX_DIALING = 3
/** If two channels to one peer open within this time, both sides have dialed at once. */
const GLARE_MS = 5_000
/** Time in which messages on a replaced channel may still arrive. */
const RETIRING_MS = 5_000
const MAX_RETRY_S = 16
const STRANGER_LIMIT_MS = 15_000

export interface LinksOptions extends Pick<SessionHandlers, 'admit' | 'onData'> {
  signaling: Signaling
  self: PeerId
  key: Uint8Array
  /**
   * Largest number of channels that have not proved anything yet. It must be as many as may come at
   * once. Further ones are refused and try again.
   */
  maxOpening: number
  /** Number of channels that this page opens at a time. */
  maxDialing: number
  onSignaling(state: SignalingState): void
  /** Called when a channel is open and the other side has proved who it is. */
  onUp(session: PeerSession): void
  /** Called when a channel is lost or could not be opened. The reason is part of a sentence. */
  onDown(session: PeerSession, reason: string): void
  onMessage(session: PeerSession, message: RoomMessage): void
  /**
   * Called when a peer has done what no tab of this version does. It has been disconnected already.
   */
  onOffense(peer: PeerId, what: string): void
}

export class Links {
  private readonly registration: Registration
  private sessions = new Map<PeerId, PeerSession>()
  private opening = new Set<PeerSession>()
  /** Channels that are still open but have been replaced by another one to the same peer. */
  private retiring = new Set<PeerSession>()
  private banned = new Set<PeerId>()
  /** When to dial each peer again, in seconds of `tick`, and how long the last pause was. */
  private retries = new Map<PeerId, { at: number; waitS: number }>()
  private seconds = 0
  private key: Uint8Array

  constructor(private readonly options: LinksOptions) {
    this.key = options.key
    this.registration = options.signaling.register(options.self, {
      onState: options.onSignaling,
      onConnection: (connection) => this.receive(connection),
    })
  }

  /** Closes all channels. New ones prove that they know another room's key. */
  moveTo(key: Uint8Array): void {
    this.closeAll()
    this.key = key
  }

  get(peer: PeerId): PeerSession | undefined {
    return this.sessions.get(peer)
  }

  has(peer: PeerId): boolean {
    return this.sessions.has(peer)
  }

  /** Returns whether a peer shows any sign of life: its channel is open, or will be. */
  answers(peer: PeerId): boolean {
    return (
      this.has(peer) ||
      [...this.opening].some((session) => session.peer === peer && session.isAnswered)
    )
  }

  get open(): PeerSession[] {
    return [...this.sessions.values()]
  }

  /**
   * Dials peers without a channel, unless it is too early to try again. Only a few are dialed at a
   * time, so this must be called again when a channel has opened.
   */
  want(peers: Iterable<PeerId>): void {
    const dialing = new Set(
      [...this.opening].filter(({ outgoing }) => outgoing).map(({ peer }) => peer),
    )
    for (const peer of peers) {
      if (dialing.size >= this.options.maxDialing) return
      if (this.sessions.has(peer) || dialing.has(peer) || this.banned.has(peer)) continue
      if ((this.retries.get(peer)?.at ?? 0) > this.seconds) continue
      dialing.add(peer)
      this.startSession(this.registration.dial(peer), peer, true)
    }
  }

  /** Opens a channel to the tab that holds this id, which will say who it is. */
  visit(id: PeerId): PeerSession {
    return this.startSession(this.registration.dial(id), null, true)
  }

  /** Accepts a channel that another tab opens. */
  receive(connection: Connection): void {
    if (this.opening.size >= this.options.maxOpening || this.banned.has(connection.peer))
      return connection.close()
    this.startSession(connection, connection.peer, false)
  }

  /** Closes the channel to a peer without calling `onDown`. */
  close(peer: PeerId): void {
    for (const session of this.retiring) if (session.peer === peer) session.close()
    this.sessions.get(peer)?.close()
    this.sessions.delete(peer)
  }

  closeAll(): void {
    for (const session of [...this.sessions.values(), ...this.opening, ...this.retiring])
      session.close()
    this.sessions.clear()
    this.opening.clear()
    this.retries.clear()
  }

  /** Closes everything for good. */
  end(): void {
    this.closeAll()
    this.registration.release()
  }

  /** Disconnects a peer for as long as this page lives. */
  shut(peer: PeerId): void {
    this.banned.add(peer)
    this.close(peer)
  }

  /** Like `shut`, and reports why. */
  ban(peer: PeerId, what: string): void {
    if (this.banned.has(peer)) return
    this.shut(peer)
    this.options.onOffense(peer, what)
  }

  /** Closes channels to unknown peers that have had enough time to join. */
  closeStrangers(isKnown: (peer: PeerId) => boolean): void {
    const nowMs = performance.now()
    for (const { peer, openedAtMs } of this.open)
      if (!isKnown(peer) && nowMs - openedAtMs > STRANGER_LIMIT_MS) this.close(peer)
  }

  /** Must be called every second. */
  tick(): void {
    this.seconds++
    this.registration.tick()
    for (const session of this.sessions.values()) session.expire()
  }

  private startSession(
    connection: Connection,
    expected: PeerId | null,
    outgoing: boolean,
  ): PeerSession {
    const { self, onMessage, admit, onData } = this.options
    const session = new PeerSession(connection, {
      self,
      key: this.key,
      expected,
      outgoing,
      handlers: {
        onOpen: (session) => this.opened(session),
        onMessage: (session, message) => this.retiring.has(session) || onMessage(session, message),
        admit,
        onData,
        onEnd: (session, reason, offense) => this.ended(session, reason, offense),
      },
    })
    this.opening.add(session)
    return session
  }

  private opened(session: PeerSession): void {
    const { self, onUp } = this.options
    const { peer } = session
    this.opening.delete(session)
    this.retries.delete(peer)
    if (this.banned.has(peer)) return session.close()
    const other = this.sessions.get(peer)
    if (other) {
      const glare =
        other.outgoing !== session.outgoing && session.openedAtMs - other.openedAtMs < GLARE_MS
      // Both sides keep the channel that was dialed by the smaller id.
      if (glare && session.outgoing !== self < peer) return this.retire(session)
      this.retire(other)
    }
    this.sessions.set(peer, session)
    onUp(session)
  }

  /**
   * Keeps a replaced channel open for a while, because data may be under way on it. Other messages
   * there are outdated and are ignored.
   */
  private retire(session: PeerSession): void {
    this.retiring.add(session)
    setTimeout(() => {
      this.retiring.delete(session)
      session.close()
    }, RETIRING_MS)
  }

  private ended(session: PeerSession, reason: string, offense: boolean): void {
    if (this.retiring.has(session)) return
    const { peer } = session
    const { onDown } = this.options
    this.opening.delete(session)
    const wasOpen = this.sessions.get(peer) === session
    if (wasOpen) this.sessions.delete(peer)
    else if (this.sessions.has(peer)) return onDown(session, reason)
    const waitS = wasOpen ? 1 : Math.min(MAX_RETRY_S, (this.retries.get(peer)?.waitS ?? 0.5) * 2)
    this.retries.set(peer, { at: this.seconds + waitS, waitS })
    if (offense) this.ban(peer, reason)
    onDown(session, reason)
  }
}
