/* Turns the settings that a program writes into those of a run: short forms are written out, and own data brings its usual settings along. */

import {
  allowsSecureAggregation,
  CONFIG_VERSION,
  ConfigError,
  type DataFacts,
  defaultsFor,
  isPrivacySwitch,
  isVersion,
  pathOfName,
  type RunConfigInput,
  upToDate,
  withStoredNames,
} from '../engine/index.ts'
import type { Settings } from './tabswarm.d.ts'
import { settingsAsIn5 } from './version-5.ts'
import { wrong } from './wrong.ts'

/** Lets `plan` make a run of a program's settings. @throws ConfigError whose issues name the fields as the program has written them */
export async function withSettings<Plan>(
  settings: Settings | undefined,
  plan: (given: RunConfigInput) => Plan | Promise<Plan>,
): Promise<Plan> {
  const given = writtenOut(settings)
  try {
    return await plan(given)
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    // Programs expect the mistakes of a rule under `algorithm.rule`.
    const names = Object.keys(settings ?? {}).filter((name) => name !== 'rule')
    const written = new Map(names.map((name) => [isPrivacySwitch(name) ? 'privacy.id' : pathOfName(name), name]))
    throw new ConfigError(error.issues.map(({ field, message }) => ({ field: written.get(field) ?? field, message })))
  }
}

function writtenOut(settings: Settings = {}): RunConfigInput {
  if (typeof settings !== 'object' || settings === null || Array.isArray(settings)) throw wrong('settings', settings, 'an object')
  const {
    rule,
    defaults: _,
    ...all
  }: Record<string, unknown> = Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined))
  if (rule !== undefined && all.algorithm !== undefined) throw wrong('rule', rule, 'either a rule or an algorithm')
  if (rule !== undefined) all.algorithm = { id: 'own-rule', rule }
  const given = withStoredNames(Array.isArray(all.model) ? { ...all, model: 'own-layers', layers: JSON.stringify(all.model) } : all)
  const version = defaultsOf(settings)
  return version === CONFIG_VERSION ? given : (upToDate({ ...given, version }) as RunConfigInput)
}

/** The version whose defaults apply to what the settings leave out. @throws ConfigError */
export function defaultsOf({ defaults = CONFIG_VERSION }: Settings = {}): number {
  if (!isVersion(defaults) || defaults < 1) throw wrong('defaults', defaults, `1 to ${CONFIG_VERSION}`)
  return defaults
}

export const asksForVersion5 = (settings?: Settings): boolean => Number(settings?.pipelineVersion ?? defaultsOf(settings)) <= 5

/** What a program's settings mean beside its own data. @throws ConfigError */
export function besideData(facts: DataFacts, given: RunConfigInput, settings: Settings = {}): RunConfigInput {
  if (given.dataset !== undefined) throw wrong('dataset', given.dataset, 'none beside data of your own')
  const asksOnlyForDp = given.privacy?.id === 'noise' && settings.privacy === undefined && settings.secureAggregation === undefined
  const secured =
    asksOnlyForDp && allowsSecureAggregation(facts, given)
      ? { ...given, privacy: { ...given.privacy, id: 'masks-and-noise' as const } }
      : given
  if (!asksForVersion5(settings)) return secured
  const before = facts.modality === 'images' && settingsAsIn5(given, facts.count, Number(defaultsFor(facts, given).workers))
  return { pipelineVersion: 5, ...before, ...secured }
}

/** Writes notes to the console, and returns them. */
export function warnAbout(notes: readonly string[]): readonly string[] {
  for (const note of notes) console.warn(`tabswarm: ${note}`)
  return notes
}
