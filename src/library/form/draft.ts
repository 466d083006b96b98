/*
 * Choices as text, which is how the form, links, flags and sweeps have them. A draft holds only
 * what was chosen; the resolver knows the rest.
 */

import {
  canModelLearnFrom,
  filterValues,
  findAlgorithm,
  findMinimalChoices,
  isSettingKept,
  isText,
  joinNames,
  listModelsForData,
  namedRecipes,
  parseChoices,
  type ResolvedSettings,
  type ResolveOptions,
  type RunConfig,
  readNumber,
  recipeNames,
  type SettingValues,
  settingDefinitions,
  splitNames,
  tryResolveConfig,
  userDataOf,
} from '../../engine/index.ts'
import { type FieldSpec, fieldAt, runFields } from './fields.ts'

/**
 * What the user has typed, by path of the field. Numbers stay text until they are valid. A draft
 * from an earlier link may also have `defaults`, the version by which it follows the room's size.
 */
export type Draft = Readonly<Record<string, string | boolean>>

export interface CheckedDraft {
  /** null if anything is wrong */
  config: RunConfig | null
  /** what is wrong with a field, by its path */
  issues: Record<string, string>
}

/**
 * Reads the numbers and lists in a draft. What cannot be read stays text, for the resolver to
 * refuse.
 */
export const chosenIn = ({ defaults, ...fields }: Draft): SettingValues =>
  Object.fromEntries(
    Object.entries(fields).map(([path, input]) => [
      path,
      parseFieldValue(fieldAt.get(path), input),
    ]),
  )

/** Returns the version of the defaults that a draft pins, or undefined for today's. */
export const readDraftVersion = ({ defaults }: Draft): number | undefined =>
  defaults === undefined ? undefined : Number(defaults)

function parseFieldValue(field: FieldSpec | undefined, input: string | boolean): unknown {
  if (field?.kind === 'number' && typeof input === 'string')
    return readNumber(input, field).value ?? input
  if (field?.kind === 'choice' && field.isNumeric)
    return field.options.includes(String(input)) ? Number(input) : input
  return field?.kind === 'names' ? splitNames(String(input)).filter((name) => name !== '') : input
}

const formatFieldValue = (value: unknown) =>
  Array.isArray(value) ? joinNames(value) : typeof value === 'boolean' ? value : String(value)

/** Writes settings as text, every one of them. */
export const toDraft = (settings: object): Draft =>
  Object.fromEntries(
    Object.entries(parseChoices(settings)).map(([path, value]) => [path, formatFieldValue(value)]),
  )

/** The fewest choices that mean these settings, with the name of a recipe if that saves any. */
export function findMinimalDraft(
  settings: object,
  options: ResolveOptions = { frontEnd: 'form' },
  kept: SettingValues = {},
): Draft {
  const wanted = parseChoices(settings)
  const candidates = options.data || 'recipe' in kept ? [] : recipeNames
  const fitting = candidates.filter(
    (name) => (namedRecipes[name].choices as SettingValues).model === wanted.model,
  )
  const candidateChoices = [kept, ...fitting.map((recipe) => ({ recipe, ...kept }))].map((start) =>
    findMinimalChoices(wanted, options, start),
  )
  return toDraft(
    candidateChoices.reduce((best, choices) =>
      Object.keys(choices).length < Object.keys(best).length ? choices : best,
    ),
  )
}

const resolvedByDraft = new WeakMap<Draft, ResolvedSettings>()

/**
 * Resolves a draft as far as it is valid. The result is cached, because every field of the form
 * asks for it.
 */
export function resolveDraft(draft: Draft): ResolvedSettings {
  const resolved =
    resolvedByDraft.get(draft) ??
    tryResolveConfig(chosenIn(draft), { frontEnd: 'form', version: readDraftVersion(draft) })
  resolvedByDraft.set(draft, resolved)
  return resolved
}

export const resolveDraftConfig = (draft: Draft): RunConfig => resolveDraft(draft).config

export function checkDraft(draft: Draft): CheckedDraft {
  const { config, issues } = resolveDraft(draft)
  return {
    config: issues.length > 0 ? null : config,
    issues: Object.fromEntries(issues.map(({ field, message }) => [field, message])),
  }
}

/** The fields whose values a run keeps. The models are those for its data. */
export function activeFields(draft: Draft, also: readonly string[] = []): FieldSpec[] {
  const resolved = resolveDraft(draft)
  return runFields
    .flatMap((field) =>
      field.kind === 'variant'
        ? [field, ...field.variants[String(resolved.values[field.path])]]
        : field,
    )
    .filter(({ path }) => isSettingKept(resolved, path) || also.includes(path))
    .map((field) =>
      field.path === 'model' ? modelFieldFor(listModelsForData(resolved.config)) : field,
    )
}

/** One field for each kind of data, because screens compare fields by identity. */
const modelFields = new Map<readonly string[], FieldSpec>()

function modelFieldFor(models: readonly string[]): FieldSpec {
  const field =
    modelFields.get(models) ??
    ({ ...fieldAt.get('model'), options: [...models], initial: models[0] } as FieldSpec)
  modelFields.set(models, field)
  return field
}

/** Tabs bring their own data already divided, and nobody says who has written a text. */
const ofDivision = ['heldOutImages', 'partition', 'alpha', 'classesPerWorker', 'sizeAlpha', 'shift']

/**
 * Whether the dashboard asks for a field. In a room, the number of tabs is that of the workers;
 * simulated workers have no links.
 */
export function isAsked(path: string, draft: Draft, simulated: boolean): boolean {
  const { config, values, unused } = resolveDraft(draft)
  if (
    path === 'table' ||
    path === (simulated ? 'links' : 'workers') ||
    unused.get(path) === 'noteNoEffect'
  )
    return false
  // New runs that freeze BatchNorm or evaluate quickly get a later trainer than the schema's
  // default.
  if (
    path === 'trainerVersion' &&
    (config.freezeBatchNorm > 0 || config.quickEvaluations) &&
    path in draft &&
    !unused.has(path)
  )
    return true
  if (path === 'drawVersion' && !unused.has(path)) return path in draft
  if (settingDefinitions[path]?.isForOldRuns)
    return String(values[path]) !== fieldAt.get(path)?.initial
  return !(
    userDataOf(config) &&
    (ofDivision.includes(path) || (path === 'classNames' && isText(config.dataset)))
  )
}

/**
 * The fields that the dashboard asks for. An uncompressed run has no use for the bits, but choosing
 * fewer is how it becomes a compressed one.
 */
export const askedFields = (draft: Draft, simulated: boolean): FieldSpec[] =>
  activeFields(
    draft,
    findAlgorithm(resolveDraftConfig(draft).algorithm)?.compressible ? ['valueBits'] : [],
  ).filter(({ path }) => isAsked(path, draft, simulated))

/** What the field shows: the text that was typed, or else the value that the run gets. */
export const fieldValue = (draft: Draft, { path, initial }: FieldSpec): string | boolean =>
  draft[path] ?? formatFieldValue(resolveDraft(draft).values[path] ?? initial)

export const without = (draft: Draft, ...paths: string[]): Draft =>
  filterValues(draft, (path) => !paths.includes(path))

/**
 * Returns the draft with another value in a field. A recipe replaces the choices that it makes
 * itself, and other data a model that cannot learn from it.
 */
export function changed(draft: Draft, path: string, value: string | boolean): Draft {
  // With user data, the form does not ask for the partition, so it could not be corrected.
  const losesIndices =
    path === 'dataset' &&
    draft.partition === 'own-indices' &&
    userDataOf({ dataset: String(value) })
  const next = { ...(losesIndices ? without(draft, 'partition', 'indices') : draft), [path]: value }
  if (path === 'recipe') {
    const { origins } = resolveDraft({ recipe: value })
    const hasLength = [origins.steps, origins.epochs].includes('recipe')
    const others = without(
      draft,
      'recipe',
      'defaults',
      ...(value === 'usual' ? [] : ['startFrom']),
      ...(hasLength ? ['steps', 'epochs'] : []),
    )
    return {
      ...(value !== 'usual' && { recipe: value }),
      ...filterValues(others, (other) => origins[other] !== 'recipe'),
    }
  }
  if (path === 'valueBits' && draft.compressUpdates === false)
    return without(next, 'compressUpdates')
  if (
    !['dataset', 'startFrom'].includes(path) ||
    canModelLearnFrom(resolveDraftConfig(next).model, resolveDraftConfig(next))
  )
    return next
  return { ...without(next, 'model', 'recipe', 'defaults', 'startFrom'), [path]: value }
}
