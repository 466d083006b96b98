/* Settings that belong together. A recipe fills in what somebody has left open, so each of them can still be changed. */

import type { Draft } from './draft.ts'

export const recipeNames = ['usual', 'fast', 'photos'] as const
export type RecipeName = (typeof recipeNames)[number]

/** What makes the fast recipe: the parts of K. Jordan, "94% on CIFAR-10 in 3.29 Seconds on a Single GPU" (arXiv 2404.00498). */
const fastParts: Draft = {
  model: 'fast-bn',
  whitening: true,
  identityStart: true,
  biasRate: '64',
  labelSmoothing: '0.2',
  schedule: 'triangle',
  mirroring: 'alternate',
  cropBy: '2',
  cropFill: 'reflection',
  weightDecay: '0.00133',
}

/**
 * What each recipe sets, by path of the field. The fast one is for about a minute on two cores, with four workers. The photo network needs as long
 * for its thousand pictures.
 */
export const recipes: Readonly<Record<RecipeName, Draft>> = {
  usual: {},
  fast: { ...fastParts, trainImages: '50000', steps: '160', batchSize: '64', learningRate: '0.2' },
  photos: { startFrom: 'photos', model: 'logistic', trainImages: '800', testImages: '200' },
}

/** Returns the recipe that a draft follows, whatever its length and size; null if it has only some of the fast one's parts. */
export function recipeIn(draft: Draft): RecipeName | null {
  if (draft.startFrom === 'photos') return 'photos'
  const parts = Object.entries(fastParts)
  if (parts.every(([path, value]) => String(draft[path]) === String(value))) return 'fast'
  return parts.some(([path, value]) => draft[path] === value) ? null : 'usual'
}

/** Returns the draft with another recipe. What the earlier one has set goes with it. */
export function withRecipe(draft: Draft, name: RecipeName): Draft {
  const before = { ...recipes.fast, ...(draft.startFrom === 'photos' && recipes.photos) }
  const others = Object.entries(draft).filter(([path, value]) => String(value) !== String(before[path]))
  return { ...Object.fromEntries(others), ...recipes[name] }
}
