import { utf8ToBytes } from '@noble/hashes/utils.js'
import { foldedRoom, randomHex, signpostOf } from './session.ts'
import type { Connection, Registration, Signaling } from './signaling.ts'

/**
 * A tab that could not take the signpost tries again after this time, because its holder may be
 * gone.
 */
const RETRY_S = 30
/** Time for an answer to arrive before its channel is closed. */
const ANSWER_MS = 5_000
/**
 * A connection can break while it opens. Without an answer, the tab would stay alone in a room of
 * its own.
 */
const MAX_ASKS = 12

export interface SignpostOptions {
  signaling: Signaling
  room: string
  secret: string
  /** Whether this tab should hold the signpost if it is free. */
  isKeeper(): boolean
  isAlone(): boolean
  /** Called if the tabs of this room write its name in another way. */
  onSpelling(room: string): void
}

/**
 * Makes `Class-7` and `class-7` one room. A room's ids are derived from its name as its first tab
 * has written it, so that tabs of releases that distinguish letter case find it too. One of its
 * tabs holds one more id, the signpost, which is the same for all spellings. A tab that has founded
 * a room, because it found nobody, and finds the signpost taken, asks there for the spelling, and
 * moves.
 */
export class Signpost {
  private registration: Registration | null = null
  private waitS = 0
  /** Only a new room moves. In an older one, something may be going on. */
  private mayMove = true
  private room: string

  constructor(private readonly options: SignpostOptions) {
    this.room = options.room
  }

  private get isWanted(): boolean {
    // A name without letters has one spelling.
    return this.room.toLowerCase() !== this.room.toUpperCase() && this.options.isKeeper()
  }

  /**
   * Must be called when this tab's place in the room has changed. A founder must not wait for its
   * next tick: a later tab with another spelling could take the signpost meanwhile, and a room that
   * has a second tab by then would never join it.
   */
  onChange(): void {
    if (this.mayMove && !this.registration && this.isWanted && this.options.isAlone()) this.claim()
  }

  /** Must be called every second. */
  tick(): void {
    if (!this.isWanted) return this.release()
    if (this.registration) this.registration.tick()
    else if (--this.waitS < 0) this.claim()
  }

  release(): void {
    this.registration?.release()
    this.registration = null
  }

  private claim(): void {
    const { signaling, secret, isAlone } = this.options
    const id = signpostOf(this.room, secret)
    this.registration = signaling.register(id, {
      onState: (state) => {
        if (state === 'connected') this.mayMove = false
        if (state !== 'taken') return
        this.release()
        this.waitS = RETRY_S
        if (this.mayMove && isAlone()) this.ask(id)
        this.mayMove = false
      },
      onConnection: (connection) => this.answer(connection),
    })
  }

  private answer(connection: Connection): void {
    connection.listen({
      onOpen: (channel) => channel.send(utf8ToBytes(this.room).slice().buffer),
      onData: () => {},
      onClose: () => {},
    })
    setTimeout(() => connection.close(), ANSWER_MS)
  }

  private ask(id: string, times = 1): void {
    const { signaling, isAlone, onSpelling } = this.options
    const own = signaling.register(`tabswarm-asks-${randomHex(16)}`, {
      onState: () => {},
      onConnection: (other) => other.close(),
    })
    const connection = own.dial(id)
    const end = () => {
      clearTimeout(deadline)
      connection.close()
      own.release()
    }
    const deadline = setTimeout(end, ANSWER_MS)
    connection.listen({
      onOpen: () => {},
      onData: (data) => {
        end()
        const room = new TextDecoder().decode(data)
        if (room === this.room || foldedRoom(room) !== foldedRoom(this.room) || !isAlone()) return
        this.room = room
        this.release()
        onSpelling(room)
      },
      onClose: () => {
        end()
        if (times < MAX_ASKS && this.isWanted && isAlone()) this.ask(id, times + 1)
      },
    })
  }
}
