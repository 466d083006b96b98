// @module-tag long

import { expect, it, vi } from 'vitest'
import { freshWorld, type Page } from '../../../cluster/coordinator/coordinator-world.fixture.ts'
import { buildTableRecipe, type TableLayout } from '../../../engine/index.ts'
import { Room } from '../../../p2p/index.ts'
import { agreeOnLayoutLocally } from '../pipeline/table-source.ts'
import { generateFlats } from '../tables/tables.fixture.ts'
import { chooseColumns, ownDataInRoom } from './index.ts'
import { waitForAgreement } from './table-sums.fixture.ts'
import { TableSums } from './table-sums.ts'

const world = freshWorld(ownDataInRoom)

const equip = (page: Page) =>
  Object.assign(page, { sums: new TableSums(page.room, page.coordinator) })

const towns = Array.from({ length: 12 }, (_, i) =>
  generateFlats(`Town ${i}`, 40 + 10 * i, i, 20 + 5 * i),
)

async function agreed({ sums }: { sums: TableSums }): Promise<TableLayout | string> {
  const result = await waitForAgreement(world, sums.agreeOnLayout({ privacy: { id: 'none' } }))
  return typeof result === 'string' ? result : result.layout
}

async function room(tabs: number, tables: number, seed = 1) {
  const pages = (await world.slowRoom(tabs, seed)).map(equip)
  const ids = pages[0].room.getState().tabs.map(({ id }) => id)
  pages.sort((a, b) => ids.indexOf(a.id) - ids.indexOf(b.id))
  for (const [i, page] of pages.slice(0, tables).entries()) page.sums.setTable(towns[i])
  await world.settle(3_000)
  return pages
}

it.each([
  [1, 1],
  [2, 2],
  [3, 3],
  [4, 3],
  [12, 12],
])(
  '%i tabs with %i tables get the same result as one process, on a slow network and whichever tab requests it',
  { tags: 'long' },
  async (tabs, tables) => {
    const pages = await room(tabs, tables)
    const { layout } = agreeOnLayoutLocally(towns.slice(0, tables), { label: 'dear' })
    expect(await agreed(pages[tabs - 1])).toEqual(layout)
    expect(await agreed(pages[0])).toEqual(layout)
    expect(pages[0].sums.tables.canMask).toBe(tables >= 3)
  },
)

it('masks the sums differently each time, once there are three tables', async () => {
  const pages = await room(3, 3)
  const send = vi.spyOn(pages[1].room, 'sendData')
  const sent = async () => {
    const frames: Uint8Array[] = []
    send.mockImplementation((to, kind, frame) => {
      frames.push(new Uint8Array(frame.slice(0)))
      Room.prototype.sendData.call(pages[1].room, to, kind, frame)
    })
    await agreed(pages[0])
    // The last frames have the share of the sums for each of the two partners, and then the totals.
    return frames[frames.length - 4]
  }
  const [first, second] = [await sent(), await sent()]
  expect(first.filter((byte, i) => byte === second[i]).length).toBeLessThan(0.1 * first.length)
})

it('uses the columns that any tab has chosen, and trains only with tables that have them', async () => {
  const pages = await room(4, 3)
  pages[3].sums.setTable({
    ...towns[3],
    columns: towns[3].columns.filter(({ name }) => name !== 'rent'),
  })
  void chooseColumns(pages[2].coordinator, { label: 'RENT', ignored: ['dear'] })
  await world.settle(3_000)
  const name = pages[3].room.getState().tabs[3].name
  expect(pages[1].sums.tables.match?.exclusionNotes).toEqual([`${name} has no column “RENT”.`])
  const layout = (await agreed(pages[1])) as TableLayout
  expect([layout.label, ...layout.columns].map((column) => column.name)).toEqual([
    'rent',
    'area',
    'district',
    'floor',
  ])
  await pages[0].coordinator.start(buildTableRecipe(layout, 3))
  await world.settle(3_000)
  expect(pages.map(({ state }) => state.participates)).toEqual([true, true, true, false])
  expect(await agreed(pages[0])).toBe('A run is under way. Stop it first.')
})

it.each([1, 2, 3])(
  'agrees although frame %i between two tabs is lost with their channel',
  async (lost) => {
    const [, sender, receiver] = await room(3, 3)
    let frames = 0
    vi.spyOn(sender.room, 'sendData').mockImplementation((to, kind, frame) => {
      if (to === receiver.id && ++frames === lost) world.rooms.network.sever(sender.id, to)
      else Room.prototype.sendData.call(sender.room, to, kind, frame)
    })
    expect(await agreed(receiver)).toEqual(
      agreeOnLayoutLocally(towns.slice(0, 3), { label: 'dear' }).layout,
    )
    expect(frames).toBeGreaterThan(3)
  },
)

it('says when a tab leaves meanwhile, and agrees without it afterwards', async () => {
  const pages = await room(4, 4)
  world.kill(pages[2])
  expect(await agreed(pages[0])).toMatch(
    /has changed meanwhile|have not agreed on their columns within 30 seconds; this one waited for Tab/,
  )
  await world.settle(30_000)
  expect(await agreed(pages[0])).toEqual(
    agreeOnLayoutLocally([towns[0], towns[1], towns[3]], { label: 'dear' }).layout,
  )
})

it('sends no sums to a tab that may not start runs, or that asks for other tabs or columns than the room has', async () => {
  const pages = await room(3, 3)
  const send = vi.spyOn(pages[1].room, 'sendData')
  pages[2].coordinator.updateAbout({ asksSums: { id: 'mine', about: 'only the second tab' } })
  await world.settle(5_000)
  pages[2].coordinator.updateAbout({ asksSums: null })
  pages[0].room.setLocked(true)
  await world.settle(2_000)
  expect(await agreed(pages[2])).toBe('The room is locked: only its host can start runs.')
  expect(send).not.toHaveBeenCalled()
})

it('refuses a table whose schema is too large for the room', async () => {
  const pages = await room(2, 0)
  const columns = Array.from({ length: 1_000 }, (_, i) => ({
    name: `${i} ${'long '.repeat(18)}`,
    kind: 'text' as const,
  }))
  pages[0].sums.setTable({ name: 'wide', rows: 20, columns, notes: [] })
  await world.settle(3_000)
  expect(() => pages[1].sums.setTable({ name: 'wide', rows: 20, columns, notes: [] })).toThrow(
    'allowed: 160,000 characters of all tables',
  )
})
