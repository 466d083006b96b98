/* The checkpoints of simulated runs, in IndexedDB. */

import { type DBSchema, openDB } from 'idb'
import {
  type CheckpointFileStore,
  isCheckpointSuperseded,
  openCheckpoint,
} from '../../../cluster/index.ts'
import { logIgnored } from '../../../engine/index.ts'
import { answered, completed, reopened } from '../../base/database.ts'
import { storageProblem } from '../../base/storage.ts'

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

/** Training waits while its workers are stored. A piece may take seconds on a slow disk. */
const STORED_MS = 10_000
const stored = <T>(writing: Promise<T>) => answered(writing, STORED_MS)

const database = reopened((terminated) =>
  openDB<Tables>('tabswarm-simulated', 1, {
    upgrade(fresh) {
      fresh.createObjectStore('files', { keyPath: ['run', 'step'] })
      fresh.createObjectStore('pieces')
    },
    terminated,
  }),
)

export const simulationCheckpoints: CheckpointFileStore = {
  listRuns: async () => [...new Set((await listFiles()).map(({ run }) => run))],
  listWholeSteps,
  async write({ run, step, bytes }, pieces) {
    const wholeSteps = await listWholeSteps(run)
    if (wholeSteps.includes(step)) return
    const ownFiles = (await listFiles()).filter((file) => file.run === run)
    for (const file of ownFiles)
      if (!file.complete || isCheckpointSuperseded(file.step, wholeSteps, step))
        await stored(remove(run, file.step))
    try {
      const file = { run, step, storedAtMs: Date.now(), complete: false }
      await stored(putFile(file))
      let index = 0
      for await (const piece of joined(pieces)) {
        const transaction = (await database()).transaction('pieces', 'readwrite')
        await stored(completed(transaction, [transaction.store.put(piece, [run, step, index++])]))
      }
      await stored(putFile({ ...file, complete: true }))
    } catch (error) {
      await answered(remove(run, step)).catch(
        logIgnored('storage', 'deleting an incomplete checkpoint'),
      )
      throw new Error(await storageProblem(error, bytes), { cause: error })
    }
  },
  async load(run, step) {
    if (!(await listWholeSteps(run)).includes(step)) return null
    let file = new Blob()
    for (let index = 0; ; index++) {
      const piece = await (await database()).get('pieces', [run, step, index])
      if (!piece) return (await openCheckpoint(file)).readWorker
      // The browser can keep a Blob outside of the memory.
      file = new Blob([file, piece])
    }
  },
  delete: (run) => answered(remove(run)),
}

/** Rejects if the browser stores nothing. */
export async function openCheckpointStore(): Promise<CheckpointFileStore> {
  await answered(database())
  return simulationCheckpoints
}

const listFiles = () => answered(database().then((opened) => opened.getAll('files')))

async function listWholeSteps(run: string): Promise<number[]> {
  const files = await listFiles()
  return files.filter((file) => file.run === run && file.complete).map(({ step }) => step)
}

async function putFile(file: StoredFile): Promise<void> {
  const transaction = (await database()).transaction('files', 'readwrite')
  await completed(transaction, [transaction.store.put(file)])
}

/** Deletes everything whose key begins like this: an array sorts after all numbers. */
async function remove(...prefix: [run: string, step?: number]): Promise<void> {
  const range = IDBKeyRange.bound(prefix, [...prefix, []])
  const transaction = (await database()).transaction(['files', 'pieces'], 'readwrite')
  await completed(transaction, [
    transaction.objectStore('files').delete(range),
    transaction.objectStore('pieces').delete(range),
  ])
}

async function* joined(
  pieces: AsyncIterable<Uint8Array<ArrayBuffer>>,
): AsyncGenerator<Uint8Array<ArrayBuffer>> {
  let waiting: Uint8Array<ArrayBuffer>[] = []
  let bytes = 0
  const join = async () => new Uint8Array(await new Blob(waiting).arrayBuffer())
  for await (const piece of pieces) {
    waiting.push(piece)
    bytes += piece.length
    if (bytes < PIECE_BYTES) continue
    yield await join()
    waiting = []
    bytes = 0
  }
  yield await join()
}
