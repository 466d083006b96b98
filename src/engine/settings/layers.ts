/*
 * Puts layers of settings over each other. A value is that of the highest layer that has one, and
 * that layer is its origin.
 */

import type { TableLayout } from '../data/layout.ts'
import { isChoosable, type Values } from './chosen.ts'
import { type ConfigIssue, issueAt, schemaIssue } from './errors.ts'
import { hasClients } from './fields/clients.ts'
import { type Field, fieldsByName, type RunConfig } from './fields/index.ts'
import { hasTrainedStart } from './fields/model.ts'
import type { Note, ResolveOptions } from './resolve.ts'
import { isPrivacySwitch, switchedPrivacy } from './versions/aliases.ts'
import type { Edition } from './versions/versions.ts'

/**
 * From the lowest layer to the highest. `version`: a default of an earlier version, or of scripts.
 * `file`: a stored configuration that flags change. `workers`: it follows from their number.
 * `implied`: it follows from another setting, as steps do from epochs.
 */
const order = [
  'schema',
  'version',
  'dataset',
  'model',
  'algorithm',
  'file',
  'recipe',
  'workers',
  'user',
  'implied',
] as const
export type Origin = (typeof order)[number]

export interface Layer {
  origin: Origin
  values: Values
  /** lies just above this origin, instead of at its own */
  above?: Origin
  /** Names a layer that gives way if it does not go with what the user has chosen. */
  optional?: string
  /** Says what the run loses where it has other values than these. */
  warnings?(run: RunConfig): Note[]
}

export interface Merged {
  /** Wrong values are replaced by their defaults, so that recipes and constraints can read it. */
  config: RunConfig
  /** the same by path */
  values: Record<string, unknown>
  origins: Record<string, Origin>
  /** what the layers say, without the schema's defaults */
  given: Values
  issues: ConfigIssue[]
}

/**
 * Scripts expect evaluations at exact multiples of `evaluateEvery`. This changes when a run
 * reports, and not what it learns.
 */
export const scriptDefaults = { evaluateBetweenRounds: false }

/**
 * Resolving merges many times, and copying an object is far quicker than adding a hundred keys to a
 * new one.
 */
const emptyConfig = Object.fromEntries([...fieldsByName.keys()].map((name) => [name, undefined]))

const heightOf = ({ origin, above }: Layer) => order.indexOf(above ?? origin) + (above ? 0.5 : 0)

/** @param dropped paths of settings that keep their defaults, whatever the layers say */
export function merge(layers: readonly Layer[], dropped?: ReadonlySet<string>): Merged {
  const given: Record<string, unknown> = {}
  const from = new Map<string, Origin>()
  for (const { origin, values } of layers.toSorted((a, b) => heightOf(a) - heightOf(b)))
    for (const [path, value] of Object.entries(values)) {
      if (value === undefined || !isChoosable(path) || dropped?.has(path)) continue
      given[path] = value
      from.set(isPrivacySwitch(path) ? 'privacy.id' : path, origin)
    }
  const merged: Omit<Merged, 'config'> = { values: {}, origins: {}, given, issues: [] }
  const take = ({ path, schema, initial }: Field, value = given[path]) => {
    const parsed =
      value === undefined || value === initial
        ? null
        : schema.safeParse(value, { reportInput: true })
    if (parsed?.error)
      merged.issues.push(...parsed.error.issues.map((issue) => schemaIssue(path, issue)))
    const taken = parsed?.success ? parsed.data : initial
    merged.origins[path] = from.get(path) ?? 'schema'
    merged.values[path] = taken
    return taken
  }
  let privacy = given['privacy.id']
  for (const name of Object.keys(given).filter(isPrivacySwitch))
    if (typeof given[name] === 'boolean') privacy = switchedPrivacy(privacy, name, given[name])
    else merged.issues.push(issueAt(name, given[name], 'allowed: true, false'))
  const config: Record<string, unknown> = { ...emptyConfig }
  for (const [name, field] of fieldsByName) {
    const value = name === 'privacy' ? take(field, privacy) : take(field)
    const parts = field.variants?.get(value)?.map((part) => [part.key, take(part)])
    config[name] = parts ? Object.fromEntries([['id', value], ...parts]) : value
  }
  return { ...merged, config: config as RunConfig }
}

/**
 * What follows from the other settings. A client goes through its images in a round, however many
 * steps these are, so each step is a round.
 */
export const derivedFrom = (run: RunConfig): Values => ({
  startFrom: run.startFrom ?? (hasTrainedStart(run) ? 'cifar10' : 'scratch'),
  ...(hasClients(run) && 'localSteps' in run.algorithm && { 'algorithm.localSteps': 1 }),
})

export function withDerived(
  run: RunConfig,
  { 'algorithm.localSteps': localSteps, ...others } = derivedFrom(run),
): RunConfig {
  return {
    ...run,
    ...others,
    ...(typeof localSteps === 'number' && { algorithm: { ...run.algorithm, localSteps } }),
  }
}

/**
 * What a recipe knows: the run as far as it is decided, what the layers so far have `given`, what
 * the user has `chosen`, and what recipes alone have `suggested`.
 */
export type StageInput = ResolveOptions & {
  run: RunConfig
  given: Values
  chosen: Values
  edition: Edition
  suggested(): RunConfig
}
export type Stage = (input: StageInput) => (Layer | false | null | undefined)[]

/**
 * What the settings depend on if users bring their own data. The tabs of a room know this much
 * about each other.
 */
export type DataFacts = {
  /** how many owners there are; 0 if the examples are nobody's, and are dealt */
  ownerCount: number
  /**
   * whether the files give a test set that the run keeps; `count` is then that of the training
   * examples
   */
  hasTestSet?: boolean
  /** as the setting, once they have been measured */
  imageStatistics?: string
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
