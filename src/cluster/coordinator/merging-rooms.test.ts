import { expect, it } from 'vitest'
import { expectOneRoom } from '../../p2p/room/room-world.fixture.ts'
import { freshWorld, type Page } from './coordinator-world.fixture.ts'

const world = freshWorld()
const listRooms = (pages: Page[]) => pages.map(({ room }) => room)

/** Reloads all tabs of a run but the last, which is slow to reach the signaling server. */
async function foundSecondRoom(tabCount: number, slowMs: number) {
  const pages = await world.running(tabCount)
  const survivor = pages[tabCount - 1]
  world.rooms.pages[tabCount - 1].holdSockets(slowMs)
  const others = pages.slice(0, -1)
  for (const page of others.toReversed()) await world.leave(page)
  const reloaded: Page[] = []
  for (const { storage } of others) reloaded.push(await world.comeLate(storage))
  expect([reloaded[0].room.isHost, survivor.room.isHost]).toEqual([true, true])
  return { survivor, reloaded, run: survivor.run }
}

it.each([
  [2, 5_000],
  [2, 90_000],
  [4, 8_000],
  [4, 90_000],
])(
  'the run of %i tabs prevails over the empty room of the reloaded ones, even %i ms later',
  async (tabCount, slowMs) => {
    const { survivor, reloaded, run } = await foundSecondRoom(tabCount, slowMs)
    await world.settle(slowMs + 10_000)
    const pages = [survivor, ...reloaded]
    expectOneRoom(
      listRooms(pages),
      listRooms(pages).find(({ isHost }) => isHost),
    )
    for (const { state } of pages) expect(state).toMatchObject({ id: run, phase: 'running' })
    expect(survivor.types()).not.toContain('stop')
    expect(reloaded.map(({ rank }) => rank)).toEqual([...reloaded.keys()])
  },
)

it('two rooms with different runs stay apart, say so, and merge when one run has ended', async () => {
  const { survivor, reloaded, run } = await foundSecondRoom(2, 5_000)
  const [founder] = reloaded
  await world.start(founder)
  await world.allReady([founder])
  await world.settle(60_000)
  expect(survivor.state).toMatchObject({ id: run, phase: 'running' })
  expect(founder.state).toMatchObject({ id: founder.run, phase: 'running' })
  expect(founder.run).not.toBe(run)
  expect(survivor.room.getState().errors).toEqual([expect.stringContaining('second room')])

  await founder.coordinator.stop()
  await world.settle(30_000)
  expect(founder.state).toMatchObject({ id: run, phase: 'running' })
  expect(survivor.room.getState().errors).toEqual([])
})

it('a locked room does not give way to a tab that claims to have a run', async () => {
  const [teacher, pupil] = await world.join(2)
  teacher.room.setLocked(true)
  const forger = await world.rooms.addForger()
  await forger.send(teacher.room, {
    type: 'join',
    tab: { name: 'Mallory', hidden: false, about: null },
    report: null,
    term: 5,
    tabs: 1,
    claim: null,
    former: null,
    called: '',
    run: 'invented-run',
  })
  await world.settle(5_000)
  expect(forger.receivedMessages.get(teacher.id)).toEqual([{ type: 'apart' }])
  expectOneRoom(listRooms([teacher, pupil]))
})
