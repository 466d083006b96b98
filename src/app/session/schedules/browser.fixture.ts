/*
 * A browser profile in memory. Its pages run the lab's own storage code, each with its own modules,
 * and share IndexedDB, `localStorage`, Web Locks and broadcast channels. All of these follow the
 * virtual clock, and a page that is closed loses them in the middle of whatever it was doing.
 */

import { fileURLToPath } from 'node:url'
import { compileFunction } from 'node:vm'
import { gunzipSync, gzipSync } from 'node:zlib'
import { Dexie } from 'dexie'
import * as fakeIndexedDb from 'fake-indexeddb'
import { build, type Rolldown } from 'vite'
import type { Tab } from '../../../cluster/index.ts'
import { MemoryLocks } from './locks.fixture.ts'
import type { startPage } from './page.fixture.ts'

const idbClasses = Object.fromEntries(
  Object.entries(fakeIndexedDb).filter(([name]) => name.startsWith('IDB')),
)
const FLOORS = /src\/(engine|p2p|cluster|library)\//

/** Returns a function that runs page.fixture.ts with these global variables. */
async function compilePage() {
  const entry = fileURLToPath(new URL('page.fixture.ts', import.meta.url))
  // `idb` uses the page's globals. The other packages, and the floors below `app`, are shared.
  const isShared = (id: string, _importer: unknown, isResolved: boolean) =>
    isResolved ? FLOORS.test(id.replaceAll('\\', '/')) : /^[@a-z][^:]/.test(id) && id !== 'idb'
  const [{ output }] = (await build({
    configFile: false,
    publicDir: false,
    logLevel: 'error',
    build: {
      write: false,
      minify: false,
      lib: { entry, formats: ['cjs'] },
      rolldownOptions: {
        external: isShared,
        makeAbsoluteExternalsRelative: false,
        output: { codeSplitting: false },
      },
    },
  })) as Rolldown.RolldownOutput[]
  const [{ code, imports }] = output
  const modules = new Map<string, unknown>()
  for (const id of imports) modules.set(id, await import(/* @vite-ignore */ id))
  let run: ReturnType<typeof compileFunction> | undefined
  return (globals: object) => {
    const exports = {} as { startPage: typeof startPage }
    const variables = { ...globals, exports, require: (id: string) => modules.get(id) }
    run ??= compileFunction(code, Object.keys(variables), { filename: 'page-bundle.js' })
    run(...Object.values(variables))
    return exports
  }
}

const runPage = await compilePage()

/** Node's own streams would use its thread pool, which ignores the virtual clock. */
function createZlibStream(transform: (bytes: Buffer) => Buffer) {
  return class extends TransformStream<Uint8Array, Uint8Array> {
    constructor() {
      const pieces: Uint8Array[] = []
      super({
        transform: (piece) => void pieces.push(piece),
        flush: (output) => output.enqueue(new Uint8Array(transform(Buffer.concat(pieces)))),
      })
    }
  }
}

interface Channel {
  name: string
  onmessage?(event: { data: unknown }): void
}

export class Browser {
  private readonly databases = new fakeIndexedDb.IDBFactory()
  private readonly localValues = new Map<string, string>()
  private readonly locks = new MemoryLocks()
  private readonly channels = new Set<Channel>()

  openPage(tab: Pick<Tab, 'room' | 'coordinator'>) {
    const { databases, localValues, locks, channels } = this
    const window = new EventTarget()
    const document = Object.assign(new EventTarget(), { hidden: false })
    const cleanups = [() => locks.releaseAll(window)]
    let isOpen = true
    const indexedDB = {
      databases: () => databases.databases(),
      open(name: string, version: number) {
        if (!isOpen) return new fakeIndexedDb.IDBOpenDBRequest()
        const request = databases.open(name, version)
        request.addEventListener('success', () => {
          if (isOpen) cleanups.push(() => request.result.close())
          else request.result.close()
        })
        return request
      },
    }
    class BroadcastChannel implements Channel {
      constructor(readonly name: string) {
        channels.add(this)
        cleanups.push(() => this.close())
      }
      postMessage(data: unknown): void {
        for (const other of isOpen ? channels : [])
          if (other !== this && other.name === this.name)
            setTimeout(() => other.onmessage?.({ data: structuredClone(data) }))
      }
      close = () => void channels.delete(this)
    }
    // Dexie is shared, and gives these to the database that the page is about to create.
    const { dependencies } = Dexie
    const usualDependencies = { ...dependencies }
    Object.assign(dependencies, { indexedDB, IDBKeyRange: fakeIndexedDb.IDBKeyRange })
    const script = runPage({
      ...idbClasses,
      indexedDB,
      BroadcastChannel,
      window,
      document,
      navigator: { locks: locks.open(window) },
      localStorage: {
        getItem: (key: string) => localValues.get(key) ?? null,
        setItem: (key: string, value: string) => isOpen && localValues.set(key, value),
        removeItem: (key: string) => isOpen && localValues.delete(key),
      },
      CompressionStream: createZlibStream(gzipSync),
      DecompressionStream: createZlibStream(gunzipSync),
      requestAnimationFrame() {},
    }).startPage(tab)
    Object.assign(dependencies, usualDependencies)
    return {
      ...script,
      /** A page that crashes gets no such event. */
      sayGoodbye: () => window.dispatchEvent(new Event('pagehide')),
      close() {
        isOpen = false
        for (const cleanup of cleanups) cleanup()
      },
    }
  }

  /** Reads a table past the lab's code. It is empty until a page has created its database. */
  async readTable<Key, Value>(name: string, table: string): Promise<[Key, Value][]> {
    if (!(await this.databases.databases()).some((database) => database.name === name)) return []
    const database = await waitForResult(this.databases.open(name))
    const store = database.transaction(table).objectStore(table)
    const [keys, values] = await Promise.all([
      waitForResult(store.getAllKeys()),
      waitForResult(store.getAll()),
    ])
    database.close()
    return keys.map((key, index) => [key as Key, values[index]])
  }
}

const waitForResult = <Result>(request: IDBRequest<Result>) =>
  new Promise<Result>((resolve, reject) => {
    request.onsuccess = () => resolve(request.result)
    request.onerror = () => reject(request.error)
  })
