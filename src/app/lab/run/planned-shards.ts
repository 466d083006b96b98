import { useEffect, useMemo, useState } from 'react'
import { createBrowserDatasetOpener } from '../../../cluster/index.ts'
import {
  applyFeatureShift,
  asSentence,
  type Dataset,
  detokenize,
  getRunPartition,
  LabError,
  loadShardSample,
  type RunConfig,
  shapes10,
  userDataOf,
} from '../../../engine/index.ts'
import { useLab } from '../store.ts'
import { checkRun, countTabWorkers } from './check-run.ts'

type DatasetName = RunConfig['dataset']

/** The settings that decide how a run distributes its images among the workers. */
const choiceFields = [
  'dataset',
  'classNames',
  'pictureSize',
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
  'drawVersion',
  'shift',
  'seed',
] as const
export type PlannedPartition = Pick<RunConfig, (typeof choiceFields)[number]>

export const getPartitionChoice = (config: RunConfig): PlannedPartition =>
  Object.fromEntries(choiceFields.map((name) => [name, config[name]])) as PlannedPartition

/** The partition that the form describes for the next run; null while the form is invalid. */
export function usePlannedPartition(): PlannedPartition | null {
  const draft = useLab((state) => state.draft)
  const workers = useLab(countTabWorkers)
  return useMemo(() => {
    const { config } = checkRun(draft, workers)
    return config && getPartitionChoice(config)
  }, [draft, workers])
}

/** A partition that no worker has made yet. */
interface PlannedShards {
  /**
   * `shards[rank][class]`, or that of each client if there are any; null until it is known, and if
   * the data set is missing
   */
  shards: number[][] | null
  /** why the images cannot be divided like this, for the user */
  problem: string | null
}

const unknown: PlannedShards = { shards: null, problem: null }

export function usePlannedShards(choice: PlannedPartition | null): PlannedShards {
  const [planned, setPlanned] = useState(unknown)
  const dataset = useLab(({ datasets }) => choice && datasets[choice.dataset]?.state)
  // The state of the data set is part of the key, so that shards appear as soon as it is prepared.
  const key = JSON.stringify({ choice, isReady: dataset === 'ready' })
  useEffect(() => {
    const { choice: partition }: { choice: PlannedPartition | null } = JSON.parse(key)
    let isCurrent = true
    const show = (shards: PlannedShards) => isCurrent && setPlanned(shards)
    // Workers keep their own pictures and texts, so there is no partition.
    if (partition && !userDataOf(partition)) planShards(partition).then(show)
    else show(unknown)
    return () => {
      isCurrent = false
    }
  }, [key])
  return planned
}

let latestPlan: { key: string; getPartition(): ReturnType<typeof getRunPartition> } | null = null

/** Several views show the same partition. They share one draw, which can take half a second. */
function planPartition(dataset: Dataset, choice: PlannedPartition) {
  const key = JSON.stringify(choice)
  if (latestPlan?.key !== key)
    latestPlan = { key, getPartition: fetchOnce(() => getRunPartition(dataset, choice)) }
  return latestPlan.getPartition()
}

async function planShards(choice: PlannedPartition): Promise<PlannedShards> {
  try {
    const { counts } = await planPartition(await openDataset(choice.dataset), choice)
    return { shards: counts, problem: null }
  } catch (error) {
    // What is wrong with the data set stands beside the data set.
    const isAboutPartition = error instanceof LabError && error.kind === 'partition'
    return { shards: null, problem: isAboutPartition ? asSentence(error.message) : null }
  }
}

/** Most images of a class that are shown for a worker. */
export const MAX_SAMPLES = 3

/**
 * How many images are shown where a worker has this share of the largest number in the table: the
 * more it has, the more.
 */
export const countSamples = (share: number) =>
  share > 0 ? Math.max(1, Math.round(MAX_SAMPLES * share)) : 0

/**
 * How many images of each class stand for a worker's shard: each goes to the class that is still
 * the most underrepresented.
 */
export function apportionSamples(counts: readonly number[], total: number): number[] {
  const shown = counts.map(() => 0)
  for (let i = 0; i < total; i++) {
    const owed = counts.map((count, label) => count / (shown[label] + 1))
    shown[owed.indexOf(Math.max(...owed))]++
  }
  return shown
}

/**
 * Those images of each worker's shard that are shown, as `images[rank][class]`.
 * @param total of each worker; by default, some of every class
 */
export async function sampleShards(
  choice: PlannedPartition,
  total?: number,
): Promise<Uint8Array[][][]> {
  const dataset = await openDataset(choice.dataset)
  const partition = await planPartition(dataset, choice)
  const { imageShape } = dataset.manifest
  const largest = Math.max(1, ...partition.counts.flat())
  return Promise.all(
    partition.counts.map(async (counts, rank) => {
      const shown = total
        ? apportionSamples(counts, total)
        : counts.map((count) => countSamples(count / largest))
      const images = await loadShardSample(dataset, partition, rank, (label) => shown[label])
      return images.map((some) =>
        some.map((image) =>
          applyFeatureShift(image, imageShape, choice.shift, { rank, workers: choice.workers }),
        ),
      )
    }),
  )
}

/**
 * Some words of each worker, by rank, from the middle of what it has of its main author. All
 * speeches begin with the same salutation.
 */
export async function sampleTexts(choice: PlannedPartition): Promise<string[]> {
  const dataset = await openDataset(choice.dataset)
  const partition = await planPartition(dataset, choice)
  const pieces = partition.pieces.map((own) =>
    own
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
 * Data sets by name. Record numbers, and owners where a partition needs them, are fetched only
 * once.
 */
const opened = new Map<DatasetName, Promise<Dataset>>()

function openDataset(name: DatasetName): Promise<Dataset> {
  const before = opened.get(name)
  if (before) return before
  const opening = (
    name === 'shapes10'
      ? Promise.resolve(shapes10)
      : createBrowserDatasetOpener(new URL('datasets/', location.href).href)(name)
  ).then(async (dataset) => {
    const records = await dataset.trainRecords()
    return {
      ...dataset,
      trainRecords: async () => records,
      trainOwners: dataset.trainOwners && fetchOnce(dataset.trainOwners),
    }
  })
  opened.set(name, opening)
  // After a failure, the next call tries again, because the data set may be ready by then.
  opening.catch(() => opened.delete(name))
  return opening
}

/** Calls `fetch` again only after a failure. */
function fetchOnce<Value>(fetch: () => Promise<Value>): () => Promise<Value> {
  let fetched: Promise<Value> | null = null
  return () => {
    fetched ??= fetch().catch((error: unknown) => {
      fetched = null
      throw error
    })
    return fetched
  }
}
