/*
 * The *race* is the demo on the start page: the same six workers train twice on the same images,
 * once alone and once with gossip. This file defines its settings and its results, which come from
 * a recording (record-races.mts) or from a run in this tab.
 */

import { isSameConfig, parseRunConfig, type RunConfig } from '../../../engine/index.ts'

/** One evaluation of all workers. */
export interface RaceEvaluation {
  step: number
  /** mean accuracy of the workers' local models, from 0 to 1 */
  accuracy: number
  /**
   * each worker's predictions for the displayed test images, with one class digit per image, such
   * as '3071'. The name of this key is fixed by the stored recordings
   */
  takes?: readonly string[]
}

export interface Race {
  alone: readonly RaceEvaluation[]
  together: readonly RaceEvaluation[]
}

/**
 * The Dirichlet alpha at each position of the demo's slider, from IID shards to a few classes per
 * worker.
 */
export const RACE_ALPHAS = [100, 1, 0.4, 0.15, 0.05] as const

const RACE_WORKERS = 6

export const createRaceConfig = (alpha: number, mode: keyof Race): RunConfig =>
  parseRunConfig({
    dataset: 'shapes10',
    workers: RACE_WORKERS,
    alpha,
    model: 'cnn-tiny',
    trainImages: 3_000,
    testImages: 200,
    batchSize: 16,
    learningRate: 0.02,
    steps: 160,
    evaluateEvery: 10,
    topology: 'exponential',
    algorithm:
      mode === 'together' ? { id: 'd-sum', localSteps: 1, mixMomentum: true } : { id: 'local' },
  })

/** Returns the slider's position for a run of the race, or null for any other run. */
export function findSliderPosition(config: RunConfig): number | null {
  const position = RACE_ALPHAS.findIndex((alpha) =>
    isSameConfig(createRaceConfig(alpha, 'together'), config),
  )
  return position < 0 ? null : position
}

export const isRaceConfig = (config: RunConfig): boolean => findSliderPosition(config) !== null
