/*
 * Gives Node the browser globals that PeerJS needs to join a room of tabs. WebRTC comes from
 * libdatachannel.
 */

import * as webrtc from 'node-datachannel/polyfill'

const { default: _, ...webRtcClasses } = webrtc

/** Works around two ways in which node-datachannel 0.34 differs from a browser. */
class PagePeerConnection extends webrtc.RTCPeerConnection {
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
