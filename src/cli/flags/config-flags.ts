/* The settings of a run on the command line: a flag for each, a file with `--config`, and what follows from a folder of own data. */

import { type Command, Option } from 'commander'
import {
  allowedNames,
  CONFIG_VERSION,
  ConfigError,
  type ConfigIssue,
  DEFAULT_ALGORITHM,
  isPrivacySwitch,
  parseJsonText,
  parseRunConfig,
  privacySwitches,
  type RunConfig,
  readAllowed,
  settings,
  shown,
  standardValue,
  switchedPrivacy,
  TextError,
  upToDate,
} from '../../engine/index.ts'
import {
  activeFields,
  algorithmFields,
  allFields,
  asFlag,
  correctedDefaults,
  type Draft,
  draftOf,
  fieldValue,
  flagOf,
  issueText,
  nameOf,
  numberIn,
  numberNote,
  recipeNames,
  recipes,
  runFields,
  scriptDraft,
  toInput,
  usageOf,
  whyIdle,
  withNumbers,
  withoutModelRecipe,
} from '../../form/index.ts'
import { readTextFile } from '../system/read-files.ts'
import { AliasedOption, withValueAliases } from './aliased-option.ts'
import { defaultOf, groupOf, helpOf } from './flag-help.ts'
import { offering, oneOf, parseNumber } from './flag-values.ts'

/** Adds --config, and one flag for each field of the run schema: `alpha` becomes --alpha, `algorithm.localSteps` becomes --local-steps. */
export function addConfigFlags(command: Command): Command {
  command.option('--config <file>', 'begin with the config.json of an earlier run instead of the defaults; flags change it')
  addDefaultsFlag(command)
  const recipe = new Option(
    '--recipe <name>',
    'settings that belong together, for what other flags leave out. Without this flag, ResNets, ViTs and the fast CNNs bring a recipe of their own; usual: the plain defaults; fast: most accuracy in little time, on images; slow-network: most accuracy for few bytes, by D-Muon with sparse 1-bit gradients; linear-probe: a linear head on a pretrained backbone, which --start-from backbone also chooses',
  )
  command.addOption(withValueAliases('recipe', offering(recipe.default(undefined, recipeNames[0]), [...recipeNames])))
  const seen = new Set<string>()
  for (const field of allFields(runFields)) {
    if (seen.has(flagOf(field))) continue
    seen.add(flagOf(field))
    const option = new AliasedOption(field.path, usageOf(field), helpOf(field))
      .default(undefined, defaultOf(field))
      .helpGroup(groupOf(field))
    if (field.kind === 'switch') command.addOption(offering(option, ['true', 'false']))
    else command.addOption('options' in field ? withValueAliases(field.path, offering(option, field.options)) : option)
    if (field.path === 'privacy.id')
      for (const [name, help] of Object.entries(privacySwitches))
        command.addOption(oneOf(new Option(`${asFlag(name)} [boolean]`, help).helpGroup(groupOf(field)), ['true', 'false']))
  }
  return command
}

/** Adds --defaults, for scripts that were written for an earlier release. */
export function addDefaultsFlag(command: Command): Command {
  const help = 'what settings that you leave out mean: 1 has the defaults of all releases without this flag'
  const option = new Option('--defaults <version>', `${help}; 1 to ${CONFIG_VERSION}`).default(undefined, String(CONFIG_VERSION))
  return command.addOption(option.argParser(parseNumber('--defaults', { integer: true, min: 1, max: CONFIG_VERSION })))
}

/** Says which defaults have been corrected since the first version, for a run that leaves these settings out. */
export function tellCorrected(draft: Draft): void {
  const corrected = correctedDefaults(draft)
  for (const { path, before, now } of corrected.filter(({ isOfRecipe }) => !isOfRecipe))
    process.stderr.write(`${flagOf({ path })} is ${now}; in earlier releases it was ${before}, which --defaults 1 brings back\n`)
  const recipe = corrected.filter(({ isOfRecipe }) => isOfRecipe).map(({ path, now }) => `${flagOf({ path })} ${now}`)
  if (recipe.length > 0)
    process.stderr.write(`the model's recipe sets ${recipe.join(' ')}; --recipe usual has the plain defaults of earlier releases\n`)
}

/** These two names suggest the lab's own engine, and mean TensorFlow.js. */
function tellFasterBackend(backend: unknown): void {
  if (backend === 'webgpu') process.stderr.write('--backend webgpu is TensorFlow.js; the fast engine on WebGPU is --backend wgsl\n')
  if (backend === 'cpu')
    process.stderr.write('--backend cpu is TensorFlow.js in plain JavaScript; the fast engine on the CPU is --backend simd\n')
}

/**
 * The run that the flags describe. They change the configuration that --config names, or else the defaults.
 * @param options the options that commander parsed, by camel-case name
 * @param beneath takes the place of some defaults
 * @throws ConfigError naming flag, value and what is allowed
 */
export async function configOfFlags(options: Record<string, unknown>, beneath: Draft = {}): Promise<RunConfig> {
  const { flags, chosen } = await chosenByFlags(options)
  const given = { ...beneath, ...chosen }
  const draft = options.recipe === undefined ? given : withoutModelRecipe(given)
  try {
    if ('steps' in flags && 'epochs' in flags)
      throw new ConfigError([{ field: 'epochs', message: `got ${flags.epochs}, but --steps says already how long the run is` }])
    refuseUnreadable(flags)
    refuseIdle(Object.keys(flags), draft)
    const { defaults } = options
    const config = parseRunConfig(toInput(scriptDraft(draft, defaults as number | undefined)))
    if (defaults === undefined) tellCorrected(draft)
    tellFasterBackend(flags.backend)
    for (const [path, value] of Object.entries(flags)) {
      const note = numberNote(path, value)
      if (note) process.stderr.write(`${flagOf({ path })}: ${note}\n`)
    }
    return config
  } catch (error) {
    throw error instanceof ConfigError ? new ConfigError(error.issues.map(inFlags)) : error
  }
}

/** What the flags say themselves, and together with --config and --recipe. */
export async function chosenByFlags(options: Record<string, unknown>): Promise<Record<'flags' | 'chosen', Draft>> {
  const base = typeof options.config === 'string' ? await readConfigFile(options.config) : {}
  const flags = await withLines(flagsDraft(options, base))
  return { flags, chosen: { ...base, ...namedRecipe(options, base), ...('steps' in flags && { epochs: '0' }), ...flags } }
}

/** @throws ConfigError for a recipe that does not exist */
function namedRecipe({ startFrom, ...options }: Record<string, unknown>, base: Draft): Draft {
  // Other defaults would keep the backbone busy for a quarter of an hour.
  const { recipe = startFrom === 'photos' && base.startFrom !== 'photos' ? 'photos' : recipeNames[0] } = options
  const name = recipeNames.find((known) => known === recipe)
  const allowed = recipeNames.map((known) => standardValue('recipe', known))
  if (!name) throw new ConfigError([{ field: '--recipe', message: `got ${shown(recipe)}; ${allowedNames(recipe, allowed)}` }])
  return recipes[name]
}

/** Refuses flags that would change a resumed run; those that repeat its settings are fine. @throws ConfigError naming the flags */
export async function refuseChanges(options: Record<string, unknown>, config: RunConfig): Promise<void> {
  const saved = draftOf(config)
  const { config: file, defaults, recipe } = options
  const flags = Object.entries({
    ...(await withLines(flagsDraft(options, saved))),
    ...(typeof file === 'string' && { config: file }),
    ...(defaults !== undefined && { defaults: String(defaults) }),
    ...(recipe !== undefined && { recipe: String(recipe) }),
  })
  const issues = flags
    .filter(([path, value]) => value !== saved[path] && (numberIn(path, value) ?? Number.NaN) !== Number(saved[path]))
    .map(([path, value]) => ({
      field: flagOf({ path }),
      message: `got ${standardValue(path, value)}, but a run that is resumed keeps its settings; this one has ${standardValue(path, saved[path] ?? 'none')}`,
    }))
  if (issues.length > 0) throw new ConfigError(issues)
}

/** @param base the settings that the flags change; a switch for one half of its privacy leaves the other half on */
function flagsDraft(options: Record<string, unknown>, base: Draft): Draft {
  const draft: Record<string, string | boolean> = {}
  for (const field of allFields(runFields)) {
    const value = options[nameOf(field)]
    // A switch without a value is on.
    const text = value === true ? 'true' : value
    if (typeof text !== 'string') continue
    draft[field.path] = field.kind === 'switch' && (text === 'true' || text === 'false') ? text === 'true' : text
  }
  for (const name of Object.keys(options).filter(isPrivacySwitch)) {
    const id = switchedPrivacy(draft['privacy.id'] ?? base['privacy.id'], name, options[name] !== 'false')
    if (id !== undefined) draft['privacy.id'] = id
  }
  return draft
}

/** Reads what flags take from files. @throws ConfigError naming the file */
async function withLines(flags: Draft): Promise<Draft> {
  const read: Record<string, string | boolean> = { ...flags }
  for (const { path } of allFields(runFields).filter(({ kind }) => kind === 'lines')) {
    const value = flags[path]
    // Whoever repeats a run has the lines themselves in the command. Each has an equals sign, which names of files rarely have.
    if (typeof value !== 'string' || /[=←＝]/.test(value)) continue
    try {
      read[path] = await readTextFile(value, MAX_LINES_BYTES)
    } catch (error) {
      if (!(error instanceof TextError)) throw error
      throw new ConfigError([
        {
          field: flagOf({ path }),
          message: `got ${shown(value)}, which ${error.message}; allowed: a file with the lines of a rule, or these lines`,
        },
      ])
    }
  }
  // A rule says which algorithm it is for.
  return OWN_RULE in read && !('algorithm.id' in read) ? { 'algorithm.id': 'own-rule', ...read } : read
}

const OWN_RULE = 'algorithm.rule'
const MAX_LINES_BYTES = 100_000

/** Refuses what is no number, before it makes other flags look idle: with `--clients 10k`, there seem to be no clients. */
function refuseUnreadable(flags: Draft): void {
  for (const field of allFields(runFields)) {
    const typed = flags[field.path]
    if (field.kind === 'number' && typeof typed === 'string' && numberIn(field.path, typed) === null)
      throw new ConfigError([{ field: field.path, message: String(readAllowed(typed, field).said) }])
  }
}

/** Refuses flags that the chosen algorithm or compressor does not use. If there is no such algorithm or compressor, the schema says so later. */
function refuseIdle(flags: string[], draft: Draft): void {
  const fields = activeFields(draft)
  if (fields.some((field) => field.kind === 'variant' && !field.options.includes(String(fieldValue(draft, field))))) return
  const active = new Set(fields.map(nameOf))
  const idle = allFields(runFields).find(
    (field) => flags.includes(field.path) && !active.has(nameOf(field)) && !mayBeIdle(field.path, draft[field.path]),
  )
  if (idle) throw new ConfigError([{ field: idle.path, message: `got ${draft[idle.path]}, but ${reasonOf(idle.path, draft)}` }])
}

/** @throws ConfigError if any value may be given, but this one is none */
function mayBeIdle(path: string, value: string | boolean): boolean {
  const { idleValues = [] } = settings[path.replace(/\.id$/, '')] ?? {}
  if (idleValues === 'any') parseRunConfig({ [path]: value })
  return idleValues === 'any' || idleValues.includes(String(value))
}

function reasonOf(path: string, draft: Draft): string {
  const [head] = path.split('.')
  const reason = whyIdle(path, draft) ?? whyIdle(head, draft)
  if (reason !== null) return reason
  if (head === 'privacy') return 'differential privacy is off; add --differential-privacy'
  if (head !== 'algorithm') return `${flagOf({ path: head })} ${draft[`${head}.id`]} has no such hyperparameter`
  const algorithm = String(draft['algorithm.id'] ?? DEFAULT_ALGORITHM)
  const own = algorithmFields()[algorithm].map(flagOf)
  return `--algorithm ${algorithm} has no such hyperparameter; it has ${own.join(', ') || 'none'}${algorithm === 'own-rule' ? ', whose lines set its numbers' : ''}`
}

/** An issue of the schema, with the name of the flag instead of the field's. */
function inFlags({ field: path, message }: ConfigIssue): ConfigIssue {
  return { field: flagOf({ path }), message: issueText(path, message) }
}

/** Far more than any configuration needs: the longest part is 20 class names of 100 characters. */
const MAX_BYTES = 1_000_000

/**
 * Reads a configuration, such as the `config.json` of an earlier run, as a draft that flags can change.
 * @throws ConfigError naming the file, the field, its value and what is allowed
 */
async function readConfigFile(file: string): Promise<Draft> {
  try {
    const settings = upToDate(parseJsonText(await readTextFile(file, MAX_BYTES)))
    const config = parseRunConfig(withNumbers(settings))
    for (const [path, typed] of Object.entries(draftOf(settings as object))) {
      const note = numberNote(path, typed)
      if (note) process.stderr.write(`${file}: ${path}: ${note}\n`)
    }
    return draftOf(config)
  } catch (error) {
    if (error instanceof ConfigError)
      throw new ConfigError(error.issues.map(({ field, message }) => ({ field: `${file}: ${field}`, message: issueText(field, message) })))
    if (!(error instanceof TextError)) throw error
    throw new ConfigError([{ field: '--config', message: `got ${shown(file)}, which ${error.message}; allowed: the config.json of a run` }])
  }
}

// With `--dataset folder:PATH` and `--dataset texts:PATH`, some of the settings follow from what is in the folder.

const defaults = parseRunConfig({})

/**
 * Returns the settings that the user has chosen, and a function that reads a number in them.
 * @param resumed the settings of a run that continues
 */
export async function givenSettings(flags: Record<string, unknown>, resumed?: RunConfig) {
  const given: Record<string, unknown> = {
    ...(typeof flags.config === 'string' && (await readConfigFile(flags.config))),
    ...flags,
    ...resumed,
  }
  const numberOf = (path: 'workers' | 'batchSize') => numberIn(path, String(given[path] ?? defaults[path])) ?? defaults[path]
  const isLegacy = Number(given.pipelineVersion ?? flags.defaults ?? CONFIG_VERSION) <= 5
  return { given, numberOf, isLegacy }
}
