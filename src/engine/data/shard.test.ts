import { expect, it } from 'vitest'
import { getRunPartition } from '../settings/run-partition.ts'
import { countImageBytes } from './dataset.ts'
import { shapes10 } from './shapes10.ts'
import { loadShard, loadShardSample } from './shard.ts'

it('samples images from each class of a shard, and none of classes that the worker lacks', async () => {
  const choice = {
    trainImages: 1_000,
    workers: 4,
    partition: 'dirichlet',
    alpha: 0.1,
    seed: 3,
  } as const
  const partition = await getRunPartition(shapes10, choice)
  const size = countImageBytes(shapes10.manifest.imageShape)
  for (const [rank, counts] of partition.counts.entries()) {
    const [{ images, labels }, sample] = [
      await loadShard(shapes10, partition, rank),
      await loadShardSample(shapes10, partition, rank, () => 3),
    ]
    const own = new Set(
      Array.from(labels, (label, i) => `${label} ${images.subarray(i * size, (i + 1) * size)}`),
    )
    for (const [label, some] of sample.entries()) {
      expect(some.length > 0).toBe(counts[label] > 0)
      expect(some.length).toBeLessThanOrEqual(3)
      for (const image of some) expect(own).toContain(`${label} ${image}`)
    }
  }
})

it('names clients, not workers, in the error when there are more clients than images', async () => {
  const choice = { trainImages: 100, workers: 2, partition: 'iid', alpha: 1, seed: 3 } as const
  await expect(getRunPartition(shapes10, { ...choice, clients: 200 })).rejects.toThrow(
    'clients: got 200 for 100 images; take at most 100 clients, or more images',
  )
  await expect(getRunPartition(shapes10, { ...choice, workers: 200 })).rejects.toThrow(
    'take at most 100 workers',
  )
})
