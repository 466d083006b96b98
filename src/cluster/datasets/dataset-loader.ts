/*
 * Decides which images a worker learns from, and loads only those. All workers work this out alike,
 * so nobody has to hand out images.
 */

import {
  applyFeatureShift,
  buildNormalizationTable,
  countExamplesByClass,
  countImageBytes,
  type Dataset,
  type DatasetCopy,
  type Examples,
  getRunPartition,
  hasClients,
  LabError,
  loadEvaluationSet,
  loadShard,
  loadTestSplit,
  missingClass,
  modalityOf,
  openClients,
  type Partition,
  type RunConfig,
  SHARD_SAMPLE,
  sampleUniformly,
  shapes10,
  userDataOf,
  type WorkerData,
} from '../../engine/index.ts'
import { crc32 } from '../../p2p/index.ts'
import type { DataAccess, DataLoader } from '../worker/data-loader.ts'

/** Returns the loader of published data sets. Each is opened once for all workers. */
export function datasetLoader({ openDataset, loadBackbone }: DataAccess = {}): DataLoader {
  const opened = new Map<string, Promise<Dataset>>([['shapes10', Promise.resolve(shapes10)]])
  return async ({ config, worker, onProgress }) => {
    const opening =
      opened.get(config.dataset) ?? (userDataOf(config) ? undefined : openDataset?.(config.dataset))
    if (!opening)
      throw new LabError('dataset', `dataset: got ${config.dataset}, which is not available here`)
    opened.set(config.dataset, opening)
    const load = hasClients(config) ? clientData : shardData
    const data = await load(config, worker, await opening, (fraction) =>
      onProgress?.('data', fraction),
    )
    const datasetCopy =
      config.dataset === 'shapes10' ? undefined : await identifyCopy(await opening)
    return { ...data, datasetCopy, loadWeights: loadBackbone }
  }
}

/** The record numbers are sorted by class, so they differ if the labels came in another order. */
export async function identifyCopy(dataset: Dataset): Promise<DatasetCopy> {
  const { buffer, byteOffset, byteLength } = await dataset.trainRecords()
  return {
    source: dataset.manifest.source.slice(0, 500),
    orderChecksum: crc32(new Uint8Array(buffer, byteOffset, byteLength)),
  }
}

async function shardData(
  config: RunConfig,
  worker: number,
  dataset: Dataset,
  onProgress: (fraction: number) => void,
): Promise<WorkerData> {
  const { workers } = config
  const deals = await dealsFor(worker, dataset, config)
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
      shard: await loadShard(dataset, deals[deals.length - 1], rank, onProgress),
      shardSize: deals[0].shardSize,
      test: await loadEvaluationSet(dataset, config),
      testIsOwn: false,
      counts: deals.flatMap(({ counts }) => counts).slice(0, Math.max(workers, worker + 1)),
      checksum: checksumOfPieces(deals[0]),
    },
    await loadTestSplit(dataset, config, rank),
  )
}

/**
 * Gives a worker's shard its feature skew, and adds the worker's own distribution, on which its
 * model is tested too.
 */
export function withFeatureSkew(
  { shift, workers, ownModelTests }: RunConfig,
  worker: number,
  data: WorkerData,
  split?: Examples,
): WorkerData {
  const { shard, test, classes, imageShape } = data
  const counts = countExamplesByClass(shard.labels, classes)
  if (shift === 'none') return { ...data, local: { counts, split } }
  const skewed = (images: Uint8Array) =>
    applyFeatureShift(images, imageShape, shift, { rank: worker % workers, workers })
  const labels = test.labels.subarray(0, ownModelTests || undefined)
  const images = skewed(test.images.subarray(0, labels.length * countImageBytes(imageShape)))
  return {
    ...data,
    shard: { ...shard, images: skewed(shard.images) },
    local: {
      counts,
      test: { labels, images },
      split: split && { ...split, images: skewed(split.images) },
    },
  }
}

/** All workers can read the images of all clients. */
async function clientData(
  config: RunConfig,
  worker: number,
  dataset: Dataset,
  onProgress?: (fraction: number) => void,
): Promise<WorkerData> {
  const partition = await getRunPartition(dataset, config)
  const { imageShape, classes, canFlip } = dataset.manifest
  const inMemory = !dataset.isOnDisk || !modalityOf(config).canStayOnDisk
  const clients = await openClients(dataset, partition, { inMemory, onProgress })
  const { images, labels } = clients
  return {
    imageShape,
    classes,
    table: buildNormalizationTable(dataset.manifest),
    canFlip,
    shard: images
      ? { images, labels }
      : await clients.readExamples(sampleUniformly(labels, SHARD_SAMPLE, config.seed, worker)),
    clients,
    shardSize: partition.shardSize,
    test: await loadEvaluationSet(dataset, config),
    testIsOwn: false,
    counts: Array.from({ length: Math.max(config.workers, worker + 1) }, () =>
      countExamplesByClass(labels, classes),
    ),
    checksum: checksumOfPieces(partition),
  }
}

export const checksumOf = (value: unknown) => crc32(new TextEncoder().encode(JSON.stringify(value)))

/** Checksums of partitions, which workers share. */
const checksums = new WeakMap<Partition, number>()

function checksumOfPieces(partition: Partition): number {
  const checksum = checksums.get(partition) ?? checksumOf(partition.pieces)
  checksums.set(partition, checksum)
  return checksum
}

/** Larger than every seed that a user can choose. */
const ANOTHER_DEAL = 2 ** 40

/**
 * Partitions the images among config.workers workers. For latecomers it partitions them again, with
 * another seed, so their shards overlap with the first ones. Resolves with all partitions up to the
 * one that contains this worker.
 */
function dealsFor(worker: number, dataset: Dataset, config: RunConfig): Promise<Partition[]> {
  const count = 1 + Math.floor(worker / config.workers)
  return Promise.all(
    Array.from({ length: count }, (_, deal) =>
      getRunPartition(dataset, { ...config, seed: config.seed + deal * ANOTHER_DEAL }),
    ),
  )
}

/**
 * Merges what workers report about the images per class. Each worker is believed about itself
 * first.
 */
export function mergedCounts(
  reports: readonly { worker: number; counts: readonly number[][] }[],
  earlier: readonly number[][] = [],
): number[][] {
  const rows = [...earlier]
  for (const { counts } of reports)
    for (const [worker, row] of counts.entries()) rows[worker] ??= row
  for (const { worker, counts } of reports) if (counts[worker]) rows[worker] = counts[worker]
  return rows
}

/** @throws LabError `dataset` if no worker has images of a class */
export function refuseMissingClass(config: RunConfig, counts: readonly number[][]): void {
  const message = missingClass(config, counts)
  if (message !== null) throw new LabError('dataset', message)
}
