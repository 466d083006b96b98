import { afterEach, expect, it, vi } from 'vitest'
import { checkpointTables } from '../database/checkpoints.ts'
import { database } from '../database/schema.ts'
import { EMPTY_INSIGHT } from '../predictions/recorded-insight.ts'
import { databaseArchive as archive, removeExpiredTrash } from './database-archive.ts'
import { createArchivedRun } from './finished-run.fixture.ts'

afterEach(async () => {
  vi.restoreAllMocks()
  for (const { id } of await archive.list()) await archive.remove(id)
})

const files = { metrics: new Uint8Array([1, 2, 3]), insight: EMPTY_INSIGHT }

it('keeps runs where the browser stores no Blobs, as in private windows of Safari', async () => {
  const { put } = IDBObjectStore.prototype
  const holdsBlob = (value: unknown): boolean =>
    value instanceof Blob ||
    (typeof value === 'object' && value !== null && Object.values(value).some(holdsBlob))
  vi.spyOn(IDBObjectStore.prototype, 'put').mockImplementation(function (
    this: IDBObjectStore,
    ...args
  ) {
    if (holdsBlob(args[0]))
      throw new DOMException('BlobURLs are not yet supported.', 'DataCloneError')
    return put.apply(this, args)
  })
  await archive.put(createArchivedRun('a', 1), files)
  expect(await archive.files('a')).toEqual(files)
})

const models = {
  type: 'models',
  step: 1,
  own: Float32Array.of(1),
  averaged: Float32Array.of(2),
} as never
const runTables = [database.runs, database.metrics, database.models, ...checkpointTables]
const countRows = () => Promise.all(runTables.map((table) => table.count()))

async function storeRunWithCheckpoint(id: string) {
  await archive.put({ ...createArchivedRun(id, 1), end: 'stopped' }, files)
  await database.checkpointFiles.put({ run: id, step: 1, complete: true })
  await database.checkpointPieces.put(Uint8Array.of(1), [id, 1, 0])
  await database.checkpointParts.put({} as never, [id, 1, 0])
}

it('replaces checkpoints only by a result that is stored with its model', async () => {
  await storeRunWithCheckpoint('a')
  const unstorableModels = { own: () => {} } as never
  await expect(archive.put(createArchivedRun('a', 2), files, unstorableModels)).rejects.toThrow()
  expect(await archive.list()).toMatchObject([{ end: 'stopped', hasModel: false }])
  expect(await countRows()).toEqual([1, 1, 0, 1, 1, 1])
  await archive.put(createArchivedRun('a', 2), files)
  expect(await countRows()).toEqual([1, 1, 0, 1, 1, 1])
  await archive.put(createArchivedRun('a', 2), files, models)
  expect(await archive.list()).toMatchObject([{ end: 'finished', hasModel: true }])
  expect(await countRows()).toEqual([1, 1, 1, 0, 0, 0])
})

it('keeps all of a run for 30 days in the trash, and without a limit outside it', async () => {
  const now = Date.UTC(2030, 0)
  vi.spyOn(Date, 'now').mockReturnValue(now)
  const daysInTrash = { recent: 29, expired: 31, restored: 31 }
  for (const [id, days] of Object.entries(daysInTrash)) {
    await storeRunWithCheckpoint(id)
    await archive.update(id, { deletedAtMs: now - days * 24 * 3_600_000 })
  }
  await archive.update('restored', { deletedAtMs: undefined })
  await removeExpiredTrash()
  expect((await archive.list()).map(({ id }) => id)).toEqual(['restored', 'recent'])
  expect(await countRows()).toEqual([2, 2, 0, 2, 2, 2])
})

it('reopens its database when the browser has closed the connection', async () => {
  await archive.put(createArchivedRun('a', 1), files)
  const connection = database.backendDB()
  connection.close()
  connection.dispatchEvent(new Event('close'))
  expect(await archive.files('a')).toEqual(files)
})
