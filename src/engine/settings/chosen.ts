/*
 * Brings settings as people write them into one form, by their stored paths:
 *
 *     chosenOf({ algorithm: 'fedavg', localSteps: 5, privacy: { id: 'dp' }, noiseMultiplier: 2 })
 *     // { 'algorithm.id': 'fedavg', 'algorithm.localSteps': 5, 'privacy.id': 'noise', 'privacy.noise': 2 }
 */

import { ConfigError, issueAt } from './errors.ts'
import { fieldsByName, settingAt } from './fields/index.ts'
import { isPrivacySwitch, privacySwitches, standardName, storedValue } from './versions/aliases.ts'

/**
 * Some settings by their paths, unchecked. Choices may also have `recipe` and the switches of
 * `privacy`.
 */
export type Values = Readonly<Record<string, unknown>>

export const isObject = (value: unknown): value is Values =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

export const valuesWhere = <Value>(
  values: Readonly<Record<string, Value>>,
  keeps: (path: string, value: Value) => unknown,
) => Object.fromEntries(Object.entries(values).filter(([path, value]) => keeps(path, value)))

/**
 * `algorithm.id` -> algorithm, `algorithm.localSteps` -> localSteps, `compressor.ratio` ->
 * compressorRatio
 */
export function camelName(path: string): string {
  const [head, last] = path.split('.')
  if (!last || last === 'id') return head
  return head === 'algorithm' ? last : `${head}${last[0].toUpperCase()}${last.slice(1)}`
}

/** The name by which the manual knows a setting. */
export const writtenName = (path: string): string => standardName(path) ?? camelName(path)

const pathsByName = new Map(
  [...settingAt.keys()].flatMap((path) =>
    [camelName(path), writtenName(path)].map((name) => [name, path] as const),
  ),
)

/** The path of a setting, from any of its names. Other names stay as they are. */
export const pathOfName = (name: string): string => pathsByName.get(name) ?? name

export const isChoosable = (path: string): boolean =>
  settingAt.has(path) || path === 'recipe' || isPrivacySwitch(path)

/** All names that people may write, for suggestions. */
export const choosableNames = [
  ...new Set([...pathsByName.keys(), 'recipe', ...Object.keys(privacySwitches)]),
]

/**
 * Leaves what is unknown or out of range to the resolver.
 * @throws ConfigError for what is no object, or gives a setting twice
 */
export function chosenOf(written: unknown): Values {
  if (!isObject(written))
    throw new ConfigError([issueAt('configuration', written, 'allowed: an object')])
  const chosen = new Map<string, { name: string; value: unknown }>()
  const add = (name: string, value: unknown) => {
    if (value === undefined) return
    const [path, own] = [pathOfName(name), { name, value }]
    const twice = chosen.has(path) && (name === path ? chosen.get(path) : own)
    if (twice)
      throw new ConfigError([
        issueAt(
          twice.name,
          twice.value,
          `${path} is the same setting, and is given too; allowed: one of them`,
        ),
      ])
    chosen.set(path, own)
  }
  for (const [name, value] of Object.entries(written))
    if (isObject(value) && fieldsByName.get(name)?.variants)
      for (const [part, own] of Object.entries(value)) add(`${name}.${part}`, own)
    else add(name, value)
  return Object.fromEntries(
    [...chosen].map(([path, { value }]) => [path, storedValue(path, value)]),
  )
}
