// @module-tag long
/* What the tabs of a room send about their tables before a run with differential privacy. */

import { expect, it, onTestFinished, vi } from 'vitest'
import { freshWorld } from '../../../cluster/coordinator/coordinator-world.fixture.ts'
import {
  convertRhoToEpsilon,
  countDpPasses,
  findDifferentialPrivacy,
  parseTableLayout,
  type ResolveOptions,
  randomStream,
} from '../../../engine/index.ts'
import { Exchange } from '../../../p2p/index.ts'
import type { Table } from '../tables/table.ts'
import { addRows, generateFlats, neighboringFlats } from '../tables/tables.fixture.ts'
import { ownDataInRoom } from './index.ts'
import { waitForAgreement } from './table-sums.fixture.ts'
import { TableSums } from './table-sums.ts'

const world = freshWorld(ownDataInRoom)
const towns = [0, 1, 2].map((i) => generateFlats(`Town ${i}`, 400, i))

/** Seeds the secret noise. The network's fixture seeds the same source, but only with bytes. */
function seedSecretNoise(): void {
  const random = randomStream(1, 'noise')
  vi.spyOn(crypto, 'getRandomValues').mockImplementation((array) =>
    Object.assign(array, (array as Uint32Array).map(random.bits)),
  )
}

/** Opens a tab for each table, and records what the tabs publish, and their vectors before masking. */
async function openRoom(tables: (Table | null)[]) {
  const pages = (await world.slowRoom(tables.length, 1)).map((page) =>
    Object.assign(page, { sums: new TableSums(page.room, page.coordinator) }),
  )
  seedSecretNoise()
  const documents = new Set<string>()
  const { coordinator } = pages[0]
  coordinator.subscribe(() => documents.add(JSON.stringify([...coordinator.getState().tabs])))
  const vectors: number[][] = []
  const { average } = Exchange.prototype
  Exchange.prototype.average = function (arrays, ...rest) {
    vectors.push(...arrays.map(({ values }) => [...values]))
    return average.call(this, arrays, ...rest)
  }
  onTestFinished(() => void Object.assign(Exchange.prototype, { average }))
  for (const [i, page] of pages.entries()) page.sums.setTable(tables[i])
  await world.settle(3_000)
  return {
    pages,
    vectors,
    readPublishedTable: () => coordinator.getState().tabs.get(pages[0].id)?.table,
    /** Names travel as character codes with zeros between them. */
    readMessages: () =>
      [...documents, ...vectors.map((v) => String.fromCharCode(...v.filter(Boolean)))].join(),
    async configure(settings: object = { differentialPrivacy: true }, options?: ResolveOptions) {
      const requester = pages[pages.length - 1]
      const run = await waitForAgreement(world, requester.sums.configure(settings, options))
      if (typeof run === 'string') throw new Error(run)
      return run.config
    },
  }
}

it.each(neighboringFlats)('reveals nothing of $what', async ({ cells, count, secret }) => {
  const publishedWithout = (await openRoom(towns)).readPublishedTable()
  const room = await openRoom([addRows(towns[0], cells, count), ...towns.slice(1)])
  const config = await room.configure()
  expect(room.readMessages()).toContain('harbor')
  expect(room.readMessages() + JSON.stringify(config)).not.toContain(secret)
  expect(room.readPublishedTable()).toEqual(publishedWithout)
})

it('names no category before a run starts, and the common ones then', async () => {
  const room = await openRoom(towns)
  expect(room.readMessages()).not.toMatch(/harbor|"rows":400/)
  await room.configure({ model: 'logistic' })
  expect(room.readMessages()).toMatch(/harbor/)
})

it('sends other sums each time, also without secure aggregation', async () => {
  const room = await openRoom(towns.slice(0, 1))
  const layouts = [await room.configure(), await room.configure()].map(({ table }) =>
    parseTableLayout(table),
  )
  expect(layouts[0]?.columns[0]).not.toEqual(layouts[1]?.columns[0])
})

it('states the cost of a request, and plans the run with it for a tab without a table', async () => {
  const room = await openRoom([...towns, null])
  const config = await room.configure({ differentialPrivacy: true }, { targetEpsilon: 2 })
  const layout = parseTableLayout(config.table)
  expect(layout).toMatchObject({ noise: { rho: 0.063, isPublic: false } })
  expect(room.readMessages()).toContain('"rho":0.063')
  const { noiseMultiplier = 0 } = findDifferentialPrivacy(config) ?? {}
  const trainingRho = countDpPasses(config) / (2 * noiseMultiplier ** 2)
  expect(convertRhoToEpsilon(0.063 + trainingRho)).toSatisfy(
    (epsilon) => epsilon > 1.9 && epsilon <= 2,
  )
})

it('does not cross-validate for a request that promises noise', async () => {
  const room = await openRoom(towns)
  const { table } = await room.configure({ model: 'logistic' })
  const [, about] = /"about":"(\w+)"/.exec(room.readMessages()) ?? []
  room.vectors.length = 0
  const asksSums = { id: 'hostile', about, rho: 0.01, validation: { table, seed: 1 } }
  room.pages[2].coordinator.updateAbout({ asksSums })
  await vi.waitUntil(async () => {
    await world.settle(200)
    return room.vectors.length >= 3
  }, 20_000)
  // The first vector has the lengths of three lists of categories, and not three exact sums.
  expect(room.vectors[0]).toHaveLength(3 * 2)
})

it('sends nothing if the protection is misspelled', async () => {
  const room = await openRoom(towns)
  await expect(room.configure({ privacy: 'dp-sgd' })).rejects.toThrow('privacy')
  expect(room.vectors).toEqual([])
})
