import { countTrainedExamples } from '../../../../cluster/index.ts'
import type { SweepPlan } from '../../sweep/plan-types.ts'
import { listExpectedRuns, type Records } from '../../sweep/tuning.ts'
import type { JobState, Machine } from './queue.ts'

/** Predicts when a sweep will end, from the time that each model has taken per image so far. */
export class SweepForecast {
  /** time and images of each run so far, by its key */
  private readonly measurements = new Map<
    string,
    { model: string; coreSeconds: number; images: number }
  >()

  constructor(private readonly plan: SweepPlan) {}

  /**
   * Returns the fraction of the work that is done, and the expected end, which is null while no
   * speed is known.
   */
  predict(
    endedRuns: Records,
    states: ReadonlyMap<string, JobState>,
    machines: readonly Machine[],
  ): { fraction: number; end: Date | null } {
    const runs = listExpectedRuns(this.plan, endedRuns)
    let doneImages = 0
    let totalImages = 0
    let remainingCoreSeconds = 0
    for (const { key, config } of runs) {
      const state = states.get(key)
      if (state && state.steps > 0) {
        const images = (countTrainedExamples(config) * state.steps) / config.steps
        this.measurements.set(key, {
          model: config.model,
          coreSeconds: state.seconds * state.threads,
          images,
        })
      }
    }
    for (const { key, config } of runs) {
      const images = countTrainedExamples(config)
      const trainedImages = endedRuns.has(key)
        ? images
        : (images * (states.get(key)?.steps ?? 0)) / config.steps
      totalImages += images
      doneImages += trainedImages
      remainingCoreSeconds += (images - trainedImages) * this.secondsPerImage(config.model)
    }
    const threadCount = machines.reduce((sum, machine) => sum + machine.threads, 0)
    const remainingMs = (1000 * remainingCoreSeconds) / threadCount
    return {
      fraction: totalImages > 0 ? doneImages / totalImages : 1,
      end: Number.isFinite(remainingMs) ? new Date(Date.now() + remainingMs) : null,
    }
  }

  /**
   * Core-seconds per image. A model without measurements gets the average of the others; NaN before
   * the first measurement.
   */
  private secondsPerImage(model: string): number {
    const allMeasurements = [...this.measurements.values()]
    const measurementsOfModel = allMeasurements.filter((measurement) => measurement.model === model)
    let seconds = 0
    let images = 0
    for (const measurement of measurementsOfModel.length > 0
      ? measurementsOfModel
      : allMeasurements) {
      seconds += measurement.coreSeconds
      images += measurement.images
    }
    return seconds / images
  }
}
