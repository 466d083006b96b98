import type { PeerId, Roster } from '../wire/types.ts'

/** Why a received frame was not used. */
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
  /** Nobody asked for the frame: this worker gives the peer no weight, or has nothing to settle. */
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
