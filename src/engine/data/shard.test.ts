import { expect, it } from 'vitest'
import { partitionOf } from '../settings/partition-of.ts'
import { imageBytes } from './dataset.ts'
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
  const partition = await partitionOf(shapes10, choice)
  const size = imageBytes(shapes10.manifest.imageShape)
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

it('says of images that cannot be divided among clients that there are too many of those, not of workers', async () => {
  const choice = { trainImages: 100, workers: 2, partition: 'iid', alpha: 1, seed: 3 } as const
  await expect(partitionOf(shapes10, { ...choice, clients: 200 })).rejects.toThrow(
    'clients: got 200 for 100 images; take at most 100 clients, or more images',
  )
  await expect(partitionOf(shapes10, { ...choice, workers: 200 })).rejects.toThrow(
    'take at most 100 workers',
  )
})
