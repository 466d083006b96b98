/*
 * The complete description of a run. Each setting is defined in one of the files beside this one, with everything about it. From there follow the
 * dashboard's form, the address, the flags of the command line, the header of every results file and the message that starts a run on every peer.
 */

import { z } from 'zod'
import { algorithms } from '../algorithms/index.ts'
import { shortened, shown } from '../base/errors.ts'
import { compressors } from '../compression/index.ts'
import { optimizerSchema } from '../optimizers/index.ts'
import { privacySchema } from '../protection/privacy.ts'
import { allowedNames, didYouMean } from '../text/near-names.ts'
import { clients, hasClients } from './fields/clients.ts'
import { communication } from './fields/communication.ts'
import { data } from './fields/data.ts'
import { fineTuning } from './fields/fine-tuning.ts'
import { hasTrainedStart, model, modelsFor } from './fields/model.ts'
import { protection } from './fields/protection.ts'
import type { Issue, Setting } from './fields/setting.ts'
import { stepsOf, training } from './fields/training.ts'
import { leftToRecipe } from './model-recipes.ts'
import { aliases, privacySwitches, standardValue } from './versions/aliases.ts'

export { type Clients, countedIn, hasClients, imagesPerStep, maxPlayers, roundsPerEpoch, type StepOrRound } from './fields/clients.ts'
export { DEFAULT_ALGORITHM, MAX_WORKERS } from './fields/communication.ts'
export { datasetNames, isDrawnAnew } from './fields/data.ts'
export { isPersonalized, loraSettings } from './fields/fine-tuning.ts'
export { canLearn, extrasOf, modelsFor, plainModelOf } from './fields/model.ts'
export { type Chosen, groupNames, type Setting } from './fields/setting.ts'
export { backendNames, calibratedByEach, imagesPerWorker } from './fields/training.ts'
export { fastParts, leftToRecipe, modelRecipe, modelsWithRecipe, recipeFields } from './model-recipes.ts'

const all = { ...data, ...model, ...fineTuning, ...communication, ...clients, ...protection, ...training }

/** Every setting of a run, by its name. */
export const settings: Readonly<Record<string, Setting>> = all

type Schemas = { [Name in keyof typeof all]: (typeof all)[Name]['schema'] }

export const configFields = z.strictObject(Object.fromEntries(Object.entries(all).map(([name, { schema }]) => [name, schema])) as Schemas)

type Fields = z.output<typeof configFields>

/** What is wrong with a setting beside the others. The types make sure that each rule looks at settings that exist. */
const rules: [name: string, wrong: (run: Fields) => string | readonly Issue[] | null][] = Object.entries(all).flatMap(([name, setting]) =>
  'wrong' in setting ? [[name, setting.wrong]] : [],
)

export const runConfigSchema = configFields.superRefine((run, context) => {
  for (const [name, wrong] of rules) {
    const found = wrong(run) ?? []
    for (const { field, message } of typeof found === 'string' ? [{ field: name, message: found }] : found) {
      const path = field.split('.')
      const input = path.reduce<unknown>((value, part) => (value as Record<string, unknown>)[part], run)
      context.addIssue({ code: 'custom', path, input, message })
    }
  }
})

export type RunConfig = Required<z.output<typeof runConfigSchema>>
export type RunConfigInput = z.input<typeof runConfigSchema>

/** One mistake in a configuration. */
export interface ConfigIssue {
  /** dotted path of the field, as in flags and the URL: `alpha`, `algorithm.beta` */
  field: string
  /** says which value came and which are allowed */
  message: string
}

/** Thrown for a configuration that cannot be run. Its message has one line for each issue. */
export class ConfigError extends Error {
  readonly kind = 'config'
  constructor(readonly issues: ConfigIssue[]) {
    super(issues.map((issue) => `${issue.field}: ${issue.message}`).join('\n'))
  }
}

/**
 * Checks a configuration and fills in defaults, including the number of steps if epochs are given. Throws ConfigError, which names the field,
 * its value and what is allowed.
 */
export function parseRunConfig(input: unknown): RunConfig {
  const result = runConfigSchema.safeParse(withModelDefaults(input), { reportInput: true })
  if (!result.success) throw new ConfigError(issuesOf(result.error))
  return completeConfig({ ...result.data, steps: stepsOf(result.data) })
}

/** Settings that name no model mean the usual one for their data, and what they leave out comes from the model's recipe. */
function withModelDefaults(input: unknown): unknown {
  if (typeof input !== 'object' || input === null || Array.isArray(input)) return input
  const { model = modelsFor(input)[0] } = input as { model?: unknown }
  return { ...overlaid({}, input), model, ...leftToRecipe(input) }
}

/** Puts settings over others. Hyperparameters that come without an `id` change the choice beneath them, or else the default one. */
export function overlaid(beneath: RunConfigInput, given: RunConfigInput): RunConfigInput {
  const completed = variantSettings.flatMap((name) => {
    const own: unknown = given[name]
    if (typeof own !== 'object' || own === null || Array.isArray(own) || 'id' in own || Object.keys(own).length === 0) return []
    return [[name, { ...(beneath[name] ?? configFields.shape[name].parse(undefined)), ...own }]]
  })
  return { ...beneath, ...given, ...Object.fromEntries(completed) }
}

/** Puts the fields into the order of the schema, so that equal configurations give equal texts. */
export function completeConfig(fields: Fields): RunConfig {
  const { startFrom = hasTrainedStart(fields) ? 'cifar10' : 'scratch' } = fields
  const config: RunConfig = { ...fields, startFrom, algorithm: algorithmIn(fields) }
  return Object.fromEntries(Object.keys(configFields.shape).map((name) => [name, config[name as keyof RunConfig]])) as RunConfig
}

/** A client goes through its images in a round, however many steps these are. So each step of such a run is a round. */
const algorithmIn = ({ algorithm, ...run }: Fields) =>
  hasClients(run) && 'localSteps' in algorithm ? { ...algorithm, localSteps: 1 } : algorithm

export const issuesOf = ({ issues }: z.ZodError): ConfigIssue[] => issues.map(describeIssue)

function describeIssue(issue: z.core.$ZodIssue): ConfigIssue {
  // Names in a list are not fields of their own, so their positions are left out.
  const field = issue.path.filter((part) => typeof part !== 'number').join('.') || 'configuration'
  if (issue.code === 'unrecognized_keys') {
    const meant =
      issue.path.length === 0
        ? didYouMean(issue.keys[0], Object.keys({ ...configFields.shape, ...aliases.settings, ...privacySwitches }))
        : ''
    return {
      field: shortened([...issue.path, issue.keys[0]].join('.')),
      message: `unknown field${issue.keys.length > 1 ? `s ${shortened(issue.keys.join(', '))}` : ''}${meant}`,
    }
  }
  if (issue.code === 'invalid_value') return { field, message: notAllowed(field, issue.input, issue.values.map(String)) }
  if (issue.code === 'invalid_union' && issue.discriminator) {
    const names = variantNames[issue.path[0] as VariantField]
    return { field, message: notAllowed(field, (issue.input as { id?: unknown } | undefined)?.id, names) }
  }
  return { field, message: `got ${shown(standardValue(field, issue.input))}; ${issue.message}` }
}

/** Settings that are a choice with settings of its own. */
export const variantSettings = ['algorithm', 'compressor', 'resetCompressor', 'privacy', 'optimizer'] as const
type VariantField = (typeof variantSettings)[number]

const idsOf = (variants: readonly { id: string }[]) => variants.map(({ id }) => id)
const idsIn = ({ options }: { options: readonly { shape: { id: z.ZodLiteral<string> } }[] }) => options.map(({ shape }) => shape.id.value)

/** The choices in each field that is a union. */
const variantNames: Readonly<Record<VariantField, readonly string[]>> = {
  algorithm: idsOf(algorithms),
  compressor: idsOf(compressors),
  resetCompressor: ['matching', ...idsOf(compressors)],
  privacy: idsIn(privacySchema),
  optimizer: idsIn(optimizerSchema),
}

function notAllowed(field: string, value: unknown, stored: readonly string[]): string {
  const names = stored.map((name) => standardValue(field, name))
  return `got ${shown(value)}; ${allowedNames(value, names)}`
}
