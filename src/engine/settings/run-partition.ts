import { LabError } from '../base/errors.ts'
import type { Dataset } from '../data/dataset.ts'
import type { Partition } from '../data/partition.ts'
import { buildPartition, type PartitionSettings } from '../data/shard.ts'

/**
 * Caches the last partition of each data set, because all workers of a simulation need the same
 * one.
 */
const partitionCache = new WeakMap<Dataset, { key: string; partition: Promise<Partition> }>()

/**
 * Divides the first `trainImages` examples of a data set, except the validation set, among workers
 * or clients. A partition by owner instead takes whole owners until it has that many examples. No
 * image is read for this. The result is shared, so it must not be changed.
 * @throws LabError `partition` or `dataset`
 */
export function getRunPartition(dataset: Dataset, config: PartitionSettings): Promise<Partition> {
  const {
    trainImages,
    heldOutImages,
    clients,
    partition,
    indices,
    alpha,
    seed,
    classesPerWorker,
    sizeAlpha,
    dirichletGroups,
  } = config
  // The number of shards. `clients` is 0 unless the run simulates clients, which then get one each.
  const workers = clients || config.workers
  const key = JSON.stringify([
    trainImages,
    heldOutImages,
    workers,
    partition,
    indices,
    alpha,
    seed,
    classesPerWorker,
    sizeAlpha,
    dirichletGroups,
  ])
  const cacheEntry = partitionCache.get(dataset)
  if (cacheEntry?.key === key) return cacheEntry.partition
  const newPartition = buildPartition(dataset, { ...config, workers }).catch((error) => {
    throw clients ? rewordForClients(error) : error
  })
  partitionCache.set(dataset, { key, partition: newPartition })
  newPartition.catch(() => partitionCache.delete(dataset))
  return newPartition
}

/** Says "client" in a partition's error, whose text calls every holder of a shard a worker. */
const rewordForClients = (error: unknown): unknown =>
  error instanceof LabError && error.kind === 'partition'
    ? new LabError('partition', error.message.replace(/\bworker/g, 'client'), { cause: error })
    : error
