/*
 * Loads the data of one worker from a published data set: its shard and the evaluation set. All
 * workers compute the same partition from the run's seed, so nobody has to hand out examples.
 */

import {
  applyFeatureShift,
  buildNormalizationTable,
  countExamplesByClass,
  countImageBytes,
  type Dataset,
  type DatasetCopy,
  describeMissingClasses,
  type Examples,
  getDataTraits,
  getModality,
  getRunPartition,
  LabError,
  loadEvaluationSet,
  loadShard,
  loadTestSplit,
  openClients,
  type Partition,
  type RunConfig,
  SHARD_PREVIEW_IMAGES,
  sampleUniformly,
  shapes10,
  usesClientSampling,
  type WorkerData,
} from '../../engine/index.ts'
import { crc32 } from '../../p2p/index.ts'
import type { DataAccess, DataLoader } from '../worker/data-loader.ts'

const MAX_SOURCE_LENGTH = 500

/** Returns the loader of published data sets. Each is opened once for all workers. */
export function createDatasetLoader({ openDataset, loadBackbone }: DataAccess = {}): DataLoader {
  const datasetsByName = new Map<string, Promise<Dataset>>([
    ['shapes10', Promise.resolve(shapes10)],
  ])
  return async ({ config, worker, onProgress }) => {
    const datasetPromise =
      datasetsByName.get(config.dataset) ??
      (getDataTraits(config).isLoadable ? openDataset?.(config.dataset) : undefined)
    if (!datasetPromise)
      throw new LabError('dataset', `dataset: got ${config.dataset}, which is not available here`)
    datasetsByName.set(config.dataset, datasetPromise)
    const load = usesClientSampling(config) ? loadClientData : loadShardData
    const data = await load(config, worker, await datasetPromise, (fraction) =>
      onProgress?.('data', fraction),
    )
    const datasetCopy =
      config.dataset === 'shapes10' ? undefined : await identifyDatasetCopy(await datasetPromise)
    return { ...data, datasetCopy, loadWeights: loadBackbone }
  }
}

/**
 * Identifies this copy of a data set. The checksum covers the original index of each image in the
 * file that is sorted by class, so it differs between copies with another order.
 */
export async function identifyDatasetCopy(dataset: Dataset): Promise<DatasetCopy> {
  const { buffer, byteOffset, byteLength } = await dataset.trainRecords()
  return {
    source: dataset.manifest.source.slice(0, MAX_SOURCE_LENGTH),
    orderChecksum: crc32(new Uint8Array(buffer, byteOffset, byteLength)),
  }
}

async function loadShardData(
  config: RunConfig,
  worker: number,
  dataset: Dataset,
  onProgress: (fraction: number) => void,
): Promise<WorkerData> {
  const { workers } = config
  const partitions = await listPartitionsUpTo(worker, dataset, config)
  const rank = worker % workers
  const { imageShape, classes, canFlip } = dataset.manifest
  return withFeatureSkew(
    config,
    worker,
    {
      imageShape,
      classes,
      table: buildNormalizationTable(dataset.manifest),
      canFlip,
      shard: await loadShard(dataset, partitions[partitions.length - 1], rank, onProgress),
      shardSize: partitions[0].shardSize,
      test: await loadEvaluationSet(dataset, config),
      hasOwnTestSet: false,
      counts: partitions.flatMap(({ counts }) => counts).slice(0, Math.max(workers, worker + 1)),
      checksum: getPartitionChecksum(partitions[0]),
    },
    // A validation set replaces all test examples, so that tuning never sees them.
    config.heldOutImages > 0 ? undefined : await loadTestSplit(dataset, config, rank),
  )
}

/**
 * Applies a worker's feature skew to its shard, and adds `local`: the worker's own distribution, on
 * which its model is tested too.
 * @param split the worker's own test split, if the user's partition has one
 */
export function withFeatureSkew(
  { featureSkew, workers, ownModelTests }: RunConfig,
  worker: number,
  data: WorkerData,
  split?: Examples,
): WorkerData {
  const { shard, test, classes, imageShape } = data
  const classCounts = countExamplesByClass(shard.labels, classes)
  if (featureSkew === 'none') return { ...data, local: { counts: classCounts, split } }
  const applySkew = (images: Uint8Array) =>
    applyFeatureShift(images, imageShape, featureSkew, { rank: worker % workers, workers })
  // `ownModelTests` limits the test examples of a local model; 0 means all.
  const labels = test.labels.subarray(0, ownModelTests || undefined)
  const images = applySkew(test.images.subarray(0, labels.length * countImageBytes(imageShape)))
  return {
    ...data,
    shard: { ...shard, images: applySkew(shard.images) },
    local: {
      counts: classCounts,
      test: { labels, images },
      split: split && { ...split, images: applySkew(split.images) },
    },
  }
}

/**
 * Loads the data for cross-device federated learning, in which every worker can read the examples
 * of all simulated clients.
 */
async function loadClientData(
  config: RunConfig,
  worker: number,
  dataset: Dataset,
  onProgress?: (fraction: number) => void,
): Promise<WorkerData> {
  const partition = await getRunPartition(dataset, config)
  const { imageShape, classes, canFlip } = dataset.manifest
  const inMemory = !dataset.isOnDisk || !getModality(config).canStayOnDisk
  const clients = await openClients(dataset, partition, { inMemory, onProgress })
  const { images, labels } = clients
  return {
    imageShape,
    classes,
    table: buildNormalizationTable(dataset.manifest),
    canFlip,
    /** If the clients' images stay on disk, the shard is only a sample to show. */
    shard: images
      ? { images, labels }
      : await clients.readExamples(
          sampleUniformly(labels, SHARD_PREVIEW_IMAGES, config.seed, worker),
        ),
    clients,
    shardSize: partition.shardSize,
    test: await loadEvaluationSet(dataset, config),
    hasOwnTestSet: false,
    counts: Array.from({ length: Math.max(config.workers, worker + 1) }, () =>
      countExamplesByClass(labels, classes),
    ),
    checksum: getPartitionChecksum(partition),
  }
}

export const computeJsonChecksum = (value: unknown) =>
  crc32(new TextEncoder().encode(JSON.stringify(value)))

/** Checksums of partitions, which workers share. */
const checksumByPartition = new WeakMap<Partition, number>()

function getPartitionChecksum(partition: Partition): number {
  const checksum = checksumByPartition.get(partition) ?? computeJsonChecksum(partition.pieces)
  checksumByPartition.set(partition, checksum)
  return checksum
}

/**
 * The offset between the seeds of successive partitions. It exceeds every seed that a user can
 * choose.
 */
const PARTITION_SEED_STRIDE = 2 ** 40

/**
 * Partitions the examples among `config.workers` workers. For workers that join later, it
 * partitions them again with another seed, so their shards overlap with the first ones. Resolves
 * with all partitions up to the one that contains this worker.
 */
function listPartitionsUpTo(
  worker: number,
  dataset: Dataset,
  config: RunConfig,
): Promise<Partition[]> {
  const partitionCount = 1 + Math.floor(worker / config.workers)
  return Promise.all(
    Array.from({ length: partitionCount }, (_, index) =>
      getRunPartition(dataset, { ...config, seed: config.seed + index * PARTITION_SEED_STRIDE }),
    ),
  )
}

/**
 * Merges the class counts that workers report for all shards, as counts[worker][class]. A worker's
 * report about its own shard takes precedence.
 */
export function mergeShardClassCounts(
  reports: readonly { worker: number; counts: readonly number[][] }[],
  earlierCounts: readonly number[][] = [],
): number[][] {
  const countsByWorker = [...earlierCounts]
  for (const { counts } of reports)
    for (const [worker, row] of counts.entries()) countsByWorker[worker] ??= row
  for (const { worker, counts } of reports)
    if (counts[worker]) countsByWorker[worker] = counts[worker]
  return countsByWorker
}

/** @throws LabError `dataset` if no worker has images of a class */
export function checkAllClassesPresent(config: RunConfig, counts: readonly number[][]): void {
  const message = describeMissingClasses(config, counts)
  if (message !== null) throw new LabError('dataset', message)
}
