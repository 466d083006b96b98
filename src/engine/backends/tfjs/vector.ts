/*
 * The `Vector` of the TensorFlow.js backends (base/vector.ts describes each method).
 */

import * as tf from '@tensorflow/tfjs'
import { decodeMessage, forEachValue, type Message } from '../../base/message.ts'
import type { Entries, Vector, VectorSpace } from '../../base/vector.ts'
import { findEntriesReaching, takeStridedSample } from '../plain/vector.ts'

/** A vector in a tfjs tensor. Every operation replaces the tensor and disposes of the old one. */
export class TfjsVector implements Vector {
  private current: tf.Tensor1D

  constructor(readonly size: number) {
    this.current = tf.zeros([size])
  }

  /** The current tensor, which is valid until the next operation on this vector. */
  get tensor(): tf.Tensor1D {
    return this.current
  }

  scale(a: number): this {
    return this.replace(() => tf.mul(this.current, a))
  }

  scalePart(a: number, start: number, count: number): this {
    const factors = new Float32Array(this.size).fill(1).fill(a, start, start + count)
    return this.replace(() => tf.mul(this.current, tf.tensor1d(factors)))
  }

  add(a: number, w: Vector): this {
    const other = this.requireSameSize(w)
    return this.replace(() => tf.add(this.current, a === 1 ? other : tf.mul(other, a)))
  }

  addSquare(a: number, w: Vector): this {
    const other = this.requireSameSize(w)
    return this.replace(() => tf.add(this.current, tf.mul(tf.square(other), a)))
  }

  addRatio(a: number, u: Vector, w: Vector, epsilon: number): this {
    const [numerators, squares] = [this.requireSameSize(u), this.requireSameSize(w)]
    return this.replace(() =>
      tf.add(this.current, tf.mul(tf.div(numerators, tf.add(tf.sqrt(squares), epsilon)), a)),
    )
  }

  addMessage(a: number, m: Message): this {
    if (m.size !== this.size)
      throw new RangeError(`a vector of ${this.size} and a message of ${m.size} do not fit`)
    return this.replace(() => tf.add(this.current, tf.mul(tf.tensor1d(decodeMessage(m)), a)))
  }

  zeroAt(m: Message): this {
    if (m.size !== this.size)
      throw new RangeError(`a vector of ${this.size} and a message of ${m.size} do not fit`)
    const keepMask = new Float32Array(this.size).fill(1)
    forEachValue(m, (index) => {
      keepMask[index] = 0
    })
    return this.replace(() => tf.mul(this.current, tf.tensor1d(keepMask)))
  }

  set(w: Vector): this {
    const other = this.requireSameSize(w)
    return this.replace(() => tf.clone(other))
  }

  setPart(start: number, w: Vector, from: number, count: number): this {
    const end = start + count
    return this.replace(() =>
      tf.concat1d([
        ...(start > 0 ? [this.tensor.slice(0, start)] : []),
        (w as TfjsVector).tensor.slice(from, count),
        ...(end < this.size ? [this.tensor.slice(end)] : []),
      ]),
    )
  }

  zero(): this {
    return this.replace(() => tf.zeros([this.size]))
  }

  async sample(start: number, stride: number, count: number): Promise<Float32Array> {
    return takeStridedSample(await this.read(), start, stride, count)
  }

  async findLargeEntries(threshold: number, maxCount: number): Promise<Entries | null> {
    return findEntriesReaching(await this.read(), threshold, maxCount)
  }

  async read(): Promise<Float32Array> {
    // Some backends return a view of their own memory.
    return Float32Array.from(await this.current.data())
  }

  write(values: Float32Array): void {
    if (values.length !== this.size)
      throw new RangeError(`a vector of ${this.size} cannot take ${values.length} values`)
    // tfjs may keep the array that it gets, so this must be a copy.
    this.replace(() => tf.tensor1d(values.slice()))
  }

  /** Replaces the current tensor by another one of the right length. */
  adopt(tensor: tf.Tensor1D): this {
    this.current.dispose()
    this.current = tf.keep(tensor)
    return this
  }

  dispose(): void {
    this.current.dispose()
  }

  private requireSameSize(w: Vector): tf.Tensor1D {
    if (w.size !== this.size)
      throw new RangeError(`vectors of ${this.size} and ${w.size} do not fit`)
    return (w as TfjsVector).tensor
  }

  private replace(compute: () => tf.Tensor): this {
    return this.adopt(tf.tidy(compute) as tf.Tensor1D)
  }
}

export function createTfjsVectorSpace(size: number): VectorSpace {
  return { size, zeros: () => new TfjsVector(size) }
}
