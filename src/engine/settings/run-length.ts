/* Turns the length of a run, in whichever unit it is given, into steps. */

import { stepsPerRound } from '../algorithms/index.ts'
import { catchLabError } from '../base/errors.ts'
import { ConfigError } from './errors.ts'
import { countRoundsPerEpoch, getProgressUnit, usesClientSampling } from './fields/clients.ts'
import type { RunConfig } from './fields/index.ts'
import { countImagesPerWorker, MAX_STEPS } from './fields/training.ts'
import { describeNetwork } from './rounds.ts'
import { createUploadPredictor } from './upload.ts'

/** The settings that each say how long a run is. A later one that is not 0 replaces earlier ones. */
export const lengthSettings = ['steps', 'epochs', 'megabytes'] as const
export const isLengthSetting = (path: string): boolean =>
  lengthSettings.some((name) => name === path)

/**
 * Returns the number of gradient steps for each worker. As in BatchStream, an epoch consists of the
 * whole batches in a shard of the mean size. With clients, each step is
 * a round.
 */
export function countRunSteps(run: RunConfig): number {
  const { epochs, steps, rounds, megabytes } = run
  if (usesClientSampling(run) && rounds > 0) return rounds
  if (megabytes > 0) return countStepsInBudget(run) || steps
  if (epochs === 0) return steps
  return Math.max(1, Math.round(epochs * countStepsPerEpoch(run)))
}

export const countStepsPerEpoch = (run: RunConfig): number =>
  usesClientSampling(run)
    ? countRoundsPerEpoch(run)
    : Math.floor(countImagesPerWorker(run) / run.batchSize)

/**
 * Returns the steps of as many whole rounds as fit into the budget, which may be none, or more than
 * a run can have. Returns null if the run's model or topology is invalid.
 */
export function countStepsInBudget(run: RunConfig): number | null {
  const predictUpload = catchLabError(() => createUploadPredictor(run))
  if (typeof predictUpload === 'string') return null
  const roundLength = stepsPerRound(run)
  // A binary search, because a rule may send more in some rounds than in others.
  let [fitting, tooMany] = [0, Math.ceil(MAX_STEPS / roundLength) + 2]
  while (tooMany - fitting > 1) {
    const rounds = Math.floor((fitting + tooMany) / 2)
    if (predictUpload(rounds * roundLength) <= 1e6 * run.megabytes) fitting = rounds
    else tooMany = rounds
  }
  return fitting * roundLength
}

export const describeLength = (run: RunConfig): string =>
  `the run’s ${countRunSteps(run)} ${getProgressUnit(run)}s`

export const describeBudget = (run: RunConfig): string =>
  `${run.megabytes} MB buy ${run.steps} steps with ${describeNetwork(run)}`

/** @throws ConfigError if the user has given the length in two units */
export function refuseTwoLengths(
  choices: Readonly<Record<string, unknown>>,
  formatName: (path: string) => string = String,
): void {
  const [first, second] = lengthSettings.filter((name) => name in choices)
  if (!second) return
  const message = `got ${choices[second]}, but ${formatName(first)} says already how long the run is`
  throw new ConfigError([{ field: second, message }])
}
