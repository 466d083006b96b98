/*
 * Rendezvous: how a room is found by its name. Its host holds a second, well-known id on the
 * signaling server, the rendezvous id. A page that looks for the room tries to take that id. If it
 * succeeds, it is host; otherwise it asks the holder to be admitted. The server gives an id to only
 * one page, so two pages that come at once cannot both found a room.
 */

import type { PeerId } from '../wire/types.ts'
import type { Links } from './links.ts'
import { deriveRoomKey } from './room-key.ts'
import type { PeerSession } from './session.ts'
import type { Registration, Signaling } from './signaling.ts'

/** The time in which the signaling server must answer a registration. */
const REGISTER_TIMEOUT_MS = 5_000
const FIRST_BACKOFF_MS = 200
const MAX_BACKOFF_MS = 4_000
/**
 * The pause after `postpone`. It is long because every attempt uses up one of the page's limited
 * connections, and the run that prevents a merge of two rooms may last for hours.
 */
const POSTPONED_RETRY_MS = 15_000
/**
 * The time to open a channel to the holder of the rendezvous id, and again for its answer: the host
 * of a large room batches its answers to newcomers.
 */
const JOIN_REQUEST_TIMEOUT_MS = 10_000

export interface RendezvousOptions {
  signaling: Signaling
  id: PeerId
  links: Links
  /** Returns whether this page is still looking for the rendezvous id. */
  isWanted(): boolean
  /** Called when this page holds the rendezvous id, where newcomers will find it. */
  onHeld(): void
  /** Sends a join request over this open channel. */
  sendJoinRequest(session: PeerSession): void
  /** Called with the reason why this page is not admitted. It will try again. */
  onFailure(message: string): void
}

export class Rendezvous {
  private registration: Registration | null = null
  private isAcquiring = false
  private isPostponed = false
  /** The join request that has not been answered yet. */
  private pendingRequest: {
    session: PeerSession
    requestEnded: Promise<void>
    endJoinRequest(): void
    restartTimeout(): void
  } | null = null

  constructor(private readonly options: RendezvousOptions) {}

  get isHeld(): boolean {
    return this.registration !== null
  }

  /** The session of the join request that has not been answered yet. */
  get askedSession(): PeerSession | null {
    return this.pendingRequest?.session ?? null
  }

  /** Tries to get the rendezvous id until it is held or no longer wanted. */
  acquire(): void {
    if (this.isAcquiring || this.isHeld) return
    this.isAcquiring = true
    void this.retryUntilHeld().finally(() => {
      this.isAcquiring = false
    })
  }

  /** Gives up the rendezvous id. It can be acquired again. */
  release(): void {
    this.registration?.release()
    this.registration = null
  }

  /** Must be called every second. */
  tick(): void {
    this.registration?.tick()
  }

  /**
   * Asks the holder of this id to admit this page. Resolves when it has answered, the channel has
   * failed, or the time is up.
   */
  requestJoin(id: PeerId): Promise<void> {
    if (this.pendingRequest) return this.pendingRequest.requestEnded
    const { links, sendJoinRequest, onFailure } = this.options
    const openSession = links.get(id)
    let deadline: ReturnType<typeof setTimeout>
    let endJoinRequest = () => {}
    const requestEnded = new Promise<void>((resolve) => {
      endJoinRequest = () => {
        clearTimeout(deadline)
        this.pendingRequest = null
        resolve()
      }
    })
    const restartTimeout = () => {
      clearTimeout(deadline)
      deadline = setTimeout(() => {
        // Giving up ends the channel, and `onChannelLost` then ends the request.
        if (this.askedSession?.isAnsweredButBlocked) return this.askedSession.giveUp()
        endJoinRequest()
        onFailure(SILENT_HOST_MESSAGE)
      }, JOIN_REQUEST_TIMEOUT_MS)
    }
    this.pendingRequest = {
      session: openSession ?? links.dialAlias(id),
      requestEnded,
      endJoinRequest,
      restartTimeout,
    }
    restartTimeout()
    if (openSession) sendJoinRequest(openSession)
    return requestEnded
  }

  /** Ends the pending join request, because it was answered or is no longer needed. */
  endJoinRequest(): void {
    this.pendingRequest?.endJoinRequest()
  }

  /** Called when the tab that was asked cannot admit this page now, but later. */
  postpone(): void {
    this.isPostponed = true
    this.endJoinRequest()
  }

  onChannelOpen(session: PeerSession): void {
    if (session !== this.askedSession) return
    this.pendingRequest?.restartTimeout()
    this.options.sendJoinRequest(session)
  }

  onChannelLost(session: PeerSession, reason: string): void {
    if (session !== this.askedSession) return
    this.endJoinRequest()
    this.options.onFailure(`This room cannot be joined: ${reason}. Trying again.`)
  }

  private async retryUntilHeld(): Promise<void> {
    const { isWanted, onHeld, id } = this.options
    for (let attempt = 0; isWanted(); attempt++) {
      const outcome = await this.tryRegister()
      if (outcome === 'held') {
        if (!isWanted()) return this.release()
        return onHeld()
      }
      if (outcome === 'taken' && isWanted()) await this.requestJoin(id)
      if (!isWanted()) return
      const backoffMs = Math.min(MAX_BACKOFF_MS, FIRST_BACKOFF_MS * 2 ** attempt)
      const pauseMs = this.isPostponed ? POSTPONED_RETRY_MS : backoffMs
      this.isPostponed = false
      // The pause is random, so that two equally fast pages do not stay in step.
      await sleep(pauseMs * (0.5 + Math.random()))
    }
  }

  private tryRegister(): Promise<'held' | 'taken' | 'unreachable'> {
    const { signaling, id, links } = this.options
    return new Promise((resolve) => {
      let isSettled = false
      const settle = (outcome: 'held' | 'taken' | 'unreachable') => {
        isSettled = true
        clearTimeout(deadline)
        if (outcome === 'held') this.registration = registration
        else registration.release()
        resolve(outcome)
      }
      const registration = signaling.register(id, {
        onState: (state) => {
          if (!isSettled && state !== 'lost') settle(state === 'connected' ? 'held' : 'taken')
          else if (state === 'taken' && this.registration === registration) {
            // Another page has taken the id while the signaling server was out of reach.
            this.release()
            this.acquire()
          }
        },
        onConnection: (connection) => links.accept(connection),
      })
      const deadline = setTimeout(() => {
        if (!isSettled) settle('unreachable')
      }, REGISTER_TIMEOUT_MS)
    })
  }
}

/**
 * Resolves with whether anybody is in a room, without joining it. Resolves with null if the
 * signaling server does not answer.
 * @param room the room's name, in any letter case
 */
export function isRoomOccupied(
  signaling: Signaling,
  room: string,
  secret: string,
): Promise<boolean | null> {
  const { rendezvousId } = deriveRoomKey(room, secret)
  return new Promise((resolve) => {
    const settle = (result: boolean | null) => {
      clearTimeout(deadline)
      registration.release()
      resolve(result)
    }
    const registration = signaling.register(rendezvousId, {
      onState: (state) => {
        if (state !== 'lost') settle(state === 'taken')
      },
      // Somebody else looks for the room at this moment.
      onConnection: (connection) => connection.close(),
    })
    const deadline = setTimeout(() => settle(null), REGISTER_TIMEOUT_MS)
  })
}

const SILENT_HOST_MESSAGE =
  'The host of this room does not answer. Nobody new can join until the signaling server has noticed the loss of its host; trying again.'

const sleep = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms))
