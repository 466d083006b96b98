/*
 * Settings are stored in config.json, recordings, checkpoints, links, lessons and sweeps, each with its version. Only this file knows what older
 * versions meant. Everything else sees settings as they are today.
 */

import { z } from 'zod'
import { userDataOf } from '../../modalities/index.ts'
import { isDrawnAnew } from '../fields/data.ts'
import { ConfigError, completeConfig, configFields, issuesOf, type RunConfig } from '../index.ts'
import { leftToRecipe, type Recipe } from '../model-recipes.ts'
import { isObject, withStoredNames } from '../stored-names.ts'

type WrittenConfig = Record<string, unknown>

/** Sets a field that an old version did not have, or left out because it was the default. */
function leftOut(settings: WrittenConfig, field: string, meant: unknown): void {
  if (!Object.hasOwn(settings, field)) settings[field] = meant
}

/**
 * One upgrade for each former version, from 0, which turns its settings into those of the next. When you change a default or the meaning of a
 * field, add an upgrade, so that settings without this field keep their meaning. `src/released` has the defaults of each release, and
 * versions.test.ts compares them.
 */
const upgrades: readonly ((settings: WrittenConfig) => void)[] = [
  // Version 0 wrote every field that it had, but people can name it in a link or a sweep that leaves some out.
  (settings) => {
    leftOut(settings, 'evaluateAveraged', 'always')
    const { algorithm } = settings
    if (isObject(algorithm) && algorithm.id === 'cser') leftOut(algorithm, 'nesterov', false)
  },
  // Version 1 evaluated at exact multiples of `evaluateEvery`, even if workers were in the middle of a round.
  (settings) => leftOut(settings, 'evaluateBetweenRounds', false),
  // In version 2, the momentum of GT-DSUM followed every gradient.
  ({ algorithm }) => {
    if (isObject(algorithm) && algorithm.id === 'gt-dsum') leftOut(algorithm, 'momentumChanges', 'each-step')
  },
  // In version 3, defenses did not know the number of attackers, and DiLoCo did not weigh workers.
  (settings) => {
    const { algorithm, defence = 'none' } = settings
    if (defence !== 'none') leftOut(settings, 'defendAgainst', 'fixed-share')
    if (isObject(algorithm) && algorithm.id === 'diloco') leftOut(algorithm, 'weighted', false)
  },
  // In version 4, FedAdagrad had FedAdam's momentum, and small shards and candidates were drawn without regard to the number of images.
  (settings) => {
    const { algorithm, sizeAlpha = 0, candidates = 0 } = settings
    if (isObject(algorithm) && algorithm.id === 'fedadagrad') leftOut(algorithm, 'outerBeta', 0.9)
    if (String(sizeAlpha) !== '0' || String(candidates) !== '0') leftOut(settings, 'drawVersion', 4)
  },
  // In version 5, models had no recipes, user data was prepared in another way, and SparseLoCo averaged over all workers.
  (settings) => {
    if (isObject(settings.algorithm) && settings.algorithm.id === 'sparse-loco') leftOut(settings.algorithm, 'overSenders', false)
    if (userDataOf(settings)) leftOut(settings, 'pipelineVersion', 5)
    for (const name of Object.keys(leftToRecipe(settings))) settings[name] = configFields.shape[name as keyof Recipe].parse(undefined)
  },
]

export const CONFIG_VERSION = upgrades.length
/** The first version in which models have recipes. */
export const RECIPES_VERSION = 6

/**
 * The version that new settings say: the oldest, from 3 on, in which they mean the same. So links from this release also open in that of 2026-12-21,
 * which reads versions up to 3, unless they need something newer. Version 6 only changes what is left out: settings that leave something to a
 * model's recipe must say `RECIPES_VERSION` instead.
 */
export function versionOfNew(config: RunConfig): number {
  const { algorithm, defence, defendAgainst, drawVersion } = config
  if ((userDataOf(config) && config.pipelineVersion > 5) || algorithm.overSenders) return 6
  if ((algorithm.id === 'fedadagrad' && algorithm.outerBeta === 0) || (drawVersion === 5 && isDrawnAnew(config))) return 5
  return (algorithm.id === 'diloco' && algorithm.weighted) || (defence !== 'none' && defendAgainst !== 'fixed-share') ? 4 : 3
}

/** A configuration as it is stored. */
export type StoredConfig = RunConfig & { version: number }

export const storedConfig = (config: RunConfig): StoredConfig => ({ version: versionOfNew(config), ...config })

/** The fields that version 0 wrote in each configuration. No other program writes all of these and leaves out the newer ones. */
const fieldsOfVersion0 = [
  'dataset',
  'trainImages',
  'testImages',
  'partition',
  'alpha',
  'model',
  'algorithm',
  'compressor',
  'resetCompressor',
  'aggregation',
  'float16',
  'topology',
  'workers',
  'steps',
  'batchSize',
  'learningRate',
  'schedule',
  'warmupEpochs',
  'weightDecay',
  'augment',
  'evaluateEvery',
  'seed',
  'backend',
]

/** Finds the version of settings that do not name one: 0 or 1. */
const versionOf = (settings: WrittenConfig) =>
  fieldsOfVersion0.every((name) => Object.hasOwn(settings, name)) && isObject(settings.algorithm) ? 0 : 1

/**
 * Upgrades settings of any version, complete or not, to those that parseRunConfig expects today.
 * @throws ConfigError for a version that does not exist yet
 */
export function upToDate(written: unknown): unknown {
  if (!isObject(written)) return written
  const { version = versionOf(written), ...settings } = withStoredNames(written)
  if (!isVersion(version)) throw new ConfigError([{ field: 'version', message: newerVersion(version) }])
  for (const upgrade of upgrades.slice(version)) upgrade(settings)
  return settings
}

export const isVersion = (version: unknown): version is number =>
  Number.isInteger(version) && Number(version) >= 0 && Number(version) <= CONFIG_VERSION

const newerVersion = (version: unknown) =>
  `got ${JSON.stringify(version)?.slice(0, 20)}; this Tabswarm reads versions 0 to ${CONFIG_VERSION}. Update it to open what a newer one has written`

/** The fields with all values that some release allowed. When you narrow a range for new runs, add its old range here. */
const pastFields = configFields.extend({ alpha: z.number().positive().max(1e6).default(0.5) })

/**
 * Reads the configuration of a finished run. Today's rules for new runs do not apply to it.
 * @throws ConfigError if it is not a configuration
 */
export function readPastConfig(stored: unknown): RunConfig {
  const result = pastFields.safeParse(upToDate(stored), { reportInput: true })
  if (!result.success) throw new ConfigError(issuesOf(result.error))
  return completeConfig(result.data)
}
