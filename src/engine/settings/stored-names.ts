/*
 * Turns settings as people write them in programs, config files and lessons into the shape of `RunConfig`:
 *
 *     withStoredNames({ algorithm: 'fedavg', localSteps: 5, differentialPrivacy: true, noiseMultiplier: 2 })
 *     // { algorithm: { id: 'fedavg', localSteps: 5 }, privacy: { id: 'noise', noise: 2 } }
 */

import { algorithms } from '../algorithms/index.ts'
import { shown } from '../base/errors.ts'
import { ConfigError, variantSettings } from './index.ts'
import { isPrivacySwitch, storedPath, storedValue, switchedPrivacy } from './versions/aliases.ts'

type Written = Record<string, unknown>

export const isObject = (value: unknown): value is Written => typeof value === 'object' && value !== null && !Array.isArray(value)

/** The path of a setting, from its name or from its flag in camel case: `localSteps` -> `algorithm.localSteps` */
export function pathOfName(name: string): string {
  if (algorithms.some(({ hyperparameters }) => Object.hasOwn(hyperparameters.shape, name))) return `algorithm.${name}`
  const [, head, first, rest] = /^(compressor|resetCompressor|optimizer|privacy)([A-Z])(\w*)$/.exec(name) ?? []
  return head ? `${head}.${first.toLowerCase()}${rest}` : storedPath(name)
}

/** Leaves what is unknown or out of range to the schema. @throws ConfigError for a setting that is given twice, or a switch that is none */
export function withStoredNames(written: Written): Written {
  const refusal = (name: string, why: string) => new ConfigError([{ field: name, message: `got ${shown(written[name])}; ${why}` }])
  const isStored = (name: string) => pathOfName(name) === name && !isPrivacySwitch(name)
  const entries = Object.entries(written)
  const settings: Written = Object.fromEntries(
    entries.filter(([name]) => isStored(name)).map(([name, value]) => [name, copyOf(name, value)]),
  )
  for (const [name, value] of entries.filter(([name, value]) => !isStored(name) && value !== undefined)) {
    const path = isPrivacySwitch(name) ? 'privacy.id' : pathOfName(name)
    const [head, part] = path.split('.')
    const owner = part === undefined ? settings : (settings[head] ?? {})
    if (!isObject(owner)) continue
    if (isPrivacySwitch(name)) {
      if (typeof value !== 'boolean') throw refusal(name, 'allowed: true, false')
      owner.id = switchedPrivacy(owner.id, name, value)
      if (owner.id === undefined) continue
    } else if (owner[part ?? head] === undefined) owner[part ?? head] = value
    else throw refusal(name, `${path} is the same setting, and is given too; allowed: one of them`)
    if (part !== undefined) settings[head] = owner
  }
  const ofNoise = entries.find(
    ([name, value]) => value !== undefined && !isStored(name) && /^privacy\.(noise|clip)$/.test(pathOfName(name)),
  )
  if (ofNoise && isObject(settings.privacy) && ['none', 'masks'].includes(String(settings.privacy.id ?? 'none')))
    throw refusal(ofNoise[0], 'allowed only with differentialPrivacy: true')
  return settings
}

/** For a choice with settings of its own, its name is enough. */
function copyOf(name: string, value: unknown): unknown {
  if (!variantSettings.some((field) => field === name)) return storedValue(name, value)
  if (typeof value === 'string') return { id: storedValue(name, value) }
  return isObject(value) ? { ...value, ...('id' in value && { id: storedValue(name, value.id) }) } : value
}
