/*
 * Prepares a sweep over a user's own images, texts or tables. They are read once, and all runs
 * share them. A draft is a set of settings as text, before validation.
 */

import { createHash } from 'node:crypto'
import { resolveInputPath } from '../../../../cli/system/user-paths.ts'
import {
  ConfigError,
  filterValues,
  keepsGivenTestSet,
  migrateSettings,
  modalities,
  parseTableLayout,
  type RunConfig,
  resolveOwnImageFormat,
  roundDownCount,
} from '../../../../engine/index.ts'
import { type Draft, parseDraftChoices, toDraft, toFlag } from '../../../../library/index.ts'
import { findUserFiles } from '../../../own-data/commands/user-data.ts'
import { partitionExamples } from '../../../own-data/pipeline/partition-examples.ts'
import {
  canChooseModel,
  measureForPrivateRun,
  prepareUserDataRun,
  type UserDataSource,
} from '../../../own-data/pipeline/prepare.ts'
import { dropNotation } from '../../../own-data/tables/notation.ts'
import { hasTableLayout1 } from '../../sweep/migrate.ts'
import { computeRunKey } from '../../sweep/run-key.ts'
import type { SweepData, SweepFile } from '../../sweep/sweep-file.ts'

/**
 * Reads the data that a sweep names, if it names any.
 * @throws LabError `dataset`, ConfigError
 */
export async function attachUserData(sweep: SweepFile): Promise<SweepFile> {
  if (!sweep.source) return sweep
  const { prefix, place: dataPath, tableFlags, tableFlagPlaces } = sweep.source
  const firstRunDraft: Draft = Object.assign(
    {},
    ...[...sweep.base, ...sweep.axes.flatMap(({ options }) => options.slice(0, 1))].map(
      ({ draft }) => draft,
    ),
  )
  const { workers, partition, indices } = firstRunDraft
  const { testSplit } = toDraft(migrateSettings(parseDraftChoices(firstRunDraft)).values)
  const partitionDraft: Draft = {
    ...(workers && { workers }),
    ...(partition && { partition }),
    ...(indices && { indices }),
  }
  const dataFlags = {
    ...tableFlags,
    dataset: prefix + resolveInputPath(dataPath),
    testSplit,
    ...partitionDraft,
  }
  const runStart = { hasTableLayout1: hasTableLayout1(sweep) }
  const files = await findUserFiles(dataFlags, runStart).catch((error) => {
    if (!(error instanceof ConfigError)) throw error
    const locateInFile = (flag: string) =>
      Object.entries(tableFlagPlaces).find(([flagName]) => toFlag(flagName) === flag)?.[1] ??
      `${sweep.name}: base.${flag.slice('--'.length)}`
    throw new ConfigError(
      error.issues.map(({ field, message }) => ({ field: locateInFile(field), message })),
    )
  })
  if (!files) return sweep
  const source = cacheLastLoad(files.source)
  const inferredSettings = filterValues(
    files.derivedSettings,
    (name) => ['workers', 'partition'].includes(name) && !partitionDraft[name],
  )
  // Unless the sweep file fixes the model, one model is chosen on validation data and used for all
  // runs, so that the runs differ only in what the sweep file varies.
  const isModelFixed = [
    ...sweep.base,
    ...[...sweep.axes, ...sweep.tune].flatMap(({ options }) => options),
  ].some(({ draft }) => !canChooseModel(parseDraftChoices(draft)))
  const choices = {
    ...parseDraftChoices({ ...partitionDraft, ...(testSplit && { testSplit }) }),
    horizontalFlip: firstRunDraft.horizontalFlip,
    augment: firstRunDraft.augment,
    ...(isModelFixed && { model: modalities[source.modality].models[0] }),
  }
  const { config, notes } = await prepareUserDataRun(source, choices, {
    detectedValues: inferredSettings,
    frontEnd: 'sweep',
  })
  // The hash of the examples becomes part of each run's key, so that changed data gives new runs.
  const examplesHash = await hashExamples(source, config)
  const data: SweepData = {
    options: {
      data: { ...source, imageStatistics: config.imageStatistics },
      detectedValues: {
        ...inferredSettings,
        ...(!isModelFixed && source.modality === 'tabular' && { model: config.model }),
      },
    },
    addNoisyLayout(config, options) {
      const noisyData = measureForPrivateRun(source, config, options)
      if (!noisyData || source.modality !== 'tabular') return null
      // Settings follow from the number of rows, and noise in it would give each plan other keys.
      const layout = { ...noisyData.layout, rows: roundDownCount(source.layout.rows) }
      return { ...options, data: { ...noisyData, layout } }
    },
    examplesHash,
    hashExamples: (config) => hashExamples(source, config),
    computeKey(runConfig) {
      // A noisy layout differs each time that the sweep is planned, so its cost stands for it.
      const noise = parseTableLayout(runConfig.table)?.noise
      const table = noise
        ? JSON.stringify([dropNotation(config.table), noise])
        : dropNotation(runConfig.table)
      return computeRunKey({ ...runConfig, table }, examplesHash)
    },
    partitionFor: async (config) => partitionExamples(await source.load(config), config),
  }
  return { ...sweep, data, notes: [...sweep.notes, ...notes] }
}

async function hashExamples(source: UserDataSource, config: RunConfig): Promise<string> {
  // `givenSplit` is the split into training and test examples that came with the data.
  const { parts, owners: ownerByExample, uses: givenSplit } = await source.load(config)
  const hash = createHash('sha256').update(ownerByExample ?? '')
  if (givenSplit && keepsGivenTestSet(config.testSplit)) hash.update(givenSplit)
  for (const { images, labels, targets } of parts)
    hash
      .update(images)
      .update(labels)
      .update(targets ?? '')
  return hash.digest('hex')
}

/** Keeps the last examples that were loaded, because decoding images may take longer than a run. */
function cacheLastLoad(source: UserDataSource): UserDataSource {
  let lastLoad: { key: string; pool: ReturnType<UserDataSource['load']> } | undefined
  const load = (config: RunConfig) => {
    const key = String([
      resolveOwnImageFormat(config).imageShape,
      config.startFrom,
      config.partition,
      config.workers,
      config.testSplit,
      config.table,
    ])
    if (lastLoad?.key !== key) lastLoad = { key, pool: source.load(config) }
    return lastLoad.pool
  }
  return { ...source, load }
}
