import fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { Room } from './room.ts'
import { expectTogether, ids, RoomWorld, run } from './room-world.fixture.ts'
import { roomKey } from './session.ts'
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
    expectTogether(await world.together(count))
  }

  it('knows at once when a member leaves, and says why', async () => {
    await together(3)
    world.rooms[1].leave()
    await run(100)
    expectTogether([world.rooms[0], world.rooms[2]])
    expect(world.losses[0]).toEqual(['Tab 2 is gone: it left the room.'])
    expect(world.losses[2]).toEqual([])
  })

  it('has the next member follow a host that leaves', async () => {
    await together(4)
    world.rooms[0].leave()
    await run(1_000)
    expectTogether(world.rooms.slice(1))
    expect(world.rooms[3].getState().hostId).toBe(world.rooms[1].selfId)
    world.join()
    await run(2_000)
    expectTogether(world.rooms.slice(1))
  })

  it('drops a tab that shows no sign of life', async () => {
    await together(3)
    world.vanish(2)
    await run(10_000)
    expect(world.rooms[0].getState().tabs.map(({ link }) => link)).toEqual([
      'open',
      'open',
      'connecting',
    ])
    await run(5_000)
    expectTogether(world.rooms.slice(0, 2))
    expect(world.losses[0]).toEqual(['Tab 3 is gone: its connection is lost.'])
  })

  it('follows a host that falls silent, and takes the rendezvous id when the server gives it free', async () => {
    await together(3)
    world.vanish(0)
    await run(15_000)
    const survivors = world.rooms.slice(1)
    for (const room of survivors)
      expect(ids(room.getState())).toEqual(survivors.map((r) => r.selfId))
    expect(survivors[0].getState().hostId).toBe(survivors[0].selfId)
    await run(20_000)
    world.network.expire()
    await run(12_000)
    expectTogether(survivors)
    const late = world.join()
    await run(3_000)
    expectTogether([...survivors, late])
  })

  it('survives several hosts going at once', async () => {
    await together(5)
    for (const index of [0, 1, 2]) world.close(index)
    await run(20_000)
    expectTogether(world.rooms.slice(3))
  })

  it('comes together whatever order members come and go in', async () => {
    const step = fc.oneof(
      fc.record({ type: fc.constant('join' as const), waitMs: fc.integer({ min: 0, max: 300 }) }),
      fc.record({
        type: fc.constantFrom('leave' as const, 'close' as const),
        who: fc.nat(7),
        waitMs: fc.integer({ min: 0, max: 300 }),
      }),
    )
    await fc.assert(
      fc.asyncProperty(
        fc.array(step, { minLength: 1, maxLength: 12 }),
        fc.array(fc.integer({ min: 0, max: 40 }), { minLength: 9, maxLength: 9 }),
        async (steps, delaysMs) => {
          let turn = 0
          world = new RoomWorld(new FakeNetwork(() => delaysMs[turn++ % delaysMs.length]))
          let present = [world.join()]
          await run(50)
          for (const action of steps) {
            if (action.type === 'join' && present.length < 8) present.push(world.join())
            else if (action.type !== 'join' && present.length > 1) {
              const room = present[action.who % present.length]
              if (action.type === 'leave') room.leave()
              else world.close(world.rooms.indexOf(room))
              present = present.filter((r) => r !== room)
            }
            await run(action.waitMs)
          }
          await run(60_000)
          expectTogether(present)
          world.end()
          await run(1_000)
        },
      ),
      { numRuns: 15, endOnFailure: true },
    )
  })

  it('gives everybody a fresh window after its own sleep', async () => {
    await together(2)
    world.sleep(0)
    await run(7_000)
    world.wake(0)
    await run(3_000)
    expectTogether(world.rooms)
    expect(world.losses.flat()).toEqual([])
  })

  it('takes a host that slept too long back as a member or host, without a split', async () => {
    await together(3)
    world.sleep(0)
    await run(15_000)
    world.wake(0)
    await run(40_000)
    expectTogether(world.rooms)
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
          part(room.selfId, roomKey('lobby', 'secret').rendezvous)
        for (const other of rooms)
          if (isApart(other) !== isApart(room)) part(room.selfId, other.selfId)
      }
      await run(1_000 * seconds)
      if (seconds > 15) expect(rooms.filter(({ isHost }) => isHost)).toHaveLength(2)
      network.mend()
      await run(60_000)
      expectTogether(
        rooms,
        rooms.find(({ isHost }) => isHost),
      )
    },
  )

  it('keeps its links when the signaling server restarts, and stays one room', async () => {
    await together(3)
    world.network.serverDown = true
    world.network.restart()
    await run(30_000)
    expect(world.losses.flat()).toEqual([])
    expect(world.rooms[1].getState()).toMatchObject({ signaling: 'lost', phase: 'joined' })
    expect(world.rooms[1].links()).toHaveLength(1)
    world.network.serverDown = false
    await run(10_000)
    expectTogether(world.rooms)
  })

  it('has a newcomer that was faster at the desk give way to the room that was there', async () => {
    await together(3)
    world.rooms[0].setLocked(true)
    world.network.restart()
    const newcomer = world.join()
    await run(20_000)
    expectTogether(world.rooms)
    expect(newcomer.getState().locked).toBe(true)
    expect(world.losses.slice(0, 3).flat()).toEqual([])
  })

  it('moves over to newcomers that have founded a room meanwhile, all together', async () => {
    await together(3)
    world.network.restart()
    world.join()
    world.join()
    await run(20_000)
    expectTogether(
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
      room.meet([other.selfId])
    await run(3_000)
    const [dials, waits] = third.selfId < fourth.selfId ? [third, fourth] : [fourth, third]
    expect(dials.getState().errors).toEqual([
      `Tab ${dials === third ? 4 : 3} cannot be reached: no direct connection could be made. Trying again.`,
    ])
    expect(waits.reaches([dials.selfId])).toBe(false)
    world.network.mend()
    await run(20_000)
    expectTogether(world.rooms)
    expect(third.reaches([fourth.selfId])).toBe(true)
    expect(world.losses.flat()).toEqual([])
  })

  it('stops saying so once that partner has left the room and the run', async () => {
    await together(4)
    const [dials, waits] = world.rooms.slice(2).sort((a, b) => (a.selfId < b.selfId ? -1 : 1))
    world.network.cut(dials.selfId, waits.selfId)
    dials.meet([waits.selfId])
    await run(3_000)
    expect(dials.getState().errors.join(' ')).toContain('cannot be reached')
    waits.leave()
    await run(1_000)
    dials.meet([])
    expect(dials.getState().errors.join(' ')).not.toContain('cannot be reached')
  })

  it('reaches out to all tabs on demand, and says whom it cannot reach and why', async () => {
    await together(4)
    const [host, a, b, c] = world.rooms
    expect(a.reaches([b.selfId])).toBe(false)
    expect(a.unreached()).toEqual([])
    world.network.cut(a.selfId, c.selfId)
    a.reachOut(true)
    await run(3_000)
    expect(a.reaches([host.selfId, b.selfId])).toBe(true)
    expect(a.unreached()).toEqual([
      { peer: c.selfId, reason: 'no direct connection could be made' },
    ])
    world.network.mend()
    await run(20_000)
    expect(a.reaches([c.selfId])).toBe(true)
    expect(a.unreached()).toEqual([])
    a.meet([b.selfId])
    a.reachOut(false)
    await run(3_000)
    expect([host, b, c].map(({ selfId }) => a.reaches([selfId]))).toEqual([true, true, false])
    expect(world.losses.flat()).toEqual([])
    expectTogether(world.rooms)
  })

  it('says that a room cannot be joined whose host is out of reach', async () => {
    await together(2)
    const room = new Room({ room: 'lobby', secret: 'secret', signaling: world.network.page() })
    world.network.cut(room.selfId, roomKey('lobby', 'secret').rendezvous)
    await run(5_000)
    expect(room.getState()).toMatchObject({
      phase: 'joining',
      errors: ['This room cannot be joined: no direct connection could be made. Trying again.'],
    })
    expect(room.unreached()).toEqual([{ peer: null, reason: 'no direct connection could be made' }])
    // A tab that cannot join is in no list, so the host must be told.
    const [host, other] = world.rooms
    expect(host.unreached()).toEqual([
      { peer: room.selfId, reason: 'no direct connection could be made' },
    ])
    expect(host.getState().errors).toEqual([
      expect.stringMatching(/^Somebody wants to join this room, but/),
    ])
    expect(other.getState().errors).toEqual([])
    room.leave()
    await run(61_000)
    expectTogether(world.rooms)
  })
})
