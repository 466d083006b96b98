/*
 * A simulated run in a page ends with the page, so it is stored now and then while it trains, as `lab simulate` does. The format is that of a checkpoint,
 * without metrics: the page keeps those itself.
 */

import type { PieceReader, RunConfig } from '../../engine/index.ts'
import { checkpointPieces, openCheckpoint } from '../checkpoint/index.ts'
import { RegularSaves } from '../regular-saves.ts'
import type { SavedWorkers, SimulatedWorkerState, Simulation } from '../simulation.ts'

/** Most bytes that are stored of one run. While it is written, the save before is there as well. */
const MAX_BYTES = 600_000_000

/** Stores checkpoints of simulated workers, by run and step. */
export interface CheckpointStore {
  /**
   * Stores a file, unless it is there already. The newest of the earlier files of this run stays, and older ones are deleted. Rejects with a clause
   * that says why it cannot be stored.
   * @param file `bytes` is its approximate size
   */
  write(file: { run: string; step: number; bytes: number }, pieces: AsyncIterable<Uint8Array<ArrayBuffer>>): Promise<void>
  /** Returns null if there is no such file. */
  read(run: string, step: number): Promise<PieceReader | null>
  /** Deletes all files of a run. */
  forget(run: string): Promise<void>
}

interface Listener {
  onStored(step: number): void
  /** The run cannot be stored. The message is a clause that says why. */
  onRefused(message: string): void
}

/** Returns the workers of a stored run, which are read one by one. @throws CheckpointError */
export async function storedWorkers(store: CheckpointStore | null, run: string, step: number): Promise<SavedWorkers> {
  const file = await store?.read(run, step)
  if (!file) throw new Error('What was stored of this run is gone, so it cannot continue.')
  return (await openCheckpoint(file)).worker
}

/** Passes on orders to a simulation, and stores it at intervals and at each pause. */
export class StoredSimulation implements Pick<Simulation, 'run' | 'runUntil' | 'save' | 'stop'> {
  /** True from when the user's order to pause is carried out. Otherwise, workers only stop to be saved. */
  isPausedByUser = false
  private saves: RegularSaves | null = null
  /** Settles when all orders are carried out. They wait for each other. */
  private orders: Promise<unknown> = Promise.resolve()
  /** Settles when no save reads the workers any more. Orders wait for that, but not for the disk. */
  private read: Promise<unknown> = Promise.resolve()
  /** Settles when the last save is on the disk. */
  private written: Promise<unknown> = Promise.resolve()
  private over = false
  private isTooLarge = false
  private hasRefused = false

  constructor(
    private readonly simulation: Simulation,
    private readonly about: { run: string; config: RunConfig },
    private readonly checkpoints: CheckpointStore,
    private readonly listener: Listener,
  ) {}

  /** As in Simulation. What was stored is deleted when the run is over. */
  async run(): Promise<boolean> {
    this.saveRegularly()
    try {
      const finished = await this.simulation.run()
      this.over = true
      await this.orders
      await this.saves?.end()
      await this.written
      return finished
    } finally {
      // After a failure, a save may wait for a thread that is gone, so nothing waits for that save.
      this.over = true
      void this.saves?.end()
      await this.checkpoints.forget(this.about.run).catch(() => {})
    }
  }

  runUntil(step: number | null): void {
    this.orders = this.orders.then(async () => {
      void this.saves?.end()
      await this.read
      this.isPausedByUser = step !== null
      this.simulation.runUntil(step)
      if (step === null) return this.saveRegularly()
      this.read = new Promise<void>((resolve) => {
        // If the run is over before all workers have paused, there is nothing to store.
        this.store(this.simulation.save(), resolve).catch(() => {})
      })
    })
  }

  async *save(): AsyncGenerator<SimulatedWorkerState, void> {
    await this.orders
    await this.read
    yield* this.simulation.save()
  }

  stop(): void {
    this.over = true
    this.simulation.stop()
  }

  private saveRegularly(): void {
    if (this.over || this.isTooLarge) return
    let goOn = () => {}
    const simulation: Pick<Simulation, 'runUntil' | 'save'> = {
      runUntil: (step) => {
        this.simulation.runUntil(step)
        if (step === null) goOn()
        else
          this.read = new Promise<void>((resolve) => {
            goOn = resolve
          })
      },
      save: () => this.simulation.save(),
    }
    this.saves = new RegularSaves(simulation, (workers) => this.store(workers))
  }

  /** @param onRead is called once all workers are copied, or none will be */
  private async store(workers: AsyncIterable<SimulatedWorkerState>, onRead = () => {}): Promise<void> {
    try {
      const all = workers[Symbol.asyncIterator]()
      const first = await all.next()
      if (first.done || this.isTooLarge) return
      const others = () =>
        all.next().catch((error) => {
          // Workers can be read to their end until the run is over. That is no problem of the storage.
          this.over = true
          throw error
        })
      const whole = async function* () {
        for (let worker: IteratorResult<SimulatedWorkerState> = first; !worker.done; ) {
          const next = await others()
          if (next.done) onRead()
          yield worker.value
          worker = next
        }
      }
      const writing = this.written.then(() => this.write(first.value, whole()))
      this.written = writing
      await writing
    } finally {
      onRead()
    }
  }

  /** Never rejects: a run that cannot be stored trains on. */
  private async write(first: SimulatedWorkerState, workers: AsyncIterable<SimulatedWorkerState>): Promise<void> {
    const { run, config } = this.about
    const { steps: step } = first
    const bytes = config.workers * bytesIn(first)
    try {
      if (bytes > MAX_BYTES) {
        this.isTooLarge = true
        void this.saves?.end()
        throw new Error(
          `its ${config.workers} workers take ${megabytes(bytes)}, and the page stores at most ${megabytes(MAX_BYTES)} of a run`,
        )
      }
      await this.checkpoints.write(
        { run, step, bytes },
        checkpointPieces({ run, simulated: true, config, workers, events: [], metrics: 0 }),
      )
      if (!this.over) this.listener.onStored(step)
    } catch (error) {
      if (!this.over && !this.hasRefused) this.listener.onRefused(error instanceof Error ? error.message : String(error))
      this.hasRefused = true
    }
  }
}

const megabytes = (bytes: number) => `${Math.round(bytes / 1e6)} MB`

/** Approximate size of a value, counting its typed arrays and texts. */
export function bytesIn(value: unknown): number {
  if (ArrayBuffer.isView(value)) return value.byteLength
  if (typeof value === 'string') return value.length
  if (typeof value !== 'object' || value === null) return 0
  return Object.values(value).reduce<number>((sum, item) => sum + bytesIn(item), 0)
}
