import type { WorkerState } from '../../engine/index.ts'
import { logIgnored, sum } from '../../engine/index.ts'

/** Largest part of the training time that may be spent on saving. */
const MAX_SHARE_OF_TIME = 0.01
const MIN_SAVE_INTERVAL_MS = 5_000
/** The browser also takes time to write a state. So a large one is stored only twice a minute. */
const LARGE_STATE = { bytes: 4 * 2 ** 20, intervalMs: 30_000 }
/** States are deleted after this time if nobody continues their run. */
const RETENTION_MS = 3 * 24 * 3_600_000

export interface StoredState {
  savedAt: number
  state: WorkerState
}

/**
 * Stores the last states of a computer's workers. A key is the run's id and the worker's number.
 */
export interface StateStore {
  get(key: string): Promise<StoredState | undefined>
  put(key: string, entry: StoredState): Promise<unknown>
  delete(key: string): Promise<void>
  forgetBefore(time: number): Promise<unknown>
}

/** Returns the buffers of a state's vectors, which can move to another thread without a copy. */
export const listTransferables = ({ algorithm }: WorkerState): ArrayBuffer[] => [
  ...new Set(Object.values(algorithm.vectors).map(({ buffer }) => buffer as ArrayBuffer)),
]

/**
 * The fallback where nothing can be stored on disk. It does not survive a crash, but serves a tab
 * that was only asleep.
 */
function createMemoryStore(): StateStore {
  const states = new Map<string, StoredState>()
  return {
    get: async (key) => states.get(key),
    put: async (key, entry) => states.set(key, entry),
    delete: async (key) => void states.delete(key),
    forgetBefore: async () => {},
  }
}

/**
 * Stores the state of a worker while it trains, so that a tab can continue after a reload, a crash
 * or sleep.
 */
export class WorkerStates {
  private readonly store: Promise<StateStore>
  private dueAtMs = Number.NEGATIVE_INFINITY

  constructor(openStore: () => Promise<StateStore>) {
    this.store = openStore().catch(createMemoryStore)
  }

  /** Returns the stored state of this worker; null if there is none. */
  async find(runId: string, worker: number): Promise<WorkerState | null> {
    const store = await this.store
    const entry = await store
      .get(`${runId}/${worker}`)
      .catch(logIgnored('storage', 'reading a worker’s state'))
    return entry?.state ?? null
  }

  /** Called between two rounds. Saves the state if enough time has passed since the last time. */
  async saveIfDue(runId: string, worker: number, save: () => Promise<WorkerState>): Promise<void> {
    const startMs = performance.now()
    if (startMs < this.dueAtMs) return
    const store = await this.store
    const entry = { savedAt: Date.now(), state: await save() }
    // The state has been copied, so training need not wait for the disk.
    store.put(`${runId}/${worker}`, entry).catch(logIgnored('storage', 'storing a worker’s state'))
    const endMs = performance.now()
    const bytes = sum(listTransferables(entry.state).map(({ byteLength }) => byteLength))
    const minIntervalMs = bytes < LARGE_STATE.bytes ? MIN_SAVE_INTERVAL_MS : LARGE_STATE.intervalMs
    this.dueAtMs = endMs + Math.max(minIntervalMs, (endMs - startMs) / MAX_SHARE_OF_TIME)
  }

  /** Called when the run is over. Deletes its state, and old ones to which nobody came back. */
  async forget(runId: string, worker: number): Promise<void> {
    const store = await this.store
    await Promise.all([
      store.delete(`${runId}/${worker}`),
      store.forgetBefore(Date.now() - RETENTION_MS),
    ]).catch(logIgnored('storage', 'deleting workers’ states'))
  }
}
