/*
 * Turns the settings that any release has stored into those of today. This is the only code that
 * knows earlier versions: every reader of a file, link, lesson, sweep or checkpoint calls it first.
 * It renames, and writes out the values that were defaults once and must survive.
 *
 *     migrateSettings({ version: 2, algorithm: 'gt-dsum', shift: 'blur' }).values
 *     // { 'algorithm.momentumChanges': 'each-step', 'algorithm.id': 'gt-dsum', featureSkew: 'blur' }
 *
 * docs/reference/compatibility.md says what each kind of input keeps. When you change a default,
 * raise `CONFIG_VERSION`, and write the former value out here.
 */

import { findAlgorithm, getEffectiveOptimizer } from '../algorithms/index.ts'
import { truncateText } from '../base/errors.ts'
import { getOwnIndices } from '../data/own-indices.ts'
import { hasUnequalGroups, MIN_ALPHA } from '../data/partition.ts'
import { findUserData, hasUnevenShards } from '../modalities/index.ts'
import { FIXED_BATCH_RHO_FACTOR } from '../protection/accountant.ts'
import { getAttackFactor } from '../protection/attacks.ts'
import { hasDpOnOwnData } from '../protection/own-data.ts'
import { findDifferentialPrivacy, findDpSgd, isPrivacySwitch } from '../protection/privacy.ts'
import { freezesBatchNorm } from './constraints/training.ts'
import { ConfigError, createConfigIssue, type SettingNote } from './errors.ts'
import { usesClientSampling } from './fields/clients.ts'
import type { RunConfig } from './fields/index.ts'
import { MAX_STEPS } from './fields/training.ts'
import { addDerivedSettings, mergeLayers } from './layers.ts'
import { findMinimalChoices } from './minimal-choices.ts'
import { findRenamedValue, renamedSettings } from './old-names.ts'
import {
  filterValues,
  isCompleteConfig,
  isObject,
  parseChoices,
  type SettingValues,
  toSettingPath,
} from './paths.ts'
import { changesBetweenEpochs, periodPaths } from './periods.ts'
import { isCifar } from './recipes/cifar.ts'
import { hasModelRecipe } from './recipes/model.ts'
import { namedRecipes, recipeNames } from './recipes/named.ts'
import { tryResolveConfig } from './resolve.ts'
import { countRunSteps, countStepsPerEpoch } from './run-length.ts'
import type { SettingsFile } from './types.ts'

export const CONFIG_VERSION = 12

/**
 * Stored with a run's configuration from trainer 10 on. Raise it when the same settings give other
 * bits, and say in `findEarlierTrainer` which runs that concerns.
 */
export const TRAINER_VERSION = 11

export const isConfigVersion = (version: unknown): version is number =>
  Number.isInteger(version) && Number(version) >= 0 && Number(version) <= CONFIG_VERSION

interface MigrationOptions {
  /**
   * Whether settings without a version must have today's names. In a file or link they need not,
   * because the first release wrote its links without a version.
   */
  isFromProgram?: boolean
  /** Converts values that are still text, once the settings have today's names. */
  parseValues?(values: SettingValues): SettingValues
}

/**
 * Returns stored settings in today's terms. Unknown names and invalid values are left for the
 * resolver to report.
 * @throws ConfigError if the input is no object, or its version is unknown
 */
export function migrateSettings(input: unknown, options: MigrationOptions = {}): SettingsFile {
  const { isFromProgram = false, parseValues = (values) => values } = options
  const { version, values, choices } = splitOffVersion(input, isFromProgram)
  if (version === CONFIG_VERSION || (version === undefined && isFromProgram))
    return { values: parseValues(values), choices, notes: [] }
  if (version === 11) return { values: migrateVersion11(parseValues(values)), choices, notes: [] }
  const renamed = rename(values, version ?? CONFIG_VERSION)
  const stored = { ...renamed, values: parseValues(renamed.values) }
  if (isCompleteConfig(values))
    return { values: keepFormerLength(completeAsStored(stored)), notes: [] }
  const formerValues = version === 10 ? keepFormerRecipe(stored.values) : stored.values
  const completed = { ...findFormerValues(stored), ...formerValues }
  return {
    values: version === undefined ? completed : keepFormerLength(completed),
    notes: explainTodaysRecipes(stored),
  }
}

/**
 * Migrates the settings of one run of a sweep. Up to version 10, sweeps evaluated at exact
 * multiples of `evaluateEvery`, unless the recipe of a model on CIFAR chose that interval.
 * @throws ConfigError like `migrateSettings`
 */
export function migrateSweepSettings(choices: SettingValues, version?: number): SettingsFile {
  const migrated = migrateSettings({ ...choices, version })
  if (version === undefined || version > 10) return migrated
  const { config: run } = tryResolveConfig(migrated.values, LENIENT)
  const hadIntervalOfRecipe =
    version >= 7 &&
    isCifar(run) &&
    hasModelRecipe(run, choices) &&
    !usesClientSampling(run) &&
    run.epochs > 0 &&
    !('evaluateEvery' in choices)
  return { ...migrated, values: { evaluateBetweenRounds: hadIntervalOfRecipe, ...migrated.values } }
}

/**
 * Reads the configuration of a run that has begun, without applying recipes or constraints. The
 * result has `earlierTrainer` if today's trainer may compute other bits from it.
 * @throws ConfigError if it is not a configuration
 */
export function readPastConfig(input: unknown): RunConfig {
  const { version = CONFIG_VERSION, values: storedValues } = splitOffVersion(input, false)
  const stored = version <= 10 ? rename(storedValues, version) : undefined
  let values = stored ? keepFormerLength(completeAsStored(stored)) : storedValues
  if (version === 11) values = migrateVersion11(values)
  // The first releases allowed any positive alpha. Such a value bypasses the schema's minimum.
  const { alpha } = values
  const hasTinyAlpha = typeof alpha === 'number' && alpha > 0 && alpha < MIN_ALPHA
  const merged = mergeLayers([
    { origin: 'user', values: { ...values, ...(hasTinyAlpha && { alpha: MIN_ALPHA }) } },
  ])
  if (merged.issues.length > 0) throw new ConfigError(merged.issues)
  const unknownPath = Object.keys(values).find(
    (path) => !(path in merged.values || isPrivacySwitch(path)),
  )
  if (unknownPath !== undefined)
    throw new ConfigError([{ field: truncateText(unknownPath), message: 'unknown field' }])
  const earlierTrainer = findEarlierTrainer(merged.config, isObject(input) ? input : {}, stored)
  // Up to version 6, DP noise followed from the seed on the user's data too. A new run that reuses
  // these settings does not inherit that.
  const hadPublicNoise =
    version <= 6 &&
    !('repeatableNoise' in storedValues) &&
    findUserData(merged.config) &&
    findDifferentialPrivacy(merged.config)
  return {
    ...addDerivedSettings(merged.config),
    ...(hadPublicNoise && { repeatableNoise: true }),
    ...(hasTinyAlpha && { alpha }),
    ...(earlierTrainer && { earlierTrainer }),
  }
}

/** Migrates a list of the names of settings. The switches that versions once had are left out. */
export function migrateSettingNames(names: readonly string[]): string[] {
  return names
    .filter((name) => !['trainerVersion', 'drawVersion', 'pipelineVersion'].includes(name))
    .map((name) => renamedSettings.get(name) ?? name)
}

/**
 * Migrates a model's provenance, which is JSON. Its `split` says how the test examples were chosen.
 * Up to version 10, the user's own data was always drawn in groups of ten. Up to version 11, its
 * privacy budget names no `neighbors`, and is too small.
 */
export function migrateProvenance(json: string): string {
  try {
    const provenance = JSON.parse(json)
    const { privacy } = provenance
    if (privacy && !privacy.neighbors) {
      const rho = FIXED_BATCH_RHO_FACTOR * privacy.rho
      provenance.privacy = { ...privacy, rho, neighbors: 'add-or-remove' }
    }
    const { drawVersion, pipelineVersion, ...split } = provenance.split ?? {}
    if (pipelineVersion === undefined) return JSON.stringify(provenance)
    const formerRules = { dirichletGroups: 'tens', testSplit: toTestSplit(pipelineVersion) }
    return JSON.stringify({ ...provenance, split: { ...split, ...formerRules } })
  } catch {
    // The reader of the provenance reports that it is damaged.
    return json
  }
}

/** @returns `version` is undefined if the settings name none, and so mean today */
function splitOffVersion(input: unknown, isFromProgram: boolean) {
  const { choices, ...fields } = parseChoices(input)
  // Files of up to version 10 could also give their version as `defaults`.
  const versionKey = isFromProgram || 'version' in fields ? 'version' : 'defaults'
  const { [versionKey]: givenVersion, ...values } = fields
  // The first release stored its configurations without a version. Today's have `dirichletGroups`.
  const isOfFirstRelease = isCompleteConfig(values) && !('dirichletGroups' in values)
  const version = givenVersion === undefined && isOfFirstRelease ? 0 : unquoteNumber(givenVersion)
  if (version === undefined || isConfigVersion(version))
    return { version, values, choices: choices === undefined ? undefined : parseChoices(choices) }
  const reason = `this Tabswarm reads versions 0 to ${CONFIG_VERSION}. Update it to open what a newer one has written`
  throw new ConfigError([createConfigIssue('version', givenVersion, reason)])
}

/** Converts digits to a number, because links have text, and people put numbers in quotes. */
const unquoteNumber = (value: unknown) =>
  typeof value === 'string' && /^\s*\d+\s*$/.test(value) ? Number(value) : value

/** Version 11 has today's names, and its runs store what their user chose. */
function migrateVersion11(values: SettingValues): SettingValues {
  const { parent } = values
  return keepFormerLength({
    ...keepFormerRecipe(values),
    ...(typeof parent === 'string' && { parent: migrateProvenance(parent) }),
  })
}

/** In versions 10 and 11, no recipe centered filters or accelerated gossip. */
function keepFormerRecipe(values: SettingValues): SettingValues {
  if (!('recipe' in values)) return values
  const { config: run } = tryResolveConfig(values, LENIENT)
  return {
    ...('topology' in values && { gossipMomentum: 0 }),
    ...(run.weightStandardization !== 'none' && { weightStandardization: 'none' }),
    ...values,
  }
}

/**
 * Up to version 11, a budget did not choose the aggregation, an epoch included the classes that no
 * worker has, and no period was shortened.
 */
function keepFormerLength(values: SettingValues): SettingValues {
  const isComplete = isCompleteConfig(values)
  if (isComplete && values.partition !== 'classes') return values
  const { config: run, origins } = tryResolveConfig(values, LENIENT)
  const steps = countRunSteps({ ...run, partition: 'iid' })
  if (steps !== run.steps) {
    const { epochs, ...others } = values
    return keepFormerLength({ ...others, steps, ...(isComplete && { epochs: 0 }) })
  }
  const isChangedToday = (path: string) =>
    (path === 'aggregation' || periodPaths.includes(path)) && origins[path] === 'implied'
  if (usesClientSampling(run) || !Object.keys(origins).some(isChangedToday)) return values
  const longRun = tryResolveConfig(
    { ...values, steps: MAX_STEPS, epochs: 0, megabytes: 0 },
    LENIENT,
  )
  return { ...values, ...filterValues(longRun.values, isChangedToday) }
}

/** Settings of up to version 10, under today's names. */
interface RenamedSettings {
  version: number
  values: SettingValues
  /** The settings that selected an earlier trainer, draw of shards, or preparation of own data. */
  switches: { trainerVersion?: unknown; drawVersion?: unknown; pipelineVersion?: unknown }
}

function rename(storedValues: SettingValues, version: number): RenamedSettings {
  const { trainerVersion, drawVersion, pipelineVersion, ...settings } = storedValues
  const entries = Object.entries(settings).map(([name, value]) => {
    const standardName = renamedSettings.get(name)
    const path = standardName ? toSettingPath(standardName) : name
    if (standardName && path in settings) {
      const reason = `${standardName} is the same setting, and is given too; allowed: one of them`
      throw new ConfigError([createConfigIssue(name, value, reason)])
    }
    if (path === 'parent' && typeof value === 'string') return [path, migrateProvenance(value)]
    return [path, findRenamedValue(path, value) ?? value]
  })
  const switches = { trainerVersion, drawVersion, pipelineVersion }
  return { version, values: Object.fromEntries(entries), switches }
}

/** Returns the switches as numbers, with the defaults that they had in their version. */
const readSwitches = ({ version, switches }: RenamedSettings) => ({
  trainer: Number(switches.trainerVersion ?? (version <= 6 ? 6 : 7)),
  draw: Number(switches.drawVersion ?? (version <= 4 ? 4 : 5)),
  pipeline: Number(switches.pipelineVersion ?? (version <= 5 ? 5 : 6)),
})

function toTestSplit(pipelineVersion: unknown): RunConfig['testSplit'] {
  if (Number(pipelineVersion) <= 5) return 'ungrouped'
  return Number(pipelineVersion) === 6 ? 'pooled' : 'auto'
}

/** Returns the plain defaults, which no recipe has changed, in which a version differs from today. */
function getFormerDefaults(run: RunConfig, version: number): SettingValues {
  return {
    ...(version <= 0 && { evaluateAveraged: 'always', 'algorithm.nesterov': false }),
    ...(version <= 1 && { evaluateBetweenRounds: false }),
    ...(version <= 2 && { 'algorithm.momentumChanges': 'each-step' }),
    ...(version <= 3 && { 'algorithm.weighted': false }),
    ...(version <= 3 && run.robustAggregation !== 'none' && { byzantineBound: 'fixed-share' }),
    ...(version <= 4 && run.algorithm.id === 'fedadagrad' && { 'algorithm.outerBeta': 0.9 }),
    ...(version <= 5 && { 'algorithm.overSenders': false }),
  }
}

/** Fills what the values leave out with the plain defaults of their version. */
function addPlainDefaults(values: SettingValues, version: number): RunConfig {
  const merge = (defaults: SettingValues) =>
    mergeLayers([{ origin: 'user', values: { ...defaults, ...values } }]).config
  return addDerivedSettings(merge(getFormerDefaults(merge({}), version)))
}

const dependsOnGroups = (run: RunConfig) =>
  hasUnequalGroups(run.partition, run.clients || run.workers)

/** Up to version 10, simulations on public data sets always derived DP noise from the seed. */
const getFormerNoise = (run: RunConfig, version: number): SettingValues =>
  version <= 10 && findDifferentialPrivacy(run) && !findUserData(run)
    ? { repeatableOnPublicData: true }
    : {}

/** Returns every setting of a stored configuration, also those that were added after it. */
function completeAsStored(stored: RenamedSettings): SettingValues {
  const { version, values } = stored
  const run = addPlainDefaults(values, version)
  const { draw, pipeline } = readSwitches(stored)
  const hasUserData = findUserData(run) !== undefined
  // A given test set exists only for images, so other data was split as today from pipeline 6 on.
  const hasFormerSplit = hasUserData && (run.dataset === 'own' || pipeline <= 5)
  return {
    ...parseChoices(run),
    ...(dependsOnGroups(run) && (draw <= 5 || hasUserData) && { dirichletGroups: 'tens' }),
    ...(hasFormerSplit && { testSplit: toTestSplit(pipeline) }),
    ...getFormerNoise(run, version),
    ...values,
  }
}

/** @param stored only for settings of up to version 10 */
function findEarlierTrainer(
  run: RunConfig,
  { earlierTrainer, trainer, version }: Record<string, unknown>,
  stored?: RenamedSettings,
): RunConfig['earlierTrainer'] {
  if (stored ? differsFromTodaysTrainer(run, stored) : earlierTrainer === true) return true
  const isBeforeTrainer11 = version !== undefined && Number(trainer ?? 0) < 11
  if (earlierTrainer === 'fixed-batches' || (isBeforeTrainer11 && findDpSgd(run)))
    return 'fixed-batches'
  if (earlierTrainer === 'split' || (isBeforeTrainer11 && findUserData(run))) return 'split'
  if (isBeforeTrainer11 && differsFromTrainer10(run)) return true
  const isBeforeTrainer10 = version !== undefined && trainer === undefined
  if (earlierTrainer === 'rounding' || (isBeforeTrainer10 && dependsOnRoundingOfTrainer9(run)))
    return 'rounding'
}

/** Whether a run uses any of the parts that trainer 10 computed differently. */
function differsFromTrainer10(run: RunConfig): boolean {
  // Attackers also scaled the scalars of an all-reduce, such as their weight.
  const averagesScalars =
    hasUnevenShards(run) ||
    run.algorithm.id === 'fednova' ||
    run.compressUpdates ||
    run.calibrationImages > 0
  // These schedules changed only between epochs, however few the run had.
  const hadCoarseSchedule =
    ['cosine', 'step'].includes(run.schedule) && !changesBetweenEpochs(run, countStepsPerEpoch(run))
  // How a typed rule was compressed depended on its spelling.
  const isCompressedRule = run.algorithm.id === 'own-rule' && run.compressUpdates
  return (
    hadCoarseSchedule ||
    isCompressedRule ||
    (averagesScalars && getAttackFactor(run, run.workers - 1) !== 1)
  )
}

/** Up to trainer 9, these parts computed in float64, or in another order. */
function dependsOnRoundingOfTrainer9(run: RunConfig): boolean {
  const { partners, weighsByImages } = findAlgorithm(run.algorithm) ?? {}
  return (
    (partners === 'neighbors' && run.workers > 1) ||
    ['muon', 'muon-sgd'].includes(getEffectiveOptimizer(run).id) ||
    ['fedadam', 'fedyogi', 'fedadagrad'].includes(run.algorithm.id) ||
    [run.compressor.id, run.resetCompressor.id].includes('sign') ||
    (Boolean(weighsByImages) && run.algorithm.weighted !== false && !usesClientSampling(run)) ||
    run.clipNorm > 0 ||
    Boolean(findDifferentialPrivacy(run))
  )
}

/** Whether a stored run was trained in a way whose results today's trainer may not repeat bitwise. */
function differsFromTodaysTrainer(run: RunConfig, stored: RenamedSettings): boolean {
  const { trainer, draw, pipeline } = readSwitches(stored)
  const meanShardSize = (run.trainImages - run.heldOutImages) / (run.clients || run.workers)
  const hasTinyUnevenShards =
    ['iid', 'dirichlet'].includes(run.partition) && run.sizeAlpha > 0 && meanShardSize < 20
  const dependsOnDraw = hasTinyUnevenShards || (usesClientSampling(run) && run.candidates > 0)
  return (
    (trainer <= 6 && dependsOnTrainer6(run)) ||
    // Frozen BatchNorm was not folded into its convolution, which rounds differently.
    (trainer <= 7 && freezesBatchNorm(run)) ||
    (draw <= 4 && dependsOnDraw) ||
    // The test split depended on labels, and a pass on the exact number of examples.
    hasDpOnOwnData(run) ||
    // The user's images were scaled in another way.
    (pipeline <= 5 && run.dataset === 'own')
  )
}

/** Whether a run uses any of the parts that trainer 6 computed differently. */
function dependsOnTrainer6(run: RunConfig): boolean {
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

/** Nothing that a link or partial file leaves out is an error yet, as in the form. */
const LENIENT = { frontEnd: 'form' } as const

/**
 * Returns the values that a link or partial file leaves out, and that it would not get today. They
 * become choices of its user.
 */
function findFormerValues(stored: RenamedSettings): SettingValues {
  const { version, values, switches } = stored
  const today = tryResolveConfig(values, LENIENT)
  const run = today.config
  const hadGroupsOfTen = Number(switches.drawVersion ?? (version <= 8 ? 5 : 6)) <= 5
  const switchValues = {
    ...getFormerNoise(run, version),
    ...(hadGroupsOfTen && dependsOnGroups(run) && { dirichletGroups: 'tens' }),
    ...(switches.pipelineVersion !== undefined && {
      testSplit: toTestSplit(switches.pipelineVersion),
    }),
  }
  if (version === CONFIG_VERSION) return switchValues
  // Up to version 5 there were no recipes, so all but the model had its plain default.
  if (version <= 5 && !('recipe' in values)) {
    const plainRun = addPlainDefaults({ model: run.model, ...switchValues, ...values }, version)
    return findMinimalChoices(parseChoices(plainRun), LENIENT, values)
  }
  const formerValues = {
    ...(isCifar(run) && getCifarSizesOfVersion10(run, values)),
    ...(run.dataset === 'own' && run.model === 'cnn-tiny' && { imageStatistics: 'cifar10' }),
    ...(run.dataset === 'own' && getFormerFlips(values)),
    ...(run.algorithm.id === 'own-rule' && { compressUpdates: false }),
  }
  const isSuggestedToday = (path: string) => !['schema', 'user'].includes(today.origins[path])
  // The test set is named even if it has today's size, because that also decides how it is used.
  const changedValues = filterValues(formerValues, isSuggestedToday)
  return { ...switchValues, ...changedValues }
}

/** Up to version 10, own images were flipped like all others. */
function getFormerFlips(values: SettingValues): SettingValues {
  const { horizontalFlip } = tryResolveConfig({ ...values, dataset: 'shapes10' }, LENIENT).config
  return { horizontalFlip }
}

/** Up to version 10, only models with a recipe got all of CIFAR, and few runs all test images. */
function getCifarSizesOfVersion10(run: RunConfig, values: SettingValues): SettingValues {
  const recipeName = recipeNames.find((name) => name === values.recipe)
  const recipeChoices: SettingValues = recipeName ? namedRecipes[recipeName].choices : {}
  if (run.startFrom === 'backbone' && !recipeName) return {}
  const hadAllImages = hasModelRecipe(run, values) && !usesClientSampling(run)
  const sampleSize = hadAllImages && run.trainImages === 50_000 ? 1_000 : 500
  return {
    ...(!hadAllImages &&
      !recipeChoices.trainImages && {
        trainImages: Math.max(10_000, getOwnIndices(run)?.end ?? 0),
      }),
    ...(!recipeChoices.testImages && {
      testImages: recipeChoices.dataset === run.dataset ? 10_000 : sampleSize,
    }),
  }
}

/** Returns a note if recipes fill in other values than they did in the settings' own version. */
function explainTodaysRecipes({ version, values }: RenamedSettings): SettingNote[] {
  const mayDiffer = 'recipe' in values ? version <= 9 : version === 6 && isCifar(values)
  if (!mayDiffer) return []
  const text = `These settings are of version ${version}. What they leave to a recipe gets today’s values.`
  return [{ field: 'version', text }]
}
