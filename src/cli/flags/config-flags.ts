/*
 * Defines a command-line flag for each setting of a run, and resolves the flags, together with a
 * `--config` file, to a configuration. On the way, the flags become a draft: the settings that the
 * user has given, as text, keyed by paths such as `algorithm.localSteps`. Choices are the same
 * settings, parsed. A setting's origin says what decided its value; `schema` means the default.
 */

import { type Command, Option } from 'commander'
import {
  ConfigError,
  type ConfigIssue,
  filterValues,
  findDifferentialPrivacy,
  findDifferingPaths,
  hasSecureAggregation,
  inferChoices,
  isChoosablePath,
  isCompleteConfig,
  migrateSettings,
  parseChoices,
  parseRunConfig,
  privacySwitches,
  quoteValue,
  type ResolvedSettings,
  type ResolveOptions,
  type RunConfig,
  refuseTwoLengths,
  resolveConfig,
  resolveSettingsFile,
  type SettingsFile,
  type SettingValues,
  TextError,
  toSettingName,
  truncateText,
  tryResolveConfig,
} from '../../engine/index.ts'
import {
  type Draft,
  explainAmbiguousNumber,
  fieldByPath,
  fileSettings,
  flattenVariantFields,
  formatFieldIssue,
  formatFlagUsage,
  getFieldFlag,
  implyOwnRule,
  isFileContentSetting,
  listRuleNumbers,
  parseDraftChoices,
  parseFieldNumber,
  parseNumbersInSettings,
  recipeField,
  removeDraftFields,
  runFields,
  setRuleNumber,
  toDraft,
  toFlag,
} from '../../library/index.ts'
import { readTextFile } from '../system/read-files.ts'
import { formatFlagDefault, formatFlagHelp, getHelpGroup } from './flag-help.ts'
import { acceptOneOf, suggestNames } from './flag-values.ts'
import { readNamedFiles, readRuleFile } from './named-files.ts'
import { parseSettingsJson } from './repeated-keys.ts'

/**
 * Adds --config, and one flag for each field of the run schema: `alpha` becomes --alpha,
 * `algorithm.localSteps` becomes --local-steps.
 */
export function addConfigFlags(command: Command): Command {
  command.option(
    '--config <file>',
    'begin with the config.json of an earlier run instead of the defaults; flags change it',
  )
  command.option(
    '--dry-run',
    'print the settings that affect the run, with their origins (--json: all settings); train nothing',
  )
  const addedFlags = new Set<string>()
  for (const field of [recipeField, ...flattenVariantFields(runFields)]) {
    // Several algorithms may share a hyperparameter.
    if (addedFlags.has(getFieldFlag(field))) continue
    addedFlags.add(getFieldFlag(field))
    const option = new Option(formatFlagUsage(field), formatFlagHelp(field))
      .default(undefined, formatFlagDefault(field))
      .helpGroup(getHelpGroup(field))
    if (field.kind === 'switch') suggestNames(option, ['true', 'false'])
    else if ('options' in field) suggestNames(option, field.options)
    command.addOption(option)
    if (field.path === 'privacy.id')
      for (const [name, help] of Object.entries(privacySwitches))
        command.addOption(
          acceptOneOf(
            new Option(`${toFlag(name)} [boolean]`, help).helpGroup(getHelpGroup(field)),
            ['true', 'false'],
          ),
        )
  }
  return command
}

const getFlagForPath = (path: string) => getFieldFlag({ path })

/**
 * Prints the values that the data set, the model and the algorithm have brought, unless the user
 * has asked for them by naming a recipe or a file.
 */
function printRecipeValues(resolved: ResolvedSettings, { file, data }: ResolveOptions): void {
  if (resolved.choices.recipe !== undefined || file || data) return
  const plainValues = parseChoices(defaultConfig)
  const recipeFlags = findDifferingPaths(resolved.values, plainValues)
    .filter((path) => !['schema', 'user', 'implied'].includes(resolved.origins[path]))
    .map((path) => `${getFlagForPath(path)} ${resolved.values[path]}`)
    .join(' ')
  if (recipeFlags)
    process.stderr.write(`recipes set ${recipeFlags}; --dry-run shows every setting\n`)
}

/**
 * Points out that `webgpu` and `cpu` mean TensorFlow.js, although they sound like the lab's faster
 * engine.
 */
function printFasterBackendHint(backend: unknown): void {
  if (backend === 'webgpu')
    process.stderr.write(
      '--backend webgpu is TensorFlow.js; the fast engine on WebGPU is --backend wgsl\n',
    )
  if (backend === 'cpu')
    process.stderr.write(
      '--backend cpu is TensorFlow.js in plain JavaScript; the fast engine on the CPU is --backend simd\n',
    )
}

/**
 * Parses the flags into choices, and passes them to `planRun`, which resolves them. They override
 * the settings that --config names, or else the defaults.
 * @param flags the options that commander parsed, by camel-case name
 * @throws ConfigError naming flag, value and what is allowed
 */
export async function planWithFlags<Plan extends { resolved: ResolvedSettings }>(
  flags: Record<string, unknown>,
  extraOptions: ResolveOptions,
  planRun: (choices: SettingValues, options: ResolveOptions) => Plan | Promise<Plan>,
): Promise<Plan> {
  const settingsFromFile =
    typeof flags.config === 'string' ? await readConfigFile(flags.config) : undefined
  const draft = await readFileFlags(parseFlagsToDraft(flags))
  const options: ResolveOptions = {
    ...extraOptions,
    file: settingsFromFile && addChoices(settingsFromFile),
    frontEnd: 'flags',
    formatName: getFlagForPath,
  }
  try {
    refuseTwoLengths(draft, getFlagForPath)
    const runPlan = await planRun(parseDraftChoices(draft), options)
    if (!flags.dryRun) printRecipeValues(runPlan.resolved, options)
    printFasterBackendHint(draft.backend)
    printAmbiguousNumbers(draft, getFlagForPath)
    return runPlan
  } catch (error) {
    throw error instanceof ConfigError ? new ConfigError(error.issues.map(toFlagIssue)) : error
  }
}

/** Resolves the flags of a run that does not use the user's own data. */
export async function resolveFlags(
  flags: Record<string, unknown>,
  extraOptions: ResolveOptions = {},
): Promise<ResolvedSettings> {
  const { resolved } = await planWithFlags(flags, extraOptions, (choices, options) => ({
    resolved: resolveConfig(choices, options),
  }))
  return resolved
}

/** Prints how ambiguous numbers, such as 1.000, were read. */
function printAmbiguousNumbers(draft: SettingValues, formatName: (path: string) => string): void {
  for (const [path, input] of Object.entries(draft)) {
    const note = typeof input === 'string' && explainAmbiguousNumber(path, input)
    if (note) process.stderr.write(`${formatName(path)}: ${note}\n`)
  }
}

/**
 * Refuses flags that would change a resumed run; those that repeat its settings are fine.
 * @throws ConfigError naming the flags
 */
export async function refuseChangesToResumedRun(
  flags: Record<string, unknown>,
  config: RunConfig,
): Promise<void> {
  const savedDraft = toDraft({
    ...config,
    secureAggregation: hasSecureAggregation(config),
    differentialPrivacy: findDifferentialPrivacy(config) !== null,
  })
  const { config: file } = flags
  const givenValues = Object.entries({
    ...(await readFileFlags(parseFlagsToDraft(flags))),
    ...(typeof file === 'string' && { config: file }),
  })
  const matchesSavedValue = (path: string, value: string | boolean) =>
    value === savedDraft[path] || parseFieldNumber(path, value) === Number(savedDraft[path])
  const issues = givenValues
    .filter(([path, value]) => !matchesSavedValue(path, value))
    .map(([path, value]) => ({
      field: getFieldFlag({ path }),
      message: `got ${formatSettingValue(path, value)}, but a run that is resumed keeps its settings; this one has ${formatSettingValue(path, savedDraft[path] ?? 'none')}`,
    }))
  if (issues.length > 0) throw new ConfigError(issues)
}

const formatSettingValue = (path: string, value: string | boolean) =>
  isFileContentSetting(path) ? truncateText(String(value || 'none')) : value

function parseFlagsToDraft(flags: Record<string, unknown>): Draft {
  const draft: Record<string, string | boolean> = {}
  for (const path of [...fieldByPath.keys(), ...Object.keys(privacySwitches)]) {
    const value = flags[toSettingName(path)]
    // A switch without a value is on.
    const text = value === true ? 'true' : value
    if (typeof text !== 'string') continue
    // The privacy switches are flags without a field in the schema, so a path without one is a
    // switch.
    const isSwitch = (fieldByPath.get(path)?.kind ?? 'switch') === 'switch'
    const isBoolean = isSwitch && (text === 'true' || text === 'false')
    draft[path] = isBoolean ? text === 'true' : text
  }
  return draft
}

/**
 * Replaces the names of files in a draft by their content: a graph, a partition, or an update rule.
 * @throws ConfigError naming the file
 */
async function readFileFlags(draft: Draft): Promise<Draft> {
  const draftWithContent = await readNamedFiles(draft, getFlagForPath)
  return moveFlagsIntoRule(implyOwnRule(await readRuleFile(draftWithContent, '--rule')))
}

/** A flag such as `--gamma 0.5` sets the number of that name in a typed rule. */
function moveFlagsIntoRule(draft: Draft): Draft {
  if (draft['algorithm.id'] !== 'own-rule') return draft
  return listRuleNumbers(String(draft['algorithm.rule'] ?? '')).reduce((result, { name }) => {
    const path = `algorithm.${name}`
    const value = path in draft ? parseFieldNumber(path, String(draft[path])) : null
    if (value === null) return result
    const rule = setRuleNumber(String(result['algorithm.rule']), name, String(value))
    return { ...removeDraftFields(result, path), 'algorithm.rule': rule }
  }, draft)
}

/** Rewords an issue so that it names the flag instead of the setting's path. */
function toFlagIssue({ field: path, message }: ConfigIssue): ConfigIssue {
  return {
    field: isChoosablePath(path) ? getFieldFlag({ path }) : path,
    message: formatFieldIssue(path, message),
  }
}

/** Enough for the longest settings, an imported graph or a partition, as values and as choices. */
const MAX_CONFIG_BYTES = 2_000_000

/**
 * Reads a configuration, such as the `config.json` of an earlier run.
 * @throws ConfigError naming the file, the field, its value and what is allowed
 */
async function readConfigFile(file: string): Promise<SettingsFile> {
  try {
    const json = parseSettingsJson(await readTextFile(file, MAX_CONFIG_BYTES))
    // The summary of a run contains its settings.
    const { schema, config } = Object(json)
    const settings = migrateSettings(schema === 'tabswarm/summary/1' ? config : json, {
      parseValues(values) {
        printAmbiguousNumbers(values, (path) => `${file}: ${path}`)
        return parseChoices(parseNumbersInSettings(values))
      },
    })
    // The file is checked without the flags, so that its mistakes are reported as its own.
    resolveSettingsFile(settings)
    return settings
  } catch (error) {
    if (error instanceof ConfigError)
      throw new ConfigError(
        error.issues.map(({ field, message }) => ({
          field: `${file}: ${field}`,
          message: formatFieldIssue(field, message),
        })),
      )
    if (!(error instanceof TextError)) throw error
    throw new ConfigError([
      {
        field: '--config',
        message: `got ${quoteValue(file)}, which ${error.message}; allowed: the config.json of a run`,
      },
    ])
  }
}

/**
 * Gives a configuration that does not remember its choices, such as one that a page has exported,
 * the fewest that lead to it.
 */
const addChoices = (file: SettingsFile): SettingsFile =>
  file.choices || !isCompleteConfig(file.values)
    ? file
    : { ...file, choices: inferChoices(file.values) }

const defaultConfig = parseRunConfig({})

/**
 * Returns the settings that the user has given, unresolved, and a function that reads a number in
 * them. With `--dataset folder:PATH` or `texts:PATH`, these are needed to read the folder, from
 * which further settings then follow.
 * @param resumedConfig the settings of a run that is resumed
 */
export async function readGivenSettings(flags: Record<string, unknown>, resumedConfig?: RunConfig) {
  const draft = await readNamedFiles(parseFlagsToDraft(flags), getFlagForPath)
  const graphAndPartition = filterValues(draft, (path) =>
    fileSettings.some((setting) => path === setting.path || path === setting.contentPath),
  )
  const { values, origins } = tryResolveConfig(graphAndPartition)
  const settingsFromFile =
    typeof flags.config === 'string' ? await readConfigFile(flags.config) : undefined
  const givenSettings: Record<string, unknown> = {
    ...(settingsFromFile && toDraft(settingsFromFile.values)),
    ...(origins.workers === 'implied' && { workers: values.workers }),
    ...flags,
    ...graphAndPartition,
    ...resumedConfig,
  }
  const readNumber = (path: 'workers' | 'batchSize') =>
    parseFieldNumber(path, String(givenSettings[path] ?? defaultConfig[path])) ??
    defaultConfig[path]
  return { given: givenSettings, readNumber }
}
