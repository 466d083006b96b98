import { expect, it } from 'vitest'
import { randomStream } from '../base/random.ts'
import { buildNormalizationTable } from '../data/stored-images.ts'
import { computePatchMoments, computeWhiteningFilters } from './whitening.ts'

it('finds filters that decorrelate neighboring pixels with equal variance, and their negatives', async () => {
  const random = randomStream(1, 'whitening')
  // Smooth pictures: each pixel is nearly the one on its left, in all channels.
  const [count, side] = [40, 16]
  const bytes = new Uint8Array(count * side * side * 3)
  for (let i = 0; i < bytes.length; i += 3) {
    const before = i % (side * 3) === 0 ? random.integer(256) : bytes[i - 3]
    const value = Math.min(255, Math.max(0, before + random.integer(21) - 10))
    for (let c = 0; c < 3; c++) bytes[i + c] = Math.min(255, value + random.integer(4))
  }
  const table = buildNormalizationTable({ mean: [0.5, 0.5, 0.5], std: [0.25, 0.25, 0.25] })
  const products = computePatchMoments({ bytes, crops: new Int8Array(count * 3), table }, [
    side,
    side,
    3,
  ])
  const filters = await computeWhiteningFilters(products)
  const filter = (at: number) => Array.from({ length: 12 }, (_, i) => filters[i * 24 + at])
  /** the mean product of what two filters make of a square */
  const together = (a: number[], b: number[]) =>
    a.reduce(
      (sum, x, i) => sum + x * b.reduce((inner, y, j) => inner + y * products[i * 12 + j], 0),
      0,
    )
  for (let i = 0; i < 12; i++) {
    expect(filter(i + 12)).toEqual(filter(i).map((value) => -value))
    const size = together(filter(i), filter(i))
    // Components that hardly vary stay small.
    expect(size).toBeGreaterThan(0.2)
    expect(size).toBeLessThan(1.001)
    for (let j = 0; j < i; j++) expect(Math.abs(together(filter(i), filter(j)))).toBeLessThan(1e-3)
  }
})
