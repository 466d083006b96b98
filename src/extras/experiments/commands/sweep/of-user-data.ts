/*
 * A sweep over a user's own images, texts or tables. They are read once, and all runs share them.
 */

import { createHash } from 'node:crypto'
import { resolveInputPath } from '../../../../cli/system/user-paths.ts'
import {
  ConfigError,
  filterValues,
  getRunBehavior,
  modalities,
  type RunConfig,
  resolveOwnImageFormat,
} from '../../../../engine/index.ts'
import { type Draft, parseDraftChoices, toFlag } from '../../../../library/index.ts'
import { findUserFiles } from '../../../own-data/commands/user-data.ts'
import { deal } from '../../../own-data/pipeline/deal.ts'
import { leavesModelOpen, prepare, type Source } from '../../../own-data/pipeline/prepare.ts'
import { keyOf } from '../../sweep/plan.ts'
import type { DataOfSweep, SweepFile } from '../../sweep/sweep-file.ts'

/**
 * Reads the data that a sweep names, if it names any.
 * @param defaults the version whose defaults apply
 * @throws LabError `dataset`, ConfigError
 */
export async function withUserData(
  sweep: SweepFile,
  defaults = sweep.defaults,
): Promise<SweepFile> {
  if (!sweep.source) return sweep
  const { prefix, place, words, placesOfWords } = sweep.source
  const first: Draft = Object.assign(
    {},
    ...[...sweep.base, ...sweep.axes.flatMap(({ options }) => options.slice(0, 1))].map(
      ({ draft }) => draft,
    ),
  )
  const { workers, partition, indices, pipelineVersion } = first
  const division: Draft = {
    ...(workers && { workers }),
    ...(partition && { partition }),
    ...(indices && { indices }),
  }
  const files = await findUserFiles({
    ...words,
    dataset: prefix + resolveInputPath(place),
    defaults,
    pipelineVersion,
    ...division,
  }).catch((error) => {
    if (!(error instanceof ConfigError)) throw error
    const inFile = (flag: string) =>
      Object.entries(placesOfWords).find(([word]) => toFlag(word) === flag)?.[1] ??
      `${sweep.name}: base.${flag.slice(2)}`
    throw new ConfigError(
      error.issues.map(({ field, message }) => ({ field: inFile(field), message })),
    )
  })
  if (!files) return sweep
  const source = remembering(files.source)
  const found = filterValues(
    files.found,
    (name) => ['workers', 'partition'].includes(name) && !division[name],
  )
  // Validation chooses one model for all runs, so that they differ only in what the file says.
  const isModelFixed = [
    ...sweep.base,
    ...[...sweep.axes, ...sweep.tune].flatMap(({ options }) => options),
  ].some(({ draft }) => !leavesModelOpen(parseDraftChoices(draft)))
  const chosen = {
    ...parseDraftChoices({ ...division, ...(pipelineVersion && { pipelineVersion }) }),
    mirroring: first.mirroring,
    augment: first.augment,
    ...(isModelFixed && { model: modalities[source.modality].models[0] }),
  }
  const { config, notes } = await prepare(source, chosen, {
    found,
    version: defaults,
    frontEnd: 'sweep',
  })
  const { parts, owners, uses } = await source.load(config)
  const hash = createHash('sha256').update(owners ?? '')
  if (uses && getRunBehavior(config).keepsGivenSplit) hash.update(uses)
  for (const { images, labels, targets } of parts)
    hash
      .update(images)
      .update(labels)
      .update(targets ?? '')
  const ofExamples = hash.digest('hex')
  const data: DataOfSweep = {
    options: {
      data: { ...source, imageStatistics: config.imageStatistics },
      found: {
        ...found,
        ...(!isModelFixed && source.modality === 'tabular' && { model: config.model }),
      },
    },
    keyOf: (config) => keyOf(config, ofExamples),
    dealtFor: async (config) => deal(await source.load(config), config),
  }
  return { ...sweep, data, notes: [...sweep.notes, ...notes] }
}

/** Keeps the last examples that were loaded, because decoding images may take longer than a run. */
function remembering(source: Source): Source {
  let last: { key: string; pool: ReturnType<Source['load']> } | undefined
  const load = (config: RunConfig) => {
    const key = String([
      resolveOwnImageFormat(config).imageShape,
      config.startFrom,
      config.partition,
      config.workers,
      config.pipelineVersion,
    ])
    if (last?.key !== key) last = { key, pool: source.load(config) }
    return last.pool
  }
  return { ...source, load }
}
