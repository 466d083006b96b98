import { openDB } from 'idb'
import { afterEach, expect, it, vi } from 'vitest'
import { EMPTY_INSIGHT } from '../predictions/recorded-insight.ts'
import { openArchive } from './archive.ts'
import { createArchivedRun } from './finished-run.fixture.ts'

afterEach(async () => {
  vi.restoreAllMocks()
  const archive = await openArchive()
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
  const archive = await openArchive()
  await archive.put(createArchivedRun('a', 1), files)
  expect(await archive.files('a')).toEqual(files)
})

it('reads the Blobs that earlier versions have stored', async () => {
  const archive = await openArchive()
  const database = await openDB('tabswarm-runs', 1)
  const metrics = new Blob([files.metrics])
  await database.put('metrics', metrics, 'first')
  await database.put('metrics', { metrics, insight: EMPTY_INSIGHT }, 'second')
  database.close()
  expect(await archive.files('first')).toEqual({ ...files, insight: null })
  expect(await archive.files('second')).toEqual(files)
})

it('reopens its database when the browser has closed the connection', async () => {
  const connections: IDBDatabase[] = []
  const { transaction } = IDBDatabase.prototype
  vi.spyOn(IDBDatabase.prototype, 'transaction').mockImplementation(function (
    this: IDBDatabase,
    ...args
  ) {
    connections.push(this)
    return transaction.apply(this, args)
  })
  const archive = await openArchive()
  await archive.put(createArchivedRun('a', 1), files)
  connections[0].close()
  connections[0].dispatchEvent(new Event('close'))
  expect(await archive.files('a')).toEqual(files)
})
