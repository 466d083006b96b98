/*
 * Stores the checkpoints of simulated runs in the database. A checkpoint is a file that is written
 * in pieces, and marked as complete at the end.
 */

import {
  type CheckpointFileStore,
  isStepSuperseded,
  openCheckpoint,
} from '../../../cluster/index.ts'
import { logIgnored } from '../../../engine/index.ts'
import { withStorageTimeout } from '../../base/database.ts'
import { describeStorageError } from '../../base/storage.ts'
import { selectByPrefix } from '../../record/database/checkpoints.ts'
import { database } from '../../record/database/schema.ts'

/** Pieces are joined up to this size, because storing many small ones takes long. */
const PIECE_BYTES = 4_000_000

/**
 * The limit for each write. Training waits while a checkpoint is written, but a piece may take
 * seconds on a slow disk.
 */
const WRITE_TIMEOUT_MS = 10_000
const withWriteTimeout = <T>(writing: Promise<T>) => withStorageTimeout(writing, WRITE_TIMEOUT_MS)

const { checkpointFiles, checkpointPieces } = database

export const simulationCheckpoints: CheckpointFileStore = {
  async write({ run, step, bytes }, pieces) {
    const completeSteps = await listCompleteSteps(run)
    if (completeSteps.includes(step)) return
    const runFiles = (await listFiles()).filter((file) => file.run === run)
    // A file has the states of all workers, so it counts as the only part of its step.
    const parts = completeSteps.map((step) => ({ step, worker: 0 }))
    for (const file of runFiles)
      if (!file.complete || isStepSuperseded(parts, file.step, step))
        await withWriteTimeout(deleteByKeyPrefix(run, file.step))
    try {
      const file = { run, step, complete: false }
      await withWriteTimeout(checkpointFiles.put(file))
      let index = 0
      for await (const piece of mergeSmallPieces(pieces))
        await withWriteTimeout(checkpointPieces.put(piece, [run, step, index++]))
      await withWriteTimeout(checkpointFiles.put({ ...file, complete: true }))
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
      const piece = await checkpointPieces.get([run, step, index])
      if (!piece) break
      // The pieces are collected in a Blob, which the browser can keep on disk instead of in
      // memory.
      file = new Blob([file, piece])
    }
    // The caller gets a function that reads the state of one worker at a time.
    const { readWorker } = await openCheckpoint(file)
    return readWorker
  },
}

/** Rejects if the browser blocks storage. */
export async function openCheckpointStore(): Promise<CheckpointFileStore> {
  await withStorageTimeout(database.open())
  return simulationCheckpoints
}

/** Reading waits while a finished run is written, so it gets as much time. */
const listFiles = () => withWriteTimeout(checkpointFiles.toArray())

export async function listCompleteSteps(run: string): Promise<number[]> {
  const files = await listFiles()
  return files.filter((file) => file.run === run && file.complete).map(({ step }) => step)
}

function deleteByKeyPrefix(...prefix: [run: string, step: number]): Promise<void> {
  return database.transaction('rw', checkpointFiles, checkpointPieces, async () => {
    await selectByPrefix(checkpointFiles, ...prefix).delete()
    await selectByPrefix(checkpointPieces, ...prefix).delete()
  })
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
