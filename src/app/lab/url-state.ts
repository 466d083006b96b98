/*
 * Converts between the page's URL and its state. The query holds the *draft*, which is the form's
 * values for the next run, and the fragment holds the room and its secret. A link records the
 * version of its settings, so that later releases can migrate it.
 */

import {
  applyPrivacySwitch,
  CONFIG_VERSION,
  ConfigError,
  type ConfigIssue,
  choosableSettingNames,
  didYouMean,
  explainOldName,
  isImported,
  isPrivacySwitch,
  listNoteTexts,
  MAX_CLASS_NAME_LENGTH,
  MAX_CLASSES,
  migrateSettings,
  readStrippedGraph,
  type SettingValues,
  stripGraphSteps,
  toSettingName,
  toSettingPath,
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

export interface UrlState {
  draft: Draft
  /** `simulated=true`: Start trains simulated workers in the tab itself */
  simulated: boolean
  /** `workers=3` without `simulated=true`: the run has this many tabs. A lesson takes any number */
  tabCount: number | null
  /** `lesson=...&step=2`, or a lesson in the fragment; null outside of lessons */
  lesson: LessonPosition | null
  room: string
  secret: string
  /** what was wrong with the address; those parts are left at their defaults */
  problems: ConfigIssue[]
  /** remarks for the user on how the URL was interpreted */
  notes: string[]
}

/**
 * After this many mistakes, the rest of an address is ignored: explaining each one takes time, and
 * there may be very many.
 */
const MAX_PROBLEMS = 20
/** The limit on the characters of all class names, with quotes around them. */
const MAX_CLASS_NAMES_LENGTH = 2 * MAX_CLASSES * MAX_CLASS_NAME_LENGTH
const VERSION_PARAMETER = 'v'
/** Parameters that are not fields of a run. */
const NON_SETTING_PARAMETERS = new Set<string>([
  ...connectionParameters,
  VERSION_PARAMETER,
  'simulated',
  'lesson',
  'step',
  'room',
  'embed',
])

/**
 * Reads an address, which anybody may have written or damaged. Never throws; `problems` says what
 * had to be left out.
 */
export function parseUrl(link: URL): UrlState {
  const url = repairLink(link)
  const problems: ConfigIssue[] = []
  const fragment = new URLSearchParams(url.hash.slice(1))
  // The room belongs into the fragment, which no server gets to see, but people also type it like
  // the other settings.
  const typedRoom = url.searchParams.get('room')
  if (typedRoom && !fragment.has('room')) fragment.set('room', typedRoom)
  const lesson = parseLessonPosition(url.searchParams, fragment, problems)
  const simulatedText =
    url.searchParams.get('simulated') ?? String(lesson?.lesson.simulated ?? false)
  const simulated = parseSwitch('simulated', simulatedText, problems) ?? false
  const { draft: linkDraft, notes } = readSettings(url.searchParams, problems)
  // A link to a lesson has no settings until somebody changes the form. Then the address contains
  // all choices.
  const draft =
    lesson && Object.keys(linkDraft).length === 0 ? listTrialDrafts(lesson)[0] : linkDraft
  const namesTabs = 'workers' in draft && !simulated && !lesson
  const tabCount = namesTabs ? resolveDraftConfig(draft).workers : null
  const room = readRoomFromFragment(fragment, problems)
  return { draft, simulated, tabCount, lesson, ...room, problems, notes }
}

/** Returns the text of each setting. Repeated lists are merged, and other repetitions reported. */
function readSettingTexts(query: URLSearchParams, problems: ConfigIssue[]): Record<string, string> {
  const texts = new Map<string, string>()
  for (const [name, text] of query) {
    const path = toSettingPath(name)
    const kind = fieldByPath.get(path)?.kind
    const earlierText = texts.get(path) ?? text
    if (NON_SETTING_PARAMETERS.has(name)) continue
    texts.set(path, earlierText !== text && kind === 'names' ? `${earlierText},${text}` : text)
    if (earlierText !== text && kind && kind !== 'names' && problems.length < MAX_PROBLEMS)
      problems.push({
        field: path,
        message: 'is given twice; allowed: one value. The last is used',
      })
  }
  return Object.fromEntries(texts)
}

/** Returns the settings of a query as a valid draft, migrated from the link's version. */
function readSettings(query: URLSearchParams, problems: ConfigIssue[]) {
  const texts = readSettingTexts(query, problems)
  const version = query.has(VERSION_PARAMETER)
    ? removeTrailingPunctuation(query.get(VERSION_PARAMETER) ?? '')
    : undefined
  let namedFields: Draft = {}
  const parseValues = (renamedTexts: SettingValues) => {
    const renamedQuery = new URLSearchParams(renamedTexts as Record<string, string>)
    namedFields = parseDraft(renamedQuery, problems)
    return parseDraftChoices(namedFields)
  }
  try {
    const { values, notes } = migrateSettings({ version, ...texts }, { parseValues })
    const draft = removeInvalidFields({ ...toDraft(values), ...namedFields }, problems)
    return { draft, notes: listNoteTexts(notes) }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    for (const { field, message } of error.issues)
      problems.push({ field: field === 'version' ? VERSION_PARAMETER : field, message })
    parseValues(texts)
    return { draft: removeInvalidFields(namedFields, problems), notes: [] }
  }
}

function parseDraft(query: URLSearchParams, problems: ConfigIssue[]): Draft {
  const knownNames = [
    ...new Set([...fieldByPath.keys(), ...choosableSettingNames, ...NON_SETTING_PARAMETERS]),
  ]
  const draft: Record<string, string | boolean> = {}
  for (const [path, text] of query) {
    if (problems.length >= MAX_PROBLEMS) break
    if (isPrivacySwitch(path)) continue
    const kind = fieldByPath.get(path)?.kind
    if (!kind)
      problems.push({
        field: path.slice(0, 60),
        message:
          explainOldName(path, toSettingName) ??
          `not a field of a run; left out${didYouMean(path, knownNames)}`,
      })
    else if (kind === 'names' && text.length > MAX_CLASS_NAMES_LENGTH)
      problems.push({
        field: path,
        message: `got ${text.length} characters; allowed: ${MAX_CLASSES} names of ${MAX_CLASS_NAME_LENGTH} characters`,
      })
    else if (kind === 'names') draft[path] = text
    else if (kind === 'lines' || path === 'layers' || isFileContentSetting(path)) draft[path] = text
    else if (kind === 'text') draft[path] = text.slice(0, 200)
    else if (kind !== 'switch') draft[path] = removeTrailingPunctuation(text).slice(0, 60)
    else {
      const isOn = parseSwitch(path, text, problems)
      if (isOn !== null) draft[path] = isOn
    }
  }
  return applyPrivacySwitches(query, draft, problems)
}

/**
 * Translates boolean parameters such as `differentialPrivacy=true` into the single field
 * `privacy.id`.
 */
function applyPrivacySwitches(
  query: URLSearchParams,
  draft: Draft,
  problems: ConfigIssue[],
): Draft {
  let privacyId = draft['privacy.id']
  for (const name of new Set([...query.keys()].filter(isPrivacySwitch))) {
    const isOn = parseSwitch(name, query.get(name) ?? '', problems)
    if (isOn !== null) privacyId = applyPrivacySwitch(privacyId, name, isOn)
  }
  for (const field of ['noiseMultiplier', 'dpClipNorm'])
    if (
      query.has(toSettingPath(field)) &&
      privacyId !== applyPrivacySwitch(privacyId, 'differentialPrivacy', true)
    )
      problems.push({ field, message: 'allowed only with differentialPrivacy=true' })
  return privacyId === undefined ? draft : { ...draft, 'privacy.id': privacyId }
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

function removeInvalidFields(draft: Draft, problems: ConfigIssue[]): Draft {
  // The name of an imported model stays, so that the form asks for its file. Without it, the default
  // layers would train in its place.
  const isMissingModel = (field: string) => field === 'layers' && readStrippedGraph(draft.layers)
  const issues = resolveDraft(draft).issues.filter(
    ({ field }) => field in draft && !isMissingModel(field),
  )
  problems.push(...issues)
  return issues.length === 0
    ? draft
    : removeInvalidFields(removeDraftFields(draft, ...issues.map(({ field }) => field)), problems)
}

/**
 * Divides the fields of a draft into those that an address can carry, and those with invalid
 * values.
 */
export function separateInvalidFields(draft: Draft): { validFields: Draft; invalidFields: Draft } {
  const validFields = removeInvalidFields(draft, [])
  return {
    validFields,
    invalidFields: Object.fromEntries(
      Object.entries(draft).filter(([path]) => !(path in validFields)),
    ),
  }
}

/**
 * Returns a URL that restores this state. It contains only what the user has chosen, and the
 * connection parameters of `base`. Without a room, it leads each browser to its own default room.
 */
export function writeUrl(
  base: URL,
  state: Pick<UrlState, 'draft' | 'simulated' | 'lesson' | 'room' | 'secret'> &
    Partial<Pick<UrlState, 'tabCount'>>,
): URL {
  const url = new URL(base)
  const fragment = new URLSearchParams()
  url.search = ''
  if (state.lesson) writeLessonPosition(state.lesson, url.searchParams, fragment)
  const { draft, simulated, lesson, tabCount } = state
  // The field `table` describes the user's tabular data. It is left out because it reveals
  // something about the rows, and is computed anew for each run.
  const paths = [recipeField, ...listActiveFields(draft, draft.recipe ? ['valueBits'] : [])]
    .map(({ path }) => path)
    .filter((path) => path in draft && path !== 'table' && !isTooLongToInline(path, draft[path]))
  // The graph of an imported model is longer than servers allow, and useless without its weights.
  // Whoever opens the link is asked for the file.
  const getLinkValue = (path: string) =>
    path === 'layers' && isImported(resolveDraftConfig(draft))
      ? stripGraphSteps(String(draft.layers))
      : draft[path]
  // The draft's `workers` is only for simulations.
  const settings = paths
    .filter((path) => simulated || path !== 'workers')
    .map((path) => [path, getLinkValue(path)] as const)
  if (tabCount && !simulated && !lesson) settings.push(['workers', String(tabCount)])
  if (simulated !== (lesson?.lesson.simulated ?? false)) settings.push(['simulated', simulated])
  for (const [name, value] of settings) url.searchParams.set(name, String(value))
  if (settings.length > 0) url.searchParams.set(VERSION_PARAMETER, String(CONFIG_VERSION))
  for (const name of connectionParameters)
    for (const value of base.searchParams.getAll(name)) url.searchParams.append(name, value)
  // A URL with only a secret means the default room.
  if (state.room !== '' && !(state.room === DEFAULT_ROOM && state.secret))
    fragment.set('room', state.room)
  if (state.secret) fragment.set('secret', state.secret)
  url.hash = fragment.toString()
  return url
}
