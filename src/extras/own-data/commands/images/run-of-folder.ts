import path from 'node:path'
import type { RunStart } from '../../../../cli/extras.ts'
import { readGivenSettings } from '../../../../cli/flags/config-flags.ts'
import { createProgressLine } from '../../../../cli/system/progress.ts'
import {
  CONFIG_VERSION,
  ConfigError,
  countEpochExamples,
  countImageBytes,
  didYouMean,
  getFrontEndBehavior,
  getModality,
  getRunBehavior,
  joinNames,
  LabError,
  MAX_WORKERS,
  MIN_EXAMPLES,
  modalities,
  type RunConfig,
  resolveOwnImageFormat,
  type SettingValues,
  selectExamples,
  type TrainedModel,
  toOwnImageSettings,
  truncateText,
  usesLegacyPipeline,
} from '../../../../engine/index.ts'
import { parseFieldNumber } from '../../../../library/index.ts'
import { cutOffLine, type LeftOut, leftOutLines } from '../../images/image-folder.ts'
import type { Pool } from '../../pipeline/deal.ts'
import { type GivenSplit, givenSplitOf, USE } from '../../pipeline/given-split.ts'
import type { Prepared, Source } from '../../pipeline/prepare.ts'
import { cropNotes } from '../../pipeline/scale.ts'
import { type Sampler, sampleOf } from '../../pipeline/statistics.ts'
import { CLASSES_FILE, classLine, classTable, orderFor } from './class-order.ts'
import { embedFiles } from './embedding.ts'
import { listFolder, type PictureFolder } from './folder.ts'
import type { Owner } from './owners.ts'
import { readPictures } from './read-images.ts'

const FOLDER = modalities.images.user.prefix
/** Node 20 has no longer arrays. */
const MAX_SCALED_BYTES = 2 ** 32

/** The files that --dataset names, and what follows from them for the run. */
export interface UserFiles {
  source: Source
  /** the settings that follow from the files even beside --config, such as the class names */
  found: SettingValues
  /** Returns sentences about the model that the run has left. */
  findings?(trained: TrainedModel, prepared: Prepared): Promise<string[]>
  /** more files for the run's folder, by name */
  filesOf?(config: RunConfig): Record<string, string>
}

/**
 * The error for `--dataset own` without a folder. In tabs people add their own pictures, but
 * simulated workers need a folder.
 */
const withoutFolder = new ConfigError([
  {
    field: '--dataset',
    message: 'expected folder:PATH, a folder with one subfolder of images for each class',
  },
])

/**
 * Looks into the folder that --dataset names; null for other data sets.
 * @param earlier what the run continues: a checkpoint's settings decide how its pictures are
 * divided
 * @throws LabError `dataset`, ConfigError
 */
export async function runOfFolder(
  flags: Record<string, unknown>,
  earlier: RunStart = {},
): Promise<UserFiles | null> {
  const { dataset } = flags
  if (typeof dataset !== 'string' || !dataset.startsWith(FOLDER)) {
    refuseOwners(flags)
    if (dataset === 'own') throw withoutFolder
    return null
  }
  const { given, readNumber: numberOf } = await readGivenSettings(flags, earlier.run?.saved.config)
  const isIndexed = given.partition === 'own-indices'
  const order = await orderFor(given.classNames, earlier)
  const folder = await listFolder(
    dataset.slice(FOLDER.length),
    {
      table: flags.owners as string | undefined,
      areDealt: given.partition === 'owners',
      isIndexed,
    },
    order,
  )
  const { classes, files } = folder
  // LEAF has thousands of owners, and its data is also used without them.
  const ofOwners = folder.isPacked &&
    folder.owners &&
    given.partition === undefined && { partition: 'owners' }
  const areDealt = Boolean(ofOwners) || given.partition === 'owners'
  const owners = isIndexed || (folder.isPacked && !areDealt) ? null : folder.owners
  if (owners && !areDealt && flags.workers !== undefined && numberOf('workers') !== owners.length) {
    const message = `got ${truncateText(String(flags.workers))}; allowed: ${owners.length}, for so many people own the images. To give each worker the images of several, add --partition owners`
    throw new ConfigError([{ field: '--workers', message }])
  }
  const split = givenSplitOf(folder.splits)
  const hasTestSet =
    split !== null &&
    getRunBehavior({
      pipelineVersion: Number(given.pipelineVersion ?? flags.defaults ?? CONFIG_VERSION),
    }).keepsGivenSplit
  const count = hasTestSet ? split.trainCount : files.length
  if (!areDealt) refuseFew(owners ?? [])
  // A data set may have other owners for its test set.
  const trainers =
    owners?.filter(
      ({ pictures }) =>
        !hasTestSet || pictures.some((position) => split.uses[position] === USE.train),
    ) ?? null
  const workers = workersFor(trainers, areDealt ? given.workers : undefined) ?? numberOf('workers')
  const classNames = classes.map(({ name }) => name)
  const notes: string[] = []
  const load = (config: RunConfig) =>
    readFolder(folder, split, config, notes, flags.threads as number | undefined)
  const sample: Sampler = async (shape) => {
    const some = sampleOf(
      folder.pictures.filter((_, position) => !hasTestSet || split.uses[position] === USE.train),
    )
    const [{ images, unreadable }, each] = [await readPictures(some, shape), countImageBytes(shape)]
    return some.flatMap((_, i) =>
      unreadable.has(i) ? [] : [images.subarray(i * each, (i + 1) * each)],
    )
  }
  const { trained } = earlier
  const { takesFormatFromModel } = getFrontEndBehavior(Number(flags.defaults ?? CONFIG_VERSION))
  const ofModel = trained && !trained.kind && takesFormatFromModel && toOwnImageSettings(trained)
  return {
    source: {
      modality: 'images',
      classNames,
      count,
      hasTestSet,
      ownerCount: trainers?.length ?? 0,
      notes,
      load,
      sample,
    },
    found: {
      ...ofOwners,
      ...ofModel,
      classNames,
      workers,
      trainImages: countEpochExamples(count, workers, numberOf('batchSize'), hasTestSet),
    },
    filesOf: ({ classNames }) => ({ [CLASSES_FILE]: classTable(classes, classNames) }),
  }
}

/** @throws ConfigError for a table of owners, which only pictures have */
export function refuseOwners({ owners }: Record<string, unknown>): void {
  if (owners !== undefined)
    throw new ConfigError([
      {
        field: '--owners',
        message: `got ${truncateText(String(owners))}; allowed only with --dataset folder:PATH or table:FILE`,
      },
    ])
}

/** With owners, there are as many workers as these unless the user wants fewer. */
const workersFor = (owners: readonly Owner[] | null, wanted: unknown) =>
  (wanted === undefined ? null : parseFieldNumber('workers', String(wanted))) ??
  (owners && Math.min(owners.length, MAX_WORKERS))

async function readFolder(
  pictures: PictureFolder,
  split: GivenSplit | null,
  config: RunConfig,
  told: string[],
  threads?: number,
): Promise<Pool> {
  const progress = createProgressLine('run')
  const tell = (line: string) => told.includes(line) || told.push(line)
  const isLegacy = usesLegacyPipeline(config)
  const { folder, base, files, pictures: paths, labels, classes, owners, leftOut, notes } = pictures
  const { classNames } = config
  if (classNames.length !== classes.length) {
    const names = joinNames(classes.map(({ name }) => name))
    const message = `got ${classNames.length} names for the ${classes.length} subfolders of ${folder}: ${names}`
    throw new ConfigError([{ field: '--class-names', message }])
  }
  tell(classLine(pictures, classNames))
  for (const note of notes) tell(note)
  const keptSplit = getRunBehavior(config).keepsGivenSplit ? split : null
  const splits = [...new Set(pictures.splits)].filter((name) => name !== null)
  if (keptSplit) tell(keptSplit.note)
  else if (splits.length > 1)
    tell(
      `The images in ${splits.join(' and ')} are used together; a fifth of all is set aside to test`,
    )
  const count = files.length.toLocaleString('en-US')
  const report = (done: number) =>
    progress.update(
      'reading images',
      done / files.length,
      `${done.toLocaleString('en-US')} of ${count}`,
    )
  const { imageShape } = resolveOwnImageFormat(config)
  const bytes = files.length * countImageBytes(imageShape)
  if (bytes > MAX_SCALED_BYTES)
    throw new LabError(
      'dataset',
      `${count} images of ${imageShape.join(' x ')} take ${bytes} bytes; allowed: ${MAX_SCALED_BYTES}. Take a smaller --image-size`,
    )
  const { images, unreadable, cutOff, sizes, turnedGray } = await readPictures(
    paths,
    imageShape,
    report,
    isLegacy,
  )
  if (turnedGray > 0)
    tell(
      `${turnedGray} color images were turned gray, because the model or --image-statistics has one channel`,
    )
  for (const note of cropNotes(sizes)) tell(note)
  const rows = getModality(config).needsBackbone
    ? await embedFiles(paths, { threads, tell: progress.print }, report, isLegacy)
    : undefined
  const refused = [...unreadable].map(
    ([position, why]): LeftOut => ({ file: path.posix.join(base, files[position]), why }),
  )
  for (const line of leftOutLines([...leftOut, ...refused])) tell(line)

  if (cutOff.length > 0)
    tell(cutOffLine(cutOff.map((position) => path.posix.join(base, files[position]))))

  const all = { images, labels, ...(rows && { rows }) }
  const isRead = (position: number) => !unreadable.has(position)
  const kept = [...files.keys()].filter(isRead)
  const readable = unreadable.size === 0 ? all : selectExamples(all, kept)
  const missing = classNames.find((_, label) => !readable.labels.includes(label))
  if (missing !== undefined)
    throw new LabError('dataset', `${folder} has no image of ${missing} that the lab can read`)
  const isTraining = (position: number) => !keptSplit || keptSplit.uses[position] === USE.train
  let next = 0
  // Only training images have an index.
  const indexOf = files.map((_, position) => (isTraining(position) ? next++ : 0))
  const about = (positions: number[]) => ({
    indices: Uint32Array.from(positions, (position) => indexOf[position]),
    ...(split && { uses: Uint8Array.from(positions, (position) => split.uses[position]) }),
  })
  const whole = { parts: [readable], areShards: false, ...about(kept) }
  if (!owners) return whole
  if (config.partition === 'own-indices' || (pictures.isPacked && config.partition !== 'owners')) {
    tell(`With the partition ${config.partition}, the owners of the images are not used`)
    return whole
  }
  if (config.partition === 'owners') {
    const ownerOf = new Uint32Array(files.length)
    for (const [owner, own] of owners.entries())
      for (const position of own.pictures) ownerOf[position] = owner
    return { ...whole, owners: Uint32Array.from(kept, (position) => ownerOf[position]) }
  }
  const able = owners.map(({ name, pictures }) => ({ name, pictures: pictures.filter(isRead) }))
  refuseFew(able.map(({ name, pictures }) => ({ name, pictures: pictures.filter(isTraining) })))
  return {
    parts: able.map(({ pictures }) => selectExamples(all, pictures)),
    areShards: true,
    ...about(able.flatMap(({ pictures }) => pictures)),
  }
}

/** @throws LabError `dataset` naming an owner with too few pictures to learn from */
function refuseFew(owners: readonly Owner[]): void {
  const few = owners.find(({ pictures }) => pictures.length < MIN_EXAMPLES)
  if (!few) return
  const count = few.pictures.length === 1 ? '1 image' : `${few.pictures.length || 'no'} images`
  const others = owners.flatMap(({ name }) => (name === few.name ? [] : [name]))
  throw new LabError(
    'dataset',
    `${truncateText(few.name)} has ${count} that the lab can read; each owner needs at least ${MIN_EXAMPLES}${didYouMean(few.name, others)}`,
  )
}
