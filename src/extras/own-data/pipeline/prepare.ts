/*
 * The one way from a user's data to a run. The page, the commands and the library only decode files
 * into a source; defaults, the choice of the model, secure aggregation, the shards and the notes
 * for the user follow here.
 *
 *     const { config, shards, notes } = await prepare(tableSource(tables, { label: 'ill' }), { steps: 200 })
 */

import {
  findDifferentialPrivacy,
  getModality,
  listNoteTexts,
  MIN_SECURE_AGGREGATION_WORKERS,
  NO_SECURE_AGGREGATION_NOTE,
  type ResolvedSettings,
  type ResolveOptions,
  type RunConfig,
  resolveConfig,
  type SettingValues,
  shouldCrossValidate,
  toDocumentedName,
  tryResolveConfig,
  type UserDataFacts,
} from '../../../engine/index.ts'
import { addTableSums } from '../tables/sums.ts'
import { type Dealt, deal, type Pool } from './deal.ts'
import { aboutStatistics, measuredStatistics, type Sampler } from './statistics.ts'
import { validatedModel, validationSums } from './validation.ts'

/** Data that is all here. */
export type Source = UserDataFacts & {
  /** what was guessed, left out or found doubtful; `load` may add to it */
  notes: string[]
  /** Images are scaled only for a run, whose settings say to which size. */
  load(config: RunConfig): Pool | Promise<Pool>
  sample?: Sampler
}

export type Prepared = Dealt & { config: RunConfig }

/**
 * @param chosen what the user has chosen, which need not have been checked
 * @throws ConfigError, LabError `dataset` or `partition`
 */
export async function prepare(
  source: Source,
  chosen: object,
  options?: ResolveOptions,
): Promise<Prepared & { resolved: ResolvedSettings }> {
  let dealt: Dealt | undefined
  // The model has no part in how examples are dealt.
  const dealtFor = async (config: RunConfig) => (dealt ??= deal(await source.load(config), config))
  const validate = async (config: RunConfig) => {
    const parts: bigint[][] = []
    for (const [rank, shard] of (await dealtFor(config)).shards.entries())
      parts.push(await validationSums(shard, config, rank))
    return addTableSums(parts)
  }
  const { config: asked, notes, resolved } = await configure(source, chosen, options, validate)
  const measured =
    asked.imageStatistics === 'auto' &&
    source.sample &&
    (await measuredStatistics(source.sample, asked.pictureSize))
  const config = measured ? { ...asked, imageStatistics: measured } : asked
  if (measured) notes.unshift(aboutStatistics(config))
  const own = await dealtFor(config)
  return { ...own, config, resolved, notes: [...source.notes, ...own.notes, ...notes] }
}

/**
 * The part of `prepare` that a room needs, whose tabs keep their shards.
 * @param validate adds up the `validationSums` of all owners
 */
export async function configure(
  data: UserDataFacts,
  written: object,
  options: ResolveOptions = {},
  validate?: (config: RunConfig) => Promise<bigint[]>,
) {
  let resolved = resolveConfig(written, { ...options, data })
  const notes = notesAbout(data, resolved, options)
  if (
    validate &&
    leavesModelOpen({ ...options.file?.values, ...resolved.choices }) &&
    data.modality === 'tabular' &&
    shouldCrossValidate(data.layout)
  ) {
    const { model, rows } = validatedModel(await validate(resolved.config))
    if (model !== resolved.config.model) {
      notes.push(
        `The model is ${model}, an MLP: in a cross-validation on ${rows} training rows, it was better than the linear one.`,
      )
      resolved = resolveConfig(written, { ...options, data, found: { ...options.found, model } })
    }
  }
  return { config: resolved.config, resolved, notes: [...listNoteTexts(resolved.notes), ...notes] }
}

/**
 * The MLP's recipe holds for the default optimizer and length only, and epsilon would not cover a
 * choice that follows from the rows.
 */
export function leavesModelOpen(chosen: SettingValues): boolean {
  const training = ['model', 'algorithm', 'optimizer', 'learningRate', 'steps', 'epochs']
  return (
    !Object.keys(chosen).some((path) => training.includes(path.split('.')[0])) &&
    !findDifferentialPrivacy(tryResolveConfig(chosen).config)
  )
}

/** Defaults that may surprise with such data. */
function notesAbout(
  data: UserDataFacts,
  { config, origins }: ResolvedSettings,
  { formatName: nameOf = toDocumentedName }: ResolveOptions,
): string[] {
  if (
    data.modality === 'tabular' &&
    !data.canMask &&
    config.workers >= MIN_SECURE_AGGREGATION_WORKERS &&
    origins['privacy.id'] !== 'user'
  )
    return [
      `${NO_SECURE_AGGREGATION_NOTE} (a tab lacks Web Crypto, which browsers offer only over https).`,
    ]
  if (
    getModality(config).whyNot.pixelSettings ||
    [origins.augment, origins.mirroring].includes('user')
  )
    return []
  return [
    `Training images are flipped horizontally. If left and right tell your classes apart, set ${nameOf('mirroring')} to none.`,
  ]
}
