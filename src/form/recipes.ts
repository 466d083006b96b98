/*
 * Recipes that people choose by name. Each fills in what somebody has left open, so every setting can still be changed, and takes the place of the
 * model's own recipe (engine/settings/model-recipes.ts).
 */

import { fastParts, modalityOf, modelsWithRecipe } from '../engine/index.ts'
import { type Draft, draftOf, leftToDefaults, recipeOf, withoutModelRecipe } from './draft.ts'

export const recipeNames = ['usual', 'fast', 'photos'] as const
export type RecipeName = (typeof recipeNames)[number]

const fastDraft: Draft = { model: 'fast-bn', ...draftOf(fastParts) }

/**
 * What each recipe sets, by path of the field. The fast one is for about a minute on two cores, with four workers. The backbone needs as long
 * for its thousand pictures.
 */
export const recipes: Readonly<Record<RecipeName, Draft>> = {
  usual: {},
  fast: { ...fastDraft, trainImages: '50000', steps: '160', batchSize: '64', learningRate: '0.2' },
  photos: { startFrom: 'photos', model: 'logistic', trainImages: '800', testImages: '200' },
}

/** Returns the recipe that a draft follows, whatever its length and size; null if it has only some of the fast one's parts, as other models' recipes do. */
export function recipeIn(draft: Draft): RecipeName | null {
  if (modalityOf({ startFrom: draft.startFrom }).needsBackbone) return 'photos'
  const filled = { ...recipeOf(draft), ...draft }
  const parts = Object.entries(fastDraft)
  if (parts.every(([path, value]) => String(filled[path]) === String(value))) return 'fast'
  return parts.some(([path, value]) => filled[path] === value) ? null : 'usual'
}

/** Returns the draft with another recipe. What the earlier one has set goes with it, and so does a model that has its own. */
export function withRecipe(draft: Draft, name: RecipeName): Draft {
  const { dataset } = draft
  const before = {
    ...withoutModelRecipe({ ...recipes.fast, dataset }),
    ...(modalityOf({ startFrom: draft.startFrom }).needsBackbone && recipes.photos),
  }
  const isBefore = ([path, value]: [string, string | boolean]) =>
    path === 'model' ? value === before.model || hasRecipe(value) : path !== 'dataset' && String(value) === String(before[path])
  const others = Object.entries(leftToDefaults(draft)).filter((entry) => !isBefore(entry))
  return withoutModelRecipe({ ...Object.fromEntries(others), ...recipes[name] })
}

const hasRecipe = (model: unknown) => modelsWithRecipe.some((name) => name === model)

export const FULL_EPOCHS = 10

/** `short` is what a run has if nobody says how long it is. */
export type RunLength = 'short' | 'full'

export function withLength(draft: Draft, length: RunLength): Draft {
  const { steps: _steps, epochs: _epochs, ...others } = leftToDefaults(draft)
  return length === 'full' ? { ...others, epochs: String(FULL_EPOCHS) } : others
}

/** Null for a length that somebody has typed. */
export function lengthIn(draft: Draft): RunLength | null {
  const { steps, epochs } = leftToDefaults(draft)
  if (Number(epochs) === FULL_EPOCHS) return 'full'
  return steps === undefined && epochs === undefined ? 'short' : null
}
