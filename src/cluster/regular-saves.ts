import type { SimulatedWorkerState, Simulation } from './simulation.ts'

/** As in WholeRunOptions. Training continues once the last worker has been taken. */
export type OnSave = (workers: AsyncIterable<SimulatedWorkerState>) => Promise<void>

/**
 * Passes on the workers of a run, and does something before the last one: then everything that happened before the pause has been reported, and
 * training has not continued yet.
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
 * What was trained since the last save is lost when the process is killed. The next one comes after 20 times as long as the last one took, within these
 * limits. Workers train while the file is written, and only wait until they are copied.
 */
const SAVE_EVERY_MS = 5_000
const MAX_SAVE_INTERVAL_MS = 60_000
const PAUSE_FOR_COST = 20

/** Saves a run at intervals while it trains. */
export class RegularSaves {
  private timer: ReturnType<typeof setTimeout> | undefined
  private underWay: Promise<unknown> = Promise.resolve()
  private over = false

  constructor(
    private readonly simulation: Pick<Simulation, 'runUntil' | 'save'>,
    private readonly onSave: OnSave,
  ) {
    this.plan(SAVE_EVERY_MS)
  }

  /** Saves the run once more. Its workers do not continue afterwards. */
  async last(): Promise<void> {
    await this.end()
    await this.onSave(await this.pause(() => {}))
  }

  /** Plans no more saves. Resolves when the one that is under way is done. */
  async end(): Promise<void> {
    this.over = true
    clearTimeout(this.timer)
    await this.underWay
  }

  private plan(afterMs: number): void {
    if (this.over) return
    this.timer = setTimeout(() => {
      // If the run itself has failed, it reports that; here it is enough to try again.
      this.underWay = this.save().catch(() => this.plan(SAVE_EVERY_MS))
    }, afterMs)
  }

  private async save(): Promise<void> {
    let isPaused = true
    const goOn = () => {
      if (isPaused) this.simulation.runUntil(null)
      isPaused = false
    }
    try {
      const workers = await this.pause(goOn)
      const startMs = performance.now()
      await this.onSave(workers)
      this.plan(Math.min(MAX_SAVE_INTERVAL_MS, Math.max(SAVE_EVERY_MS, PAUSE_FOR_COST * (performance.now() - startMs))))
    } finally {
      goOn()
    }
  }

  /**
   * Resolves once all workers wait at the end of the same round; rejects if the run ends before. Workers are copied one at a time, because all copies
   * together may be too large for the memory.
   */
  private async pause(onTaken: () => void): Promise<AsyncIterable<SimulatedWorkerState>> {
    this.simulation.runUntil(0)
    const workers = this.simulation.save()
    const first = await workers.next()
    return (async function* () {
      if (first.value) yield first.value
      yield* workers
      onTaken()
    })()
  }
}
