import cos from '@stdlib/math-base-special-cos'
import type { RunConfig } from '../settings/fields/index.ts'
import { changesBetweenEpochs } from '../settings/periods.ts'

const TRIANGLE_PEAK_PROGRESS = 0.23

/**
 * Returns the learning rate of a gradient step (0-based). Warm-up rises linearly with each step.
 *
 * - `cosine`: eta/2 (1 + cos(m pi / M)) in epoch m of M, as in the papers.
 * - `step`: falls tenfold after half of the epochs, and again after three quarters.
 * - `triangle` and `linear` change with every step, and so do the others in a short run.
 */
export function computeLearningRate(
  config: Pick<RunConfig, 'learningRate' | 'schedule' | 'warmupEpochs' | 'warmupSteps' | 'steps'>,
  step: number,
  batchesPerEpoch: number,
): number {
  const epochCount = Math.ceil(config.steps / batchesPerEpoch)
  const progress = changesBetweenEpochs(config, batchesPerEpoch)
    ? Math.floor(step / batchesPerEpoch) / epochCount
    : step / config.steps
  const warmupFactor = Math.min(
    1,
    (step + 1) / Math.max(config.warmupSteps, config.warmupEpochs * batchesPerEpoch),
  )
  return config.learningRate * warmupFactor * computeScheduleFactor(config.schedule, progress)
}

/**
 * Rises from 0.2 to 1 over the first 23 % of a run, and falls to 0.07, as in K. Jordan, arXiv
 * 2404.00498.
 */
const computeTriangleFactor = (progress: number): number =>
  progress < TRIANGLE_PEAK_PROGRESS
    ? 0.2 + (0.8 * progress) / TRIANGLE_PEAK_PROGRESS
    : 1 - (0.93 * (progress - TRIANGLE_PEAK_PROGRESS)) / (1 - TRIANGLE_PEAK_PROGRESS)

function computeScheduleFactor(schedule: RunConfig['schedule'], progress: number): number {
  switch (schedule) {
    case 'constant':
      return 1
    case 'cosine':
      return (1 + cos(progress * Math.PI)) / 2
    case 'step':
      if (progress < 0.5) return 1
      return progress < 0.75 ? 0.1 : 0.01
    case 'triangle':
      return computeTriangleFactor(progress)
    case 'linear':
      return 1 - progress
    default:
      schedule satisfies never
      throw new Error('unreachable')
  }
}
