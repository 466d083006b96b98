/*
 * Rendezvous: how a room is found by its name. Its host holds a second, well-known id on the
 * signaling server, the rendezvous id. A page that looks for the room tries to take that id. If it
 * succeeds, it is host; otherwise it asks the holder to be admitted. The server gives an id to only
 * one page, so two pages that come at once cannot both found a room.
 */

import type { PeerId } from '../wire/types.ts'
import type { Links } from './links.ts'
import { type PeerSession, roomKey, signpostOf } from './session.ts'
import type { Registration, Signaling } from './signaling.ts'

const CLAIM_TIMEOUT_MS = 5_000
const FIRST_BACKOFF_MS = 200
const MAX_BACKOFF_MS = 4_000
/** Every visit takes one of the page's limited connections, and a run may last for hours. */
const POSTPONED_MS = 15_000
/**
 * Time to open a channel to the tab at the rendezvous id, and again for its answer: the host of a
 * large room collects newcomers before it tells them.
 */
const ASK_TIMEOUT_MS = 10_000

export interface RendezvousOptions {
  signaling: Signaling
  id: PeerId
  links: Links
  /** Returns whether this page is still looking for the rendezvous id. */
  wanted(): boolean
  /** Called when this page holds the rendezvous id, where newcomers will find it. */
  onHeld(): void
  /** Asks over this open channel to be admitted. */
  ask(session: PeerSession): void
  /** Called with the reason why this page is not admitted. It will try again. */
  onFailure(sentence: string): void
}

export class Rendezvous {
  private registration: Registration | null = null
  private seeking = false
  private isPostponed = false
  private asking: {
    session: PeerSession
    settled: Promise<void>
    settle(): void
    wait(): void
  } | null = null

  constructor(private readonly options: RendezvousOptions) {}

  get held(): boolean {
    return this.registration !== null
  }

  /** The tab that this page has asked to be admitted and that has not answered yet. */
  get asked(): PeerSession | null {
    return this.asking?.session ?? null
  }

  /** Tries to get the rendezvous id until it is held or no longer wanted. */
  seek(): void {
    if (this.seeking || this.held) return
    this.seeking = true
    void this.seekUntilHeld().finally(() => {
      this.seeking = false
    })
  }

  /** Gives up the rendezvous id. It can be sought again. */
  release(): void {
    this.registration?.release()
    this.registration = null
  }

  /** Must be called every second. */
  tick(): void {
    this.registration?.tick()
  }

  /**
   * Asks the holder of this id to be admitted. Resolves when it has answered, or when nothing more
   * can be expected.
   */
  askAt(id: PeerId): Promise<void> {
    if (this.asking) return this.asking.settled
    const { links, ask, onFailure } = this.options
    const linked = links.get(id)
    let deadline: ReturnType<typeof setTimeout>
    let settle = () => {}
    const settled = new Promise<void>((resolve) => {
      settle = () => {
        clearTimeout(deadline)
        this.asking = null
        resolve()
      }
    })
    const wait = () => {
      clearTimeout(deadline)
      deadline = setTimeout(() => {
        // The end of the channel is reported to `onDown`, which settles this too.
        if (this.asked?.isCutOff) return this.asked.giveUp()
        settle()
        onFailure(SILENT_RENDEZVOUS)
      }, ASK_TIMEOUT_MS)
    }
    this.asking = { session: linked ?? links.visit(id), settled, settle, wait }
    wait()
    if (linked) ask(linked)
    return settled
  }

  /** Called when the tab that was asked has answered, or is no longer needed. */
  settle(): void {
    this.asking?.settle()
  }

  /** Called when the tab that was asked cannot admit this page now, but later. */
  postpone(): void {
    this.isPostponed = true
    this.settle()
  }

  onUp(session: PeerSession): void {
    if (session !== this.asked) return
    this.asking?.wait()
    this.options.ask(session)
  }

  onDown(session: PeerSession, reason: string): void {
    if (session !== this.asked) return
    this.settle()
    this.options.onFailure(`This room cannot be joined: ${reason}. Trying again.`)
  }

  private async seekUntilHeld(): Promise<void> {
    const { wanted, onHeld, id } = this.options
    for (let attempt = 0; wanted(); attempt++) {
      const claim = await this.claim()
      if (claim === 'held') {
        if (!wanted()) return this.release()
        return onHeld()
      }
      if (claim === 'taken' && wanted()) await this.askAt(id)
      if (!wanted()) return
      const backoffMs = Math.min(MAX_BACKOFF_MS, FIRST_BACKOFF_MS * 2 ** attempt)
      const pauseMs = this.isPostponed ? POSTPONED_MS : backoffMs
      this.isPostponed = false
      // The pause is random, so that two equally fast pages do not stay in step.
      await sleep(pauseMs * (0.5 + Math.random()))
    }
  }

  private claim(): Promise<'held' | 'taken' | 'unreachable'> {
    const { signaling, id, links } = this.options
    return new Promise((resolve) => {
      let settled = false
      const settle = (outcome: 'held' | 'taken' | 'unreachable') => {
        settled = true
        clearTimeout(deadline)
        if (outcome === 'held') this.registration = registration
        else registration.release()
        resolve(outcome)
      }
      const registration = signaling.register(id, {
        onState: (state) => {
          if (!settled && state !== 'lost') settle(state === 'connected' ? 'held' : 'taken')
          else if (state === 'taken' && this.registration === registration) {
            // Another page has taken the id while the signaling server was out of reach.
            this.release()
            this.seek()
          }
        },
        onConnection: (connection) => links.receive(connection),
      })
      const deadline = setTimeout(() => {
        if (!settled) settle('unreachable')
      }, CLAIM_TIMEOUT_MS)
    })
  }
}

/**
 * Whether anybody is in a room, which this page does not enter for that. Resolves with null if the
 * signaling server does not answer.
 * @param room in any letter case
 */
export async function isRoomOccupied(
  signaling: Signaling,
  room: string,
  secret: string,
): Promise<boolean | null> {
  const isTaken = (id: PeerId) =>
    new Promise<boolean | null>((resolve) => {
      const settle = (taken: boolean | null) => {
        clearTimeout(deadline)
        registration.release()
        resolve(taken)
      }
      const registration = signaling.register(id, {
        onState: (state) => state !== 'lost' && settle(state === 'taken'),
        // Somebody else looks for the room at this moment.
        onConnection: (connection) => connection.close(),
      })
      const deadline = setTimeout(() => settle(null), CLAIM_TIMEOUT_MS)
    })
  // The signpost stands for all spellings of the name, but appears a moment after the rendezvous
  // id.
  return (await isTaken(roomKey(room, secret).rendezvous)) || isTaken(signpostOf(room, secret))
}

const SILENT_RENDEZVOUS =
  'The host of this room does not answer. Nobody new can join until the signaling server has noticed the loss of its host; trying again.'

const sleep = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms))
