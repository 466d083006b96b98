/*
 * The interfaces through which a room uses a signaling server and WebRTC channels. peerjs.ts
 * implements them. They are small, so that the whole logic of a room can be tested in memory.
 */

import type { LinkChannel } from '../wire/link.ts'
import type { PeerId } from '../wire/types.ts'
import { type IceRoute, UNREACHABLE_REASONS } from './connectivity.ts'

/** Address of the signaling server. */
export interface SignalingServer {
  host: string
  port: number
  path: string
  secure: boolean
  key: string
}

/**
 * The state of an id's registration.
 * - `connected`: this page is reachable under the id.
 * - `lost`: the server is out of reach; the registration is retried until `release`.
 * - `taken`: somebody else holds the id.
 */
export type SignalingState = 'connected' | 'lost' | 'taken'

export interface Signaling {
  /**
   * Registers an id on the server, and retries until it is released. Handlers are never called
   * during this call.
   */
  register(id: PeerId, handlers: RegistrationHandlers): Registration
  /** True if this page has nearly as many connections in memory as its browser allows. */
  readonly isNearConnectionLimit: boolean
}

/** Signaling for a page that cannot reach others: it is alone in its room, and host there. */
export const offlineSignaling: Signaling = {
  isNearConnectionLimit: false,
  register(id, { onState }) {
    queueMicrotask(() => onState('connected'))
    return { id, dial: createFailingConnection, tick() {}, release() {} }
  },
}

const createFailingConnection = (peer: PeerId): Connection => ({
  peer,
  certificates: null,
  isAnswered: false,
  listen: ({ onClose }) => queueMicrotask(() => onClose(UNREACHABLE_REASONS.noRoute)),
  measure: async () => null,
  close() {},
})

export interface RegistrationHandlers {
  onState(state: SignalingState): void
  /** Called when another tab dials this id. */
  onConnection(connection: Connection): void
}

export interface Registration {
  readonly id: PeerId
  /** Opens an ordered, reliable channel. The connection's handlers are told what becomes of it. */
  dial(to: PeerId): Connection
  /**
   * Must be called every second. Tells the server that this page is alive, and finds out whether it
   * can still hear the server.
   */
  tick(): void
  /** Gives up the id. Its connections stay. */
  release(): void
}

/**
 * All bytes of one channel's messages since it opened, without the headers of the layers below
 * (SCTP, DTLS, UDP).
 */
export interface ChannelBytes {
  sent: number
  received: number
}

/** The browser's measurements of a channel. */
export interface ChannelMeasurement extends ChannelBytes {
  /** The route of the packets; null if the browser reports none. */
  way: IceRoute | null
}

/** Fingerprints of the certificates with which a channel is encrypted. */
export interface Certificates {
  own: string
  theirs: string
}

/** A channel to one peer that is not trusted yet. */
export interface Connection {
  /** The peer's id according to the signaling server. */
  readonly peer: PeerId
  /** Set once the channel is open; null if it is not encrypted, as in memory. */
  readonly certificates: Certificates | null
  /**
   * True if the other side has learned of this connection through the signaling server and accepts
   * it.
   */
  readonly isAnswered: boolean
  /** Must be called once, in the same turn in which the connection was received. */
  listen(handlers: ConnectionHandlers): void
  /**
   * Returns the bytes that the browser itself has counted on the channel, to check the lab's own
   * counts. Null if it has none, for example before the channel is open.
   */
  measure(): Promise<ChannelMeasurement | null>
  /** Can be called repeatedly. Does not call `onClose`. */
  close(): void
}

export interface ConnectionHandlers {
  onOpen(channel: LinkChannel): void
  onData(data: ArrayBuffer): void
  /**
   * Called at most once, when the other side has closed the channel or shows no sign of life. The
   * reason is part of a sentence for users, such as "the channel closed".
   */
  onClose(reason: string): void
}
