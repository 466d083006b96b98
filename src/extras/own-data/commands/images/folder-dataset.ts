/*
 * Handles `--dataset folder:PATH`: lists the images, derives settings from them, and returns a data
 * source that decodes them when the run starts. An owner is a federated client, whose images stay
 * together on one worker. A packed file, such as .npz, holds many images. A position is an index
 * into the list of all images. If the files come with a train/test split, `split.uses` says which
 * of the two each image is for.
 */

import path from 'node:path'
import type { RunStart } from '../../../../cli/extras.ts'
import { readGivenSettings } from '../../../../cli/flags/config-flags.ts'
import { createProgressLine } from '../../../../cli/system/progress.ts'
import {
  ConfigError,
  countEpochExamples,
  countImageBytes,
  didYouMean,
  getModality,
  joinNames,
  keepsGivenTestSet,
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
} from '../../../../engine/index.ts'
import { parseFieldNumber } from '../../../../library/index.ts'
import {
  describeLeftOutFiles,
  describeTruncatedFiles,
  type LeftOutFile,
} from '../../images/image-folder.ts'
import { EXAMPLE_USE, findGivenSplit, type GivenSplit } from '../../pipeline/given-split.ts'
import type { ExamplePool } from '../../pipeline/partition-examples.ts'
import type { PreparedRun, UserDataSource } from '../../pipeline/prepare.ts'
import { describeCropping } from '../../pipeline/scale.ts'
import { type ImageSampler, sampleForStatistics } from '../../pipeline/statistics.ts'
import { CLASSES_FILE, describeClasses, formatClassesCsv, readClassOrder } from './class-order.ts'
import { embedImageFiles } from './embedding.ts'
import { listImageFolder } from './folder.ts'
import type { ImageListing } from './image-listing.ts'
import type { Owner } from './owners.ts'
import { decodeImageFiles } from './read-images.ts'

const FOLDER_PREFIX = modalities.images.userData.pathPrefix
/** All decoded images are held in memory, in one array. */
const MAX_DECODED_BYTES = 2 ** 32

/** The files that --dataset names, and what follows from them for the run. */
export interface UserFiles {
  source: UserDataSource
  /**
   * the settings that follow from the files, such as the class names; they apply even if --config
   * is given
   */
  derivedSettings: SettingValues
  /** Returns sentences about the trained model. */
  describeModel?(parentModel: TrainedModel, prepared: PreparedRun): Promise<string[]>
  /** Returns additional files for the run's folder, by name. */
  buildRunFiles?(config: RunConfig): Record<string, string>
}

/**
 * The error for `--dataset own` without a folder. In tabs people add their own images, but
 * simulated workers need a folder.
 */
const missingFolderError = new ConfigError([
  {
    field: '--dataset',
    message: 'expected folder:PATH, a folder with one subfolder of images for each class',
  },
])

/**
 * Lists the folder that --dataset names. Returns null for other data sets.
 * @param runStart the checkpoint or model from which the run starts. A checkpoint's settings decide
 * how the images are partitioned
 * @throws LabError `dataset`, ConfigError
 */
export async function openFolderDataset(
  flags: Record<string, unknown>,
  runStart: RunStart = {},
  { minClasses }: { minClasses: 1 | 2 } = { minClasses: 2 },
): Promise<UserFiles | null> {
  const { dataset } = flags
  if (typeof dataset !== 'string' || !dataset.startsWith(FOLDER_PREFIX)) {
    refuseOwnersFlag(flags)
    if (dataset === 'own') throw missingFolderError
    return null
  }
  const { given: givenSettings, readNumber } = await readGivenSettings(
    flags,
    runStart.resumedRun?.checkpoint.config,
  )
  // With the partition `own-indices`, the user lists the indices of each worker's images.
  const usesIndexPartition = givenSettings.partition === 'own-indices'
  const classOrder = await readClassOrder(givenSettings.classNames, runStart)
  const listing = await listImageFolder(
    dataset.slice(FOLDER_PREFIX.length),
    {
      ownersFlag: flags.owners as string | undefined,
      isPartitionedByOwner: givenSettings.partition === 'owners',
      hasOwnIndices: usesIndexPartition,
      minClasses,
    },
    classOrder,
  )
  const { classes, files } = listing
  // Packed files with owners default to the partition `owners`. Another one is allowed, because
  // LEAF has thousands of owners, and its data is also used without them.
  const defaultPartitionSetting = listing.isPacked &&
    listing.owners &&
    givenSettings.partition === undefined && { partition: 'owners' }
  const isPartitionedByOwner =
    Boolean(defaultPartitionSetting) || givenSettings.partition === 'owners'
  const owners =
    usesIndexPartition || (listing.isPacked && !isPartitionedByOwner) ? null : listing.owners
  if (
    owners &&
    !isPartitionedByOwner &&
    flags.workers !== undefined &&
    readNumber('workers') !== owners.length
  ) {
    const message = `got ${truncateText(String(flags.workers))}; allowed: ${owners.length}, for so many people own the images. To give each worker the images of several, add --partition owners`
    throw new ConfigError([{ field: '--workers', message }])
  }
  const split = findGivenSplit(listing.splits)
  const hasTestSet = split !== null && keepsGivenTestSet(givenSettings.testSplit)
  const trainCount = hasTestSet ? split.trainCount : files.length
  if (!isPartitionedByOwner) checkOwnerSizes(owners ?? [])
  // A data set may have other owners for its test set.
  const trainingOwners =
    owners?.filter(
      ({ positions }) =>
        !hasTestSet || positions.some((position) => split.uses[position] === EXAMPLE_USE.train),
    ) ?? null
  const workers =
    chooseWorkerCount(trainingOwners, isPartitionedByOwner ? givenSettings.workers : undefined) ??
    readNumber('workers')
  const classNames = classes.map(({ name }) => name)
  const notes: string[] = []
  const load = (config: RunConfig) =>
    loadListedImages(listing, split, config, notes, flags.threads as number | undefined)
  const sampleImages: ImageSampler = async (shape) => {
    const sampleSources = sampleForStatistics(
      listing.sources.filter(
        (_, position) => !hasTestSet || split.uses[position] === EXAMPLE_USE.train,
      ),
    )
    const { images, unreadable } = await decodeImageFiles(sampleSources, shape)
    const imageBytes = countImageBytes(shape)
    return sampleSources.flatMap((_, i) =>
      unreadable.has(i) ? [] : [images.subarray(i * imageBytes, (i + 1) * imageBytes)],
    )
  }
  const { parentModel } = runStart
  // A model without a `kind` is one of images. A run that starts from it takes over its image
  // format.
  const modelSettings = parentModel && !parentModel.kind && toOwnImageSettings(parentModel)
  return {
    source: {
      modality: 'images',
      classNames,
      count: trainCount,
      hasTestSet,
      ownerCount: trainingOwners?.length ?? 0,
      notes,
      load,
      sample: sampleImages,
    },
    derivedSettings: {
      ...defaultPartitionSetting,
      ...modelSettings,
      classNames,
      workers,
      trainImages: countEpochExamples(trainCount, workers, readNumber('batchSize'), hasTestSet),
    },
    buildRunFiles: ({ classNames }) => ({ [CLASSES_FILE]: formatClassesCsv(classes, classNames) }),
  }
}

/** @throws ConfigError if --owners is given, for a data set that does not support it */
export function refuseOwnersFlag({ owners }: Record<string, unknown>): void {
  if (owners !== undefined)
    throw new ConfigError([
      {
        field: '--owners',
        message: `got ${truncateText(String(owners))}; allowed only with --dataset folder:PATH or table:FILE`,
      },
    ])
}

/** Returns the number of workers that the user asks for, or else one for each owner. */
const chooseWorkerCount = (owners: readonly Owner[] | null, requestedCount: unknown) =>
  (requestedCount === undefined ? null : parseFieldNumber('workers', String(requestedCount))) ??
  (owners && Math.min(owners.length, MAX_WORKERS))

/**
 * Decodes the listed images, embeds them if the run needs that, and adds to the notes for the user.
 */
async function loadListedImages(
  listing: ImageListing,
  split: GivenSplit | null,
  config: RunConfig,
  runNotes: string[],
  threads?: number,
): Promise<ExamplePool> {
  const progress = createProgressLine('run')
  const addNote = (line: string) => runNotes.includes(line) || runNotes.push(line)
  const { folder, base, files, sources, labels, classes, owners, leftOut, notes } = listing
  const { classNames } = config
  if (classNames.length !== classes.length) {
    const names = joinNames(classes.map(({ name }) => name))
    const message = `got ${classNames.length} names for the ${classes.length} subfolders of ${folder}: ${names}`
    throw new ConfigError([{ field: '--class-names', message }])
  }
  addNote(describeClasses(listing, classNames))
  for (const note of notes) addNote(note)
  const keptSplit = keepsGivenTestSet(config.testSplit) ? split : null
  const splitNames = [...new Set(listing.splits)].filter((name) => name !== null)
  if (keptSplit) addNote(keptSplit.note)
  else if (splitNames.length > 1)
    addNote(
      `The images in ${splitNames.join(' and ')} are used together; about a fifth of all is set aside to test`,
    )
  const countText = files.length.toLocaleString('en-US')
  const reportProgress = (doneCount: number) =>
    progress.update(
      'reading images',
      doneCount / files.length,
      `${doneCount.toLocaleString('en-US')} of ${countText}`,
    )
  const { imageShape } = resolveOwnImageFormat(config)
  const bytes = files.length * countImageBytes(imageShape)
  if (bytes > MAX_DECODED_BYTES)
    throw new LabError(
      'dataset',
      `${countText} images of ${imageShape.join(' x ')} take ${bytes} bytes; allowed: ${MAX_DECODED_BYTES}. Take a smaller --image-size`,
    )
  const { images, unreadable, truncatedPositions, sizes, grayedCount } = await decodeImageFiles(
    sources,
    imageShape,
    reportProgress,
  )
  if (grayedCount > 0)
    addNote(
      `${grayedCount} color images were turned gray, because the model or --image-statistics has one channel`,
    )
  for (const note of describeCropping(sizes)) addNote(note)
  const embeddings = getModality(config).needsBackbone
    ? await embedImageFiles(sources, { threads, showMessage: progress.print }, reportProgress)
    : undefined
  const unreadableFiles = [...unreadable].map(
    ([position, reason]): LeftOutFile => ({
      file: path.posix.join(base, files[position]),
      reason,
    }),
  )
  for (const line of describeLeftOutFiles([...leftOut, ...unreadableFiles])) addNote(line)

  if (truncatedPositions.length > 0)
    addNote(
      describeTruncatedFiles(
        truncatedPositions.map((position) => path.posix.join(base, files[position])),
      ),
    )

  const allExamples = { images, labels, ...(embeddings && { embeddings }) }
  const isReadable = (position: number) => !unreadable.has(position)
  const readablePositions = [...files.keys()].filter(isReadable)
  const readableExamples =
    unreadable.size === 0 ? allExamples : selectExamples(allExamples, readablePositions)
  const emptyClass = classNames.find((_, label) => !readableExamples.labels.includes(label))
  if (emptyClass !== undefined)
    throw new LabError('dataset', `${folder} has no image of ${emptyClass} that the lab can read`)
  const isTraining = (position: number) =>
    !keptSplit || keptSplit.uses[position] === EXAMPLE_USE.train
  let nextIndex = 0
  // Only training images have an index, to which the partition `own-indices` refers.
  const indexByPosition = files.map((_, position) => (isTraining(position) ? nextIndex++ : 0))
  const buildMetadata = (positions: number[]) => ({
    indices: Uint32Array.from(positions, (position) => indexByPosition[position]),
    decoder: listing.isPacked ? 'packed' : 'sharp',
    ...(split && { uses: Uint8Array.from(positions, (position) => split.uses[position]) }),
  })
  const unpartitionedPool = {
    parts: [readableExamples],
    areShards: false,
    ...buildMetadata(readablePositions),
  }
  if (!owners) return unpartitionedPool
  if (config.partition === 'own-indices' || (listing.isPacked && config.partition !== 'owners')) {
    addNote(`With the partition ${config.partition}, the owners of the images are not used`)
    return unpartitionedPool
  }
  if (config.partition === 'owners') {
    const ownerByPosition = new Uint32Array(files.length)
    for (const [owner, ownerImages] of owners.entries())
      for (const position of ownerImages.positions) ownerByPosition[position] = owner
    return {
      ...unpartitionedPool,
      owners: Uint32Array.from(readablePositions, (position) => ownerByPosition[position]),
    }
  }
  const readableOwners = owners.map(({ name, positions }) => ({
    name,
    positions: positions.filter(isReadable),
  }))
  checkOwnerSizes(
    readableOwners.map(({ name, positions }) => ({
      name,
      positions: positions.filter(isTraining),
    })),
  )
  return {
    parts: readableOwners.map(({ positions }) => selectExamples(allExamples, positions)),
    areShards: true,
    ...buildMetadata(readableOwners.flatMap(({ positions }) => positions)),
  }
}

/** @throws LabError `dataset` naming an owner with too few images to learn from */
function checkOwnerSizes(owners: readonly Owner[]): void {
  const smallOwner = owners.find(({ positions }) => positions.length < MIN_EXAMPLES)
  if (!smallOwner) return
  const countText =
    smallOwner.positions.length === 1 ? '1 image' : `${smallOwner.positions.length || 'no'} images`
  const otherNames = owners.flatMap(({ name }) => (name === smallOwner.name ? [] : [name]))
  throw new LabError(
    'dataset',
    `${truncateText(smallOwner.name)} has ${countText} that the lab can read; each owner needs at least ${MIN_EXAMPLES}${didYouMean(smallOwner.name, otherNames)}`,
  )
}
