/* Decides which images a worker learns from, and loads only those. All workers work this out alike, so nobody has to hand out images. */

import {
  backbone,
  byteTable,
  type ClientShards,
  classCountsOf,
  clientsInMemory,
  type DataShape,
  type Dataset,
  type Examples,
  hasClients,
  imageBytes,
  imagesOf,
  LabError,
  loadEvaluationSet,
  loadShard,
  missingClass,
  modalityOf,
  type OpenDataset,
  openClients,
  type Partition,
  partitionOf,
  type RunConfig,
  SHARD_SAMPLE,
  shapes10,
  shifted,
  shownImagesOf,
  splitExamples,
  uniformChoice,
  userDataOf,
} from '../../engine/index.ts'
import { crc32 } from '../../p2p/index.ts'
import type { RowsOf } from '../backbone/embeddings.ts'

/** What a worker learns from and is evaluated on. */
export interface WorkerData extends DataShape {
  /** As in StoredImages. */
  table: Float32Array
  /** As in ImageFormat. */
  canFlip?: boolean
  /** With clients, the images of all of them, or only some to show if they stay in their file. */
  shard: Examples
  /** The images of all clients, if the run has any. */
  clients?: ClientShards
  /** Number of images in an epoch, which is the same for all workers. */
  shardSize: number
  test: Examples
  /** As in EvaluatorParts. */
  targetDeviation?: number
  /** False if all workers have the same test images. */
  testIsOwn: boolean
  /** counts[worker][class]. With own pictures or texts, each worker knows only its own counts, and the others are 0. */
  counts: number[][]
  /** As in EvaluatorParts. */
  local?: { counts: number[]; test?: Examples }
  /** Checksum of what must be the same for all workers. */
  checksum: number
  /** The pictures from which the backbone has made the rows of `shard` and `test`. */
  pictures?: Pick<WorkerData, 'shard' | 'test'>
}

interface DataOptions {
  config: RunConfig
  worker: number
  openDataset: OpenDataset
  userExamples?: Examples
  rowsOf?: RowsOf
  onProgress?(stage: string, fraction: number): void
}

/** Loads a worker's shard of a common data set, or takes the pictures or texts that it brings. @throws LabError `dataset` or `partition` */
export async function loadWorkerData(options: DataOptions): Promise<WorkerData> {
  const data = await loadImages(options)
  if (!data.clients) data.local = localDistribution(data, options)
  return modalityOf(options.config).needsBackbone ? asRows(data, options) : data
}

function localDistribution({ shard, test, classes, imageShape }: WorkerData, { config, worker }: DataOptions): WorkerData['local'] {
  const { shift, workers, ownModelTests } = config
  const counts = classCountsOf(shard.labels, classes)
  if (shift === 'none') return { counts }
  // Each worker would have to embed all test images again.
  if (modalityOf(config).needsBackbone) return undefined
  const labels = test.labels.subarray(0, ownModelTests || undefined)
  const images = test.images.subarray(0, labels.length * imageBytes(imageShape))
  return { counts, test: { labels, images: shifted(images, imageShape, shift, { rank: worker % workers, workers }) } }
}

async function asRows(data: WorkerData, { config, rowsOf, onProgress }: DataOptions): Promise<WorkerData> {
  if (!rowsOf) throw new Error('a run that starts from the pretrained backbone needs `rowsOf`')
  const total = data.shard.labels.length + data.test.labels.length
  const turned = async ({ images, labels, rows, detailed }: Examples, before: number) => ({
    labels,
    images:
      rows ??
      (await rowsOf(detailed ?? images, detailed ? backbone.input.imageShape : data.imageShape, (part) =>
        onProgress?.('photos', (before + part * labels.length) / total),
      )),
  })
  const shard = await turned(data.shard, 0)
  const test = await turned(data.test, shard.labels.length)
  const format = imagesOf(config)
  const clients = data.clients && clientsInMemory(shard, data.clients.starts)
  return {
    ...data,
    imageShape: format.imageShape,
    table: byteTable(format),
    shard,
    clients,
    test,
    pictures: { shard: data.shard, test: data.test },
  }
}

async function loadImages({ config, worker, openDataset, userExamples, onProgress: tell }: DataOptions): Promise<WorkerData> {
  const onProgress = (fraction: number) => tell?.('data', fraction)
  const { workers } = config
  if (userDataOf(config)) {
    const format = shownImagesOf(config)
    const { imageShape, layout } = format
    const classes = format.classNames.length
    const counts = Array.from({ length: Math.max(workers, worker + 1) }, () => new Array<number>(classes).fill(0))
    const { shard, test } = splitExamples(userExamples, config, worker)
    if (userExamples) counts[worker] = classCountsOf(userExamples.labels, classes)
    const shardSize = Math.floor(config.trainImages / workers)
    return {
      imageShape,
      classes,
      table: byteTable(format),
      shard: { ...shard, images: shifted(shard.images, imageShape, config.shift, { rank: worker % workers, workers }) },
      shardSize,
      test,
      testIsOwn: true,
      ...(layout && 'deviation' in layout.label && { targetDeviation: layout.label.deviation }),
      counts,
      checksum: checksumOf(layout ?? config.classNames),
    }
  }
  const dataset = config.dataset === 'shapes10' ? shapes10 : await openDataset(config.dataset)
  if (hasClients(config)) return clientData(config, worker, dataset, onProgress)
  const deals = await dealsFor(worker, dataset, config)
  const rank = worker % workers
  const { images, labels } = await loadShard(dataset, deals[deals.length - 1], rank, onProgress)
  const { imageShape, classes, canFlip } = dataset.manifest
  const shard = { images: shifted(images, imageShape, config.shift, { rank, workers }), labels }
  return {
    imageShape,
    classes,
    table: byteTable(dataset.manifest),
    canFlip,
    shard,
    shardSize: deals[0].shardSize,
    test: await loadEvaluationSet(dataset, config),
    testIsOwn: false,
    counts: deals.flatMap(({ counts }) => counts).slice(0, Math.max(workers, worker + 1)),
    checksum: checksumOfPieces(deals[0]),
  }
}

/** All workers can read the images of all clients. */
async function clientData(
  config: RunConfig,
  worker: number,
  dataset: Dataset,
  onProgress?: (fraction: number) => void,
): Promise<WorkerData> {
  const partition = await partitionOf(dataset, config)
  const { imageShape, classes, canFlip } = dataset.manifest
  const inMemory = !dataset.isOnDisk || !modalityOf(config).canStayOnDisk
  const clients = await openClients(dataset, partition, { inMemory, onProgress })
  const { images, labels } = clients
  return {
    imageShape,
    classes,
    table: byteTable(dataset.manifest),
    canFlip,
    shard: images ? { images, labels } : await clients.examplesAt(uniformChoice(labels, SHARD_SAMPLE, config.seed, worker)),
    clients,
    shardSize: partition.shardSize,
    test: await loadEvaluationSet(dataset, config),
    testIsOwn: false,
    counts: Array.from({ length: Math.max(config.workers, worker + 1) }, () => classCountsOf(labels, classes)),
    checksum: checksumOfPieces(partition),
  }
}

const checksumOf = (value: unknown) => crc32(new TextEncoder().encode(JSON.stringify(value)))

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
 * Partitions the images among config.workers workers. For latecomers it partitions them again, with another seed, so their shards overlap with the
 * first ones. Resolves with all partitions up to the one that contains this worker.
 */
function dealsFor(worker: number, dataset: Dataset, config: RunConfig): Promise<Partition[]> {
  const count = 1 + Math.floor(worker / config.workers)
  return Promise.all(
    Array.from({ length: count }, (_, deal) => partitionOf(dataset, { ...config, seed: config.seed + deal * ANOTHER_DEAL })),
  )
}

/** Merges what workers report about the images per class. Each worker is believed about itself first. */
export function mergedCounts(
  reports: readonly { worker: number; counts: readonly number[][] }[],
  earlier: readonly number[][] = [],
): number[][] {
  const rows = [...earlier]
  for (const { counts } of reports) for (const [worker, row] of counts.entries()) rows[worker] ??= row
  for (const { worker, counts } of reports) if (counts[worker]) rows[worker] = counts[worker]
  return rows
}

/** @throws LabError `dataset` if no worker has pictures of a class */
export function refuseMissingClass(config: RunConfig, counts: readonly number[][]): void {
  const message = missingClass(config, counts)
  if (message !== null) throw new LabError('dataset', message)
}
