/*
 * Stores the checkpoints of simulated runs in IndexedDB. A checkpoint is a file that is written in
 * pieces, and marked as complete at the end.
 */

import { type DBSchema, openDB } from 'idb'
import {
  type CheckpointFileStore,
  isCheckpointSuperseded,
  openCheckpoint,
} from '../../../cluster/index.ts'
import { logIgnored } from '../../../engine/index.ts'
import { awaitTransaction, createLazyConnection, withStorageTimeout } from '../../base/database.ts'
import { describeStorageError } from '../../base/storage.ts'

/** A stored file: the state of a simulated run after a step. */
interface StoredFile {
  run: string
  step: number
  storedAtMs: number
  /** false while it is being written, and forever if the page was closed meanwhile */
  complete: boolean
}

interface Tables extends DBSchema {
  files: { key: [run: string, step: number]; value: StoredFile }
  /** the contents of the files; not Blobs, which private windows of Safari cannot store */
  pieces: { key: [run: string, step: number, index: number]; value: Uint8Array<ArrayBuffer> }
}

/** Pieces are joined up to this size, because storing many small ones takes long. */
const PIECE_BYTES = 4_000_000

/**
 * The limit for each write. Training waits while a checkpoint is written, but a piece may take
 * seconds on a slow disk.
 */
const WRITE_TIMEOUT_MS = 10_000
const withWriteTimeout = <T>(writing: Promise<T>) => withStorageTimeout(writing, WRITE_TIMEOUT_MS)

const getDatabase = createLazyConnection((terminated) =>
  openDB<Tables>('tabswarm-simulated', 1, {
    upgrade(newDatabase) {
      newDatabase.createObjectStore('files', { keyPath: ['run', 'step'] })
      newDatabase.createObjectStore('pieces')
    },
    terminated,
  }),
)

export const simulationCheckpoints: CheckpointFileStore = {
  listRuns: async () => [...new Set((await listFiles()).map(({ run }) => run))],
  listWholeSteps: listCompleteSteps,
  async write({ run, step, bytes }, pieces) {
    const completeSteps = await listCompleteSteps(run)
    if (completeSteps.includes(step)) return
    const runFiles = (await listFiles()).filter((file) => file.run === run)
    for (const file of runFiles)
      if (!file.complete || isCheckpointSuperseded(file.step, completeSteps, step))
        await withWriteTimeout(deleteByKeyPrefix(run, file.step))
    try {
      const file = { run, step, storedAtMs: Date.now(), complete: false }
      await withWriteTimeout(putFile(file))
      let index = 0
      for await (const piece of mergeSmallPieces(pieces)) {
        const transaction = (await getDatabase()).transaction('pieces', 'readwrite')
        await withWriteTimeout(
          awaitTransaction(transaction, [transaction.store.put(piece, [run, step, index++])]),
        )
      }
      await withWriteTimeout(putFile({ ...file, complete: true }))
    } catch (error) {
      await withStorageTimeout(deleteByKeyPrefix(run, step)).catch(
        logIgnored('storage', 'deleting an incomplete checkpoint'),
      )
      throw new Error(await describeStorageError(error, bytes), { cause: error })
    }
  },
  async load(run, step) {
    if (!(await listCompleteSteps(run)).includes(step)) return null
    let file = new Blob()
    for (let index = 0; ; index++) {
      const piece = await (await getDatabase()).get('pieces', [run, step, index])
      if (!piece) break
      // The pieces are collected in a Blob, which the browser can keep on disk instead of in
      // memory.
      file = new Blob([file, piece])
    }
    // The caller gets a function that reads the state of one worker at a time.
    const { readWorker } = await openCheckpoint(file)
    return readWorker
  },
  delete: (run) => withStorageTimeout(deleteByKeyPrefix(run)),
}

/** Rejects if the browser blocks storage. */
export async function openCheckpointStore(): Promise<CheckpointFileStore> {
  await withStorageTimeout(getDatabase())
  return simulationCheckpoints
}

const listFiles = () =>
  withStorageTimeout(getDatabase().then((connection) => connection.getAll('files')))

async function listCompleteSteps(run: string): Promise<number[]> {
  const files = await listFiles()
  return files.filter((file) => file.run === run && file.complete).map(({ step }) => step)
}

async function putFile(file: StoredFile): Promise<void> {
  const transaction = (await getDatabase()).transaction('files', 'readwrite')
  await awaitTransaction(transaction, [transaction.store.put(file)])
}

/**
 * Deletes the files and pieces whose key has this prefix. In IndexedDB, an array sorts after all
 * numbers, so it serves as the upper bound.
 */
async function deleteByKeyPrefix(...prefix: [run: string, step?: number]): Promise<void> {
  const range = IDBKeyRange.bound(prefix, [...prefix, []])
  const transaction = (await getDatabase()).transaction(['files', 'pieces'], 'readwrite')
  await awaitTransaction(transaction, [
    transaction.objectStore('files').delete(range),
    transaction.objectStore('pieces').delete(range),
  ])
}

async function* mergeSmallPieces(
  pieces: AsyncIterable<Uint8Array<ArrayBuffer>>,
): AsyncGenerator<Uint8Array<ArrayBuffer>> {
  let pendingPieces: Uint8Array<ArrayBuffer>[] = []
  let pendingBytes = 0
  const concatenatePending = async () => new Uint8Array(await new Blob(pendingPieces).arrayBuffer())
  for await (const piece of pieces) {
    pendingPieces.push(piece)
    pendingBytes += piece.length
    if (pendingBytes < PIECE_BYTES) continue
    yield await concatenatePending()
    pendingPieces = []
    pendingBytes = 0
  }
  yield await concatenatePending()
}
