/*
 * Prepares a run from a user's data. The page, the commands and the library only decode files into
 * a `UserDataSource`. The settings, the choice of the model, the shards and the notes for the user
 * are all derived here.
 *
 *     const { config, shards, notes } = await prepareUserDataRun(source, { steps: 200 })
 */

import {
  findDifferentialPrivacy,
  listNoteTexts,
  MIN_SECURE_AGGREGATION_WORKERS,
  NO_SECURE_AGGREGATION_NOTE,
  type ResolvedSettings,
  type ResolveOptions,
  type RunConfig,
  resolveConfig,
  type SettingValues,
  shouldCrossValidate,
  tryResolveConfig,
  type UserDataFacts,
} from '../../../engine/index.ts'
import type { AgreedLayout } from '../tables/noisy/layout.ts'
import { addTableSums } from '../tables/sums.ts'
import {
  type ExamplePool,
  type PartitionedExamples,
  partitionExamples,
} from './partition-examples.ts'
import { describeImageStatistics, type ImageSampler, measureImageStatistics } from './statistics.ts'
import { chooseValidatedModel, computeValidationSums } from './validation.ts'

/** The data of all workers of a simulated run, in this process. */
export type UserDataSource = UserDataFacts & {
  /** what was guessed, left out or found doubtful; `load` may add to it */
  notes: string[]
  /** Loads the examples. It needs the run's settings, which give the size of images. */
  load(config: RunConfig): ExamplePool | Promise<ExamplePool>
  /** draws the images on which their mean and standard deviation are measured */
  sample?: ImageSampler
  /** Measures tables for a run with differential privacy. Absent if their layout is given. */
  measureWithNoise?(config: RunConfig, options: ResolveOptions): AgreedLayout
}

export type PreparedRun = PartitionedExamples & { config: RunConfig }

/**
 * Resolves the settings, and partitions the examples among the workers.
 * @param settings what the user has chosen, not yet validated
 * @throws ConfigError, LabError `dataset` or `partition`
 */
export async function prepareUserDataRun(
  source: UserDataSource,
  settings: object,
  options: ResolveOptions = {},
): Promise<PreparedRun & { resolved: ResolvedSettings }> {
  const noisyData =
    source.measureWithNoise &&
    measureForPrivateRun(
      source,
      resolveConfig(settings, { ...options, data: source }).config,
      options,
    )
  let cachedPartition: PartitionedExamples | undefined
  // The partition is computed once, because it does not depend on the choice of the model.
  const getPartition = async (config: RunConfig) =>
    (cachedPartition ??= partitionExamples(await source.load(config), config))
  const crossValidate = async (config: RunConfig) => {
    const sumsByWorker: bigint[][] = []
    for (const [rank, shard] of (await getPartition(config)).shards.entries())
      sumsByWorker.push(await computeValidationSums(shard, config, rank))
    return addTableSums(sumsByWorker)
  }
  const {
    config: baseConfig,
    notes,
    resolved: resolvedSettings,
  } = await configureUserDataRun(noisyData ?? source, settings, options, crossValidate)
  const measuredImageStatistics =
    baseConfig.imageStatistics === 'auto' &&
    source.sample &&
    (await measureImageStatistics(source.sample, baseConfig.imageSize))
  const config = measuredImageStatistics
    ? { ...baseConfig, imageStatistics: measuredImageStatistics }
    : baseConfig
  if (measuredImageStatistics) notes.unshift(describeImageStatistics(config))
  const partition = await getPartition(config)
  return {
    ...partition,
    config,
    resolved: resolvedSettings,
    notes: [...source.notes, ...(noisyData?.notes ?? []), ...partition.notes, ...notes],
  }
}

/**
 * Returns the facts about tables with a noisy layout, or null if the run needs none.
 * @throws LabError `dataset` or `partition`
 */
export function measureForPrivateRun(
  source: UserDataSource,
  config: RunConfig,
  options: ResolveOptions,
) {
  if (source.modality !== 'tabular' || !source.measureWithNoise) return null
  return (
    findDifferentialPrivacy(config) && { ...source, ...source.measureWithNoise(config, options) }
  )
}

/**
 * Resolves the settings, and chooses the model for tables. This is all that a room needs, because
 * its tabs keep their own shards.
 * @param crossValidate adds up the results of `computeValidationSums` over all owners
 */
export async function configureUserDataRun(
  data: UserDataFacts,
  settings: object,
  options: ResolveOptions = {},
  crossValidate?: (config: RunConfig) => Promise<bigint[]>,
) {
  let resolvedSettings = resolveWithData(data, settings, options)
  const notes = describeMissingProtection(data, resolvedSettings)
  if (
    crossValidate &&
    canChooseModel({ ...options.file?.values, ...resolvedSettings.choices }) &&
    data.modality === 'tabular' &&
    !findDifferentialPrivacy(resolvedSettings.config) &&
    shouldCrossValidate(data.layout)
  ) {
    const { model, rows: validatedRowCount } = chooseValidatedModel(
      await crossValidate(resolvedSettings.config),
    )
    if (model !== resolvedSettings.config.model) {
      notes.push(
        `The model is ${model}, an MLP: in a cross-validation on ${validatedRowCount} training rows, it was better than the linear one.`,
      )
      resolvedSettings = resolveConfig(settings, {
        ...options,
        data,
        detectedValues: { ...options.detectedValues, model },
      })
    }
  }
  return {
    config: resolvedSettings.config,
    resolved: resolvedSettings,
    notes: [...listNoteTexts(resolvedSettings.notes), ...notes],
  }
}

/**
 * With differential privacy, the exact number of examples must not decide the size of an epoch. A
 * layout that was measured with noise replaces the one that stored settings may have.
 */
function resolveWithData(data: UserDataFacts, settings: object, options: ResolveOptions) {
  if (data.modality !== 'tabular' || !data.layout.noise) {
    const resolved = resolveConfig(settings, { ...options, data })
    const { trainImages, ...detectedValues } = options.detectedValues ?? {}
    return trainImages !== undefined && findDifferentialPrivacy(resolved.config)
      ? resolveConfig(settings, { ...options, data, detectedValues })
      : resolved
  }
  const { table: _, ...otherSettings } = settings as { table?: unknown }
  const detectedValues = { ...options.detectedValues, table: JSON.stringify(data.layout) }
  return resolveConfig(otherSettings, { ...options, data, detectedValues })
}

/**
 * Returns whether cross-validation may choose the model. It may not if the user has changed the
 * training, because the MLP's recipe assumes the defaults, nor with differential privacy, whose
 * epsilon would not cover a choice that depends on the rows.
 */
export function canChooseModel(settings: SettingValues): boolean {
  const trainingSettings = ['model', 'algorithm', 'optimizer', 'learningRate', 'steps', 'epochs']
  return (
    !Object.keys(settings).some((path) => trainingSettings.includes(path.split('.')[0])) &&
    !findDifferentialPrivacy(tryResolveConfig(settings).config)
  )
}

/** Returns a note if tables get no secure aggregation, although that is their default. */
function describeMissingProtection(
  data: UserDataFacts,
  { config, origins }: ResolvedSettings,
): string[] {
  if (
    data.modality === 'tabular' &&
    !data.canMask &&
    config.workers >= MIN_SECURE_AGGREGATION_WORKERS &&
    !['user', 'file'].includes(origins['privacy.id'])
  )
    return [
      `${NO_SECURE_AGGREGATION_NOTE} (a tab lacks Web Crypto, which browsers offer only over https).`,
    ]
  return []
}
