import { countTrainedExamples } from '../../../../cluster/index.ts'
import type { SweepPlan } from '../../sweep/plan.ts'
import { expectedRuns, type Records } from '../../sweep/tuning.ts'
import type { JobState, Machine } from './queue.ts'

/** Predicts when a sweep will end, from the time that each model has taken per image so far. */
export class Outlook {
  /** time and images of each run so far, by its key */
  private readonly seen = new Map<string, { model: string; coreSeconds: number; images: number }>()

  constructor(private readonly plan: SweepPlan) {}

  look(
    records: Records,
    states: ReadonlyMap<string, JobState>,
    machines: readonly Machine[],
  ): { fraction: number; end: Date | null } {
    const runs = expectedRuns(this.plan, records)
    let [done, all, coreSeconds] = [0, 0, 0]
    for (const { key, config } of runs) {
      const state = states.get(key)
      if (state && state.steps > 0) {
        const images = (countTrainedExamples(config) * state.steps) / config.steps
        this.seen.set(key, {
          model: config.model,
          coreSeconds: state.seconds * state.threads,
          images,
        })
      }
    }
    for (const { key, config } of runs) {
      const images = countTrainedExamples(config)
      const ready = records.has(key)
        ? images
        : (images * (states.get(key)?.steps ?? 0)) / config.steps
      all += images
      done += ready
      coreSeconds += (images - ready) * this.secondsPerImage(config.model)
    }
    const threads = machines.reduce((sum, machine) => sum + machine.threads, 0)
    const leftMs = (1000 * coreSeconds) / threads
    return {
      fraction: all > 0 ? done / all : 1,
      end: Number.isFinite(leftMs) ? new Date(Date.now() + leftMs) : null,
    }
  }

  /**
   * Core-seconds per image. A model without measurements gets the average of the others; NaN before
   * the first measurement.
   */
  private secondsPerImage(model: string): number {
    const all = [...this.seen.values()]
    const same = all.filter((one) => one.model === model)
    const [seconds, images] = (same.length > 0 ? same : all).reduce(
      (sum, one) => [sum[0] + one.coreSeconds, sum[1] + one.images],
      [0, 0],
    )
    return seconds / images
  }
}
