/*
 * Normalizes settings as people write them, flat or nested, into one flat object. Its keys are
 * paths: the name of a setting, or `setting.hyperparameter`.
 *
 *     parseChoices({ algorithm: 'fedavg', localSteps: 5, compressor: { id: 'top-k', ratio: 0.1 } })
 *     // { 'algorithm.id': 'fedavg', 'algorithm.localSteps': 5, 'compressor.id': 'top-k', 'compressor.ratio': 0.1 }
 */

import { isPrivacySwitch, privacySwitches } from '../protection/privacy.ts'
import { ConfigError, createConfigIssue } from './errors.ts'
import { fieldsByName, settingNameByPath } from './fields/index.ts'

/**
 * Unvalidated values of some settings, by path. The user's choices may also include `recipe`,
 * `secureAggregation` and `differentialPrivacy`.
 */
export type SettingValues = Readonly<Record<string, unknown>>

export const isObject = (value: unknown): value is SettingValues =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

export const filterValues = <Value>(
  values: Readonly<Record<string, Value>>,
  shouldKeep: (path: string, value: Value) => unknown,
) => Object.fromEntries(Object.entries(values).filter(([path, value]) => shouldKeep(path, value)))

const isEqual = (a: unknown, b: unknown): boolean =>
  a === b ||
  (Array.isArray(a) &&
    Array.isArray(b) &&
    a.length === b.length &&
    a.every((element, i) => element === b[i]))

/** Returns the paths of `values` at which `other` has a different value. */
export const findDifferingPaths = (values: SettingValues, other: SettingValues): string[] =>
  Object.keys(values).filter((path) => !isEqual(values[path], other[path]))

/**
 * Converts a path to the one word that programs, flags and the manual use: `algorithm.id` becomes
 * `algorithm`, `algorithm.localSteps` becomes `localSteps`, and `compressor.ratio` becomes
 * `compressorRatio`.
 */
export function toSettingName(path: string): string {
  const [setting, key] = path.split('.')
  if (!key || key === 'id') return setting
  if (setting === 'algorithm' || setting === 'privacy') return key
  return `${setting}${key[0].toUpperCase()}${key.slice(1)}`
}

const pathsByName = new Map(
  [...settingNameByPath.keys()].map((path) => [toSettingName(path), path]),
)

/** Returns the path of a setting from its name. A path or an unknown name is returned unchanged. */
export const toSettingPath = (name: string): string => pathsByName.get(name) ?? name

/** The settings that the configurations of all releases have. */
const basicSettings =
  `dataset trainImages testImages partition alpha model algorithm compressor resetCompressor aggregation float16 topology workers steps
  batchSize learningRate schedule warmupEpochs weightDecay augment evaluateEvery seed backend`.split(
    /\s+/,
  )

/** Whether these settings are a whole configuration, as the lab writes it and a person would not. */
export const isCompleteConfig = (values: SettingValues): boolean =>
  basicSettings.every((name) => toSettingPath(name) in values)

/** Whether users may set this path. */
export const isChoosablePath = (path: string): boolean =>
  settingNameByPath.has(path) || path === 'recipe' || isPrivacySwitch(path)

/** All names that users may write, from which to suggest one for a misspelled name. */
export const choosableSettingNames = [
  ...new Set([...pathsByName.keys(), 'recipe', ...Object.keys(privacySwitches)]),
]

/**
 * Returns the settings by path. Unknown names and invalid values are left for the resolver to
 * report.
 * @throws ConfigError if the input is not an object, or gives a setting under two names
 */
export function parseChoices(input: unknown): SettingValues {
  if (!isObject(input))
    throw new ConfigError([createConfigIssue('configuration', input, 'allowed: an object')])
  const entryByPath = new Map<string, { name: string; value: unknown }>()
  const addEntry = (name: string, value: unknown) => {
    // These two are facts about a past run, which no new run inherits.
    if (value === undefined || name === 'trainer' || name === 'earlierTrainer') return
    const path = toSettingPath(name)
    const earlierEntry = entryByPath.get(path)
    if (earlierEntry) {
      // The message names the path, so the issue is about the entry that has the other name.
      const aliasEntry = name === path ? earlierEntry : { name, value }
      const reason = `${path} is the same setting, and is given too; allowed: one of them`
      throw new ConfigError([createConfigIssue(aliasEntry.name, aliasEntry.value, reason)])
    }
    entryByPath.set(path, { name, value })
  }
  for (const [name, value] of Object.entries(input))
    if (isObject(value) && fieldsByName.get(name)?.variants)
      for (const [key, nestedValue] of Object.entries(value))
        addEntry(`${name}.${key}`, nestedValue)
    else addEntry(name, value)
  return Object.fromEntries([...entryByPath].map(([path, { value }]) => [path, value]))
}
