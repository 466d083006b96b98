/*
 * Clipping, Muon's orthogonalization, top-k and quantization on the GPU, so that no whole vector
 * has to be read back for them. `kernels.run` dispatches a shader of shaders.ts with its buffers,
 * its number of threads and its arguments: the floats `a` and `b`, some integers, and the tables
 * `words` and `values`.
 */

import type { Message } from '../../../base/message.ts'
import { NEWTON_SCHULZ } from '../../../base/orthogonal.ts'
import type { Entries, GpuMath, Matrix, Sampling, Vector } from '../../../base/vector.ts'
import type { BufferPosition } from '../commands.ts'
import type { VectorKernels } from './kernels.ts'
import { DIGIT_BITS, DIGIT_VALUE_COUNT, FOLD_WIDTH, TILE } from './shaders.ts'

/**
 * The most multiply-adds of matrix products in one dispatch, so that `Commands` can keep
 * submissions short.
 */
const MAX_MULTIPLY_ADDS = 2e9
/**
 * In the radix selection for top-k, each thread counts the digits of this many values, and only
 * then adds to the counts that all threads share.
 */
const VALUES_PER_THREAD = 64

/** Where a matrix is: its offset, and the distances between its rows and between its columns. */
type MatrixLayout = [offset: number, rowStride: number, columnStride: number]

const transposeLayout = ([offset, rowStride, columnStride]: MatrixLayout): MatrixLayout => [
  offset,
  columnStride,
  rowStride,
]

/**
 * The shader `statistics` computes four floats for each segment of a vector: the sum of squares,
 * the sum of magnitudes, the largest magnitude, and 1 if a value is not finite.
 */
const STATISTICS_FLOATS = 4

/** One of the products that the shader `products` computes: out = factor (a p q + b q). */
interface MatrixProduct {
  sizes: [n: number, m: number, depth: number]
  layouts: [out: MatrixLayout, p: MatrixLayout, q: MatrixLayout]
  factor?: number
}

export class BufferMath implements GpuMath {
  constructor(
    private readonly buffer: GPUBuffer,
    private readonly size: number,
    private readonly kernels: VectorKernels,
    readonly zerosLike: () => Vector,
  ) {}

  clip(maxNorm: number): void {
    this.kernels.run('clip', [this.buffer, this.computeStatistics()], Math.ceil(this.size / 4), {
      a: maxNorm,
    })
  }

  addClippedTo(sum: Vector, maxNorm: number): void {
    this.kernels.run(
      'addClipped',
      [(sum as Vector & BufferPosition).buffer, this.buffer, this.computeStatistics()],
      Math.ceil(this.size / 4),
      { a: maxNorm },
    )
  }

  normalize(matrices: readonly Matrix[], getNorm: (matrix: Matrix) => number): void {
    if (matrices.length === 0) return
    const sorted = matrices.toSorted((a, b) => a.offset - b.offset)
    const words = sorted.flatMap(({ offset, rows, columns }) => [offset, rows * columns])
    const buffers = [this.buffer, this.computeStatistics(words), this.kernels.commands.uploads]
    this.kernels.run('normalize', buffers, this.size, {
      words,
      values: sorted.map(getNorm),
      count: sorted.length,
    })
  }

  /**
   * The Newton-Schulz iteration X <- a X + (b A + c A^2) X, with the Gram matrix A = X X'. It
   * updates X in every step, because float32 is too coarse to iterate on A alone, as the CPU does
   * in float64.
   */
  orthogonalize(
    matrices: readonly Matrix[],
    getFactor: (matrix: Matrix) => number,
    iterations: number,
  ): void {
    const { kernels, buffer, size } = this
    const [a, b, c] = NEWTON_SCHULZ
    let gramFloats = 0
    // A tall matrix is read as its transpose, so that X X' is the smaller square.
    const matrixLayouts = matrices.map((matrix) => {
      const { offset, rows, columns } = matrix
      const [n, m] = [Math.min(rows, columns), Math.max(rows, columns)]
      const rowMajor: MatrixLayout = [offset, columns, 1]
      const x = rows <= columns ? rowMajor : transposeLayout(rowMajor)
      const gramLayout: MatrixLayout = [gramFloats, n, 1]
      gramFloats += n * n
      return { n, m, x, gramLayout, factor: getFactor(matrix) }
    })
    const grams = matrixLayouts.map(
      ({ n, m, x, gramLayout }): MatrixProduct => ({
        sizes: [n, n, m],
        layouts: [gramLayout, x, transposeLayout(x)],
      }),
    )
    const polynomials = matrixLayouts.map(
      ({ n, gramLayout }): MatrixProduct => ({
        sizes: [n, n, n],
        layouts: [gramLayout, gramLayout, gramLayout],
      }),
    )
    const updates = matrixLayouts.map(
      ({ n, m, x, gramLayout }): MatrixProduct => ({
        sizes: [n, m, n],
        layouts: [x, gramLayout, x],
      }),
    )
    const lastUpdates = updates.map((update, k) => ({ ...update, factor: matrixLayouts[k].factor }))
    const [gram, polynomial] = ['gram', 'polynomial'].map((name) =>
      kernels.getScratch(name, gramFloats),
    )
    const iterates = ['even iterate', 'odd iterate'].map((name) => kernels.getScratch(name, size))
    this.normalize(matrices, () => 1)
    kernels.commands.copy({ buffer }, { buffer: iterates[0] }, size * 4)
    kernels.commands.clear(buffer)
    for (let i = 0; i < iterations; i++) {
      const x = iterates[i % 2]
      this.multiply([gram, x, x], grams, { productFactor: 1, qFactor: 0 })
      this.multiply([polynomial, gram, gram], polynomials, { productFactor: c, qFactor: b })
      if (i < iterations - 1)
        this.multiply([iterates[(i + 1) % 2], polynomial, x], updates, {
          productFactor: 1,
          qFactor: a,
        })
      else this.multiply([buffer, polynomial, x], lastUpdates, { productFactor: 1, qFactor: a })
    }
  }

  /**
   * Top-k by radix selection: finds the magnitude with this rank four bits at a time, and then the
   * entries that reach it.
   */
  findEntriesByRank(
    rank: number,
    maxCount: number,
    sampling: Sampling = { start: 0, stride: 1, count: this.size },
  ): Promise<Entries | null> {
    const { kernels, buffer, size } = this
    // The state has the threshold's bits so far, the number of magnitudes above them, and a count
    // for each value of the next digit.
    const selectionState = kernels.getScratch('threshold', 2 + DIGIT_VALUE_COUNT)
    kernels.commands.clear(selectionState)
    for (let shift = 32 - DIGIT_BITS; shift >= 0; shift -= DIGIT_BITS) {
      kernels.run(
        'countDigits',
        [selectionState, buffer],
        Math.ceil(sampling.count / VALUES_PER_THREAD),
        {
          ...sampling,
          size,
          shift,
        },
      )
      kernels.run('chooseDigit', [selectionState], 1, { shift, rank })
    }
    return this.findEntriesReaching(selectionState, maxCount)
  }

  /**
   * Resolves with the entries whose magnitude is at least the threshold in the first word of a
   * buffer, or with null if there are more than `maxCount`.
   */
  async findEntriesReaching(threshold: GPUBuffer, maxCount: number): Promise<Entries | null> {
    const { kernels } = this
    // The shader writes the number of entries, and then pairs of position and value in any order.
    const wordCount = 1 + 2 * maxCount
    const out = kernels.getScratch('result', wordCount)
    kernels.commands.clear(out)
    kernels.run('reaching', [out, this.buffer, threshold], this.size, { count: maxCount })
    const entries = new Uint32Array(await kernels.commands.read({ buffer: out }, wordCount * 4))
    const [count] = entries
    if (count > maxCount) return null
    const asFloats = new Float32Array(entries.buffer)
    const getPosition = (pair: number) => entries[1 + 2 * pair]
    const getValue = (pair: number) => asFloats[2 + 2 * pair]
    const sortedPairs = Uint32Array.from({ length: count }, (_, i) => i).sort(
      (a, b) => getPosition(a) - getPosition(b),
    )
    return {
      indices: sortedPairs.map(getPosition),
      values: Float32Array.from(sortedPairs, getValue),
    }
  }

  async quantize(kind: 'byte' | 'sign'): Promise<Message> {
    const { kernels, buffer, size } = this
    const byteCount = kind === 'byte' ? size : Math.ceil(size / 8)
    const wordCount = Math.ceil(byteCount / 4)
    const [out, totals] = [kernels.getScratch('result', wordCount), this.computeStatistics()]
    kernels.run(kind, kind === 'byte' ? [out, buffer, totals] : [out, buffer], wordCount, { size })
    const [codes, statistics] = await Promise.all([
      kernels.commands.read({ buffer: out }, byteCount),
      kernels.commands.read({ buffer: totals }, 4 * STATISTICS_FLOATS),
    ])
    const [_squareSum, magnitudeSum, maxMagnitude, isNotFinite] = new Float32Array(statistics)
    const finiteScale = kind === 'byte' ? maxMagnitude : Math.fround(magnitudeSum / size)
    const scale = isNotFinite ? Number.NaN : finiteScale
    return kind === 'byte'
      ? { kind, size, scale, codes: new Int8Array(codes) }
      : { kind, size, scale, bits: new Uint8Array(codes) }
  }

  async readPart(start: number, end: number): Promise<Float32Array> {
    return new Float32Array(
      await this.kernels.commands.read(
        { buffer: this.buffer, offset: start * 4 },
        (end - start) * 4,
      ),
    )
  }

  /**
   * Returns a buffer with the statistics of each segment. They are a tree reduction: FOLD_WIDTH^2
   * partial results for each segment, which two passes combine into one.
   * @param segments the offset and the size of each segment, in one flat list
   */
  private computeStatistics(segments = [0, this.size]): GPUBuffer {
    const { kernels } = this
    const count = segments.length / 2
    const parts = kernels.getScratch(
      'statistics',
      STATISTICS_FLOATS * count * FOLD_WIDTH * FOLD_WIDTH,
    )
    const folded = kernels.getScratch('folded statistics', STATISTICS_FLOATS * count * FOLD_WIDTH)
    kernels.run(
      'statistics',
      [parts, this.buffer, kernels.commands.uploads],
      count * FOLD_WIDTH * FOLD_WIDTH,
      { words: segments },
    )
    kernels.run('fold', [folded, parts], count * FOLD_WIDTH, { count: FOLD_WIDTH })
    kernels.run('fold', [parts, folded], count, { count: FOLD_WIDTH })
    return parts
  }

  /**
   * Computes out = factor (productFactor p q + qFactor q) for all these matrices. The shader gets a
   * table with a row for each product: its first thread, its sizes and its layouts.
   */
  private multiply(
    buffers: [out: GPUBuffer, p: GPUBuffer, q: GPUBuffer],
    products: readonly MatrixProduct[],
    { productFactor, qFactor }: { productFactor: number; qFactor: number },
  ): void {
    const { commands } = this.kernels
    let threads = 0
    const words = products.flatMap(({ sizes, layouts }) => {
      const row = [threads, ...sizes, ...layouts.flat()]
      const [n, m] = sizes
      threads += Math.ceil(n / TILE) * Math.ceil(m / TILE)
      return row
    })
    const shaderArguments = {
      a: productFactor,
      b: qFactor,
      words,
      values: products.map(({ factor = 1 }) => factor),
      count: products.length,
    }
    const maxDepth = Math.max(...products.map(({ sizes: [_n, _m, depth] }) => depth))
    const threadsPerDispatch = Math.ceil(MAX_MULTIPLY_ADDS / TILE / TILE / maxDepth)
    for (let first = 0; first < threads; first += threadsPerDispatch) {
      const threadCount = Math.min(threadsPerDispatch, threads - first)
      this.kernels.run('products', [...buffers, commands.uploads], threadCount, {
        ...shaderArguments,
        first,
      })
      commands.countFlops((2 * MAX_MULTIPLY_ADDS * threadCount) / threadsPerDispatch)
    }
  }
}
