/* The runs that the start page offers, and the accuracy to expect of them. */

import {
  type Draft,
  lengthsOf,
  plannedIn,
  type RunLength,
  withLength,
} from '../../library/index.ts'
import measuredRuns from './measured-runs.json'
import type { mainJobTexts } from './texts.ts'

export interface MainJobChoice {
  recipe: keyof typeof mainJobTexts.models
  algorithm: keyof typeof mainJobTexts.algorithms
  length: RunLength
  dataset: 'cifar10' | 'shapes10'
}

/** The recipes are tuned for so many, and all measurements include this number. */
const DEFAULT_WORKERS = 4

const withoutCifar: Record<MainJobChoice['recipe'], Draft> = {
  'cifar10-resnet20': { recipe: 'demo' },
  'cifar10-vit': { recipe: 'cifar10-vit', dataset: 'shapes10' },
  'cifar10-lora': { recipe: 'cifar10-lora', dataset: 'shapes10' },
}

export function draftMainJob({ recipe, algorithm, length, dataset }: MainJobChoice): Draft {
  const base: Draft = dataset === 'cifar10' ? { recipe } : withoutCifar[recipe]
  const draft: Draft =
    plannedIn(base).algorithm.id === algorithm ? base : { ...base, 'algorithm.id': algorithm }
  // There are few shapes, so a tenth of the epochs that were chosen for CIFAR-10 would be over
  // before anything is learned.
  if (draft.dataset === 'shapes10' && length === 'short')
    return { ...draft, epochs: String(lengthsOf(draft).fullEpochs / 2) }
  return withLength(draft, length)
}

/**
 * The measured run with this number of workers, or else with four. scripts/tools/headlines.mts
 * takes them from the raw data.
 */
export function findMeasuredRun(
  { recipe, algorithm, length, dataset }: MainJobChoice,
  workers: number,
) {
  const runs = measuredRuns.filter(
    ({ name }) => name === `${recipe} ${algorithm} ${length} ${dataset}`,
  )
  return (
    runs.find((run) => run.workers === workers) ??
    runs.find((run) => run.workers === DEFAULT_WORKERS)
  )
}
