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
export interface Arrived<F extends Frame = Frame> {
  from: PeerId
  frame: F
  message: ArrayBuffer
}

/**
 * Frames that arrived before they were needed: at most one for each peer, roster and slot, with
 * limits for each peer.
 */
export class Inbox {
  private readonly peers = new Map<PeerId, Map<string, Arrived>>()

  constructor(private readonly maxFrameBytes: number) {}

  /** Stores a frame. Returns the reason if it was not stored. */
  put(slot: FrameSlot, arrived: Arrived, maxFrames: number): 'duplicate' | 'overflow' | null {
    const { from, frame, message } = arrived
    let frames = this.peers.get(from)
    if (!frames) {
      frames = new Map()
      this.peers.set(from, frames)
    }
    const key = createKey(frame.roster, slot)
    if (frames.has(key)) return 'duplicate'
    const storedBytes = [...frames.values()].reduce(
      (sum, other) => sum + other.message.byteLength,
      message.byteLength,
    )
    // There is room for the frame that is being gathered, and for one more of the largest size.
    if (frames.size >= maxFrames || storedBytes > 2 * this.maxFrameBytes) return 'overflow'
    frames.set(key, arrived)
    return null
  }

  get(from: PeerId, roster: number, slot: FrameSlot): Arrived | undefined {
    return this.peers.get(from)?.get(createKey(roster, slot))
  }

  /** Like `get`, but also removes the frame. */
  take(from: PeerId, roster: number, slot: FrameSlot): Arrived | undefined {
    const arrived = this.get(from, roster, slot)
    this.peers.get(from)?.delete(createKey(roster, slot))
    return arrived
  }

  /** Removes all frames for which the test is true, and returns their number. */
  forget(test: (from: PeerId, frame: Frame) => boolean): number {
    let forgotten = 0
    for (const [peer, frames] of this.peers) {
      for (const [key, { from, frame }] of frames)
        if (test(from, frame) && frames.delete(key)) forgotten++
      if (frames.size === 0) this.peers.delete(peer)
    }
    return forgotten
  }
}

const createKey = (roster: number, slot: FrameSlot) => `${roster}/${slot}`
