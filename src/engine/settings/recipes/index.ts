/*
 * Applies all recipes. A recipe is a set of defaults that go together, such as those of a model or
 * a preset. Each stage returns layers of settings, which are merged by priority (../layers.ts).
 */

import { type MergedSettings, mergeLayers, type SettingsLayer } from '../layers.ts'
import type { ResolveContext } from '../types.ts'
import { suggestCifarTestSet, suggestCifarTrainingSet } from './cifar.ts'
import { suggestForData, suggestImageFormat, suggestNoFlips, suggestTextOptimizer } from './data.ts'
import {
  deriveFromChoices,
  suggestCheapestAggregation,
  suggestEvaluationsForCost,
  suggestSplitLocalTests,
} from './implied.ts'
import { suggestForModel } from './model.ts'
import {
  suggestRecipeChoices,
  suggestRecipeEvaluations,
  suggestRecipeTuning,
} from './named-stages.ts'
import {
  deriveTrainImagesFromClasses,
  deriveTrainImagesFromIndices,
  deriveWorkersFromFiles,
} from './own-files.ts'
import { shortenPeriods } from './periods.ts'
import type { RecipeStage } from './stage.ts'
import {
  suggestBatchSizesBySpeed,
  suggestForWorkerCount,
  suggestGossipMomentum,
} from './workers.ts'

/**
 * Each stage sees what the earlier ones have decided. This order is not the priority of their
 * layers: the model's recipe comes after the named recipe, which selects the model, but has the
 * lower priority.
 */
const stages: readonly RecipeStage[] = [
  suggestRecipeChoices,
  deriveWorkersFromFiles,
  suggestForData,
  suggestCifarTrainingSet,
  suggestTextOptimizer,
  suggestRecipeTuning,
  deriveFromChoices,
  suggestForModel,
  suggestImageFormat,
  suggestNoFlips,
  suggestForWorkerCount,
  suggestGossipMomentum,
  suggestBatchSizesBySpeed,
  deriveTrainImagesFromIndices,
  deriveTrainImagesFromClasses,
  suggestCheapestAggregation,
  shortenPeriods,
  suggestRecipeEvaluations,
  suggestEvaluationsForCost,
  suggestCifarTestSet,
  suggestSplitLocalTests,
]

interface Exclusions {
  /** Settings that keep their defaults, whatever the layers say. */
  droppedPaths: ReadonlySet<string>
  /** Optional layers to leave out, each identified by its `omissionNote`. */
  omittedLayers: readonly string[]
}

/** Adds the layers of all stages to the user's layers, and merges them. */
export function mergeWithRecipes(
  userLayers: readonly SettingsLayer[],
  context: ResolveContext,
  { droppedPaths, omittedLayers }: Exclusions,
): MergedSettings & { layers: SettingsLayer[] } {
  const layers = [...userLayers]
  let merged = mergeLayers(layers, droppedPaths)
  const getSuggestedConfig = () => mergeLayers(layers.slice(userLayers.length)).config
  for (const stage of stages) {
    const { config, layerValues } = merged
    const newLayers = stage({ ...context, run: config, layerValues, getSuggestedConfig })
      .filter((layer): layer is SettingsLayer => Boolean(layer))
      .filter(({ omissionNote = '' }) => !omittedLayers.includes(omissionNote))
    layers.push(...newLayers)
    if (newLayers.length > 0) merged = mergeLayers(layers, droppedPaths)
  }
  return { ...merged, layers }
}
