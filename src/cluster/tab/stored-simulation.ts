/*
 * A simulated run in a page ends with the page, so it is stored now and then while it trains, as
 * `lab simulate` does. The format is that of a checkpoint, without metrics: the page keeps those
 * itself.
 */

import { getErrorMessage, logIgnored, type RunConfig } from '../../engine/index.ts'
import { streamCheckpoint } from '../checkpoint/checkpoint.ts'
import type { CheckpointStore } from '../checkpoint/checkpoint-store.ts'
import { Checkpointing } from '../checkpoint/checkpointing.ts'
import type { SavedWorkers, SimulatedWorkerState, Simulation } from '../simulation/types.ts'

/** Most bytes that are stored of one run. While it is written, the save before is there as well. */
const MAX_BYTES = 600_000_000

/** A simulation writes each checkpoint as one file. */
export interface CheckpointFileStore extends CheckpointStore {
  /**
   * Stores a file, unless it is there already, and deletes those that it replaces. Rejects with a
   * clause that says why it cannot be stored.
   * @param file `bytes` is its approximate size
   */
  write(
    file: { run: string; step: number; bytes: number },
    pieces: AsyncIterable<Uint8Array<ArrayBuffer>>,
  ): Promise<void>
}

interface Listener {
  onStored(step: number): void
  /** The run cannot be stored. The message is a clause that says why. */
  onRefused(message: string): void
}

/** Returns the workers of a stored run, which are read one by one. @throws CheckpointError */
export async function readStoredWorkers(
  store: CheckpointStore | null,
  run: string,
  step: number,
): Promise<SavedWorkers> {
  const workers = await store?.load(run, step)
  if (!workers) throw new Error('What was stored of this run is gone, so it cannot continue.')
  return workers
}

/** A simulation whose checkpoints go to a page's store. */
export class StoredSimulation extends Checkpointing {
  private hasEnded = false
  private hasRefused = false

  constructor(
    simulation: Simulation,
    private readonly about: { run: string; config: RunConfig },
    private readonly checkpoints: CheckpointFileStore,
    private readonly listener: Listener,
  ) {
    super(simulation, (workers) => this.store(workers[Symbol.asyncIterator]()))
  }

  /**
   * Stopping gives the run up. After a failure, its checkpoints stay. After its end, they stay
   * until the page has stored the results.
   */
  override async run(): Promise<boolean> {
    const hasFinished = await super.run()
    if (!hasFinished)
      await this.checkpoints
        .delete(this.about.run)
        .catch(logIgnored('storage', 'deleting checkpoints'))
    return hasFinished
  }

  override disableSaving(): void {
    this.hasEnded = true
    super.disableSaving()
  }

  private async store(all: AsyncIterator<SimulatedWorkerState>): Promise<void> {
    const first = await all.next()
    if (first.done) return
    const { run, config } = this.about
    const { steps: step } = first.value
    const bytes = config.workers * estimateBytes(first.value)
    if (bytes > MAX_BYTES) {
      this.refuse(
        `its ${config.workers} workers take ${formatMegabytes(bytes)}, and the page stores at most ${formatMegabytes(MAX_BYTES)} of a run`,
      )
      return this.disableSaving()
    }
    const next = () =>
      all.next().catch((error) => {
        // Workers can be read to their end until the run is over. That is no problem of the
        // storage.
        this.disableSaving()
        throw error
      })
    // Reading one worker ahead lets training go on while the last one is written.
    const workers = (async function* () {
      for (let worker: IteratorResult<SimulatedWorkerState> = first; !worker.done; ) {
        const following = await next()
        yield worker.value
        worker = following
      }
    })()
    try {
      await this.checkpoints.write(
        { run, step, bytes },
        streamCheckpoint({ run, simulated: true, config, workers, events: [], metrics: 0 }),
      )
      if (!this.hasEnded) this.listener.onStored(step)
    } catch (error) {
      this.refuse(getErrorMessage(error))
    }
  }

  private refuse(why: string): void {
    if (!this.hasEnded && !this.hasRefused) this.listener.onRefused(why)
    this.hasRefused = true
  }
}

const formatMegabytes = (bytes: number) => `${Math.round(bytes / 1e6)} MB`

/** Approximate size of a value, counting its typed arrays and texts. */
export function estimateBytes(value: unknown): number {
  if (ArrayBuffer.isView(value)) return value.byteLength
  if (typeof value === 'string') return value.length
  if (typeof value !== 'object' || value === null) return 0
  return Object.values(value).reduce<number>((sum, item) => sum + estimateBytes(item), 0)
}
