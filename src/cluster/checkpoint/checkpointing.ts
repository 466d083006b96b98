/*
 * Periodic checkpointing of a simulation, for the page, `lab simulate` and sweeps. They differ only
 * in where a checkpoint goes.
 */

import { logIgnored } from '../../engine/index.ts'
import type { SimulatedWorkerState, Simulation } from '../simulation/types.ts'

/** Stores the states of all workers. Training continues once the last one has been read. */
export type CheckpointSink = (workers: AsyncIterable<SimulatedWorkerState>) => Promise<void>

/**
 * Yields the workers of a run, and calls `beforeLast` before the last one. At that moment,
 * everything that happened before the pause has been reported, and training has not continued yet.
 */
export async function* yieldWithHookBeforeLast(
  workers: AsyncIterable<SimulatedWorkerState>,
  workerCount: number,
  beforeLast: () => void | Promise<void>,
): AsyncGenerator<SimulatedWorkerState> {
  let yieldedCount = 0
  for await (const worker of workers) {
    yieldedCount++
    if (yieldedCount === workerCount) await beforeLast()
    yield worker
  }
}

/**
 * The interval between two saves is 20 times as long as the last save took, within these limits. A
 * longer interval loses more training if the process is killed. Workers wait only while they are
 * copied, and train while the file is written.
 */
const MIN_SAVE_INTERVAL_MS = 5_000
const MAX_SAVE_INTERVAL_MS = 60_000
const INTERVAL_TO_SAVE_TIME_RATIO = 20

type SimulationControls = Pick<Simulation, 'run' | 'runUntil' | 'save' | 'stop'>

/**
 * Wraps a simulation, and saves it at intervals and whenever it is paused. `runUntil(step)` pauses
 * the workers before that step, `runUntil(0)` as soon as possible, and `runUntil(null)` resumes.
 */
export class Checkpointing implements SimulationControls {
  /**
   * True while the caller has paused the run, as opposed to the short pause for copying workers.
   */
  isPaused = false
  private timer: ReturnType<typeof setTimeout> | undefined
  /**
   * Settles when all commands are carried out and no save reads the workers any more. A new command
   * waits for that, but not for the disk.
   */
  private commandQueue: Promise<unknown> = Promise.resolve()
  /** Settles when the last save has ended. */
  private lastSave: Promise<unknown> = Promise.resolve()
  private isSavingEnabled = true

  constructor(
    private readonly simulation: SimulationControls,
    private readonly onSave: CheckpointSink,
  ) {}

  /** Resolves when the last save has ended too. */
  async run(): Promise<boolean> {
    this.scheduleSave(MIN_SAVE_INTERVAL_MS)
    // After a failure, a save may wait for a thread that is gone, so nothing waits for that save.
    const isFinished = await this.simulation.run().finally(() => this.disableSaving())
    await this.commandQueue
    await this.lastSave
    return isFinished
  }

  runUntil(step: number | null): void {
    void this.enqueue(async () => {
      clearTimeout(this.timer)
      this.isPaused = step !== null
      this.simulation.runUntil(step)
      if (step === null) this.scheduleSave(MIN_SAVE_INTERVAL_MS)
      else if (this.isSavingEnabled) await this.saveWorkers()
    })
  }

  async *save(): AsyncGenerator<SimulatedWorkerState, void> {
    await this.commandQueue
    yield* this.simulation.save()
  }

  stop(): void {
    this.disableSaving()
    this.simulation.stop()
  }

  /** Stops in its pause, or else at the end of the next round, once that is saved. */
  async saveAndStop(): Promise<void> {
    if (!this.isPaused) this.runUntil(0)
    await this.commandQueue
    await this.lastSave
    this.stop()
  }

  disableSaving(): void {
    this.isSavingEnabled = false
    clearTimeout(this.timer)
  }

  private enqueue(task: () => Promise<void>): Promise<void> {
    const taskDone = this.commandQueue.then(task)
    this.commandQueue = taskDone
    return taskDone
  }

  private scheduleSave(delayMs: number): void {
    clearTimeout(this.timer)
    if (this.isSavingEnabled && !this.isPaused)
      this.timer = setTimeout(() => void this.savePeriodically(), delayMs)
  }

  private async savePeriodically(): Promise<void> {
    let startMs = performance.now()
    await this.enqueue(async () => {
      if (!this.isSavingEnabled || this.isPaused) return
      this.simulation.runUntil(0)
      startMs = await this.saveWorkers()
      this.simulation.runUntil(null)
    })
    await this.lastSave
    const intervalMs = INTERVAL_TO_SAVE_TIME_RATIO * (performance.now() - startMs)
    this.scheduleSave(Math.min(MAX_SAVE_INTERVAL_MS, Math.max(MIN_SAVE_INTERVAL_MS, intervalMs)))
  }

  /**
   * Waits until all workers have paused, and hands them to `onSave` one at a time, because all
   * copies together may be too large for the memory. Resolves when the last one is taken, with the
   * time at which saving began. Never rejects: a run that has failed reports that itself, and one
   * that cannot be saved trains on.
   */
  private async saveWorkers(): Promise<number> {
    const workers = this.simulation.save()
    const firstWorker = await workers.next().catch(logIgnored('storage', 'saving a worker', null))
    await this.lastSave
    const startMs = performance.now()
    if (!firstWorker) return startMs
    await new Promise<void>((onAllRead) => {
      const yieldAllWorkers = async function* () {
        if (firstWorker.value) yield firstWorker.value
        yield* workers
        onAllRead()
      }
      this.lastSave = this.onSave(yieldAllWorkers()).then(onAllRead, () => onAllRead())
    })
    return startMs
  }
}
