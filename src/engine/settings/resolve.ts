/*
 * Turns the user's choices into the complete configuration of a run. Every front end (form, link,
 * flags, file, program) only parses its own syntax, calls this, and shows the notes. There are
 * three steps:
 *
 * 1. Recipes add layers of defaults, and all layers are merged by priority (recipes/, layers.ts).
 * 2. Constraints refuse invalid combinations, and reset settings without effect (constraints/).
 * 3. If that finds conflicts, 1 and 2 are tried again without each optional layer of the recipes.
 *
 *     const { config, origins } = resolveConfig({ recipe: 'cifar10-resnet20', algorithm: 'd-sum' })
 *     origins.learningRate   // 'model'
 */

import { applyConstraints } from './constraints/index.ts'
import { ConfigError, type ConfigIssue, type SettingNote } from './errors.ts'
import type { RunConfig } from './fields/index.ts'
import { countRunSteps } from './fields/training.ts'
import { addDerivedSettings, deriveSettings, type SettingsLayer } from './layers.ts'
import { filterValues, parseChoices, type SettingValues, toDocumentedName } from './paths.ts'
import { mergeWithRecipes } from './recipes/index.ts'
import type { RecipeContext } from './recipes/stage.ts'
import type { ResolvedSettings, ResolveOptions } from './types.ts'
import { isPrivacySwitch } from './versions/aliases.ts'
import {
  CONFIG_VERSION,
  getFileLayerValues,
  getVersionRules,
  isCompleteConfig,
} from './versions/versions.ts'

/** @throws ConfigError, which names each wrong field, its value and what is allowed */
export function resolveConfig(input: unknown, options?: ResolveOptions): ResolvedSettings {
  const resolved = tryResolveConfig(parseChoices(input), options)
  if (resolved.issues.length > 0) throw new ConfigError(resolved.issues)
  return resolved
}

/**
 * Checks and completes a configuration that comes from the lab's own code or from another tab.
 * @throws ConfigError
 */
export const parseRunConfig = (input: unknown): RunConfig =>
  resolveConfig(input, { frontEnd: 'internal' }).config

export const listNoteTexts = (notes: readonly SettingNote[]): string[] =>
  notes.map(({ text }) => text)

/**
 * Returns whether a run has this setting, and no constraint resets it to its default. The action
 * `noteNoEffect` only adds a note, and keeps the value.
 */
export const isSettingKept = ({ values, unused }: ResolvedSettings, path: string): boolean =>
  path in values && (!unused.has(path) || unused.get(path) === 'noteNoEffect')

/**
 * Works like `resolveConfig`, but returns the issues instead of throwing. If there are any, the
 * configuration is only good for display.
 */
export function tryResolveConfig(
  choices: SettingValues,
  options: ResolveOptions = {},
): ResolvedSettings {
  const { resolution, omissionNotes } = omitConflictingLayers(choices, options)
  const { layers, conflicts, layerValues, ...settings } = resolution
  const notes = [...omissionNotes, ...settings.notes]
  if (settings.issues.length === 0)
    notes.push(...layers.flatMap((layer) => layer.findWarnings?.(settings.config) ?? []))
  const resolved = { ...settings, notes }
  return options.file ? inheritFromFile(resolved, options.file, choices) : resolved
}

/** The result of one pass through recipes and constraints. */
interface Resolution extends ResolvedSettings {
  layers: SettingsLayer[]
  layerValues: SettingValues
  /** The issues, and the user's choices that have no effect. */
  conflicts: ConfigIssue[]
}

/**
 * Greedily leaves out each optional layer without which the run has fewer conflicts. A layer is
 * optional if it has an `omissionNote`, the text that tells the user that it was left out.
 */
function omitConflictingLayers(choices: SettingValues, options: ResolveOptions) {
  const { formatName = toDocumentedName } = options
  let resolution = resolveWithoutLayers(choices, options, [])
  const omittedLayers: string[] = []
  const omissionNotes: SettingNote[] = []
  // Secure aggregation is the first optional layer, so in reverse order it is the last to go.
  for (const { omissionNote, values } of resolution.layers.toReversed()) {
    if (!omissionNote || resolution.conflicts.length === 0) continue
    const candidate = resolveWithoutLayers(choices, options, [...omittedLayers, omissionNote])
    if (!hasFewerConflicts(candidate, resolution)) continue
    const { field, message } = findSolvedConflict(resolution, candidate)
    omittedLayers.push(omissionNote)
    omissionNotes.push({
      field: Object.keys(values)[0],
      text: `${omissionNote} (${formatName(field)}: ${message}).`,
    })
    resolution = candidate
  }
  return { resolution, omissionNotes }
}

/** Compares by the number of errors first, and by the number of all conflicts second. */
function hasFewerConflicts(candidate: Resolution, current: Resolution): boolean {
  if (candidate.issues.length !== current.issues.length)
    return candidate.issues.length < current.issues.length
  return candidate.conflicts.length < current.conflicts.length
}

function findSolvedConflict(before: Resolution, after: Resolution): ConfigIssue {
  const remainingFields = after.conflicts.map(({ field }) => field)
  return (
    before.conflicts.find(({ field }) => !remainingFields.includes(field)) ?? before.conflicts[0]
  )
}

/**
 * Takes over the origins of a configuration file's values (the layers that they came from), and
 * those of its notes that still apply.
 */
function inheritFromFile(
  resolved: ResolvedSettings,
  file: ResolvedSettings,
  choices: SettingValues,
): ResolvedSettings {
  const stillApplies = ({ field }: SettingNote) =>
    field === 'version' ||
    resolved.unused.has(field) ||
    (!(field in choices) && resolved.values[field] !== file.choices[field])
  const hasNewerNote = ({ field }: SettingNote) =>
    resolved.notes.some((note) => note.field === field)
  const fileNotes = file.notes.filter((note) => stillApplies(note) && !hasNewerNote(note))
  const origins = Object.fromEntries(
    Object.entries(resolved.origins).map(([path, origin]) => [
      path,
      origin === 'file' ? file.origins[path] : origin,
    ]),
  )
  return { ...resolved, origins, notes: [...fileNotes, ...resolved.notes] }
}

/**
 * Applies recipes and constraints once.
 * @param directChoices the choices that do not come from `options.file`
 * @param omittedLayers the optional layers to leave out, each identified by its `omissionNote`
 */
function resolveWithoutLayers(
  directChoices: SettingValues,
  options: ResolveOptions,
  omittedLayers: readonly string[],
): Resolution {
  const { file } = options
  // A file that gives only some settings counts as choices, so that recipes adapt to both it and
  // the direct choices. Any other file fixes every value that the direct choices do not override.
  const isPartialFile =
    file && getVersionRules(file).recipesFollowChoices && !isCompleteConfig(file.choices)
  const { version = isPartialFile ? file.version : CONFIG_VERSION } = options
  const versionRules = getVersionRules({ ...options, version })
  const choices = isPartialFile ? overrideChoices(file.choices, directChoices) : directChoices
  const userLayers: SettingsLayer[] = [
    { origin: 'file', values: file && !isPartialFile ? getFileLayerValues(file) : {} },
    { origin: 'dataset', above: 'recipe', values: options.detectedValues ?? {} },
    { origin: 'user', values: choices },
  ]
  const context: RecipeContext = {
    ...options,
    ...(isPartialFile && { file: undefined, frontEnd: 'file' }),
    choices,
    versionRules,
  }
  const checkedSettings = applyConstraints(
    (droppedPaths) => mergeWithRecipes(userLayers, context, { droppedPaths, omittedLayers }),
    { ...options, choices, directChoices, versionRules },
  )

  const { config, values, origins } = checkedSettings
  const derivedValues = { ...deriveSettings(config), steps: countRunSteps(config) }
  for (const [path, value] of Object.entries(derivedValues)) {
    // Only `startFrom` can be undefined here, and `scratch` then counts as its default.
    const mergedValue = values[path] ?? 'scratch'
    if (value !== mergedValue) origins[path] = 'implied'
  }
  if (config.epochs > 0 || config.rounds > 0) origins.steps = 'implied'
  return {
    ...checkedSettings,
    config: addDerivedSettings(config, derivedValues),
    values: { ...values, ...derivedValues },
    choices,
    version,
  }
}

/**
 * Merges a file's choices with overrides. An override of `privacy.id` also replaces the file's
 * shorthand switches for privacy, and one of `steps` replaces its `epochs`.
 */
function overrideChoices(fileChoices: SettingValues, overrides: SettingValues): SettingValues {
  const isReplaced = (path: string) =>
    (isPrivacySwitch(path) && 'privacy.id' in overrides) ||
    (path === 'epochs' && 'steps' in overrides)
  return { ...filterValues(fileChoices, (path) => !isReplaced(path)), ...overrides }
}
