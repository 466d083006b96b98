import type { Commands } from './commands.ts'

/** A batch of repetitions takes at least this many times as long as an empty submission, whose time it includes. */
const FAR_ABOVE_EMPTY = 10
const BATCHES = 3
/** the largest number of repetitions in one submission */
const MAX_REPETITIONS = 10_000

/** Measures the time of recorded commands by repeating them in one submission. */
export class Stopwatch {
  private constructor(
    private readonly commands: Commands,
    private readonly emptyMs: number,
  ) {}

  static async start(commands: Commands): Promise<Stopwatch> {
    const { device } = commands
    let emptyMs = Number.POSITIVE_INFINITY
    for (let i = 0; i < BATCHES; i++) {
      const start = performance.now()
      device.queue.submit([device.createCommandEncoder().finish()])
      await device.queue.onSubmittedWorkDone()
      emptyMs = Math.min(emptyMs, performance.now() - start)
    }
    return new Stopwatch(commands, emptyMs)
  }

  /**
   * Returns the time of one repetition in milliseconds, from the fastest of a few batches. This takes about `seconds`, or longer for slow
   * commands.
   */
  async time(record: () => void, seconds: number): Promise<number> {
    await this.run(record, 1)
    const wanted = Math.max((seconds * 1000) / (BATCHES + 1), FAR_ABOVE_EMPTY * this.emptyMs)
    let count = 1
    let ms = await this.run(record, count)
    while (ms < wanted && count < MAX_REPETITIONS) {
      count = Math.min(MAX_REPETITIONS, Math.ceil(count * Math.min(10, (1.2 * wanted) / ms)))
      ms = await this.run(record, count)
    }
    for (let batch = 1; batch < BATCHES; batch++) ms = Math.min(ms, await this.run(record, count))
    return ms / count
  }

  private async run(record: () => void, count: number): Promise<number> {
    for (let i = 0; i < count; i++) record()
    const start = performance.now()
    this.commands.submit()
    await this.commands.device.queue.onSubmittedWorkDone()
    return performance.now() - start
  }
}
