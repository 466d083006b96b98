/*
 * Normalizes settings as people write them, flat or nested and under any of their names, into one
 * flat object. Its keys are paths: the stored name of a setting, or `setting.hyperparameter`.
 *
 *     parseChoices({ algorithm: 'fedavg', localSteps: 5, privacy: { id: 'dp' }, noiseMultiplier: 2 })
 *     // { 'algorithm.id': 'fedavg', 'algorithm.localSteps': 5, 'privacy.id': 'noise', 'privacy.noise': 2 }
 */

import { ConfigError, createConfigIssue } from './errors.ts'
import { fieldsByName, settingNameByPath } from './fields/index.ts'
import {
  findStandardName,
  isPrivacySwitch,
  privacySwitches,
  toStoredValue,
} from './versions/aliases.ts'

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

/**
 * Converts a path to one word: `algorithm.id` becomes `algorithm`, `algorithm.localSteps` becomes
 * `localSteps`, and `compressor.ratio` becomes `compressorRatio`.
 */
export function toCamelCaseName(path: string): string {
  const [setting, key] = path.split('.')
  if (!key || key === 'id') return setting
  return setting === 'algorithm' ? key : `${setting}${key[0].toUpperCase()}${key.slice(1)}`
}

/** Returns the name that the manual uses for a setting: `privacy.noise` -> `noiseMultiplier`. */
export const toDocumentedName = (path: string): string =>
  findStandardName(path) ?? toCamelCaseName(path)

const pathsByName = new Map(
  [...settingNameByPath.keys()].flatMap((path) =>
    [toCamelCaseName(path), toDocumentedName(path)].map((name) => [name, path] as const),
  ),
)

/** Returns the path of a setting from any of its names. An unknown name is returned unchanged. */
export const toSettingPath = (name: string): string => pathsByName.get(name) ?? name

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
    if (value === undefined) return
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
  return Object.fromEntries(
    [...entryByPath].map(([path, { value }]) => [path, toStoredValue(path, value)]),
  )
}
