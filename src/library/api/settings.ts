/*
 * Converts the settings that a program passes to the library into choices for the resolver: the
 * explicitly given values, keyed by paths such as `algorithm.id`.
 */

import { createWorkersFromModel, type SimulatedWorkerState } from '../../cluster/index.ts'
import {
  ConfigError,
  isOnnxFile,
  isPrivacySwitch,
  LabError,
  listNoteTexts,
  migrateSettings,
  type ResolveOptions,
  type RunConfig,
  resolveConfig,
  type SettingsFile,
  type SettingValues,
  toSettingPath,
} from '../../engine/index.ts'
import type { OnnxImport } from '../../extras/models/import/index.ts'
import { createArgumentError } from '../argument-error.ts'
import type { Settings } from '../tabswarm.d.ts'

/**
 * Parses a program's settings, and passes them to `planRun`. If the model is an ONNX file, the
 * result also has `saved`: the workers' initial states with the file's weights.
 * @throws ConfigError whose issues name the fields as the program has written them
 */
export async function planWithSettings<
  Plan extends { config: RunConfig; notes: readonly string[] },
>(
  settings: Settings | undefined,
  planRun: (choices: SettingValues, options: ResolveOptions) => Plan | Promise<Plan>,
): Promise<Plan & { saved?: SimulatedWorkerState[] }> {
  const importedModel = await importOnnxModel(settings)
  const file = parseProgramSettings(
    importedModel
      ? ({ ...settings, normalization: undefined, ...importedModel.settings } as Settings)
      : settings,
  )
  try {
    // A config.json remembers its choices, which the resolver needs if the program has changed it.
    const runPlan = await planRun(file.choices ? {} : file.values, {
      file: file.choices ? file : { values: {}, notes: file.notes },
      ...(importedModel && { detectedValues: importedModel.detectedValues }),
    })
    if (!importedModel) return runPlan
    const { config, notes } = runPlan
    return {
      ...runPlan,
      notes: [...notes, ...importedModel.listNotes(config)],
      saved: createWorkersFromModel(importedModel.buildInitialModel(config), config),
    }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    // Each issue is renamed from the resolver's path to the name that the program has used. There
    // are two exceptions: programs expect the errors of `rule`, their own update rule, under
    // `algorithm.rule`, and those of an unknown algorithm under `algorithm.id`.
    const givenNames = Object.keys(settings ?? {}).filter(
      (name) => name !== 'rule' && toSettingPath(name) !== `${name}.id`,
    )
    const givenNameByPath = new Map(
      givenNames.map((name) => [isPrivacySwitch(name) ? 'privacy.id' : toSettingPath(name), name]),
    )
    throw new ConfigError(
      error.issues.map(({ field, message }) => ({
        field: givenNameByPath.get(field) ?? field,
        message,
      })),
    )
  }
}

/**
 * Copies settings at the moment of a call, because the program may change them before its run
 * begins. Unlike `structuredClone`, this leaves wrong values for the checks that name them.
 */
export function copySettings<Value>(value: Value): Value {
  if (value instanceof Uint8Array) return Uint8Array.from(value) as Value
  if (value instanceof ArrayBuffer) return value.slice(0) as Value
  if (Array.isArray(value)) return value.map(copySettings) as Value
  if (Object.prototype.toString.call(value) !== '[object Object]') return value
  const entries = Object.entries(value as object).map(([key, part]) => [key, copySettings(part)])
  return Object.fromEntries(entries)
}

/** Imports the setting `model` if it holds the bytes of an ONNX file. */
async function importOnnxModel(settings?: Settings): Promise<OnnxImport | undefined> {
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

/** Expands the shorthands `rule` and `model: [layers]`, and flattens the settings to paths. */
function parseProgramSettings(settings: Settings = {}): SettingsFile {
  if (typeof settings !== 'object' || settings === null || Array.isArray(settings))
    throw createArgumentError('settings', settings, 'an object')
  const { rule, ...otherSettings }: Record<string, unknown> = settings
  if (rule !== undefined && otherSettings.algorithm !== undefined)
    throw createArgumentError('rule', rule, 'either a rule or an algorithm')
  if (rule !== undefined) otherSettings.algorithm = { id: 'own-rule', rule }
  return migrateSettings(
    Array.isArray(otherSettings.model)
      ? { ...otherSettings, model: 'own-layers', layers: JSON.stringify(otherSettings.model) }
      : otherSettings,
    { isFromProgram: true },
  )
}

/**
 * Resolves the settings of a run on a built-in data set.
 * @throws ConfigError
 */
export function resolveWithNotes(
  choices: SettingValues,
  options: ResolveOptions,
): { config: RunConfig; notes: string[] } {
  const { config, notes } = resolveConfig(choices, options)
  return { config, notes: listNoteTexts(notes) }
}

/** Writes notes to the console, and returns them. */
export function printWarnings(notes: readonly string[]): readonly string[] {
  for (const note of notes) console.warn(`tabswarm: ${note}`)
  return notes
}
