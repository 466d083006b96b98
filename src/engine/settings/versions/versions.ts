/*
 * What the versions of the settings mean. Settings are stored in config.json, recordings,
 * checkpoints, links, lessons and sweeps, each with its version. The resolver asks an `Edition` for
 * whatever differs between them, and compares no version itself.
 */

import { findAlgorithm, optimizerOf } from '../../algorithms/index.ts'
import { ownIndicesOf } from '../../data/own-indices.ts'
import type { FrozenMode } from '../../data/stored-images.ts'
import { userDataOf } from '../../modalities/index.ts'
import { optimizers } from '../../optimizers/index.ts'
import { differentialPrivacyOf } from '../../protection/privacy.ts'
import { pathOfName, type Values } from '../chosen.ts'
import {
  type Constraint,
  ignored,
  inapplicable,
  refused,
  tolerated,
  unlessImages,
} from '../constraints/row.ts'
import { layersLackBatchNorm } from '../constraints/training.ts'
import { isDrawnAnew, needsBalancedGroups } from '../fields/data.ts'
import type { RunConfig, RunConfigInput } from '../fields/index.ts'
import type { DataFacts } from '../layers.ts'
import { fastParts } from '../recipes/model.ts'
import {
  forSlowNetworks,
  type NamedRecipe,
  namedRecipes,
  type RecipeName,
} from '../recipes/named.ts'
import type { Resolved, ResolveOptions } from '../resolve.ts'
import { behaviorOf } from './behavior.ts'

/**
 * For each former version, from 0: the defaults that it was the last to have. When you change a
 * default or the meaning of a field, add a version, so that settings without this field keep their
 * meaning.
 */
const formerDefaults: readonly ((run: RunConfig) => Values)[] = [
  // Version 0 wrote every field that it had, but people can name it in a link or a sweep that
  // leaves some out.
  () => ({ evaluateAveraged: 'always', 'algorithm.nesterov': false }),
  // Version 1 evaluated at exact multiples of `evaluateEvery`, even if workers were in the middle
  // of a round.
  () => ({ evaluateBetweenRounds: false }),
  // In version 2, the momentum of GT-DSUM followed every gradient.
  () => ({ 'algorithm.momentumChanges': 'each-step' }),
  // In version 3, defenses did not know the number of attackers, and DiLoCo did not weigh workers.
  (run) => ({
    'algorithm.weighted': false,
    ...(run.defence !== 'none' && { defendAgainst: 'fixed-share' }),
  }),
  // In version 4, FedAdagrad had FedAdam's momentum, and small shards and candidates were drawn
  // without regard to the number of images.
  (run) => ({
    ...(run.algorithm.id === 'fedadagrad' && { 'algorithm.outerBeta': 0.9 }),
    ...(run.sizeAlpha + run.candidates > 0 && { drawVersion: 4 }),
  }),
  // In version 5, user data was prepared in another way, and SparseLoCo averaged over all workers.
  (run) => ({ 'algorithm.overSenders': false, ...(userDataOf(run) && { pipelineVersion: 5 }) }),
  // In version 6, workers trained in another way: docs/reference/compatibility.md has the
  // differences.
  (run) => ({
    ...(hasTrainerVersions(run) && { trainerVersion: 6 }),
    ...(userDataOf(run) && differentialPrivacyOf(run) && { repeatableNoise: true }),
  }),
  // In versions 7 to 9, only recipes and switches differed: see `editionOf`.
  () => ({}),
  () => ({}),
  () => ({}),
]

export const CONFIG_VERSION = formerDefaults.length

export const isVersion = (version: unknown): version is number =>
  Number.isInteger(version) && Number(version) >= 0 && Number(version) <= CONFIG_VERSION

/** Whether `trainerVersion` can make a difference. */
const dependsOnTrainer = (run: RunConfig) => hasTrainerVersions(run) || freezesBatchNorm(run)

export const freezesBatchNorm = (run: RunConfig): boolean =>
  run.freezeBatchNorm > 0 && !layersLackBatchNorm(run)

/** How a run computes BatchNorm once it is frozen; undefined if it never is. */
export function findFrozenMode(run: RunConfig): FrozenMode | undefined {
  if (freezesBatchNorm(run)) return behaviorOf(run).foldsBatchNorm ? 'folded' : 'frozen'
}

/** Whether trainers 6 and 7 differ in this run. */
export function hasTrainerVersions(run: RunConfig): boolean {
  const { partners, tracksSums, commonModel, recipe } = findAlgorithm(run.algorithm) ?? {}
  return (
    ['adamw', 'muon', 'muon-sgd'].includes(optimizerOf(run).id) ||
    (run.compressUpdates && partners === 'neighbors') ||
    (run.dropRate > 0 && Boolean(tracksSums)) ||
    (run.freezeBatchNorm > 0 && Boolean(commonModel)) ||
    (run.calibrationImages > 0 && partners === 'nobody') ||
    run.personal !== 'none' ||
    (run.fineTuneSteps > 0 && recipe?.rateFactor !== undefined)
  )
}

/**
 * Whether the user's data is read as in release 0.1.0. That must be known before there is a
 * configuration.
 */
export const readsAsIn5 = (
  chosen: { pipelineVersion?: unknown },
  version: unknown = CONFIG_VERSION,
): boolean => Number(chosen.pipelineVersion ?? version) <= 5

export const ofVersionFields = [
  tolerated(
    'drawVersion',
    (run) =>
      !isDrawnAnew(run) &&
      !needsBalancedGroups(run) &&
      'all versions draw this run’s shards and clients alike',
  ),
  tolerated('pipelineVersion', (run) => !userDataOf(run) && 'only your own data is prepared'),
  tolerated(
    'trainerVersion',
    (run) => !dependsOnTrainer(run) && 'all versions train this run alike',
  ),
]

const noOverlap = refused(
  'indices',
  (run) =>
    Boolean(ownIndicesOf(run)?.shared) &&
    'allowed: shards without overlap, or version 8 of the settings',
)

export const constraintsUpTo6 = [
  inapplicable(
    ['optimizer', 'compressUpdates'],
    (run) =>
      ['dmsgd', 'gt-dsgd'].includes(run.algorithm.id) &&
      `${run.named('algorithm.id')} takes this only from version 7 on`,
  ),
  ignored('labelSmoothing', unlessImages),
  tolerated(
    'biasRate',
    (run) =>
      optimizers[run.optimizer.id].isAdaptive &&
      `${run.named('optimizer.id')} gives every weight a learning rate of its own`,
  ),
]

/**
 * Up to version 6, a named recipe took the place of the model's, with one learning rate for all
 * optimizers.
 */
const recipesUpTo6: Partial<Record<RecipeName, { choices: RunConfigInput }>> = {
  fast: {
    choices: {
      ...fastParts,
      model: 'fast-bn',
      trainImages: 50_000,
      steps: 160,
      batchSize: 64,
      learningRate: 0.2,
    },
  },
  'slow-network': {
    choices: {
      ...{
        ...fastParts,
        ...forSlowNetworks,
        model: 'fast-narrow-bn',
        trainImages: 50_000,
        steps: 384,
        batchSize: 48,
      },
      ...{ biasRate: 1, weightDecay: 0.01, freezeBatchNorm: 0.65, calibrationImages: 512 },
    },
  },
}

const recipesUpTo9: Partial<Record<RecipeName, NamedRecipe>> = {
  demo: { ...namedRecipes.demo, tunedForOthers: undefined },
}
const recipesUpTo8: Partial<Record<RecipeName, NamedRecipe>> = {
  'cifar10-resnet20': {
    ...namedRecipes['cifar10-resnet20'],
    tunedShort: undefined,
    keepsGlobalBatch: undefined,
    tunedForOthers: undefined,
  },
  'cifar10-lora': {
    ...namedRecipes['cifar10-lora'],
    choices: { ...namedRecipes['cifar10-lora'].choices, testImages: undefined },
  },
}
const plainRecipesUpTo6: Partial<Record<string, Values>> = {
  dpa: { learningRate: 0.2 },
  'dpa-1g': { learningRate: 0.2 },
}
const namedUpTo6: readonly unknown[] = ['usual', 'fast', 'slow-network', 'photos']

export type Edition = ReturnType<typeof editionOf>

export function editionOf({
  version = CONFIG_VERSION,
  versionOfRecipes = version,
  frontEnd = 'program',
}: Pick<ResolveOptions, 'version' | 'versionOfRecipes' | 'frontEnd'>) {
  const isOld = versionOfRecipes <= 6
  const isOldProgram = isOld && frontEnd === 'program'
  return {
    defaults: (run: RunConfig, chosen: Values = {}): Values => ({
      // Programs pass a config.json without its version. One of today would name its trainer.
      ...(frontEnd === 'program' &&
        isComplete(chosen) &&
        hasTrainerVersions(run) && { trainerVersion: 6 }),
      ...Object.assign({}, ...formerDefaults.slice(version).map((defaults) => defaults(run))),
    }),
    hasModelRecipes: ({ recipe }: Values) =>
      recipe === undefined ? versionOfRecipes >= 6 : !(isOld && namedUpTo6.includes(recipe)),
    namedRecipes: {
      ...(versionOfRecipes <= 9 && recipesUpTo9),
      ...(versionOfRecipes <= 8 && recipesUpTo8),
      ...(isOld && recipesUpTo6),
    },
    /**
     * whether ResNet20 and the ViT on CIFAR have rates for single algorithms, and ResNet20 freezes
     * BatchNorm with all of them
     */
    isTunedByAlgorithm: !isOld,
    followsWorkers: versionOfRecipes >= 8,
    evaluatesQuickly: versionOfRecipes >= 8,
    keepsImageFormat: version >= 8,
    foldsBatchNorm: version >= 8,
    balancesGroups: version >= 9,
    splitsLocalTests: versionOfRecipes >= 9,
    plainRecipes: isOld ? plainRecipesUpTo6 : {},
    /**
     * whether text has a recipe, fewer bits turn compression on, and recipes follow what flags
     * change in a file
     */
    followsChoices: !isOld,
    backboneHasRecipe: frontEnd === 'flags' || (!isOld && frontEnd !== 'internal'),
    /** whether another algorithm loses the hyperparameters that a table's recipe has */
    replacesAlgorithm: isOldProgram,
    constraints: [
      ...(isOld
        ? constraintsUpTo6.filter(({ verdict }) => !isOldProgram || verdict === 'inapplicable')
        : []),
      ...(version < 8 ? [noOverlap] : []),
    ],
    /**
     * Programs kept settings without a use, a few of which change the last bits. A file keeps them
     * until flags have had their turn.
     */
    keepsUnused: (row: Constraint) =>
      isOldProgram ||
      frontEnd === 'internal' ||
      (frontEnd === 'file' && !constraintsUpTo6.includes(row)),
    /** In the library's version 5, each worker went through at least 80 images in an epoch. */
    ofOwnImages(
      { data, run, given }: { data?: DataFacts; run: RunConfig; given: Values },
      workers: number,
    ): Values {
      if (data?.modality !== 'images' || frontEnd !== 'program' || !readsAsIn5(given, version))
        return {}
      return {
        trainImages: Math.max(data.count, workers * Math.max(80, run.batchSize)),
        pictureSize: run.startFrom === 'photos' ? 64 : 32,
      }
    },
  }
}

/** The fields that version 0 wrote in each configuration, as every later one does. */
const fieldsOfVersion0 =
  `dataset trainImages testImages partition alpha model algorithm compressor resetCompressor aggregation float16 topology workers steps
  batchSize learningRate schedule warmupEpochs weightDecay augment evaluateEvery seed backend`.split(
    /\s+/,
  )

/** Whether the lab has written these settings, and not a person. */
export const isComplete = (chosen: Values): boolean =>
  fieldsOfVersion0.every((name) => pathOfName(name) in chosen)

/**
 * What a file says beneath flags. A version switch that made no difference in the file's run stays
 * open: if only the flags choose Muon or 11 workers, their version decides what that means.
 */
export function fixedBy({ values, config }: Resolved): Values {
  const isDrawOpen = config.drawVersion === 5 && !needsBalancedGroups(config)
  return {
    ...values,
    ...(!dependsOnTrainer(config) && { trainerVersion: undefined }),
    ...(isDrawOpen && { drawVersion: undefined }),
  }
}
