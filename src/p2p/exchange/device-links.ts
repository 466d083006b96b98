/*
 * Simulated workers on one GPU hand each other messages that stay there. Rounds go as usual, and
 * count the same bytes, but their frames are not encoded. A GPU runs its commands in order, so no
 * worker needs to wait for it.
 */

import type { DeviceMessage, Message } from '../../engine/index.ts'
import type { FrameArray, RoundFrame } from '../wire/frame.ts'
import type { PeerId } from '../wire/types.ts'

/** What the exchanges of these workers share. */
export class DeviceLinks {
  readonly receivers = new Map<PeerId, (from: PeerId, frame: RoundFrame) => void>()
  isOpen = true

  /** @param onClosed must begin a new roster, so that no round has both kinds of frames */
  constructor(private readonly onClosed: () => void) {}

  /** The receiver must release the frame's messages. */
  send(from: PeerId, to: PeerId, frame: RoundFrame): void {
    for (const message of listDeviceMessages(frame.arrays)) message.retain()
    this.receivers.get(to)?.(from, frame)
  }

  /**
   * The guard learns the norms of these messages only with the losses, some steps after they were
   * added. If it would have refused one, all further messages go through main memory, where it can.
   */
  close(): void {
    if (!this.isOpen) return
    this.isOpen = false
    this.onClosed()
  }
}

export function listDeviceMessages(
  arrays: readonly Pick<FrameArray, 'message'>[],
): DeviceMessage[] {
  const listIn = (message: Message): DeviceMessage[] => {
    if (message.kind === 'sum') return listDeviceMessages(message.terms)
    return message.kind === 'device' ? [message] : []
  }
  return arrays.flatMap(({ message }) => listIn(message))
}
