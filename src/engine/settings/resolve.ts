/*
 * Turns the user's choices into the complete configuration of a run. Every front end (form, link,
 * flags, file, program) only parses its own syntax, calls this, and shows the notes.
 *
 * 1. Choices: the settings that the user gives, perhaps on top of a file.
 * 2. Layers: recipes add defaults, and all layers are merged by priority (recipes/, layers.ts).
 * 3. Configuration: constraints refuse invalid combinations, and reset settings without effect
 *    (constraints/). If they find conflicts, 2 and 3 are tried without each optional layer.
 *
 *     const { config, origins } = resolveConfig({ recipe: 'cifar10-resnet20', algorithm: 'd-sum' })
 *     origins.learningRate   // 'model'
 */

import { isPrivacySwitch } from '../protection/privacy.ts'
import { applyConstraints } from './constraints/index.ts'
import { ConfigError, type ConfigIssue, type SettingNote } from './errors.ts'
import type { RunConfig } from './fields/index.ts'
import { addDerivedSettings, deriveSettings, type SettingsLayer } from './layers.ts'
import {
  filterValues,
  findDifferingPaths,
  isCompleteConfig,
  isObject,
  parseChoices,
  type SettingValues,
  toSettingName,
} from './paths.ts'
import { mergeWithRecipes } from './recipes/index.ts'
import { countRunSteps, isLengthSetting } from './run-length.ts'
import type { ResolveContext, ResolvedSettings, ResolveOptions } from './types.ts'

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
export function parseRunConfig(input: unknown): RunConfig {
  const { config } = resolveConfig(input, { frontEnd: 'internal' })
  const earlierTrainer = isObject(input) && input.earlierTrainer
  return earlierTrainer === true ||
    earlierTrainer === 'rounding' ||
    earlierTrainer === 'fixed-batches' ||
    earlierTrainer === 'split'
    ? { ...config, earlierTrainer }
    : config
}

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
  directChoices: SettingValues,
  { file, ...options }: ResolveOptions = {},
): ResolvedSettings {
  const { fileChoices, keepsValues } = readChoicesOfFile(directChoices, { ...options, file })
  const choices = overrideChoices(fileChoices, directChoices)
  const { layers, conflicts, layerValues, ...resolved } = omitConflictingLayers({
    ...options,
    directChoices,
    choices: keepsValues ? directChoices : choices,
    fileValues: keepsValues ? file?.values : undefined,
  })
  const warnings =
    resolved.issues.length > 0
      ? []
      : layers.flatMap((layer) => layer.findWarnings?.(resolved.config) ?? [])
  return { ...resolved, choices, notes: [...(file?.notes ?? []), ...resolved.notes, ...warnings] }
}

/** With another value for one of these, a run needs other hyperparameters. */
const tunedPaths = ['algorithm.id', 'model', 'optimizer.id']

/**
 * Returns what the author of a file has chosen. A partial file consists of choices, so recipes fill
 * in the rest. A complete configuration keeps all its values (`keepsValues`), unless its algorithm,
 * model or optimizer is changed, by a direct choice or in an editor.
 */
function readChoicesOfFile(directChoices: SettingValues, { file, ...options }: ResolveOptions) {
  if (!file || !isCompleteConfig(file.values))
    return { fileChoices: file?.values ?? {}, keepsValues: false }
  if (!file.choices) return { fileChoices: {}, keepsValues: true }
  // A value that the remembered choices do not give has been edited, and so is a choice too.
  const original = tryResolveConfig(file.choices, options)
  const editedPaths = findDifferingPaths(file.values, original.values)
  const edits = filterValues(file.values, (path) => editedPaths.includes(path))
  const changes = { ...edits, ...directChoices }
  return {
    fileChoices: overrideChoices(file.choices, edits),
    keepsValues: tunedPaths.every(
      (path) => (changes[path] ?? original.values[path]) === original.values[path],
    ),
  }
}

/**
 * Merges a file's choices with overrides. An override of `privacy.id` also replaces the file's
 * shorthand switches for privacy, and a length in any unit replaces the file's length.
 */
function overrideChoices(fileChoices: SettingValues, overrides: SettingValues): SettingValues {
  const isReplaced = (path: string) =>
    (isPrivacySwitch(path) && 'privacy.id' in overrides) ||
    (isLengthSetting(path) && Object.keys(overrides).some(isLengthSetting))
  return { ...filterValues(fileChoices, (path) => !isReplaced(path)), ...overrides }
}

/** The result of one pass through recipes and constraints. */
type Resolution = ReturnType<typeof resolveLayers>

/**
 * Greedily leaves out each optional layer without which the run has fewer conflicts. A layer is
 * optional if it has an `omissionNote`, the text that tells the user that it was left out.
 */
function omitConflictingLayers(context: ResolveContext): Resolution {
  const { formatName = toSettingName } = context
  let resolution = resolveLayers(context, [])
  const omittedLayers: string[] = []
  const omissionNotes: SettingNote[] = []
  // Secure aggregation is the first optional layer, so in reverse order it is the last to go.
  for (const { omissionNote, values } of resolution.layers.toReversed()) {
    if (!omissionNote || resolution.conflicts.length === 0) continue
    const candidate = resolveLayers(context, [...omittedLayers, omissionNote])
    if (!hasFewerConflicts(candidate, resolution)) continue
    const { field, message } = findSolvedConflict(resolution, candidate)
    omittedLayers.push(omissionNote)
    omissionNotes.push({
      field: Object.keys(values)[0],
      text: `${omissionNote} (${formatName(field)}: ${message}).`,
    })
    resolution = candidate
  }
  return { ...resolution, notes: [...omissionNotes, ...resolution.notes] }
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
 * Applies recipes and constraints once.
 * @param omittedLayers the optional layers to leave out, each identified by its `omissionNote`
 */
function resolveLayers(context: ResolveContext, omittedLayers: readonly string[]) {
  const givenLayers: SettingsLayer[] = [
    { origin: 'file', values: context.fileValues ?? {} },
    { origin: 'dataset', above: 'recipe', values: context.detectedValues ?? {} },
    { origin: 'user', values: context.choices },
  ]
  const checked = applyConstraints(
    (droppedPaths) => mergeWithRecipes(givenLayers, context, { droppedPaths, omittedLayers }),
    context,
  )
  const { config, values, origins } = checked
  const derivedValues = { ...deriveSettings(config), steps: countRunSteps(config) }
  for (const [path, value] of Object.entries(derivedValues)) {
    // Only `startFrom` can be undefined here, and `scratch` then counts as its default.
    if (value !== (values[path] ?? 'scratch')) origins[path] = 'implied'
  }
  if (config.epochs > 0 || config.rounds > 0 || config.megabytes > 0) origins.steps = 'implied'
  return {
    ...checked,
    config: addDerivedSettings(config, derivedValues),
    values: { ...values, ...derivedValues } as Record<string, unknown>,
  }
}
