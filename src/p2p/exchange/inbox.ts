/*
 * Keeps the *frames* (messages from other workers) that arrive before they are needed. A frame
 * belongs to a *roster*, a numbered version of the list of workers. *Settling* is the handshake
 * with which a new roster begins.
 */

import type { Frame } from '../wire/frame.ts'
import type { PeerId } from '../wire/types.ts'

/**
 * Identifies a frame of a peer within a roster: a phase of a communication round, a phase of
 * settling, or, in asynchronous gossip, the newest frame for `mix`.
 */
export type FrameSlot = `${number}.${number}` | `settle.${number}` | 'newest'

export function getSlot(frame: Frame): FrameSlot {
  return frame.type === 'settle' ? `settle.${frame.phase}` : `${frame.round}.${frame.phase}`
}

/** A frame that has arrived, and the message from which it was read. */
export interface Arrival<F extends Frame = Frame> {
  from: PeerId
  frame: F
  message: ArrayBuffer
}

/**
 * Holds at most one frame for each peer, roster and slot, and limits the frames and bytes of each
 * peer.
 */
export class Inbox {
  private readonly framesByPeer = new Map<PeerId, Map<string, Arrival>>()

  constructor(private readonly maxFrameBytes: number) {}

  /** Stores a frame. Returns the reason if it was not stored. */
  put(slot: FrameSlot, arrival: Arrival, maxFrames: number): 'duplicate' | 'overflow' | null {
    const { from, frame, message } = arrival
    let frames = this.framesByPeer.get(from)
    if (!frames) {
      frames = new Map()
      this.framesByPeer.set(from, frames)
    }
    const key = createKey(frame.roster, slot)
    if (frames.has(key)) return 'duplicate'
    const storedBytes = [...frames.values()].reduce(
      (sum, other) => sum + other.message.byteLength,
      message.byteLength,
    )
    // There is room for two frames of the largest size: the current one and the next.
    if (frames.size >= maxFrames || storedBytes > 2 * this.maxFrameBytes) return 'overflow'
    frames.set(key, arrival)
    return null
  }

  get(from: PeerId, roster: number, slot: FrameSlot): Arrival | undefined {
    return this.framesByPeer.get(from)?.get(createKey(roster, slot))
  }

  /** Like `get`, but also removes the frame. */
  take(from: PeerId, roster: number, slot: FrameSlot): Arrival | undefined {
    const arrival = this.get(from, roster, slot)
    this.framesByPeer.get(from)?.delete(createKey(roster, slot))
    return arrival
  }

  /** Removes all frames for which the test is true, and returns their number. */
  forget(shouldForget: (from: PeerId, frame: Frame) => boolean): number {
    let forgottenCount = 0
    for (const [peer, frames] of this.framesByPeer) {
      for (const [key, { from, frame }] of frames)
        if (shouldForget(from, frame) && frames.delete(key)) forgottenCount++
      if (frames.size === 0) this.framesByPeer.delete(peer)
    }
    return forgottenCount
  }
}

const createKey = (roster: number, slot: FrameSlot) => `${roster}/${slot}`
