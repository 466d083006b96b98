/*
 * Makes `Class-7` and `class-7` one room (a group of tabs). A room's ids on the signaling server
 * follow from its name as its first tab has spelled it, because releases that distinguish letter
 * case must find it too.
 *
 * In addition, one tab of the room holds a case-insensitive id. A tab with another spelling first
 * finds nobody, and founds a room of its own. It then finds the case-insensitive id taken, asks its
 * holder for the right spelling, and moves to that room.
 */

import { utf8ToBytes } from '@noble/hashes/utils.js'
import { deriveCaseInsensitiveId, foldRoomName, randomHex } from './room-key.ts'
import type { Connection, Registration, Signaling } from './signaling.ts'

/** A tab that could not get the id tries again after this time, because its holder may be gone. */
const RETRY_S = 30
/** Time for an answer to arrive before its channel is closed. */
const ANSWER_TIMEOUT_MS = 5_000
/**
 * How often to ask for the spelling. A connection can break while it opens, and without an answer
 * the tab would stay alone in a room of its own.
 */
const MAX_ATTEMPTS = 12

export interface SpellingResolverOptions {
  signaling: Signaling
  room: string
  secret: string
  /** Returns whether this tab should hold the case-insensitive id if it is free. */
  shouldHoldId(): boolean
  isAlone(): boolean
  /** Called if the tabs of this room write its name in another way. */
  onOtherSpelling(room: string): void
}

export class SpellingResolver {
  private registration: Registration | null = null
  private retryInS = 0
  /** Only a new room moves to another spelling. In an older one, a run may be under way. */
  private mayMove = true
  private roomName: string

  constructor(private readonly options: SpellingResolverOptions) {
    this.roomName = options.room
  }

  private get isWanted(): boolean {
    // A name without letters has one spelling.
    return (
      this.roomName.toLowerCase() !== this.roomName.toUpperCase() && this.options.shouldHoldId()
    )
  }

  /**
   * Must be called when this tab's place in the room has changed. A tab that has founded a room
   * registers the id at once. If it waited for the next tick, a tab with another spelling could
   * take the id, and the two rooms might never merge.
   */
  onChange(): void {
    if (this.mayMove && !this.registration && this.isWanted && this.options.isAlone())
      this.registerId()
  }

  /** Must be called every second. */
  tick(): void {
    if (!this.isWanted) return this.release()
    if (this.registration) this.registration.tick()
    else {
      this.retryInS--
      if (this.retryInS < 0) this.registerId()
    }
  }

  release(): void {
    this.registration?.release()
    this.registration = null
  }

  private registerId(): void {
    const { signaling, secret, isAlone } = this.options
    const id = deriveCaseInsensitiveId(this.roomName, secret)
    this.registration = signaling.register(id, {
      onState: (state) => {
        if (state === 'connected') this.mayMove = false
        if (state !== 'taken') return
        this.release()
        this.retryInS = RETRY_S
        if (this.mayMove && isAlone()) this.requestSpelling(id)
        this.mayMove = false
      },
      onConnection: (connection) => this.sendSpelling(connection),
    })
  }

  private sendSpelling(connection: Connection): void {
    connection.listen({
      onOpen: (channel) => channel.send(utf8ToBytes(this.roomName).slice().buffer),
      onData: () => {},
      onClose: () => {},
    })
    setTimeout(() => connection.close(), ANSWER_TIMEOUT_MS)
  }

  private requestSpelling(id: string, attempt = 1): void {
    const { signaling, isAlone, onOtherSpelling } = this.options
    const temporaryRegistration = signaling.register(`tabswarm-asks-${randomHex(16)}`, {
      onState: () => {},
      onConnection: (incomingConnection) => incomingConnection.close(),
    })
    const connection = temporaryRegistration.dial(id)
    const closeRequest = () => {
      clearTimeout(deadline)
      connection.close()
      temporaryRegistration.release()
    }
    const deadline = setTimeout(closeRequest, ANSWER_TIMEOUT_MS)
    connection.listen({
      onOpen: () => {},
      onData: (data) => {
        closeRequest()
        const spelling = new TextDecoder().decode(data)
        if (
          spelling === this.roomName ||
          foldRoomName(spelling) !== foldRoomName(this.roomName) ||
          !isAlone()
        )
          return
        this.roomName = spelling
        this.release()
        onOtherSpelling(spelling)
      },
      onClose: () => {
        closeRequest()
        if (attempt < MAX_ATTEMPTS && this.isWanted && isAlone())
          this.requestSpelling(id, attempt + 1)
      },
    })
  }
}
