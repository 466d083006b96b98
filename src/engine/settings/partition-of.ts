import { LabError } from '../base/errors.ts'
import type { Dataset } from '../data/dataset.ts'
import type { Partition } from '../data/partition.ts'
import { makePartition, type PartitionChoice } from '../data/shard.ts'
import { behaviorOf, type Switches } from './versions/behavior.ts'

/** The last partition of each data set, because all workers of a simulation need the same one. */
const partitions = new WeakMap<Dataset, { key: string; partition: Promise<Partition> }>()

/**
 * Divides the first `trainImages` records of a data set, without those held out, among workers or
 * clients. By owner, it takes whole owners instead until there are so many images. To do so, it
 * only reads the record numbers, not the images. The result is shared, so it must not be changed.
 * @throws LabError `partition` or `dataset`
 */
export function partitionOf(
  dataset: Dataset,
  choice: PartitionChoice & Switches,
): Promise<Partition> {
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
  } = choice
  const { variesTinyShards, balancesGroups } = behaviorOf(choice)
  const workers = clients || choice.workers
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
    variesTinyShards,
    balancesGroups,
  ])
  const known = partitions.get(dataset)
  if (known?.key === key) return known.partition
  const options = { ...choice, workers, variesTinyShards, balancesGroups }
  const made = makePartition(dataset, options).catch((error) => {
    throw clients ? aboutClients(error) : error
  })
  partitions.set(dataset, { key, partition: made })
  made.catch(() => partitions.delete(dataset))
  return made
}

/** Partitions call everybody who gets images a worker. */
const aboutClients = (error: unknown): unknown =>
  error instanceof LabError && error.kind === 'partition'
    ? new LabError('partition', error.message.replace(/\bworker/g, 'client'), { cause: error })
    : error
