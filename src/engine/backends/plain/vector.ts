/*
 * A `Vector` in an ordinary array (base/vector.ts describes each method), and the functions that
 * other backends use on values that they have read back.
 */

import { forEachValue, type Message } from '../../base/message.ts'
import { computeSketch } from '../../base/sketch.ts'
import type { Entries, Vector, VectorSpace } from '../../base/vector.ts'

/**
 * A vector in a plain array, with the roundings of float32 arithmetic. It is for vectors of a few
 * values, for which a compute backend costs more time than it saves, and for pages that should work
 * without a backend.
 */
class PlainVector implements Vector {
  private readonly values: Float32Array

  constructor(readonly size: number) {
    this.values = new Float32Array(size)
  }

  scale(a: number): this {
    return this.scalePart(a, 0, this.size)
  }

  scalePart(a: number, start: number, count: number): this {
    const factor = Math.fround(a)
    for (let i = start; i < start + count; i++) this.values[i] *= factor
    return this
  }

  add(a: number, w: Vector): this {
    const other = this.requireSameSize(w)
    const factor = Math.fround(a)
    for (let i = 0; i < this.size; i++) this.values[i] += Math.fround(factor * other[i])
    return this
  }

  addSquare(a: number, w: Vector): this {
    const other = this.requireSameSize(w)
    const factor = Math.fround(a)
    for (let i = 0; i < this.size; i++)
      this.values[i] += Math.fround(factor * Math.fround(other[i] * other[i]))
    return this
  }

  addRatio(a: number, u: Vector, w: Vector, epsilon: number): this {
    const [numerators, squares] = [this.requireSameSize(u), this.requireSameSize(w)]
    const [factor, roundedEpsilon] = [Math.fround(a), Math.fround(epsilon)]
    for (let i = 0; i < this.size; i++) {
      const ratio = Math.fround(
        numerators[i] / Math.fround(Math.fround(Math.sqrt(squares[i])) + roundedEpsilon),
      )
      this.values[i] += Math.fround(factor * ratio)
    }
    return this
  }

  addMessage(a: number, message: Message): this {
    if (message.size !== this.size)
      throw new RangeError(`a vector of ${this.size} and a message of ${message.size} do not fit`)
    const factor = Math.fround(a)
    forEachValue(message, (index, value) => {
      this.values[index] += Math.fround(factor * value)
    })
    return this
  }

  zeroAt(message: Message): this {
    if (message.size !== this.size)
      throw new RangeError(`a vector of ${this.size} and a message of ${message.size} do not fit`)
    forEachValue(message, (index) => {
      this.values[index] = 0
    })
    return this
  }

  set(w: Vector): this {
    this.values.set(this.requireSameSize(w))
    return this
  }

  setPart(start: number, w: Vector, from: number, count: number): this {
    this.values.set((w as PlainVector).values.subarray(from, from + count), start)
    return this
  }

  zero(): this {
    this.values.fill(0)
    return this
  }

  async sample(start: number, stride: number, count: number): Promise<Float32Array> {
    return takeStridedSample(await this.read(), start, stride, count)
  }

  sketchInto(out: Vector, start: number, seed: number): void {
    const { values } = out as PlainVector
    values.set(computeSketch(this.values, seed), start)
  }

  async findLargeEntries(threshold: number, maxCount: number): Promise<Entries | null> {
    return findEntriesReaching(await this.read(), threshold, maxCount)
  }

  async read(): Promise<Float32Array> {
    return this.values.slice()
  }

  write(values: Float32Array): void {
    if (values.length !== this.size)
      throw new RangeError(`a vector of ${this.size} cannot take ${values.length} values`)
    this.values.set(values)
  }

  dispose(): void {
    // The garbage collector frees the array.
  }

  private requireSameSize(w: Vector): Float32Array {
    if (w.size !== this.size)
      throw new RangeError(`vectors of ${this.size} and ${w.size} do not fit`)
    return (w as PlainVector).values
  }
}

export function createPlainVectorSpace(size: number): VectorSpace {
  return { size, zeros: () => new PlainVector(size) }
}

/** Returns `count` values, `stride` apart, wrapping around at the end. */
export function takeStridedSample(
  values: Float32Array,
  start: number,
  stride: number,
  count: number,
): Float32Array {
  const sample = new Float32Array(count)
  for (let i = 0; i < count; i++) sample[i] = values[(start + i * stride) % values.length]
  return sample
}

/**
 * Returns the entries other than zero whose magnitude is at least the threshold, or null if there
 * are more than `maxCount`.
 */
export function findEntriesReaching(
  values: Float32Array,
  threshold: number,
  maxCount: number,
): Entries | null {
  const indices = new Uint32Array(maxCount)
  let count = 0
  for (let i = 0; i < values.length; i++) {
    const magnitude = Math.abs(values[i])
    if (!(magnitude >= threshold) || magnitude === 0) continue
    if (count === maxCount) return null
    indices[count++] = i
  }
  const foundIndices = indices.slice(0, count)
  return {
    indices: foundIndices,
    values: Float32Array.from(foundIndices, (index) => values[index]),
  }
}
