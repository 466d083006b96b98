import type { Commands } from './commands.ts'

/**
 * A batch of repetitions takes at least this many times as long as an empty submission, whose time
 * it includes.
 */
const MIN_RATIO_TO_EMPTY_SUBMISSION = 10
const BATCH_COUNT = 3
/** the largest number of repetitions in one submission */
const MAX_REPETITIONS = 10_000

/** Measures the time of recorded commands by repeating them in one submission. */
export class Stopwatch {
  private emptyMs = Number.POSITIVE_INFINITY

  private constructor(private readonly commands: Commands) {}

  static async start(commands: Commands): Promise<Stopwatch> {
    const stopwatch = new Stopwatch(commands)
    for (let i = 0; i < BATCH_COUNT; i++)
      stopwatch.emptyMs = Math.min(stopwatch.emptyMs, await stopwatch.timeSubmission(() => {}, 0))
    return stopwatch
  }

  /**
   * Returns the time of one repetition in milliseconds, from the fastest of a few batches. This
   * takes about `seconds`, or longer for slow commands.
   */
  async time(recordCommands: () => void, seconds: number): Promise<number> {
    await this.timeSubmission(recordCommands, 1)
    const targetMs = Math.max(
      (seconds * 1000) / (BATCH_COUNT + 1),
      MIN_RATIO_TO_EMPTY_SUBMISSION * this.emptyMs,
    )
    let count = 1
    let ms = await this.timeSubmission(recordCommands, count)
    while (ms < targetMs && count < MAX_REPETITIONS) {
      /** The count aims 20 % above the target, and grows at most tenfold at a time. */
      count = Math.min(MAX_REPETITIONS, Math.ceil(count * Math.min(10, (1.2 * targetMs) / ms)))
      ms = await this.timeSubmission(recordCommands, count)
    }
    for (let batch = 1; batch < BATCH_COUNT; batch++)
      ms = Math.min(ms, await this.timeSubmission(recordCommands, count))
    return ms / count
  }

  private async timeSubmission(recordCommands: () => void, count: number): Promise<number> {
    for (let i = 0; i < count; i++) recordCommands()
    // Firefox reports a read-back sooner than the end of a submission (commands.ts).
    const finalRead = this.commands.readLater({ buffer: this.commands.uploads }, 4)
    const start = performance.now()
    this.commands.submit()
    await finalRead.read()
    return performance.now() - start
  }
}
