/*
 * Recipes that people choose by name. Each fills in what somebody has left open, so every setting can still be changed, and takes the place of the
 * model's own recipe (engine/settings/model-recipes.ts).
 */

import { fastParts, modalityOf, modelsWithRecipe } from '../engine/index.ts'
import { type Draft, draftOf, leftToDefaults, recipeOf, withoutModelRecipe } from './draft.ts'

export const recipeNames = ['usual', 'fast', 'slow-network', 'photos'] as const
export type RecipeName = (typeof recipeNames)[number]

const fastDraft: Draft = { model: 'fast-bn', ...draftOf(fastParts) }

/** The signs of a gradient's largest entries go to a server, and those of the mean come back. */
export const forSlowNetworks = {
  algorithm: { id: 'd-muon', beta: 0.9 },
  learningRate: 0.025,
  compressUpdates: true,
  compressor: { id: 'chunk-top-k', ratio: 0.1, chunkSize: 4_096 },
  valueBits: 1,
  aggregation: 'server',
  compressDownlink: true,
} as const

/**
 * What each recipe sets, by path of the field. The fast one is for about a minute on two cores, with four workers. The backbone needs as long
 * for its thousand pictures. The one for slow networks is the leaderboard's first entry (docs/few-bytes.md).
 */
export const recipes: Readonly<Record<RecipeName, Draft>> = {
  usual: {},
  fast: { ...fastDraft, trainImages: '50000', steps: '160', batchSize: '64', learningRate: '0.2' },
  'slow-network': {
    ...fastDraft,
    ...draftOf(forSlowNetworks),
    ...draftOf({ model: 'fast-narrow-bn', trainImages: 50_000, steps: 384, batchSize: 48 }),
    ...draftOf({ biasRate: 1, weightDecay: 0.01, freezeBatchNorm: 0.65, calibrationImages: 512 }),
  },
  photos: { startFrom: 'photos', model: 'logistic', trainImages: '800', testImages: '200' },
}

/** Returns the recipe that a draft follows, whatever its length and size; null if it has only some of the fast one's parts, as other models' recipes do. */
export function recipeIn(draft: Draft): RecipeName | null {
  if (modalityOf({ startFrom: draft.startFrom }).needsBackbone) return 'photos'
  if (draft['algorithm.id'] === 'd-muon' && String(draft.compressUpdates) === 'true') return 'slow-network'
  const filled = { ...recipeOf(draft), ...draft }
  const parts = Object.entries(fastDraft)
  if (parts.every(([path, value]) => String(filled[path]) === String(value))) return 'fast'
  return parts.some(([path, value]) => filled[path] === value) ? null : 'usual'
}

/** Returns the draft with another recipe. What the earlier one has set goes with it, and so does a model that has its own. */
export function withRecipe(draft: Draft, name: RecipeName): Draft {
  const { dataset } = draft
  // With another algorithm, a draft no longer follows the recipe for slow networks, but it still has its values.
  const earlier =
    draft.model === recipes['slow-network'].model && String(draft.compressUpdates) === 'true' ? 'slow-network' : recipeIn(draft)
  const before = { ...withoutModelRecipe({ ...recipes.fast, dataset }), ...recipes[earlier ?? 'usual'] }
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
