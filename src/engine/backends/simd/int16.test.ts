import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { randomStream } from '../../base/random.ts'
import { shapes10 } from '../../data/shapes10.ts'
import { buildModel } from '../../models/index.ts'
import { initialParameters } from '../../models/initialize.ts'
import { getTargetBackend } from '../contract/target.fixture.ts'
import { createTrialBatch } from '../trial-data.ts'
import { type Heap, type Kernels, openHeap } from './heap.ts'

const heap = await openHeap('int16')
type Matrix = (row: number, column: number) => number
const layouts = ['forward', 'input gradient', 'weight gradient'] as const
const GUARD = 16

/**
 * Returns a [m, k] b [k, n] + 1, and checks that nothing is written behind any matrix or the
 * scratch.
 */
function product(
  layout: (typeof layouts)[number],
  [m, k, n]: number[],
  a: Matrix,
  b: Matrix,
): Float32Array {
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
    dirty(heap.kernels.int16Scratch(n, k)),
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
  heap.kernels.int16Multiply(atA, turnsA, atB, turnsB, atC, m, k, n, added, 0, scratch)
  const c = heap.floats(atC, m * n).slice()
  for (const [i, address] of places.entries()) {
    expect(heap.floats(address + 4 * arrays[i].length, GUARD)).toEqual(
      new Float32Array(GUARD).fill(1e30),
    )
    heap.release(address)
  }
  return c
}

it.each(layouts)(
  '%s: is exact for any shape, if the values are whole multiples of their scale',
  { tags: 'long' },
  async (layout) => {
    const sixteens = fc.integer({ min: 1, max: 10 }).map((count) => 16 * count)
    const shapes = fc.tuple(fc.integer({ min: 1, max: 140 }), sixteens, sixteens)
    await fc.assert(
      fc.property(shapes, ([rows, inputs, n]) => {
        const [m, k] = layout === 'weight gradient' ? [inputs, rows] : [rows, inputs]
        const most = k <= 32 ? 8191 : k <= 128 ? 4095 : 2047
        // Rows and columns have scales of their own, which are powers of two.
        const a: Matrix = (i, p) =>
          (p === i % k ? most : ((i * 733 + p * 389) % 4095) - 2047) * (1 << (i % 5))
        const b: Matrix = (p, j) =>
          (p === j % k ? -most : ((j * 577 + p * 911) % 4095) - 2047) / (1 << (j % 7))
        const isWrong = (found: number, at: number) => {
          let sum = 0
          for (let p = 0; p < k; p++) sum += a(Math.floor(at / n), p) * b(p, at % n)
          return found !== Math.fround(Math.fround(sum) + 1)
        }
        expect(product(layout, [m, k, n], a, b).findIndex(isWrong)).toBe(-1)
      }),
      { seed: 1, numRuns: 20 },
    )
  },
)

it.each(layouts)('%s: does not overflow if every product is the largest', (layout) => {
  const random = randomStream(1, 'rehearsal')
  for (const k of [32, 36, 128, 132, 504, 512, 520, 1_024, 1_032, 4_096]) {
    const rows = [1e-20, -1e-20, 1e20, -1e20, 1, -1, 3, 0].map((size) =>
      Math.fround(size * (1 + random.uniform())),
    )
    const found = product(
      layout,
      [8, k, 16],
      (i) => rows[i],
      (_, j) => (j - 3.5) * 1e10,
    )
    for (const [at, value] of found.entries())
      expect(value / (k * rows[at >> 4] * ((at % 16) - 3.5) * 1e10 + 1)).toBeCloseTo(1, 5)
  }
})

it.each(layouts)(
  '%s: passes NaN and infinity on to their row and column, and to no other',
  (layout) => {
    for (const wrong of [Number.NaN, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY]) {
      const found = product(
        layout,
        [8, 600, 16],
        (i, p) => (i === 2 && p === 5 ? wrong : 1),
        (p, j) => (j === 7 && p === 599 ? wrong : j),
      )
      expect(Array.from(found, Number.isFinite)).toEqual(
        Array.from(found, (_, at) => at >> 4 !== 2 && at % 16 !== 7),
      )
    }
  },
)

it.each(['vit', 'vit-sl'] as const)(
  'gives the gradient of %s within half a percent of simd’s, in every tensor',
  { tags: 'long' },
  async (network) => {
    const model = buildModel(network, shapes10.manifest)
    const gradientOn = async (name: 'simd' | 'int16') => {
      const runner = (await getTargetBackend(name)).runner(model)
      const [x, g] = [runner.space.zeros(), runner.space.zeros()]
      x.write(initialParameters(model, 1))
      await runner.gradient(x, createTrialBatch(model, 3), g)
      return g.read()
    }
    const [exact, rounded] = [await gradientOn('simd'), await gradientOn('int16')]
    const errors = rounded.map((value, i) => value - exact[i])
    for (const { name, offset, size } of model.parameters) {
      const lengthOf = (all: Float32Array) =>
        Math.sqrt(
          all.subarray(offset, offset + size).reduce((sum, value) => sum + value * value, 0),
        )
      expect(lengthOf(errors) / lengthOf(exact), name).toBeLessThan(0.005)
      expect(lengthOf(errors), name).toBeGreaterThan(0)
    }
  },
)

const floats = await openHeap('simd')

function noise(length: number, seed: number): Float32Array {
  const random = randomStream(seed, 'test')
  return Float32Array.from({ length }, () => random.uniform() - 0.5)
}

/** An error of 0 would mean that no integers were used. */
function expectRounded(found: Float32Array, exact: Float32Array, most: number): void {
  const squares = (values: Float32Array) => values.reduce((sum, value) => sum + value * value, 0)
  const error = Math.sqrt(squares(found.map((value, i) => value - exact[i])) / squares(exact))
  expect(error).toBeLessThan(most)
  expect(error).toBeGreaterThan(0)
}

/**
 * Runs a kernel on both backends, with random inputs of these sizes, and NaN in the result, in the
 * scratch and behind everything.
 */
function expectAsFloats(
  inputs: number[],
  size: number,
  scratchOf: (k: Kernels) => number,
  run: (k: Kernels, at: number[]) => void,
): void {
  const resultIn = (heap: Heap) => {
    const sizes = [...inputs, size, scratchOf(heap.kernels)]
    const places = sizes.map((count) => heap.allocate(count + GUARD))
    for (const [i, at] of places.entries())
      heap
        .floats(at, sizes[i] + GUARD)
        .fill(Number.NaN)
        .set(noise(inputs[i] ?? 0, i))
    run(heap.kernels, places)
    const result = heap.floats(places[inputs.length], size).slice()
    for (const [i, at] of places.entries()) {
      expect(heap.floats(at + 4 * sizes[i], GUARD).every(Number.isNaN)).toBe(true)
      heap.release(at)
    }
    return result
  }
  expectRounded(resultIn(heap), resultIn(floats), 0.01)
}

const between = (min: number, max: number, times = 1) =>
  fc.integer({ min, max }).map((count) => times * count)
const few = { seed: 1, numRuns: 12 }

it('convolves by Winograd’s method within a percent, forward and in both gradients', {
  tags: 'long',
}, async () => {
  const shapes = fc.tuple(
    between(1, 5),
    between(1, 3, 4),
    between(6, 36, 4),
    between(2, 5, 16),
    between(0, 1),
  )
  await fc.assert(
    fc.property(shapes, ([batch, side, from, to, border]) => {
      const [x, w, y] = [
        batch * (side + 2 - 2 * border) ** 2 * from,
        9 * from * to,
        batch * side * side * to,
      ]
      const shape = [batch, side, side, from, to, border] as const
      const scratch = (k: Kernels) => k.winogradConvScratch(side, from, to)
      for (const turned of [false, true])
        expectAsFloats([x, w], y, scratch, (k, [a, b, c, s]) =>
          k.winogradConv(a, b, turned, 0, 0, false, 0, c, ...shape, s),
        )
      expectAsFloats(
        [x, y],
        w,
        (k) => k.winogradFilterScratch(side, from, to),
        (k, [a, b, c, s]) => k.winogradFilterGradient(a, b, c, 0, ...shape, s),
      )
      expectAsFloats([x, w], batch * (side + 2) ** 2 * to, scratch, (k, [a, b, c, s]) =>
        k.winogradInputGradient(a, b, 0, c, batch, side, side, to, from, s),
      )
    }),
    few,
  )
})

it('convolves with any kernel, stride and border within a percent, forward and in both gradients', async () => {
  const shapes = fc.tuple(
    between(1, 5),
    between(5, 13),
    between(1, 3, 16),
    between(4, 6, 16),
    between(2, 5),
    between(1, 2),
    between(0, 2),
  )
  await fc.assert(
    fc.property(shapes, ([batch, side, from, to, kernel, stride, border]) => {
      const out = Math.floor((side + 2 * border - kernel) / stride) + 1
      const [x, w, y] = [
        batch * side * side * from,
        kernel * kernel * from * to,
        batch * out * out * to,
      ]
      const shape = [batch, side, side, from, out, out, to, kernel, stride, border] as const
      const scratch = (k: Kernels) => k.convScratch(side, side, from, to, kernel, border)
      expectAsFloats([x, w, to], y, scratch, (k, at) =>
        k.conv(at[0], at[1], at[2], at[3], ...shape, at[4]),
      )
      expectAsFloats([y, w, x], x, scratch, (k, at) =>
        k.convInputGradient(at[0], at[1], at[2], at[3], ...shape, at[4]),
      )
      expectAsFloats([x, y], w, scratch, (k, at) =>
        k.convFilterGradient(at[0], at[1], at[2], ...shape, at[3]),
      )
    }),
    few,
  )
})

it('attends within a percent, with any number of tokens', async () => {
  await fc.assert(
    fc.property(between(32, 140), between(1, 4, 16), between(0, 1), (tokens, size, mask) => {
      const y = tokens * 2 * size
      const shape = [1, tokens, 2 * size, 2] as const
      const scratch = (k: Kernels) => k.attentionScratch(tokens, size)
      expectAsFloats([3 * y, 2 * tokens], y, scratch, (k, [x, sums, to, s]) =>
        k.attention(x, 0, mask, to, sums, ...shape, s),
      )
      expectAsFloats([3 * y, 2 * tokens, y], 3 * y, scratch, (k, [x, sums, dy, dx, s]) =>
        k.attentionGradient(x, 0, mask, sums, dy, dx, 0, ...shape, s),
      )
    }),
    few,
  )
})
