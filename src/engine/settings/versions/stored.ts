/*
 * Reads and writes stored settings, which carry a version number. The version decides the defaults
 * of the settings that a file or link leaves out (versions.ts). "Choices" are the settings that are
 * given explicitly, and resolving completes them to a whole configuration.
 */

import { truncateText } from '../../base/errors.ts'
import { getOwnIndices } from '../../data/own-indices.ts'
import { MIN_ALPHA } from '../../data/partition.ts'
import { findUserData, hasUnevenShards } from '../../modalities/index.ts'
import { isImported } from '../../models/imported.ts'
import { findDifferentialPrivacy } from '../../protection/privacy.ts'
import { parseBatchSizeList } from '../batch-sizes.ts'
import { toCheckedRun } from '../constraints/index.ts'
import { ConfigError, createConfigIssue, type SettingNote } from '../errors.ts'
import { usesClientSampling } from '../fields/clients.ts'
import { differsFromDrawVersion4, needsBalancedGroups } from '../fields/data.ts'
import { loraSettings } from '../fields/fine-tuning.ts'
import { fieldsByName, type RunConfig } from '../fields/index.ts'
import { addDerivedSettings, mergeLayers, type SettingsLayer } from '../layers.ts'
import { findDifferingPaths, isSameConfig } from '../minimal-choices.ts'
import {
  filterValues,
  parseChoices,
  type SettingValues,
  toDocumentedName,
  toSettingPath,
} from '../paths.ts'
import { resolveConfig, tryResolveConfig } from '../resolve.ts'
import type { ResolvedSettings, ResolveOptions } from '../types.ts'
import { isPrivacySwitch } from './aliases.ts'
import {
  CONFIG_VERSION,
  constraintsUpToVersion6,
  differsFromTrainerVersion6,
  getVersionRules,
  isCompleteConfig,
  isConfigVersion,
} from './versions.ts'

/** The first version in which files and links can name a recipe. */
const NAMED_RECIPES_VERSION = 7
const MIN_WRITTEN_VERSION = 3
/** Matches what the graph of an imported model, as JSON, can have only from version 8 on. */
const VERSION_8_GRAPH_FEATURES = /"(frozen|kept|aliases)":\[|"fn":"(sqrt|reciprocal)"/

/**
 * Returns the version with which a configuration is stored: the oldest, from 3 on, in which it has
 * the same meaning. This lets earlier releases open it. `trainerVersion`, `drawVersion` and
 * `pipelineVersion` are settings with their own numbering, which select how a run trains, draws its
 * shards and clients, and prepares the user's data.
 */
export function findConfigVersion(config: RunConfig): number {
  const { algorithm, defence, defendAgainst, drawVersion } = config
  if (config.trainerVersion > 8) return 10
  if (drawVersion > 5 || config.splitLocalTests || config.batchSizesMeasured) return 9
  if (needsVersion8(config)) return 8
  if (needsVersion7(config)) return 7
  if (findUserData(config) && config.pipelineVersion > 5) return 6
  if (algorithm.overSenders) return 6
  if (algorithm.id === 'fedadagrad' && algorithm.outerBeta === 0) return 5
  if (drawVersion === 5 && differsFromDrawVersion4(config)) return 5
  if (algorithm.id === 'diloco' && algorithm.weighted) return 4
  if (defence !== 'none' && defendAgainst !== 'fixed-share') return 4
  return MIN_WRITTEN_VERSION
}

function needsVersion8(config: RunConfig): boolean {
  const indices = getOwnIndices(config)
  const hasTestSplitsOrOverlap = Boolean(indices?.tests || indices?.sharedCount)
  const hasDirectedEdges = config.graph.includes('>')
  return (
    config.trainerVersion > 7 ||
    config.topology === 'kautz' ||
    config.batchSizes !== 'equal' ||
    config.quickEvaluations ||
    (isImported(config) && VERSION_8_GRAPH_FEATURES.test(config.layers)) ||
    config.imageStatistics !== 'cifar10' ||
    ![32, 64].includes(config.pictureSize) ||
    hasDirectedEdges ||
    hasTestSplitsOrOverlap
  )
}

function needsVersion7(config: RunConfig): boolean {
  const values = parseChoices(config)
  const differsFromDefault = (name: string) =>
    values[toSettingPath(name)] !== fieldsByName.get(name)?.defaultValue
  const breaksFormerConstraint = constraintsUpToVersion6.some(
    ({ settings, findReason }) =>
      settings.some(differsFromDefault) && findReason(toCheckedRun({ config, values })),
  )
  return (
    breaksFormerConstraint ||
    (config.trainerVersion > 6 && differsFromTrainerVersion6(config)) ||
    config.mirroring === 'none' ||
    config.valueBits === 4 ||
    config.parent !== '' ||
    isImported(config) ||
    config.topology === 'own-graph' ||
    config.partition === 'own-indices' ||
    config.pipelineVersion > 6 ||
    hasUnseededNoise(config) ||
    (config.compressUpdates && usesClientSampling(config))
  )
}

/** Whether a run on the user's data draws its DP noise in secret, instead of from the seed. */
const hasUnseededNoise = (config: RunConfig): boolean =>
  Boolean(findUserData(config) && findDifferentialPrivacy(config) && !config.repeatableNoise)

export type StoredConfig = RunConfig & { version: number }

export const toStoredConfig = (config: RunConfig): StoredConfig => ({
  version: findConfigVersion(config),
  ...config,
})

/**
 * Returns the oldest version in which the choices resolve to the same configuration, so that a link
 * with them also opens in earlier releases unless it needs something newer.
 */
export function findChoicesVersion(resolved: ResolvedSettings): number {
  const { choices, config, issues } = resolved
  if (issues.length > 0 || 'recipe' in choices || isImported(config)) return resolved.version
  const resolvesAlike = (version: number) =>
    isSameConfig(tryResolveConfig(choices, { version, frontEnd: 'form' }).config, config)
  let version = findConfigVersion(config)
  while (version < CONFIG_VERSION && !resolvesAlike(version)) version++
  return version
}

/** Converts digits to a number, because people who edit a file often put the version in quotes. */
const unquoteVersion = (version: unknown) =>
  typeof version === 'string' && /^\d+$/.test(version) ? Number(version) : version

/** Returns the first version that could have written these settings without naming a version. */
function inferVersion(choices: SettingValues): number {
  if ('recipe' in choices) return NAMED_RECIPES_VERSION
  return isCompleteConfig(choices) ? 0 : 1
}

/**
 * Splits stored settings into their choices and their version. `isAssumed` is true if they name no
 * version, unless they are a complete configuration of version 0, which never did.
 * @throws ConfigError
 */
export function parseVersionedChoices(input: unknown): {
  choices: SettingValues
  version: number
  isAssumed: boolean
} {
  // `defaults` is another name for `version`.
  const { defaults, version: statedVersion = defaults, ...choices } = parseChoices(input)
  const hasStatedVersion = statedVersion !== undefined
  const version = hasStatedVersion ? unquoteVersion(statedVersion) : inferVersion(choices)
  if (defaults !== undefined && unquoteVersion(defaults) !== version)
    throw new ConfigError([
      createConfigIssue('defaults', defaults, 'version is given too; allowed: one of them'),
    ])
  if (isConfigVersion(version))
    return { choices, version, isAssumed: !hasStatedVersion && version > 0 }
  throw new ConfigError([
    createConfigIssue(
      'version',
      version,
      `this Tabswarm reads versions 0 to ${CONFIG_VERSION}. Update it to open what a newer one has written`,
    ),
  ])
}

/**
 * Resolves settings in the version that they name, and adds a note if they name none.
 * @throws ConfigError
 */
export function resolveStored(input: unknown, options: ResolveOptions = {}): ResolvedSettings {
  const { choices, version, isAssumed } = parseVersionedChoices(input)
  const resolved = resolveConfig(choices, { ...options, version })
  if (!isAssumed) return resolved
  return { ...resolved, notes: [...explainAssumedVersion(resolved, options), ...resolved.notes] }
}

/**
 * Resolves the settings that a script passes to `window.lab`. Without a version, they get the
 * defaults of the first release but the current recipes. If they also name a recipe, the defaults
 * are the current ones too.
 * @throws ConfigError
 */
export function resolveScripted(input: unknown, options: ResolveOptions): ResolvedSettings {
  const { choices, isAssumed } = parseVersionedChoices(input)
  if (isAssumed && 'recipe' in choices) return resolveConfig(choices, options)
  return resolveStored(input, {
    ...options,
    ...(isAssumed && { versionOfRecipes: CONFIG_VERSION }),
  })
}

/**
 * Returns a note that says which version was assumed, and which defaults have changed since.
 * @param remedy what the user adds in this front end to get the current version
 */
export function explainAssumedVersion(
  resolved: ResolvedSettings,
  options: ResolveOptions,
  remedy = `"version": ${CONFIG_VERSION}`,
): SettingNote[] {
  const { formatName = toDocumentedName } = options
  const inCurrentVersion = tryResolveConfig(resolved.choices, {
    ...options,
    version: CONFIG_VERSION,
  })
  const changesText = listChangedDefaults(resolved, inCurrentVersion)
    .map(({ path, before, now }) => `${formatName(path)} ${before} instead of ${now}`)
    .join(', ')
  if (resolved.version === NAMED_RECIPES_VERSION && !changesText) return []
  return [
    {
      field: 'version',
      text: `These settings name no version, so they count as version ${resolved.version}${changesText && `, with ${changesText}`}. Add ${remedy} for today’s defaults.`,
    },
  ]
}

export interface ChangedDefault {
  path: string
  before: unknown
  now: unknown
}

/**
 * Lists the settings that the same choices leave at different values in two versions, where that
 * changes results. It skips `pipelineVersion`, which the notes about a run's data explain.
 */
export const listChangedDefaults = (
  inOldVersion: ResolvedSettings,
  inCurrentVersion: ResolvedSettings,
): ChangedDefault[] =>
  findDifferingPaths(inCurrentVersion.values, inOldVersion.values)
    .filter((path) => !inCurrentVersion.unused.has(path) && path !== 'pipelineVersion')
    .map((path) => ({
      path,
      before: inOldVersion.values[path] ?? 'none',
      now: inCurrentVersion.values[path],
    }))

/**
 * Reads the configuration of a finished run, without applying recipes or constraints.
 * @throws ConfigError if it is not a configuration
 */
export function readPastConfig(input: unknown): RunConfig {
  const { choices, version } = parseVersionedChoices(input)
  // The first releases allowed any positive alpha. Such a value bypasses the schema's minimum.
  const { alpha } = choices
  const hasTinyAlpha = typeof alpha === 'number' && alpha > 0 && alpha < MIN_ALPHA
  const storedLayer: SettingsLayer = {
    origin: 'user',
    values: { ...choices, ...(hasTinyAlpha && { alpha: MIN_ALPHA }) },
  }
  const defaults = getVersionRules({ version }).getDefaults(mergeLayers([storedLayer]).config)
  const { config, values, issues } = mergeLayers([
    storedLayer,
    { origin: 'version', values: defaults },
  ])
  if (issues.length > 0) throw new ConfigError(issues)
  const unknownPath = Object.keys(choices).find(
    (path) => !(path in values || isPrivacySwitch(path)),
  )
  if (unknownPath !== undefined)
    throw new ConfigError([{ field: truncateText(unknownPath), message: 'unknown field' }])
  return { ...addDerivedSettings(config), ...(hasTinyAlpha && { alpha }) }
}

/** Settings that a later version has added, and whose default is neutral but not 0, false or none. */
const settingsWithNeutralDefault = new Set([
  'participation',
  'speedRatio',
  'pictureSize',
  'imageStatistics',
  'biasRate',
  'cropBy',
  'cropFill',
  'mirroring',
  'testViews',
  'valueBits',
  'clientsPerRound',
  'localEpochs',
  'table',
  'parent',
  'graph',
  'indices',
  'layers',
  'fineTuneRate',
  ...Object.keys(loraSettings),
])

/**
 * Returns the settings that distinguish a run from others. Settings that are off are left out, so
 * that the identity stays the same when a later version adds settings.
 * @param tableHash a hash of the rows of the user's own tables, if the run has any
 */
export function getRunIdentity(config: RunConfig, tableHash?: string): SettingValues {
  const { partition, classesPerWorker, optimizer, secret, secretShare, defence, defendAgainst } =
    config
  const { weighted, trackingStrength = 1, overSenders, ...basicAlgorithm } = config.algorithm
  const usesLaterHyperparameters =
    (weighted && hasUnevenShards(config)) || trackingStrength !== 1 || overSenders
  const lastNeutralTrainerVersion = differsFromTrainerVersion6(config) ? 6 : 7
  // A setting that makes no difference is set to 0 here, so that the filter below removes it.
  const effectiveSettings = {
    ...config,
    // `ofRows` is part of the stored keys of sweeps.
    ...(tableHash && { ofRows: tableHash }),
    algorithm: usesLaterHyperparameters ? config.algorithm : basicAlgorithm,
    // Epochs and rounds have been converted to `steps`.
    epochs: 0,
    rounds: 0,
    batchSizes: parseBatchSizeList(config).join() || 0,
    batchSizesMeasured: false,
    // Client sampling gives the same model however many workers simulate the clients.
    workers: usesClientSampling(config) ? 0 : config.workers,
    optimizer: optimizer.id === 'sgd' ? 0 : optimizer,
    classesPerWorker: partition === 'classes' ? classesPerWorker : 0,
    // Rank 0 is not the default, so it must not be removed as off.
    loraRank: config.loraRank || 'linear probe',
    secretShare: secret === 'none' ? 0 : secretShare,
    defendAgainst: defence === 'none' || defendAgainst === 'fixed-share' ? 0 : defendAgainst,
    pipelineVersion: tableHash && config.pipelineVersion > 5 ? config.pipelineVersion : 0,
    trainerVersion: config.trainerVersion > lastNeutralTrainerVersion ? config.trainerVersion : 0,
    repeatableNoise: hasUnseededNoise(config) ? 'no' : 0,
    drawVersion: findEffectiveDrawVersion(config),
  }
  const isOff = (value: unknown) => value === 0 || value === false || value === 'none'
  const isNeutral = (name: string, value: unknown) =>
    settingsWithNeutralDefault.has(name) && value === fieldsByName.get(name)?.defaultValue
  return filterValues(effectiveSettings, (name, value) => !isOff(value) && !isNeutral(name, value))
}

/** Returns the oldest `drawVersion` that gives a run its shards and clients, with 0 for version 4. */
function findEffectiveDrawVersion(config: RunConfig): number {
  if (config.drawVersion >= 6 && needsBalancedGroups(config)) return 6
  return config.drawVersion >= 5 && differsFromDrawVersion4(config) ? 5 : 0
}
