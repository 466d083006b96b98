/* Every engine's vectors must compute like plain arrays. */

import * as fc from 'fast-check'
import { beforeAll, describe, expect, it } from 'vitest'
import type { Message } from '../../base/message.ts'
import { randomStream } from '../../base/random.ts'
import type { Vector, VectorSpace } from '../../base/vector.ts'
import { viewAsMessage } from '../../compression/device-message.ts'
import { addRatio, addSquare } from '../../optimizers/adam.ts'
import { createPlainVectorSpace } from '../plain/device.ts'
import type { Backend } from '../types.ts'
import { expectClose } from './float64.fixture.ts'
import { getTargetBackend, type Target } from './target.fixture.ts'
import { noise } from './trial.fixture.ts'

/** An operation on v that can use another vector w. */
type VectorOperation = (v: Vector, w: Vector) => void

const number = fc.float({ noNaN: true, min: -1, max: 1 })
const floats = (size: number) =>
  fc.array(number, { minLength: size, maxLength: size }).map((list) => Float32Array.from(list))

function messageOf(size: number): fc.Arbitrary<Message> {
  return fc.oneof(
    floats(size).map((values) => ({ kind: 'dense' as const, size, values })),
    fc
      .uniqueArray(fc.nat(size - 1))
      .chain((places) =>
        floats(places.length).map((values) => ({
          indices: Uint32Array.from(places).sort(),
          values,
        })),
      )
      .map((rest) => ({ kind: 'sparse' as const, size, ...rest })),
    fc
      .tuple(fc.nat(size - 1), fc.nat(size))
      .map(([first, second]) => (first < second ? [first, second] : []))
      .chain((edges) =>
        floats(edges.length && edges[1] - edges[0]).map((values) => ({
          kind: 'blocks' as const,
          size,
          edges: Uint32Array.from(edges),
          values,
        })),
      ),
    fc
      .tuple(
        number,
        fc.array(fc.integer({ min: -127, max: 127 }), { minLength: size, maxLength: size }),
      )
      .map(([scale, codes]) => ({
        kind: 'byte' as const,
        size,
        scale,
        codes: Int8Array.from(codes),
      })),
    fc
      .tuple(
        number,
        fc.uint8Array({ minLength: Math.ceil(size / 8), maxLength: Math.ceil(size / 8) }),
      )
      .map(([scale, bits]) => ({ kind: 'sign' as const, size, scale, bits })),
  )
}

function operationOf(size: number): fc.Arbitrary<VectorOperation> {
  const on = <T>(arbitrary: fc.Arbitrary<T>, operation: (given: T, v: Vector, w: Vector) => void) =>
    arbitrary.map(
      (given): VectorOperation =>
        (v, w) =>
          operation(given, v, w),
    )
  const operation = fc.oneof(
    on(number, (a, v) => v.scale(a)),
    on(fc.tuple(number, fc.nat(size - 1)), ([a, start], v) =>
      v.part(start, Math.ceil((size - start) / 2)).scale(a),
    ),
    on(number, (a, v, w) => v.add(a, w)),
    on(number, (a, v) => v.add(a, v).scale(0.5)),
    {
      weight: 4,
      arbitrary: on(fc.tuple(number, messageOf(size)), ([a, m], v) => v.addMessage(a, m)),
    },
    { weight: 2, arbitrary: on(messageOf(size), (m, v) => v.zeroAt(m)) },
    on(fc.constant(null), (_, v, w) => v.set(w)),
    on(fc.constant(null), (_, v) => v.set(v)),
    on(fc.constant(null), (_, v) => v.zero()),
    on(fc.tuple(number, fc.array(messageOf(size), { maxLength: 3 })), ([weight, messages], v) => {
      const terms = [viewAsMessage(v), ...messages].map((message) => ({ weight, message }))
      v.setMessage({ kind: 'sum', size, terms, divisor: terms.length })
    }),
    on(fc.constantFrom('norm', 'sum of magnitudes', 'largest magnitude'), (reduction, v, w) =>
      w.reduce(reduction, v.part(size - 1, 1)).scale(1 / size),
    ),
    on(floats(size), (values, v) => v.write(values)),
  )
  return on(fc.tuple(operation, fc.boolean()), ([apply, swapped], v, w) =>
    swapped ? apply(w, v) : apply(v, w),
  )
}

/** Returns both vectors after the operations, without reading them in between. */
async function apply(space: VectorSpace, operations: VectorOperation[]): Promise<Float32Array[]> {
  const [v, w] = [space.zeros(), space.zeros()]
  for (const operation of operations) operation(v, w)
  const values = await Promise.all([v.read(), w.read()])
  v.dispose()
  w.dispose()
  return values
}

/**
 * What is divided and its square's mean, as in Adam: values of very different sizes, some of them
 * zero.
 */
const adaptiveSteps = fc.constantFrom(1, 3, 4, 7, 130).chain((size) => {
  const value = fc.tuple(number, fc.constantFrom(0, 1e-6, 1, 1e3)).map(([a, scale]) => a * scale)
  return fc.record({
    size: fc.constant(size),
    gradients: fc.array(
      fc.array(value, { minLength: size, maxLength: size }).map((list) => Float32Array.from(list)),
      { minLength: 1, maxLength: 8, size: 'max' },
    ),
    epsilon: fc.constantFrom(1e-8, 1e-3, 1),
  })
})

/** Returns a vector after steps along the mean gradient, each divided by the root mean square. */
async function adapt(
  space: VectorSpace,
  gradients: Float32Array[],
  epsilon: number,
): Promise<Float32Array> {
  const [v, g, mean, squares] = [space.zeros(), space.zeros(), space.zeros(), space.zeros()]
  for (const gradient of gradients) {
    g.write(gradient)
    mean.scale(0.9).add(0.1, g)
    squares.assign(addSquare, squares, g, 0.99, 0.01)
    v.assign(addRatio, v, -0.3, mean, squares, epsilon)
  }
  const values = await v.read()
  for (const vector of [v, g, mean, squares]) vector.dispose()
  return values
}

/** Compares vectors with plain ones. */
export function describeVectorContract({ name: target }: Target): void {
  let backend: Backend
  beforeAll(async () => {
    backend = await getTargetBackend(target)
  })

  async function expectAsPlain(size: number, operations: VectorOperation[]): Promise<void> {
    const expected = await apply(createPlainVectorSpace(size), operations)
    const found = await apply(backend.vectors(size), operations)
    // A device may multiply and add with a single rounding.
    for (const [i, values] of found.entries())
      expectClose(values, expected[i], 'vw'[i], { terms: 1 })
  }

  describe('vectors', () => {
    it('match plain vectors, whether or not their size is a multiple of 4', () => {
      const cases = fc
        .constantFrom(1, 2, 3, 4, 7, 64, 65, 130)
        .chain((size) =>
          fc.tuple(fc.constant(size), fc.array(operationOf(size), { maxLength: 40, size: 'max' })),
        )
      return fc.assert(
        fc.property(cases, ([size, operations]) => expectAsPlain(size, operations)),
        { seed: 1, numRuns: 60, endOnFailure: true },
      )
    })

    it('divide by root mean squares as plain vectors do, and on the CPU to the bit', () =>
      fc.assert(
        fc.property(adaptiveSteps, async ({ size, gradients, epsilon }) => {
          const expected = await adapt(createPlainVectorSpace(size), gradients, epsilon)
          const found = await adapt(backend.vectors(size), gradients, epsilon)
          if (target === 'wgsl') expectClose(found, expected, 'v', { terms: 1 })
          else expect(found).toEqual(expected)
        }),
        { seed: 1, numRuns: 60, endOnFailure: true },
      ))

    it.for([1, 127, 130, 70_001])('sketch %i values as plain vectors do', async (size) => {
      const random = randomStream(size)
      const values = Float32Array.from({ length: size }, () => random.integer(19) - 9)
      const [found, expected] = await Promise.all(
        [backend, { vectors: createPlainVectorSpace }].map(async (of) => {
          const [v, out] = [of.vectors(size).zeros(), of.vectors(300).zeros()]
          v.write(values)
          for (const seed of [5, -2_000_000_001]) v.sketch(seed, out.part(128, 128))
          return out.read().finally(() => [v, out].map((one) => one.dispose()))
        }),
      )
      expect(found).toEqual(expected)
    })

    it('find the same largest entries as plain vectors', () => {
      const cases = fc.record({
        // There are only a few different values, so that some are equal and some are zero.
        values: fc.array(fc.constantFrom(0, -0, 1, -1, 0.5, -2, 3), {
          minLength: 1,
          maxLength: 300,
          size: 'max',
        }),
        share: fc.constantFrom(0, 0.1, 0.5, 1),
        most: fc.constantFrom(0, 1, 30, 300),
        start: fc.nat(299),
        stride: fc.integer({ min: 1, max: 7 }),
      })
      return fc.assert(
        fc.property(cases, async ({ values, share, most, start, stride }) => {
          const [found, expected] = await Promise.all(
            [backend.vectors(values.length), createPlainVectorSpace(values.length)].map(
              async (space) => {
                const v = space.zeros()
                v.write(Float32Array.from(values))
                const count = Math.ceil(values.length / stride)
                const results = await v.findLargest({
                  ...{ start: start % values.length, stride, count },
                  ...{ rank: Math.max(1, Math.round(share * count)), maxCount: most },
                })
                v.dispose()
                return results
              },
            ),
          )
          expect(found).toEqual(expected)
        }),
        { seed: 1, numRuns: 60, endOnFailure: true },
      )
    })

    it('multiply matrices of any size and layout as plain vectors do', () => {
      const side = fc.constantFrom(1, 3, 16, 21, 130)
      const layout = fc.record({ offset: fc.nat(5), isTransposed: fc.boolean() })
      const products = fc.record({
        rows: side,
        columns: side,
        depth: side,
        out: layout,
        a: layout,
        b: layout,
      })
      return fc.assert(
        fc.property(products, fc.constantFrom(0, 0.5), async (product, addendFactor) => {
          const size = 130 * 130 + 5
          const [found, expected] = await Promise.all(
            [backend.vectors(size), createPlainVectorSpace(size)].map((space) => {
              const random = randomStream(1, 'products')
              const [out, a, b] = [0, 1, 2].map(() =>
                space.keep(space.allocate().write(noise(random, size))),
              )
              out.multiply(a, b, [{ ...product, factor: 2 }], { scale: -0.3, addendFactor })
              return out.read().finally(() => space.dispose())
            }),
          )
          expectClose(found, expected, 'out', { terms: product.depth })
        }),
        { seed: 1, numRuns: 30, endOnFailure: true },
      )
    })

    it('accept more uploads before a read than fit into one submission', async () => {
      const size = 700_001
      const random = randomStream(1, 'uploads')
      const values = noise(random, size)
      const indices = Uint32Array.from({ length: size / 2 }, (_, i) => 2 * i + 1)
      const dense: Message = { kind: 'dense', size, values }
      const sparse: Message = {
        kind: 'sparse',
        size,
        indices,
        values: values.subarray(0, indices.length),
      }
      const edges = Uint32Array.of(0, 300_000, size - 300_000, size)
      const blocks: Message = { kind: 'blocks', size, edges, values: values.subarray(0, 600_000) }
      await expectAsPlain(size, [
        (v, w) => v.addMessage(1, dense).addMessage(-0.5, blocks) && w.addMessage(1, sparse),
        (v, w) => v.add(0.5, w) && w.write(values),
        (v, w) => v.addMessage(0.25, sparse) && w.zeroAt(blocks).add(2, v),
        (v, w) => w.zeroAt(sparse).addMessage(1, dense) && v.add(-1, w),
      ])
    })

    it('accept tens of thousands of operations before a read', async () => {
      const space = backend.vectors(3)
      const [v, w] = [space.zeros(), space.zeros()]
      w.write(Float32Array.of(1, 2, 3))
      for (let i = 0; i < 40_000; i++) v.add(1, w)
      expect([...(await v.read())]).toEqual([40_000, 80_000, 120_000])
    })

    it('can be longer than a row of workgroups', async () => {
      const size = 65_535 * 64 * 4 + 6
      const v = backend.vectors(size).zeros()
      v.addMessage(1, {
        kind: 'sparse',
        size,
        indices: Uint32Array.of(0, size - 1),
        values: Float32Array.of(1, 2),
      }).scale(3)
      const values = await v.read()
      v.dispose()
      expect([values[0], values[1], values[size - 2], values[size - 1]]).toEqual([3, 0, 0, 6])
    })

    it('return their value at the time of the read, whatever operations follow', async () => {
      const space = backend.vectors(2)
      const [v, w] = [space.zeros(), space.zeros()]
      v.write(Float32Array.of(1, 2))
      const first = v.read()
      const second = v.scale(10).read()
      w.add(1, v)
      v.dispose()
      expect([await first, await second, await w.read()].map((values) => [...values])).toEqual([
        [1, 2],
        [10, 20],
        [10, 20],
      ])
    })

    it('copy the arrays that they are given and that they return, and refuse other sizes', async () => {
      const v = backend.vectors(2).zeros()
      const given = Float32Array.of(1, 2)
      v.write(given)
      given[0] = 9
      const read = await v.read()
      read[1] = 9
      expect([...(await v.read())]).toEqual([1, 2])
      expect(() => v.add(1, backend.vectors(3).zeros())).toThrow('2 and 3')
      expect(() => v.assign(addSquare, v, backend.vectors(3).zeros(), 1, 1)).toThrow('2 and 3')
      expect(() => v.set(backend.vectors(3).zeros())).toThrow('2 and 3')
      expect(() => v.write(new Float32Array(3))).toThrow('2')
      expect(() =>
        v.addMessage(1, { kind: 'dense', size: 3, values: new Float32Array(3) }),
      ).toThrow(RangeError)
    })
  })
}
