import { expect, vi } from 'vitest'
import type { PeerId } from '../wire/types.ts'
import type { TabStorage } from './identity.ts'
import type { RoomMessage } from './messages.ts'

import { Room, type RoomOptions } from './room.ts'
import type { RoomState } from './room-state.ts'
import { PeerSession, roomKey } from './session.ts'
import { FakeNetwork, type FakePage } from './signaling.fixture.ts'
import type { Registration } from './signaling.ts'

/** Pages in a room, each with the tick of its worker. */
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
    const page = this.network.page()
    const room = new Room({ room: 'lobby', secret: this.secret, signaling: page, ...options })
    const [losses, offenses]: string[][] = [[], []]
    room.onLoss((_, reason) => losses.push(reason))
    room.onOffense((sentence) => offenses.push(sentence))
    this.rooms.push(room)
    this.pages.push(page)
    this.losses.push(losses)
    this.offenses.push(offenses)
    this.ticks.push(setInterval(() => room.tick(), 1_000))
    return room
  }

  /**
   * Adds pages one after the other and returns all rooms. `first` is the storage of the first page.
   */
  async together(count: number, first?: TabStorage): Promise<Room[]> {
    for (let i = 0; i < count; i++) {
      this.join(i === 0 ? { storage: first } : {})
      await run(300)
    }
    return this.rooms
  }

  close(index: number): void {
    clearInterval(this.ticks[index])
    this.pages[index].close()
  }

  /** Adds a peer that knows the secret and can send any message. */
  async forger(id = 'tab-forger'): Promise<Forger> {
    const own = this.network.page().register(id, { onState: () => {}, onConnection: () => {} })
    await run(10)
    return new Forger(own, roomKey('lobby', this.secret).key)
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
  readonly heard = new Map<PeerId, RoomMessage[]>()
  private readonly sessions = new Map<PeerId, PeerSession>()

  constructor(
    readonly own: Registration,
    readonly key: Uint8Array,
  ) {}

  async dial(to: Room): Promise<PeerSession> {
    const known = this.sessions.get(to.selfId)
    if (known?.isOpen) return known
    const heard: RoomMessage[] = []
    this.heard.set(to.selfId, heard)
    const session = new PeerSession(this.own.dial(to.selfId), {
      self: this.own.id,
      key: this.key,
      expected: to.selfId,
      outgoing: true,
      handlers: {
        onOpen: () => {},
        onMessage: (_, message) => heard.push(message),
        admit: () => null,
        onData: () => {},
        onEnd: () => {},
      },
    })
    this.sessions.set(to.selfId, session)
    await run(50)
    return session
  }

  async say(to: Room, ...messages: RoomMessage[]): Promise<void> {
    const session = await this.dial(to)
    for (const message of messages) session.send(message)
    await run(100)
  }

  /** Joins the room as an honest tab would. */
  join(host: Room): Promise<void> {
    const tab = { name: 'Mallory', hidden: false, about: null }
    return this.say(host, {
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
    this.own.release()
  }
}

/** Returns a storage that a tab keeps over reloads. */
export function storageOf(): TabStorage {
  const kept = new Map<string, string>()
  return {
    getItem: (key) => kept.get(key) ?? null,
    setItem: (key, value) => void kept.set(key, value),
  }
}

export const run = (ms: number) => vi.advanceTimersByTimeAsync(ms)
export const ids = (state: RoomState) => state.tabs.map((member) => member.id)

/**
 * Expects that all pages have the same tabs in order of admission and the same host, by default the
 * first tab, and are linked to it.
 */
export function expectTogether(rooms: Room[], host?: Room): void {
  const lists = rooms.map((room) => ids(room.getState()))
  for (const list of lists) expect(list).toEqual(lists[0])
  expect([...lists[0]].sort()).toEqual(rooms.map((room) => room.selfId).sort())
  for (const room of rooms) {
    const state = room.getState()
    expect(state.phase).toBe('joined')
    expect(state.hostId).toBe(host?.selfId ?? lists[0][0])
    expect(state.tabs.every((member) => member.link === 'open')).toBe(true)
    expect(state.errors).toEqual([])
    if (state.hostId !== room.selfId) expect(room.reaches([state.hostId as string])).toBe(true)
  }
}
