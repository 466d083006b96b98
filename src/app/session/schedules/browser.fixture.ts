/*
 * A browser profile in memory. Its pages run the lab's own storage code, each with its own modules,
 * and share IndexedDB, `localStorage`, Web Locks and broadcast channels. All of these follow the
 * virtual clock, and a page that is closed loses them in the middle of whatever it was doing.
 */

import { fileURLToPath } from 'node:url'
import { compileFunction } from 'node:vm'
import { gunzipSync, gzipSync } from 'node:zlib'
import { Dexie, liveQuery } from 'dexie'
import * as fakeIndexedDb from 'fake-indexeddb'
import { build, type Rolldown } from 'vite'
import { onTestFinished } from 'vitest'
import type { Tab } from '../../../cluster/index.ts'
import { MemoryLocks } from './locks.fixture.ts'
import type { startPage } from './page.fixture.ts'

const idbClasses = Object.fromEntries(
  Object.entries(fakeIndexedDb).filter(([name]) => name.startsWith('IDB')),
)
const DATABASE_NAME = 'tabswarm'
const FLOORS = /src\/(engine|p2p|cluster|library)\//

/** Returns a function that runs page.fixture.ts with these global variables and own modules. */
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
  return (globals: object, ownModules: Record<string, object>) => {
    const exports = {} as { startPage: typeof startPage }
    const require = (id: string) => ownModules[id] ?? modules.get(id)
    const variables = { ...globals, exports, require }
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

function enforceQuota(database: IDBDatabase, isFull: () => boolean): void {
  const beginTransaction = database.transaction.bind(database)
  database.transaction = (...options: Parameters<typeof beginTransaction>) => {
    const transaction = beginTransaction(...options)
    for (const name of transaction.objectStoreNames) {
      const store = transaction.objectStore(name)
      const put = store.put.bind(store)
      store.put = (...row) => {
        if (isFull()) throw new DOMException('', 'QuotaExceededError')
        return put(...row)
      }
    }
    return transaction
  }
}

interface Channel {
  name: string
  onmessage?(event: { data: unknown }): void
}

export class Browser {
  /** While it is set, IndexedDB refuses every write, but still deletes. */
  isQuotaFull = false
  private readonly databases = new fakeIndexedDb.IDBFactory()
  private readonly localValues = new Map<string, string>()
  private readonly locks = new MemoryLocks()
  private readonly channels = new Set<Channel>()

  constructor() {
    // Dexie's live queries do nothing without an IndexedDB, so one stays until the test has ended.
    const usualDependencies = { ...Dexie.dependencies }
    onTestFinished(() => void Object.assign(Dexie.dependencies, usualDependencies))
  }

  /** @param tab null for a page that is in no room */
  openPage(tab: Pick<Tab, 'room' | 'coordinator'> | null) {
    const { databases, localValues, locks, channels } = this
    const window = new EventTarget()
    const document = Object.assign(new EventTarget(), { hidden: false })
    const cleanups = [() => locks.releaseAll(window)]
    let isOpen = true
    const isQuotaFull = () => this.isQuotaFull
    const indexedDB = {
      databases: () => databases.databases(),
      open(name: string, version: number) {
        if (!isOpen) return new fakeIndexedDb.IDBOpenDBRequest()
        const request = databases.open(name, version)
        request.addEventListener('success', () => {
          enforceQuota(request.result, isQuotaFull)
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
    Object.assign(Dexie.dependencies, { indexedDB, IDBKeyRange: fakeIndexedDb.IDBKeyRange })
    const dexie = {
      Dexie,
      liveQuery: (query: () => unknown) => ({
        subscribe(observer: object) {
          const subscription = liveQuery(query).subscribe(observer)
          cleanups.push(() => subscription.unsubscribe())
        },
      }),
    }
    const globals = {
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
    }
    const script = runPage(globals, { dexie }).startPage(tab)
    return {
      ...script,
      /** A page that crashes gets no such event. */
      sayGoodbye: () => window.dispatchEvent(new Event('pagehide')),
      becomeVisible: () => document.dispatchEvent(new Event('visibilitychange')),
      close() {
        isOpen = false
        for (const cleanup of cleanups) cleanup()
      },
    }
  }

  /**
   * Reads tables in one transaction, past the lab's code. They are empty until a page has created
   * the database.
   */
  async readTables(names: string[]): Promise<Map<unknown, unknown>[]> {
    const exists = (await this.databases.databases()).some(({ name }) => name === DATABASE_NAME)
    if (!exists) return names.map(() => new Map())
    const database = await waitForResult(this.databases.open(DATABASE_NAME))
    const transaction = database.transaction(names)
    const tables = await Promise.all(names.map((name) => readRows(transaction.objectStore(name))))
    database.close()
    return tables
  }
}

async function readRows(store: IDBObjectStore): Promise<Map<unknown, unknown>> {
  const [keys, values] = await Promise.all([
    waitForResult(store.getAllKeys()),
    waitForResult(store.getAll()),
  ])
  return new Map(keys.map((key, index) => [key, values[index]]))
}

const waitForResult = <Result>(request: IDBRequest<Result>) =>
  new Promise<Result>((resolve, reject) => {
    request.onsuccess = () => resolve(request.result)
    request.onerror = () => reject(request.error)
  })
