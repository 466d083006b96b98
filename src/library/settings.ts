/* Turns the settings that a program writes into those of a run: short forms are written out, and own data brings its usual settings along. */

import { parseRunConfig, type RunConfig, type RunConfigInput, type TableLayout, tableRecipe } from '../engine/index.ts'
import { wrong } from './data.ts'
import type { Settings } from './tabswarm.d.ts'

/** Settings that are a choice with settings of its own, for which its name is enough. */
const WITH_ID = ['algorithm', 'compressor', 'resetCompressor', 'optimizer', 'privacy']

/** @throws ConfigError */
export function writtenOut(settings: Settings = {}): RunConfigInput {
  if (typeof settings !== 'object' || settings === null || Array.isArray(settings)) throw wrong('settings', settings, 'an object')
  const { rule, ...all }: Record<string, unknown> = Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined))
  for (const name of WITH_ID) if (typeof all[name] === 'string') all[name] = { id: all[name] }
  if (rule !== undefined && all.algorithm !== undefined) throw wrong('rule', rule, 'either a rule or an algorithm')
  if (rule !== undefined) all.algorithm = { id: 'own-rule', rule }
  return Array.isArray(all.model) ? { ...all, model: 'own-layers', layers: JSON.stringify(all.model) } : all
}

/** Each worker goes through at least this many pictures in an epoch; fewer are repeated. */
const MIN_EPOCH_EXAMPLES = 80

/** The settings for so many pictures of these classes. @throws ConfigError */
export function forPictures(given: RunConfigInput, classNames: string[], pictures: number, workers: number): RunConfig {
  const trainImages = Math.max(pictures, workers * Math.max(MIN_EPOCH_EXAMPLES, given.batchSize ?? 0))
  const pictureSize = given.startFrom === 'photos' ? 64 : 32
  return parseRunConfig({ classNames, pictureSize, trainImages, ...withoutDataset(given), dataset: 'own', workers })
}

/** The settings for tables. Masks give way to what does not go together with them. @throws ConfigError */
export function forTables(given: RunConfigInput, layout: TableLayout, workers: number, masks: boolean): RunConfig {
  const config = (masks: boolean) => parseRunConfig({ ...tableRecipe(layout, workers, masks), ...withoutDataset(given), workers })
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
