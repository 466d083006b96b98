/*
 * A simulated run would be lost when its page closes, so it is stored now and then while it trains.
 * The format is that of a checkpoint, but without metrics, which the page stores itself.
 */

import { getErrorMessage, type RunConfig } from '../../engine/index.ts'
import { streamCheckpoint } from '../checkpoint/checkpoint.ts'
import { Checkpointing } from '../checkpoint/checkpointing.ts'
import type { SavedWorkers, SimulatedWorkerState, Simulation } from '../simulation/types.ts'

/**
 * The largest checkpoint that is stored. While one is written, the previous one still exists, so
 * the store briefly needs twice this size.
 */
const MAX_BYTES_PER_RUN = 600_000_000

/** A simulation writes each checkpoint as one file. */
export interface CheckpointFileStore {
  /** Null if there is no such checkpoint. @throws CheckpointError */
  load(runId: string, step: number): Promise<SavedWorkers | null>
  /**
   * Stores a file, unless it is there already, and deletes the earlier checkpoints that it
   * replaces. Rejects with the reason, as a clause that can be inserted into a sentence.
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
  store: CheckpointFileStore | null,
  runId: string,
  step: number,
): Promise<SavedWorkers> {
  const workers = await store?.load(runId, step)
  if (!workers) throw new Error('What was stored of this run is gone, so it cannot continue.')
  return workers
}

/** A simulation whose checkpoints go to a page's store. */
export class StoredSimulation extends Checkpointing {
  private isSavingDisabled = false
  private hasReportedRefusal = false

  constructor(
    simulation: Simulation,
    private readonly runInfo: { run: string; config: RunConfig },
    private readonly checkpoints: CheckpointFileStore,
    private readonly listener: Listener,
  ) {
    super(simulation, (workers) => this.store(workers[Symbol.asyncIterator]()))
  }

  override disableSaving(): void {
    this.isSavingDisabled = true
    super.disableSaving()
  }

  private async store(stateIterator: AsyncIterator<SimulatedWorkerState>): Promise<void> {
    const firstWorker = await stateIterator.next()
    if (firstWorker.done) return
    const { run, config } = this.runInfo
    const { steps: step } = firstWorker.value
    const bytes = config.workers * estimateBytes(firstWorker.value)
    if (bytes > MAX_BYTES_PER_RUN) {
      this.reportRefusal(
        `its ${config.workers} workers take ${formatMegabytes(bytes)}, and the page stores at most ${formatMegabytes(MAX_BYTES_PER_RUN)} of a run`,
      )
      return this.disableSaving()
    }
    const readNextState = () =>
      stateIterator.next().catch((error) => {
        // Reading a state fails once the run is over. That is no fault of the storage, so it is not
        // reported.
        this.disableSaving()
        throw error
      })
    // Training waits until all states are read. Reading one ahead lets it go on while the last
    // state is written.
    const workers = (async function* () {
      for (let worker: IteratorResult<SimulatedWorkerState> = firstWorker; !worker.done;) {
        const nextWorker = await readNextState()
        yield worker.value
        worker = nextWorker
      }
    })()
    try {
      await this.checkpoints.write(
        { run, step, bytes },
        streamCheckpoint({ run, simulated: true, config, workers, events: [], metrics: 0 }),
      )
      if (!this.isSavingDisabled) this.listener.onStored(step)
    } catch (error) {
      this.reportRefusal(getErrorMessage(error))
    }
  }

  private reportRefusal(reason: string): void {
    if (!this.isSavingDisabled && !this.hasReportedRefusal) this.listener.onRefused(reason)
    this.hasReportedRefusal = true
  }
}

const formatMegabytes = (bytes: number) => `${Math.round(bytes / 1e6)} MB`

/** Approximate size of a value, counting its typed arrays and texts. */
export function estimateBytes(value: unknown): number {
  if (ArrayBuffer.isView(value) || value instanceof ArrayBuffer) return value.byteLength
  if (value instanceof Map) return estimateBytes([...value.values()])
  if (typeof value === 'string') return value.length
  if (typeof value !== 'object' || value === null) return 0
  return Object.values(value).reduce<number>((sum, item) => sum + estimateBytes(item), 0)
}
