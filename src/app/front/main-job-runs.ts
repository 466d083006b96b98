/*
 * The runs that the start page offers as its *main job*, and the accuracy to expect of them. A
 * *recipe* is a named preset of settings, and a *draft* is a set of values for the form.
 */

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
  /** The model, by the name of its recipe for CIFAR-10. */
  recipe: keyof typeof mainJobTexts.models
  algorithm: keyof typeof mainJobTexts.algorithms
  length: RunLength
  dataset: keyof typeof mainJobTexts.datasets | 'shapes10'
  /** the Dirichlet parameter of the shards */
  alpha: number
}

/** The recipes are tuned for this number of workers, and every one was measured with it. */
export const DEFAULT_WORKERS = 4
/** All recipes of the start page have this α, and were measured only with it. */
export const MEASURED_ALPHA = resolveDraftConfig({ recipe: 'cifar10-resnet20' }).alpha

const baseDrafts: Record<MainJobChoice['dataset'], Record<MainJobChoice['recipe'], Draft>> = {
  cifar10: {
    'cifar10-resnet20': { recipe: 'cifar10-resnet20' },
    'cifar10-vit': { recipe: 'cifar10-vit' },
    'cifar10-lora': { recipe: 'cifar10-lora' },
  },
  cifar100: {
    'cifar10-resnet20': { recipe: 'cifar100-resnet20' },
    'cifar10-vit': { recipe: 'cifar100-vit' },
    'cifar10-lora': { recipe: 'cifar10-lora', dataset: 'cifar100' },
  },
  shapes10: {
    'cifar10-resnet20': { recipe: 'demo' },
    'cifar10-vit': { recipe: 'cifar10-vit', dataset: 'shapes10' },
    'cifar10-lora': { recipe: 'cifar10-lora', dataset: 'shapes10' },
  },
}

export function createMainJobDraft({
  recipe,
  algorithm,
  length,
  dataset,
  alpha,
}: MainJobChoice): Draft {
  const baseDraft = baseDrafts[dataset][recipe]
  const baseConfig = resolveDraftConfig(baseDraft)
  const draft: Draft = {
    ...baseDraft,
    ...(algorithm !== baseConfig.algorithm.id && { 'algorithm.id': algorithm }),
    ...(alpha !== baseConfig.alpha && { alpha: String(alpha) }),
  }
  // Shapes-10 is small, so the usual short run, a tenth of the epochs chosen for CIFAR-10, would be
  // over before anything is learned.
  if (draft.dataset === 'shapes10' && length === 'short')
    return { ...draft, epochs: String(getEpochsByRunLength(draft).fullEpochs / 2) }
  return setRunLength(draft, length)
}

/**
 * Returns the measured run with this number of workers, or else with the default number.
 * scripts/tools/headlines.mts extracts these runs from the raw results.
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
