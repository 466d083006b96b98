/*
 * Suggests what to train after a run: the same at full length, and two control experiments that
 * each differ from it in one thing. They depend only on the run's settings, not on the form. A
 * *draft* is a set of form values, and a *recipe* is a named preset of settings.
 */

import {
  getDataTraits,
  getEffectiveOptimizer,
  isSameConfig,
  type RecipeName,
  type RunConfig,
  recipeNames,
  resetMeasuredBatchSizes,
  usesClientSampling,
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

interface ControlExperiment {
  kind: Exclude<NextRun['kind'], 'full'>
  settings: object
}

/**
 * @param shownConfig the run on screen, which is not suggested again if it is one of the controls
 */
export function suggestNextRuns(
  originalConfig: RunConfig,
  shownConfig = originalConfig,
): NextRun[] {
  if (!canRepeat(originalConfig)) return []
  const originalDraft = toDraftWithRecipe(resetMeasuredBatchSizes(originalConfig))
  const recipeChoice = originalDraft.recipe ? { recipe: originalDraft.recipe } : {}
  const runs: NextRun[] = listControlExperiments(originalConfig)
    .filter((control) => !matchesControlExperiment(shownConfig, control))
    .map(({ kind, settings }) => ({
      kind,
      draft: findMinimalDraft(settings, undefined, recipeChoice),
    }))
  const fullLengthDraft = setRunLength(originalDraft, 'full')
  if (originalDraft.recipe && resolveDraftConfig(fullLengthDraft).steps > originalConfig.steps)
    runs.unshift({ kind: 'full', draft: fullLengthDraft })
  return runs.filter(({ draft }) => checkDraft(draft).config !== null)
}

/**
 * Finds the latest earlier run for which this one is a control. Suggestions start from that
 * original, because a control of a control would differ from it in two things.
 * @param storedRuns newest first
 */
export function findOriginalRun<Run extends Pick<StoredRun, 'id' | 'config' | 'end'>>(
  { id, config }: Pick<StoredRun, 'id' | 'config'>,
  storedRuns: readonly Run[],
): Run | undefined {
  const earlierRuns = storedRuns.slice(storedRuns.findIndex((run) => run.id === id) + 1)
  // A cheap filter comes first, because comparing with a control experiment takes milliseconds, and
  // there may be hundreds of runs.
  const isSimilar = (other: RunConfig) =>
    (['model', 'workers', 'steps', 'seed', 'learningRate'] as const).every(
      (field) => other[field] === config[field],
    )
  return earlierRuns.find(
    (run) =>
      run.end === 'finished' &&
      isSimilar(run.config) &&
      listControlExperiments(run.config).some((control) =>
        matchesControlExperiment(config, control),
      ),
  )
}

/**
 * Runs on user data, cross-device runs and runs that start from another run's model (`parent`) get
 * no suggestions.
 */
const canRepeat = (config: RunConfig) =>
  getDataTraits(config).isLoadable && !usesClientSampling(config) && !config.parent

const matchesControlExperiment = (config: RunConfig, { settings }: ControlExperiment) =>
  isSameConfig(resetMeasuredBatchSizes(config), resolveDraftConfig(toDraft(settings)))

function listControlExperiments(originalConfig: RunConfig): ControlExperiment[] {
  if (originalConfig.workers === 1 || !canRepeat(originalConfig)) return []
  const config = resetMeasuredBatchSizes(originalConfig)
  const controls: ControlExperiment[] = []
  if (config.partition !== 'iid')
    controls.push({ kind: 'iid', settings: { ...config, partition: 'iid' } })
  const settingsWithoutTracking = findSettingsWithoutTracking(config)
  if (settingsWithoutTracking)
    controls.push({ kind: 'withoutTracking', settings: { ...config, ...settingsWithoutTracking } })
  return controls
}

/**
 * Converts a configuration to a draft. A configuration does not record its recipe, so this uses one
 * if that makes the draft shorter.
 */
function toDraftWithRecipe(config: RunConfig): Draft {
  const draft = findMinimalDraft(config)
  if (draft.recipe) return draft
  // `findMinimalDraft` only tries the recipes for the run's model, but a recipe can be run with any.
  const recipe = findClosestRecipe(config)
  // The recipe 'usual' is the default, which the draft need not name.
  if (recipe === 'usual') return draft
  const withRecipe = findMinimalDraft(config, undefined, { recipe })
  return Object.keys(withRecipe).length < Object.keys(draft).length ? withRecipe : draft
}

/**
 * Returns the recipe that reproduces the most of these settings, given their model, algorithm and
 * length.
 */
function findClosestRecipe(config: RunConfig): RecipeName {
  const { model, algorithm, workers, epochs, steps } = config
  const baseDraft = toDraft({ model, algorithm, workers, ...(epochs > 0 ? { epochs } : { steps }) })
  const targetFields = Object.entries(toDraft(config))
  const matchCounts = recipeNames.map((recipe) => {
    const recipeDraft = toDraft(resolveDraftConfig({ ...baseDraft, recipe }))
    return targetFields.filter(([path, value]) => recipeDraft[path] === value).length
  })
  return recipeNames[matchCounts.indexOf(Math.max(...matchCounts))]
}

/**
 * Returns the settings that turn gradient tracking off and keep the optimizer, or null if there is
 * no tracking to turn off.
 */
function findSettingsWithoutTracking(config: RunConfig): object | null {
  const { algorithm } = config
  if (algorithm.id === 'gt-muon' || algorithm.id === 'gt-dsgd')
    return { algorithm: { id: 'd-psgd' }, optimizer: getEffectiveOptimizer(config) }
  if (algorithm.id === 'gt-dsum' && algorithm.trackingStrength !== 0)
    return { algorithm: { ...algorithm, trackingStrength: 0 } }
  return null
}
