/*
 * Clipping, Muon's orthogonalization, top-k and quantization on the GPU, so that no whole vector
 * has to be read back for them.
 */

import type { Message } from '../../../base/message.ts'
import { NEWTON_SCHULZ } from '../../../base/orthogonal.ts'
import type { Entries, GpuMath, Matrix, Sampling, Vector } from '../../../base/vector.ts'
import type { Place } from '../commands.ts'
import type { VectorKernels } from './kernels.ts'
import { DIGIT_BITS, DIGITS, FOLDED, TILE } from './shaders.ts'

/**
 * The most multiply-adds of matrix products in one dispatch, so that `Commands` can keep
 * submissions short.
 */
const MAX_PRODUCTS = 2e9
/**
 * Each thread counts the digits of this many values, and only then adds to the counts that all
 * share.
 */
const COUNTED = 64

/** Where a matrix is: its offset, and the distances between its rows and between its columns. */
type Layout = [offset: number, row: number, column: number]

/** As in the shader `products`. */
interface Product {
  sizes: [n: number, m: number, depth: number]
  layouts: [out: Layout, p: Layout, q: Layout]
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
    this.kernels.run('clip', [this.buffer, this.totals()], Math.ceil(this.size / 4), { a: maxNorm })
  }

  addClippedTo(sum: Vector, maxNorm: number): void {
    this.kernels.run(
      'addClipped',
      [(sum as Vector & Place).buffer, this.buffer, this.totals()],
      Math.ceil(this.size / 4),
      { a: maxNorm },
    )
  }

  normalize(matrices: readonly Matrix[], normOf: (matrix: Matrix) => number): void {
    if (matrices.length === 0) return
    const sorted = matrices.toSorted((a, b) => a.offset - b.offset)
    const words = sorted.flatMap(({ offset, rows, columns }) => [offset, rows * columns])
    const buffers = [this.buffer, this.totals(words), this.kernels.commands.uploads]
    this.kernels.run('normalize', buffers, this.size, {
      words,
      values: sorted.map(normOf),
      count: sorted.length,
    })
  }

  /**
   * The iteration is done with X itself, because float32 is too coarse for the CPU's shortcut,
   * which uses X X' alone.
   */
  orthogonalize(
    matrices: readonly Matrix[],
    factorOf: (matrix: Matrix) => number,
    iterations: number,
  ): void {
    const { kernels, buffer, size } = this
    const [a, b, c] = NEWTON_SCHULZ
    let squares = 0
    // A tall matrix is read as its transpose, so that X X' is the smaller square.
    const all = matrices.map((matrix) => {
      const { offset, rows, columns } = matrix
      const [n, m] = [Math.min(rows, columns), Math.max(rows, columns)]
      const x: Layout = rows <= columns ? [offset, columns, 1] : [offset, 1, columns]
      const square: Layout = [squares, n, 1]
      squares += n * n
      return { n, m, x, square, factor: factorOf(matrix) }
    })
    const grams = all.map(
      ({ n, m, x, square }): Product => ({
        sizes: [n, n, m],
        layouts: [square, x, [x[0], x[2], x[1]]],
      }),
    )
    const polynomials = all.map(
      ({ n, square }): Product => ({ sizes: [n, n, n], layouts: [square, square, square] }),
    )
    const steps = all.map(
      ({ n, m, x, square }): Product => ({ sizes: [n, m, n], layouts: [x, square, x] }),
    )
    const lastSteps = steps.map((step, k) => ({ ...step, factor: all[k].factor }))
    const [gram, polynomial] = ['gram', 'polynomial'].map((name) => kernels.scratch(name, squares))
    const iterates = ['even iterate', 'odd iterate'].map((name) => kernels.scratch(name, size))
    this.normalize(matrices, () => 1)
    kernels.commands.copy({ buffer }, { buffer: iterates[0] }, size * 4)
    kernels.commands.clear(buffer)
    for (let i = 0; i < iterations; i++) {
      const x = iterates[i % 2]
      this.multiply([gram, x, x], grams, 1, 0)
      this.multiply([polynomial, gram, gram], polynomials, c, b)
      if (i < iterations - 1) this.multiply([iterates[(i + 1) % 2], polynomial, x], steps, 1, a)
      else this.multiply([buffer, polynomial, x], lastSteps, 1, a)
    }
  }

  reachingRank(
    rank: number,
    most: number,
    among: Sampling = { start: 0, stride: 1, count: this.size },
  ): Promise<Entries | null> {
    const { kernels, buffer, size } = this
    const found = kernels.scratch('threshold', 2 + DIGITS)
    kernels.commands.clear(found)
    for (let shift = 32 - DIGIT_BITS; shift >= 0; shift -= DIGIT_BITS) {
      kernels.run('countDigits', [found, buffer], Math.ceil(among.count / COUNTED), {
        ...among,
        size,
        shift,
      })
      kernels.run('chooseDigit', [found], 1, { shift, rank })
    }
    return this.reaching(found, most)
  }

  /** Does `Vector.reaching` with the threshold that is the first word of a buffer. */
  async reaching(threshold: GPUBuffer, most: number): Promise<Entries | null> {
    const { kernels } = this
    const words = 1 + 2 * most
    const out = kernels.scratch('result', words)
    kernels.commands.clear(out)
    kernels.run('reaching', [out, this.buffer, threshold], this.size, { count: most })
    const entries = new Uint32Array(await kernels.commands.read({ buffer: out }, words * 4))
    const [count] = entries
    if (count > most) return null
    const asFloats = new Float32Array(entries.buffer)
    const order = Uint32Array.from({ length: count }, (_, i) => i).sort(
      (a, b) => entries[1 + 2 * a] - entries[1 + 2 * b],
    )
    return {
      indices: order.map((i) => entries[1 + 2 * i]),
      values: Float32Array.from(order, (i) => asFloats[2 + 2 * i]),
    }
  }

  async quantize(kind: 'byte' | 'sign'): Promise<Message> {
    const { kernels, buffer, size } = this
    const bytes = kind === 'byte' ? size : Math.ceil(size / 8)
    const words = Math.ceil(bytes / 4)
    const [out, totals] = [kernels.scratch('result', words), this.totals()]
    kernels.run(kind, kind === 'byte' ? [out, buffer, totals] : [out, buffer], words, { size })
    const [codes, statistics] = await Promise.all([
      kernels.commands.read({ buffer: out }, bytes),
      kernels.commands.read({ buffer: totals }, 16),
    ])
    const [, magnitudes, largest, isNotFinite] = new Float32Array(statistics)
    const scale = isNotFinite
      ? Number.NaN
      : kind === 'byte'
        ? largest
        : Math.fround(magnitudes / size)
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
   * Returns a buffer with the `statistics` of each segment. @param segments offset and size of each
   */
  private totals(segments = [0, this.size]): GPUBuffer {
    const { kernels } = this
    const count = segments.length / 2
    const parts = kernels.scratch('statistics', 4 * count * FOLDED * FOLDED)
    const folded = kernels.scratch('folded statistics', 4 * count * FOLDED)
    kernels.run(
      'statistics',
      [parts, this.buffer, kernels.commands.uploads],
      count * FOLDED * FOLDED,
      { words: segments },
    )
    kernels.run('fold', [folded, parts], count * FOLDED, { count: FOLDED })
    kernels.run('fold', [parts, folded], count, { count: FOLDED })
    return parts
  }

  private multiply(
    buffers: [out: GPUBuffer, p: GPUBuffer, q: GPUBuffer],
    products: readonly Product[],
    a: number,
    b: number,
  ): void {
    const { commands } = this.kernels
    let threads = 0
    const words = products.flatMap(({ sizes, layouts }) => {
      const row = [threads, ...sizes, ...layouts.flat()]
      threads += Math.ceil(sizes[0] / TILE) * Math.ceil(sizes[1] / TILE)
      return row
    })
    const given = {
      a,
      b,
      words,
      values: products.map(({ factor = 1 }) => factor),
      count: products.length,
    }
    const atOnce = Math.ceil(
      MAX_PRODUCTS / TILE / TILE / Math.max(...products.map(({ sizes }) => sizes[2])),
    )
    for (let first = 0; first < threads; first += atOnce) {
      const now = Math.min(atOnce, threads - first)
      this.kernels.run('products', [...buffers, commands.uploads], now, { ...given, first })
      commands.count((2 * MAX_PRODUCTS * now) / atOnce)
    }
  }
}
