import type { WorkerState } from '../../engine/index.ts'
import { logIgnored, sum } from '../../engine/index.ts'

/** Largest part of the training time that may be spent on saving. */
const MAX_SHARE_OF_TIME = 0.01
const MIN_PAUSE_MS = 5_000
/** The browser also takes time to write a state. So a large one is stored only twice a minute. */
const LARGE_STATE = { bytes: 2 ** 22, pauseMs: 30_000 }
/** States are deleted after this time if nobody continues their run. */
const RETENTION_MS = 3 * 24 * 3_600_000

export interface StoredState {
  savedAt: number
  state: WorkerState
}

/** Stores the last states of a computer's workers by run and number. */
export interface StateStore {
  get(key: string): Promise<StoredState | undefined>
  put(key: string, stored: StoredState): Promise<unknown>
  delete(key: string): Promise<void>
  forgetBefore(time: number): Promise<unknown>
}

/** The memory of a state's vectors, which can move to another thread without a copy. */
export const listTransferables = ({ algorithm }: WorkerState): ArrayBuffer[] => [
  ...new Set(Object.values(algorithm.vectors).map(({ buffer }) => buffer as ArrayBuffer)),
]

/** Used where nothing survives a crash. It is enough for a tab that slept. */
function createMemoryStore(): StateStore {
  const states = new Map<string, StoredState>()
  return {
    get: async (key) => states.get(key),
    put: async (key, stored) => states.set(key, stored),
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

  constructor(open: () => Promise<StateStore>) {
    this.store = open().catch(createMemoryStore)
  }

  /** Returns the stored state of this worker; null if there is none. */
  async find(run: string, worker: number): Promise<WorkerState | null> {
    const store = await this.store
    return (
      (await store.get(`${run}/${worker}`).catch(logIgnored('storage', 'reading a worker’s state')))
        ?.state ?? null
    )
  }

  /** Called between two rounds. Saves the state if enough time has passed since the last time. */
  async saveIfDue(run: string, worker: number, save: () => Promise<WorkerState>): Promise<void> {
    const start = performance.now()
    if (start < this.dueAtMs) return
    const store = await this.store
    const stored = { savedAt: Date.now(), state: await save() }
    // The state has been copied, so training need not wait for the disk.
    store.put(`${run}/${worker}`, stored).catch(logIgnored('storage', 'storing a worker’s state'))
    const end = performance.now()
    const bytes = sum(listTransferables(stored.state).map(({ byteLength }) => byteLength))
    const minPauseMs = bytes < LARGE_STATE.bytes ? MIN_PAUSE_MS : LARGE_STATE.pauseMs
    this.dueAtMs = end + Math.max(minPauseMs, (end - start) / MAX_SHARE_OF_TIME)
  }

  /** Called when the run is over. Deletes its state, and old ones to which nobody came back. */
  async forget(run: string, worker: number): Promise<void> {
    const store = await this.store
    await Promise.all([
      store.delete(`${run}/${worker}`),
      store.forgetBefore(Date.now() - RETENTION_MS),
    ]).catch(logIgnored('storage', 'deleting workers’ states'))
  }
}
