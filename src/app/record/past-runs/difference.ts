/*
 * Compares the settings of runs and puts their differences into words: for the names of runs in
 * charts and tables, and for the sentence that concludes a run.
 *
 * A setting is identified by its path in the configuration, such as 'algorithm.id'. A "rule" is an
 * update rule that the user has typed as text. A "recipe" is a preset that fills in other settings.
 */

import {
  modalities,
  type Nouns,
  type RunConfig,
  truncateText,
  usesClientSampling,
} from '../../../engine/index.ts'
import {
  type Draft,
  describeRuleDifferences,
  findMinimalDraft,
  formatRuleInOneLine,
  getFieldValue,
  isFieldShown,
  isFileContentSetting,
  labelRule,
  listActiveFields,
  readRuleName,
  toDraft,
} from '../../../library/index.ts'
import { formatCount } from '../../base/format.ts'
import { getFieldLabel, getOptionLabel } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { chartTexts } from '../charts/texts.ts'
import { formatModelName, nameJsonSetting } from './json-settings.ts'
import { formatRunTitle, getAlgorithmTitle, type StoredRun } from './stored-run.ts'

/** The name of a run lists at most this many differences. */
const MAX_DIFFERENCES = 3

/** Evaluation settings, which do not make a run a different one. */
const EVALUATION_PATHS = new Set([
  'evaluateEvery',
  'evaluateBetweenRounds',
  'evaluateAveraged',
  'testImages',
  'interimTestImages',
  'ownModelTests',
])

const RULE_PATH = 'algorithm.rule'

/** A setting that has an effect on a run, with its values as text. */
interface ActiveSetting {
  path: string
  value: string
  defaultValue: string
}

/**
 * Turns a value into text that can be compared. In a typed rule, empty lines and comments are
 * ignored, except for the comment with its name. A table is compared without its statistics, which
 * differential privacy measures with new noise for each run.
 */
function toComparableText(path: string, value: string | number | boolean): string {
  if (path === 'table') return nameJsonSetting(path, String(value)) ?? ''
  if (path !== RULE_PATH) return String(value)
  const name = readRuleName(String(value)).trim()
  return formatRuleInOneLine(String(value)) + (name && ` # name: ${name}`)
}

/** Caches `listActiveSettings`, which is slow and is called several times for each table. */
const activeSettingsCache = new WeakMap<RunConfig, ActiveSetting[]>()

/**
 * Lists the settings that have an effect on a run. The run's length is always listed in steps, or
 * in rounds for a cross-device run, whose workers simulate sampled clients.
 */
function listActiveSettings(config: RunConfig): ActiveSetting[] {
  const cachedSettings = activeSettingsCache.get(config)
  if (cachedSettings) return cachedSettings
  const isCrossDevice = usesClientSampling(config)
  const draft = { ...toDraft(config), ...(isCrossDevice && { rounds: String(config.steps) }) }
  const settings = listActiveFields(draft)
    .filter(({ path }) => !isCrossDevice || path !== 'steps')
    // Nobody has chosen this setting, so it does not tell runs apart.
    .filter(({ path }) => path !== 'repeatableOnPublicData')
    // An ONNX file gives both the layers and the first weights, and is named once.
    .filter(
      ({ path }) =>
        path !== 'parent' || nameJsonSetting(path, config.parent) !== formatModelName(config),
    )
    .map((field) => ({
      path: field.path,
      value: toComparableText(field.path, getFieldValue(draft, field)),
      defaultValue: toComparableText(field.path, field.initial),
    }))
  activeSettingsCache.set(config, settings)
  return settings
}

/** Names a run by its differences from another one: "Dirichlet α 100, Topology ring". */
export function describeDifferences(config: RunConfig, otherConfig: RunConfig): string {
  const otherDraft = toDraft(otherConfig)
  const differenceTexts = listActiveSettings(config).flatMap(({ path, value, defaultValue }) => {
    // If the other algorithm lacks a hyperparameter, it is mentioned only if it differs from its
    // default.
    const otherValue = toComparableText(path, otherDraft[path] ?? defaultValue)
    return EVALUATION_PATHS.has(path) || value === otherValue
      ? []
      : [formatLabeledValue(path, value, [otherValue])]
  })
  if (differenceTexts.length === 0)
    return config.algorithm.id === otherConfig.algorithm.id
      ? chartTexts.runs.same
      : getAlgorithmTitle(config.algorithm)
  return differenceTexts.length > MAX_DIFFERENCES
    ? `${differenceTexts.slice(0, MAX_DIFFERENCES).join(', ')} …`
    : differenceTexts.join(', ')
}

/** Formats a value with the label of its setting. Algorithms, rules and files need no label. */
const formatLabeledValue = (path: string, value: string, otherValues: readonly string[]) =>
  path === 'algorithm.id' || path === RULE_PATH || (path === 'layers' && value.startsWith('{'))
    ? formatSettingValue(path, value, otherValues)
    : `${getFieldLabel(path)} ${formatSettingValue(path, value)}`

/** The setting in which a run differs from another one. */
export interface SettingDifference {
  path: string
  value: string
  otherValue: string
}

/** Settings that decide where and how a run is computed, and hardly affect its result. */
const HARDWARE_PATHS = new Set(['backend', 'links'])

/**
 * Returns the only setting in which two runs differ, or null if there is none or more than one.
 * Another algorithm counts as one difference, together with its default hyperparameters and the
 * settings that only one of the two runs uses.
 */
export function findOnlyDifference(
  config: RunConfig,
  otherConfig: RunConfig,
): SettingDifference | null {
  const drafts = [toDraft(config), toDraft(otherConfig)]
  const otherSettings = new Map(
    listActiveSettings(otherConfig).map((setting) => [setting.path, setting]),
  )
  // Run lengths are compared in steps, not in epochs. But two runs with the same number of epochs
  // count as equally long, even if their steps differ.
  const haveSameEpochs = config.epochs > 0 && config.epochs === otherConfig.epochs
  const isCompared = (path: string) => {
    if (path === 'steps' || path === 'rounds') return !haveSameEpochs
    // The result of a run with clients does not depend on how many workers simulate them.
    if (path === 'workers' && usesClientSampling(config) && usesClientSampling(otherConfig))
      return false
    const isSimulated = true
    return path !== 'epochs' && drafts.every((draft) => isFieldShown(path, draft, isSimulated))
  }
  const differences = listActiveSettings(config).flatMap(({ path, value, defaultValue }) => {
    const otherSetting = otherSettings.get(path)
    if (
      !otherSetting ||
      EVALUATION_PATHS.has(path) ||
      HARDWARE_PATHS.has(path) ||
      !isCompared(path)
    )
      return []
    const areBothDefault =
      path.startsWith('algorithm.') &&
      value === defaultValue &&
      otherSetting.value === otherSetting.defaultValue
    const isSame =
      path === RULE_PATH
        ? formatRuleInOneLine(value) === formatRuleInOneLine(otherSetting.value)
        : value === otherSetting.value
    return isSame || areBothDefault ? [] : [{ path, value, otherValue: otherSetting.value }]
  })
  return differences.length === 1 ? differences[0] : null
}

/** Returns the nouns of the settings that are counts, which read better as "8 workers". */
const getCountNouns = ({
  example,
  examples,
}: Nouns): Record<string, [singular: string, plural: string]> => ({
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
const PATHS_WITH_PHRASE_LABELS = new Set([
  'candidates',
  'featureSkew',
  'maxStaleness',
  'dropRate',
  'participation',
  'speedRatio',
])

const partitionLabels: Record<string, string> = { iid: 'IID', dirichlet: 'non-IID' }

/**
 * Begins a sentence with a difference: "With Dirichlet α 0.1 instead of 100", "Without crop and
 * flip"
 */
export function describeChange(
  { path, value, otherValue }: SettingDifference,
  nouns = modalities.images.nouns,
): string {
  const countNouns = getCountNouns(nouns)
  if (path === RULE_PATH)
    return describeRuleChange(
      describeRuleDifferences(value, [otherValue]),
      describeRuleDifferences(otherValue, [value]),
    )
  const label = path === 'alpha' ? getFieldLabel(path) : lowerFirst(getFieldLabel(path))
  if (value === 'true' || value === 'false')
    return `${value === 'true' ? 'With' : 'Without'} ${path.startsWith('algorithm.') ? `“${getFieldLabel(path)}”` : label}`
  const newText = getShortOptionLabel(path, value)
  const oldText = getShortOptionLabel(path, otherValue)
  if (Object.hasOwn(countNouns, path)) {
    const [singular, plural] = countNouns[path]
    return `With ${formatCount(Number(value))} ${value === '1' ? singular : plural} instead of ${formatCount(Number(otherValue))}`
  }
  if (path === 'partition' && value in partitionLabels && otherValue in partitionLabels)
    return `With ${partitionLabels[value]} instead of ${partitionLabels[otherValue]} shards`
  if (PATHS_WITH_PHRASE_LABELS.has(path))
    return `With “${getFieldLabel(path)}” set to ${newText} instead of ${oldText}`
  if (path === 'algorithm.id' || path === 'model' || path === 'privacy.id') {
    if (value === 'none') return `Without ${oldText}`
    return otherValue === 'none' ? `With ${newText}` : `With ${newText} instead of ${oldText}`
  }
  if (value === 'none') return `Without the ${label} “${oldText}”`
  if (otherValue === 'none') return `With the ${label} “${newText}”`
  return /\s/.test(newText + oldText)
    ? `With ${label} “${newText}” instead of “${oldText}”`
    : `With ${label} ${newText} instead of ${oldText}`
}

/** Returns the label of an option without its explanation in parentheses or after a colon. */
function getShortOptionLabel(path: string, option: string): string {
  const shortName = nameJsonSetting(path, option)
  if (shortName) return shortName
  const fullLabel =
    path === 'algorithm.id' ? getAlgorithmTitle(option) : getOptionLabel(option, path)
  return fullLabel.replace(/ \(.*\)$|:.*$/, '')
}

/** Describes how a typed rule has changed, given the lines that only one of its versions has. */
function describeRuleChange(newText: string, oldText: string): string {
  if (newText && oldText) return `With “${newText}” instead of “${oldText}”`
  if (newText) return `With “${newText}”`
  return oldText ? `Without “${oldText}”` : 'With its lines in another order'
}

const lowerFirst = (text: string) => text.charAt(0).toLowerCase() + text.slice(1)

/**
 * Formats the value of a setting.
 * @param otherValues the values of other runs. Of a typed rule, only the lines that these lack are
 * shown.
 */
export function formatSettingValue(
  path: string,
  value: string,
  otherValues: readonly string[] = [],
): string {
  if (path === 'algorithm.id') return getAlgorithmTitle(value)
  if (path === RULE_PATH) return (otherValues.length > 0 && labelRule(value, otherValues)) || value
  if (isFileContentSetting(path)) return truncateText(value)
  return value === 'true' || value === 'false'
    ? chartTexts.runs.switch[value]
    : (nameJsonSetting(path, value) ?? getOptionLabel(value, path))
}

/** Lists the settings that have an effect on a run, formatted for display. */
export const listFormattedSettings = (
  config: RunConfig,
): { label: string; value: string; defaultValue: string }[] =>
  listActiveSettings(config).map(({ path, value, defaultValue }) => ({
    label: getFieldLabel(path),
    value: formatSettingValue(path, value),
    defaultValue: formatSettingValue(path, defaultValue),
  }))

/**
 * Lists each setting that is active in any of the configurations. `fields` has one entry for each
 * configuration, null where the setting is not active. `values` has the values that exist.
 */
function alignSettings(
  configs: readonly RunConfig[],
): { path: string; fields: (ActiveSetting | null)[]; values: string[] }[] {
  const settingMapsByConfig = configs.map(
    (config) => new Map(listActiveSettings(config).map((setting) => [setting.path, setting])),
  )
  return [...new Set(settingMapsByConfig.flatMap((settings) => [...settings.keys()]))].map(
    (path) => {
      const fields = settingMapsByConfig.map((settingsByPath) => settingsByPath.get(path) ?? null)
      return { path, fields, values: fields.flatMap((setting) => setting?.value ?? []) }
    },
  )
}

/** The values of one field in several configurations. */
export interface ComparedField {
  label: string
  /** one value per configuration; null if the field does not matter there */
  values: (string | null)[]
}

/** Lists the settings that are active in any of the configurations, in the order of the form. */
export const listComparedFields = (configs: readonly RunConfig[]): ComparedField[] =>
  alignSettings(configs).map(({ path, fields, values }) => ({
    label: getFieldLabel(path),
    values: fields.map((field) => field && formatSettingValue(path, field.value, values)),
  }))

export const listDifferingFields = (configs: readonly RunConfig[]): ComparedField[] =>
  listComparedFields(configs).filter(({ values }) => values.some((value) => value !== values[0]))

const minimalDraftCache = new WeakMap<RunConfig, Draft>()

/**
 * Returns whether the user has set this setting in any of these runs. Otherwise it has only
 * followed from another choice, as the learning rate follows from the algorithm.
 */
const isSetByUser = (configs: readonly RunConfig[], path: string) =>
  configs.some((config) => {
    const draft = minimalDraftCache.get(config) ?? findMinimalDraft(config)
    minimalDraftCache.set(config, draft)
    return path in draft
  })

/** These settings are always worth naming, even if a recipe has set them instead of the user. */
const MAIN_PATHS = ['algorithm.id', 'model', 'dataset', 'alpha', 'workers']

/**
 * Describes what all configurations have in common: the main settings, and those that the user has
 * set.
 */
export const describeCommonSettings = (configs: readonly RunConfig[]): string[] =>
  alignSettings(configs)
    .filter(
      ({ path, values }) =>
        values.length === configs.length &&
        new Set(values).size === 1 &&
        path !== 'seed' &&
        !EVALUATION_PATHS.has(path),
    )
    .filter(
      ({ path }) =>
        [...MAIN_PATHS, 'steps', 'topology'].includes(path) ||
        isSetByUser(configs.slice(0, 1), path),
    )
    .map(({ path, values }) => `${getFieldLabel(path)}: ${formatSettingValue(path, values[0])}`)

/** A run without a budget or a target is not named after what it lacks. */
const isUnusedGoal = ({
  path,
  value,
  defaultValue,
}: {
  path: string
  value: string
  defaultValue: string
}) => ['megabytes', 'targetAccuracy', 'stopAtTarget'].includes(path) && value === defaultValue

/**
 * Names each configuration among the others by what differs between them: "GT-DSUM, Dirichlet α
 * 0.1, Seed 43".
 */
export function nameByDifferences(configs: readonly RunConfig[]): string[] {
  // `valueBits` is not active in an uncompressed run. It is compared anyway, because users choose
  // it.
  const valueBitsSettings = configs.map(({ valueBits }) => ({
    path: 'valueBits',
    value: `${valueBits}`,
    defaultValue: '32',
  }))
  const differingSettings = alignSettings(configs)
    .map((setting) =>
      setting.path === 'valueBits'
        ? {
            ...setting,
            fields: valueBitsSettings,
            values: valueBitsSettings.map(({ value }) => value),
          }
        : setting,
    )
    .filter(({ values }) => new Set(values).size > 1)
  type AlignedSetting = (typeof differingSettings)[number]
  const buildNames = (namedSettings: AlignedSetting[]) =>
    configs.map((_, i) =>
      namedSettings
        .flatMap(({ path, fields, values }) =>
          fields[i] && !isUnusedGoal(fields[i])
            ? formatLabeledValue(path, fields[i].value, values)
            : [],
        )
        .join(', '),
    )
  // In a name, the algorithm comes first and the seed last.
  const getSortOrder = ({ path }: AlignedSetting) => {
    if (path === 'algorithm.id') return 0
    return path === 'seed' ? 2 : 1
  }
  // `isSetByUser` takes a tenth of a second for each run with a recipe, so it is asked about only
  // two runs that differ in the setting.
  const pickTwoDifferingConfigs = ({ fields, values }: AlignedSetting) =>
    [...new Set(values)]
      .slice(0, 2)
      .map((value) => configs[fields.findIndex((setting) => setting?.value === value)])
  const namedSettings = differingSettings.filter((setting) => {
    const { path } = setting
    if (MAIN_PATHS.includes(path)) return true
    if (EVALUATION_PATHS.has(path) || HARDWARE_PATHS.has(path) || path === 'compressUpdates')
      return false
    return isSetByUser(pickTwoDifferingConfigs(setting), path)
  })
  // Any other setting is named only if it tells more runs apart.
  for (const setting of differingSettings)
    if (
      new Set(buildNames([...namedSettings, setting])).size >
      new Set(buildNames(namedSettings)).size
    )
      namedSettings.push(setting)
  return buildNames(namedSettings.sort((a, b) => getSortOrder(a) - getSortOrder(b))).map(
    (name, i) => name || getAlgorithmTitle(configs[i].algorithm),
  )
}

export type RunToName = Pick<StoredRun, 'config'> &
  Partial<Pick<StoredRun, 'name' | 'simulated'>> & { workersChanged?: boolean }

/** Returns distinct names for runs that are shown together, in the charts or in a table. */
export function nameRuns(runs: readonly RunToName[]): string[] {
  const differences = nameByDifferences(runs.map(({ config }) => config))
  const hasRunInTabs = runs.some(({ simulated }) => simulated === false)
  const names = runs.map(({ config, name, simulated, workersChanged }, i) => {
    // A stored name counts as the user's own only if it differs from the default title. Earlier
    // releases left the model out of that title, which equals today's title for the default model
    // 'cnn-tiny'.
    const isRenamed =
      name &&
      name !== formatRunTitle(config) &&
      name !== formatRunTitle({ ...config, model: 'cnn-tiny' })
    const suffixes = [
      hasRunInTabs && simulated && pageTexts.simulated,
      workersChanged && chartTexts.runs.workersChanged,
    ]
    return [isRenamed ? name : differences[i], ...suffixes].filter(Boolean).join(', ')
  })
  // Repeated names are numbered.
  return names.map((name, i) => {
    const occurrence = names.slice(0, i + 1).filter((otherName) => otherName === name).length
    return occurrence === 1 ? name : `${name} (${occurrence})`
  })
}
