import type { PeerId, Roster } from '../wire/types.ts'

/**
 * Why a received *frame*, a message from another worker, was not used. A *roster* is the numbered
 * list of the workers that train now.
 */
export type DropReason =
  /** The message is no frame, or its checksum is wrong. */
  | 'corrupt'
  | 'other-run'
  | 'old-roster'
  | 'old-round'
  | 'not-a-member'
  | 'duplicate'
  /** Too many frames, or bytes, of this peer are waiting already. */
  | 'overflow'
  /** The frame has another operation or other arrays than this worker's round. */
  | 'mismatch'
  /**
   * The frame was never awaited: the peer is no neighbor, or it answers a change of roster that is
   * already over.
   */
  | 'unexpected'

/** The exchange cannot be used in this way, or is closed. */
export class ExchangeError extends Error {
  constructor(
    readonly kind:
      | 'closed'
      | 'not-a-member'
      | 'busy'
      | 'nothing-to-settle'
      | 'mixing-matrix'
      | 'neighbors'
      | 'too-few-to-hide'
      | 'no-cryptography',
    message: string,
  ) {
    super(message)
  }
}

export function createNotAMemberError(self: PeerId, roster: Roster): ExchangeError {
  return new ExchangeError(
    'not-a-member',
    `${self} is not in roster ${roster.number} (${roster.members.join(', ')}); only members exchange`,
  )
}
