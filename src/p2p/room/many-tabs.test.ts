// @module-tag long

import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { advanceTime, expectOneRoom, RoomWorld } from './room-world.fixture.ts'

const TABS = 100
/**
 * Four messages prove a new channel to a host. The others are a tab's message to its host, and the
 * host's answer.
 */
const MAX_MESSAGES = 10

const world = new RoomWorld()
beforeEach(() => {
  vi.useFakeTimers()
})
afterEach(() => {
  world.end()
  vi.useRealTimers()
})

it(`${TABS} tabs agree when all come at once, a tenth leaves at once, and their host is lost, for ${MAX_MESSAGES} messages each at most`, async () => {
  const { rooms, network } = world
  const agree = async (left: typeof rooms, withinMs: number) => {
    const before = network.messagesSent
    await advanceTime(withinMs)
    const hosts = left.filter(({ isHost }) => isHost)
    expect(hosts).toHaveLength(1)
    expectOneRoom(left, hosts[0])
    expect((network.messagesSent - before) / left.length).toBeLessThan(MAX_MESSAGES)
    return hosts[0]
  }

  for (let i = 0; i < TABS; i++) world.join({ maxTabs: TABS })
  const host = await agree(rooms, 2_000)

  const leaving = rooms.filter((room, i) => i % 10 === 5 && room !== host)
  for (const room of leaving) room.leave()
  const left = rooms.filter((room) => !leaving.includes(room))
  await agree(left, 1_000)

  world.vanish(rooms.indexOf(host))
  await agree(
    left.filter((room) => room !== host),
    15_000,
  )
})
