import fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { TabStorage } from './identity.ts'
import type { Room } from './room.ts'
import { expectTogether, RoomWorld, run, storageOf } from './room-world.fixture.ts'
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
  const rooms = await world.together(count, first)
  expectTogether(rooms)
  return rooms
}

describe('handing over', () => {
  it('makes another member host: it has the rights and the rendezvous id, and nobody changes places', async () => {
    const [first, second, third] = await together(3)
    first.setLocked(true)
    first.handOver(third.selfId)
    expect(first.getState().hostId).toBe(third.selfId)
    await run(100)
    expectTogether(world.rooms, third)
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
    third.say({ name: 'Ada' })
    const late = world.join()
    await run(2_000)
    expectTogether([first, second, third, late], third)
    expect(late.getState().locked).toBe(false)
    third.dismiss(late.selfId)
    third.handOver(first.selfId)
    await run(100)
    expectTogether([first, second, third])
    expect(late.getState().dismissed).toBe(true)
  })

  it('is for the host only, and to another member that is linked', async () => {
    const [first, second, third] = await together(3)
    expect(() => second.handOver(third.selfId)).toThrow(
      'Only the host can make another tab host: ask it to.',
    )
    expect(() => first.handOver(first.selfId)).toThrow(/There is no other tab/)
    expect(() => first.handOver('nobody')).toThrow(
      'There is no other tab nobody in the room to be its host.',
    )
    world.vanish(2)
    await run(10_000)
    expect(() => first.handOver(third.selfId)).toThrow(
      'Tab 3 is still connecting. Wait a moment, then make it host.',
    )
  })

  it('falls back to the first by admission when the new host goes, at once or later, with a word or without', async () => {
    for (const go of ['leave', 'close', 'vanish'] as const)
      for (const waitMs of [0, 1, 500]) {
        const [first, second, third, fourth] = await together(4)
        first.handOver(third.selfId)
        await run(waitMs)
        if (go === 'leave') third.leave()
        else world[go](2)
        await run(12_000)
        world.network.expire()
        await run(12_000)
        expectTogether([first, second, fourth])
        const late = world.join()
        await run(3_000)
        expectTogether([first, second, fourth, late])
        world.end()
        await run(1_000)
      }
  })

  it('holds when the one before goes at once', async () => {
    const [first, second, third] = await together(3)
    first.handOver(third.selfId)
    await run(5)
    first.leave()
    await run(3_000)
    expectTogether([second, third], third)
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
      await run(3_000)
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
        await run(waitMs)
      }
      await run(60_000)
      const { hostId } = present[0].getState()
      const host = present.find(({ selfId }) => selfId === hostId)
      expectTogether(present, host)
      world.end()
      await run(1_000)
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
    const everything = fc.asyncProperty(
      fc.array(step, { minLength: 1, maxLength: 12 }),
      delaysMs,
      play,
    )
    await fc.assert(everything, { numRuns: 25, endOnFailure: true, examples: [sentOn] })
  })
})

describe('a host that is loaded anew', () => {
  it('gets its role back, in the room as it left it', async () => {
    const storage = storageOf()
    const [first, second, third] = await together(3, storage)
    first.setLocked(true)
    await run(100)
    for (let reload = 0; reload < 3; reload++) {
      world.rooms[world.rooms.length - 1 - (reload === 0 ? 2 : 0)].leave()
      await run(500)
      expectTogether([second, third])
      const again = world.join({ storage })
      await run(2_000)
      expectTogether([second, third, again], again)
      expect(again.getState().locked).toBe(true)
    }
  })

  it('leaves a locked room in which nobody has its rights, unless it stays away', async () => {
    const storage = storageOf()
    const [first, second, third] = await together(3, storage)
    first.setLocked(true)
    await run(100)
    first.leave()
    await run(500)
    expectTogether([second, third])
    expect(second.getState().standsIn).toBe(true)
    expect(() => second.setLocked(false)).toThrow(
      'Only the tab that has locked the room can lock or unlock the room.',
    )
    expect(() => second.dismiss(third.selfId)).toThrow(
      'Only the tab that has locked the room can remove a tab',
    )
    expect(() => second.handOver(third.selfId)).toThrow(
      'Only the tab that has locked the room can make another tab host',
    )
    const again = world.join({ storage })
    await run(2_000)
    again.leave()
    await run(1_000)
    second.leave()
    await run(200_000)
    expect(third.getState()).toMatchObject({ locked: true, standsIn: true })
    await run(200_000)
    expect(third.getState()).toMatchObject({ locked: true, standsIn: false })
    third.setLocked(false)
    expect(third.getState().locked).toBe(false)
  })

  it('gets it back also when it is faster than the loss is noticed', async () => {
    const storage = storageOf()
    const [, second, third] = await together(3, storage)
    world.rooms[0].setLocked(true)
    await run(100)
    world.vanish(0)
    world.network.expire()
    const again = world.join({ storage })
    await run(40_000)
    expectTogether([second, third, again], again)
    expect(again.getState().locked).toBe(true)
  })

  it('does not get it back once it has handed it over; the one that has it does', async () => {
    const [one, other] = [storageOf(), storageOf()]
    const [first, second] = await together(2, one)
    const third = world.join({ storage: other })
    await run(500)
    first.handOver(third.selfId)
    await run(500)
    first.leave()
    const firstAgain = world.join({ storage: one })
    await run(2_000)
    expectTogether([second, third, firstAgain], third)
    third.leave()
    await run(500)
    expectTogether([second, firstAgain])
    const thirdAgain = world.join({ storage: other })
    await run(2_000)
    expectTogether([second, firstAgain, thirdAgain], thirdAgain)
  })

  it('does not lose it to a copy of its tab, which has the same secret', async () => {
    const storage = storageOf()
    const [first, second] = await together(2, storage)
    const copy = world.join({ storage })
    await run(2_000)
    expectTogether([first, second, copy])
    const { messagesSent } = world.network
    await run(10_000)
    expect(world.network.messagesSent).toBe(messagesSent)
  })

  it('is believed for its secret only, which is worth nothing a second time', async () => {
    const storage = storageOf()
    const spied: string[] = []
    const isClaim = (key: string) => key.startsWith('tabswarm-host')
    const spy = (key: string, value: string) => void (isClaim(key) && spied.push(value))
    const stolen = (key: string) => (isClaim(key) ? spied[0] : null)
    const [first, second, third] = await together(3, { getItem: storage.getItem, setItem: spy })
    first.leave()
    await run(500)
    const tab = { name: 'Eve', hidden: false, about: null }
    const forger = await world.forger()
    await forger.say(second, {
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
    await run(10_000)
    const again = world.join({ storage: { getItem: stolen, setItem: spy } })
    await run(2_000)
    expectTogether([second, third, again], again)
    expect(new Set(spied).size).toBe(2)
    // The second page learned the first secret while it was host.
    again.leave()
    await run(500)
    const thief = world.join({ storage: { getItem: stolen, setItem: () => {} } })
    await run(2_000)
    expectTogether([second, third, thief])
  })
})

const namesIn = (room: Room) => room.getState().tabs.map(({ name }) => name)

describe('a tab that is loaded anew keeps its name', () => {
  it('whatever the others are called, and whoever is host', async () => {
    world = new RoomWorld()
    const storages = [storageOf(), storageOf(), storageOf(), storageOf()]
    for (const storage of storages) {
      world.join({ storage })
      await run(300)
    }
    const [first, second, third, fourth] = world.rooms
    third.leave()
    fourth.leave()
    await run(500)
    const again = world.join({ storage: storages[3] })
    await run(1_000)
    expect(namesIn(second)).toEqual(['Tab 1', 'Tab 2', 'Tab 4'])
    first.leave()
    await run(500)
    world.join({ storage: storages[0] })
    await run(2_000)
    expect(namesIn(again).sort()).toEqual(['Tab 1', 'Tab 2', 'Tab 4'])
    // In another room, the tab is a newcomer.
    const elsewhere = world.join({ storage: storages[3], room: 'elsewhere' })
    await run(2_000)
    expect(namesIn(elsewhere)).toEqual(['Tab 1'])
  })

  it('also when nobody else was there', async () => {
    const storage = storageOf()
    const [first] = await together(1)
    const second = world.join({ storage })
    await run(500)
    for (const room of [first, second]) room.leave()
    await run(500)
    const again = world.join({ storage })
    await run(1_000)
    expect(namesIn(again)).toEqual(['Tab 2'])
  })

  it('as soon as the page that was lost without a goodbye is struck off', async () => {
    const [first] = await together(2)
    const storage = storageOf()
    world.join({ storage })
    await run(500)
    world.vanish(2)
    world.join({ storage })
    await run(1_000)
    expect(namesIn(first)).toEqual(['Tab 1', 'Tab 2', 'Tab 3', 'Tab 4'])
    await run(6_000)
    expect(namesIn(first)).toEqual(['Tab 1', 'Tab 2', 'Tab 3'])
  })

  it('but not the one that a copy of it has', async () => {
    const [first] = await together(1)
    const storage = storageOf()
    const original = world.join({ storage })
    await run(500)
    world.join({ storage })
    await run(10_000)
    expect(namesIn(first)).toEqual(['Tab 1', 'Tab 2', 'Tab 3'])
    original.leave()
    await run(1_000)
    expect(namesIn(first)).toEqual(['Tab 1', 'Tab 3'])
  })
})

describe('a tab whose page was lost without a goodbye, and is loaded anew', () => {
  it('is struck off under its old id soon, though its channels seem to be open', async () => {
    const [first, second] = await together(2)
    const storage = storageOf()
    world.join({ storage })
    await run(500)
    world.vanish(2)
    const again = world.join({ storage })
    await run(7_000)
    expectTogether([first, second, again])
    expect(world.losses[0]).toEqual(['Tab 3 is gone: its connection is lost.'])
  })

  it('costs a tab that was copied, and is there still, no more than a channel', async () => {
    const [first, second] = await together(2)
    const storage = storageOf()
    const original = world.join({ storage })
    await run(500)
    const copy = world.join({ storage })
    await run(3_000)
    expectTogether([first, second, original, copy])
    await run(10_000)
    expectTogether([first, second, original, copy])
    expect(world.losses.flat()).toEqual([])
  })
})
