/*
 * Defines what each version of the settings means. Settings are stored in config.json, recordings,
 * checkpoints, links, lessons and sweeps, each with its version. The resolver asks
 * `getVersionRules` for whatever differs between versions, and compares no version itself. A
 * version switch, such as `trainerVersion`, is a setting whose lower values reproduce earlier
 * behavior.
 */

import { findAlgorithm, getEffectiveOptimizer } from '../../algorithms/index.ts'
import { getOwnIndices } from '../../data/own-indices.ts'
import type { FrozenMode } from '../../data/stored-images.ts'
import { findUserData } from '../../modalities/index.ts'
import { optimizers } from '../../optimizers/index.ts'
import { findDifferentialPrivacy } from '../../protection/privacy.ts'
import {
  dropIf,
  dropLenientlyIf,
  dropStrictlyIf,
  explainNonImageData,
  refuseIf,
} from '../constraints/constraint.ts'
import { hasOwnLayersWithoutBatchNorm } from '../constraints/training.ts'
import { differsFromDrawVersion4, needsBalancedGroups } from '../fields/data.ts'
import type { RunConfig, RunConfigInput } from '../fields/index.ts'
import { type SettingValues, toSettingPath } from '../paths.ts'
import { fastCnnSettings } from '../recipes/model.ts'
import {
  type NamedRecipe,
  namedRecipes,
  type RecipeName,
  slowNetworkSettings,
} from '../recipes/named.ts'
import { hasQuickEvaluations } from '../rounds.ts'
import type { ResolvedSettings, ResolveOptions } from '../types.ts'
import { getRunBehavior } from './behavior.ts'
import type { VersionRules } from './version-rules.ts'

/**
 * The entry at index v returns the defaults that version v was the last to have. When you change a
 * default or the meaning of a field, add a version, so that settings without this field keep their
 * meaning.
 */
const formerDefaults: readonly ((run: RunConfig) => SettingValues)[] = [
  // Stored configurations of version 0 have every field, but a link or a sweep can name version 0
  // and leave some out.
  () => ({ evaluateAveraged: 'always', 'algorithm.nesterov': false }),
  // Version 1 evaluated at exact multiples of `evaluateEvery`, even if workers were in the middle
  // of a round.
  () => ({ evaluateBetweenRounds: false }),
  // In version 2, the momentum of GT-DSUM followed every gradient.
  () => ({ 'algorithm.momentumChanges': 'each-step' }),
  // In version 3, robust aggregation did not know the number of attackers, and DiLoCo did not weigh
  // workers.
  (run) => ({
    'algorithm.weighted': false,
    ...(run.defence !== 'none' && { defendAgainst: 'fixed-share' }),
  }),
  // In version 4, FedAdagrad had FedAdam's momentum, and small shards and the candidates of client
  // sampling were drawn without regard to the number of images.
  (run) => ({
    ...(run.algorithm.id === 'fedadagrad' && { 'algorithm.outerBeta': 0.9 }),
    ...(run.sizeAlpha + run.candidates > 0 && { drawVersion: 4 }),
  }),
  // In version 5, user data was prepared in another way, and SparseLoCo averaged over all workers.
  (run) => ({ 'algorithm.overSenders': false, ...(findUserData(run) && { pipelineVersion: 5 }) }),
  // In version 6, workers trained in another way: docs/reference/compatibility.md has the
  // differences.
  (run) => ({
    ...(differsFromTrainerVersion6(run) && { trainerVersion: 6 }),
    ...(findUserData(run) && findDifferentialPrivacy(run) && { repeatableNoise: true }),
  }),
  // In versions 7 to 9, only recipes and switches differed: see `getVersionRules`.
  () => ({}),
  () => ({}),
  () => ({}),
]

export const CONFIG_VERSION = formerDefaults.length

export const isConfigVersion = (version: unknown): version is number =>
  Number.isInteger(version) && Number(version) >= 0 && Number(version) <= CONFIG_VERSION

/** Whether `trainerVersion` can make a difference. */
const dependsOnTrainerVersion = (run: RunConfig) =>
  differsFromTrainerVersion6(run) || freezesBatchNorm(run) || hasQuickEvaluations(run)

export const freezesBatchNorm = (run: RunConfig): boolean =>
  run.freezeBatchNorm > 0 && !hasOwnLayersWithoutBatchNorm(run)

/** Returns how a run computes BatchNorm once it is frozen, or undefined if it never is. */
export function findFrozenMode(run: RunConfig): FrozenMode | undefined {
  if (freezesBatchNorm(run)) return getRunBehavior(run).foldsBatchNorm ? 'folded' : 'frozen'
}

/** Whether `trainerVersion` 6 and 7 give different results for this run. */
export function differsFromTrainerVersion6(run: RunConfig): boolean {
  const { partners, reliesOnConservedSum, commonModel, recipe } = findAlgorithm(run.algorithm) ?? {}
  return (
    ['adamw', 'muon', 'muon-sgd'].includes(getEffectiveOptimizer(run).id) ||
    (run.compressUpdates && partners === 'neighbors') ||
    (run.dropRate > 0 && Boolean(reliesOnConservedSum)) ||
    (run.freezeBatchNorm > 0 && Boolean(commonModel)) ||
    (run.calibrationImages > 0 && partners === 'nobody') ||
    run.personal !== 'none' ||
    (run.fineTuneSteps > 0 && recipe?.rateFactor !== undefined)
  )
}

/**
 * Whether the user's data is read as in release 0.1.0. This takes unresolved choices, because the
 * data must be read before the configuration can be resolved.
 */
export const usesLegacyPipeline = (
  choices: { pipelineVersion?: unknown },
  version: unknown = CONFIG_VERSION,
): boolean => Number(choices.pipelineVersion ?? version) <= 5

export const versionSwitchConstraints = [
  dropLenientlyIf(
    'drawVersion',
    (run) =>
      !differsFromDrawVersion4(run) &&
      !needsBalancedGroups(run) &&
      'all versions draw this run’s shards and clients alike',
  ),
  dropLenientlyIf(
    'pipelineVersion',
    (run) => !findUserData(run) && 'only your own data is prepared',
  ),
  dropLenientlyIf(
    'trainerVersion',
    (run) => !dependsOnTrainerVersion(run) && 'all versions train this run alike',
  ),
]

const disjointShardsConstraint = refuseIf(
  'indices',
  (run) =>
    Boolean(getOwnIndices(run)?.sharedCount) &&
    'allowed: shards without overlap, or version 8 of the settings',
)

export const constraintsUpToVersion6 = [
  dropStrictlyIf(
    ['optimizer', 'compressUpdates'],
    (run) =>
      ['dmsgd', 'gt-dsgd'].includes(run.algorithm.id) &&
      `${run.formatWithValue('algorithm.id')} takes this only from version 7 on`,
  ),
  dropIf('labelSmoothing', explainNonImageData),
  dropLenientlyIf(
    'biasRate',
    (run) =>
      optimizers[run.optimizer.id].isAdaptive &&
      `${run.formatWithValue('optimizer.id')} gives every weight a learning rate of its own`,
  ),
]

/**
 * Up to version 6, a named recipe replaced the model's recipe, and had one learning rate for all
 * optimizers.
 */
const recipesUpToVersion6: Partial<Record<RecipeName, { choices: RunConfigInput }>> = {
  fast: {
    choices: {
      ...fastCnnSettings,
      model: 'fast-bn',
      trainImages: 50_000,
      steps: 160,
      batchSize: 64,
      learningRate: 0.2,
    },
  },
  'slow-network': {
    choices: {
      ...fastCnnSettings,
      ...slowNetworkSettings,
      model: 'fast-narrow-bn',
      trainImages: 50_000,
      steps: 384,
      batchSize: 48,
      biasRate: 1,
      weightDecay: 0.01,
      freezeBatchNorm: 0.65,
      calibrationImages: 512,
    },
  },
}

const recipesUpToVersion9: Partial<Record<RecipeName, NamedRecipe>> = {
  demo: { ...namedRecipes.demo, tuningByAlgorithm: undefined },
}
const recipesUpToVersion8: Partial<Record<RecipeName, NamedRecipe>> = {
  'cifar10-resnet20': {
    ...namedRecipes['cifar10-resnet20'],
    shortRunTuning: undefined,
    keepsGlobalBatch: undefined,
    tuningByAlgorithm: undefined,
  },
  'cifar10-lora': {
    ...namedRecipes['cifar10-lora'],
    choices: { ...namedRecipes['cifar10-lora'].choices, testImages: undefined },
  },
}
const algorithmRecipesUpToVersion6: Partial<Record<string, SettingValues>> = {
  dpa: { learningRate: 0.2 },
  'dpa-1g': { learningRate: 0.2 },
}
const recipeNamesUpToVersion6: readonly unknown[] = ['usual', 'fast', 'slow-network', 'photos']

/**
 * Returns the rules of a version. The interface `VersionRules` explains each of them. `frontEnd`
 * says where the settings come from, such as flags, a file, or a program that uses the library.
 */
export function getVersionRules({
  version = CONFIG_VERSION,
  versionOfRecipes = version,
  frontEnd = 'program',
}: Pick<ResolveOptions, 'version' | 'versionOfRecipes' | 'frontEnd'>): VersionRules {
  const hasRecipesUpToVersion6 = versionOfRecipes <= 6
  const isProgramUpToVersion6 = hasRecipesUpToVersion6 && frontEnd === 'program'
  const formerConstraints = constraintsUpToVersion6.filter(({ action }) =>
    isProgramUpToVersion6 ? action === 'dropStrictly' : hasRecipesUpToVersion6,
  )
  if (version < 8) formerConstraints.push(disjointShardsConstraint)

  return {
    getDefaults(run, choices = {}) {
      // Programs pass a config.json without its version. A current one would have `trainerVersion`,
      // which overrides this default.
      const assumesTrainerVersion6 =
        frontEnd === 'program' && isCompleteConfig(choices) && differsFromTrainerVersion6(run)
      const changedDefaults = formerDefaults.slice(version).map((getValues) => getValues(run))
      return Object.assign(assumesTrainerVersion6 ? { trainerVersion: 6 } : {}, ...changedDefaults)
    },
    hasModelRecipes({ recipe }) {
      if (recipe === undefined) return versionOfRecipes >= 6
      return !(hasRecipesUpToVersion6 && recipeNamesUpToVersion6.includes(recipe))
    },
    formerNamedRecipes: {
      ...(versionOfRecipes <= 9 && recipesUpToVersion9),
      ...(versionOfRecipes <= 8 && recipesUpToVersion8),
      ...(hasRecipesUpToVersion6 && recipesUpToVersion6),
    },
    formerAlgorithmRecipes: hasRecipesUpToVersion6 ? algorithmRecipesUpToVersion6 : {},
    hasCifarTuning: !hasRecipesUpToVersion6,
    adaptsToWorkers: versionOfRecipes >= 8,
    usesQuickEvaluations: versionOfRecipes >= 8,
    adaptsImageFormat: version >= 8,
    foldsBatchNorm: version >= 8,
    evaluatesCheaply: version >= 10,
    balancesGroups: version >= 9,
    splitsLocalTests: versionOfRecipes >= 9,
    recipesFollowChoices: !hasRecipesUpToVersion6,
    backboneHasRecipe: frontEnd === 'flags' || (!hasRecipesUpToVersion6 && frontEnd !== 'internal'),
    replacesTableAlgorithm: isProgramUpToVersion6,
    formerConstraints,
    // Up to version 6, programs kept unused settings, a few of which change the rounding. A file
    // keeps them because flags that are applied afterwards may give them a use.
    keepsUnusedSetting: (constraint) =>
      isProgramUpToVersion6 ||
      frontEnd === 'internal' ||
      (frontEnd === 'file' && !constraintsUpToVersion6.includes(constraint)),
    getFormerImageSettings({ data, run, layerValues }, workers) {
      if (data?.modality !== 'images' || frontEnd !== 'program') return {}
      if (!usesLegacyPipeline(layerValues, version)) return {}
      // In the library's version 5, each worker went through at least 80 images in an epoch.
      return {
        trainImages: Math.max(data.count, workers * Math.max(80, run.batchSize)),
        pictureSize: run.startFrom === 'photos' ? 64 : 32,
      }
    },
  }
}

/** The fields that every version, from 0 on, writes into each stored configuration. */
const fieldsOfVersion0 =
  `dataset trainImages testImages partition alpha model algorithm compressor resetCompressor aggregation float16 topology workers steps
  batchSize learningRate schedule warmupEpochs weightDecay augment evaluateEvery seed backend`.split(
    /\s+/,
  )

/** Whether these settings are a whole configuration, as the lab writes it and a person would not. */
export const isCompleteConfig = (choices: SettingValues): boolean =>
  fieldsOfVersion0.every((name) => toSettingPath(name) in choices)

/**
 * Returns the values that a configuration file fixes unless flags override them. A version switch
 * that made no difference in the file's run is left unset. So if only the flags choose Muon or 11
 * workers, the version of the flags decides how that run trains or is partitioned.
 */
export function getFileLayerValues({ values, config }: ResolvedSettings): SettingValues {
  const hasNeutralDrawVersion = config.drawVersion === 5 && !needsBalancedGroups(config)
  return {
    ...values,
    ...(!dependsOnTrainerVersion(config) && { trainerVersion: undefined }),
    ...(hasNeutralDrawVersion && { drawVersion: undefined }),
  }
}
