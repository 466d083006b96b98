import type { Commands } from './commands.ts'
import type { Dispatch } from './compiled.ts'

/**
 * A batch of repetitions takes at least this many times as long as an empty submission, whose time
 * the host's clock includes.
 */
const MIN_RATIO_TO_EMPTY_SUBMISSION = 10
/** Browsers round timestamps to as much as 0.1 ms, so a batch also takes at least this long. */
const MIN_BATCH_MS = 5
const BATCH_COUNT = 3
/** the largest number of repetitions in one submission */
const MAX_REPETITIONS = 10_000
/** The size of two timestamps, which are nanoseconds in 64 bits. */
const TIMESTAMP_BYTES = 16

type TimedDispatch = Pick<Dispatch, 'pipeline' | 'group' | 'grid'>

/**
 * Measures the time of dispatches by repeating them in one compute pass. It uses the GPU's own
 * timestamps where the device has `timestamp-query`, because the host's clock also counts how long
 * the browser takes to validate and encode the pass.
 */
export class Stopwatch {
  private emptyMs = Number.POSITIVE_INFINITY
  private readonly querySet: GPUQuerySet | null
  private readonly timestamps: GPUBuffer

  private constructor(private readonly commands: Commands) {
    const { device } = commands
    this.querySet = device.features.has('timestamp-query')
      ? device.createQuerySet({ type: 'timestamp', count: 2 })
      : null
    this.timestamps = commands.createBuffer(
      TIMESTAMP_BYTES,
      GPUBufferUsage.QUERY_RESOLVE | GPUBufferUsage.COPY_SRC,
    )
  }

  static async start(commands: Commands): Promise<Stopwatch> {
    const stopwatch = new Stopwatch(commands)
    for (let i = 0; i < BATCH_COUNT; i++)
      stopwatch.emptyMs = Math.min(stopwatch.emptyMs, await stopwatch.timeSubmission([], 0))
    return stopwatch
  }

  /**
   * Returns the time of one repetition in milliseconds, from the fastest of a few batches. This
   * takes about `seconds`, or longer for slow dispatches.
   */
  async time(dispatches: readonly TimedDispatch[], seconds: number): Promise<number> {
    await this.timeSubmission(dispatches, 1)
    const targetMs = Math.max(
      (seconds * 1000) / (BATCH_COUNT + 1),
      MIN_RATIO_TO_EMPTY_SUBMISSION * this.emptyMs,
      MIN_BATCH_MS,
    )
    let count = 1
    let ms = await this.timeSubmission(dispatches, count)
    while (ms < targetMs && count < MAX_REPETITIONS) {
      /** The count aims 20 % above the target, and grows at most tenfold at a time. */
      count = Math.min(MAX_REPETITIONS, Math.ceil(count * Math.min(10, (1.2 * targetMs) / ms)))
      ms = await this.timeSubmission(dispatches, count)
    }
    for (let batch = 1; batch < BATCH_COUNT; batch++)
      ms = Math.min(ms, await this.timeSubmission(dispatches, count))
    return ms / count
  }

  private async timeSubmission(
    dispatches: readonly TimedDispatch[],
    count: number,
  ): Promise<number> {
    const { commands, querySet, timestamps } = this
    const encoder = commands.device.createCommandEncoder()
    const pass = encoder.beginComputePass(
      querySet
        ? { timestampWrites: { querySet, beginningOfPassWriteIndex: 0, endOfPassWriteIndex: 1 } }
        : {},
    )
    for (let i = 0; i < count; i++)
      for (const { pipeline, group, grid } of dispatches) {
        pass.setPipeline(pipeline)
        pass.setBindGroup(0, group)
        pass.dispatchWorkgroups(...grid)
      }
    pass.end()
    if (querySet) encoder.resolveQuerySet(querySet, 0, 2, timestamps, 0)
    commands.submit()
    const start = performance.now()
    commands.device.queue.submit([encoder.finish()])
    // Firefox reports a read-back sooner than the end of a submission (commands.ts).
    const [begin, end] = new BigInt64Array(
      await commands.read({ buffer: timestamps }, TIMESTAMP_BYTES),
    )
    // Without the feature, both are zero. WebGPU also allows a GPU to reset its counter in between.
    return end > begin ? Number(end - begin) / 1e6 : performance.now() - start
  }
}
