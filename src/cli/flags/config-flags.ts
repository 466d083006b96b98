/*
 * The settings of a run on the command line: a flag for each, a file with `--config`, and what
 * follows from a folder of own data.
 */

import { type Command, Option } from 'commander'
import {
  CONFIG_VERSION,
  ConfigError,
  type ConfigIssue,
  differentialPrivacyOf,
  filterValues,
  getFrontEndBehavior,
  hasSecureAggregation,
  isChoosablePath,
  listChangedDefaults,
  parseChoices,
  parseJsonText,
  parseRunConfig,
  privacySwitches,
  quoteValue,
  type ResolvedSettings,
  type ResolveOptions,
  type RunConfig,
  resolveConfig,
  resolveStored,
  type SettingValues,
  shortened,
  TextError,
  toCamelCaseName,
  toStandardValue,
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
  isFileContentSetting,
  parseDraftChoices,
  parseFieldNumber,
  parseNumbersInSettings,
  recipeField,
  runFields,
  toDraft,
  toFlag,
} from '../../library/index.ts'
import { readTextFile } from '../system/read-files.ts'
import { AliasedOption, withValueAliases } from './aliased-option.ts'
import { defaultOf, groupOf, helpOf } from './flag-help.ts'
import { offering, oneOf, parseNumber } from './flag-values.ts'
import { withNamedFiles } from './named-files.ts'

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
  addDefaultsFlag(command)
  const seen = new Set<string>()
  for (const field of [recipeField, ...flattenVariantFields(runFields)]) {
    if (seen.has(getFieldFlag(field))) continue
    seen.add(getFieldFlag(field))
    const option = new AliasedOption(field.path, formatFlagUsage(field), helpOf(field))
      .default(undefined, defaultOf(field))
      .helpGroup(groupOf(field))
    if (field.kind === 'switch') command.addOption(offering(option, ['true', 'false']))
    else
      command.addOption(
        'options' in field ? withValueAliases(field.path, offering(option, field.options)) : option,
      )
    if (field.path === 'privacy.id')
      for (const [name, help] of Object.entries(privacySwitches))
        command.addOption(
          oneOf(new Option(`${toFlag(name)} [boolean]`, help).helpGroup(groupOf(field)), [
            'true',
            'false',
          ]),
        )
  }
  return command
}

/** Adds --defaults, for scripts that were written for an earlier release. */
export function addDefaultsFlag(command: Command): Command {
  const help =
    'what settings that you leave out mean: 1 has the defaults of all releases without this flag'
  const option = new Option('--defaults <version>', `${help}; 1 to ${CONFIG_VERSION}`).default(
    undefined,
    String(CONFIG_VERSION),
  )
  return command.addOption(
    option.argParser(parseNumber('--defaults', { integer: true, min: 1, max: CONFIG_VERSION })),
  )
}

const nameOfFlag = (path: string) => getFieldFlag({ path })

/**
 * Says what the model's recipe has set, and which other defaults have been corrected since the
 * first version.
 */
export function tellDefaults(
  today: ResolvedSettings,
  options: ResolveOptions = { frontEnd: 'flags' },
): void {
  if (today.choices.recipe !== undefined || options.file || options.data?.modality === 'tabular')
    return
  const corrected = listChangedDefaults(
    tryResolveConfig(today.choices, { ...options, version: 1 }),
    today,
  )
  const ofRecipe = corrected.filter(({ path }) =>
    ['dataset', 'model', 'algorithm', 'workers'].includes(today.origins[path]),
  )
  for (const { path, before, now } of corrected.filter(
    ({ path, before }) => today.origins[path] === 'schema' && before !== 'none',
  ))
    process.stderr.write(
      `${nameOfFlag(path)} is ${now}; in earlier releases it was ${before}, which --defaults 1 brings back\n`,
    )
  const flags = ofRecipe.map(({ path, now }) => `${nameOfFlag(path)} ${now}`).join(' ')
  if (flags)
    process.stderr.write(`the model's recipe sets ${flags}; --dry-run shows every setting\n`)
}

/** These two names suggest the lab's own engine, and mean TensorFlow.js. */
function tellFasterBackend(backend: unknown): void {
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
 * Lets `plan` resolve what the flags choose. They change the settings that --config names, or else
 * the defaults.
 * @param flags the options that commander parsed, by camel-case name
 * @throws ConfigError naming flag, value and what is allowed
 */
export async function withFlags<Plan extends { resolved: ResolvedSettings }>(
  flags: Record<string, unknown>,
  more: ResolveOptions,
  plan: (chosen: SettingValues, options: ResolveOptions) => Plan | Promise<Plan>,
): Promise<Plan> {
  const file = typeof flags.config === 'string' ? await readConfigFile(flags.config) : undefined
  const draft = await withLines(flagsDraft(flags))
  const options: ResolveOptions = {
    ...more,
    file,
    version: flags.defaults as number | undefined,
    frontEnd: 'flags',
    formatName: nameOfFlag,
  }
  try {
    if ('steps' in draft && 'epochs' in draft)
      throw new ConfigError([
        {
          field: 'epochs',
          message: `got ${draft.epochs}, but --steps says already how long the run is`,
        },
      ])
    const planned = await plan(parseDraftChoices(draft), options)
    if (flags.defaults === undefined && !flags.dryRun) tellDefaults(planned.resolved, options)
    tellFasterBackend(draft.backend)
    tellNumbers(draft, nameOfFlag)
    return planned
  } catch (error) {
    throw error instanceof ConfigError ? new ConfigError(error.issues.map(inFlags)) : error
  }
}

/** The run that the flags describe, if it needs none of the user's files. */
export const resolveFlags = async (
  flags: Record<string, unknown>,
  more: ResolveOptions = {},
): Promise<ResolvedSettings> =>
  (
    await withFlags(flags, more, (chosen, options) => ({
      resolved: resolveConfig(chosen, options),
    }))
  ).resolved

/** Says how numbers with two possible meanings were read. */
function tellNumbers(draft: SettingValues, placeOf: (path: string) => string): void {
  for (const [path, typed] of Object.entries(draft)) {
    const note = typeof typed === 'string' && explainAmbiguousNumber(path, typed)
    if (note) process.stderr.write(`${placeOf(path)}: ${note}\n`)
  }
}

/**
 * Refuses flags that would change a resumed run; those that repeat its settings are fine.
 * @throws ConfigError naming the flags
 */
export async function refuseChanges(
  options: Record<string, unknown>,
  config: RunConfig,
): Promise<void> {
  const saved = toDraft({
    ...config,
    secureAggregation: hasSecureAggregation(config),
    differentialPrivacy: differentialPrivacyOf(config) !== null,
  })
  const { config: file, defaults } = options
  const flags = Object.entries({
    ...(await withLines(flagsDraft(options))),
    ...(typeof file === 'string' && { config: file }),
    ...(defaults !== undefined && { defaults: String(defaults) }),
  })
  const issues = flags
    .filter(
      ([path, value]) =>
        value !== saved[path] &&
        (parseFieldNumber(path, value) ?? Number.NaN) !== Number(saved[path]),
    )
    .map(([path, value]) => ({
      field: getFieldFlag({ path }),
      message: `got ${shortly(path, value)}, but a run that is resumed keeps its settings; this one has ${shortly(path, saved[path] ?? 'none')}`,
    }))
  if (issues.length > 0) throw new ConfigError(issues)
}

const shortly = (path: string, value: string | boolean) =>
  isFileContentSetting(path) ? shortened(String(value || 'none')) : toStandardValue(path, value)

function flagsDraft(options: Record<string, unknown>): Draft {
  const draft: Record<string, string | boolean> = {}
  for (const path of [...fieldByPath.keys(), ...Object.keys(privacySwitches)]) {
    // A switch without a value is on.
    const text = options[toCamelCaseName(path)] === true ? 'true' : options[toCamelCaseName(path)]
    const isSwitch = (fieldByPath.get(path)?.kind ?? 'switch') === 'switch'
    if (typeof text === 'string')
      draft[path] = isSwitch && (text === 'true' || text === 'false') ? text === 'true' : text
  }
  return draft
}

/** Reads what flags take from files. @throws ConfigError naming the file */
async function withLines(flags: Draft): Promise<Draft> {
  const read: Record<string, string | boolean> = { ...(await withNamedFiles(flags, nameOfFlag)) }
  for (const { path } of flattenVariantFields(runFields).filter(({ kind }) => kind === 'lines')) {
    const value = flags[path]
    // Whoever repeats a run has the lines themselves in the command. Each has an equals sign, which
    // names of files rarely have.
    if (typeof value !== 'string' || /[=←＝]/.test(value)) continue
    try {
      read[path] = await readTextFile(value, MAX_LINES_BYTES)
    } catch (error) {
      if (!(error instanceof TextError)) throw error
      throw new ConfigError([
        {
          field: getFieldFlag({ path }),
          message: `got ${quoteValue(value)}, which ${error.message}; allowed: a file with the lines of a rule, or these lines`,
        },
      ])
    }
  }
  // A rule says which algorithm it is for.
  return OWN_RULE in read && !('algorithm.id' in read)
    ? { 'algorithm.id': 'own-rule', ...read }
    : read
}

const OWN_RULE = 'algorithm.rule'
const MAX_LINES_BYTES = 100_000

/** An issue of the schema, with the name of the flag instead of the field's. */
function inFlags({ field: path, message }: ConfigIssue): ConfigIssue {
  return {
    field: isChoosablePath(path) ? getFieldFlag({ path }) : path,
    message: formatFieldIssue(path, message),
  }
}

/** Far more than any configuration needs: the longest part is 20 class names of 100 characters. */
const MAX_BYTES = 1_000_000

/**
 * Reads a configuration, such as the `config.json` of an earlier run.
 * @throws ConfigError naming the file, the field, its value and what is allowed
 */
async function readConfigFile(file: string): Promise<ResolvedSettings> {
  try {
    const written = parseChoices(parseJsonText(await readTextFile(file, MAX_BYTES)))
    const resolved = resolveStored(parseNumbersInSettings(written), { frontEnd: 'file' })
    tellNumbers(written, (path) => `${file}: ${path}`)
    return resolved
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

// With `--dataset folder:PATH` and `--dataset texts:PATH`, some of the settings follow from what is
// in the folder.

const defaults = parseRunConfig({})

/**
 * Returns the settings that the user has chosen, and a function that reads a number in them.
 * @param resumed the settings of a run that continues
 */
export async function givenSettings(flags: Record<string, unknown>, resumed?: RunConfig) {
  const draft = await withNamedFiles(flagsDraft(flags), nameOfFlag)
  const ofFiles = filterValues(draft, (path) =>
    fileSettings.some((file) => path === file.path || path === file.contentPath),
  )
  const { values, origins } = tryResolveConfig(ofFiles)
  const file = typeof flags.config === 'string' ? await readConfigFile(flags.config) : undefined
  const isLeftToData = (path: string) =>
    path === 'pipelineVersion' &&
    file &&
    getFrontEndBehavior(file.version).findsGivenSplit &&
    file.origins[path] === 'schema'
  const given: Record<string, unknown> = {
    ...(file && toDraft(filterValues(file.values, (path) => !isLeftToData(path)))),
    ...(origins.workers === 'implied' && { workers: values.workers }),
    ...flags,
    ...ofFiles,
    ...resumed,
  }
  const numberOf = (path: 'workers' | 'batchSize') =>
    parseFieldNumber(path, String(given[path] ?? defaults[path])) ?? defaults[path]
  return { given, numberOf }
}
