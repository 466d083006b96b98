/*
 * Wraps one WebRTC data connection of PeerJS, from dialing until it closes or its peer falls
 * silent.
 */

import type { DataConnection } from 'peerjs'
import type { PeerId } from '../wire/types.ts'
import { readIceRoute, UNREACHABLE_REASONS } from './connectivity.ts'
import type {
  Certificates,
  ChannelMeasurement,
  Connection,
  ConnectionHandlers,
} from './signaling.ts'

/**
 * How long ICE may stay `disconnected` before the connection ends. Browsers check several times in
 * 10 s whether the other side is alive, on a thread that training does not block. So a busy tab is
 * never mistaken for a dead one, and tabs need no heartbeats.
 */
const DISCONNECTED_TIMEOUT_MS = 8_000
/** Only one message, the hello, can arrive before `onOpen`: a tab then waits for the other side. */
const MAX_EARLY_MESSAGES = 1

export class PeerConnection implements Connection {
  private handlers: ConnectionHandlers | null = null
  private dataConnection: DataConnection | null = null
  private hasEnded = false
  /** Messages that wait for `onOpen`; null after it. */
  private earlyMessages: ArrayBuffer[] | null = []
  private disconnectedTimer: ReturnType<typeof setTimeout> | undefined

  constructor(
    readonly peer: PeerId,
    /** Called when the connection has opened or closed, and so is no longer being dialed. */
    readonly onDialSettled: () => void,
  ) {}

  listen(handlers: ConnectionHandlers): void {
    this.handlers = handlers
  }

  get certificates(): Certificates | null {
    const connection = this.dataConnection?.peerConnection
    const own = readFingerprint(connection?.localDescription)
    const theirs = readFingerprint(connection?.remoteDescription)
    return own && theirs ? { own, theirs } : null
  }

  /** Whether the other side's session description has arrived. */
  get isAnswered(): boolean {
    // In Node, the description is empty instead of null until it arrives.
    return Boolean(this.dataConnection?.peerConnection?.remoteDescription?.sdp)
  }

  attach(dataConnection: DataConnection): void {
    if (this.hasEnded) return dataConnection.close()
    this.dataConnection = dataConnection
    const { peerConnection } = dataConnection
    // PeerJS does not notice when two browsers reach each other but cannot agree on their
    // encryption.
    peerConnection.addEventListener('connectionstatechange', () => {
      if (/failed|closed/.test(peerConnection.connectionState))
        this.end(UNREACHABLE_REASONS.noRoute)
    })
    peerConnection.addEventListener('signalingstatechange', () => this.openIfReady(dataConnection))
    dataConnection.on('open', () => this.openIfReady(dataConnection))
    dataConnection.on('data', (data) => {
      if (!this.earlyMessages) this.handlers?.onData(data as ArrayBuffer)
      else if (this.earlyMessages.length < MAX_EARLY_MESSAGES)
        this.earlyMessages.push(data as ArrayBuffer)
    })
    dataConnection.on('close', () => this.end('its channel closed'))
    dataConnection.on('error', () => this.end(UNREACHABLE_REASONS.noRoute))
  }

  /**
   * On a busy machine, events come out of order. Chromium may open a channel before it shows the
   * other side's description, whose certificate the handshake needs, and libdatachannel may deliver
   * the first message before it opens the channel.
   */
  private openIfReady({ open, peerConnection, dataChannel }: DataConnection): void {
    const { earlyMessages } = this
    if (this.hasEnded || !earlyMessages || !open || !this.isAnswered) return
    this.earlyMessages = null
    this.onDialSettled()
    this.watchIceState(peerConnection)
    this.handlers?.onOpen(dataChannel)
    for (const data of earlyMessages) this.handlers?.onData(data)
  }

  async measure(): Promise<ChannelMeasurement | null> {
    if (this.hasEnded || !this.dataConnection) return null
    const { peerConnection, dataChannel } = this.dataConnection
    const report = await peerConnection.getStats()
    for (const stats of report.values())
      if (stats.type === 'data-channel' && stats.dataChannelIdentifier === dataChannel.id)
        return { sent: stats.bytesSent, received: stats.bytesReceived, way: readIceRoute(report) }
    return null
  }

  private watchIceState(connection: RTCPeerConnection): void {
    connection.addEventListener('iceconnectionstatechange', () => {
      clearTimeout(this.disconnectedTimer)
      if (connection.iceConnectionState === 'disconnected')
        this.disconnectedTimer = setTimeout(
          () => this.end('it shows no sign of life'),
          DISCONNECTED_TIMEOUT_MS,
        )
    })
  }

  end(reason: string): void {
    if (this.hasEnded) return
    this.close()
    this.handlers?.onClose(reason)
  }

  close(): void {
    if (this.hasEnded) return
    this.hasEnded = true
    clearTimeout(this.disconnectedTimer)
    this.onDialSettled()
    this.dataConnection?.close()
  }
}

/** Returns the fingerprint of the certificate that one side of a connection has announced. */
function readFingerprint(description?: RTCSessionDescription | null): string {
  const match = /^a=fingerprint:(.+)$/m.exec(description?.sdp ?? '')
  return match ? match[1].trim().toUpperCase() : ''
}
