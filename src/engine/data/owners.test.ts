import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { parseRunConfig } from '../settings/resolve.ts'
import { getRunPartition } from '../settings/run-partition.ts'
import type { Dataset } from './dataset.ts'
import { computeOwnerSortPositions, partitionByOwner } from './owners.ts'
import { shapes10 } from './shapes10.ts'
import { loadShard, loadShardSample } from './shard.ts'

it('gives each worker whole owners, each image once, and about as many owners as the others', async () => {
  const someOwners = fc.array(fc.array(fc.nat(40), { maxLength: 200 }), {
    minLength: 1,
    maxLength: 8,
  })
  await fc.assert(
    fc.property(someOwners, fc.integer({ min: 1, max: 12 }), fc.nat(), (owners, workers, seed) => {
      const people = new Set(owners.flat())
      fc.pre(people.size >= workers)
      const { counts, pieces, shardSize } = partitionByOwner(
        owners.map((own) => Uint32Array.from(own)),
        { workers, seed },
      )
      const had = pieces.map((own) =>
        own.flatMap(({ class: label, start, count }) =>
          Array.from({ length: count }, (_, i) => ({
            image: `${label}/${start + i}`,
            owner: owners[label][start + i],
          })),
        ),
      )
      const images = had.flat().map(({ image }) => image)
      expect(new Set(images).size).toBe(owners.flat().length)
      expect(images).toHaveLength(owners.flat().length)
      expect(counts.map((row) => row.reduce((a, b) => a + b))).toEqual(
        had.map(({ length }) => length),
      )
      expect(shardSize).toBe(Math.floor(images.length / workers))
      const peopleOf = had.map((own) => new Set(own.map(({ owner }) => owner)).size)
      expect(peopleOf.reduce((a, b) => a + b)).toBe(people.size)
      expect(Math.max(...peopleOf) - Math.min(...peopleOf)).toBeLessThanOrEqual(1)
    }),
    { numRuns: 60 },
  )
})

const choice = { trainImages: 10_000, workers: 5, partition: 'owners', alpha: 1, seed: 3 } as const

it('assigns the owners of Shapes-10 by the seed, and reports when there are too few', async () => {
  const owners = (await shapes10.trainOwners?.()) ?? []
  expect(new Set(owners).size).toBe(shapes10.manifest.owners)
  expect(Math.max(...owners)).toBe(63)
  const deal = await getRunPartition(shapes10, choice)
  expect(await getRunPartition(shapes10, choice)).toEqual(deal)
  expect((await getRunPartition(shapes10, { ...choice, seed: 4 })).counts).not.toEqual(deal.counts)
  await expect(getRunPartition(shapes10, { ...choice, workers: 65 })).rejects.toThrow(
    'workers: got 65, but the 10000 images belong to 64 owners, and each worker needs one',
  )
  await expect(getRunPartition({ ...shapes10, trainOwners: undefined }, choice)).rejects.toThrow(
    'partition: got owners, but Shapes-10 here does not say whose its images are; choose another',
  )
})

it('takes whole owners until there are enough images, and none that are held out', async () => {
  const [owners, records] = [
    (await shapes10.trainOwners?.()) ?? new Uint32Array(),
    await shapes10.trainRecords(),
  ]
  const { counts, pieces, shardSize } = await getRunPartition(shapes10, {
    ...choice,
    trainImages: 3_000,
    heldOutImages: 1_000,
  })
  const used = pieces
    .flat()
    .flatMap(({ class: label, start, count }) =>
      Array.from({ length: count }, (_, i) => 1_000 * label + start + i),
    )
  const isHeldOut = (position: number) => records[position] >= 2_000 && records[position] < 3_000
  const people = new Set(used.map((position) => owners[position]))
  expect(used.toSorted((a, b) => a - b)).toEqual(
    [...owners.keys()].filter((position) => people.has(owners[position]) && !isHeldOut(position)),
  )
  expect(used.length).toBeGreaterThanOrEqual(2_000)
  expect(used.length).toBeLessThan(2_300)
  expect(shardSize).toBe(Math.floor(counts.flat().reduce((a, b) => a + b) / 5))
})

it('reads each owner in one request from the file sorted by owner, and gets the same images', async () => {
  const deal = await getRunPartition(shapes10, choice)
  const places = computeOwnerSortPositions((await shapes10.trainOwners?.()) ?? new Uint32Array())
  const positionAt = new Uint32Array(places.length)
  for (const [position, place] of places.entries()) positionAt[place] = position
  let reads = 0
  const stored: Dataset = {
    ...shapes10,
    async trainImagesByOwner(start, count) {
      reads++
      const images = await Promise.all(
        Array.from(positionAt.subarray(start, start + count), (position) =>
          shapes10.trainImages(position, 1),
        ),
      )
      return new Uint8Array(await new Blob(images as Uint8Array<ArrayBuffer>[]).arrayBuffer())
    },
  }
  expect(await loadShard(stored, deal, 1)).toEqual(await loadShard(shapes10, deal, 1))
  expect(reads).toBeLessThanOrEqual(13)
  const samples = await loadShardSample(shapes10, deal, 1, () => 3)
  expect(samples.map(({ length }) => length)).toEqual(
    deal.counts[1].map((count) => Math.min(3, count)),
  )
})

it('is refused in the settings for a data set without owners', () => {
  expect(parseRunConfig({ partition: 'owners' }).partition).toBe('owners')
  expect(() => parseRunConfig({ partition: 'owners', dataset: 'cifar10' })).toThrow(
    'partition: got "owners"; allowed with cifar10: iid, dirichlet, dirichlet-uneven, classes, own-indices. Nothing says whose its images are',
  )
})
