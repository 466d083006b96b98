/*
 * What is worth training after a run: the same at full length, and two controls that each differ
 * from it in one thing. All follow from the run's settings, so every page that shows it offers the
 * same, whatever its form says.
 */

import {
  hasClients,
  isSameConfig,
  optimizerOf,
  type RecipeName,
  type RunConfig,
  recipeNames,
  resetMeasuredBatchSizes,
  userDataOf,
} from '../../../engine/index.ts'
import {
  checkDraft,
  type Draft,
  findMinimalDraft,
  resolveDraftConfig,
  setRunLength,
  toDraft,
} from '../../../library/index.ts'
import type { StoredRun } from '../../record/past-runs/stored-run.ts'

export interface NextRun {
  kind: 'full' | 'iid' | 'withoutTracking'
  draft: Draft
}

interface Control {
  kind: Exclude<NextRun['kind'], 'full'>
  settings: object
}

/** @param shown the run on screen, which is not suggested again if it is one of the controls */
export function suggestNextRuns(original: RunConfig, shown = original): NextRun[] {
  if (!canRepeat(original)) return []
  const same = draftWithRecipe(resetMeasuredBatchSizes(original))
  const recipe = same.recipe ? { recipe: same.recipe } : {}
  const runs: NextRun[] = listControls(original)
    .filter((control) => !isControl(shown, control))
    .map(({ kind, settings }) => ({ kind, draft: findMinimalDraft(settings, undefined, recipe) }))
  const full = setRunLength(same, 'full')
  if (same.recipe && resolveDraftConfig(full).steps > original.steps)
    runs.unshift({ kind: 'full', draft: full })
  return runs.filter(({ draft }) => checkDraft(draft).config !== null)
}

/**
 * The last earlier run of which this one is a control; undefined if there is none. A control of a
 * control would differ from that original in two things.
 * @param kept newest first
 */
export function findOriginalRun<Kept extends Pick<StoredRun, 'id' | 'config' | 'end'>>(
  { id, config }: Pick<StoredRun, 'id' | 'config'>,
  kept: readonly Kept[],
): Kept | undefined {
  const earlier = kept.slice(kept.findIndex((run) => run.id === id) + 1)
  // Resolving a control takes milliseconds, and there may be hundreds of runs.
  const isSimilar = (other: RunConfig) =>
    (['model', 'workers', 'steps', 'seed', 'learningRate'] as const).every(
      (field) => other[field] === config[field],
    )
  return earlier.find(
    (run) =>
      run.end === 'finished' &&
      isSimilar(run.config) &&
      listControls(run.config).some((control) => isControl(config, control)),
  )
}

const canRepeat = (config: RunConfig) =>
  !userDataOf(config) && !hasClients(config) && !config.parent

const isControl = (config: RunConfig, { settings }: Control) =>
  isSameConfig(resetMeasuredBatchSizes(config), resolveDraftConfig(toDraft(settings)))

function listControls(original: RunConfig): Control[] {
  if (original.workers === 1 || !canRepeat(original)) return []
  const config = resetMeasuredBatchSizes(original)
  const controls: Control[] = []
  if (config.partition !== 'iid')
    controls.push({ kind: 'iid', settings: { ...config, partition: 'iid' } })
  const untracked = removeTracking(config)
  if (untracked) controls.push({ kind: 'withoutTracking', settings: { ...config, ...untracked } })
  return controls
}

/** A run's settings do not say from which recipe they came, so this takes one that saves choices. */
function draftWithRecipe(config: RunConfig): Draft {
  const draft = findMinimalDraft(config)
  if (draft.recipe) return draft
  // `findMinimalDraft` only tries the recipes for the run's model, but a recipe can be run with any.
  const recipe = findClosestRecipe(config)
  const withRecipe = recipe === 'usual' ? draft : findMinimalDraft(config, undefined, { recipe })
  return Object.keys(withRecipe).length < Object.keys(draft).length ? withRecipe : draft
}

/** The recipe that gives the most of these settings to a run of their model, algorithm and length. */
function findClosestRecipe(config: RunConfig): RecipeName {
  const { model, algorithm, workers, epochs, steps } = config
  const given = toDraft({ model, algorithm, workers, ...(epochs > 0 ? { epochs } : { steps }) })
  const wanted = Object.entries(toDraft(config))
  const matchCounts = recipeNames.map((recipe) => {
    const planned = toDraft(resolveDraftConfig({ ...given, recipe }))
    return wanted.filter(([path, value]) => planned[path] === value).length
  })
  return recipeNames[matchCounts.indexOf(Math.max(...matchCounts))]
}

/**
 * The settings that turn gradient tracking off and keep the optimizer. Null if there is none to
 * turn off.
 */
function removeTracking(config: RunConfig): object | null {
  const { algorithm } = config
  if (algorithm.id === 'gt-muon' || algorithm.id === 'gt-dsgd')
    return { algorithm: { id: 'd-psgd' }, optimizer: optimizerOf(config) }
  if (algorithm.id === 'gt-dsum' && algorithm.trackingStrength !== 0)
    return { algorithm: { ...algorithm, trackingStrength: 0 } }
  return null
}
