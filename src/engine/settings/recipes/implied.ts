/* Recipe stages (stage.ts) for settings that follow from other settings. */

import { findAlgorithm } from '../../algorithms/index.ts'
import { hasSecureAggregation } from '../../protection/privacy.ts'
import { type RunConfig, settingNameByPath } from '../fields/index.ts'
import type { SettingsLayer } from '../layers.ts'
import { filterValues } from '../paths.ts'
import { hasGlobalAverages } from '../rounds.ts'
import { countRunSteps, countStepsInBudget } from '../run-length.ts'
import type { StageInput, StageLayers } from './stage.ts'

/**
 * Lets the user's length replace one in another unit that a recipe or file has, and turns compression on if the
 * user asks for fewer than 32 bits per value.
 */
export function deriveFromChoices({ run, choices }: StageInput): StageLayers {
  const layers: SettingsLayer[] = []
  const hasChosenLength = 'steps' in choices || Boolean(choices.epochs || choices.megabytes)
  for (const unit of ['epochs', 'megabytes'] as const)
    if (hasChosenLength && !(unit in choices) && run[unit] > 0)
      layers.push({ origin: 'implied', values: { [unit]: 0 } })

  const needsCompression =
    Number(choices.valueBits) < 32 && !('compressUpdates' in choices) && !run.compressUpdates
  if (needsCompression && findAlgorithm(run.algorithm)?.compressible) {
    const hasChosenCompressor = Object.keys(choices).some(
      (path) => settingNameByPath.get(path) === 'compressor',
    )
    layers.push({
      origin: 'implied',
      values: {
        compressUpdates: true,
        ...(!hasChosenCompressor && { 'compressor.id': 'identity' }),
      },
      omissionNote: 'Updates are not compressed',
    })
  }
  return layers
}

/**
 * If a recipe tests local models on fewer examples to save time, gives each worker another part of
 * the test set, so that together they still cover all of it.
 */
export function suggestSplitLocalTests({ run, choices }: StageInput): StageLayers {
  const isLimitedByRecipe =
    !('ownModelTests' in choices) && (run.ownModelTests > 0 || run.quickEvaluations)
  if (!isLimitedByRecipe) return []
  return [{ origin: 'dataset', values: { splitLocalTests: true } }]
}

/**
 * Gives a run with a budget the aggregation that buys the most steps. All compute the exact mean,
 * and all-gather would cost N / 2 times the bytes of the others.
 */
export function suggestCheapestAggregation({ run, choices, fileValues }: StageInput): StageLayers {
  const isNamed = 'aggregation' in choices || (fileValues && run.aggregation !== 'all-gather')
  if (!choices.megabytes || isNamed || !hasGlobalAverages(run)) return []
  const candidates: RunConfig['aggregation'][] = [run.aggregation, 'server']
  // A ring passes on partial sums, which neither masks nor a defense can work with.
  const isProtected = hasSecureAggregation(run) || run.robustAggregation !== 'none'
  if (!isProtected && run.attack === 'none') candidates.push('ring')
  const steps = candidates.map((aggregation) => countStepsInBudget({ ...run, aggregation }) ?? 0)
  const aggregation = run.compressDownlink
    ? 'server'
    : candidates[steps.indexOf(Math.max(...steps))]
  return [aggregation !== run.aggregation && { origin: 'implied', values: { aggregation } }]
}

/** The points of the curve of a run whose length follows from a budget. */
const EVALUATIONS_IN_BUDGET = 10
const MAX_HELD_OUT_EXAMPLES = 5_000

/**
 * Evaluates a run with a budget often enough for a curve, however many steps it gets. A target
 * needs the averaged model's accuracy at every evaluation, and a stop needs a validation set.
 */
export function suggestEvaluationsForCost({ run, choices }: StageInput): StageLayers {
  const values = {
    ...(Number(choices.megabytes) > 0 && {
      evaluateEvery: Math.ceil(countRunSteps(run) / EVALUATIONS_IN_BUDGET),
    }),
    ...(Number(choices.targetAccuracy) > 0 && {
      evaluateAveraged: 'always',
      quickEvaluations: false,
    }),
    ...(run.stopAtTarget &&
      run.heldOutImages === 0 && {
        heldOutImages: Math.min(MAX_HELD_OUT_EXAMPLES, Math.ceil(run.trainImages / 10)),
      }),
  }
  const unchosenValues = filterValues(values, (path) => !(path in choices))
  return Object.keys(unchosenValues).length > 0
    ? [{ origin: 'implied', values: unchosenValues }]
    : []
}
