import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { Room } from './room.ts'
import { deriveRoomKey } from './room-key.ts'
import { advanceTime, expectOneRoom, listTabIds, RoomWorld } from './room-world.fixture.ts'
import { FakeNetwork } from './signaling.fixture.ts'

let world: RoomWorld
beforeEach(() => {
  vi.useFakeTimers()
})
afterEach(() => {
  world.end()
  vi.useRealTimers()
})

describe('losing members', () => {
  const together = async (count: number) => {
    world = new RoomWorld()
    expectOneRoom(await world.joinMany(count))
  }

  it('knows at once when a member leaves, and says why', async () => {
    await together(3)
    world.rooms[1].leave()
    await advanceTime(100)
    expectOneRoom([world.rooms[0], world.rooms[2]])
    expect(world.losses[0]).toEqual(['Tab 2 is gone: it left the room.'])
    expect(world.losses[2]).toEqual([])
  })

  it('makes the next member host when the host leaves', async () => {
    await together(4)
    world.rooms[0].leave()
    await advanceTime(1_000)
    expectOneRoom(world.rooms.slice(1))
    expect(world.rooms[3].getState().hostId).toBe(world.rooms[1].selfId)
    world.join()
    await advanceTime(2_000)
    expectOneRoom(world.rooms.slice(1))
  })

  it('drops a tab that shows no sign of life', async () => {
    await together(3)
    world.vanish(2)
    await advanceTime(10_000)
    expect(world.rooms[0].getState().tabs.map(({ link }) => link)).toEqual([
      'open',
      'open',
      'connecting',
    ])
    await advanceTime(5_000)
    expectOneRoom(world.rooms.slice(0, 2))
    expect(world.losses[0]).toEqual(['Tab 3 is gone: its connection is lost.'])
  })

  it('replaces a host that falls silent, and takes the rendezvous id when the server frees it', async () => {
    await together(3)
    world.vanish(0)
    await advanceTime(15_000)
    const survivors = world.rooms.slice(1)
    for (const room of survivors)
      expect(listTabIds(room.getState())).toEqual(survivors.map((r) => r.selfId))
    expect(survivors[0].getState().hostId).toBe(survivors[0].selfId)
    await advanceTime(20_000)
    world.network.expire()
    await advanceTime(12_000)
    expectOneRoom(survivors)
    const late = world.join()
    await advanceTime(3_000)
    expectOneRoom([...survivors, late])
  })

  it('survives several hosts going at once', async () => {
    await together(5)
    for (const index of [0, 1, 2]) world.close(index)
    await advanceTime(20_000)
    expectOneRoom(world.rooms.slice(3))
  })

  it('ends as one room in whatever order members come and go', async () => {
    const step = fc.oneof(
      fc.record({ type: fc.constant('join' as const), waitMs: fc.integer({ min: 0, max: 300 }) }),
      fc.record({
        type: fc.constantFrom('leave' as const, 'close' as const),
        who: fc.nat(7),
        waitMs: fc.integer({ min: 0, max: 300 }),
      }),
    )
    await fc.assert(
      fc.property(
        fc.array(step, { minLength: 1, maxLength: 12 }),
        fc.array(fc.integer({ min: 0, max: 40 }), { minLength: 9, maxLength: 9 }),
        async (steps, delaysMs) => {
          let turn = 0
          world = new RoomWorld(new FakeNetwork(() => delaysMs[turn++ % delaysMs.length]))
          let present = [world.join()]
          await advanceTime(50)
          for (const action of steps) {
            if (action.type === 'join' && present.length < 8) present.push(world.join())
            else if (action.type !== 'join' && present.length > 1) {
              const room = present[action.who % present.length]
              if (action.type === 'leave') room.leave()
              else world.close(world.rooms.indexOf(room))
              present = present.filter((r) => r !== room)
            }
            await advanceTime(action.waitMs)
          }
          await advanceTime(60_000)
          expectOneRoom(present)
          world.end()
          await advanceTime(1_000)
        },
      ),
      { numRuns: 15, endOnFailure: true },
    )
  })

  it('does not count the time of its own sleep against other tabs', async () => {
    await together(2)
    world.sleep(0)
    await advanceTime(7_000)
    world.wake(0)
    await advanceTime(3_000)
    expectOneRoom(world.rooms)
    expect(world.losses.flat()).toEqual([])
  })

  it('takes a host that slept too long back as a member or host, without a split', async () => {
    await together(3)
    world.sleep(0)
    await advanceTime(15_000)
    world.wake(0)
    await advanceTime(40_000)
    expectOneRoom(world.rooms)
  })

  it.each([
    [[3], 2],
    [[0], 20],
    [[0, 2], 20],
    [[1, 2, 4], 90],
  ])(
    'is one room again after tabs %j could not reach the others for %d s',
    async (apart, seconds) => {
      await together(5)
      const { rooms, network } = world
      const isApart = (room: Room) => apart.includes(rooms.indexOf(room))
      const part = (a: string, b: string) => {
        network.cut(a, b)
        network.sever(a, b)
      }
      for (const room of rooms) {
        if (isApart(room) !== isApart(rooms[0]))
          part(room.selfId, deriveRoomKey('lobby', 'secret').rendezvousId)
        for (const other of rooms)
          if (isApart(other) !== isApart(room)) part(room.selfId, other.selfId)
      }
      await advanceTime(1_000 * seconds)
      if (seconds > 15) expect(rooms.filter(({ isHost }) => isHost)).toHaveLength(2)
      network.undoCuts()
      await advanceTime(60_000)
      expectOneRoom(
        rooms,
        rooms.find(({ isHost }) => isHost),
      )
    },
  )

  it('keeps its links when the signaling server restarts, and stays one room', async () => {
    await together(3)
    world.network.serverDown = true
    world.network.restart()
    await advanceTime(30_000)
    expect(world.losses.flat()).toEqual([])
    expect(world.rooms[1].getState()).toMatchObject({ signaling: 'lost', phase: 'joined' })
    expect(world.rooms[1].listLinks()).toHaveLength(1)
    world.network.serverDown = false
    await advanceTime(10_000)
    expectOneRoom(world.rooms)
  })

  it('merges a newcomer that got the rendezvous id first into the existing room', async () => {
    await together(3)
    world.rooms[0].setLocked(true)
    world.network.restart()
    const newcomer = world.join()
    await advanceTime(20_000)
    expectOneRoom(world.rooms)
    expect(newcomer.getState().locked).toBe(true)
    expect(world.losses.slice(0, 3).flat()).toEqual([])
  })

  it('moves over to newcomers that have founded a room meanwhile, all together', async () => {
    await together(3)
    world.network.restart()
    world.join()
    world.join()
    await advanceTime(20_000)
    expectOneRoom(
      world.rooms,
      world.rooms.find(({ isHost }) => isHost),
    )
    expect(world.losses.flat()).toEqual([])
  })

  it('says which partner of a run cannot be reached, and keeps trying', async () => {
    await together(4)
    const [, , third, fourth] = world.rooms
    world.network.cut(third.selfId, fourth.selfId)
    for (const [room, other] of [
      [third, fourth],
      [fourth, third],
    ])
      room.setPartners([other.selfId])
    await advanceTime(3_000)
    const [dials, waits] = third.selfId < fourth.selfId ? [third, fourth] : [fourth, third]
    expect(dials.getState().errors).toEqual([
      `Tab ${dials === third ? 4 : 3} cannot be reached: no direct connection could be made. Trying again.`,
    ])
    expect(waits.isConnectedTo([dials.selfId])).toBe(false)
    world.network.undoCuts()
    await advanceTime(20_000)
    expectOneRoom(world.rooms)
    expect(third.isConnectedTo([fourth.selfId])).toBe(true)
    expect(world.losses.flat()).toEqual([])
  })

  it('clears the error about an unreachable partner once it has left the room and the run', async () => {
    await together(4)
    const [dials, waits] = world.rooms.slice(2).sort((a, b) => (a.selfId < b.selfId ? -1 : 1))
    world.network.cut(dials.selfId, waits.selfId)
    dials.setPartners([waits.selfId])
    await advanceTime(3_000)
    expect(dials.getState().errors.join(' ')).toContain('cannot be reached')
    waits.leave()
    await advanceTime(1_000)
    dials.setPartners([])
    expect(dials.getState().errors.join(' ')).not.toContain('cannot be reached')
  })

  it('dials all tabs on demand, and reports which it cannot reach and why', async () => {
    await together(4)
    const [host, a, b, c] = world.rooms
    expect(a.isConnectedTo([b.selfId])).toBe(false)
    expect(a.listUnreachablePeers()).toEqual([])
    world.network.cut(a.selfId, c.selfId)
    a.setDialingAllTabs(true)
    await advanceTime(3_000)
    expect(a.isConnectedTo([host.selfId, b.selfId])).toBe(true)
    expect(a.listUnreachablePeers()).toEqual([
      { peer: c.selfId, reason: 'no direct connection could be made' },
    ])
    world.network.undoCuts()
    await advanceTime(20_000)
    expect(a.isConnectedTo([c.selfId])).toBe(true)
    expect(a.listUnreachablePeers()).toEqual([])
    a.setPartners([b.selfId])
    a.setDialingAllTabs(false)
    await advanceTime(3_000)
    expect([host, b, c].map(({ selfId }) => a.isConnectedTo([selfId]))).toEqual([true, true, false])
    expect(world.losses.flat()).toEqual([])
    expectOneRoom(world.rooms)
  })

  it('says that a room cannot be joined whose host is out of reach', async () => {
    await together(2)
    const room = new Room({ room: 'lobby', secret: 'secret', signaling: world.network.addPage() })
    world.network.cut(room.selfId, deriveRoomKey('lobby', 'secret').rendezvousId)
    await advanceTime(5_000)
    expect(room.getState()).toMatchObject({
      phase: 'joining',
      errors: ['This room cannot be joined: no direct connection could be made. Trying again.'],
    })
    expect(room.listUnreachablePeers()).toEqual([
      { peer: null, reason: 'no direct connection could be made' },
    ])
    // A tab that cannot join is in no list, so the host must be told.
    const [host, other] = world.rooms
    expect(host.listUnreachablePeers()).toEqual([
      { peer: room.selfId, reason: 'no direct connection could be made' },
    ])
    expect(host.getState().errors).toEqual([
      expect.stringMatching(/^Somebody wants to join this room, but/),
    ])
    expect(other.getState().errors).toEqual([])
    room.leave()
    await advanceTime(61_000)
    expectOneRoom(world.rooms)
  })
})
