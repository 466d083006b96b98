/*
 * A self-test of the GPU's vector shaders. It calls the functions that training calls, and compares
 * their results with those on plain arrays.
 */

import { decodeMessage, type Message } from '../../../base/message.ts'
import { orthogonalize } from '../../../base/orthogonal.ts'
import { randomStream } from '../../../base/random.ts'
import { euclideanNorm, relativeError } from '../../../base/sums.ts'
import type { Matrix, Vector } from '../../../base/vector.ts'
import { createCompressor } from '../../../compression/index.ts'
import { createQuantizer } from '../../../compression/quantizer.ts'
import { largestEntries } from '../../../compression/select.ts'
import { createPlainVectorSpace } from '../../plain/vector.ts'
import type { VectorKernels } from './kernels.ts'
import { GpuVector } from './vector.ts'

/** The length of the test vectors. It spans several workgroups, and is not a multiple of four. */
const SIZE = 2_051
/**
 * The largest relative error. It allows for a few values that are rounded to another 8-bit code.
 */
const TOLERANCE = 1e-3
const matrices: Matrix[] = [
  { offset: 3, rows: 70, columns: 18 },
  { offset: 1_300, rows: 9, columns: 75 },
]

type Check = (v: Vector, w: Vector, zeros: Vector) => Promise<Float32Array>

const toSparseMessage = (values: Float32Array): Message => ({
  kind: 'sparse',
  size: SIZE,
  ...largestEntries(values, 300),
})
const quantizeAndDecode = async (id: 'byte' | 'sign', v: Vector) =>
  decodeMessage(await createCompressor({ id }, { size: SIZE, seed: 0, worker: 0 }).compress(v, 0))

/**
 * Each check runs once on GPU vectors and once on plain ones. Its factors, offsets and counts are
 * arbitrary.
 */
const checks: Record<string, Check> = {
  scale: (v) => v.scale(0.7).scalePart(-2, 5, 1_001).read(),
  add: (v, w) => v.add(0.7, w).read(),
  'Adam’s step': (v, w, zeros) => v.addRatio(0.7, w, zeros.addSquare(0.6, w), 0.1).read(),
  'a dense message': async (v, w) =>
    v.addMessage(0.7, { kind: 'dense', size: SIZE, values: await w.read() }).read(),
  'a sparse message': async (v, w) => v.addMessage(0.7, toSparseMessage(await w.read())).read(),
  'zeroing a message': async (v, w) => v.zeroAt(toSparseMessage(await w.read())).read(),
  sample: (v) => v.sample(1_500, 7, 200),
  sketch(v, _, zeros) {
    v.sketchInto?.(zeros, 128, 7)
    return zeros.read()
  },
  '8-bit quantization': (v) => quantizeAndDecode('byte', v),
  '1-bit quantization': (v) => quantizeAndDecode('sign', v),
  ...Object.fromEntries(
    ([16, 8, 4, 2, 1] as const).map((bits): [string, Check] => [
      `a message with ${bits}-bit values`,
      async (v, w) => v.addMessage(0.7, await createQuantizer(bits).compress(w, 0)).read(),
    ]),
  ),
  async 'top-k'(v, _, zeros) {
    const entries = v.gpu
      ? await v.gpu.findEntriesByRank(300, 300)
      : largestEntries(await v.read(), 300)
    return entries ? decodeMessage({ kind: 'sparse', size: SIZE, ...entries }) : zeros.read()
  },
  async clipping(v, w) {
    if (!v.gpu || !w.gpu)
      return v
        .scale(3 / euclideanNorm(await v.read()))
        .add(2 / euclideanNorm(await w.read()), w)
        .read()
    v.gpu.clip(3)
    w.gpu.addClippedTo(v, 2)
    return v.read()
  },
  async 'Muon’s step'(v) {
    v.gpu?.orthogonalize(matrices, () => 2, 2)
    const values = await v.read()
    if (v.gpu) return values
    for (const matrix of matrices) orthogonalize(values, matrix, 2, { iterations: 2 })
    return values.map((value, k) =>
      matrices.some(({ offset, rows, columns }) => k >= offset && k < offset + rows * columns)
        ? value
        : 0,
    )
  },
}

/** Resolves with a description of the first check that fails, or with null if all pass. */
export async function findVectorFault(kernels: VectorKernels): Promise<string | null> {
  const random = randomStream(0, 'self-test')
  const inputs = [0, 1].map(() => Float32Array.from({ length: SIZE }, () => random.uniform() - 0.5))
  const runCheck = (check: Check, createZeros: () => Vector) => {
    const vectors = [createZeros(), createZeros(), createZeros()] as const
    for (const [k, values] of inputs.entries()) vectors[k].write(values)
    return check(...vectors).finally(() => vectors.forEach((vector) => vector.dispose()))
  }
  const faults = Object.entries(checks).map(async ([name, check]) => {
    const error = relativeError(
      await runCheck(check, () => new GpuVector(SIZE, kernels)),
      await runCheck(check, createPlainVectorSpace(SIZE).zeros),
    )
    return error <= TOLERANCE
      ? null
      : `${name} is off by ${error.toPrecision(2)}; allowed: up to ${TOLERANCE}`
  })
  return (await Promise.all(faults)).find(Boolean) ?? null
}
