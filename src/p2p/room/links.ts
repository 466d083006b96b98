/*
 * The channels of this page to other tabs, at most one to each. Each channel is a `PeerSession`.
 * Failed attempts to dial a tab are retried with exponential backoff.
 */

import type { PeerId } from '../wire/types.ts'
import type { RoomMessage } from './messages.ts'
import { PeerSession, type SessionHandlers } from './session.ts'
import type { Connection, Registration, Signaling, SignalingState } from './signaling.ts'

/**
 * The default limit for concurrent dials. If forty tabs of one machine dial all their partners at
 * once, none of them succeeds in time.
 */
export const DEFAULT_MAX_DIALING = 3
/** If two channels to one peer open within this time, both sides have dialed at once ("glare"). */
const GLARE_WINDOW_MS = 5_000
/** Time in which messages on a replaced channel may still arrive. */
const DRAIN_MS = 5_000
const FIRST_RETRY_S = 1
const MAX_RETRY_S = 16
/** The time in which a peer must join the room after its channel has opened. */
const JOIN_TIMEOUT_MS = 15_000

export interface LinksOptions extends Pick<SessionHandlers, 'admit' | 'onData'> {
  signaling: Signaling
  selfId: PeerId
  /** The room's key, whose knowledge both sides prove in the handshake. */
  key: Uint8Array
  /**
   * The largest number of channels whose handshake is not complete. It must allow for all tabs that
   * may arrive at once. Further channels are refused, and their tabs try again.
   */
  maxOpening: number
  /** Number of channels that this page dials at a time. */
  maxDialing: number
  onSignalingState(state: SignalingState): void
  /** Called when a channel is open and the other side has proved who it is. */
  onChannelOpen(session: PeerSession): void
  /** Called when a channel is lost or could not be opened. The reason is part of a sentence. */
  onChannelLost(session: PeerSession, reason: string): void
  onMessage(session: PeerSession, message: RoomMessage): void
  /** Called when a peer has violated the protocol. It has been disconnected already. */
  onViolation(peer: PeerId, violation: string): void
}

export class Links {
  private readonly registration: Registration
  private sessions = new Map<PeerId, PeerSession>()
  private openingSessions = new Set<PeerSession>()
  /** Channels that are still open but have been replaced by another one to the same peer. */
  private drainingSessions = new Set<PeerSession>()
  private blockedPeers = new Set<PeerId>()
  /** When to dial each peer again, as a value of `uptimeS`, and how long the last backoff was. */
  private retries = new Map<PeerId, { dueS: number; waitS: number }>()
  private uptimeS = 0

  constructor(private readonly options: LinksOptions) {
    this.registration = options.signaling.register(options.selfId, {
      onState: options.onSignalingState,
      onConnection: (connection) => this.accept(connection),
    })
  }

  get(peer: PeerId): PeerSession | undefined {
    return this.sessions.get(peer)
  }

  has(peer: PeerId): boolean {
    return this.sessions.has(peer)
  }

  /**
   * Returns whether the channel to a peer is open, or the peer has accepted one that is opening.
   */
  isResponding(peer: PeerId): boolean {
    return (
      this.has(peer) ||
      [...this.openingSessions].some((session) => session.peer === peer && session.isAnswered)
    )
  }

  get openSessions(): PeerSession[] {
    return [...this.sessions.values()]
  }

  /**
   * Dials peers without a channel, unless it is too early to try again. Only a few are dialed at a
   * time, so this must be called again when a channel has opened.
   */
  dialMissing(peers: Iterable<PeerId>): void {
    const dialedPeers = new Set(
      [...this.openingSessions].filter(({ isOutgoing }) => isOutgoing).map(({ peer }) => peer),
    )
    for (const peer of peers) {
      if (dialedPeers.size >= this.options.maxDialing) return
      if (this.sessions.has(peer) || dialedPeers.has(peer) || this.blockedPeers.has(peer)) continue
      if ((this.retries.get(peer)?.dueS ?? 0) > this.uptimeS) continue
      dialedPeers.add(peer)
      this.startSession(this.registration.dial(peer), peer, { isOutgoing: true })
    }
  }

  /**
   * Dials an id that may be an alias, such as the well-known id of a room's host. The handshake
   * reveals which peer it is.
   */
  dialAlias(id: PeerId): PeerSession {
    return this.startSession(this.registration.dial(id), null, { isOutgoing: true })
  }

  /** Accepts a channel that another tab opens. */
  accept(connection: Connection): void {
    if (
      this.openingSessions.size >= this.options.maxOpening ||
      this.blockedPeers.has(connection.peer)
    )
      return connection.close()
    this.startSession(connection, connection.peer, { isOutgoing: false })
  }

  /** Closes the channel to a peer without calling `onChannelLost`. */
  close(peer: PeerId): void {
    for (const session of this.drainingSessions) if (session.peer === peer) session.close()
    this.sessions.get(peer)?.close()
    this.sessions.delete(peer)
  }

  closeAll(): void {
    for (const session of [
      ...this.sessions.values(),
      ...this.openingSessions,
      ...this.drainingSessions,
    ])
      session.close()
    this.sessions.clear()
    this.openingSessions.clear()
    this.retries.clear()
  }

  /** Closes everything for good. */
  end(): void {
    this.closeAll()
    this.registration.release()
  }

  /** Disconnects a peer for as long as this page lives. */
  block(peer: PeerId): void {
    this.blockedPeers.add(peer)
    this.close(peer)
  }

  /** Blocks a peer, and reports its violation of the protocol. */
  ban(peer: PeerId, violation: string): void {
    if (this.blockedPeers.has(peer)) return
    this.block(peer)
    this.options.onViolation(peer, violation)
  }

  /** Closes the channels to peers that have had enough time to join the room, and have not. */
  closeNonMembers(isMember: (peer: PeerId) => boolean): void {
    const nowMs = performance.now()
    for (const { peer, openedAtMs } of this.openSessions)
      if (!isMember(peer) && nowMs - openedAtMs > JOIN_TIMEOUT_MS) this.close(peer)
  }

  /** Must be called every second. */
  tick(): void {
    this.uptimeS++
    this.registration.tick()
    for (const session of this.sessions.values()) session.expireStalledMessage()
  }

  private startSession(
    connection: Connection,
    expectedPeer: PeerId | null,
    { isOutgoing }: { isOutgoing: boolean },
  ): PeerSession {
    const { selfId, onMessage, admit, onData } = this.options
    const session = new PeerSession(connection, {
      selfId,
      key: this.options.key,
      expectedPeer,
      isOutgoing,
      handlers: {
        onOpen: (session) => this.onSessionOpen(session),
        onMessage: (session, message) => {
          if (!this.drainingSessions.has(session)) onMessage(session, message)
        },
        admit,
        onData,
        onEnd: (session, reason, isViolation) => this.onSessionEnd(session, reason, isViolation),
      },
    })
    this.openingSessions.add(session)
    return session
  }

  private onSessionOpen(session: PeerSession): void {
    const { selfId, onChannelOpen } = this.options
    const { peer } = session
    this.openingSessions.delete(session)
    this.retries.delete(peer)
    if (this.blockedPeers.has(peer)) return session.close()
    const existingSession = this.sessions.get(peer)
    if (existingSession) {
      const isGlare =
        existingSession.isOutgoing !== session.isOutgoing &&
        session.openedAtMs - existingSession.openedAtMs < GLARE_WINDOW_MS
      // Both sides keep the channel that was dialed by the smaller id.
      const wasDialedBySmallerId = session.isOutgoing ? selfId < peer : selfId >= peer
      if (isGlare && !wasDialedBySmallerId) return this.drainAndClose(session)
      this.drainAndClose(existingSession)
    }
    this.sessions.set(peer, session)
    onChannelOpen(session)
  }

  /**
   * Keeps a replaced channel open for a while, because data may be under way on it. Other messages
   * there are outdated and are ignored.
   */
  private drainAndClose(session: PeerSession): void {
    this.drainingSessions.add(session)
    setTimeout(() => {
      this.drainingSessions.delete(session)
      session.close()
    }, DRAIN_MS)
  }

  private onSessionEnd(session: PeerSession, reason: string, isViolation: boolean): void {
    if (this.drainingSessions.has(session)) return
    const { peer } = session
    const { onChannelLost } = this.options
    this.openingSessions.delete(session)
    const wasOpen = this.sessions.get(peer) === session
    if (wasOpen) this.sessions.delete(peer)
    // Another channel to this peer is open, so no retry is needed.
    else if (this.sessions.has(peer)) return onChannelLost(session, reason)
    const previousWaitS = wasOpen ? undefined : this.retries.get(peer)?.waitS
    const waitS = previousWaitS ? Math.min(MAX_RETRY_S, 2 * previousWaitS) : FIRST_RETRY_S
    this.retries.set(peer, { dueS: this.uptimeS + waitS, waitS })
    if (isViolation) this.ban(peer, reason)
    onChannelLost(session, reason)
  }
}
