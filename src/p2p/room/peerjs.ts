/*
 * Before two browsers can talk directly, a server must introduce them. This uses a PeerJS server
 * for that, and survives its failures.
 */

import type { DataConnection, Peer, PeerOptions } from 'peerjs'
import type { PeerId } from '../wire/types.ts'
import { PeerConnection } from './peer-connection.ts'
import { reasons } from './reach.ts'
import { randomHex } from './session.ts'
import type {
  Connection,
  Registration,
  RegistrationHandlers,
  Signaling,
  SignalingServer,
  SignalingState,
} from './signaling.ts'
import { UncollectedConnections } from './uncollected.ts'

const HEARTBEAT_EVERY_S = 15
const FIRST_RETRY_MS = 500
const MAX_RETRY_MS = 4_000
/**
 * A page that has heard nothing for this long sends itself a message through the server. There are
 * two reasons. PeerServer says `OPEN` to an id only once, so a page whose first socket is still
 * registered hears nothing on its second one. And if a page's network has changed, its socket looks
 * open for minutes.
 */
const QUIET_S = 4
/** After this time without any message, the socket is replaced. */
const DEAF_S = 10
/**
 * The public PeerJS broker reportedly closes a socket whose candidate does not look like a real
 * one.
 */
const PROBE = {
  type: 'data',
  connectionId: 'dc_probe',
  candidate: { candidate: 'candidate:0 1 udp 1 0.0.0.0 9 typ host', sdpMid: '0', sdpMLineIndex: 0 },
}

/**
 * Signaling and channels through PeerJS, which is loaded with the first registration.
 * @param iceServers read again for each connection, because passwords of relays expire
 */
export function peerjsSignaling(server: SignalingServer, iceServers: RTCIceServer[]): Signaling {
  const options: PeerOptions = { ...server, config: { iceServers }, debug: 0 }
  const uncollected = new UncollectedConnections()
  return {
    register: (id, handlers) =>
      new PeerRegistration(id, { ...options, token: randomHex(16) }, handlers, uncollected),
    get isWorn() {
      return uncollected.areTooMany
    },
  }
}

/** PeerJS is a CommonJS module in Node, where all exports are in the default one. */
async function loadPeer(): Promise<typeof Peer> {
  const module = await import('peerjs')
  return module.Peer ?? (module.default as unknown as typeof module).Peer
}

class PeerRegistration implements Registration {
  private peer: Peer | null = null
  private closed = false
  private state: SignalingState | null = null
  private retries = 0
  private seconds = 0
  /** Seconds since the last message from the server, or since a socket to it was opened. */
  private quietS = 0
  private retryTimer: ReturnType<typeof setTimeout> | undefined
  private waiting: PeerConnection[] = []
  private dialing = new Set<PeerConnection>()

  constructor(
    readonly id: PeerId,
    readonly options: PeerOptions,
    readonly handlers: RegistrationHandlers,
    readonly uncollected: UncollectedConnections,
  ) {
    this.create()
  }

  dial(to: PeerId): Connection {
    const connection = new PeerConnection(to, () => this.dialing.delete(connection))
    this.dialing.add(connection)
    if (this.state === 'connected') this.connect(connection)
    else if (this.state === null) this.waiting.push(connection)
    else queueMicrotask(() => connection.end(reasons.noServer))
    return connection
  }

  tick(): void {
    const peer = this.peer
    if (!peer || peer.disconnected) return
    // PeerJS sends this message too, but its timer is throttled in hidden pages.
    if (++this.seconds % HEARTBEAT_EVERY_S === 0) peer.socket.send({ type: 'HEARTBEAT' })
    // PeerJS keeps each echo for a connection that never comes. Asking for them discards them.
    peer._getMessages(PROBE.connectionId)
    this.quietS++
    if (this.quietS > DEAF_S) peer.disconnect()
    else if (this.quietS > QUIET_S || this.state !== 'connected')
      peer.socket.send({ type: 'CANDIDATE', dst: this.id, payload: PROBE })
  }

  release(): void {
    this.closed = true
    clearTimeout(this.retryTimer)
    // Unlike `destroy`, this keeps the connections.
    this.peer?.disconnect()
    this.peer = null
  }

  private create(): void {
    loadPeer().then(
      (Peer) => this.closed || this.listen(new Peer(this.id, this.options)),
      () => this.lost('lost'),
    )
  }

  private listen(peer: Peer): void {
    this.peer = peer
    this.quietS = 0
    // PeerJS handles each message first. If it was a refusal, PeerJS has disconnected by now.
    peer.socket.on('message', () => peer.disconnected || this.heard())
    peer.on('connection', (connection) => this.accept(connection))
    peer.on('disconnected', () => this.lost('lost'))
    peer.on('error', (error) => {
      if (error.type === 'unavailable-id') this.lost('taken')
      else if (error.type === 'peer-unavailable') {
        for (const dialing of [...this.dialing])
          if (error.message.endsWith(dialing.peer)) dialing.end(reasons.unknown)
      }
    })
  }

  private connect(connection: PeerConnection): void {
    // `raw` leaves chunks and back-pressure to the link. `reliable` also means ordered in PeerJS.
    const dataConnection = this.peer?.connect(connection.peer, {
      serialization: 'raw',
      reliable: true,
    })
    if (!dataConnection) return connection.end(reasons.noServer)
    this.uncollected.add(dataConnection.peerConnection)
    connection.attach(dataConnection)
  }

  private accept(dataConnection: DataConnection): void {
    // The dialer chooses the serialization. Any other one would unpack data that nobody has
    // checked.
    if (dataConnection.serialization !== 'raw' || !dataConnection.reliable)
      return dataConnection.close()
    this.uncollected.add(dataConnection.peerConnection)
    const connection = new PeerConnection(dataConnection.peer, () => {})
    connection.attach(dataConnection)
    this.handlers.onConnection(connection)
  }

  /**
   * The server sends messages only to pages that are registered, so any message shows that this one
   * is.
   */
  private heard(): void {
    this.quietS = 0
    if (this.state === 'connected') return
    this.retries = 0
    this.tell('connected')
    for (const connection of this.waiting.splice(0)) this.connect(connection)
  }

  private lost(state: 'lost' | 'taken'): void {
    if (this.closed) return
    clearTimeout(this.retryTimer)
    const delayMs =
      Math.min(MAX_RETRY_MS, FIRST_RETRY_MS * 2 ** this.retries++) * (0.5 + Math.random())
    this.retryTimer = setTimeout(() => this.retry(), delayMs)
    this.tell(state)
    for (const connection of this.waiting.splice(0)) connection.end(reasons.noServer)
    // What was sent last may have got lost with the socket, and nobody would answer it. Those who
    // dialed can try again at once.
    for (const connection of [...this.dialing])
      if (!connection.isAnswered) connection.end(reasons.noServer)
  }

  private retry(): void {
    // A peer that never got its id cannot reconnect, and has no channels to lose.
    if (!this.peer || this.peer.destroyed) return this.create()
    if (!this.peer.disconnected) return
    this.quietS = 0
    this.peer.reconnect()
  }

  private tell(state: SignalingState): void {
    // PeerJS also reports `disconnected` for an id that is taken.
    if (this.closed || state === this.state || (this.state === 'taken' && state === 'lost')) return
    this.state = state
    this.handlers.onState(state)
  }
}
