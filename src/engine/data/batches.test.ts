import { describe, expect, it } from 'vitest'
import { getRunPartition } from '../settings/run-partition.ts'
import { BatchStream } from './batches.ts'
import { PASSAGE_BYTES, textFormat } from './passages.ts'
import { IMAGE_BYTES } from './sets/cifar.fixture.ts'
import { shapes10 } from './shapes10.ts'
import { loadEvaluationSet, loadShard } from './shard.ts'
import {
  buildNormalizationTable,
  normalizeImages,
  REFLECT_FLAG,
  type StoredImages,
} from './stored-images.ts'

const table = buildNormalizationTable({ mean: [0.5, 0.25, 0], std: [0.5, 0.25, 1] })
const shardOf = (count: number) => ({
  images: new Uint8Array(count * IMAGE_BYTES).map((_, i) => (i * 7) % 251),
  labels: Uint8Array.from({ length: count }, (_, i) => i),
})
const options = { batchSize: 4, augment: false, seed: 1, worker: 0 }

describe('BatchStream', () => {
  it('shows every image once an epoch, dropping the incomplete batch, in a new order each time', () => {
    const stream = new BatchStream(shardOf(10), table, options)
    expect(stream.batchesPerEpoch).toBe(2)
    const epochs = [0, 1].map(() => [...stream.take().labels, ...stream.take().labels].map(Number))
    for (const labels of epochs) expect(new Set(labels).size).toBe(8)
    expect(epochs[0]).not.toEqual(epochs[1])
  })

  it('repeats a shard that is smaller than an epoch, and takes a part of a larger one', () => {
    const taken = (count: number, size: number) => {
      const stream = new BatchStream(shardOf(count), table, options, size)
      const labels = Array.from({ length: stream.batchesPerEpoch }, () => [
        ...stream.take().labels,
      ]).flat()
      return Array.from(
        { length: count },
        (_, label) => labels.filter((other) => other === label).length,
      )
    }
    expect(taken(3, 12)).toEqual([4, 4, 4])
    expect(taken(10, 4).toSorted()).toEqual([...Array(6).fill(0), ...Array(4).fill(1)])
  })

  it('is determined by the seed and the worker’s number', () => {
    const first = (change: Partial<typeof options>) => {
      const { images, labels } = new BatchStream(shardOf(64), table, {
        ...options,
        augment: true,
        ...change,
      }).take()
      return [...labels, ...normalizeImages(images as StoredImages, [32, 32, 3]).subarray(0, 3000)]
    }
    expect(first({})).toEqual(first({}))
    expect(first({})).not.toEqual(first({ seed: 2 }))
    expect(first({})).not.toEqual(first({ worker: 1 }))
  })

  it('gives every image of a run a seed of its own, the same after a saved position', () => {
    const [stream, other] = [0, 1].map(() => new BatchStream(shardOf(10), table, options))
    const seen = Array.from({ length: 7 }, () => [...(stream.take().seeds ?? [])])
    expect(new Set(seen.flat()).size).toBe(7 * 4)
    other.restore(stream.save())
    expect(other.take().seeds).toEqual(stream.take().seeds)
  })

  it('never mirrors images that would change their class, and crops them as others', () => {
    const crops = (canFlip?: boolean) => {
      const { images } = new BatchStream(shardOf(64), table, {
        ...options,
        batchSize: 64,
        augment: true,
        canFlip,
      }).take()
      return [...(images as StoredImages).crops]
    }
    const mirrored = crops().filter((_, i) => i % 3 === 2)
    expect(new Set(mirrored)).toEqual(new Set([0, 1]))
    expect(crops(false)).toEqual(crops().map((value, i) => (i % 3 === 2 ? 0 : value)))
  })

  it('mirrors every image in every second epoch when asked, also after a saved position, and shifts by as many pixels as allowed', () => {
    const asked = {
      ...options,
      batchSize: 64,
      augment: true,
      horizontalFlip: 'alternate',
      cropPadding: 1,
      paddingMode: 'reflection',
    } as const
    const [stream, other] = [0, 1].map(() => new BatchStream(shardOf(64), table, asked))
    /** crops by label, which is the image's number */
    const epoch = (from: BatchStream) => {
      const { images, labels } = from.take()
      const { crops } = images as StoredImages
      return Array.from({ length: 64 }, (_, label) => [
        ...crops.subarray(3 * labels.indexOf(label), 3 * labels.indexOf(label) + 3),
      ])
    }
    const [first, second] = [epoch(stream), epoch(stream)]
    expect(new Set(first.map(([, , flags]) => flags))).toEqual(
      new Set([REFLECT_FLAG, REFLECT_FLAG + 1]),
    )
    expect(second.map(([, , flags]) => flags)).toEqual(
      first.map(([, , flags]) => 2 * REFLECT_FLAG + 1 - flags),
    )
    expect(new Set(first.map(([down]) => down))).toEqual(new Set([-1, 0, 1]))
    other.restore(stream.save())
    expect(epoch(other)).toEqual(epoch(stream))
  })

  it('takes a window at a random offset from each passage of text, with the next tokens as labels', () => {
    // Passages count up, so a byte minus the one before is 1, and passages differ in their first
    // byte.
    const passages = Uint8Array.from(
      { length: 6 * PASSAGE_BYTES },
      (_, i) => (i % PASSAGE_BYTES) + 7 * Math.floor(i / PASSAGE_BYTES),
    )
    const shard = { images: passages, labels: new Uint8Array(6) }
    const stream = () =>
      new BatchStream(shard, buildNormalizationTable(textFormat), { ...options, context: 64 })
    const { images, labels } = stream().take()
    const { bytes } = images as StoredImages
    expect([bytes.length, labels.length]).toEqual([4 * 64, 4 * 64])
    expect([...labels]).toEqual([...bytes].map((byte) => (byte + 1) % 256))
    expect(new Set([0, 64, 128, 192].map((first) => bytes[first])).size).toBeGreaterThan(1)
    const [saved, other] = [stream(), stream()]
    saved.take()
    other.restore(saved.save())
    expect(other.take()).toEqual(saved.take())
  })

  it('refuses a batch larger than the shard, with advice', () => {
    expect(() => new BatchStream(shardOf(3), table, options)).toThrow(
      /batchSize: got 4 but each worker holds 3 images; take a smaller batch/,
    )
  })
})

describe('shards', () => {
  const choice = {
    trainImages: 500,
    workers: 3,
    partition: 'dirichlet' as const,
    alpha: 0.5,
    seed: 4,
  }
  const testSet = (testImages: number) =>
    loadEvaluationSet(shapes10, { testImages, trainImages: 500, heldOutImages: 0 })

  it('hold the images that the partition assigns, and only from the first records', async () => {
    const partition = await getRunPartition(shapes10, choice)
    expect(partition.counts.flat().reduce((a, b) => a + b)).toBe(3 * Math.floor(500 / 3))
    const shard = await loadShard(shapes10, partition, 1)
    const counts = new Array(10).fill(0)
    for (const label of shard.labels) counts[label]++
    expect(counts).toEqual(partition.counts[1])
    // In this data set, the first 500 records are the first 50 of each class.
    for (const { start, count } of partition.pieces.flat())
      expect(start + count).toBeLessThanOrEqual(50)
    const [piece] = partition.pieces[1]
    expect(shard.images.subarray(0, IMAGE_BYTES)).toEqual(
      await shapes10.trainImages(piece.class * 1000 + piece.start, 1),
    )
  })

  it('of a test set are shared by the workers of a process', async () => {
    const first = await testSet(20)
    expect(await testSet(20)).toBe(first)
    const other = await testSet(10)
    expect(other.images).toEqual(first.images.subarray(0, other.images.length))
  })

  it('exclude the images that are held out for evaluation', async () => {
    const heldOut = await loadEvaluationSet(shapes10, {
      testImages: 20,
      trainImages: 500,
      heldOutImages: 30,
    })
    // In this data set, the last 30 of 500 records are the 48th to 50th of each class.
    expect([...heldOut.labels]).toEqual(Array.from({ length: 30 }, (_, i) => i % 10))
    expect(heldOut.images.subarray(12 * IMAGE_BYTES, 13 * IMAGE_BYTES)).toEqual(
      await shapes10.trainImages(2 * 1000 + 48, 1),
    )
    const partition = await getRunPartition(shapes10, { ...choice, heldOutImages: 30 })
    expect(partition.shardSize).toBe(Math.floor(470 / 3))
    for (const { start, count } of partition.pieces.flat())
      expect(start + count).toBeLessThanOrEqual(47)
  })

  it('refuse more images than there are', async () => {
    await expect(getRunPartition(shapes10, { ...choice, trainImages: 20_000 })).rejects.toThrow(
      /trainImages: got 20000; Shapes-10 here has 10000/,
    )
    await expect(testSet(5_000)).rejects.toThrow(/testImages: got 5000; Shapes-10 here has 2000/)
  })
})
