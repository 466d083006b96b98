import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { computeMean } from '../base/sums.ts'
import { computeEffectiveClasses, drawPartition, hasUnequalGroups } from './partition.ts'
import { computePartitionsDigest, EXPECTED_DIGEST } from './partition-digest.fixture.ts'

const even = (classes: number, each: number) => new Array<number>(classes).fill(each)

describe('partition', () => {
  const total = (row: number[]) => row.reduce((a, b) => a + b, 0)

  it('gives each worker a fixed number of different classes, and uses all images if there are enough workers', async () => {
    await fc.assert(
      fc.property(
        fc.record({
          workers: fc.integer({ min: 1, max: 30 }),
          classesPerWorker: fc.integer({ min: 1, max: 12 }),
          seed: fc.nat(),
        }),
        ({ workers, classesPerWorker, seed }) => {
          const classCounts = even(10, 300)
          const { counts, shardSize } = drawPartition({
            classCounts,
            workers,
            classesPerWorker,
            seed,
            scheme: 'classes',
            alpha: 1,
          })
          for (const row of counts)
            expect(row.filter((count) => count > 0)).toHaveLength(Math.min(10, classesPerWorker))
          const dealt = total(counts.map(total))
          expect(dealt).toBe(300 * Math.min(10, workers * Math.min(10, classesPerWorker)))
          expect(shardSize).toBe(Math.floor(dealt / workers))
        },
      ),
      { numRuns: 60 },
    )
  })

  it('makes shards of uneven size when asked, with at least ten images, and takes each image once', () => {
    for (const options of [
      { scheme: 'iid' as const, sizeAlpha: 0.5 },
      { scheme: 'dirichlet' as const, sizeAlpha: 0.5 },
      { scheme: 'dirichlet-uneven' as const },
    ]) {
      const { counts, pieces } = drawPartition({
        classCounts: even(10, 500),
        workers: 8,
        alpha: 0.5,
        seed: 4,
        ...options,
      })
      const sizes = counts.map(total)
      expect(Math.min(...sizes)).toBeGreaterThanOrEqual(10)
      expect(Math.max(...sizes)).toBeGreaterThan(2 * Math.min(...sizes))
      expect(total(sizes)).toBe(5_000)
      const images = pieces
        .flat()
        .flatMap(({ class: label, start, count }) =>
          Array.from({ length: count }, (_, i) => `${label}/${start + i}`),
        )
      expect(new Set(images).size).toBe(5_000)
    }
  })

  it('makes shards of uneven size also where there are few images for each', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 2, max: 19 }),
        fc.constantFrom('iid' as const, 'dirichlet' as const),
        fc.nat(),
        (each, scheme, seed) => {
          const options = {
            classCounts: even(10, 10 * each),
            workers: 100,
            scheme,
            alpha: 1,
            seed,
            sizeAlpha: 0.5,
          }
          const sizes = drawPartition(options).counts.map(total)
          expect(total(sizes)).toBe(100 * each)
          expect(Math.min(...sizes)).toBeGreaterThanOrEqual(1)
          expect(Math.max(...sizes)).toBeGreaterThan(2 * Math.min(...sizes))
        },
      ),
      { numRuns: 30 },
    )
  })

  it('is disjoint, complete up to the remainder, and equal in size', { tags: 'long' }, async () => {
    await fc.assert(
      fc.property(
        fc.record({
          classCounts: fc
            .array(fc.integer({ min: 0, max: 300 }), { minLength: 2, maxLength: 12 })
            .filter((counts) => counts.reduce((a, b) => a + b) >= 400),
          workers: fc.integer({ min: 1, max: 25 }),
          scheme: fc.constantFrom('iid' as const, 'dirichlet' as const),
          alpha: fc.double({ min: 0.3, max: 100, noNaN: true }),
          seed: fc.nat(),
        }),
        (options) => {
          const { shardSize, counts, pieces } = drawPartition(options)
          const total = options.classCounts.reduce((a, b) => a + b)
          expect(shardSize).toBe(Math.floor(total / options.workers))
          const seen = new Set<string>()
          pieces.forEach((list, worker) => {
            let size = 0
            for (const { class: label, start, count } of list) {
              for (let i = start; i < start + count; i++) {
                expect(i).toBeLessThan(options.classCounts[label])
                seen.add(`${label}/${i}`)
              }
              size += count
            }
            expect(size).toBe(shardSize)
            expect(counts[worker].reduce((a, b) => a + b)).toBe(shardSize)
          })
          expect(seen.size).toBe(shardSize * options.workers)
        },
      ),
      { numRuns: 60 },
    )
  })

  it('ends when the classes that are left have no images', () => {
    const { counts } = drawPartition({
      classCounts: [400, 0],
      workers: 1,
      scheme: 'dirichlet',
      alpha: 1,
      seed: 1,
    })
    expect(counts).toEqual([[400, 0]])
  })

  it('is the same for the same seed, and differs for another seed', () => {
    const options = {
      classCounts: even(10, 1000),
      workers: 8,
      scheme: 'dirichlet' as const,
      alpha: 0.5,
    }
    expect(drawPartition({ ...options, seed: 1 })).toEqual(drawPartition({ ...options, seed: 1 }))
    expect(drawPartition({ ...options, seed: 1 }).counts).not.toEqual(
      drawPartition({ ...options, seed: 2 }).counts,
    )
  })

  it('skews more the smaller alpha is: 5.8 classes at 0.1 on 8 workers', () => {
    const present = (alpha: number) => {
      const seeds = Array.from({ length: 40 }, (_, seed) => seed)
      const means = seeds.map((seed) => {
        const { counts } = drawPartition({
          classCounts: even(10, 5000),
          workers: 8,
          scheme: 'dirichlet',
          alpha,
          seed,
        })
        return counts.flat().filter((count) => count > 0).length / 8
      })
      return means.reduce((a, b) => a + b) / means.length
    }
    expect(present(0.1)).toBeGreaterThan(5)
    expect(present(0.1)).toBeLessThan(6.6)
    expect(present(100)).toBeGreaterThan(9.9)
  })

  it('iid gives every worker nearly the same classes', () => {
    const { counts } = drawPartition({
      classCounts: even(10, 1000),
      workers: 4,
      scheme: 'iid',
      alpha: 1,
      seed: 3,
    })
    for (const count of counts.flat()) expect(Math.abs(count - 250)).toBeLessThan(60)
  })

  it('refuses impossible options, with advice', () => {
    const options = {
      classCounts: even(10, 1),
      workers: 4,
      scheme: 'dirichlet' as const,
      alpha: 1,
      seed: 0,
    }
    expect(() => drawPartition({ ...options, alpha: 0 })).toThrow(/alpha: got 0/)
    expect(() => drawPartition({ ...options, alpha: Number.NaN })).toThrow(/alpha: got NaN/)
    expect(() => drawPartition({ ...options, workers: 11 })).toThrow(
      /workers: got 11 for 10 images; take at most 10/,
    )
    expect(() => drawPartition({ ...options, workers: 11, exampleNoun: 'passages' })).toThrow(
      'for 10 passages; take at most 10 workers, or more passages',
    )
    expect(() => drawPartition({ ...options, workers: 0 })).toThrow(/workers: got 0/)
  })
})

it('draws the same shards in every JavaScript engine', () =>
  expect(computePartitionsDigest()).toBe(EXPECTED_DIGEST))

it.each([
  [[7, 0, 7, 7], 3],
  [[0, 9], 1],
  [[2, 1, 1], 2 * Math.SQRT2],
  [[0, 0], 0],
])('a shard with the counts %j has %d effective classes', (counts, classes) => {
  expect(computeEffectiveClasses(counts)).toBeCloseTo(classes, 12)
})

it('with balanced groups, gives each of 2 to 64 workers a skewed shard', () => {
  const deal = (workers: number, seed: number, balancesGroups: boolean) =>
    drawPartition({
      classCounts: new Array(10).fill(500),
      workers,
      scheme: 'dirichlet',
      alpha: 0.1,
      seed,
      dirichletGroups: balancesGroups ? 'balanced' : 'tens',
    }).counts
  const seeds = [1, 2, 3, 4, 5]
  const classesByWorker = (workers: number, balancesGroups: boolean) => {
    const deals = seeds.map((seed) => deal(workers, seed, balancesGroups))
    return deals[0].map((_, worker) =>
      computeMean(deals.map((counts) => computeEffectiveClasses(counts[worker]))),
    )
  }
  expect(classesByWorker(11, false).at(-1)).toBeCloseTo(10, 0)
  for (let workers = 2; workers <= 64; workers++) {
    const published = deal(workers, 1, false)
    const isChanged = JSON.stringify(deal(workers, 1, true)) !== JSON.stringify(published)
    expect(isChanged, `${workers} workers`).toBe(hasUnequalGroups('dirichlet', workers))
    if (workers <= 10) expect(isChanged).toBe(false)
    // Two workers have to share ten classes.
    const limit = workers === 2 ? 7 : 5.5
    const mostClasses = Math.max(...classesByWorker(workers, true))
    expect(mostClasses, `${workers} workers`).toBeLessThan(limit)
  }
})
