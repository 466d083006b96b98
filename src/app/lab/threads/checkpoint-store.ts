import { type DBSchema, openDB } from 'idb'
import type { CheckpointStore } from '../../../cluster/index.ts'
import { answered, completed, reopened } from '../../base/database.ts'
import { storageProblem } from '../../base/storage.ts'

/** A stored file: the state of a simulated run after a step. */
export interface StoredFile {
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

/** The same store for the page, which offers to continue what is in it. */
export interface BrowserCheckpointStore extends CheckpointStore {
  /** newest first */
  list(): Promise<StoredFile[]>
}

const database = reopened((terminated) =>
  openDB<Tables>('tabswarm-simulated', 1, {
    upgrade(fresh) {
      fresh.createObjectStore('files', { keyPath: ['run', 'step'] })
      fresh.createObjectStore('pieces')
    },
    terminated,
  }),
)

/**
 * Opens the place in IndexedDB where simulated runs survive their page. Rejects if the browser
 * stores nothing.
 */
export async function openCheckpointStore(): Promise<BrowserCheckpointStore> {
  await answered(database())
  const list = async () =>
    (await answered((await database()).getAll('files'))).sort((a, b) => b.storedAtMs - a.storedAtMs)
  const put = async (file: StoredFile) => {
    const transaction = (await database()).transaction('files', 'readwrite')
    await completed(transaction, [transaction.store.put(file)])
  }
  /** Deletes everything whose key begins like this: an array sorts after all numbers. */
  const remove = async (...begin: [run: string, step?: number]) => {
    const range = IDBKeyRange.bound(begin, [...begin, []])
    const transaction = (await database()).transaction(['files', 'pieces'], 'readwrite')
    await Promise.all([
      transaction.objectStore('files').delete(range),
      transaction.objectStore('pieces').delete(range),
      transaction.done,
    ])
  }
  return {
    list,
    async write({ run, step, bytes }, pieces) {
      const own = (await list()).filter((file) => file.run === run)
      const newest = own.find(({ complete }) => complete)
      if (newest?.step === step) return
      for (const file of own) if (file !== newest) await stored(remove(run, file.step))
      try {
        const file = { run, step, storedAtMs: Date.now(), complete: false }
        await stored(put(file))
        let index = 0
        for await (const piece of joined(pieces)) {
          const transaction = (await database()).transaction('pieces', 'readwrite')
          await stored(completed(transaction, [transaction.store.put(piece, [run, step, index++])]))
        }
        await stored(put({ ...file, complete: true }))
      } catch (error) {
        await answered(remove(run, step)).catch(() => {})
        throw new Error(await storageProblem(error, bytes), { cause: error })
      }
    },
    async read(run, step) {
      if (!(await answered((await database()).get('files', [run, step])))?.complete) return null
      let file = new Blob()
      for (let index = 0; ; index++) {
        const piece = await (await database()).get('pieces', [run, step, index])
        if (!piece) return file
        // The browser can keep a Blob outside of the memory.
        file = new Blob([file, piece])
      }
    },
    forget: (run) => answered(remove(run)),
  }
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
