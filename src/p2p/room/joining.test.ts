import fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { Link } from '../wire/link.ts'
import { ROOM_PROTOCOL } from './messages.ts'
import { Room } from './room.ts'
import { expectTogether, ids, RoomWorld, run } from './room-world.fixture.ts'
import { roomKey } from './session.ts'
import { FakeNetwork } from './signaling.fixture.ts'
import { aloneSignaling, type Connection } from './signaling.ts'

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
    await run(100)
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
      await run(500)
    }
    expectTogether(world.rooms)
    const { tabs } = world.rooms[2].getState()
    expect(tabs.map(({ name, rank, self, host }) => ({ name, rank, self, host }))).toEqual([
      { name: 'Tab 1', rank: 0, self: false, host: true },
      { name: 'Ada', rank: 1, self: false, host: false },
      { name: 'Tab 2', rank: 2, self: true, host: false },
    ])
    expect(ids(world.rooms[0].getState())).toEqual(world.rooms.map((room) => room.selfId))
  })

  it('brings 1 to 8 pages together, however they come and however slow the network is', async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.array(fc.integer({ min: 0, max: 400 }), { minLength: 1, maxLength: 8 }),
        fc.array(fc.integer({ min: 0, max: 60 }), { minLength: 20, maxLength: 20 }),
        async (arrivalsMs, delaysMs) => {
          let turn = 0
          world = new RoomWorld(new FakeNetwork(() => delaysMs[turn++ % delaysMs.length]))
          for (const ms of arrivalsMs) setTimeout(() => world.join(), ms)
          await run(20_000)
          expectTogether(world.rooms)
          expect(world.losses.flat()).toEqual([])
          world.end()
          await run(1_000)
        },
      ),
      { numRuns: 30, endOnFailure: true },
    )
  })

  it('keeps rooms with other secrets apart', async () => {
    world = new RoomWorld()
    world.join({ secret: 'one' })
    world.join({ secret: 'two' })
    await run(2_000)
    expectTogether([world.rooms[0]])
    expectTogether([world.rooms[1]])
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
    const { rendezvous } = roomKey('lobby', 'secret')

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
      await run(500)
      greets(protocol)(
        world.network
          .page()
          .register('tab-other', { onState: () => {}, onConnection: () => {} })
          .dial(rendezvous),
      )
      await run(3_000)
      expect(host.getState().errors).toEqual([sentence])
      await run(61_000)
      expectTogether([host])
    })

    it.each([
      [ROOM_PROTOCOL - 1, 'the other page has an older version of the lab: reload it there'],
      [
        ROOM_PROTOCOL + 1,
        'this page has an older version of the lab than the other one: reload it',
      ],
    ])('so does the newcomer: protocol %i', async (protocol, reason) => {
      world = new RoomWorld()
      world.network
        .page()
        .register(rendezvous, { onState: () => {}, onConnection: greets(protocol) })
      await run(500)
      const newcomer = world.join()
      await run(3_000)
      expect(newcomer.getState().errors).toEqual([
        `This room cannot be joined: ${reason}. Trying again.`,
      ])
      expect(newcomer.unreached()).toEqual([{ peer: null, reason }])
    })
  })

  it('joins as soon as a lost signaling server is there', async () => {
    world = new RoomWorld()
    world.network.serverDown = true
    const room = world.join()
    await run(3_000)
    expect(room.getState()).toMatchObject({ phase: 'joining', signaling: 'lost' })
    expect(room.getState().errors[0]).toMatch(/signaling server is out of reach/)
    world.network.serverDown = false
    await run(10_000)
    expectTogether([room])
  })

  it('leaves when its signal is aborted', async () => {
    world = new RoomWorld()
    const abort = new AbortController()
    const room = new Room({
      room: 'lobby',
      secret: 's',
      signaling: world.network.page(),
      signal: abort.signal,
    })
    await run(100)
    abort.abort()
    expect(room.getState()).toMatchObject({ phase: 'left', hostId: null })
  })
})

describe('a name with other capitals', () => {
  beforeEach(() => {
    world = new RoomWorld()
  })

  it('leads to the same room, whoever is host by then', async () => {
    const first = world.join({ room: 'Class-7' })
    await run(2_000)
    const second = world.join({ room: 'class-7' })
    await run(4_000)
    expectTogether([first, second], first)
    first.leave()
    await run(40_000)
    const third = world.join({ room: 'CLASS-7' })
    await run(4_000)
    expectTogether([second, third], second)
  })

  it('leads to the same room if the first two tabs are slow to tick', async () => {
    const first = [world.join({ room: 'class-7' })]
    const slow = [vi.spyOn(first[0], 'tick').mockReturnValue()]
    await run(200)
    first.push(world.join({ room: 'class-7' }))
    slow.push(vi.spyOn(first[1], 'tick').mockReturnValue())
    await run(500)
    const third = world.join({ room: 'Class-7' })
    await run(2_000)
    for (const spy of slow) spy.mockRestore()
    await run(4_000)
    expectTogether([...first, third], first[0])
  })

  it.each([
    { broken: 3, asked: 4, tabs: 2 },
    { broken: 100, asked: 12, tabs: 1 },
  ])('is asked for $asked times if $broken connections break', async ({ broken, asked, tabs }) => {
    world.join({ room: 'class-7' })
    await run(2_000)
    const page = world.network.page()
    const { register } = page
    let asks = 0
    page.register = (id, handlers) =>
      (id.startsWith('tabswarm-asks') && ++asks <= broken ? aloneSignaling.register : register)(
        id,
        handlers,
      )
    const other = world.join({ room: 'Class-7', signaling: page })
    await run(4_000)
    expect([asks, other.getState().tabs.length]).toEqual([asked, tabs])
  })

  it('does not part tabs that write it alike, also if their release distinguishes letter case', async () => {
    // Such a tab takes only the ids of its own spelling.
    const page = world.network.page()
    const { register } = page
    page.register = (id, handlers) =>
      register(id.startsWith('tabswarm-sign') ? `none-${id}` : id, handlers)
    const older = world.join({ room: 'Class-7', signaling: page })
    await run(2_000)
    const newer = world.join({ room: 'Class-7' })
    await run(2_000)
    expectTogether([older, newer], older)
    const other = world.join({ room: 'class-7' })
    await run(4_000)
    expectTogether([older, newer, other], older)
  })

  it('is another room with another secret', async () => {
    const first = world.join({ room: 'Class-7' })
    await run(2_000)
    const other = world.join({ room: 'class-7', secret: 'other' })
    await run(4_000)
    expect([first, other].map((room) => ids(room.getState()).length)).toEqual([1, 1])
  })
})
