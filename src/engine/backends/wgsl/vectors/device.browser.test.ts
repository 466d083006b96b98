import * as fc from 'fast-check'
import { beforeAll, expect, it } from 'vitest'
import { decodeMessage, readMessage } from '../../../base/message.ts'
import { relativeError } from '../../../base/sums.ts'
import type { Vector, VectorSpace } from '../../../base/vector.ts'
import { createQuantizer } from '../../../compression/identity.ts'
import { compressorSchema, createCompressor } from '../../../compression/index.ts'
import { getVectorShape } from '../../../compression/types.ts'
import { shapes10 } from '../../../data/shapes10.ts'
import { buildModel, listInnerMatrices } from '../../../models/index.ts'
import { initialParameters } from '../../../models/initialize.ts'
import { orthogonalize } from '../../../optimizers/orthogonal.fixture.ts'
import { createOrthogonalStep } from '../../../optimizers/orthogonal.ts'
import { addClipped } from '../../../trainer/dp-sgd.ts'
import { clipped } from '../../../trainer/gradient.ts'
import { chooseBackend } from '../../choose.ts'
import { openBackend } from '../../index.ts'
import { createPlainVectorSpace } from '../../plain/device.ts'
import type { Backend } from '../../types.ts'

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('wgsl'))
})

function vectorOf(
  values: ArrayLike<number>,
  space: VectorSpace = backend.vectors(values.length),
): Vector {
  const vector = space.zeros()
  vector.write(Float32Array.from(values))
  return vector
}

/** Returns the messages of the GPU and of plain arrays. */
function compressed(settings: object, values: ArrayLike<number>) {
  const compressor = createCompressor(compressorSchema.parse(settings), {
    size: values.length,
    seed: 1,
    worker: 0,
  })
  return Promise.all(
    [vectorOf(values), vectorOf(values, createPlainVectorSpace(values.length))].map((v) =>
      compressor.compress(v, 3).then(readMessage),
    ),
  )
}

const resnet = buildModel('resnet20-gn', shapes10.manifest)

it.each(['top-k', 'sampled-top-k', 'block'])(
  '%s chooses the same entries as on the CPU, also among ties and zeros',
  async (id) => {
    const value = fc.oneof(fc.constantFrom(0, 1, -1), fc.float({ noNaN: true }))
    const vectors = fc.array(value, { minLength: 1, maxLength: 1_500, size: 'max' })
    const expectSame = async (values: ArrayLike<number>, ratio: number) => {
      const [found, expected] = await compressed({ id, ratio }, values)
      expect(found).toEqual(expected)
    }
    await fc.assert(fc.property(vectors, fc.constantFrom(0.001, 0.1, 0.3, 1), expectSame), {
      numRuns: 20,
    })
    await expectSame(initialParameters(resnet, 1), 0.01)
  },
)

it.each(['byte', 'sign'])('%s quantizes as on the CPU, and does not hide NaN', async (id) => {
  for (const values of [[0, 0, 0], [-3], initialParameters(resnet, 1)]) {
    const [found, expected] = (await compressed({ id }, values)).map(decodeMessage)
    expect(relativeError(found, expected)).toBeLessThan(1e-3)
  }
  expect((await compressed({ id }, [1, Number.NaN]))[0]).toMatchObject({ scale: Number.NaN })
})

it.each([16, 8, 4, 2, 1] as const)(
  'writes and reads values of %i bits as the CPU does, and does not hide NaN',
  async (bits) => {
    const compress = (v: Vector, step: number) =>
      createQuantizer(bits).compress(v, step).then(readMessage)
    for (const values of [
      [0, 0, 0],
      [-3],
      initialParameters(resnet, 1),
      initialParameters(resnet, 2).subarray(0, 129),
    ]) {
      const [found, expected] = [
        await compress(vectorOf(values), 0),
        await compress(vectorOf(values, createPlainVectorSpace(values.length)), 0),
      ]
      expect(relativeError(decodeMessage(found), decodeMessage(expected))).toBeLessThan(2e-3)
      expect(
        relativeError(
          await vectorOf(values).zero().addMessage(1, expected).read(),
          decodeMessage(expected),
        ),
      ).toBeLessThan(1e-6)
    }
    expect(decodeMessage(await compress(vectorOf([1, Number.NaN]), 0))).toContainEqual(Number.NaN)
  },
)

it('finds the low-rank factors of ResNet20 as the CPU does, also for a matrix of zeros', async () => {
  const values = initialParameters(resnet, 1)
  const [{ offset, rows, columns }] = listInnerMatrices(resnet)
  values.fill(0, offset, offset + rows * columns)
  const [found, expected] = await Promise.all(
    [vectorOf(values), vectorOf(values, createPlainVectorSpace(values.length))].map(async (v) => {
      const context = { ...getVectorShape(resnet), seed: 1, worker: 0 }
      const message = await createCompressor(
        compressorSchema.parse({ id: 'low-rank' }),
        context,
      ).compress(v, 0)
      return v
        .setMessage(message)
        .addMessage(1, await readMessage(message))
        .read()
    }),
  )
  expect(relativeError(found, expected)).toBeLessThan(2e-2)
})

it('computes with vectors that lie in different buffers, and in one that has grown', {
  tags: 'long',
}, async () => {
  const small = vectorOf([1, 2, 3])
  // These do not fit into one page together.
  const large = [0, 1].map(() => backend.vectors(2 ** 26 + 3).allocate())
  const [first, second] = large.map((vector) => vector.part(2 ** 26, 3))
  first.set(small).scale(2)
  second.set(first).add(1, small)
  small.assign(clipped, second, first.reduce('largest magnitude'), 3)
  expect([...(await small.read())]).toEqual([1.5, 3, 4.5])
  for (const vector of large) vector.dispose()
})

it('orthogonalizes the matrices of ResNet20 as float64 does, also one of rank 1 and one of zeros', async () => {
  const values = initialParameters(resnet, 1)
  const matrices = listInnerMatrices(resnet)
  const partOf = (all: Float32Array, k: number) =>
    all.subarray(matrices[k].offset, matrices[k].offset + matrices[k].rows * matrices[k].columns)
  partOf(values, 1).fill(0)
  partOf(values, 2).fill(1e-6)
  const v = vectorOf(values)
  const steps = v.space.zeros()
  createOrthogonalStep(v.space, matrices, 5, ({ rows }) => rows)(steps, 1, v)
  const found = await steps.read()
  for (const [k, matrix] of matrices.entries()) {
    orthogonalize(values, matrix, matrix.rows)
    expect(relativeError(partOf(found, k), partOf(values, k))).toBeLessThan(1e-3)
  }
})

it('clips only what is too long, and adds nothing whose norm is not finite', async () => {
  const sum = vectorOf([0, 0])
  for (const values of [
    [30, 40],
    [1, 0],
    [0, 0],
    [Number.NaN, 1],
    [Number.POSITIVE_INFINITY, 1],
    [3e30, 1],
  ])
    sum.assign(addClipped, sum, vectorOf(values), vectorOf(values).reduce('norm'), 5)
  sum.assign(clipped, sum, sum.reduce('norm'), 6)
  expect(relativeError(await sum.read(), Float32Array.of(4, 4))).toBeLessThan(1e-6)
})
