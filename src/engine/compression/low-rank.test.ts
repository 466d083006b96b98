import { describe, expect, it } from 'vitest'
import { chooseBackend } from '../backends/choose.ts'
import { openBackend } from '../backends/index.ts'
import { createPlainVectorSpace } from '../backends/plain/device.ts'
import { decodeMessage, readMessage } from '../base/message.ts'
import { randomStream } from '../base/random.ts'
import { euclideanNorm } from '../base/sums.ts'
import { compressorSchema, createCompressor } from './index.ts'

const simd = await openBackend(await chooseBackend('simd'))
const random = randomStream(1, 'test')
const draw = (count: number) => Array.from({ length: count }, () => random.uniform() - 0.5)

function drawMatrix(rows: number, columns: number, rank: number): number[] {
  const matrix = new Array<number>(rows * columns).fill(0)
  for (let term = 0; term < rank; term++) {
    const [left, right] = [draw(rows), draw(columns)]
    for (const k of matrix.keys()) matrix[k] += left[Math.floor(k / columns)] * right[k % columns]
  }
  return matrix
}

describe.each([
  ['plain', createPlainVectorSpace],
  ['simd', (size: number) => simd.vectors(size)],
])('low rank on the backend %s', (_, createSpace) => {
  /** Returns what is left of the matrix, and of a bias before it, as a share of their norm. */
  async function measureRest(matrix: number[], columns: number, rank: number): Promise<number> {
    const values = Float32Array.from([...draw(5).map((value) => value / 10), ...matrix])
    const v = createSpace(values.length).zeros()
    v.write(values)
    const message = await createCompressor(compressorSchema.parse({ id: 'low-rank', rank }), {
      size: values.length,
      tensors: [5, matrix.length],
      tensorColumns: [1, columns],
      seed: 1,
      worker: 0,
    })
      .compress(v, 0)
      .then(readMessage)
    const rest = await v.addMessage(-1, message).read()
    v.dispose()
    const decoded = decodeMessage(message)
    expect(euclideanNorm(values.map((value, k) => value - decoded[k] - rest[k]))).toBeLessThan(1e-4)
    return euclideanNorm(rest) / euclideanNorm(values)
  }

  // Uniform values with 4 bits are wrong by 7 %, and a group may span several rows of a factor.
  it.each([
    [144, 16, 8],
    [37, 21, 3],
    [6, 100, 6],
    [200, 64, 1],
  ])('leaves only rounding of a matrix of %i x %i with rank %i', async (rows, columns, rank) => {
    expect(await measureRest(drawMatrix(rows, columns, rank), columns, 8)).toBeLessThan(0.15)
  })

  it('finds a large direction among noise, and does not invent one', async () => {
    const noise = draw(128 * 32)
    const large = drawMatrix(128, 32, 1).map((value, k) => value + noise[k] / 10)
    expect(await measureRest(large, 32, 1)).toBeLessThan(0.4)
    expect(await measureRest(noise, 32, 1)).toBeGreaterThan(0.9)
    expect(await measureRest(noise, 32, 1)).toBeLessThan(1)
  })
})
