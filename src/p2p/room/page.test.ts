import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { totalBytes } from '../wire/ledger.ts'
import { advanceTime, RoomWorld } from './room-world.fixture.ts'

let world: RoomWorld
beforeEach(() => {
  vi.useFakeTimers()
})
afterEach(() => {
  world.end()
  vi.useRealTimers()
})

const together = (count: number) => {
  world = new RoomWorld()
  return world.joinMany(count)
}

describe('messages', () => {
  it('carries JSON between host and tabs and frames between partners, and counts their bytes', async () => {
    const [host, a, b] = await together(3)
    const frames: [string, number][] = []
    const bodies: unknown[] = []
    for (const room of [host, a, b])
      room.onMessage((from, body) => bodies.push([world.rooms.indexOf(room), from, body]))
    b.setReceiver('frame', {
      allowedBytes: () => 100_000,
      onArrival: (from, message) => frames.push([from, message.byteLength]),
    })
    a.send(host.selfId, { hello: [1, 2] })
    await advanceTime(10)
    host.broadcast('all')
    host.send(b.selfId, 'you')
    await advanceTime(10)
    expect(bodies).toEqual([
      [0, a.selfId, { hello: [1, 2] }],
      [1, host.selfId, 'all'],
      [2, host.selfId, 'all'],
      [2, host.selfId, 'you'],
    ])
    a.setPartners([b.selfId])
    b.setPartners([a.selfId])
    // Their channel is not open yet.
    a.sendData(b.selfId, 'frame', new ArrayBuffer(100_000))
    await advanceTime(1_100)
    expect(frames).toEqual([[a.selfId, 100_000]])
    for (const room of [a, b])
      for (const { counts, measured } of await room.measureLinks())
        expect(measured).toEqual({
          sent: totalBytes(counts.sent),
          received: totalBytes(counts.received),
          way: null,
        })
  })

  it('ignores a message to a tab that is gone', async () => {
    const [a] = await together(2)
    expect(() => a.sendData('nobody', 'frame', new ArrayBuffer(8))).not.toThrow()
    expect(() => a.send('nobody', {})).not.toThrow()
  })

  it('refuses to send messages that are too large to be read', async () => {
    const [a] = await together(2)
    expect(() => a.broadcast('x'.repeat(600_000))).toThrow(/600\d{3} bytes; at most 524288/)
  })
})

describe('a tab’s own entry', () => {
  it('reaches all tabs, also newcomers, while its report reaches only the host', async () => {
    const [host, a, b] = await together(3)
    b.updateOwnTab({ hidden: true, about: { backend: 'simd' }, report: { step: 3 } })
    host.updateOwnTab({ name: '  Ada ' })
    a.updateOwnTab({ name: '' })
    await advanceTime(200)
    const late = world.join()
    await advanceTime(1_000)
    for (const room of [host, a, b, late])
      expect(room.getState().tabs.slice(0, 3)).toMatchObject([
        { name: 'Ada', hidden: false },
        { name: 'Tab 2', hidden: false },
        { name: 'Tab 3', hidden: true, about: { backend: 'simd' } },
      ])
    expect(host.reports.get(b.selfId)).toEqual({ step: 3 })
    expect(a.reports.get(b.selfId)).toBeUndefined()
    host.leave()
    await advanceTime(500)
    expect(a.isHost).toBe(true)
    expect(a.reports.get(b.selfId)).toEqual({ step: 3 })
  })
})

it('is updated also if it changes while the tab joins', async () => {
  const [host] = await together(1)
  for (let ms = 0; ms < 20; ms++) {
    const late = world.join({ name: 'Eve' })
    await advanceTime(ms)
    late.updateOwnTab({ name: `Ada ${ms}`, report: ms })
    await advanceTime(500)
    expect([late.getState().tabs[ms + 1].name, host.reports.get(late.selfId)]).toEqual([
      `Ada ${ms}`,
      ms,
    ])
  }
})

describe('what the host decides', () => {
  it('reaches all tabs, and survives a change of host', async () => {
    const [host, a, b] = await together(3)
    expect(() => a.setPlan({ run: 1 })).toThrow(
      'Only the host can decide what the room does: ask it to.',
    )
    expect(() => a.setLocked(true)).toThrow('Only the host can lock or unlock the room: ask it to.')
    host.setLocked(true)
    host.setPlan({ run: 1, of: { many: [1, 2] } })
    host.setPlan({ run: 2, of: { many: [1, 2] } })
    await advanceTime(200)
    host.leave()
    const late = world.join()
    await advanceTime(2_000)
    for (const room of [a, b, late])
      expect(room.getState()).toMatchObject({
        locked: true,
        plan: { run: 2, of: { many: [1, 2] } },
      })
  })
})

it('gives a new snapshot only when something has changed, and sends nothing while nothing does', async () => {
  const rooms = await together(3)
  await advanceTime(1_000)
  const before = rooms.map((room) => [room.getState(), room.listLinks()] as const)
  await advanceTime(60_000)
  rooms.forEach((room, i) => {
    expect(room.getState()).toBe(before[i][0])
    expect(room.listLinks()).toEqual(before[i][1])
  })
})

it('hands its role over, and asks for a reload, before the browser allows no more connections', async () => {
  const [host, a] = await together(2)
  world.pages[0].isNearConnectionLimit = true
  await advanceTime(3_000)
  expect(a.isHost).toBe(true)
  expect(host.getState()).toMatchObject({
    hostId: a.selfId,
    errors: [expect.stringMatching(/reload it when it suits you/)],
  })
  world.pages[0].isNearConnectionLimit = false
  await advanceTime(2_000)
  expect(host.getState().errors).toEqual([])
})
