/*
 * Periodic checkpointing of a simulation, for the page, `lab simulate` and sweeps. They differ only
 * in where a checkpoint goes.
 */

import { logIgnored } from '../../engine/index.ts'
import type { SimulatedWorkerState, Simulation } from '../simulation/types.ts'

/** As in WholeRunOptions. Training continues once the last worker has been taken. */
export type OnSave = (workers: AsyncIterable<SimulatedWorkerState>) => Promise<void>

/**
 * Passes on the workers of a run, and does something before the last one: then everything that
 * happened before the pause has been reported, and training has not continued yet.
 */
export async function* withLast(
  workers: AsyncIterable<SimulatedWorkerState>,
  count: number,
  beforeLast: () => void | Promise<void>,
): AsyncGenerator<SimulatedWorkerState> {
  let passed = 0
  for await (const worker of workers) {
    if (++passed === count) await beforeLast()
    yield worker
  }
}

/**
 * What was trained since the last save is lost when the process is killed. The next one comes after
 * 20 times as long as the last one took, within these limits. Workers train while the file is
 * written, and only wait until they are copied.
 */
const SAVE_EVERY_MS = 5_000
const MAX_SAVE_INTERVAL_MS = 60_000
const PAUSE_FOR_COST = 20

type Controls = Pick<Simulation, 'run' | 'runUntil' | 'save' | 'stop'>

/** Passes on orders to a simulation, and saves it at intervals and whenever it is told to pause. */
export class Checkpointing implements Controls {
  /** True from when an order to pause is carried out. Otherwise, workers only wait to be copied. */
  isPaused = false
  private timer: ReturnType<typeof setTimeout> | undefined
  /**
   * Settles when all orders are carried out and no save reads the workers any more. Orders wait for
   * that, but not for the disk.
   */
  private turns: Promise<unknown> = Promise.resolve()
  /** Settles when the last save has ended. */
  private saved: Promise<unknown> = Promise.resolve()
  private isSaving = true

  constructor(
    private readonly simulation: Controls,
    private readonly onSave: OnSave,
  ) {}

  /** Resolves when the last save has ended too. */
  async run(): Promise<boolean> {
    this.plan(SAVE_EVERY_MS)
    // After a failure, a save may wait for a thread that is gone, so nothing waits for that save.
    const finished = await this.simulation.run().finally(() => this.saveNoMore())
    await this.turns
    await this.saved
    return finished
  }

  runUntil(step: number | null): void {
    void this.inTurn(async () => {
      clearTimeout(this.timer)
      this.isPaused = step !== null
      this.simulation.runUntil(step)
      if (step === null) this.plan(SAVE_EVERY_MS)
      else if (this.isSaving) await this.checkpoint()
    })
  }

  async *save(): AsyncGenerator<SimulatedWorkerState, void> {
    await this.turns
    yield* this.simulation.save()
  }

  stop(): void {
    this.saveNoMore()
    this.simulation.stop()
  }

  /** Stops at the end of the next round, once that is saved. */
  async saveAndStop(): Promise<void> {
    this.runUntil(0)
    await this.turns
    await this.saved
    this.stop()
  }

  saveNoMore(): void {
    this.isSaving = false
    clearTimeout(this.timer)
  }

  private inTurn(task: () => Promise<void>): Promise<void> {
    const done = this.turns.then(task)
    this.turns = done
    return done
  }

  private plan(afterMs: number): void {
    clearTimeout(this.timer)
    if (this.isSaving && !this.isPaused)
      this.timer = setTimeout(() => void this.saveOnTheWay(), afterMs)
  }

  private async saveOnTheWay(): Promise<void> {
    let startMs = performance.now()
    await this.inTurn(async () => {
      if (!this.isSaving || this.isPaused) return
      this.simulation.runUntil(0)
      startMs = await this.checkpoint()
      this.simulation.runUntil(null)
    })
    await this.saved
    this.plan(
      Math.min(
        MAX_SAVE_INTERVAL_MS,
        Math.max(SAVE_EVERY_MS, PAUSE_FOR_COST * (performance.now() - startMs)),
      ),
    )
  }

  /**
   * Waits until all workers have paused, and hands them to `onSave` one at a time, because all
   * copies together may be too large for the memory. Resolves when the last one is taken, with the
   * time at which saving began. Never rejects: a run that has failed reports that itself, and one
   * that cannot be saved trains on.
   */
  private async checkpoint(): Promise<number> {
    const workers = this.simulation.save()
    const first = await workers.next().catch(logIgnored('storage', 'saving a worker', null))
    await this.saved
    const startMs = performance.now()
    if (!first) return startMs
    await new Promise<void>((onTaken) => {
      const all = async function* () {
        if (first.value) yield first.value
        yield* workers
        onTaken()
      }
      this.saved = this.onSave(all()).then(onTaken, () => onTaken())
    })
    return startMs
  }
}
