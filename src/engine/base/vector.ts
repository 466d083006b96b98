import type { Message, QuantizedBits } from './message.ts'

/**
 * A contiguous float32 vector that lives where its backend computes: a tfjs tensor, a GPU buffer,
 * or a part of WebAssembly memory. Weights, gradient, momentum, tracker and residual are each one
 * such vector, so an algorithm is vector algebra and a message is one slice of bytes. Except for
 * reading, all operations work in place, and most return the vector itself.
 */
export interface Vector {
  readonly size: number
  /** Present if the vector is on a GPU, where reading it means waiting for all queued work. */
  readonly gpu?: GpuMath
  /** v = a v */
  scale(a: number): this
  /** v = a v for `count` values from `start` on */
  scalePart(a: number, start: number, count: number): this
  /** v = v + a w. Throws when the sizes differ. */
  add(a: number, w: Vector): this
  /** v = v + a w^2, value by value, where w is another vector. Throws when the sizes differ. */
  addSquare(a: number, w: Vector): this
  /**
   * v = v + a u / (sqrt(w) + epsilon), value by value, where u and w are other vectors. Throws when
   * the sizes differ.
   */
  addRatio(a: number, u: Vector, w: Vector, epsilon: number): this
  /**
   * v = v + a m, where m is the vector that the message stands for. Throws when the sizes differ.
   */
  addMessage(a: number, m: Message): this
  /** v = 0 at the positions in the message. Throws when the sizes differ. */
  zeroAt(m: Message): this
  /** v = w */
  set(w: Vector): this
  /** Copies `count` values of another vector, from `from` on, to `start`. */
  setPart(start: number, w: Vector, from: number, count: number): this
  /** v = 0 */
  zero(): this
  /**
   * Resolves with a copy of the values, when the device has computed them. A CPU backend writes the
   * copy to `into` if that is given, since allocating a long vector takes longer than copying it.
   */
  read(into?: Float32Array): Promise<Float32Array>
  /**
   * Reads every `stride`-th value from `start` on, wrapping around at the end: v[(start + i stride)
   * mod size], [count].
   */
  sample(start: number, stride: number, count: number): Promise<Float32Array>
  /**
   * Resolves with the nonzero entries whose magnitude is at least the threshold, by ascending
   * position, or with null if there are more than `maxCount`.
   */
  findLargeEntries(threshold: number, maxCount: number): Promise<Entries | null>
  /**
   * Present if the backend has kernels for the quantizer: resolves with the codes of all values
   * (base/codes.ts).
   */
  codes?(bits: QuantizedBits): Promise<Uint8Array>
  /**
   * Present if the backend has a kernel for base/sketch.ts: writes the sketch to another vector,
   * from `start` on.
   */
  sketchInto?(out: Vector, start: number, seed: number): void
  /** Present if the backend has a kernel for this function of base/low-rank.ts. */
  multiplyTransposed?(a: Float32Array, b: Float32Array, k: number): Float32Array
  /** Replaces all values. Throws when the length differs. */
  write(values: Float32Array): void
  dispose(): void
}

/**
 * Operations that a GPU does itself, so that a vector need not be read back. Their results differ
 * from the CPU's by rounding.
 */
export interface GpuMath {
  /** v = v min(1, maxNorm / |v|). A vector whose norm is not finite stays as it is. */
  clip(maxNorm: number): void
  /** sum = sum + v min(1, maxNorm / |v|), unless the norm is not finite. */
  addClippedTo(sum: Vector, maxNorm: number): void
  /** Scales each matrix to a Frobenius norm, unless it is zero. */
  normalize(matrices: readonly Matrix[], getNorm: (matrix: Matrix) => number): void
  /**
   * Replaces each matrix by a multiple of its orthogonal form (base/orthogonal.ts), and all other
   * values by zero.
   */
  orthogonalize(
    matrices: readonly Matrix[],
    getFactor: (matrix: Matrix) => number,
    iterations: number,
  ): void
  /**
   * Like `Vector.findLargeEntries`. The threshold is the `rank`-th largest magnitude (from 1) of a
   * sample, or of all entries.
   */
  findEntriesByRank(rank: number, maxCount: number, sampling?: Sampling): Promise<Entries | null>
  /** Computes the message of the compressor `byte` or `sign`. */
  quantize(kind: 'byte' | 'sign'): Promise<Message>
  /** Returns a new vector of the same size on the same device. */
  zerosLike(): Vector
  readPart(start: number, end: number): Promise<Float32Array>
}

/** As in `Vector.sample`. */
export interface Sampling {
  start: number
  stride: number
  count: number
}

/** A part of a flat vector that is a matrix, row by row. */
export interface Matrix {
  offset: number
  rows: number
  columns: number
}

/** Values with their positions. */
export interface Entries {
  indices: Uint32Array
  values: Float32Array
}

/** Creates vectors of one size on one backend. */
export interface VectorSpace {
  readonly size: number
  zeros(): Vector
  /** Present if this backend has float32 kernels for `GpuMath.orthogonalize`. */
  orthogonalize?(v: Vector, ...options: Parameters<GpuMath['orthogonalize']>): void
}
