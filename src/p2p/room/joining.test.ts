import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { Link } from '../wire/link.ts'
import { ROOM_PROTOCOL } from './messages.ts'
import { Room } from './room.ts'
import { deriveRoomKey } from './room-key.ts'
import { advanceTime, expectOneRoom, listTabIds, RoomWorld } from './room-world.fixture.ts'
import { FakeNetwork } from './signaling.fixture.ts'
import type { Connection } from './signaling.ts'

let world: RoomWorld
beforeEach(() => {
  vi.useFakeTimers()
})
afterEach(() => {
  world.end()
  vi.useRealTimers()
})

describe('joining', () => {
  it('founds a room when nobody is there', async () => {
    world = new RoomWorld()
    const room = world.join()
    expect(room.getState()).toMatchObject({ phase: 'joining', hostId: null })
    await advanceTime(100)
    expect(room.getState()).toMatchObject({
      phase: 'joined',
      hostId: room.selfId,
      signaling: 'connected',
      errors: [],
      locked: false,
    })
    expect(room.getState().tabs).toEqual([
      {
        id: room.selfId,
        name: 'Tab 1',
        rank: 0,
        self: true,
        host: true,
        link: 'open',
        hidden: false,
        about: null,
      },
    ])
  })

  it('names and ranks newcomers in the order of admission', async () => {
    world = new RoomWorld()
    for (const name of ['', 'Ada', '']) {
      world.join({ name })
      await advanceTime(500)
    }
    expectOneRoom(world.rooms)
    const { tabs } = world.rooms[2].getState()
    expect(tabs.map(({ name, rank, self, host }) => ({ name, rank, self, host }))).toEqual([
      { name: 'Tab 1', rank: 0, self: false, host: true },
      { name: 'Ada', rank: 1, self: false, host: false },
      { name: 'Tab 2', rank: 2, self: true, host: false },
    ])
    expect(listTabIds(world.rooms[0].getState())).toEqual(world.rooms.map((room) => room.selfId))
  })

  it('brings 1 to 8 pages together, however they come and however slow the network is', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.integer({ min: 0, max: 400 }), { minLength: 1, maxLength: 8 }),
        fc.array(fc.integer({ min: 0, max: 60 }), { minLength: 20, maxLength: 20 }),
        async (arrivalsMs, delaysMs) => {
          let turn = 0
          world = new RoomWorld(new FakeNetwork(() => delaysMs[turn++ % delaysMs.length]))
          for (const ms of arrivalsMs) setTimeout(() => world.join(), ms)
          await advanceTime(20_000)
          expectOneRoom(world.rooms)
          expect(world.losses.flat()).toEqual([])
          world.end()
          await advanceTime(1_000)
        },
      ),
      { numRuns: 30, endOnFailure: true },
    )
  })

  it('keeps rooms with other secrets apart', async () => {
    world = new RoomWorld()
    world.join({ secret: 'one' })
    world.join({ secret: 'two' })
    await advanceTime(2_000)
    expectOneRoom([world.rooms[0]])
    expectOneRoom([world.rooms[1]])
  })

  describe('with another version of the lab', () => {
    /** Returns what a page with this protocol does first. */
    const greets = (protocol: number) => (connection: Connection) =>
      connection.listen({
        onOpen: (channel) => {
          const link = new Link(channel, { onMessage: () => {}, onError: () => {} })
          link.send(
            'control',
            new TextEncoder().encode(JSON.stringify({ type: 'hello', protocol })).buffer,
          )
        },
        onData: () => {},
        onClose: () => {},
      })
    const { rendezvousId } = deriveRoomKey('lobby', 'secret')

    it.each([
      [
        ROOM_PROTOCOL - 1,
        'Somebody wants to join this room with an older version of the lab: their page has to be reloaded.',
      ],
      [
        ROOM_PROTOCOL + 1,
        'Somebody wants to join this room with a newer version of the lab: reload this page.',
      ],
    ])('the room says which page to reload: protocol %i', async (protocol, sentence) => {
      world = new RoomWorld()
      const host = world.join()
      await advanceTime(500)
      greets(protocol)(
        world.network
          .addPage()
          .register('tab-other', { onState: () => {}, onConnection: () => {} })
          .dial(rendezvousId),
      )
      await advanceTime(3_000)
      expect(host.getState().errors).toEqual([sentence])
      await advanceTime(61_000)
      expectOneRoom([host])
    })

    it.each([
      [ROOM_PROTOCOL - 1, 'the other page has an older version of the lab: reload it there'],
      [
        ROOM_PROTOCOL + 1,
        'this page has an older version of the lab than the other one: reload it',
      ],
    ])('the newcomer says which page to reload: protocol %i', async (protocol, reason) => {
      world = new RoomWorld()
      world.network
        .addPage()
        .register(rendezvousId, { onState: () => {}, onConnection: greets(protocol) })
      await advanceTime(500)
      const newcomer = world.join()
      await advanceTime(3_000)
      expect(newcomer.getState().errors).toEqual([
        `This room cannot be joined: ${reason}. Trying again.`,
      ])
      expect(newcomer.listUnreachablePeers()).toEqual([{ peer: null, reason }])
    })
  })

  it('joins as soon as the signaling server is back', async () => {
    world = new RoomWorld()
    world.network.serverDown = true
    const room = world.join()
    await advanceTime(3_000)
    expect(room.getState()).toMatchObject({ phase: 'joining', signaling: 'lost' })
    expect(room.getState().errors[0]).toMatch(/signaling server is out of reach/)
    world.network.serverDown = false
    await advanceTime(10_000)
    expectOneRoom([room])
  })

  it('leaves when its signal is aborted', async () => {
    world = new RoomWorld()
    const abort = new AbortController()
    const room = new Room({
      room: 'lobby',
      secret: 's',
      signaling: world.network.addPage(),
      signal: abort.signal,
    })
    await advanceTime(100)
    abort.abort()
    expect(room.getState()).toMatchObject({ phase: 'left', hostId: null })
  })
})

describe('a room name in another letter case', () => {
  beforeEach(() => {
    world = new RoomWorld()
  })

  it('leads to the same room, whoever is host by then', async () => {
    const first = world.join({ room: 'Class-7' })
    await advanceTime(2_000)
    const second = world.join({ room: 'class-7' })
    await advanceTime(4_000)
    expectOneRoom([first, second], first)
    first.leave()
    await advanceTime(40_000)
    const third = world.join({ room: 'CLASS-7' })
    await advanceTime(4_000)
    expectOneRoom([second, third], second)
  })

  it('is another room with another secret', async () => {
    const first = world.join({ room: 'Class-7' })
    await advanceTime(2_000)
    const other = world.join({ room: 'class-7', secret: 'other' })
    await advanceTime(4_000)
    expect([first, other].map((room) => listTabIds(room.getState()).length)).toEqual([1, 1])
  })
})
