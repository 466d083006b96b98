// @module-tag long

/* A locked room on a slow network, while the tab that has locked it reloads or is gone. */

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { reserveClass } from './claim.ts'
import type { RoomDocument } from './document.ts'
import type { Host } from './host.ts'
import { hashSecret, type TabStorage } from './identity.ts'
import type { Membership } from './membership.ts'
import type { Room } from './room.ts'
import { advanceTime, createTabStorage, expectOneRoom, RoomWorld } from './room-world.fixture.ts'
import { createSlowNetwork } from './signaling.fixture.ts'

let world: RoomWorld
let storage: TabStorage
let browserStorage: TabStorage
beforeEach(() => {
  vi.useFakeTimers()
})
afterEach(() => {
  world.end()
  vi.useRealTimers()
})

const CODE = 'vulitokame'
const SEEDS = [1, 2, 3]
const plan = { lesson: 'Momentum' }
const seized = { locked: false, claim: 'f'.repeat(64), plan: { lesson: 'Mischief' } }

/**
 * Returns the pupils of a locked room in their order of admission. The teacher is the first page of
 * the world.
 */
async function pupilsOf(count: number, seed: number, room = 'lobby'): Promise<Room[]> {
  world = new RoomWorld(createSlowNetwork(seed))
  storage = createTabStorage()
  browserStorage = createTabStorage()
  if (room === CODE) reserveClass(CODE, browserStorage)
  const teacher = world.join({ room, storage, browserStorage })
  for (let i = 0; i < count; i++) {
    await advanceTime(2_000)
    world.join({ room })
  }
  await advanceTime(4_000)
  teacher.setLocked(true)
  teacher.setPlan(plan)
  await advanceTime(1_000)
  return world.rooms.slice(1)
}

/** What a changed page can reach. */
const insideOf = (room: Room) => Reflect.get(room, 'membership') as Membership

function expectKept(rooms: Room[]): void {
  for (const room of rooms)
    expect(room.getState()).toMatchObject({ phase: 'joined', locked: true, plan })
}

describe.each(SEEDS)('honest tabs (seed %i)', (seed) => {
  it('are not banned for messages in flight to the interim host when the teacher returns', async () => {
    const pupils = await pupilsOf(3, seed)
    const talking = setInterval(
      () => pupils.forEach((room) => room.send(room.getState().hostId ?? '', 'metrics')),
      250,
    )
    world.rooms[0].leave()
    await advanceTime(2_000)
    const again = world.join({ storage, browserStorage })
    await advanceTime(20_000)
    clearInterval(talking)
    expect(world.offenses.flat()).toEqual([])
    expectOneRoom([...pupils, again], again)
  })

  it.each([1, 3])(
    'keep their room if the teacher and a latecomer are at the rendezvous id first; pupils: %i',
    async (count) => {
      for (const teacherIsFirst of [true, false]) {
        const pupils = await pupilsOf(count, seed)
        world.close(0)
        const first = world.join(teacherIsFirst ? { storage, browserStorage } : {})
        await advanceTime(600)
        if (teacherIsFirst) first.setLocked(true)
        const second = world.join(teacherIsFirst ? {} : { storage, browserStorage })
        await advanceTime(30_000)
        const again = teacherIsFirst ? first : second
        expectOneRoom([...pupils, first, second], again)
        expectKept([...pupils, first, second])
        world.end()
      }
    },
  )

  it.each(['leave', 'close', 'vanish'] as const)(
    'find a host if the next in line goes with the teacher (%s)',
    async (how) => {
      const [, ...others] = await pupilsOf(4, seed)
      for (const index of [0, 1]) how === 'leave' ? world.rooms[index].leave() : world[how](index)
      await advanceTime(28_000)
      for (const room of others) expect(room.getState().hostId).toBe(others[0].selfId)
      expectKept(others)
      expect(world.offenses.flat()).toEqual([])
    },
  )

  it('follow the teacher again after a reload, and the tab that the teacher makes host', async () => {
    const pupils = await pupilsOf(3, seed)
    world.rooms[0].leave()
    await advanceTime(3_000)
    const again = world.join({ storage, browserStorage })
    await advanceTime(12_000)
    again.setPlan({ lesson: 'Tracking' })
    await advanceTime(1_000)
    for (const room of pupils) expect(room.getState().plan).toEqual({ lesson: 'Tracking' })
    again.handOver(pupils[2].selfId)
    await advanceTime(5_000)
    pupils[2].setLocked(false)
    await advanceTime(1_000)
    for (const room of [again, ...pupils]) expect(room.getState().locked).toBe(false)
  })
})

describe.each(SEEDS)('a modified page (seed %i)', (seed) => {
  it('is not followed if it is not next in line', async () => {
    const [next, other, changed] = await pupilsOf(3, seed)
    changed.setDialingAllTabs(true)
    await advanceTime(4_000)
    const before = insideOf(changed).document
    const document: RoomDocument = {
      ...before,
      ...seized,
      term: before.term + 1,
      host: changed.selfId,
    }
    world.close(0)
    await advanceTime(600)
    for (const session of Reflect.get(changed, 'links').openSessions)
      session.send({ type: 'document', document })
    await advanceTime(8_000)
    for (const room of [next, other]) expect(room.getState().hostId).toBe(next.selfId)
    expectKept([next, other])
  })

  it('cannot change the lock, the plan or the owner as interim host', async () => {
    const [changed, ...others] = await pupilsOf(3, seed)
    world.rooms[0].leave()
    await advanceTime(5_000)
    insideOf(changed).host?.changeDocument(seized)
    await advanceTime(1_000)
    expectKept(others)
    changed.leave()
    await advanceTime(5_000)
    expect(others[0].getState().isInterimHost).toBe(true)
    const again = world.join({ storage, browserStorage })
    await advanceTime(12_000)
    expectOneRoom([...others, again], again)
    expectKept([...others, again])
  })
})

describe.each(SEEDS)('the returning teacher gets the pupils back (seed %i)', (seed) => {
  const refusals: Record<string, (host: Host) => void> = {
    'keeps the role': (host) => void vi.spyOn(host, 'handOver').mockImplementation(() => {}),
    'lets nobody in': (host) => void vi.spyOn(host, 'admit').mockImplementation(() => {}),
    'uses the teacher’s secret itself': (host) => {
      const admit = host.admit.bind(host)
      vi.spyOn(host, 'admit').mockImplementation((session, join) => {
        admit(session, { ...join, claim: null })
        if (join.claim)
          host.changeDocument({
            claim: 'f'.repeat(64),
            givenUp: [join.claim],
            plan: { lesson: 'Mischief' },
          })
      })
    },
  }

  it.each(Object.keys(refusals))('from an interim host that %s', { tags: 'long' }, async (how) => {
    const [changed, ...others] = await pupilsOf(4, seed)
    await advanceTime(2_000)
    world.rooms[0].leave()
    await advanceTime(8_000)
    Reflect.set(insideOf(changed), 'onRecall', () => {})
    refusals[how](insideOf(changed).host ?? expect.fail('the next in line stands in'))
    for (const session of Reflect.get(changed, 'links').openSessions)
      session.send({ type: 'document', document: insideOf(changed).document, pass: 'a'.repeat(64) })
    const again = world.join({ browserStorage })
    for (const waitMs of [45_000, 400_000]) {
      await advanceTime(waitMs)
      for (const room of [again, ...others])
        expect(room.getState()).toMatchObject({ hostId: again.selfId, isInterimHost: false })
      expectKept([again, ...others])
    }
    again.setPlan({ lesson: 'Tracking' })
    await advanceTime(1_000)
    for (const room of others) expect(room.getState().plan).toEqual({ lesson: 'Tracking' })
  })

  it.each([
    ['leave', -500],
    ['leave', 100],
    ['close', 100],
    ['close', 4_500],
  ] as const)(
    'from a pupil who names itself host and does not lead (%s, after %i ms)',
    async (how, sendsMs) => {
      const [changed, ...others] = await pupilsOf(3, seed, CODE)
      changed.setDialingAllTabs(true)
      await advanceTime(4_000)
      const before = insideOf(changed).document
      const document = { ...before, ...seized, term: before.term + 5, host: changed.selfId }
      Reflect.set(insideOf(changed), 'advanceElection', () => {})
      setTimeout(() => {
        for (const session of Reflect.get(changed, 'links').openSessions)
          session.send({ type: 'document', document })
      }, 500 + sendsMs)
      await advanceTime(500)
      how === 'leave' ? world.rooms[0].leave() : world.close(0)
      await advanceTime(500)
      const again = world.join({ room: CODE, storage, browserStorage })
      await advanceTime(35_000)
      for (const room of [again, ...others])
        expect(room.getState()).toMatchObject({ hostId: again.selfId, isInterimHost: false })
      expectKept([again, ...others])
    },
  )

  it('with the lesson, after all of them have reloaded meanwhile', async () => {
    await pupilsOf(2, seed, CODE)
    for (const room of world.rooms) room.leave()
    await advanceTime(3_000)
    const pupils = [world.join({ room: CODE }), world.join({ room: CODE })]
    await advanceTime(12_000)
    const again = world.join({ room: CODE, browserStorage })
    await advanceTime(12_000)
    expectOneRoom([...pupils, again], again)
    expectKept([...pupils, again])
  })

  it('and no pupil can recall them with its own pass', async () => {
    const [standIn, other, changed] = await pupilsOf(3, seed)
    await advanceTime(2_000)
    world.rooms[0].leave()
    changed.setDialingAllTabs(true)
    await advanceTime(8_000)
    const proof = hashSecret(
      `${Reflect.get(insideOf(changed), 'recallPass').ownerPass.pass} ${changed.selfId}`,
    )
    for (let i = 0; i < 40; i++) {
      for (const session of Reflect.get(changed, 'links').openSessions)
        session.send({ type: 'recall', proof })
      await advanceTime(1_000)
      for (const room of [standIn, other]) expect(room.getState().hostId).toBe(standIn.selfId)
    }
  })

  it('but not with a copy of its tab, nor after handing the room over', async () => {
    const pupils = await pupilsOf(3, seed)
    await advanceTime(2_000)
    const [teacher] = world.rooms
    const copy = world.join({ storage: { ...storage, setItem: () => {} }, browserStorage })
    await advanceTime(40_000)
    expectOneRoom([teacher, ...pupils, copy], teacher)
    teacher.handOver(pupils[1].selfId)
    await advanceTime(2_000)
    teacher.leave()
    await advanceTime(60_000)
    expectOneRoom([...pupils, copy], pupils[1])
  })
})

it('an interim host with too many connections passes on no more rights than it has', async () => {
  const [first, second] = await pupilsOf(2, 1)
  world.rooms[0].leave()
  await advanceTime(5_000)
  world.pages[1].isNearConnectionLimit = true
  await advanceTime(3_000)
  expect(second.getState()).toMatchObject({ hostId: second.selfId, isInterimHost: true })
  expect(first.getState().hostId).toBe(second.selfId)
})

it('a teacher with too many connections keeps the role', async () => {
  const pupils = await pupilsOf(2, 1)
  world.pages[0].isNearConnectionLimit = true
  await advanceTime(3_000)
  for (const room of pupils) expect(room.getState().hostId).toBe(world.rooms[0].selfId)
})

it('stores a lock at once, because the page may be reloaded before its next tick', async () => {
  world = new RoomWorld()
  storage = createTabStorage()
  browserStorage = createTabStorage()
  const teacher = world.join({ storage, browserStorage })
  await advanceTime(2_000)
  const setItem = vi.spyOn(browserStorage, 'setItem')
  teacher.setLocked(true)
  expect(setItem).toHaveBeenCalledWith(
    expect.stringContaining('tabswarm-owned'),
    expect.stringContaining('"locked":true'),
  )
})
