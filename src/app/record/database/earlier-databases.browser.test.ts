import { openDB } from 'idb'
import { afterEach, expect, it, vi } from 'vitest'
import { parseRunConfig, toStoredConfig } from '../../../engine/index.ts'
import { takeRunLock } from '../../base/locks.ts'
import { databaseArchive as archive } from '../past-runs/database-archive.ts'
import { createArchivedRun } from '../past-runs/finished-run.fixture.ts'
import { formatRunTitle } from '../past-runs/stored-run.ts'
import { addInsightMessage, addTextSample, EMPTY_INSIGHT } from '../predictions/recorded-insight.ts'
import { moveEarlierDatabases } from './earlier-databases.ts'
import { database } from './schema.ts'

const openEarlier = (name: string, keyPaths: Record<string, string | string[] | null>) =>
  openDB(`tabswarm-${name}`, 1, {
    upgrade(created) {
      for (const [table, keyPath] of Object.entries(keyPaths))
        created.createObjectStore(table, { keyPath })
    },
  })
// These connections stay open, like those of a tab of an earlier release.
const runs = await openEarlier('runs', { runs: 'id', metrics: null })
const models = await openEarlier('models', { models: null })
const simulated = await openEarlier('simulated', { files: ['run', 'step'], pieces: null })
const checkpoints = await openEarlier('checkpoints', { states: null })
const texts = await openEarlier('own-texts', { tabs: null })
const earlierTables = [runs, models, simulated, checkpoints, texts].flatMap((source) =>
  [...source.objectStoreNames].map((table) => ({ source, table })),
)

afterEach(async () => {
  vi.restoreAllMocks()
  for (const table of database.tables) await table.clear()
  for (const { source, table } of earlierTables) await source.clear(table)
})

const own = { images: Uint8Array.of(7, 7, 7), labels: Uint8Array.of(0) }
const strip = { images: Uint8Array.of(9, 9, 9), labels: Uint8Array.of(1) }
const insight = addTextSample(
  addInsightMessage(EMPTY_INSIGHT, { type: 'pictures', rank: 0, own, strip }),
  { step: 1, rank: 0, beginning: '', own: null, averaged: 'my diary' },
)
const files = { metrics: Uint8Array.of(1, 2, 3), insight }
const ownConfig = parseRunConfig({ dataset: 'own', classNames: ['a', 'b'] })

async function storeEarlierRun(id: string, changes = {}, earlierFiles: unknown = files) {
  const run = { ...createArchivedRun(id, 1), ...changes }
  await runs.put('runs', { ...run, config: toStoredConfig(run.config) })
  await runs.put('metrics', earlierFiles, id)
}
const move = () => moveEarlierDatabases(expect.unreachable)

it.each([0, 1, 2, 3, 4, 5, 6, 7, 8, 9])(
  'moves everything, also if the first move fails from its write %i on',
  async (firstRefusedWrite) => {
    await storeEarlierRun('own', { config: ownConfig })
    await storeEarlierRun('public')
    await models.put('models', { step: 5 }, ['public', 1, 8])
    await simulated.put('files', { run: 'own', step: 4, complete: true })
    for (const index of [0, 1]) await simulated.put('pieces', [index], ['own', 4, index])
    await checkpoints.put('states', { steps: 3 }, ['public', 3, 0])

    const { put } = IDBObjectStore.prototype
    let writeCount = 0
    const refusal = vi.spyOn(IDBObjectStore.prototype, 'put').mockImplementation(function (
      this: IDBObjectStore,
      ...args
    ) {
      if (writeCount++ >= firstRefusedWrite) throw new DOMException('', 'QuotaExceededError')
      return put.apply(this, args)
    })
    const onFailed = vi.fn()
    await moveEarlierDatabases(onFailed)
    expect(onFailed).toHaveBeenCalled()
    refusal.mockRestore()
    await move()

    expect(await archive.list()).toMatchObject([{ id: 'public', hasModel: true }, { id: 'own' }])
    expect(await archive.files('public')).toEqual(files)
    expect(await database.checkpointFiles.toArray()).toMatchObject([{ step: 4, complete: true }])
    expect(await database.checkpointPieces.toArray()).toEqual([[0], [1]])
    expect(await database.checkpointParts.get(['public', 3, 0])).toEqual({ steps: 3 })
    const ownFiles = await archive.files('own')
    const none = { images: new Uint8Array(), labels: new Uint8Array() }
    expect(ownFiles?.metrics).toEqual(files.metrics)
    expect(ownFiles?.insight?.pictures.get(0)).toMatchObject({ own: none, strip: none })
    expect(ownFiles?.insight?.texts).toBeUndefined()
    expect(await database.itemValues.toArray()).toMatchObject([
      { classNames: ['a', 'b'], imageSets: [own, strip], texts: ['my diary'] },
    ])
    for (const { source, table } of earlierTables) expect(await source.count(table)).toBe(0)
  },
)

it('moves the own data of tabs however old it is, and what an old tab stores later', async () => {
  await texts.put('tabs', { typed: 'my diary', keptAtMs: 1 }, 'tab')
  await move()
  expect(await database.itemValues.get(['texts', 'tab'])).toEqual({ typed: 'my diary' })
  await texts.put('tabs', { typed: 'my diary, page 2', keptAtMs: 2 }, 'tab')
  await move()
  expect(await database.itemValues.toArray()).toEqual([{ typed: 'my diary, page 2' }])
  expect(await texts.count('tabs')).toBe(0)
})

it('reads the Blobs that the first releases have stored', async () => {
  const metrics = new Blob([files.metrics])
  await storeEarlierRun('first', {}, metrics)
  await storeEarlierRun('second', {}, { metrics, insight })
  await move()
  expect(await archive.files('first')).toEqual({ ...files, insight: null })
  expect(await archive.files('second')).toEqual(files)
})

it('leaves an old tab the run that it trains, and later keeps the more complete copy', async () => {
  const name = formatRunTitle(parseRunConfig({}))
  const releaseLock = await takeRunLock('a')
  await storeEarlierRun('a', { name, end: 'stopped' })
  await move()
  expect(await runs.count('runs')).toBe(1)
  releaseLock?.()
  await move()
  await archive.update('a', { name: 'my run' })
  for (const end of ['finished', 'stopped']) {
    await storeEarlierRun('a', { name, end })
    await move()
    expect(await archive.list()).toMatchObject([{ name: 'my run', end: 'finished' }])
  }
})
