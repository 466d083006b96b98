import {
  type Chosen,
  CONFIG_VERSION,
  ConfigError,
  canLearn,
  hasUnevenShards,
  joinNames,
  modelRecipe,
  modelsFor,
  parseRunConfig,
  type RunConfig,
  type RunConfigInput,
  readNumber,
  recipeFields,
  type Setting,
  settings,
  splitNames,
  upToDate,
} from '../engine/index.ts'

import { type FieldSpec, runFields } from './fields.ts'

/** What the user has typed, by path of the field. Numbers stay text until they are valid. */
export type Draft = Readonly<Record<string, string | boolean>>

export interface CheckedDraft {
  /** null if anything is wrong */
  config: RunConfig | null
  /** what is wrong with a field, by its path */
  issues: Record<string, string>
}

/**
 * Returns the fields that matter for this draft. Fields of other variants, of exchanges that the algorithm does not use, and of own pictures and
 * texts in runs without them are left out. The models are those for the data set.
 */
export function activeFields(draft: Draft, fields: readonly FieldSpec[] = runFields): FieldSpec[] {
  return fields.flatMap((field) => {
    if (whyIdle(field.path, draft) !== null) return []
    if (field === modelField) return [modelFieldFor(modelsFor(draft))]
    if (field.kind !== 'variant') return [field]
    return [field, ...activeFields(draft, variantFields(field, draft))]
  })
}

const modelField = runFields.find((field) => field.path === 'model' && field.kind === 'choice') as Extract<FieldSpec, { kind: 'choice' }>

/** One field for each kind of data, because screens compare fields by identity. */
const modelFields = new Map<readonly string[], FieldSpec>()

function modelFieldFor(models: readonly string[]): FieldSpec {
  const field = modelFields.get(models) ?? { ...modelField, options: [...models], initial: models[0] }
  modelFields.set(models, field)
  return field
}

/** The choices that can bring another recipe. */
const choosesRecipe = ['model', 'algorithm.id', 'optimizer.id', 'dataset', 'startFrom', 'privacy.id']

/**
 * Returns the draft with another value in a field. Settings that were at their defaults follow the new recipe, and a model that cannot learn from a
 * new data set makes way for the usual one.
 */
export function changed(draft: Draft, path: string, value: string | boolean): Draft {
  const next = { ...(choosesRecipe.includes(path) ? leftToDefaults(draft) : draft), [path]: value }
  const { model, ...others } = next
  const fits = model === undefined || !['dataset', 'startFrom'].includes(path) || canLearn(String(model), others)
  return fits ? next : others
}

/** What has been chosen in a draft: what was typed, or the default. */
const chosenIn =
  (draft: Draft): Chosen =>
  (path) =>
    String(draft[path] ?? recipeOf(draft)[path] ?? defaults.get(path))

const defaults = new Map(runFields.map(({ path, initial }) => [path, initial]))

const recipes = new WeakMap<Draft, Draft>()

/** The recipe of the draft's model, which takes the place of the plain defaults. Every field asks for it, so it is remembered. */
export function recipeOf(draft: Draft): Draft {
  const recipe = recipes.get(draft) ?? draftOf(modelRecipe((path) => draft[path]))
  recipes.set(draft, recipe)
  return recipe
}

/** Returns the draft with plain defaults in place of its model's recipe. */
export function withoutModelRecipe(draft: Draft): Draft {
  const plain = runFields.filter(({ path }) => path in recipeOf(draft)).map((field) => [field.path, fieldValue({}, field)])
  return { ...Object.fromEntries(plain), ...draft }
}

/**
 * Returns a draft of the same meaning that leaves as much as it can to the defaults and to the model's recipe. A draft that was made from a whole
 * configuration names every setting, so that no other recipe could fill one.
 */
export function leftToDefaults(draft: Draft): Draft {
  const meaningOf = (some: Draft) => {
    const chosen = chosenIn(some)
    return JSON.stringify([Number(chosen('epochs')) > 0 || chosen('steps'), ...recipeFields.map(chosen)])
  }
  const meaning = meaningOf(draft)
  const leaveOut = (kept: Draft, path: string): Draft => {
    const { [path]: _, ...others } = kept
    return path in kept && meaningOf(others) === meaning ? others : kept
  }
  // Steps keep the recipe's epochs out, so they may be needed until these have gone, or the other way round.
  return ['steps', ...recipeFields, 'steps'].reduce(leaveOut, draft)
}

const settingOf = (path: string): Setting | undefined => (Object.hasOwn(settings, path) ? settings[path] : undefined)

/** Why runs with these choices have no use for a field; null if they have. Its flag is refused with this reason. */
export function whyIdle(path: string, draft: Draft): string | null {
  const chosen = chosenIn(draft)
  const ownMomentum = path === 'algorithm.beta' || path === 'algorithm.nesterov'
  if (ownMomentum && chosen('optimizer.id') !== 'sgd' && !settings.optimizer.whyIdle?.(chosen))
    return `--optimizer ${chosen('optimizer.id')} takes the place of the algorithm’s own momentum`
  if (path === 'algorithm.localSteps' && Number(chosen('clients')) > 0)
    return '--clients lets each client go through its images, --local-epochs times, however many steps that takes'
  return settingOf(path.replace(/\.id$/, ''))?.whyIdle?.(chosen) ?? null
}

/** Whether the dashboard asks for a field. In a room, the number of tabs is that of the workers; simulated workers have no links. */
export const isAsked = (path: string, draft: Draft, simulated: boolean): boolean =>
  settingOf(path.split('.')[0])?.isAsked?.(chosenIn(draft), simulated) ?? true

/** Returns the fields of the chosen variant. There are none for an unknown choice, even if it is called `valueOf`. */
export function variantFields(field: Extract<FieldSpec, { kind: 'variant' }>, draft: Draft): FieldSpec[] {
  const chosen = String(fieldValue(draft, field))
  return Object.hasOwn(field.variants, chosen) ? field.variants[chosen] : []
}

/** Returns what the field shows: the text that was typed, or the default. */
export function fieldValue(draft: Draft, field: FieldSpec): string | boolean {
  const value = draft[field.path] ?? recipeOf(draft)[field.path]
  if (value !== undefined) return value
  return field.kind === 'switch' ? field.initial : String(field.initial)
}

/** The fields that matter and that a draft must name, because it differs there from the defaults and from the model's recipe. */
export function changedFields(draft: Draft): FieldSpec[] {
  const needed = leftToDefaults(draft)
  const isOfRecipes = (path: string) => path === 'steps' || recipeFields.some((name) => name === path)
  return activeFields(draft).filter((field) =>
    isOfRecipes(field.path) ? field.path in needed : String(fieldValue(draft, field)) !== String(field.initial),
  )
}

export function checkDraft(draft: Draft): CheckedDraft {
  try {
    return { config: parseRunConfig(toInput(draft)), issues: {} }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    return { config: null, issues: Object.fromEntries(error.issues.map(({ field, message }) => [field, message])) }
  }
}

/** Returns the configuration as the user has entered it, for parseRunConfig to check. */
export function toInput(draft: Draft): unknown {
  const input: Record<string, unknown> = {}
  for (const field of activeFields(draft)) put(input, field.path, inputValue(field, fieldValue(draft, field)))
  // Fields that the form does not know must reach the schema too, because its error names them.
  const known = new Set(allFields(runFields).map((field) => field.path))
  for (const [path, value] of Object.entries(draft)) if (!known.has(path)) put(input, path, value)
  return input
}

/** Only what a draft says itself, without defaults. Nothing is checked. */
export function chosenInput(draft: Draft): RunConfigInput {
  const input: Record<string, unknown> = {}
  for (const field of allFields(runFields)) if (field.path in draft) put(input, field.path, inputValue(field, draft[field.path]))
  return input
}

/**
 * Converts what somebody has typed for an earlier version of the settings to today's version, by writing out defaults that have changed since.
 * @throws ConfigError for a version that does not exist yet
 */
export function draftUpToDate(draft: Draft, version: unknown = 1): Draft {
  const settings: Record<string, unknown> = { version }
  for (const [path, value] of Object.entries(draft)) put(settings, path, value)
  return { ...draftOf(upToDate(settings) as Partial<RunConfig>), ...draft }
}

/** Defaults of flags and sweeps that differ from the form's. They only decide when something is reported, and scripts expect it at the usual steps. */
const scriptDefaults: Draft = { evaluateBetweenRounds: false }

/** A field's default in flags and sweeps. */
export const scriptDefault = ({ path, initial }: FieldSpec): string | number | boolean => scriptDefaults[path] ?? initial

/**
 * Adds what flags and sweeps mean where they leave something out and the form would mean something else.
 * @param version the version of the settings whose defaults apply
 */
export const scriptDraft = (draft: Draft, version = CONFIG_VERSION): Draft => draftUpToDate({ ...scriptDefaults, ...draft }, version)

/** A default of flags and sweeps that has been corrected since an earlier version. */
export interface CorrectedDefault {
  path: string
  before: string | boolean
  now: string | boolean
  /** whether today's value comes from the model's recipe */
  isOfRecipe: boolean
}

/** The defaults that have been corrected since a version of the settings, of the fields that this draft leaves out and that change its results. */
export function correctedDefaults(draft: Draft, since = 1): CorrectedDefault[] {
  const [before, now] = [scriptDraft(draft, since), scriptDraft(draft)]
  const { config } = checkDraft(now)
  // The notes of a run say what the pipeline does to its data.
  const isIdle = (path: string) =>
    path === 'pipelineVersion' || (path === 'algorithm.weighted' && config !== null && !hasUnevenShards(config))
  return activeFields(draft)
    .map((field) => ({
      path: field.path,
      before: fieldValue(before, field),
      now: fieldValue(now, field),
      isOfRecipe: field.path in recipeOf(now),
    }))
    .filter(({ path, before, now }) => before !== now && !isIdle(path))
}

export function draftOf(config: Partial<RunConfig>): Draft {
  const draft: Record<string, string | boolean> = {}
  const walk = (prefix: string, value: unknown) => {
    if (Array.isArray(value)) draft[prefix] = joinNames(value)
    else if (value !== null && typeof value === 'object')
      for (const [name, part] of Object.entries(value)) walk(prefix ? `${prefix}.${name}` : name, part)
    else draft[prefix] = typeof value === 'boolean' ? value : String(value)
  }
  walk('', config)
  return draft
}

export function allFields(fields: readonly FieldSpec[]): FieldSpec[] {
  return fields.flatMap((field) => (field.kind === 'variant' ? [field, ...allFields(Object.values(field.variants).flat())] : [field]))
}

function inputValue(field: FieldSpec, value: string | boolean): unknown {
  if (field.kind === 'number' && typeof value === 'string') return readNumber(value, field).value ?? value
  if (field.kind === 'choice' && field.isNumeric) return field.options.includes(String(value)) ? Number(value) : value
  if (field.kind === 'names') return splitNames(String(value)).filter((name) => name !== '')
  return value
}

function put(input: Record<string, unknown>, path: string, value: unknown): void {
  const [head, ...rest] = path.split('.')
  if (rest.length === 0) {
    define(input, head, value)
    return
  }
  const inner = Object.hasOwn(input, head) ? input[head] : undefined
  const next = inner !== null && typeof inner === 'object' ? (inner as Record<string, unknown>) : {}
  define(input, head, next)
  put(next, rest.join('.'), value)
}

/** Sets a property. Plain assignment would let the name `__proto__` change the object's prototype. */
function define(target: Record<string, unknown>, name: string, value: unknown): void {
  Object.defineProperty(target, name, { value, enumerable: true, configurable: true, writable: true })
}
