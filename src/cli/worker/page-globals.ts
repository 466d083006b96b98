/*
 * Gives Node the browser globals that PeerJS needs to join a room of tabs. WebRTC comes from
 * libdatachannel.
 */

import * as webrtc from 'node-datachannel/polyfill'
import { WebSocket } from 'ws'
import { logIgnored } from '../../engine/index.ts'

const { default: _, ...webRtcClasses } = webrtc

/** Works around three ways in which node-datachannel 0.33 differs from a browser. */
class PagePeerConnection extends webrtc.RTCPeerConnection {
  private readonly channels: RTCDataChannel[] = []
  /** The local ICE candidates that wait for the remote description; null once that is set. */
  private heldCandidates: Event[] | null = []

  /**
   * Drops PeerJS's default configuration, which is recognized by its key `sdpSemantics`. PeerJS
   * tests WebRTC with that configuration when it loads. It names servers of Google and PeerJS,
   * which libdatachannel would look up at once.
   */
  constructor(config: RTCConfiguration = {}) {
    super('sdpSemantics' in config ? {} : config)
  }

  override createDataChannel(label: string, options?: RTCDataChannelInit) {
    const channel = super.createDataChannel(label, options)
    this.channels.push(channel)
    return channel
  }

  /**
   * Holds back the local ICE candidates until the remote description is set. libdatachannel starts
   * to connect before it has stored the remote peer's fingerprint. If the peer already had the
   * candidates, its certificate could arrive before the fingerprint, and would be refused.
   */
  override dispatchEvent(event: Event): boolean {
    if (event.type !== 'icecandidate' || !this.heldCandidates) return super.dispatchEvent(event)
    this.heldCandidates.push(event)
    return true
  }

  override async setRemoteDescription(description: RTCSessionDescriptionInit): Promise<void> {
    await super.setRemoteDescription(description)
    const heldEvents = this.heldCandidates ?? []
    this.heldCandidates = null
    for (const event of heldEvents) this.dispatchEvent(event)
  }

  /**
   * Also closes the channels that are still connecting. libdatachannel leaves those open, and they
   * would keep the process from ending.
   */
  override close(): void {
    for (const channel of this.channels) if (channel.readyState === 'connecting') channel.close()
    super.close()
  }
}

/**
 * A browser's WebSocket just closes if it cannot connect. The one of `ws` emits an error, which
 * would end the process without a listener.
 */
class PageWebSocket extends WebSocket {
  constructor(url: string | URL, protocols?: string | string[]) {
    super(url, protocols)
    this.on('error', logIgnored('room', 'a signaling connection'))
  }
}

/**
 * Defines the globals that PeerJS expects. Returns a function that restores the previous ones,
 * because other libraries take a process with a `window` for a browser.
 */
export function providePageGlobals(): () => void {
  const pageGlobals = {
    ...webRtcClasses,
    RTCPeerConnection: PagePeerConnection,
    window: globalThis,
    // Node has WebSocket and navigator from version 22 on. They are kept, as other code may use
    // them.
    ...(typeof globalThis.WebSocket === 'undefined' && { WebSocket: PageWebSocket }),
    ...(typeof navigator === 'undefined' && { navigator: { userAgent: 'Node' } }),
  }
  const previousDescriptors = Object.keys(pageGlobals).map(
    (name) => [name, Object.getOwnPropertyDescriptor(globalThis, name)] as const,
  )
  for (const [name, value] of Object.entries(pageGlobals))
    Object.defineProperty(globalThis, name, { value, configurable: true, writable: true })
  return () => {
    for (const [name, descriptor] of previousDescriptors) {
      if (descriptor) Object.defineProperty(globalThis, name, descriptor)
      else Reflect.deleteProperty(globalThis, name)
    }
  }
}
