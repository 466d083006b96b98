/* Reads and writes settings that say their version. */

import { shortened } from '../../base/errors.ts'
import { ownIndicesOf } from '../../data/own-indices.ts'
import { MIN_ALPHA } from '../../data/partition.ts'
import { hasUnevenShards, userDataOf } from '../../modalities/index.ts'
import { isImported } from '../../models/imported.ts'
import { differentialPrivacyOf } from '../../protection/privacy.ts'
import { listedBatchSizes } from '../batch-sizes.ts'
import { differences, isSameConfig } from '../choices.ts'
import { chosenOf, pathOfName, type Values, valuesWhere, writtenName } from '../chosen.ts'
import { judgedOf } from '../constraints/index.ts'
import { ConfigError, issueAt } from '../errors.ts'
import { hasClients } from '../fields/clients.ts'
import { isDrawnAnew, needsBalancedGroups } from '../fields/data.ts'
import { loraSettings } from '../fields/fine-tuning.ts'
import { fieldsByName, type RunConfig } from '../fields/index.ts'
import { type Layer, merge, withDerived } from '../layers.ts'
import { type Note, type Resolved, type ResolveOptions, resolve, tryResolve } from '../resolve.ts'
import { isPrivacySwitch } from './aliases.ts'
import {
  CONFIG_VERSION,
  constraintsUpTo6,
  editionOf,
  hasTrainerVersions,
  isComplete,
  isVersion,
} from './versions.ts'

/** The first version in which files and links can name a recipe. */
const NAMED_RECIPES_VERSION = 7
const OLDEST_WRITTEN = 3
/** What the graphs of imported models could not have before version 8. */
const GRAPH_OF_8 = /"(frozen|kept|aliases)":\[|"fn":"(sqrt|reciprocal)"/

/**
 * The version that a whole configuration says: the oldest, from 3 on, in which it means the same.
 */
export function versionOfNew(config: RunConfig): number {
  const { algorithm, defence, defendAgainst, drawVersion } = config
  const values = chosenOf(config)
  const isSet = (name: string) => values[pathOfName(name)] !== fieldsByName.get(name)?.initial
  if (drawVersion > 5 || config.splitLocalTests || config.batchSizesMeasured) return 9
  if (
    config.trainerVersion > 7 ||
    config.topology === 'kautz' ||
    config.batchSizes !== 'equal' ||
    config.quickEvaluations
  )
    return 8
  if (isImported(config) && GRAPH_OF_8.test(config.layers)) return 8
  if (config.imageStatistics !== 'cifar10' || ![32, 64].includes(config.pictureSize)) return 8
  if (config.graph.includes('>') || ownIndicesOf(config)?.tests || ownIndicesOf(config)?.shared)
    return 8
  if (
    constraintsUpTo6.some(
      ({ subjects, why }) => subjects.some(isSet) && why(judgedOf({ config, values })),
    )
  )
    return 7
  if (
    (config.trainerVersion > 6 && hasTrainerVersions(config)) ||
    config.mirroring === 'none' ||
    config.valueBits === 4 ||
    config.parent !== '' ||
    isImported(config) ||
    config.topology === 'own-graph' ||
    config.partition === 'own-indices' ||
    config.pipelineVersion > 6 ||
    (userDataOf(config) && differentialPrivacyOf(config) && !config.repeatableNoise) ||
    (config.compressUpdates && hasClients(config))
  )
    return 7
  if ((userDataOf(config) && config.pipelineVersion > 5) || algorithm.overSenders) return 6
  if (
    (algorithm.id === 'fedadagrad' && algorithm.outerBeta === 0) ||
    (drawVersion === 5 && isDrawnAnew(config))
  )
    return 5
  return (algorithm.id === 'diloco' && algorithm.weighted) ||
    (defence !== 'none' && defendAgainst !== 'fixed-share')
    ? 4
    : OLDEST_WRITTEN
}

/** A configuration as it is stored. */
export type StoredConfig = RunConfig & { version: number }

export const storedConfig = (config: RunConfig): StoredConfig => ({
  version: versionOfNew(config),
  ...config,
})

/**
 * The same for the choices of a link, so that it also opens in earlier releases unless it needs
 * something newer.
 */
export function versionOfChoices(resolved: Resolved): number {
  const { chosen, config, issues } = resolved
  if (issues.length > 0 || 'recipe' in chosen || isImported(config)) return resolved.version
  let version = versionOfNew(config)
  while (
    version < CONFIG_VERSION &&
    !isSameConfig(tryResolve(chosen, { version, frontEnd: 'form' }).config, config)
  )
    version++
  return version
}

/** People who edit a file often put quotes around the number. */
const readVersion = (written: unknown) =>
  typeof written === 'string' && /^\d+$/.test(written) ? Number(written) : written

/**
 * Takes the version out of settings. Those that name none are of the first release that could have
 * written them.
 * @throws ConfigError
 */
export function withVersion(written: unknown): {
  chosen: Values
  version: number
  isAssumed: boolean
} {
  const { defaults, version: named = defaults, ...chosen } = chosenOf(written)
  const version =
    named !== undefined
      ? readVersion(named)
      : 'recipe' in chosen
        ? NAMED_RECIPES_VERSION
        : isComplete(chosen)
          ? 0
          : 1
  if (defaults !== undefined && readVersion(defaults) !== version)
    throw new ConfigError([
      issueAt('defaults', defaults, 'version is given too; allowed: one of them'),
    ])
  if (isVersion(version)) return { chosen, version, isAssumed: named === undefined && version > 0 }
  throw new ConfigError([
    issueAt(
      'version',
      version,
      `this Tabswarm reads versions 0 to ${CONFIG_VERSION}. Update it to open what a newer one has written`,
    ),
  ])
}

/**
 * Resolves settings in the version that they say, with a note if they say none. @throws ConfigError
 */
export function resolveStored(written: unknown, options: ResolveOptions = {}): Resolved {
  const { chosen, version, isAssumed } = withVersion(written)
  const resolved = resolve(chosen, { ...options, version })
  return isAssumed
    ? { ...resolved, notes: [...assumedVersion(resolved, options), ...resolved.notes] }
    : resolved
}

/**
 * For `window.lab`: settings without a version have the defaults of the first release, but today's
 * recipes. With a named one, all is today's.
 * @throws ConfigError
 */
export function resolveScripted(written: unknown, options: ResolveOptions): Resolved {
  const { chosen, isAssumed } = withVersion(written)
  if (isAssumed && 'recipe' in chosen) return resolve(chosen, options)
  return resolveStored(written, {
    ...options,
    ...(isAssumed && { versionOfRecipes: CONFIG_VERSION }),
  })
}

/** @param remedy how this front end names today's version */
export function assumedVersion(
  old: Resolved,
  options: ResolveOptions,
  remedy = `"version": ${CONFIG_VERSION}`,
): Note[] {
  const { nameOf = writtenName } = options
  const corrected = correctedDefaults(
    old,
    tryResolve(old.chosen, { ...options, version: CONFIG_VERSION }),
  )
  const listed = corrected
    .map(({ path, before, now }) => `${nameOf(path)} ${before} instead of ${now}`)
    .join(', ')
  if (old.version === NAMED_RECIPES_VERSION && !listed) return []
  return [
    {
      field: 'version',
      text: `These settings name no version, so they count as version ${old.version}${listed && `, with ${listed}`}. Add ${remedy} for today’s defaults.`,
    },
  ]
}

export interface CorrectedDefault {
  path: string
  before: unknown
  now: unknown
}

/**
 * What the same choices mean differently in two versions, as far as it changes results. The notes
 * of a run say what the pipeline does to its data.
 */
export const correctedDefaults = (old: Resolved, today: Resolved): CorrectedDefault[] =>
  differences(today.values, old.values)
    .filter((path) => !today.unused.has(path) && path !== 'pipelineVersion')
    .map((path) => ({ path, before: old.values[path] ?? 'none', now: today.values[path] }))

/**
 * Reads the configuration of a finished run. Today's rules for new runs do not apply to it.
 * @throws ConfigError if it is not a configuration
 */
export function readPastConfig(stored: unknown): RunConfig {
  const { chosen, version } = withVersion(stored)
  // The first releases allowed any positive alpha.
  const alpha =
    typeof chosen.alpha === 'number' && chosen.alpha > 0 && chosen.alpha < MIN_ALPHA && chosen.alpha
  const own: Layer = { origin: 'user', values: { ...chosen, ...(alpha && { alpha: MIN_ALPHA }) } }
  const { config, values, issues } = merge([
    own,
    { origin: 'version', values: editionOf({ version }).defaults(merge([own]).config) },
  ])
  const unknown = Object.keys(chosen).find((path) => !(path in values || isPrivacySwitch(path)))
  if (issues.length > 0 || unknown !== undefined)
    throw new ConfigError(
      issues.length > 0
        ? issues
        : [{ field: shortened(String(unknown)), message: 'unknown field' }],
    )
  return { ...withDerived(config), ...(alpha && { alpha }) }
}

/**
 * Settings that came with a later version and cannot be off. They change nothing at their defaults.
 */
const later = new Set([
  ...[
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
  ],
  ...[
    'clientsPerRound',
    'localEpochs',
    'table',
    'parent',
    'graph',
    'indices',
    'layers',
    'fineTuneRate',
    ...Object.keys(loraSettings),
  ],
])

/**
 * What tells a run from others. Settings that are off are left out, so that it stays the same when
 * a later version adds settings.
 */
export function identityOf(config: RunConfig, ofRows?: string): Values {
  const { partition, classesPerWorker, optimizer, secret, secretShare, defence, defendAgainst } =
    config
  const { weighted, trackingStrength = 1, overSenders, ...algorithm } = config.algorithm
  const effective = {
    ...config,
    ...(ofRows && { ofRows }),
    algorithm:
      (weighted && hasUnevenShards(config)) || trackingStrength !== 1 || overSenders
        ? config.algorithm
        : algorithm,
    // It has been converted to `steps`.
    epochs: 0,
    rounds: 0,
    batchSizes: listedBatchSizes(config).join() || 0,
    batchSizesMeasured: false,
    // Clients give the same model however many workers play them.
    workers: hasClients(config) ? 0 : config.workers,
    optimizer: optimizer.id === 'sgd' ? 0 : optimizer,
    classesPerWorker: partition === 'classes' ? classesPerWorker : 0,
    // Rank 0 is not the usual one, so it must not count as off.
    loraRank: config.loraRank || 'linear probe',
    secretShare: secret === 'none' ? 0 : secretShare,
    defendAgainst: defence === 'none' || defendAgainst === 'fixed-share' ? 0 : defendAgainst,
    pipelineVersion: ofRows && config.pipelineVersion > 5 ? config.pipelineVersion : 0,
    trainerVersion:
      config.trainerVersion > (hasTrainerVersions(config) ? 6 : 7) ? config.trainerVersion : 0,
    repeatableNoise:
      userDataOf(config) && differentialPrivacyOf(config) && !config.repeatableNoise ? 'no' : 0,
    drawVersion: findEffectiveDrawVersion(config),
  }
  const isOff = (value: unknown) => value === 0 || value === false || value === 'none'
  return valuesWhere(
    effective,
    (name, value) =>
      !isOff(value) && !(later.has(name) && value === fieldsByName.get(name)?.initial),
  )
}

/** The oldest `drawVersion` that gives a run its shards and clients, with 0 for version 4. */
function findEffectiveDrawVersion(config: RunConfig): number {
  if (config.drawVersion >= 6 && needsBalancedGroups(config)) return 6
  return config.drawVersion >= 5 && isDrawnAnew(config) ? 5 : 0
}
