import { isSameConfig, parseRunConfig, type RunConfig } from '../../../engine/index.ts'

/*
 * The first screen trains the same six workers twice, with the same images: once alone, and once
 * together. This file says what is trained and what the screen needs to know of it; a recording
 * (record-races.mts) and a run in this tab both give that.
 */

/** One evaluation of all workers. */
export interface Moment {
  step: number
  /** mean accuracy of the workers' local models, from 0 to 1 */
  accuracy: number
  /**
   * each worker's predicted classes for the shown test images, one digit per image, such as '3071'
   */
  takes?: readonly string[]
}

export interface Race {
  alone: readonly Moment[]
  together: readonly Moment[]
}

/**
 * The Dirichlet alpha at each position of the slider, from IID shards to a few classes for each.
 */
export const ALPHAS = [100, 1, 0.4, 0.15, 0.05] as const

const WORKERS = 6

export const createRaceConfig = (alpha: number, isTogether: boolean): RunConfig =>
  parseRunConfig({
    dataset: 'shapes10',
    workers: WORKERS,
    alpha,
    model: 'cnn-tiny',
    trainImages: 3_000,
    testImages: 200,
    batchSize: 16,
    learningRate: 0.02,
    steps: 160,
    evaluateEvery: 10,
    topology: 'exponential',
    algorithm: isTogether ? { id: 'd-sum', localSteps: 1, mixMomentum: true } : { id: 'local' },
  })

/** Where the slider is for a run of this screen; null for any other run. */
export function findSliderPosition(config: RunConfig): number | null {
  const position = ALPHAS.findIndex((alpha) => isSameConfig(createRaceConfig(alpha, true), config))
  return position < 0 ? null : position
}

/** Whether a run is that of the first screen, whose settings nobody has chosen. */
export const isRace = (config: RunConfig): boolean => findSliderPosition(config) !== null
