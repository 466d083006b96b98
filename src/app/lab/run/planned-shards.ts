/*
 * Previews how the next run will partition its data set into the workers' shards, before any worker
 * has started: the counts per class, and sample images or texts of each shard.
 */

import { useEffect, useMemo, useState } from 'react'
import { createBrowserDatasetOpener } from '../../../cluster/index.ts'
import {
  applyFeatureShift,
  asSentence,
  type Dataset,
  detokenize,
  getDataTraits,
  getRunPartition,
  LabError,
  loadShardSample,
  type RunConfig,
  shapes10,
} from '../../../engine/index.ts'
import { useLab } from '../store.ts'
import { checkRunDraft, countTabWorkers } from './check-run.ts'

type DatasetName = RunConfig['dataset']

/** The settings that decide how a run distributes its images among the workers. */
const partitionFields = [
  'dataset',
  'classNames',
  'imageSize',
  'imageStatistics',
  'table',
  'trainImages',
  'heldOutImages',
  'workers',
  'clients',
  'clientsPerRound',
  'partition',
  'indices',
  'alpha',
  'classesPerWorker',
  'sizeAlpha',
  'dirichletGroups',
  'featureSkew',
  'seed',
] as const
export type PlannedPartitionSettings = Pick<RunConfig, (typeof partitionFields)[number]>

export const pickPartitionSettings = (config: RunConfig): PlannedPartitionSettings =>
  Object.fromEntries(
    partitionFields.map((name) => [name, config[name]]),
  ) as PlannedPartitionSettings

/** The partition that the form describes for the next run; null while the form is invalid. */
export function usePlannedPartition(): PlannedPartitionSettings | null {
  const draft = useLab((state) => state.draft)
  const workers = useLab(countTabWorkers)
  return useMemo(() => {
    const { config } = checkRunDraft(draft, workers)
    return config && pickPartitionSettings(config)
  }, [draft, workers])
}

/** The preview of a partition. */
interface PlannedShards {
  /**
   * the number of examples by worker and class, or by client and class in a cross-device run; null
   * until it is known, and if the data set is missing
   */
  shards: number[][] | null
  /** why the images cannot be divided like this, for the user */
  problem: string | null
}

const UNKNOWN_SHARDS: PlannedShards = { shards: null, problem: null }

export function usePlannedShards(settings: PlannedPartitionSettings | null): PlannedShards {
  const [plannedShards, setPlannedShards] = useState(UNKNOWN_SHARDS)
  const datasetState = useLab(({ datasets }) => settings && datasets[settings.dataset]?.state)
  // The state of the data set is part of the key, so that shards appear as soon as it is prepared.
  const key = JSON.stringify({ partition: settings, isReady: datasetState === 'ready' })
  useEffect(() => {
    const partition: PlannedPartitionSettings | null = JSON.parse(key).partition
    let isCurrent = true
    const setIfCurrent = (shards: PlannedShards) => isCurrent && setPlannedShards(shards)
    // With user data, each worker keeps its own examples, so there is no partition.
    if (partition && getDataTraits(partition).hasPartition) planShards(partition).then(setIfCurrent)
    else setIfCurrent(UNKNOWN_SHARDS)
    return () => {
      isCurrent = false
    }
  }, [key])
  return plannedShards
}

let latestPlan: { key: string; getPartition(): ReturnType<typeof getRunPartition> } | null = null

/**
 * Computes the partition, which can take half a second. The latest one is cached, because several
 * views show it.
 */
function planPartition(dataset: Dataset, settings: PlannedPartitionSettings) {
  const key = JSON.stringify(settings)
  if (latestPlan?.key !== key)
    latestPlan = {
      key,
      getPartition: memoizeUntilFailure(() => getRunPartition(dataset, settings)),
    }
  return latestPlan.getPartition()
}

async function planShards(settings: PlannedPartitionSettings): Promise<PlannedShards> {
  try {
    const { counts } = await planPartition(await openDataset(settings.dataset), settings)
    return { shards: counts, problem: null }
  } catch (error) {
    // Errors of the data set itself are already shown beside its field in the form.
    const isAboutPartition = error instanceof LabError && error.kind === 'partition'
    return { shards: null, problem: isAboutPartition ? asSentence(error.message) : null }
  }
}

/** The limit on the sample images that are shown per worker and class. */
export const MAX_SAMPLES_PER_CLASS = 3

/** Returns how many sample images stand for a count that is this share of the largest count. */
export const countSamples = (share: number) =>
  share > 0 ? Math.max(1, Math.round(MAX_SAMPLES_PER_CLASS * share)) : 0

/**
 * Divides a worker's sample images among the classes in proportion to their counts (the D'Hondt
 * method).
 */
export function apportionSamples(counts: readonly number[], imagesPerWorker: number): number[] {
  const sampleCounts = counts.map(() => 0)
  for (let i = 0; i < imagesPerWorker; i++) {
    const priorities = counts.map((count, label) => count / (sampleCounts[label] + 1))
    sampleCounts[priorities.indexOf(Math.max(...priorities))]++
  }
  return sampleCounts
}

/**
 * Loads sample images of each worker's shard, as `images[rank][class]`.
 * @param imagesPerWorker without it, each class in the worker's shard gets a few images
 */
export async function sampleShards(
  settings: PlannedPartitionSettings,
  imagesPerWorker?: number,
): Promise<Uint8Array[][][]> {
  const dataset = await openDataset(settings.dataset)
  const partition = await planPartition(dataset, settings)
  const { imageShape } = dataset.manifest
  const largestCount = Math.max(1, ...partition.counts.flat())
  return Promise.all(
    partition.counts.map(async (counts, rank) => {
      const sampleCounts = imagesPerWorker
        ? apportionSamples(counts, imagesPerWorker)
        : counts.map((count) => countSamples(count / largestCount))
      const images = await loadShardSample(dataset, partition, rank, (label) => sampleCounts[label])
      return images.map((classImages) =>
        classImages.map((image) =>
          applyFeatureShift(image, imageShape, settings.featureSkew, {
            rank,
            workers: settings.workers,
          }),
        ),
      )
    }),
  )
}

/**
 * Loads a passage for each worker, from the middle of the text of the author who contributes most
 * to its shard. The beginning would not do, because all speeches begin with the same salutation.
 */
export async function sampleTexts(settings: PlannedPartitionSettings): Promise<string[]> {
  const dataset = await openDataset(settings.dataset)
  const partition = await planPartition(dataset, settings)
  // A *piece* is a range of one author's passages. Each shard is cut down to the middle passage of
  // its largest piece.
  const pieces = partition.pieces.map((workerPieces) =>
    workerPieces
      .toSorted((a, b) => b.count - a.count)
      .slice(0, 1)
      .map(({ start, count, ...author }) => ({
        ...author,
        start: start + Math.floor(count / 2),
        count: 1,
      })),
  )
  return Promise.all(
    pieces.map(async (_, rank) => {
      const [passage] = (
        await loadShardSample(dataset, { ...partition, pieces }, rank, () => 1)
      ).flat()
      return trimPartialWords(detokenize(passage))
    }),
  )
}

/** Leaves out the words that the ends of a passage cut in two. */
const trimPartialWords = (passage: string) => passage.replace(/^\S*\s+|\s+\S*$/g, '')

/**
 * The opened data sets, by name. Each caches the list of its training examples (`trainRecords`) and
 * who owns each of them (`trainOwners`), so that these are fetched only once.
 */
const datasetCache = new Map<DatasetName, Promise<Dataset>>()

function openDataset(name: DatasetName): Promise<Dataset> {
  const cachedDataset = datasetCache.get(name)
  if (cachedDataset) return cachedDataset
  const datasetPromise = (
    name === 'shapes10'
      ? Promise.resolve(shapes10)
      : createBrowserDatasetOpener(new URL('datasets/', location.href).href)(name)
  ).then(async (dataset) => {
    const records = await dataset.trainRecords()
    return {
      ...dataset,
      trainRecords: async () => records,
      trainOwners: dataset.trainOwners && memoizeUntilFailure(dataset.trainOwners),
    }
  })
  datasetCache.set(name, datasetPromise)
  // After a failure, the next call tries again, because the data set may be ready by then.
  datasetPromise.catch(() => datasetCache.delete(name))
  return datasetPromise
}

/** Returns a function that caches the result of `load`, and calls it again only after a failure. */
function memoizeUntilFailure<Value>(load: () => Promise<Value>): () => Promise<Value> {
  let cachedResult: Promise<Value> | null = null
  return () => {
    cachedResult ??= load().catch((error: unknown) => {
      cachedResult = null
      throw error
    })
    return cachedResult
  }
}
