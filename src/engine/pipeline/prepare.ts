/*
 * The one way from a user's data to a run. The page, the commands and the library only decode files into a source; defaults, the choice of the model,
 * secure aggregation, the shards and the notes for the user follow here.
 *
 *     const { config, shards, notes } = await prepare(tableSource(tables, { label: 'ill' }), { steps: 200 })
 */

import type { TableLayout } from '../data/layout.ts'
import { modalities, userDataOf } from '../modalities/index.ts'
import { hasSecureAggregation, privacyIssues } from '../protection/privacy.ts'
import { ConfigError, configFields, MAX_WORKERS, overlaid, parseRunConfig, type RunConfig, type RunConfigInput } from '../settings/index.ts'
import { MIN_SECURE_AGGREGATION_WORKERS, mlpRecipe, privateRecipe, tableRecipe } from '../tables/recipe.ts'
import { addedSums } from '../tables/sums.ts'
import { type Dealt, deal, type Pool } from './deal.ts'
import { epochOf } from './epoch.ts'
import { isWorthValidating, validatedModel, validationSums } from './validation.ts'

/** What the settings depend on. The tabs of a room know this much about each other. */
export type DataFacts = {
  /** how many owners there are; 0 if the examples are nobody's, and are dealt */
  ownerCount: number
} & (
  | { modality: 'images' | 'text'; classNames: string[]; count: number }
  | {
      modality: 'tabular'
      layout: TableLayout
      /** the rows of the smallest table */
      minRows: number
      /** false if a browser lacks Web Crypto */
      canMask: boolean
    }
)

/** Data that is all here. */
export type Source = DataFacts & {
  /** what was guessed, left out or found doubtful; `load` may add to it */
  notes: string[]
  /** Images are scaled only for a run, whose settings say to which size. */
  load(config: RunConfig): Pool | Promise<Pool>
}

/** Puts a front end's settings over defaults, and checks them in its own words. */
export type Complete = (defaults: RunConfigInput) => RunConfig | Promise<RunConfig>

export type Prepared = Dealt & { config: RunConfig }

/**
 * @param given what the user has chosen, which need not have been checked
 * @throws ConfigError, LabError `dataset` or `partition`
 */
export async function prepare(source: Source, given: RunConfigInput, complete?: Complete): Promise<Prepared> {
  let dealt: Dealt | undefined
  // The model has no part in how examples are dealt.
  const dealtFor = async (config: RunConfig) => (dealt ??= deal(await source.load(config), config))
  const validate = async (config: RunConfig) => {
    const parts: bigint[][] = []
    for (const [rank, shard] of (await dealtFor(config)).shards.entries()) parts.push(await validationSums(shard, config, rank))
    return addedSums(parts)
  }
  const { config, notes } = await configure(source, given, validate, complete)
  const own = await dealtFor(config)
  return { ...own, config, notes: [...source.notes, ...own.notes, ...notes] }
}

/** The part of `prepare` that a room needs, whose tabs keep their shards. @param validate adds up the `validationSums` of all owners */
export async function configure(
  facts: DataFacts,
  given: RunConfigInput,
  validate?: (config: RunConfig) => Promise<bigint[]>,
  complete: Complete = (defaults) => completed(defaults, given),
): Promise<{ config: RunConfig; notes: string[] }> {
  const config = await complete(defaultsFor(facts, given))
  const notes = aboutSecureAggregation(config, given)
  if (!validate || !leavesModelOpen(given) || facts.modality !== 'tabular' || !isWorthValidating(facts.layout)) return { config, notes }
  const { model, rows } = validatedModel(await validate(config))
  if (model === config.model) return { config, notes }
  notes.push(`The model is ${model}, an MLP: in a cross-validation on ${rows} training rows, it was better than the linear one.`)
  return { config: await complete(defaultsFor(facts, { ...given, model })), notes }
}

/** The MLP's recipe holds for the default optimizer and length only, and epsilon would not cover a choice that follows from the rows. */
export function leavesModelOpen(given: RunConfigInput): boolean {
  const training = [given.model, given.algorithm, given.optimizer, given.learningRate, given.steps, given.epochs]
  return training.every((setting) => setting === undefined) && !String(given.privacy?.id).includes('noise')
}

function completed(defaults: RunConfigInput, given: RunConfigInput): RunConfig {
  const privacy = given.privacy && given.privacy.id === defaults.privacy?.id ? { privacy: { ...defaults.privacy, ...given.privacy } } : {}
  return parseRunConfig({ ...overlaid(defaults, given), ...privacy })
}

/** The settings that apply where the user's say nothing. */
export function defaultsFor(facts: DataFacts, given: RunConfigInput): RunConfigInput {
  const { shape } = configFields
  // A wrong value is refused later, under its own name.
  const chosen = (name: 'workers' | 'batchSize' | 'steps' | 'epochs') =>
    given[name] === undefined ? undefined : shape[name].safeParse(given[name]).data
  const { ownerCount } = facts
  const workers = chosen('workers') ?? (ownerCount > 0 && ownerCount <= MAX_WORKERS ? ownerCount : shape.workers.parse(undefined))
  if (facts.modality !== 'tabular') {
    const trainImages = epochOf(facts.count, workers, shape.batchSize.parse(chosen('batchSize')))
    return { dataset: modalities[facts.modality].user.dataset, classNames: facts.classNames, workers, trainImages }
  }
  const { layout } = facts
  const recipe = tableRecipe(layout, workers, allowsSecureAggregation(facts, { ...given, workers }))
  const batchSize = chosen('batchSize') ?? Number(recipe.batchSize)
  const defaults: RunConfigInput = {
    ...recipe,
    ...(given.model === 'mlp-ple' && mlpRecipe(layout, given.optimizer?.id)),
    ...(layout.version && { trainImages: epochOf(layout.rows, workers, batchSize) }),
    partition: ownerCount > 0 ? 'owners' : shape.partition.parse(undefined),
  }
  const id = given.privacy?.id
  if (id !== 'noise' && id !== 'masks-and-noise') return defaults
  const { clip, noise, ...others } = privateRecipe(layout, Math.min(facts.minRows, layout.rows / workers), {
    steps: Math.round((chosen('epochs') ?? 0) * Math.floor(Number(defaults.trainImages) / workers / batchSize)) || chosen('steps'),
    batchSize,
  })
  return { ...defaults, ...others, privacy: { id, clip, noise } }
}

/** Whether such data has secure aggregation by default, and no other setting rules it out. */
export function allowsSecureAggregation(facts: DataFacts, given: RunConfigInput): boolean {
  if (facts.modality !== 'tabular' || !facts.canMask) return false
  const workers = given.workers ?? Number(defaultsFor(facts, {}).workers)
  try {
    return hasSecureAggregation(completed(tableRecipe(facts.layout, workers), { ...given, privacy: { id: 'masks' } }))
  } catch (error) {
    if (error instanceof ConfigError) return false
    throw error
  }
}

/** Protection that a run has by default is never dropped without a word. */
export function aboutSecureAggregation(config: RunConfig, { privacy }: RunConfigInput): string[] {
  const isExpected = userDataOf(config)?.isSecureByDefault && config.workers >= MIN_SECURE_AGGREGATION_WORKERS
  if (!isExpected || hasSecureAggregation(config) || privacy?.id === 'none') return []
  const [issue] = privacyIssues({ ...config, privacy: { id: 'masks' } })
  if (privacy && !issue) return []
  const why = issue ? `${issue.field}: ${issue.message}` : 'a tab lacks Web Crypto, which browsers offer only over https'
  return [`Secure aggregation is off, so workers see what the others send (${why}).`]
}
