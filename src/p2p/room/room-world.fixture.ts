import { expect, vi } from 'vitest'
import type { PeerId } from '../wire/types.ts'
import type { TabStorage } from './identity.ts'
import type { RoomMessage } from './messages.ts'

import { Room, type RoomOptions } from './room.ts'
import { deriveRoomKey } from './room-key.ts'
import type { RoomState } from './room-state.ts'
import { PeerSession } from './session.ts'
import { FakeNetwork, type FakePage } from './signaling.fixture.ts'
import type { Registration } from './signaling.ts'

/** A test harness of pages in one room, on a fake network. Each page is ticked every second. */
export class RoomWorld {
  readonly rooms: Room[] = []
  readonly pages: FakePage[] = []
  /** Losses reported on each page while it was host. */
  readonly losses: string[][] = []
  readonly offenses: string[][] = []
  private ticks: ReturnType<typeof setInterval>[] = []

  constructor(
    readonly network = new FakeNetwork(),
    readonly secret = 'secret',
  ) {}

  join(options: Partial<RoomOptions> = {}): Room {
    const page = this.network.addPage()
    const room = new Room({ room: 'lobby', secret: this.secret, signaling: page, ...options })
    const [losses, offenses]: string[][] = [[], []]
    room.onLoss((_, reason) => losses.push(reason))
    room.onViolation((sentence) => offenses.push(sentence))
    this.rooms.push(room)
    this.pages.push(page)
    this.losses.push(losses)
    this.offenses.push(offenses)
    this.ticks.push(setInterval(() => room.tick(), 1_000))
    return room
  }

  /**
   * Adds pages one after the other and returns all rooms. `firstStorage` is the storage of the first page.
   */
  async joinMany(count: number, firstStorage?: TabStorage): Promise<Room[]> {
    for (let i = 0; i < count; i++) {
      this.join(i === 0 ? { storage: firstStorage } : {})
      await advanceTime(300)
    }
    return this.rooms
  }

  close(index: number): void {
    clearInterval(this.ticks[index])
    this.pages[index].close()
  }

  /** Adds a peer that knows the secret and can send any message. */
  async addForger(id = 'tab-forger'): Promise<Forger> {
    const registration = this.network
      .addPage()
      .register(id, { onState: () => {}, onConnection: () => {} })
    await advanceTime(10)
    return new Forger(registration, deriveRoomKey('lobby', this.secret).key)
  }

  vanish(index: number): void {
    clearInterval(this.ticks[index])
    this.pages[index].vanish()
  }

  appear(index: number): void {
    this.pages[index].appear()
    this.wake(index)
  }

  sleep(index: number): void {
    clearInterval(this.ticks[index])
  }

  wake(index: number): void {
    this.rooms[index].tick()
    this.ticks[index] = setInterval(() => this.rooms[index].tick(), 1_000)
  }

  end(): void {
    for (const tick of this.ticks) clearInterval(tick)
    for (const room of this.rooms) room.leave()
  }
}

/** A program that speaks the protocol but does not follow its rules. */
export class Forger {
  /** Messages received from each tab over the latest channel. */
  readonly receivedMessages = new Map<PeerId, RoomMessage[]>()
  private readonly sessions = new Map<PeerId, PeerSession>()

  constructor(
    readonly registration: Registration,
    readonly key: Uint8Array,
  ) {}

  async dial(to: Room): Promise<PeerSession> {
    const existingSession = this.sessions.get(to.selfId)
    if (existingSession?.isOpen) return existingSession
    const receivedMessages: RoomMessage[] = []
    this.receivedMessages.set(to.selfId, receivedMessages)
    const session = new PeerSession(this.registration.dial(to.selfId), {
      selfId: this.registration.id,
      key: this.key,
      expectedPeer: to.selfId,
      isOutgoing: true,
      handlers: {
        onOpen: () => {},
        onMessage: (_, message) => receivedMessages.push(message),
        admit: () => null,
        onData: () => {},
        onEnd: () => {},
      },
    })
    this.sessions.set(to.selfId, session)
    await advanceTime(50)
    return session
  }

  async send(to: Room, ...messages: RoomMessage[]): Promise<void> {
    const session = await this.dial(to)
    for (const message of messages) session.send(message)
    await advanceTime(100)
  }

  /** Joins the room as an honest tab would. */
  join(host: Room): Promise<void> {
    const tab = { name: 'Mallory', hidden: false, about: null }
    return this.send(host, {
      type: 'join',
      tab,
      report: null,
      term: 0,
      tabs: 1,
      claim: null,
      former: null,
      called: '',
    })
  }

  leave(): void {
    for (const session of this.sessions.values()) session.close()
    this.registration.release()
  }
}

/** Returns a storage that a tab keeps over reloads, or a browser over restarts. */
export function createTabStorage(): TabStorage {
  const items = new Map<string, string>()
  return {
    getItem: (key) => items.get(key) ?? null,
    setItem: (key, value) => void items.set(key, value),
  }
}

export const advanceTime = (ms: number) => vi.advanceTimersByTimeAsync(ms)
export const listTabIds = (state: RoomState) => state.tabs.map((member) => member.id)

/**
 * Expects that all pages have the same tabs in order of admission and the same host, by default the
 * first tab, and are linked to it.
 */
export function expectOneRoom(rooms: Room[], host?: Room): void {
  const lists = rooms.map((room) => listTabIds(room.getState()))
  for (const list of lists) expect(list).toEqual(lists[0])
  expect([...lists[0]].sort()).toEqual(rooms.map((room) => room.selfId).sort())
  for (const room of rooms) {
    const state = room.getState()
    expect(state.phase).toBe('joined')
    expect(state.hostId).toBe(host?.selfId ?? lists[0][0])
    expect(state.tabs.every((member) => member.link === 'open')).toBe(true)
    expect(state.errors).toEqual([])
    if (state.hostId !== room.selfId)
      expect(room.isConnectedTo([state.hostId as string])).toBe(true)
  }
}
