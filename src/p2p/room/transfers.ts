/*
 * Controls which large binary messages this tab accepts: the vectors of a round, checkpoints,
 * weights and models. The first chunk of a message announces its kind and size, and the receiver of
 * that kind decides at once whether the sender may send it. What nobody expects is skipped, and
 * takes no memory.
 *
 *     room.setReceiver('worker', {
 *       allowedBytes: (from) => (expectsStateFrom(from) ? MAX_MESSAGE_BYTES : 0),
 *       onArrival: (from, bytes) => read(bytes),
 *     })
 *     room.sendData(host, 'worker', bytes)
 */

import type { DataKind, TransferObserver } from '../wire/chunks.ts'
import { MAX_MESSAGE_BYTES } from '../wire/frame-layout.ts'
import type { PeerId } from '../wire/types.ts'

/**
 * The limit for all unfinished messages to this tab together. In an all-reduce, up to eight workers
 * send to each other at once.
 */
export const MAX_UNFINISHED_BYTES = 8 * MAX_MESSAGE_BYTES

export interface TransferReceiver {
  /** Returns the size of the largest message that the peer may send now; 0 if it may send none. */
  allowedBytes(from: PeerId): number
  onArrival(from: PeerId, message: ArrayBuffer): void
  onProgress?(from: PeerId, fraction: number): void
  /**
   * Called if an allowed message is skipped because too many bytes are under way. The reason is
   * part of a sentence.
   */
  onRefused?(from: PeerId, reason: string): void
}

export class Transfers {
  private readonly receivers = new Map<DataKind, TransferReceiver>()
  /** The announced sizes of all messages that have begun and not ended. */
  unfinishedBytes = 0

  /** @param banPeer disconnects a tab that has violated the protocol */
  constructor(private readonly banPeer: (peer: PeerId, violation: string) => void) {}

  setReceiver(kind: DataKind, receiver: TransferReceiver): void {
    this.receivers.set(kind, receiver)
  }

  /** Called when a message begins. Returns null if it is to be skipped. */
  admit(from: PeerId, kind: DataKind, bytes: number): TransferObserver | null {
    const receiver = this.receivers.get(kind)
    const allowedBytes = receiver?.allowedBytes(from) ?? 0
    // This is no violation: the sender may have heard of a change of the room earlier or later than
    // this tab.
    if (!receiver || allowedBytes === 0) return null
    if (bytes > allowedBytes) {
      this.banPeer(from, `it announced ${bytes} bytes, where ${allowedBytes} are allowed`)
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
      onProgress: (receivedBytes) => receiver.onProgress?.(from, receivedBytes / bytes),
      onEnd: () => {
        this.unfinishedBytes -= bytes
      },
    }
  }

  deliver(from: PeerId, kind: DataKind, message: ArrayBuffer): void {
    const receiver = this.receivers.get(kind)
    // The permission may have ended while the message was under way.
    if (receiver?.allowedBytes(from)) receiver.onArrival(from, message)
  }
}
