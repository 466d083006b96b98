/* The runs that the start page offers, and the accuracy to expect of them. */

import {
  type Draft,
  getEpochsByRunLength,
  type RunLength,
  resolveDraftConfig,
  setRunLength,
} from '../../library/index.ts'
import measuredRuns from './measured-runs.json'
import type { mainJobTexts } from './texts.ts'

export interface MainJobChoice {
  recipe: keyof typeof mainJobTexts.models
  algorithm: keyof typeof mainJobTexts.algorithms
  length: RunLength
  dataset: 'cifar10' | 'shapes10'
  /** the Dirichlet parameter of the shards */
  alpha: number
}

/** The recipes are tuned for so many, and all measurements include this number. */
export const DEFAULT_WORKERS = 4
/** All recipes of the start page have this α, and were measured only with it. */
export const MEASURED_ALPHA = resolveDraftConfig({ recipe: 'cifar10-resnet20' }).alpha

const withoutCifar: Record<MainJobChoice['recipe'], Draft> = {
  'cifar10-resnet20': { recipe: 'demo' },
  'cifar10-vit': { recipe: 'cifar10-vit', dataset: 'shapes10' },
  'cifar10-lora': { recipe: 'cifar10-lora', dataset: 'shapes10' },
}

export function draftMainJob({ recipe, algorithm, length, dataset, alpha }: MainJobChoice): Draft {
  const base: Draft = dataset === 'cifar10' ? { recipe } : withoutCifar[recipe]
  const planned = resolveDraftConfig(base)
  const draft: Draft = {
    ...base,
    ...(algorithm !== planned.algorithm.id && { 'algorithm.id': algorithm }),
    ...(alpha !== planned.alpha && { alpha: String(alpha) }),
  }
  // There are few shapes, so a tenth of the epochs that were chosen for CIFAR-10 would be over
  // before anything is learned.
  if (draft.dataset === 'shapes10' && length === 'short')
    return { ...draft, epochs: String(getEpochsByRunLength(draft).fullEpochs / 2) }
  return setRunLength(draft, length)
}

/**
 * The measured run with this number of workers, or else with four. scripts/tools/headlines.mts
 * takes them from the raw data.
 */
export function findMeasuredRun(
  { recipe, algorithm, length, dataset, alpha }: MainJobChoice,
  workers: number,
) {
  if (alpha !== MEASURED_ALPHA) return undefined
  const runs = measuredRuns.filter(
    ({ name }) => name === `${recipe} ${algorithm} ${length} ${dataset}`,
  )
  return (
    runs.find((run) => run.workers === workers) ??
    runs.find((run) => run.workers === DEFAULT_WORKERS)
  )
}
