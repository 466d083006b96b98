/*
 * Counts traffic in bytes: for each link, by purpose, and the payload also by kind of vector.
 */

import type { PayloadByKind } from '../../engine/index.ts'
import type { PeerId } from './types.ts'

export type { PayloadByKind }

/** Numbers of bytes by purpose. */
export interface ByteCount {
  /** Encoded values of training vectors, with their positions if they have any. */
  payload: number
  /**
   * Headers and checksums of the messages (frames) that carry payload, and the headers of the
   * chunks into which they are cut.
   */
  framing: number
  /** Membership, metrics, and everything that is exchanged only for evaluations. */
  control: number
}

/** Bytes sent and received over one link. */
export interface LinkCounts {
  sent: ByteCount
  received: ByteCount
  sentByKind: PayloadByKind
  receivedByKind: PayloadByKind
}

export function zeroBytes(): ByteCount {
  return { payload: 0, framing: 0, control: 0 }
}

export function zeroPayload(): PayloadByKind {
  return { model: 0, momentum: 0, tracker: 0, gradient: 0, residual: 0, state: 0 }
}

export function zeroLinkCounts(): LinkCounts {
  return {
    sent: zeroBytes(),
    received: zeroBytes(),
    sentByKind: zeroPayload(),
    receivedByKind: zeroPayload(),
  }
}

/** Adds `addend` to `total` in place and returns it. */
export function addBytes(total: ByteCount, addend: ByteCount): ByteCount {
  total.payload += addend.payload
  total.framing += addend.framing
  total.control += addend.control
  return total
}

/** Adds `addend` to `total` in place and returns it. */
export function addPayload(total: PayloadByKind, addend: PayloadByKind): PayloadByKind {
  total.model += addend.model
  total.momentum += addend.momentum
  total.tracker += addend.tracker
  total.gradient += addend.gradient
  total.residual += addend.residual
  total.state += addend.state
  return total
}

/** Returns the sum over all purposes. */
export function totalBytes({ payload, framing, control }: ByteCount): number {
  return payload + framing + control
}

/**
 * Counts what one peer has sent to and received from each other peer. Links that are gone stay in
 * it.
 */
export class Ledger {
  private readonly links = new Map<PeerId, LinkCounts>()

  /** Returns the live counts of a link, which start at zero. */
  link(peer: PeerId): LinkCounts {
    let counts = this.links.get(peer)
    if (!counts) {
      counts = zeroLinkCounts()
      this.links.set(peer, counts)
    }
    return counts
  }

  peers(): PeerId[] {
    return [...this.links.keys()]
  }

  sent(): ByteCount {
    return [...this.links.values()].reduce((sum, link) => addBytes(sum, link.sent), zeroBytes())
  }

  received(): ByteCount {
    return [...this.links.values()].reduce((sum, link) => addBytes(sum, link.received), zeroBytes())
  }

  sentByKind(): PayloadByKind {
    return [...this.links.values()].reduce(
      (sum, link) => addPayload(sum, link.sentByKind),
      zeroPayload(),
    )
  }
}
