/*
 * Decides from which source to download. A source is a set of files from which the result can be
 * made, so unlike mirrors, sources cannot continue each other's files. While one source delivers,
 * another that was slow or has failed transiently is tried again with exponential backoff.
 */

import { TransientError } from '../../cluster/index.ts'
import type { LabError } from '../../engine/index.ts'

/** The first pause before a source is tried again, in units of `tickMs`. It doubles each time. */
const FIRST_PAUSE_TICKS = 10

/**
 * A trial is one attempt to download from a source. `count` is how many there have been, and
 * `nextAtMs` when the next is due.
 */
interface TrialHistory {
  count: number
  nextAtMs: number
  /** Its speed when it was last abandoned. */
  bytesPerSecond?: number
  failure?: LabError
}

export class SourceSelector<Source> {
  private readonly trials = new Map<Source, TrialHistory>()

  /** @param sources in the order of preference */
  constructor(
    private readonly sources: readonly Source[],
    private readonly countMissingBytes: (source: Source) => number,
    private readonly tickMs: number,
  ) {}

  /**
   * Returns the first source that is due for a trial, or else the one that would finish first.
   * Returns undefined if all have failed.
   */
  chooseNext(): Source | undefined {
    const workingSources = this.sources.filter((source) => !this.trials.get(source)?.failure)
    if (workingSources.length === 0) return undefined
    return (
      this.sources.find((source) => this.isDue(source)) ??
      workingSources.sort((a, b) => this.estimateSeconds(a) - this.estimateSeconds(b) || 0)[0]
    )
  }

  /**
   * Estimates how many seconds each other source would take; undefined for one that is due for a
   * trial.
   * @param isDelivering whether the current source sends anything. If it does not, sources that
   * were tried before do not count as due: the current one must run into its timeout, or else
   * silent hosts would take turns forever
   */
  estimateOthers(currentSource: Source, isDelivering: boolean): (number | undefined)[] {
    return this.sources
      .filter((source) => source !== currentSource)
      .map((source) =>
        this.isDue(source) && (isDelivering || !this.trials.has(source))
          ? undefined
          : this.estimateSeconds(source),
      )
  }

  recordTrial(source: Source, result: Pick<TrialHistory, 'bytesPerSecond' | 'failure'>): void {
    const { failure } = result
    const trialCount = this.trials.get(source)?.count ?? 0
    const retryAfterMs = failure instanceof TransientError ? failure.hints.retryAfterMs : 0
    const pauseMs = Math.max(FIRST_PAUSE_TICKS * this.tickMs * 2 ** trialCount, retryAfterMs ?? 0)
    const isPermanentFailure = failure && !(failure instanceof TransientError)
    const nextAtMs = isPermanentFailure ? Number.POSITIVE_INFINITY : performance.now() + pauseMs
    this.trials.set(source, { ...result, count: trialCount + 1, nextAtMs })
  }

  /** Lets the sources whose failure was transient start over. */
  forgetTransientFailures(): void {
    for (const [source, { failure }] of this.trials)
      if (failure instanceof TransientError) this.trials.delete(source)
  }

  listFailures(): LabError[] {
    return this.sources.flatMap((source) => this.trials.get(source)?.failure ?? [])
  }

  private isDue(source: Source): boolean {
    return (this.trials.get(source)?.nextAtMs ?? 0) <= performance.now()
  }

  private estimateSeconds(source: Source): number {
    return this.countMissingBytes(source) / (this.trials.get(source)?.bytesPerSecond ?? 0)
  }
}
