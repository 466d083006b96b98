/*
 * Implements the interfaces of signaling.ts with PeerJS. Before two browsers can connect over
 * WebRTC, a signaling server must introduce them. This file keeps a page registered with that
 * server, and reconnects after its failures.
 */

import type { DataConnection, Peer, PeerOptions } from 'peerjs'
import type { PeerId } from '../wire/types.ts'
import { UNREACHABLE_REASONS } from './connectivity.ts'
import { PeerConnection } from './peer-connection.ts'
import { randomHex } from './room-key.ts'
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
 * A page that has received nothing for this long sends itself a probe through the server. There are
 * two reasons. PeerServer sends `OPEN` to an id only once, so a page whose first socket is still
 * registered receives nothing on its second one. And if a page's network has changed, its socket
 * looks open for minutes.
 */
const PROBE_AFTER_S = 4
/** After this time without any message, the socket is replaced. */
const RECONNECT_AFTER_S = 10
/**
 * The probe is a made-up ICE candidate. It must look real, because the public PeerJS server
 * reportedly closes the socket otherwise.
 */
const PROBE_PAYLOAD = {
  type: 'data',
  connectionId: 'dc_probe',
  candidate: { candidate: 'candidate:0 1 udp 1 0.0.0.0 9 typ host', sdpMid: '0', sdpMLineIndex: 0 },
}

/**
 * Creates the signaling for a page. PeerJS itself is loaded with the first registration.
 * @param iceServers read again for each connection, because the passwords of TURN relays expire
 */
export function createPeerjsSignaling(
  server: SignalingServer,
  iceServers: RTCIceServer[],
): Signaling {
  const options: PeerOptions = { ...server, config: { iceServers }, debug: 0 }
  const connectionCounter = new UncollectedConnections()
  return {
    register: (id, handlers) =>
      new PeerRegistration(id, { ...options, token: randomHex(16) }, handlers, connectionCounter),
    get isNearConnectionLimit() {
      return connectionCounter.isNearLimit
    },
  }
}

/** PeerJS is a CommonJS module in Node, where all exports are in the default one. */
async function loadPeerClass(): Promise<typeof Peer> {
  const module = await import('peerjs')
  return module.Peer ?? (module.default as unknown as typeof module).Peer
}

class PeerRegistration implements Registration {
  private peer: Peer | null = null
  private isReleased = false
  private state: SignalingState | null = null
  private retryCount = 0
  private uptimeS = 0
  /** Seconds since the last message from the server, or since a socket to it was opened. */
  private silenceS = 0
  private retryTimer: ReturnType<typeof setTimeout> | undefined
  /** Connections that were dialed before the server's first answer. */
  private queuedConnections: PeerConnection[] = []
  private dialingConnections = new Set<PeerConnection>()

  constructor(
    readonly id: PeerId,
    readonly options: PeerOptions,
    readonly handlers: RegistrationHandlers,
    readonly connectionCounter: UncollectedConnections,
  ) {
    this.createPeer()
  }

  dial(to: PeerId): Connection {
    const connection = new PeerConnection(to, () => this.dialingConnections.delete(connection))
    this.dialingConnections.add(connection)
    if (this.state === 'connected') this.connect(connection)
    else if (this.state === null) this.queuedConnections.push(connection)
    else queueMicrotask(() => connection.end(UNREACHABLE_REASONS.noServer))
    return connection
  }

  /** Called every second, so the counters below count seconds. */
  tick(): void {
    const peer = this.peer
    if (!peer || peer.disconnected) return
    // PeerJS sends heartbeats too, but its timer is throttled in hidden pages.
    this.uptimeS++
    if (this.uptimeS % HEARTBEAT_EVERY_S === 0) peer.socket.send({ type: 'HEARTBEAT' })
    // PeerJS stores each returned probe for a connection that never comes. Reading them discards
    // them.
    peer._getMessages(PROBE_PAYLOAD.connectionId)
    this.silenceS++
    if (this.silenceS > RECONNECT_AFTER_S) peer.disconnect()
    else if (this.silenceS > PROBE_AFTER_S || this.state !== 'connected')
      peer.socket.send({ type: 'CANDIDATE', dst: this.id, payload: PROBE_PAYLOAD })
  }

  release(): void {
    this.isReleased = true
    clearTimeout(this.retryTimer)
    // Unlike `destroy`, this keeps the connections.
    this.peer?.disconnect()
    this.peer = null
  }

  private createPeer(): void {
    loadPeerClass().then(
      (Peer) => {
        if (!this.isReleased) this.listen(new Peer(this.id, this.options))
      },
      () => this.onRegistrationLost('lost'),
    )
  }

  private listen(peer: Peer): void {
    this.peer = peer
    this.silenceS = 0
    // PeerJS handles each message first. If it was a refusal, PeerJS has disconnected by now.
    peer.socket.on('message', () => {
      if (!peer.disconnected) this.onServerMessage()
    })
    peer.on('connection', (connection) => this.accept(connection))
    peer.on('disconnected', () => this.onRegistrationLost('lost'))
    peer.on('error', (error) => {
      if (error.type === 'unavailable-id') this.onRegistrationLost('taken')
      else if (error.type === 'peer-unavailable') {
        for (const connection of [...this.dialingConnections])
          if (error.message.endsWith(connection.peer))
            connection.end(UNREACHABLE_REASONS.unknownPeer)
      }
    })
  }

  private connect(connection: PeerConnection): void {
    // With `raw`, chunking and back-pressure are left to wire/link.ts. In PeerJS, `reliable` also
    // means ordered.
    const dataConnection = this.peer?.connect(connection.peer, {
      serialization: 'raw',
      reliable: true,
    })
    if (!dataConnection) return connection.end(UNREACHABLE_REASONS.noServer)
    this.connectionCounter.add(dataConnection.peerConnection)
    connection.attach(dataConnection)
  }

  private accept(dataConnection: DataConnection): void {
    // The dialer chooses the serialization. Any other one would unpack data that nobody has
    // checked.
    if (dataConnection.serialization !== 'raw' || !dataConnection.reliable)
      return dataConnection.close()
    this.connectionCounter.add(dataConnection.peerConnection)
    const connection = new PeerConnection(dataConnection.peer, () => {})
    connection.attach(dataConnection)
    this.handlers.onConnection(connection)
  }

  /**
   * The server sends messages only to pages that are registered, so any message shows that this one
   * is.
   */
  private onServerMessage(): void {
    this.silenceS = 0
    if (this.state === 'connected') return
    this.retryCount = 0
    this.reportState('connected')
    for (const connection of this.queuedConnections.splice(0)) this.connect(connection)
  }

  private onRegistrationLost(state: 'lost' | 'taken'): void {
    if (this.isReleased) return
    clearTimeout(this.retryTimer)
    const backoffMs = Math.min(MAX_RETRY_MS, FIRST_RETRY_MS * 2 ** this.retryCount)
    const delayMs = backoffMs * (0.5 + Math.random())
    this.retryCount++
    this.retryTimer = setTimeout(() => this.retry(), delayMs)
    this.reportState(state)
    for (const connection of this.queuedConnections.splice(0))
      connection.end(UNREACHABLE_REASONS.noServer)
    // An unanswered offer may have been lost with the socket. Ending its connection lets the caller
    // dial again at once.
    for (const connection of [...this.dialingConnections])
      if (!connection.isAnswered) connection.end(UNREACHABLE_REASONS.noServer)
  }

  private retry(): void {
    // A peer that never got its id cannot reconnect, and has no channels to lose.
    if (!this.peer || this.peer.destroyed) return this.createPeer()
    if (!this.peer.disconnected) return
    this.silenceS = 0
    this.peer.reconnect()
  }

  private reportState(state: SignalingState): void {
    // PeerJS also reports `disconnected` for an id that is taken.
    if (this.isReleased || state === this.state || (this.state === 'taken' && state === 'lost'))
      return
    this.state = state
    this.handlers.onState(state)
  }
}
