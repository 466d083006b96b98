/*
 * What a backend must be able to do with flat float32 vectors. Optimizers, algorithms and codecs are
 * written once above these operations, through `Vector` (vector.ts). Operations take effect in the
 * order of their calls, but a GPU only records them until something is read.
 */

import type { Formula } from './formula.ts'

/** `size` floats of an allocation, from `offset` on. */
export interface Span<Storage = unknown> {
  readonly storage: Storage
  readonly offset: number
  readonly size: number
}

/** Operands that are written do not overlap with others, unless the operation allows it. */
export interface Device<Storage = unknown> {
  /** Reserves room for this many floats, whose values are arbitrary. */
  allocate(size: number): Storage
  release(storage: Storage): void
  write(target: Span<Storage>, values: Float32Array): void
  /**
   * Copies the values as they are now, and returns the function that waits for the copy. A GPU
   * sends all copies in one read-back that were made until the first of them is awaited.
   * @param into an array that a CPU may use for the copy
   */
  readLater(source: Span<Storage>, into?: Float32Array): () => Promise<Float32Array>

  /** Evaluates a formula. An input may be the target. One of size 1 counts as a number. */
  assign(target: Span<Storage>, formula: Formula, inputs: readonly (Span<Storage> | number)[]): void

  /**
   * Writes one number, which is not finite if a value is not. A GPU adds the squares for a Euclidean
   * `norm` in float32, so its norms are 0 below 1e-15, and infinite above 1e19.
   */
  reduce(target: Span<Storage>, reduction: Reduction, source: Span<Storage>): void
  /** Writes the count sketch of sketch.ts. */
  sketch(target: Span<Storage>, source: Span<Storage>, seed: number): void

  /**
   * Computes out = scale * product.factor * a b + addendFactor * addend for each product. The
   * addend has the layout of `out`, and may be `out`. A GPU keeps the table of each array of
   * products, so pass the same array again.
   */
  multiply(operands: ProductOperands<Span<Storage>>, products: readonly Product[]): void
  /**
   * Makes the rows of each matrix orthonormal by the Gram-Schmidt process. A row that depends on
   * those before it becomes zero. Matrices have at most `MAX_RANK` rows.
   */
  orthonormalize(target: Span<Storage>, matrices: readonly Matrix[]): void

  /**
   * Quantizes the source to the codes of codes.ts.
   * @param scale with 4 bits or more: one value that takes the place of each group's largest
   * magnitude, and is no smaller than any of them
   */
  encode(
    target: Span<Storage>,
    source: Span<Storage>,
    bits: QuantizedBits,
    scale?: Span<Storage>,
  ): void
  /**
   * Resolves with the nonzero entries that reach a threshold, by ascending position, or with null if
   * there are more than `maxCount`. The threshold is the sample's `rank`-th largest magnitude.
   */
  findLargest(source: Span<Storage>, selection: Selection): Promise<Entries | null>

  /** Computes target = keep * target + term. If `keep` is 0, the old values do not matter. */
  add(target: Span<Storage>, keep: number, term?: Term<Storage>): void
  /** Computes target = keep * target + factor * value at the positions of the entries. */
  scatter(target: Span<Storage>, keep: 0 | 1, factor: number, entries: Entries): void
}

export type QuantizedBits = 16 | 8 | 4 | 2 | 1

/** A multiple of floats, or with `bits` of the values that codes stand for. */
export interface Term<Storage = unknown> {
  factor: number
  source: Span<Storage>
  bits?: QuantizedBits
}

export type Reduction = 'norm' | 'sum of magnitudes' | 'largest magnitude'

/** A part of a flat vector that is a matrix, row by row. */
export interface Matrix {
  offset: number
  rows: number
  columns: number
}

/** A row that shrinks below this share when it is made orthogonal is only rounding error. */
export const MIN_REMAINING_NORM = 1e-4

/** Where a matrix begins in its vector. It is stored row by row, or transposed column by column. */
export interface Layout {
  offset: number
  isTransposed?: boolean
}

/** out [rows, columns] = factor * a [rows, depth] b [depth, columns] */
export interface Product {
  rows: number
  columns: number
  depth: number
  out: Layout
  a: Layout
  b: Layout
  factor?: number
  /** Whether the result is known to be symmetric, so that a CPU computes only half of it. */
  isSymmetric?: boolean
}

export interface ProductOperands<Operand> {
  out: Operand
  a: Operand
  b: Operand
  scale: number
  addend: Operand
  /** If it is 0, the addend's values do not matter. */
  addendFactor: number
}

/** Returns the distances between the rows and between the columns of a matrix. */
export const getStrides = ({ isTransposed }: Layout, rows: number, columns: number) =>
  isTransposed ? [1, rows] : [columns, 1]

/** The sample is v[(start + i * stride) mod size] for i below `count`, and `rank` counts from 1. */
export interface Selection {
  rank: number
  maxCount: number
  start: number
  stride: number
  count: number
}

/** Values with their positions. */
export interface Entries {
  indices: Uint32Array
  values: Float32Array
}
