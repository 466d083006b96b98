/*
 * The recipe stages (stage.ts) that apply a named recipe, which is a preset (named.ts). Each returns
 * layers of settings with a lower priority than the user's choices.
 */

import { findAlgorithm, getTunedAlgorithmId } from '../../algorithms/index.ts'
import type { RunConfig } from '../fields/index.ts'
import type { SettingsLayer } from '../layers.ts'
import { parseChoices, toSettingName } from '../paths.ts'
import { countRunSteps } from '../run-length.ts'
import { type NamedRecipe, namedRecipes, recipeNames } from './named.ts'
import type { StageInput, StageLayers } from './stage.ts'

const createRecipeLayer = (values: object, omissionNote?: string): SettingsLayer => ({
  origin: 'recipe',
  values: parseChoices(values),
  omissionNote,
})

/** Returns the run's named recipe, or an empty one. */
export function findNamedRecipe(input: StageInput): Partial<NamedRecipe> {
  const { choices, fileValues, frontEnd } = input
  const impliesLinearProbe =
    choices.startFrom === 'backbone' &&
    fileValues?.startFrom !== 'backbone' &&
    frontEnd !== 'internal'
  const chosenName = choices.recipe ?? (impliesLinearProbe ? 'linear-probe' : undefined)
  const name = recipeNames.find((recipeName) => recipeName === chosenName)
  return name ? namedRecipes[name] : {}
}

/** Whether a run has the model and the algorithm for which its recipe was tuned. */
export const isRecipeTunedFor = ({ choices }: Partial<NamedRecipe>, run: RunConfig): boolean =>
  getTunedAlgorithmId(run) === choices?.algorithm?.id && run.model === choices?.model

/** Whether the run's length is given in epochs, and is at most one. */
export const isShortRun = ({ run, choices }: StageInput): boolean =>
  run.epochs > 0 && run.epochs <= 1 && !('steps' in choices)

/** Applies the settings that the recipe has for every run. */
export function suggestRecipeChoices(input: StageInput): StageLayers {
  const { choices: recipeChoices } = findNamedRecipe(input)
  if (!recipeChoices) return []
  // The user's own data replaces the recipe's data set.
  const withoutDataset = input.data && { dataset: undefined, trainImages: undefined }
  return [createRecipeLayer({ ...recipeChoices, ...withoutDataset })]
}

/**
 * Spreads the recipe's evaluations over the run. This stage must follow those that set the run's
 * length.
 */
export function suggestRecipeEvaluations(input: StageInput): StageLayers {
  const { run, choices } = input
  const { evaluationCount } = findNamedRecipe(input)
  if (evaluationCount === undefined) return []
  // A user who says when to evaluate gets exactly those evaluations.
  const hasChosenEvaluations = 'evaluateEvery' in choices || 'evaluateAveraged' in choices
  const values = {
    evaluateEvery: Math.ceil(countRunSteps(run) / evaluationCount),
    ...(!hasChosenEvaluations && { quickEvaluations: true }),
  }
  return [{ origin: 'recipe', values }]
}

/** Applies the parts of the recipe that depend on the run's model and algorithm. */
export function suggestRecipeTuning(input: StageInput): StageLayers {
  const { run, choices, formatName = toSettingName } = input
  const recipe = findNamedRecipe(input)
  const layers: SettingsLayer[] = []
  const addLayer = (values: object | undefined, omissionNote?: string) => {
    if (values) layers.push(createRecipeLayer(values, omissionNote))
  }

  if (getTunedAlgorithmId(run) === recipe.choices?.algorithm?.id) addLayer(recipe.forOwnAlgorithm)
  if (isRecipeTunedFor(recipe, run)) {
    addLayer(recipe.tuning)
    if (isShortRun(input)) addLayer(recipe.shortRunTuning)
    // Centering would change the filters of a model that is trained already. Whoever turns it off
    // gets the settings that were tuned without it.
    else if (!run.parent && choices.weightStandardization !== 'none')
      addLayer(recipe.centeredTuning)
  }
  if (run.model === recipe.choices?.model) addLayer(recipe.tuningByAlgorithm?.[run.algorithm.id])
  for (const [name, value] of Object.entries(recipe.optionalSettings ?? {}))
    addLayer({ [name]: value }, `The recipe’s ${formatName(name)} is left out`)

  const compressorId = choices['compressor.id'] ?? recipe.compression?.compressor?.id
  const asksForDenseUpdates = choices.valueBits === 32 && compressorId === 'identity'
  if (!recipe.compression || asksForDenseUpdates) return layers
  const { compressible, whyNoCompression } = findAlgorithm(run.algorithm) ?? {}
  const omissionNote = 'The recipe’s compression is left out'
  if (compressible) addLayer(recipe.compression, omissionNote)
  else if (whyNoCompression && choices.compressUpdates !== false) {
    const note = {
      field: 'compressUpdates',
      text: `${omissionNote} (the rule ${whyNoCompression}).`,
    }
    layers.push({ origin: 'recipe', values: {}, findWarnings: () => [note] })
  }
  return layers
}
