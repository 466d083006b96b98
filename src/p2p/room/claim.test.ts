/* A class belongs to its teacher's browser, whichever of its tabs are open. */

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { ownsClass, reserveClass } from './claim.ts'
import type { TabStorage } from './identity.ts'
import type { Room } from './room.ts'
import { advanceTime, createTabStorage, expectOneRoom, RoomWorld } from './room-world.fixture.ts'
import { createSlowNetwork } from './signaling.fixture.ts'

const CODE = 'vulitokame'
let world: RoomWorld
let teacherBrowser: TabStorage

beforeEach(() => {
  vi.useFakeTimers()
  teacherBrowser = createTabStorage()
  reserveClass(CODE, teacherBrowser)
})
afterEach(() => {
  world.end()
  vi.useRealTimers()
})

const openTab = (browserStorage: TabStorage, storage = createTabStorage()) =>
  world.join({ room: CODE, browserStorage, storage })

/** Opens a tab, by default in a new browser, and waits until the room has settled. */
async function enter(browserStorage = createTabStorage(), storage?: TabStorage): Promise<Room> {
  const room = openTab(browserStorage, storage)
  await advanceTime(12_000)
  return room
}

/** Expects that a tab is host, and that all others follow what it decides. */
async function expectLedBy(teacher: Room, others: Room[]): Promise<void> {
  expectOneRoom([teacher, ...others], teacher)
  expect(teacher.getState().isInterimHost).toBe(false)
  const plan = { lesson: teacher.selfId }
  teacher.setPlan(plan)
  await advanceTime(1_000)
  for (const room of others) expect(room.getState().plan).toEqual(plan)
}

function expectUnled(pupils: Room[]): void {
  for (const pupil of pupils) {
    expect(pupil.getState().tabs.filter(({ host }) => host)).toEqual([])
    expect(() => pupil.setLocked(false)).toThrow(/^Only the/)
  }
}

describe.each([1, 2])('on a slow network (seed %i)', (seed) => {
  beforeEach(() => {
    world = new RoomWorld(createSlowNetwork(seed))
  })

  it.each([true, false])('waits for a new tab of the teacher; locked: %s', async (locked) => {
    const teacher = await enter(teacherBrowser)
    const pupils = [await enter(), await enter()]
    teacher.setLocked(locked)
    await advanceTime(1_000)
    teacher.leave()
    await advanceTime(600_000)
    expectUnled(pupils)
    await expectLedBy(await enter(teacherBrowser), pupils)
  })

  it('gives no rights to pupils who come before the teacher', async () => {
    const pupils = [await enter(), await enter()]
    expectUnled(pupils)
    await expectLedBy(await enter(teacherBrowser), pupils)
  })

  it('is led by the teacher’s second tab only while the first is gone', async () => {
    const storage = createTabStorage()
    const first = await enter(teacherBrowser, storage)
    const pupil = await enter()
    const second = await enter(teacherBrowser)
    await expectLedBy(first, [pupil, second])
    first.leave()
    await advanceTime(12_000)
    await expectLedBy(second, [pupil])
    await expectLedBy(await enter(teacherBrowser, storage), [pupil, second])
  })

  it('stays the teacher’s if the returning page ends just as it is handed the role', async () => {
    const teacher = await enter(teacherBrowser)
    const [standIn, other] = [await enter(), await enter()]
    teacher.leave()
    await advanceTime(8_000)
    const returning = openTab(teacherBrowser)
    standIn.subscribe(({ hostId }) => hostId === returning.selfId && returning.leave())
    await advanceTime(60_000)
    expect(returning.getState().phase).toBe('left')
    expectUnled([standIn, other])
    await expectLedBy(await enter(teacherBrowser), [standIn, other])
  })

  it('belongs to the browser that the teacher has handed it to', async () => {
    const teacher = await enter(teacherBrowser)
    const assistantBrowser = createTabStorage()
    const assistant = await enter(assistantBrowser)
    teacher.handOver(assistant.selfId)
    await advanceTime(8_000)
    expect(ownsClass(CODE, teacherBrowser)).toBe(false)
    assistant.leave()
    await advanceTime(8_000)
    expectUnled([teacher])
    await expectLedBy(await enter(assistantBrowser), [teacher])
  })
})
