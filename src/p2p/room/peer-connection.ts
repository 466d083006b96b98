/* One connection of PeerJS, from dialing until it closes or its other side falls silent. */

import type { DataConnection } from 'peerjs'
import type { PeerId } from '../wire/types.ts'
import { reasons, wayIn } from './reach.ts'
import type { Certificates, Connection, ConnectionHandlers, Measurement } from './signaling.ts'

/**
 * Browsers themselves check several times in 10 s whether the other one is alive, on a thread that
 * training does not block. So a busy tab is never mistaken for a dead one, and tabs need no
 * heartbeats. When the browser reports that the other one is silent, it gets this much more time.
 */
const NO_LIFE_MS = 8_000
/** A tab sends only its hello before it has heard from the other side. */
const MAX_EARLY = 1

export class PeerConnection implements Connection {
  private handlers: ConnectionHandlers | null = null
  private dataConnection: DataConnection | null = null
  private ended = false
  /** Messages that wait for `onOpen`; null after it. */
  private early: ArrayBuffer[] | null = []
  private noLife: ReturnType<typeof setTimeout> | undefined

  constructor(
    readonly peer: PeerId,
    readonly onDone: () => void,
  ) {}

  listen(handlers: ConnectionHandlers): void {
    this.handlers = handlers
  }

  get certificates(): Certificates | null {
    const connection = this.dataConnection?.peerConnection
    const own = fingerprintOf(connection?.localDescription)
    const theirs = fingerprintOf(connection?.remoteDescription)
    return own && theirs ? { own, theirs } : null
  }

  get isAnswered(): boolean {
    // Node has an empty description if there is none yet.
    return Boolean(this.dataConnection?.peerConnection?.remoteDescription?.sdp)
  }

  attach(dataConnection: DataConnection): void {
    if (this.ended) return dataConnection.close()
    this.dataConnection = dataConnection
    const { peerConnection } = dataConnection
    // PeerJS does not notice when two browsers reach each other but cannot agree on their
    // encryption.
    peerConnection.addEventListener('connectionstatechange', () => {
      if (/failed|closed/.test(peerConnection.connectionState)) this.end(reasons.noWay)
    })
    peerConnection.addEventListener('signalingstatechange', () => this.openIfReady(dataConnection))
    dataConnection.on('open', () => this.openIfReady(dataConnection))
    dataConnection.on('data', (data) => {
      if (!this.early) this.handlers?.onData(data as ArrayBuffer)
      else if (this.early.length < MAX_EARLY) this.early.push(data as ArrayBuffer)
    })
    dataConnection.on('close', () => this.end('its channel closed'))
    dataConnection.on('error', () => this.end(reasons.noWay))
  }

  /**
   * On a busy machine, events come out of order. Chromium may open a channel before it shows the
   * other side's description, whose certificate the handshake needs, and libdatachannel may deliver
   * the first message before it opens the channel.
   */
  private openIfReady({ open, peerConnection, dataChannel }: DataConnection): void {
    const { early } = this
    if (this.ended || !early || !open || !this.isAnswered) return
    this.early = null
    this.onDone()
    this.watchLife(peerConnection)
    this.handlers?.onOpen(dataChannel)
    for (const data of early) this.handlers?.onData(data)
  }

  async measure(): Promise<Measurement | null> {
    if (this.ended || !this.dataConnection) return null
    const { peerConnection, dataChannel } = this.dataConnection
    const report = await peerConnection.getStats()
    for (const stats of report.values())
      if (stats.type === 'data-channel' && stats.dataChannelIdentifier === dataChannel.id)
        return { sent: stats.bytesSent, received: stats.bytesReceived, way: wayIn(report) }
    return null
  }

  private watchLife(connection: RTCPeerConnection): void {
    connection.addEventListener('iceconnectionstatechange', () => {
      clearTimeout(this.noLife)
      if (connection.iceConnectionState === 'disconnected')
        this.noLife = setTimeout(() => this.end('it shows no sign of life'), NO_LIFE_MS)
    })
  }

  end(reason: string): void {
    if (this.ended) return
    this.close()
    this.handlers?.onClose(reason)
  }

  close(): void {
    if (this.ended) return
    this.ended = true
    clearTimeout(this.noLife)
    this.onDone()
    this.dataConnection?.close()
  }
}

/** Returns the fingerprint of the certificate that one side of a connection has announced. */
const fingerprintOf = (description?: RTCSessionDescription | null): string =>
  /^a=fingerprint:(.+)$/m
    .exec(description?.sdp ?? '')?.[1]
    .trim()
    .toUpperCase() ?? ''
