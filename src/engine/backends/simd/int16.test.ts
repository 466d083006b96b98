import fc from 'fast-check'
import { expect, it } from 'vitest'
import { shapes10 } from '../../data/shapes10.ts'
import { buildModel, initialParameters } from '../../models/index.ts'
import { randomStream } from '../../random.ts'
import { backendOf } from '../contract/target.fixture.ts'
import { trialBatch } from '../trial-data.ts'
import { openHeap } from './heap.ts'

const heap = await openHeap('int16')
type Matrix = (row: number, column: number) => number
const layouts = ['forward', 'input gradient', 'weight gradient'] as const
const GUARD = 16

/** Returns a [m, k] b [k, n] + 1, and checks that nothing is written behind any matrix or the scratch. */
function product(layout: (typeof layouts)[number], [m, k, n]: number[], a: Matrix, b: Matrix): Float32Array {
  const stored = (rows: number, columns: number, at: Matrix, isTransposed: boolean) =>
    Float32Array.from({ length: rows * columns }, (_, i) =>
      isTransposed ? at(i % rows, Math.floor(i / rows)) : at(Math.floor(i / columns), i % columns),
    )
  const [turnsA, turnsB] = [layout === 'weight gradient', layout === 'input gradient']
  const dirty = (size: number) => new Float32Array(size).fill(Number.NaN)
  const arrays = [
    stored(m, k, a, turnsA),
    stored(k, n, b, turnsB),
    new Float32Array(n).fill(1),
    dirty(m * n),
    dirty(heap.kernels.int16Scratch(n)),
  ]
  const places = arrays.map((values) => {
    const address = heap.allocate(values.length + GUARD)
    heap
      .floats(address, values.length + GUARD)
      .fill(1e30)
      .set(values)
    return address
  })
  const [atA, atB, added, atC, scratch] = places
  heap.kernels.int16Multiply(atA, Number(turnsA), atB, Number(turnsB), atC, m, k, n, added, 0, scratch)
  const c = heap.floats(atC, m * n).slice()
  for (const [i, address] of places.entries()) {
    expect(heap.floats(address + 4 * arrays[i].length, GUARD)).toEqual(new Float32Array(GUARD).fill(1e30))
    heap.release(address)
  }
  return c
}

it.each(layouts)('%s: is exact for any shape, if the values have 12 bits', (layout) => {
  const eights = fc.integer({ min: 1, max: 18 }).map((count) => 8 * count)
  const shapes = fc.tuple(fc.integer({ min: 1, max: 140 }), eights, eights)
  fc.assert(
    fc.property(shapes, ([rows, inputs, n]) => {
      const [m, k] = layout === 'weight gradient' ? [inputs, rows] : [rows, inputs]
      // Rows and columns have scales of their own, which are powers of two.
      const a: Matrix = (i, p) => (p === i % k ? 2047 : ((i * 733 + p * 389) % 4095) - 2047) * (1 << (i % 5))
      const b: Matrix = (p, j) => (p === j % k ? -2047 : ((j * 577 + p * 911) % 4095) - 2047) / (1 << (j % 7))
      const isWrong = (found: number, at: number) => {
        let sum = 0
        for (let p = 0; p < k; p++) sum += a(Math.floor(at / n), p) * b(p, at % n)
        return found !== Math.fround(Math.fround(sum) + 1)
      }
      expect(product(layout, [m, k, n], a, b).findIndex(isWrong)).toBe(-1)
    }),
    { seed: 1, numRuns: 20 },
  )
})

it.each(layouts)('%s: does not overflow if every product is the largest', (layout) => {
  const random = randomStream(1, 'rehearsal')
  for (const k of [504, 512, 520, 1_024, 1_032, 4_096]) {
    const rows = [1e-20, -1e-20, 1e20, -1e20, 1, -1, 3, 0].map((size) => Math.fround(size * (1 + random.uniform())))
    const found = product(
      layout,
      [8, k, 8],
      (i) => rows[i],
      (_, j) => (j - 3.5) * 1e10,
    )
    for (const [at, value] of found.entries()) expect(value / (k * rows[at >> 3] * ((at % 8) - 3.5) * 1e10 + 1)).toBeCloseTo(1, 5)
  }
})

it.each(layouts)('%s: passes NaN and infinity on to their row and column, and to no other', (layout) => {
  for (const wrong of [Number.NaN, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY]) {
    const found = product(
      layout,
      [8, 600, 8],
      (i, p) => (i === 2 && p === 5 ? wrong : 1),
      (p, j) => (j === 7 && p === 599 ? wrong : j),
    )
    expect(Array.from(found, Number.isFinite)).toEqual(Array.from(found, (_, at) => at >> 3 !== 2 && at % 8 !== 7))
  }
})

it('gives the ViT’s gradient within half a percent of simd’s, in every tensor', async () => {
  const model = buildModel('vit', shapes10.manifest)
  const gradientOn = async (name: 'simd' | 'int16') => {
    const runner = (await backendOf(name)).runner(model)
    const [x, g] = [runner.space.zeros(), runner.space.zeros()]
    x.write(initialParameters(model, 1))
    await runner.gradient(x, trialBatch(model, 3), g)
    return g.read()
  }
  const [exact, rounded] = [await gradientOn('simd'), await gradientOn('int16')]
  const errors = rounded.map((value, i) => value - exact[i])
  for (const { name, offset, size } of model.parameters) {
    const lengthOf = (all: Float32Array) => Math.sqrt(all.subarray(offset, offset + size).reduce((sum, value) => sum + value * value, 0))
    expect(lengthOf(errors) / lengthOf(exact), name).toBeLessThan(0.005)
    expect(lengthOf(errors), name).toBeGreaterThan(0)
  }
})
