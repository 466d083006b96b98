/* A spent budget belongs to the content of the data, on its device. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { openChargeFile } from '../../../cli/worker/charge-file.ts'
import { freshWorld } from '../../../cluster/coordinator/coordinator-world.fixture.ts'
import { randomStream, splitIntoPassages } from '../../../engine/index.ts'
import type { Table } from '../tables/table.ts'
import { addRows, generateFlats } from '../tables/tables.fixture.ts'
import { listImageIds, listPassageIds, listRowIds } from './example-ids.ts'
import { ownDataInRoom } from './index.ts'
import { TableSums } from './table-sums.ts'

const world = freshWorld(ownDataInRoom)
const flats = generateFlats('Ada', 400, 1)
const otherFlats = generateFlats('Ada', 400, 2)

/** Returns a function that opens a tab of one device, or starts its program anew. */
function createDevice() {
  const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-budgets-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return (table: Table, storage?: Map<string, string>) => {
    const chargeStore = openChargeFile(path.join(folder, 'new', 'budgets.jsonl'))
    const page = world.enter(storage, { roomId: '', deviceSecret: 'ada', chargeStore })
    const sums = new TableSums(page.room, page.coordinator)
    sums.setTable(table)
    const { terms } = page.coordinator
    return { terms, sums, storage: page.storage, readSpentRho: () => terms.get('table').spentRho }
  }
}

it('outlasts a restart, and holds in another tab at once', () => {
  const open = createDevice()
  const [first, second] = [open(flats), open(flats)]
  first.terms.spend('table', 0.25)
  second.terms.spend('table', 0.125)
  expect([first, second, open(flats)].map((tab) => tab.readSpentRho())).toEqual([
    0.375, 0.375, 0.375,
  ])
})

it('stays with a table that is renamed, rearranged or extended', () => {
  const open = createDevice()
  open(flats).terms.spend('table', 0.25)
  const columns = flats.columns.toReversed().map((column, i) => ({ ...column, name: `c${i}` }))
  for (const table of [{ ...flats, name: 'copy', columns }, addRows(flats, { area: 77 }, 30)])
    expect(open(table).readSpentRho()).toBe(0.25)
})

it('does not pass to other data in the same tab', () => {
  const tab = createDevice()(flats)
  tab.terms.spend('table', 0.25)
  tab.sums.setTable(otherFlats)
  expect(tab.readSpentRho()).toBe(0)
  tab.sums.setTable(flats)
  expect(tab.terms.getState().terms.table?.spentRho).toBe(0.25)
})

it('of release 0.6.0 counts four times, once, and only for its data', () => {
  const open = createDevice()
  const stored = { differentialPrivacy: true, maxEpsilon: 4, spentRho: 0.25, unmaskedRoom: '' }
  const tab = open(flats, new Map([['tabswarm-terms', JSON.stringify({ table: stored })]]))
  expect(tab.terms.get('table')).toMatchObject({ spentRho: 1, secureAggregation: true })
  // The browser's database has another copy.
  tab.terms.restore('table', stored)
  tab.sums.setTable(flats)
  expect([open(flats), open(otherFlats, tab.storage)].map((one) => one.readSpentRho())).toEqual([
    1, 0,
  ])
})

it('recognizes a text whose passages have all moved', () => {
  const { integer } = randomStream(1, 'words')
  const write = () => Array.from({ length: 300 }, () => integer(1e6).toString(36)).join(' ')
  const [text, otherText] = [write(), write()]
  const listIds = (words: string) => new Set(listPassageIds(splitIntoPassages(words)))
  const ids = listIds(text)
  expect(ids.intersection(listIds(`Preface. ${text}`)).size).toBeGreaterThan(ids.size / 3)
  expect(ids.intersection(listIds(otherText)).size).toBe(0)
})

it('keeps the hashes that devices have stored', () => {
  // These are the first six bytes of the SHA-256 of "abc", and of "1.5\tabc".
  expect(listImageIds([new TextEncoder().encode('abc')])).toEqual([0xba7816bf8f01])
  const columns: Table['columns'] = [
    { name: 'a', kind: 'category', categories: ['abc'], codes: Int32Array.of(0) },
    { name: 'b', kind: 'number', values: Float64Array.of(1.5) },
  ]
  expect(listRowIds({ name: '', rows: 1, columns, notes: [] })).toEqual([0xa27b232b8aa4])
})
