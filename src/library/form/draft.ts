/*
 * A draft holds a run's settings as text, which is how the form, links, flags and sweeps have them.
 * It has only the settings that the user has chosen, keyed by paths such as `algorithm.id`.
 * Resolving it fills in the rest from defaults and recipes, which are presets.
 */

import {
  canModelLearnFrom,
  filterValues,
  findAlgorithm,
  findUserData,
  inferChoices,
  isSettingKept,
  isText,
  joinNames,
  lengthSettings,
  listModelsForData,
  parseChoices,
  type ResolvedSettings,
  type ResolveOptions,
  type RunConfig,
  readNumber,
  type SettingValues,
  settingDefinitions,
  splitNames,
  tryResolveConfig,
  usesCompressor,
} from '../../engine/index.ts'
import { type FieldSpec, fieldByPath, runFields } from './fields.ts'

/**
 * What the user has typed, by path. Numbers stay text, so that an invalid one can be shown and
 * corrected.
 */
export type Draft = Readonly<Record<string, string | boolean>>

export interface CheckedDraft {
  /** Null if any field is invalid. */
  config: RunConfig | null
  /** The error of each invalid field, by path. */
  issues: Record<string, string>
  /** The values that the user has given. */
  choices?: SettingValues
}

/**
 * Parses the numbers and lists in a draft. What cannot be parsed stays text, for the resolver to
 * refuse.
 */
export const parseDraftChoices = (draft: Draft): SettingValues =>
  Object.fromEntries(
    Object.entries(draft).map(([path, input]) => [
      path,
      parseFieldValue(fieldByPath.get(path), input),
    ]),
  )

function parseFieldValue(field: FieldSpec | undefined, input: string | boolean): unknown {
  if (field?.kind === 'number' && typeof input === 'string')
    return readNumber(input, field).value ?? input
  if (field?.kind === 'choice' && field.isNumeric)
    return field.options.includes(String(input)) ? Number(input) : input
  return field?.kind === 'names' ? splitNames(String(input)).filter((name) => name !== '') : input
}

function formatFieldValue(value: unknown): string | boolean {
  if (Array.isArray(value)) return joinNames(value)
  return typeof value === 'boolean' ? value : String(value)
}

/** Converts every given setting to text. */
export const toDraft = (settings: object): Draft =>
  Object.fromEntries(
    Object.entries(parseChoices(settings)).map(([path, value]) => [path, formatFieldValue(value)]),
  )

/**
 * Returns the smallest draft that resolves to these settings. It names a recipe if that makes it
 * smaller.
 * @param fixedChoices choices that stay in any case
 */
export const findMinimalDraft = (
  settings: object,
  options?: ResolveOptions,
  fixedChoices?: SettingValues,
): Draft => toDraft(inferChoices(parseChoices(settings), options, fixedChoices))

const resolvedByDraft = new WeakMap<Draft, ResolvedSettings>()

/**
 * Resolves a draft as far as it is valid. The result is cached, because every field of the form
 * asks for it.
 */
export function resolveDraft(draft: Draft): ResolvedSettings {
  const resolved =
    resolvedByDraft.get(draft) ?? tryResolveConfig(parseDraftChoices(draft), { frontEnd: 'form' })
  resolvedByDraft.set(draft, resolved)
  return resolved
}

export const resolveDraftConfig = (draft: Draft): RunConfig => resolveDraft(draft).config

export function checkDraft(draft: Draft): CheckedDraft {
  const { config, issues, choices } = resolveDraft(draft)
  return {
    choices,
    config: issues.length > 0 ? null : config,
    issues: Object.fromEntries(issues.map(({ field, message }) => [field, message])),
  }
}

/**
 * Returns the fields whose values no constraint resets in this run, and those in `extraPaths`. The
 * field `model` offers only the models for the run's data.
 */
export function listActiveFields(draft: Draft, extraPaths: readonly string[] = []): FieldSpec[] {
  const resolved = resolveDraft(draft)
  return (
    runFields
      // A variant field, such as the algorithm, brings the fields of its chosen option.
      .flatMap((field) =>
        field.kind === 'variant'
          ? [field, ...field.variants[String(resolved.values[field.path])]]
          : field,
      )
      .filter(({ path }) => isSettingKept(resolved, path) || extraPaths.includes(path))
      .map((field) =>
        field.path === 'model' ? getModelField(listModelsForData(resolved.config)) : field,
      )
  )
}

/** Caches the field `model` for each list of models, because the UI compares fields by identity. */
const modelFieldCache = new Map<readonly string[], FieldSpec>()

function getModelField(models: readonly string[]): FieldSpec {
  const field =
    modelFieldCache.get(models) ??
    ({ ...fieldByPath.get('model'), options: [...models], initial: models[0] } as FieldSpec)
  modelFieldCache.set(models, field)
  return field
}

/** The form hides these for the user's own data, because each tab's data already is its shard. */
const partitionSettings = [
  'heldOutImages',
  'partition',
  'alpha',
  'classesPerWorker',
  'sizeAlpha',
  'featureSkew',
]

/**
 * Whether the form shows a field. In a room of tabs, the number of workers is that of the tabs.
 * Simulated workers have no network links.
 */
export function isFieldShown(path: string, draft: Draft, isSimulated: boolean): boolean {
  const { config, values, unused } = resolveDraft(draft)
  // `unused` has, for each setting without an effect, the action of the constraint that says so.
  if (path === 'table' || path === (isSimulated ? 'links' : 'workers')) return false
  if (unused.get(path) === 'noteNoEffect') return false
  if (settingDefinitions[path]?.isHiddenAtDefault)
    return String(values[path]) !== fieldByPath.get(path)?.initial
  if (!findUserData(config)) return true
  // The classes of a text would be its authors, which tabs do not name.
  if (path === 'classNames') return !isText(config.dataset)
  return !partitionSettings.includes(path)
}

/**
 * Returns the fields that the form shows. The compressor and `valueBits` have no effect in an
 * uncompressed run, but are shown because choosing them turns compression on.
 */
export const listShownFields = (draft: Draft, isSimulated: boolean): FieldSpec[] =>
  listActiveFields(
    draft,
    findAlgorithm(resolveDraftConfig(draft).algorithm)?.compressible
      ? ['compressor.id', 'valueBits']
      : [],
  ).filter(({ path }) => isFieldShown(path, draft, isSimulated))

/** Returns what a field shows: the text that was typed, or else the value that the run gets. */
export function getFieldValue(draft: Draft, { path, initial }: FieldSpec): string | boolean {
  const { config, values } = resolveDraft(draft)
  if (path === 'compressor.id' && !usesCompressor(config)) return 'identity'
  return draft[path] ?? formatFieldValue(values[path] ?? initial)
}

export const removeDraftFields = (draft: Draft, ...paths: string[]): Draft =>
  filterValues(draft, (path) => !paths.includes(path))

/**
 * Returns the draft with another value in a field, and without the choices that conflict with it.
 */
export function setDraftField(draft: Draft, path: string, value: string | boolean): Draft {
  // With user data, the form does not ask for the partition. So a partition by indices is removed,
  // because the user could not correct it.
  const losesIndices =
    path === 'dataset' &&
    draft.partition === 'own-indices' &&
    findUserData({ dataset: String(value) })
  const nextDraft = {
    ...(losesIndices ? removeDraftFields(draft, 'partition', 'indices') : draft),
    [path]: value,
  }
  if (path === 'recipe') return chooseRecipe(draft, value)
  if (path === 'compressor.id') return switchCompression(nextDraft)
  if (path === 'valueBits' && draft.compressUpdates === false)
    return removeDraftFields(nextDraft, 'compressUpdates')
  if (path !== 'dataset' && path !== 'startFrom') return nextDraft
  const config = resolveDraftConfig(nextDraft)
  if (canModelLearnFrom(config.model, config)) return nextDraft
  // The model cannot train on the new data, so everything that may have selected it is removed.
  return {
    ...removeDraftFields(nextDraft, 'model', 'recipe', 'startFrom'),
    [path]: value,
  }
}

/**
 * Sets the recipe, and removes the user's choices of the settings that the recipe sets. `usual`
 * means no recipe.
 */
function chooseRecipe(draft: Draft, recipe: string | boolean): Draft {
  const { origins } = resolveDraft({ recipe })
  const setsRunLength = [origins.steps, origins.epochs].includes('recipe')
  const otherChoices = removeDraftFields(
    draft,
    'recipe',
    ...(recipe === 'usual' ? [] : ['startFrom']),
    ...(setsRunLength ? lengthSettings : []),
  )
  return {
    ...(recipe !== 'usual' && { recipe }),
    ...filterValues(otherChoices, (path) => origins[path] !== 'recipe'),
  }
}

/** In an algorithm without compression of its own, a compressor turns it on, and “none” off again. */
function switchCompression(draft: Draft): Draft {
  if (!findAlgorithm(resolveDraftConfig(draft).algorithm)?.compressible) return draft
  const unswitched = removeDraftFields(draft, 'compressUpdates')
  const needsSwitch =
    draft['compressor.id'] !== 'identity' && !resolveDraftConfig(unswitched).compressUpdates
  return needsSwitch ? { ...draft, compressUpdates: true } : unswitched
}
