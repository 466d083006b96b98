import {
  applyPrivacySwitch,
  CONFIG_VERSION,
  ConfigError,
  type ConfigIssue,
  choosableSettingNames,
  didYouMean,
  explainAssumedVersion,
  filterValues,
  findChoicesVersion,
  findMinimalChoices,
  isImported,
  isPrivacySwitch,
  isSettingKept,
  listNoteTexts,
  MAX_CLASS_NAME_LENGTH,
  MAX_CLASSES,
  MAX_WORKERS,
  parseVersionedChoices,
  type ResolvedSettings,
  toSettingPath,
  toStoredValue,
  tryResolveConfig,
  withoutSteps,
} from '../../engine/index.ts'
import {
  type Draft,
  fieldByPath,
  isFileContentSetting,
  isTooLongToInline,
  listActiveFields,
  parseDraftChoices,
  recipeField,
  removeDraftFields,
  resolveDraft,
  resolveDraftConfig,
  toDraft,
} from '../../library/index.ts'
import {
  connectionParameters,
  DEFAULT_ROOM,
  readRoomFromFragment,
  removeTrailingPunctuation,
  repairLink,
} from '../../p2p/index.ts'
import { parseLessonPosition, writeLessonPosition } from './lessons/address.ts'
import { listTrialDrafts } from './lessons/position.ts'
import type { LessonPosition } from './lessons/schema.ts'

/**
 * What an address says: the query carries the configuration, the fragment the room and its secret.
 */
export interface UrlState {
  draft: Draft
  /** `simulated=true`: Start trains simulated workers in the tab itself */
  simulated: boolean
  /** `lesson=...&step=2`, or a lesson in the fragment; null outside of lessons */
  lesson: LessonPosition | null
  room: string
  secret: string
  /** what was wrong with the address; those parts are left at their defaults */
  problems: ConfigIssue[]
  /** what it means although it does not say so */
  notes: string[]
}

/**
 * After this many mistakes, the rest of an address is ignored: explaining each one takes time, and
 * there may be very many.
 */
const MAX_PROBLEMS = 20
/** Most characters for the names of all classes, with quotes around them. */
const MAX_NAMES_LENGTH = 2 * MAX_CLASSES * MAX_CLASS_NAME_LENGTH
/**
 * Parameter with the version of a link's settings. Links of the first release (2026-12-20) lack it
 * and have version 1.
 */
const VERSION = 'v'
/** Parameters that are not fields of a run. */
const OTHER_PARAMETERS = new Set<string>([
  ...connectionParameters,
  VERSION,
  'simulated',
  'lesson',
  'step',
  'room',
  'embed',
])
/**
 * Fields that only simulated runs take from an address. In the room, the number of workers is the
 * number of tabs.
 */
const ONLY_SIMULATED = new Set(['workers'])

/**
 * Reads an address, which anybody may have written or damaged. Never throws; `problems` says what
 * had to be left out.
 */
export function parseUrl(link: URL): UrlState {
  const address = repairLink(link)
  const problems: ConfigIssue[] = []
  const fragment = new URLSearchParams(address.hash.slice(1))
  // The room belongs into the fragment, which no server gets to see, but people also type it like
  // the other settings.
  const typedRoom = address.searchParams.get('room')
  if (typedRoom && !fragment.has('room')) fragment.set('room', typedRoom)
  const lesson = parseLessonPosition(address.searchParams, fragment, problems)
  const own = parseSwitch(
    'simulated',
    address.searchParams.get('simulated') ?? String(lesson?.lesson.simulated ?? false),
    problems,
  )
  const simulated = own ?? false
  const typed = parseDraft(address.searchParams, simulated, problems)
  // A link to a lesson has no settings until somebody changes the form. Then the address contains
  // all choices.
  const { draft, notes } =
    lesson && Object.keys(typed).length === 0
      ? { draft: listTrialDrafts(lesson)[0], notes: [] }
      : applyVersionDefaults(address.searchParams, typed, problems)
  return { draft, simulated, lesson, ...readRoomFromFragment(fragment, problems), problems, notes }
}

function parseDraft(query: URLSearchParams, simulated: boolean, problems: ConfigIssue[]): Draft {
  const names = [...new Set([...fieldByPath.keys(), ...choosableSettingNames, ...OTHER_PARAMETERS])]
  const draft: Record<string, string | boolean> = {}
  for (const [name, text] of query) {
    if (problems.length >= MAX_PROBLEMS) break
    if (OTHER_PARAMETERS.has(name) || isPrivacySwitch(name)) continue
    const path = toSettingPath(name)
    const kind = fieldByPath.get(path)?.kind
    if (!kind)
      problems.push({
        field: name.slice(0, 60),
        message: `not a field of a run; left out${didYouMean(name, names)}`,
      })
    else if (ONLY_SIMULATED.has(path) && !simulated)
      problems.push({
        field: path,
        message: 'the tabs of the room are the workers; allowed only with simulated=true',
      })
    else if (kind === 'names' && text.length > MAX_NAMES_LENGTH)
      problems.push({
        field: path,
        message: `got ${text.length} characters; allowed: ${MAX_CLASSES} names of ${MAX_CLASS_NAME_LENGTH} characters`,
      })
    else if (kind === 'names') draft[path] = text
    else if (kind === 'lines' || path === 'layers' || isFileContentSetting(path)) draft[path] = text
    else if (kind === 'text') draft[path] = text.slice(0, 200)
    else if (kind !== 'switch')
      draft[path] = toStoredValue(path, removeTrailingPunctuation(text).slice(0, 60))
    else {
      const on = parseSwitch(path, text, problems)
      if (on !== null) draft[path] = on
    }
  }
  return applyPrivacySwitches(query, draft, problems)
}

function applyPrivacySwitches(
  query: URLSearchParams,
  draft: Draft,
  problems: ConfigIssue[],
): Draft {
  let id = draft['privacy.id']
  for (const name of new Set([...query.keys()].filter(isPrivacySwitch))) {
    const isOn = parseSwitch(name, query.get(name) ?? '', problems)
    if (isOn !== null) id = applyPrivacySwitch(id, name, isOn)
  }
  for (const field of ['noiseMultiplier', 'dpClipNorm'])
    if (query.has(field) && id !== applyPrivacySwitch(id, 'differentialPrivacy', true))
      problems.push({ field, message: 'allowed only with differentialPrivacy=true' })
  return id === undefined ? draft : { ...draft, 'privacy.id': id }
}

const inForm = { frontEnd: 'form' } as const

/**
 * A field that a link omits keeps the default from when the link was made. The form has today's
 * defaults, so these become choices.
 */
function applyVersionDefaults(
  query: URLSearchParams,
  typed: Draft,
  problems: ConfigIssue[],
): Pick<UrlState, 'draft' | 'notes'> {
  // Without any settings, the address is not a link to a run.
  if (Object.keys(typed).length === 0 && !query.has(VERSION) && !query.has('simulated'))
    return { draft: typed, notes: [] }
  const named = query.has(VERSION) ? removeTrailingPunctuation(query.get(VERSION) ?? '') : undefined
  try {
    const { version, isAssumed } = parseVersionedChoices({
      recipe: typed.recipe,
      version: /^\s*\d/.test(named ?? '') && Number.isFinite(Number(named)) ? Number(named) : named,
    })
    const validFields = removeBadFields(typed, problems, version)
    const linkedRun = tryResolveConfig(parseDraftChoices(validFields), { ...inForm, version })
    // What its version ignores must not take effect today.
    const usedFields = filterValues(
      validFields,
      (path) => !linkedRun.unused.has(path) || isSettingKept(linkedRun, path),
    )
    const notes = linkedRun.notes.filter(
      ({ field }) => field in validFields && !(field in usedFields),
    )
    if (isAssumed && Object.keys(validFields).length > 0)
      notes.unshift(...explainAssumedVersion(linkedRun, inForm, `&${VERSION}=${CONFIG_VERSION}`))
    return {
      draft: pinEarlierDefaults(usedFields, linkedRun, version),
      notes: listNoteTexts(notes),
    }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    problems.push(...error.issues.map(({ message }) => ({ field: VERSION, message })))
    return { draft: removeBadFields(typed, problems), notes: [] }
  }
}

/** Adds to a link's fields what today's form needs to train the run that the link meant. */
function pinEarlierDefaults(fields: Draft, linkedRun: ResolvedSettings, version: number): Draft {
  const scaledThen = listScaledSettings(linkedRun, version)
  const scaledToday = listScaledSettings(linkedRun, CONFIG_VERSION)
  // A link for tabs does not know their number, so no fixed values can replace its version's rules.
  const hasEarlierRules = version < CONFIG_VERSION && 'recipe' in fields && scaledToday.length > 0
  if (hasEarlierRules && !('workers' in fields)) return { ...fields, defaults: String(version) }

  const changedDefaults = findMinimalChoices(linkedRun.values, inForm, parseDraftChoices(fields))
  const formerlyFixed = filterValues(
    linkedRun.values,
    (path) => scaledToday.includes(path) && !scaledThen.includes(path),
  )
  return { ...toDraft({ ...changedDefaults, ...formerlyFixed }), ...fields }
}

/** The settings that a version derives from the number of workers. */
function listScaledSettings({ choices: chosen }: ResolvedSettings, version: number): string[] {
  const { origins } = tryResolveConfig({ workers: MAX_WORKERS, ...chosen }, { ...inForm, version })
  return Object.keys(origins).filter((path) => origins[path] === 'workers')
}

function parseSwitch(field: string, text: string, problems: ConfigIssue[]): boolean | null {
  const word = removeTrailingPunctuation(text)
  if (word === 'true' || word === 'false') return word === 'true'
  problems.push({
    field,
    message: `got ${JSON.stringify(text.slice(0, 60))}; allowed: true, false`,
  })
  return null
}

function removeBadFields(draft: Draft, problems: ConfigIssue[], version?: number): Draft {
  const bad = tryResolveConfig(parseDraftChoices(draft), {
    frontEnd: 'form',
    version,
  }).issues.filter(({ field }) => field in draft)
  problems.push(...bad)
  return bad.length === 0
    ? draft
    : removeBadFields(removeDraftFields(draft, ...bad.map(({ field }) => field)), problems, version)
}

/**
 * Divides the fields of a draft into those that an address can carry, and those with invalid
 * values.
 */
export function separateBadFields(draft: Draft): { good: Draft; bad: Draft } {
  const good = removeBadFields(draft, [])
  return {
    good,
    bad: Object.fromEntries(Object.entries(draft).filter(([path]) => !(path in good))),
  }
}

/**
 * Returns an address that restores this state. It contains only what was chosen, and the connection
 * parameters of `base`. Without a room, it leads everybody home.
 */
export function writeUrl(
  base: URL,
  state: Pick<UrlState, 'draft' | 'simulated' | 'lesson' | 'room' | 'secret'>,
): URL {
  const url = new URL(base)
  const fragment = new URLSearchParams()
  url.search = ''
  if (state.lesson) writeLessonPosition(state.lesson, url.searchParams, fragment)
  const { draft, simulated, lesson } = state
  // The layout of a table says something about its rows, and is worked out anew for each run.
  const paths = [recipeField, ...listActiveFields(draft, draft.recipe ? ['valueBits'] : [])]
    .map(({ path }) => path)
    .filter((path) => path in draft && path !== 'table' && !isTooLongToInline(path, draft[path]))
  // The graph of an imported model is longer than servers allow, and useless without its weights.
  // Whoever opens the link is asked for the file.
  const valueAt = (path: string) =>
    path === 'layers' && isImported(resolveDraftConfig(draft))
      ? withoutSteps(String(draft.layers))
      : draft[path]
  const settings = paths
    .filter((path) => simulated || !ONLY_SIMULATED.has(path))
    .map((path) => [path, valueAt(path)] as const)
  if (simulated !== (lesson?.lesson.simulated ?? false)) settings.push(['simulated', simulated])
  for (const [name, value] of settings) url.searchParams.set(name, String(value))
  if (settings.length > 0)
    url.searchParams.set(VERSION, String(findChoicesVersion(resolveDraft(draft))))
  for (const name of connectionParameters)
    for (const value of base.searchParams.getAll(name)) url.searchParams.append(name, value)
  // A secret alone means the lobby.
  if (state.room !== '' && !(state.room === DEFAULT_ROOM && state.secret))
    fragment.set('room', state.room)
  if (state.secret) fragment.set('secret', state.secret)
  url.hash = fragment.toString()
  return url
}
