/*
 * How large things move between tabs: frames, checkpoints, weights, models. The first chunk of a
 * message announces its kind and size, and the receiver of that kind decides at once whether its
 * sender is entitled. What nobody expects is skipped, and takes no memory.
 *
 *     room.receive('worker', { allowedBytes: (from) => (isAwaited(from) ? MAX_MESSAGE_BYTES : 0), onArrival: (from, bytes) => read(bytes) })
 *     room.sendData(host, 'worker', bytes)
 */

import type { Arrival, DataKind } from '../wire/chunks.ts'
import { MAX_MESSAGE_BYTES } from '../wire/frame-layout.ts'
import type { PeerId } from '../wire/types.ts'

/**
 * For all unfinished messages to this tab together. In an average, up to eight workers send to each
 * other at once.
 */
export const MAX_UNFINISHED_BYTES = 8 * MAX_MESSAGE_BYTES

export interface Receiver {
  /** The largest message that this tab may send now; 0 if it is not entitled to any. */
  allowedBytes(from: PeerId): number
  onArrival(from: PeerId, message: ArrayBuffer): void
  onProgress?(from: PeerId, fraction: number): void
  /**
   * Called if the message of an entitled tab is skipped because too many bytes are under way. The
   * reason is part of a sentence.
   */
  onRefused?(from: PeerId, reason: string): void
}

export class Transfers {
  private readonly receivers = new Map<DataKind, Receiver>()
  /** The announced sizes of all messages that have begun and not ended. */
  unfinishedBytes = 0

  /** @param banPeer disconnects a tab that has done what no tab of this version does */
  constructor(private readonly banPeer: (peer: PeerId, what: string) => void) {}

  receive(kind: DataKind, receiver: Receiver): void {
    this.receivers.set(kind, receiver)
  }

  /** Called when a message begins. Returns null if it is to be skipped. */
  admit(from: PeerId, kind: DataKind, bytes: number): Arrival | null {
    const receiver = this.receivers.get(kind)
    const allowed = receiver?.allowedBytes(from) ?? 0
    // This is no offense: the sender may have heard of a change of the room earlier or later than
    // this tab.
    if (!receiver || allowed === 0) return null
    if (bytes > allowed) {
      this.banPeer(from, `it announced ${bytes} bytes, where ${allowed} are allowed`)
      return null
    }
    if (this.unfinishedBytes + bytes > MAX_UNFINISHED_BYTES) {
      receiver.onRefused?.(
        from,
        `a tab receives at most ${MAX_UNFINISHED_BYTES} bytes at once, and more were under way`,
      )
      return null
    }
    this.unfinishedBytes += bytes
    return {
      onProgress: (received) => receiver.onProgress?.(from, received / bytes),
      onEnd: () => {
        this.unfinishedBytes -= bytes
      },
    }
  }

  deliver(from: PeerId, kind: DataKind, message: ArrayBuffer): void {
    const receiver = this.receivers.get(kind)
    // The entitlement may have ended while the message was under way.
    if (receiver?.allowedBytes(from)) receiver.onArrival(from, message)
  }
}
