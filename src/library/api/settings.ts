/* Reads the settings that a program writes, for the resolver. */

import { type SimulatedWorkerState, workersFrom } from '../../cluster/index.ts'
import {
  CONFIG_VERSION,
  ConfigError,
  isConfigVersion,
  isOnnxFile,
  isPrivacySwitch,
  LabError,
  listNoteTexts,
  parseChoices,
  type ResolveOptions,
  type RunConfig,
  resolveConfig,
  type SettingValues,
  toSettingPath,
} from '../../engine/index.ts'
import type { Imported } from '../../extras/models/import/index.ts'
import { createArgumentError } from '../argument-error.ts'
import type { Settings } from '../tabswarm.d.ts'

/**
 * Lets `plan` make a run of a program's settings. With a PyTorch model, `saved` are the workers
 * with its weights.
 * @throws ConfigError whose issues name the fields as the program has written them
 */
export async function withSettings<Plan extends { config: RunConfig; notes: readonly string[] }>(
  settings: Settings | undefined,
  plan: (chosen: SettingValues, options: ResolveOptions) => Plan | Promise<Plan>,
): Promise<Plan & { saved?: SimulatedWorkerState[] }> {
  const imported = await importedBy(settings)
  const given = writtenOut(
    imported
      ? ({ ...settings, normalization: undefined, ...imported.settings } as Settings)
      : settings,
  )
  try {
    const planned = await plan(given, {
      version: defaultsOf(settings),
      ...(imported && { found: imported.found }),
    })
    if (!imported) return planned
    const { config, notes } = planned
    return {
      ...planned,
      notes: [...notes, ...imported.notesFor(config)],
      saved: workersFrom(imported.startOf(config), config),
    }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    // Programs expect the mistakes of a rule under `algorithm.rule`, and those of a choice under
    // `algorithm.id`.
    const names = Object.keys(settings ?? {}).filter(
      (name) => name !== 'rule' && toSettingPath(name) !== `${name}.id`,
    )
    const written = new Map(
      names.map((name) => [isPrivacySwitch(name) ? 'privacy.id' : toSettingPath(name), name]),
    )
    throw new ConfigError(
      error.issues.map(({ field, message }) => ({ field: written.get(field) ?? field, message })),
    )
  }
}

async function importedBy(settings?: Settings): Promise<Imported | undefined> {
  const { model, normalization, layers }: Record<string, unknown> = settings ?? {}
  if (isOnnxFile(model))
    throw createArgumentError('model', model, 'the bytes of that file, as a Uint8Array')
  if (!(model instanceof Uint8Array || model instanceof ArrayBuffer)) return undefined
  if (layers !== undefined)
    throw createArgumentError('layers', layers, 'none beside an ONNX file, which has its own')
  if (normalization !== undefined && typeof normalization !== 'string')
    throw createArgumentError('normalization', normalization, 'a string')
  const { importOnnx } = await import('../../extras/models/import/index.ts')
  return importOnnx(new Uint8Array(model), { name: 'model.onnx', normalization }).catch(
    (error: unknown) => {
      throw error instanceof LabError
        ? new ConfigError([{ field: 'model', message: error.message }])
        : error
    },
  )
}

function writtenOut(settings: Settings = {}): SettingValues {
  if (typeof settings !== 'object' || settings === null || Array.isArray(settings))
    throw createArgumentError('settings', settings, 'an object')
  const { rule, defaults: _, ...all }: Record<string, unknown> = settings
  if (rule !== undefined && all.algorithm !== undefined)
    throw createArgumentError('rule', rule, 'either a rule or an algorithm')
  if (rule !== undefined) all.algorithm = { id: 'own-rule', rule }
  return parseChoices(
    Array.isArray(all.model)
      ? { ...all, model: 'own-layers', layers: JSON.stringify(all.model) }
      : all,
  )
}

/** The version whose defaults apply to what the settings leave out. @throws ConfigError */
export function defaultsOf({ defaults = CONFIG_VERSION }: Settings = {}): number {
  if (!isConfigVersion(defaults) || defaults < 1)
    throw createArgumentError('defaults', defaults, `1 to ${CONFIG_VERSION}`)
  return defaults
}

/** Resolves settings for a data set that all have. @throws ConfigError */
export function withNotes(
  chosen: SettingValues,
  options: ResolveOptions,
): { config: RunConfig; notes: string[] } {
  const { config, notes } = resolveConfig(chosen, options)
  return { config, notes: listNoteTexts(notes) }
}

/** Writes notes to the console, and returns them. */
export function warnAbout(notes: readonly string[]): readonly string[] {
  for (const note of notes) console.warn(`tabswarm: ${note}`)
  return notes
}
