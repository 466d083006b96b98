/** A peer's id on the signaling server, which stays the same while its page lives. */
export type PeerId = string

/**
 * The workers that train together, in rank order. Each time that one joins or leaves, a roster with
 * the next `number` replaces it.
 */
export interface Roster {
  number: number
  /** The index of a member is its rank. */
  members: PeerId[]
}

/**
 * Carries whole messages to peers, over WebRTC or through memory. The exchange of vectors between
 * workers is built on it.
 */
export interface Transport {
  /**
   * Queues a message and takes ownership of its buffer. Sending to a peer that is gone is no error:
   * a new roster will report the loss.
   */
  send(to: PeerId, message: ArrayBuffer): void
  /**
   * Like `send`, to several peers, which share the buffer and only read it. Only for transports
   * within one process.
   */
  sendToAll?(to: readonly PeerId[], message: ArrayBuffer): void
  /**
   * Sets the only handler. Messages from one peer arrive in the order in which they were sent.
   * `from` is known from the channel, so it cannot be forged.
   */
  onMessage(handler: (from: PeerId, message: ArrayBuffer) => void): void
  /**
   * Reports which messages were needed by a wait that has ended. Only for transports with a
   * simulated clock.
   */
  waited?(messages: readonly ArrayBuffer[]): void
}
