import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { TabStorage } from './identity.ts'
import type { Room } from './room.ts'
import { advanceTime, createTabStorage, expectOneRoom, RoomWorld } from './room-world.fixture.ts'
import { FakeNetwork } from './signaling.fixture.ts'

let world: RoomWorld
beforeEach(() => {
  vi.useFakeTimers()
})
afterEach(() => {
  world.end()
  vi.useRealTimers()
})

async function together(count: number, first?: TabStorage): Promise<Room[]> {
  world = new RoomWorld()
  const rooms = await world.joinMany(count, first)
  expectOneRoom(rooms)
  return rooms
}

describe('handing over', () => {
  it('gives the new host the rights and the rendezvous id, and keeps the order of tabs', async () => {
    const [first, second, third] = await together(3)
    first.setLocked(true)
    first.handOver(third.selfId)
    expect(first.getState().hostId).toBe(third.selfId)
    await advanceTime(100)
    expectOneRoom(world.rooms, third)
    expect(world.losses.flat()).toEqual([])
    expect(second.getState().tabs.map(({ name, host }) => `${name} ${host}`)).toEqual([
      'Tab 1 false',
      'Tab 2 false',
      'Tab 3 true',
    ])
    expect(second.getState().locked).toBe(true)
    expect(() => first.setLocked(false)).toThrow(
      'Only the host can lock or unlock the room: ask it to.',
    )
    third.setLocked(false)
    third.updateOwnTab({ name: 'Ada' })
    const late = world.join()
    await advanceTime(2_000)
    expectOneRoom([first, second, third, late], third)
    expect(late.getState().locked).toBe(false)
    third.dismiss(late.selfId)
    third.handOver(first.selfId)
    await advanceTime(100)
    expectOneRoom([first, second, third])
    expect(late.getState().dismissed).toBe(true)
  })

  it('is allowed only for the host, and only to another connected tab', async () => {
    const [first, second, third] = await together(3)
    expect(() => second.handOver(third.selfId)).toThrow(
      'Only the host can make another tab host: ask it to.',
    )
    expect(() => first.handOver(first.selfId)).toThrow(/There is no other tab/)
    expect(() => first.handOver('nobody')).toThrow(
      'There is no other tab nobody in the room to be its host.',
    )
    world.vanish(2)
    await advanceTime(10_000)
    expect(() => first.handOver(third.selfId)).toThrow(
      'Tab 3 is still connecting. Wait a moment, then make it host.',
    )
  })

  it('falls back to the oldest tab when the new host goes, at once or later, with or without a goodbye', async () => {
    for (const go of ['leave', 'close', 'vanish'] as const)
      for (const waitMs of [0, 1, 500]) {
        const [first, second, third, fourth] = await together(4)
        first.handOver(third.selfId)
        await advanceTime(waitMs)
        if (go === 'leave') third.leave()
        else world[go](2)
        await advanceTime(12_000)
        world.network.expire()
        await advanceTime(12_000)
        expectOneRoom([first, second, fourth])
        const late = world.join()
        await advanceTime(3_000)
        expectOneRoom([first, second, fourth, late])
        world.end()
        await advanceTime(1_000)
      }
  })

  it('succeeds when the former host leaves at once', async () => {
    const [first, second, third] = await together(3)
    first.handOver(third.selfId)
    await advanceTime(5)
    first.leave()
    await advanceTime(3_000)
    expectOneRoom([second, third], third)
  })

  it('ends in one room with one host, whoever comes, goes and hands over, however slow the network is', {
    tags: 'long',
  }, async () => {
    const waitMs = fc.integer({ min: 0, max: 300 })
    interface Step {
      type: 'join' | 'leave' | 'close' | 'handOver'
      who: number
      waitMs: number
    }
    const step: fc.Arbitrary<Step> = fc.oneof(
      fc.record({ type: fc.constant('join' as const), who: fc.constant(0), waitMs }),
      fc.record({
        type: fc.constantFrom('leave' as const, 'close' as const),
        who: fc.nat(7),
        waitMs,
      }),
      fc.record({ type: fc.constant('handOver' as const), who: fc.nat(7), waitMs }),
      fc.record({ type: fc.constant('handOver' as const), who: fc.nat(7), waitMs }),
    )
    const delaysMs = fc.array(fc.integer({ min: 0, max: 40 }), { minLength: 9, maxLength: 9 })
    const play = async (steps: Step[], delays: number[]) => {
      let turn = 0
      world = new RoomWorld(new FakeNetwork(() => delays[turn++ % delays.length]))
      let present = [world.join(), world.join(), world.join()]
      await advanceTime(3_000)
      for (const { type, who, waitMs } of steps) {
        const room = present[who % present.length]
        if (type === 'join' && present.length < 8) present.push(world.join())
        else if (type === 'handOver') {
          const host = present.find((candidate) => candidate.getState().hostId === candidate.selfId)
          const linked = host
            ?.getState()
            .tabs.some(({ id, link, self }) => id === room.selfId && link === 'open' && !self)
          if (linked) host?.handOver(room.selfId)
        } else if (type !== 'join' && present.length > 1) {
          if (type === 'leave') room.leave()
          else world.close(world.rooms.indexOf(room))
          present = present.filter((other) => other !== room)
        }
        await advanceTime(waitMs)
      }
      await advanceTime(60_000)
      const { hostId } = present[0].getState()
      const host = present.find(({ selfId }) => selfId === hostId)
      expectOneRoom(present, host)
      world.end()
      await advanceTime(1_000)
    }
    // Between two hosts, a newcomer finds nobody at the rendezvous id. It founds a room of its own,
    // and is then sent from one host to the next.
    const sentOn: [Step[], number[]] = [
      [
        { type: 'join', who: 0, waitMs: 89 },
        { type: 'handOver', who: 1, waitMs: 300 },
        { type: 'leave', who: 1, waitMs: 41 },
        { type: 'join', who: 0, waitMs: 121 },
        { type: 'handOver', who: 2, waitMs: 16 },
      ],
      [35, 3, 35, 32, 1, 40, 2, 37, 4],
    ]
    const everything = fc.property(fc.array(step, { minLength: 1, maxLength: 12 }), delaysMs, play)
    await fc.assert(everything, { numRuns: 25, endOnFailure: true, examples: [sentOn] })
  })
})

describe('a host that reloads', () => {
  it('gets its role back, in the room as it left it', async () => {
    const storage = createTabStorage()
    const [first, second, third] = await together(3, storage)
    first.setLocked(true)
    await advanceTime(100)
    for (let reload = 0; reload < 3; reload++) {
      world.rooms[world.rooms.length - 1 - (reload === 0 ? 2 : 0)].leave()
      await advanceTime(500)
      expectOneRoom([second, third])
      const again = world.join({ storage })
      await advanceTime(2_000)
      expectOneRoom([second, third, again], again)
      expect(again.getState().locked).toBe(true)
    }
  })

  it('leaves a locked room in which nobody has its rights, however long it stays away', async () => {
    const storage = createTabStorage()
    const [first, second, third] = await together(3, storage)
    first.setLocked(true)
    await advanceTime(100)
    first.leave()
    await advanceTime(500)
    expectOneRoom([second, third])
    expect(second.getState().isInterimHost).toBe(true)
    expect(() => second.setLocked(false)).toThrow(
      'Only the owner of the room, who is away, can lock or unlock the room.',
    )
    expect(() => second.dismiss(third.selfId)).toThrow(
      'Only the owner of the room, who is away, can remove a tab',
    )
    expect(() => second.handOver(third.selfId)).toThrow(
      'Only the owner of the room, who is away, can make another tab host',
    )
    const again = world.join({ storage })
    await advanceTime(2_000)
    again.leave()
    await advanceTime(1_000)
    second.leave()
    await advanceTime(400_000)
    expect(third.getState()).toMatchObject({ locked: true, isInterimHost: true })
  })

  it('gets its role back also if it returns before its loss is noticed', async () => {
    const storage = createTabStorage()
    const [, second, third] = await together(3, storage)
    world.rooms[0].setLocked(true)
    await advanceTime(100)
    world.vanish(0)
    world.network.expire()
    const again = world.join({ storage })
    await advanceTime(40_000)
    expectOneRoom([second, third, again], again)
    expect(again.getState().locked).toBe(true)
  })

  it('does not get its role back after handing it over, but the new host does', async () => {
    const [one, other] = [createTabStorage(), createTabStorage()]
    const [first, second] = await together(2, one)
    const third = world.join({ storage: other })
    await advanceTime(500)
    first.handOver(third.selfId)
    await advanceTime(500)
    first.leave()
    const firstAgain = world.join({ storage: one })
    await advanceTime(2_000)
    expectOneRoom([second, third, firstAgain], third)
    third.leave()
    await advanceTime(500)
    expectOneRoom([second, firstAgain])
    const thirdAgain = world.join({ storage: other })
    await advanceTime(2_000)
    expectOneRoom([second, firstAgain, thirdAgain], thirdAgain)
  })

  it('does not lose its role to a duplicate of its tab, which has the same secret', async () => {
    const storage = createTabStorage()
    const [first, second] = await together(2, storage)
    const copy = world.join({ storage })
    await advanceTime(2_000)
    expectOneRoom([first, second, copy])
    const { messagesSent } = world.network
    await advanceTime(10_000)
    expect(world.network.messagesSent).toBe(messagesSent)
  })

  it('needs its secret to get the role back, and the secret works only once', async () => {
    const storage = createTabStorage()
    const spied: string[] = []
    const isClaim = (key: string) => key.startsWith('tabswarm-host')
    const spy = (key: string, value: string) => void (isClaim(key) && spied.push(value))
    const stolen = (key: string) => (isClaim(key) ? spied[0] : null)
    const [first, second, third] = await together(3, { getItem: storage.getItem, setItem: spy })
    first.leave()
    await advanceTime(500)
    const tab = { name: 'Eve', hidden: false, about: null }
    const forger = await world.addForger()
    await forger.send(second, {
      type: 'join',
      tab,
      report: null,
      term: 0,
      tabs: 1,
      claim: '0'.repeat(32),
      former: null,
      called: '',
    })
    expect(second.isHost).toBe(true)
    forger.leave()
    await advanceTime(10_000)
    const again = world.join({ storage: { getItem: stolen, setItem: spy } })
    await advanceTime(2_000)
    expectOneRoom([second, third, again], again)
    expect(new Set(spied).size).toBe(2)
    // The second page learned the first secret while it was host.
    again.leave()
    await advanceTime(500)
    const thief = world.join({ storage: { getItem: stolen, setItem: () => {} } })
    await advanceTime(2_000)
    expectOneRoom([second, third, thief])
  })
})

const namesIn = (room: Room) => room.getState().tabs.map(({ name }) => name)

describe('a tab that reloads keeps its name', () => {
  it('whatever the others are called, and whoever is host', async () => {
    world = new RoomWorld()
    const storages = [
      createTabStorage(),
      createTabStorage(),
      createTabStorage(),
      createTabStorage(),
    ]
    for (const storage of storages) {
      world.join({ storage })
      await advanceTime(300)
    }
    const [first, second, third, fourth] = world.rooms
    third.leave()
    fourth.leave()
    await advanceTime(500)
    const again = world.join({ storage: storages[3] })
    await advanceTime(1_000)
    expect(namesIn(second)).toEqual(['Tab 1', 'Tab 2', 'Tab 4'])
    first.leave()
    await advanceTime(500)
    world.join({ storage: storages[0] })
    await advanceTime(2_000)
    expect(namesIn(again).sort()).toEqual(['Tab 1', 'Tab 2', 'Tab 4'])
    // In another room, the tab is a newcomer.
    const elsewhere = world.join({ storage: storages[3], room: 'elsewhere' })
    await advanceTime(2_000)
    expect(namesIn(elsewhere)).toEqual(['Tab 1'])
  })

  it('also when nobody else was there', async () => {
    const storage = createTabStorage()
    const [first] = await together(1)
    const second = world.join({ storage })
    await advanceTime(500)
    for (const room of [first, second]) room.leave()
    await advanceTime(500)
    const again = world.join({ storage })
    await advanceTime(1_000)
    expect(namesIn(again)).toEqual(['Tab 2'])
  })

  it('as soon as its crashed page is removed from the room', async () => {
    const [first] = await together(2)
    const storage = createTabStorage()
    world.join({ storage })
    await advanceTime(500)
    world.vanish(2)
    world.join({ storage })
    await advanceTime(1_000)
    expect(namesIn(first)).toEqual(['Tab 1', 'Tab 2', 'Tab 3', 'Tab 4'])
    await advanceTime(6_000)
    expect(namesIn(first)).toEqual(['Tab 1', 'Tab 2', 'Tab 3'])
  })

  it('but a duplicated tab does not get the name of the original', async () => {
    const [first] = await together(1)
    const storage = createTabStorage()
    const original = world.join({ storage })
    await advanceTime(500)
    world.join({ storage })
    await advanceTime(10_000)
    expect(namesIn(first)).toEqual(['Tab 1', 'Tab 2', 'Tab 3'])
    original.leave()
    await advanceTime(1_000)
    expect(namesIn(first)).toEqual(['Tab 1', 'Tab 3'])
  })
})

describe('a tab that crashes and reloads', () => {
  it('is soon removed under its old id, though its channels seem to be open', async () => {
    const [first, second] = await together(2)
    const storage = createTabStorage()
    world.join({ storage })
    await advanceTime(500)
    world.vanish(2)
    const again = world.join({ storage })
    await advanceTime(7_000)
    expectOneRoom([first, second, again])
    expect(world.losses[0]).toEqual(['Tab 3 is gone: its connection is lost.'])
  })

  it('only has to reconnect if it was merely duplicated', async () => {
    const [first, second] = await together(2)
    const storage = createTabStorage()
    const original = world.join({ storage })
    await advanceTime(500)
    const copy = world.join({ storage })
    await advanceTime(3_000)
    expectOneRoom([first, second, original, copy])
    await advanceTime(10_000)
    expectOneRoom([first, second, original, copy])
    expect(world.losses.flat()).toEqual([])
  })
})
