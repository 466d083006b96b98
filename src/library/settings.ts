/* Reads the settings that a program writes, for the resolver. */

import {
  CONFIG_VERSION,
  ConfigError,
  chosenOf,
  isPrivacySwitch,
  isVersion,
  pathOfName,
  type ResolveOptions,
  type RunConfig,
  resolve,
  textsOf,
  type Values,
} from '../engine/index.ts'
import type { Settings } from './tabswarm.d.ts'
import { wrong } from './wrong.ts'

/** Lets `plan` make a run of a program's settings. @throws ConfigError whose issues name the fields as the program has written them */
export async function withSettings<Plan>(
  settings: Settings | undefined,
  plan: (chosen: Values, options: ResolveOptions) => Plan | Promise<Plan>,
): Promise<Plan> {
  const given = writtenOut(settings)
  try {
    return await plan(given, { version: defaultsOf(settings) })
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    // Programs expect the mistakes of a rule under `algorithm.rule`, and those of a choice under `algorithm.id`.
    const names = Object.keys(settings ?? {}).filter((name) => name !== 'rule' && pathOfName(name) !== `${name}.id`)
    const written = new Map(names.map((name) => [isPrivacySwitch(name) ? 'privacy.id' : pathOfName(name), name]))
    throw new ConfigError(error.issues.map(({ field, message }) => ({ field: written.get(field) ?? field, message })))
  }
}

function writtenOut(settings: Settings = {}): Values {
  if (typeof settings !== 'object' || settings === null || Array.isArray(settings)) throw wrong('settings', settings, 'an object')
  const { rule, defaults: _, ...all }: Record<string, unknown> = settings
  if (rule !== undefined && all.algorithm !== undefined) throw wrong('rule', rule, 'either a rule or an algorithm')
  if (rule !== undefined) all.algorithm = { id: 'own-rule', rule }
  return chosenOf(Array.isArray(all.model) ? { ...all, model: 'own-layers', layers: JSON.stringify(all.model) } : all)
}

/** The version whose defaults apply to what the settings leave out. @throws ConfigError */
export function defaultsOf({ defaults = CONFIG_VERSION }: Settings = {}): number {
  if (!isVersion(defaults) || defaults < 1) throw wrong('defaults', defaults, `1 to ${CONFIG_VERSION}`)
  return defaults
}

/** Resolves settings for a data set that all have. @throws ConfigError */
export function withNotes(chosen: Values, options: ResolveOptions): { config: RunConfig; notes: string[] } {
  const { config, notes } = resolve(chosen, options)
  return { config, notes: textsOf(notes) }
}

/** Writes notes to the console, and returns them. */
export function warnAbout(notes: readonly string[]): readonly string[] {
  for (const note of notes) console.warn(`tabswarm: ${note}`)
  return notes
}
