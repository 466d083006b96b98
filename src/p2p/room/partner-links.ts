/*
 * Sends frames to this tab's *partners*, the tabs with which it exchanges data in a run. A new roster
 * can bring new partners, whose channels take a while to open, so their frames wait until then.
 * Frames are lost only with a channel that was open and has broken.
 */

import type { PeerId } from '../wire/types.ts'
import type { Links } from './links.ts'

export class PartnerLinks {
  /** For each partner, the frames that wait for its first channel; null once that has opened. */
  private waitingFrames = new Map<PeerId, ArrayBuffer[] | null>()

  constructor(private readonly links: Links) {}

  setPartners(partners: readonly PeerId[]): void {
    const getFrames = (peer: PeerId) => {
      const frames = this.waitingFrames.get(peer)
      if (frames !== undefined) return frames
      return this.links.has(peer) ? null : []
    }
    this.waitingFrames = new Map(partners.map((peer) => [peer, getFrames(peer)]))
  }

  sendFrame(to: PeerId, frame: ArrayBuffer): void {
    const frames = this.waitingFrames.get(to)
    if (frames) frames.push(frame)
    else this.links.get(to)?.sendData('frame', frame)
  }

  onChannelOpen(peer: PeerId): void {
    const frames = this.waitingFrames.get(peer)
    if (!frames) return
    this.waitingFrames.set(peer, null)
    for (const frame of frames) this.sendFrame(peer, frame)
  }

  isBroken(peer: PeerId): boolean {
    return this.waitingFrames.get(peer) === null && !this.links.has(peer)
  }
}
