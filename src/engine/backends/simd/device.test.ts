import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { type CodedMessage, computeSquaredNormOfCodes } from '../../base/codes.ts'
import { decodeMessage, readMessage } from '../../base/message.ts'
import { randomStream } from '../../base/random.ts'
import { euclideanNorm, relativeError } from '../../base/sums.ts'
import type { VectorSpace } from '../../base/vector.ts'
import { createQuantizer } from '../../compression/identity.ts'
import { orthogonalize } from '../../optimizers/orthogonal.fixture.ts'
import { createOrthogonalStep } from '../../optimizers/orthogonal.ts'
import { createPlainVectorSpace } from '../plain/device.ts'
import { createSimdVectorSpace } from './device.ts'
import { openHeap } from './heap.ts'

const heap = await openHeap('simd')
const random = randomStream(0, 'self-test')
const noise = (length: number, stream = random) =>
  Float32Array.from({ length }, () => stream.uniform() - 0.5)

function vectorOf(
  values: ArrayLike<number>,
  space: VectorSpace = createSimdVectorSpace(values.length, heap),
) {
  const vector = space.zeros()
  vector.write(Float32Array.from(values))
  return vector
}

it.each([16, 8, 4, 2, 1] as const)(
  'the kernels for %i bits write, read and mix bitwise as plain code does',
  async (bits) => {
    const expectSame = async (values: ArrayLike<number>) => {
      const size = values.length
      const [fast, plain] = [vectorOf(values), vectorOf(values, createPlainVectorSpace(size))]
      const [found, expected] = (await Promise.all(
        [fast, plain].map((v) => createQuantizer(bits).compress(v, 0).then(readMessage)),
      )) as CodedMessage[]
      expect(found.codes).toEqual(expected.codes)
      const other = await createQuantizer(bits)
        .compress(vectorOf(noise(size)), 0)
        .then(readMessage)
      const terms = [
        { weight: 1 / 3, message: found },
        { weight: 2 / 3, message: other },
      ]
      const sum = { kind: 'sum', size, terms, divisor: 1 } as const
      fast.addMessage(-0.7, found).addMessage(0.3, sum)
      plain
        .addMessage(-0.7, found)
        .addMessage(0.3, { kind: 'dense', size, values: decodeMessage(sum) })
      expect(await fast.read()).toEqual(await plain.read())
      if (bits <= 4)
        expect(
          Math.abs(Math.sqrt(computeSquaredNormOfCodes(found)) - euclideanNorm(expected.values)),
        ).toBeLessThan(1e-6 * euclideanNorm(expected.values) + 1e-40)
    }
    for (const value of [
      fc.integer({ min: -254, max: 254 }),
      fc.constantFrom(0, 1, -14),
      fc.float({ noNaN: true, noDefaultInfinity: true }),
    ])
      await fc.assert(
        fc.property(fc.array(value, { minLength: 1, maxLength: 300, size: 'max' }), expectSame),
        { numRuns: 60 },
      )
    for (const values of [noise(20_001), [0, 0, 0]]) await expectSame(values)
    for (const bad of [Number.NaN, Number.POSITIVE_INFINITY]) {
      const message = (await createQuantizer(bits)
        .compress(vectorOf([1, bad]), 0)
        .then(readMessage)) as CodedMessage
      expect(
        Number.isFinite(
          bits <= 4 ? computeSquaredNormOfCodes(message) : euclideanNorm(message.values),
        ),
      ).toBe(false)
    }
  },
)

it.each([
  [576, 64],
  [128, 384],
  [128, 128],
  [27, 16],
  [4, 384],
  [37, 21],
  [1, 5],
])(
  'orthogonalizes %i x %i as float64 does, whatever its rank and scale',
  { tags: 'long' },
  async (rows, columns) => {
    // Its own stream gives it the same matrices, whichever tests have run before.
    const stream = randomStream(0, 'self-test')
    const [left, right, full] = [rows, columns, rows * columns].map((size) => noise(size, stream))
    const nearRankOne = (share: number) =>
      full.map((value, k) => left[Math.floor(k / columns)] * right[k % columns] + share * value)
    // as the gradient of a convolution whose outer taps see only padding
    const middleRows = full.map((value, k) => (Math.abs(k / full.length - 0.5) < 0.15 ? value : 0))
    for (const values of [
      full,
      middleRows,
      full.map((value) => 1e-30 * value),
      full.map(() => 0),
      ...[0.1, 0.01, 0.001, 0].map(nearRankOne),
    ]) {
      const [v, matrix] = [vectorOf([7, ...values, 7]), { offset: 1, rows, columns }]
      const steps = v.space.zeros()
      createOrthogonalStep(v.space, [matrix], 5, () => 2)(steps, 1, v)
      const expected = Float32Array.from([0, ...values, 0])
      orthogonalize(expected, matrix, 2)
      expect(relativeError(await steps.read(), expected)).toBeLessThan(0.005)
    }
  },
)
