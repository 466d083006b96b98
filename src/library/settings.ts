/* Turns the settings that a program writes into those of a run: short forms are written out, and own data brings its usual settings along. */

import {
  ConfigError,
  hasSecureAggregation,
  isPrivacySwitch,
  MIN_SECURE_AGGREGATION_WORKERS,
  overlaid,
  parseRunConfig,
  pathOfName,
  privacyIssues,
  type RunConfig,
  type RunConfigInput,
  type TableLayout,
  tableRecipe,
  withStoredNames,
} from '../engine/index.ts'
import { wrong } from './data.ts'
import type { Settings } from './tabswarm.d.ts'

/** Lets `plan` make a run of a program's settings. @throws ConfigError whose issues name the fields as the program has written them */
export async function withSettings<Plan>(
  settings: Settings | undefined,
  plan: (given: RunConfigInput) => Plan | Promise<Plan>,
): Promise<Plan> {
  const given = writtenOut(settings)
  try {
    return await plan(given)
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    // Programs expect the mistakes of a rule under `algorithm.rule`.
    const names = Object.keys(settings ?? {}).filter((name) => name !== 'rule')
    const written = new Map(names.map((name) => [isPrivacySwitch(name) ? 'privacy.id' : pathOfName(name), name]))
    throw new ConfigError(error.issues.map(({ field, message }) => ({ field: written.get(field) ?? field, message })))
  }
}

function writtenOut(settings: Settings = {}): RunConfigInput {
  if (typeof settings !== 'object' || settings === null || Array.isArray(settings)) throw wrong('settings', settings, 'an object')
  const { rule, ...all }: Record<string, unknown> = Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined))
  if (rule !== undefined && all.algorithm !== undefined) throw wrong('rule', rule, 'either a rule or an algorithm')
  if (rule !== undefined) all.algorithm = { id: 'own-rule', rule }
  return withStoredNames(Array.isArray(all.model) ? { ...all, model: 'own-layers', layers: JSON.stringify(all.model) } : all)
}

/** Each worker goes through at least this many pictures in an epoch; fewer are repeated. */
const MIN_EPOCH_EXAMPLES = 80

/** The settings for so many pictures of these classes. @throws ConfigError */
export function forPictures(given: RunConfigInput, classNames: string[], pictures: number, workers: number): RunConfig {
  const trainImages = Math.max(pictures, workers * Math.max(MIN_EPOCH_EXAMPLES, given.batchSize ?? 0))
  const pictureSize = given.startFrom === 'photos' ? 64 : 32
  return parseRunConfig({ classNames, pictureSize, trainImages, ...withoutDataset(given), dataset: 'own', workers })
}

/** The settings for tables. Secure aggregation gives way to settings that rule it out, which `warnAbout` tells. @throws ConfigError */
export function forTables(given: RunConfigInput, layout: TableLayout, workers: number, masks: boolean): RunConfig {
  const config = (masks: boolean) => parseRunConfig({ ...overlaid(tableRecipe(layout, workers, masks), withoutDataset(given)), workers })
  try {
    return config(masks)
  } catch {
    return config(false)
  }
}

function withoutDataset({ dataset, ...others }: RunConfigInput): RunConfigInput {
  if (dataset !== undefined) throw wrong('dataset', dataset, 'none beside data of your own')
  return others
}

/** Warns of protection that a run has by default and that this one lacks, and returns the warnings. */
export function warnAbout(config: RunConfig, settings: Settings = {}): string[] {
  const isExpected = config.dataset === 'own-table' && config.workers >= MIN_SECURE_AGGREGATION_WORKERS
  if (!isExpected || hasSecureAggregation(config) || writtenOut(settings).privacy !== undefined) return []
  const [issue] = privacyIssues({ ...config, privacy: { id: 'masks' } })
  const why = issue ? `${issue.field}: ${issue.message}` : 'a tab lacks Web Crypto, which browsers offer only over https'
  const note = `Secure aggregation is off, so workers see what the others send (${why}). Set secureAggregation to true to require it, or to false to accept this.`
  console.warn(`tabswarm: ${note}`)
  return [note]
}
