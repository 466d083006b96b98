import {
  hasClients,
  modalities,
  type Nouns,
  type RunConfig,
  shortened,
} from '../../../engine/index.ts'
import {
  activeFields,
  type Draft,
  fieldValue,
  findMinimalDraft,
  isAsked,
  isFileContent,
  nameOfRule,
  ruleApart,
  ruleInOneLine,
  ruleLabel,
  toDraft,
} from '../../../library/index.ts'
import { formatCount } from '../../base/format.ts'
import { fieldLabel, optionLabel } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { chartTexts } from '../charts/texts.ts'
import { type KeptRun, methodOf, runTitle } from './kept-run.ts'

/** Most differences in the name of a run. More would not be a name anymore. */
const MAX_DIFFERENCES = 3

/** Evaluation settings, which do not make a run a different one. */
const ofLooking = new Set([
  'evaluateEvery',
  'evaluateBetweenRounds',
  'evaluateAveraged',
  'testImages',
])

const RULE = 'algorithm.rule'

/** A field that matters for a run, as text. */
interface Chosen {
  path: string
  value: string
  usual: string
}

/** Empty lines and notes make no difference to a typed rule, except for its name. */
function textOf(path: string, value: string | number | boolean): string {
  if (path !== RULE) return String(value)
  const name = nameOfRule(String(value)).trim()
  return ruleInOneLine(String(value)) + (name && ` # name: ${name}`)
}

/** Each takes a call of the resolver, and a table asks for it several times. */
const known = new WeakMap<RunConfig, Chosen[]>()

/**
 * Whatever somebody has given, a run's length is its number of steps, or with clients of rounds.
 */
function chosenIn(config: RunConfig): Chosen[] {
  const before = known.get(config)
  if (before) return before
  const many = hasClients(config)
  const draft = { ...toDraft(config), ...(many && { rounds: String(config.steps) }) }
  const chosen = activeFields(draft)
    .filter(({ path }) => !many || path !== 'steps')
    .map((field) => ({
      path: field.path,
      value: textOf(field.path, fieldValue(draft, field)),
      usual: textOf(field.path, field.initial),
    }))
  known.set(config, chosen)
  return chosen
}

/** Names a run by its differences from another one: "Dirichlet α 100, Topology ring". */
export function differenceText(config: RunConfig, other: RunConfig): string {
  const others = toDraft(other)
  const parts = chosenIn(config).flatMap(({ path, value, usual }) => {
    // If the other algorithm lacks a hyperparameter, it is mentioned only if it differs from its
    // default.
    const before = textOf(path, others[path] ?? usual)
    return ofLooking.has(path) || value === before ? [] : [valueText(path, value, [before])]
  })
  if (parts.length === 0)
    return config.algorithm.id === other.algorithm.id
      ? chartTexts.runs.same
      : methodOf(config.algorithm)
  return parts.length > MAX_DIFFERENCES
    ? `${parts.slice(0, MAX_DIFFERENCES).join(', ')} …`
    : parts.join(', ')
}

/** A value with its name, which algorithms and rules do not need. */
const valueText = (path: string, value: string, others: readonly string[]) =>
  path === 'algorithm.id' || path === RULE
    ? fieldText(path, value, others)
    : `${fieldLabel(path)} ${fieldText(path, value)}`

/** The setting in which a run differs from another one. */
export interface OnlyDifference {
  path: string
  value: string
  other: string
}

/** Settings that decide where and how a run is computed, and hardly what comes out. */
const ofMachines = new Set(['backend', 'links'])

/**
 * The only setting in which two runs differ; null if there is none, or more than one. Another
 * algorithm counts as one difference, with its own usual hyperparameters and whatever only one of
 * the two uses.
 */
export function onlyDifference(config: RunConfig, other: RunConfig): OnlyDifference | null {
  const drafts = [toDraft(config), toDraft(other)]
  const others = new Map(chosenIn(other).map((field) => [field.path, field]))
  // A run whose length is given in epochs has a number of steps too, so all runs can be compared by
  // their steps.
  const haveSameEpochs = config.epochs > 0 && config.epochs === other.epochs
  const matters = (path: string) => {
    if (path === 'steps' || path === 'rounds') return !haveSameEpochs
    // Clients give the same model whoever plays them.
    if (path === 'workers' && hasClients(config) && hasClients(other)) return false
    return path !== 'epochs' && drafts.every((draft) => isAsked(path, draft, true))
  }
  const differences = chosenIn(config).flatMap(({ path, value, usual }) => {
    const same = others.get(path)
    if (!same || ofLooking.has(path) || ofMachines.has(path) || !matters(path)) return []
    const areUsual = path.startsWith('algorithm.') && value === usual && same.value === same.usual
    const isSame =
      path === RULE ? ruleInOneLine(value) === ruleInOneLine(same.value) : value === same.value
    return isSame || areUsual ? [] : [{ path, value, other: same.value }]
  })
  return differences.length === 1 ? differences[0] : null
}

/** Counts, which read better before their name: "8 workers". */
const countedIn = ({ example, examples }: Nouns): Record<string, [one: string, more: string]> => ({
  workers: ['worker', 'workers'],
  clients: ['client', 'clients'],
  clientsPerRound: ['client in a round', 'clients in a round'],
  localEpochs: ['epoch on each client', 'epochs on each client'],
  rounds: ['round', 'rounds'],
  steps: ['step', 'steps'],
  trainImages: [`training ${example}`, `training ${examples}`],
  heldOutImages: [`held-out ${example}`, `held-out ${examples}`],
  classesPerWorker: ['class for each worker', 'classes for each worker'],
  attackers: ['attacker', 'attackers'],
  warmupEpochs: ['warm-up epoch', 'warm-up epochs'],
  warmupSteps: ['warm-up step', 'warm-up steps'],
  'algorithm.localSteps': ['local step', 'local steps'],
})

/**
 * Settings whose labels are whole phrases, which do not fit into a sentence without quotation
 * marks.
 */
const phrases = new Set([
  'candidates',
  'shift',
  'maxStaleRounds',
  'dropRate',
  'participation',
  'speedRatio',
])

const shardKinds: Record<string, string> = { iid: 'IID', dirichlet: 'non-IID' }

/**
 * Begins a sentence with a difference: "With Dirichlet α 0.1 instead of 100", "Without crop and
 * flip"
 */
export function changeText(
  { path, value, other }: OnlyDifference,
  nouns = modalities.images.nouns,
): string {
  const counted = countedIn(nouns)
  if (path === RULE) return ruleChange(ruleApart(value, [other]), ruleApart(other, [value]))
  const label = path === 'alpha' ? fieldLabel(path) : lowerFirst(fieldLabel(path))
  if (value === 'true' || value === 'false')
    return `${value === 'true' ? 'With' : 'Without'} ${path.startsWith('algorithm.') ? `“${fieldLabel(path)}”` : label}`
  const [now, before] = [value, other].map((option) =>
    (path === 'algorithm.id' ? methodOf(option) : optionLabel(option, path)).replace(
      / \(.*\)$|:.*$/,
      '',
    ),
  )
  if (Object.hasOwn(counted, path))
    return `With ${formatCount(Number(value))} ${counted[path][value === '1' ? 0 : 1]} instead of ${formatCount(Number(other))}`
  if (path === 'partition' && value in shardKinds && other in shardKinds)
    return `With ${shardKinds[value]} instead of ${shardKinds[other]} shards`
  if (phrases.has(path)) return `With “${fieldLabel(path)}” set to ${now} instead of ${before}`
  if (path === 'algorithm.id' || path === 'model' || path === 'privacy.id') {
    if (value === 'none') return `Without ${before}`
    return other === 'none' ? `With ${now}` : `With ${now} instead of ${before}`
  }
  if (value === 'none') return `Without the ${label} “${before}”`
  if (other === 'none') return `With the ${label} “${now}”`
  return /\s/.test(now + before)
    ? `With ${label} “${now}” instead of “${before}”`
    : `With ${label} ${now} instead of ${before}`
}

/** What a typed rule says now, and what it said before. */
function ruleChange(now: string, before: string): string {
  if (now && before) return `With “${now}” instead of “${before}”`
  if (now) return `With “${now}”`
  return before ? `Without “${before}”` : 'With its lines in another order'
}

const lowerFirst = (text: string) => text.charAt(0).toLowerCase() + text.slice(1)

/**
 * The text for a field's value.
 * @param others what other runs have there: of a rule, only what these do not say is shown
 */
export function fieldText(path: string, value: string, others: readonly string[] = []): string {
  if (path === 'algorithm.id') return methodOf(value)
  if (path === RULE) return (others.length > 0 && ruleLabel(value, others)) || value
  if (isFileContent(path)) return shortened(value)
  return value === 'true' || value === 'false'
    ? chartTexts.runs.switch[value]
    : optionLabel(value, path)
}

/** All fields that matter for a run, with their defaults as `usual`. */
export const settingsOf = (config: RunConfig): { label: string; value: string; usual: string }[] =>
  chosenIn(config).map(({ path, value, usual }) => ({
    label: fieldLabel(path),
    value: fieldText(path, value),
    usual: fieldText(path, usual),
  }))

/**
 * The fields that matter in any of the configurations, each with what they have there: null if it
 * does not matter.
 */
function sideBySide(
  configs: readonly RunConfig[],
): { path: string; fields: (Chosen | null)[]; values: string[] }[] {
  const all = configs.map((config) => new Map(chosenIn(config).map((field) => [field.path, field])))
  return [...new Set(all.flatMap((fields) => [...fields.keys()]))].map((path) => {
    const fields = all.map((one) => one.get(path) ?? null)
    return { path, fields, values: fields.flatMap((field) => field?.value ?? []) }
  })
}

/** The values of one field in several configurations. */
export interface ComparedField {
  label: string
  /** one value per configuration; null if the field does not matter there */
  values: (string | null)[]
}

/** All fields that matter in any of the configurations, in the order of the form. */
export const comparedFields = (configs: readonly RunConfig[]): ComparedField[] =>
  sideBySide(configs).map(({ path, fields, values }) => ({
    label: fieldLabel(path),
    values: fields.map((field) => field && fieldText(path, field.value, values)),
  }))

/** The fields whose values differ. */
export const differingFields = (configs: readonly RunConfig[]): ComparedField[] =>
  comparedFields(configs).filter(({ values }) => values.some((value) => value !== values[0]))

const choices = new WeakMap<RunConfig, Draft>()

/**
 * Whether somebody has chosen a setting for one of these runs. Otherwise it has only followed
 * another choice, as the rate follows the algorithm.
 */
const isChosenIn = (configs: readonly RunConfig[], path: string) =>
  configs.some((config) => {
    const draft = choices.get(config) ?? findMinimalDraft(config)
    choices.set(config, draft)
    return path in draft
  })

/** These are always worth naming, also where a recipe has set them. */
const ofJob = ['algorithm.id', 'model', 'dataset', 'alpha', 'workers']

/** What all configurations have in common: their job, and whatever else has been chosen. */
export const commonSettings = (configs: readonly RunConfig[]): string[] =>
  sideBySide(configs)
    .filter(
      ({ path, values }) =>
        values.length === configs.length &&
        new Set(values).size === 1 &&
        path !== 'seed' &&
        !ofLooking.has(path),
    )
    .filter(
      ({ path }) =>
        [...ofJob, 'steps', 'topology'].includes(path) || isChosenIn(configs.slice(0, 1), path),
    )
    .map(({ path, values }) => `${fieldLabel(path)}: ${fieldText(path, values[0])}`)

/**
 * Names each configuration among the others by what differs between them: "GT-DSUM, Dirichlet α
 * 0.1, Seed 43".
 */
export function namesAmong(configs: readonly RunConfig[]): string[] {
  // An uncompressed run has no use for the bits, but they are what people choose.
  const bits = configs.map(({ valueBits }) => ({
    path: 'valueBits',
    value: `${valueBits}`,
    usual: '32',
  }))
  const differing = sideBySide(configs)
    .map((field) =>
      field.path === 'valueBits'
        ? { ...field, fields: bits, values: bits.map(({ value }) => value) }
        : field,
    )
    .filter(({ values }) => new Set(values).size > 1)
  type Field = (typeof differing)[number]
  const namesBy = (named: Field[]) =>
    configs.map((_, i) =>
      named
        .flatMap(({ path, fields, values }) =>
          fields[i] ? valueText(path, fields[i].value, values) : [],
        )
        .join(', '),
    )
  const placeOf = ({ path }: Field) => (path === 'algorithm.id' ? 0 : path === 'seed' ? 2 : 1)
  // Finding the choices of a run with a recipe takes a tenth of a second, so two runs that differ
  // stand for all.
  const twoWith = ({ fields, values }: Field) =>
    [...new Set(values)]
      .slice(0, 2)
      .map((value) => configs[fields.findIndex((one) => one?.value === value)])
  const named = differing.filter(
    ({ path }, i) =>
      ofJob.includes(path) ||
      (!ofLooking.has(path) &&
        !ofMachines.has(path) &&
        path !== 'compressUpdates' &&
        isChosenIn(twoWith(differing[i]), path)),
  )
  // Any other setting is named only if it tells more runs apart.
  for (const field of differing)
    if (new Set(namesBy([...named, field])).size > new Set(namesBy(named)).size) named.push(field)
  return namesBy(named.sort((a, b) => placeOf(a) - placeOf(b))).map(
    (name, i) => name || methodOf(configs[i].algorithm),
  )
}

export type RunToName = Pick<KeptRun, 'config'> &
  Partial<Pick<KeptRun, 'name' | 'simulated'>> & { workersChanged?: boolean }

/** The names of runs that are shown together, in the charts or in a table. No two are the same. */
export function runNames(runs: readonly RunToName[]): string[] {
  const differences = namesAmong(runs.map(({ config }) => config))
  const hasTabs = runs.some(({ simulated }) => simulated === false)
  const names = runs.map(({ config, name, simulated, workersChanged }, i) => {
    // The titles of earlier releases lack the model.
    const isRenamed =
      name && name !== runTitle(config) && name !== runTitle({ ...config, model: 'cnn-tiny' })
    const marks = [
      hasTabs && simulated && pageTexts.simulated,
      workersChanged && chartTexts.runs.workersChanged,
    ]
    return [isRenamed ? name : differences[i], ...marks].filter(Boolean).join(', ')
  })
  return names.map((name, i) =>
    names.indexOf(name) === i
      ? name
      : `${name} (${names.slice(0, i + 1).filter((one) => one === name).length})`,
  )
}
