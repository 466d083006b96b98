import * as fc from 'fast-check'
import { beforeAll, expect, it } from 'vitest'
import { decodeMessage } from '../../../base/message.ts'
import { orthogonalize } from '../../../base/orthogonal.ts'
import { relativeError } from '../../../base/sums.ts'
import type { Vector, VectorSpace } from '../../../base/vector.ts'
import { compressorSchema, createCompressor } from '../../../compression/index.ts'
import { createQuantizer } from '../../../compression/quantizer.ts'
import { shapes10 } from '../../../data/shapes10.ts'
import { buildModel, listInnerMatrices } from '../../../models/index.ts'
import { initialParameters } from '../../../models/initialize.ts'
import { chooseBackend } from '../../choose.ts'
import { openBackend } from '../../index.ts'
import { createPlainVectorSpace } from '../../plain/vector.ts'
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
      compressor.compress(v, 3),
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
    const { compress } = createQuantizer(bits)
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

it('orthogonalizes the matrices of ResNet20 as float64 does, also one of rank 1 and one of zeros', async () => {
  const values = initialParameters(resnet, 1)
  const matrices = listInnerMatrices(resnet)
  const partOf = (all: Float32Array, k: number) =>
    all.subarray(matrices[k].offset, matrices[k].offset + matrices[k].rows * matrices[k].columns)
  partOf(values, 1).fill(0)
  partOf(values, 2).fill(1e-6)
  const v = vectorOf(values)
  v.gpu?.orthogonalize(matrices, ({ rows }) => rows, 5)
  const found = await v.read()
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
    vectorOf(values).gpu?.addClippedTo(sum, 5)
  sum.gpu?.clip(6)
  expect(relativeError(await sum.read(), Float32Array.of(4, 4))).toBeLessThan(1e-6)
})
