/*
 * Decides which source to download from. Unlike mirrors, sources cannot continue each other's files.
 * One that was slow or has failed for the moment gets another trial later, with exponential backoff,
 * while another one delivers.
 */

import { TransientError } from '../../cluster/index.ts'
import type { LabError } from '../../engine/index.ts'

/** The first pause before a source gets another trial. It doubles each time. */
const FIRST_PAUSE_TICKS = 10

interface Trials {
  count: number
  nextAtMs: number
  /** when it was last left */
  bytesPerSecond?: number
  failure?: LabError
}

export class SourceChoice<Source> {
  private readonly trials = new Map<Source, Trials>()

  /** @param sources in the order of preference */
  constructor(
    private readonly sources: readonly Source[],
    private readonly countMissingBytes: (source: Source) => number,
    private readonly tickMs: number,
  ) {}

  /**
   * The first source that is due for a trial, or else the one that would finish first. Undefined
   * when all have failed.
   */
  chooseNext(): Source | undefined {
    const working = this.sources.filter((source) => !this.trials.get(source)?.failure)
    if (working.length === 0) return undefined
    return (
      this.sources.find((source) => this.isDue(source)) ??
      working.sort((a, b) => this.estimateSeconds(a) - this.estimateSeconds(b) || 0)[0]
    )
  }

  /**
   * How long each other source would take; undefined for one that is due for a trial.
   * @param isDelivering whether the current source sends anything. If not, it must get the time to
   * fail, or silent hosts would take turns forever
   */
  estimateOthers(current: Source, isDelivering: boolean): (number | undefined)[] {
    return this.sources
      .filter((source) => source !== current)
      .map((source) =>
        this.isDue(source) && (isDelivering || !this.trials.has(source))
          ? undefined
          : this.estimateSeconds(source),
      )
  }

  recordTrial(source: Source, result: Pick<Trials, 'bytesPerSecond' | 'failure'>): void {
    const { failure } = result
    const count = this.trials.get(source)?.count ?? 0
    const askedMs = failure instanceof TransientError ? failure.hints.retryAfterMs : 0
    const pauseMs = Math.max(FIRST_PAUSE_TICKS * this.tickMs * 2 ** count, askedMs ?? 0)
    const isFinal = failure && !(failure instanceof TransientError)
    const nextAtMs = isFinal ? Number.POSITIVE_INFINITY : performance.now() + pauseMs
    this.trials.set(source, { ...result, count: count + 1, nextAtMs })
  }

  /** After all sources have failed, those whose failure may pass begin anew. */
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
