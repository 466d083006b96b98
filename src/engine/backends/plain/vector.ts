/* Vectors in ordinary arrays, and what other backends do with values that they have on the host. */

import { eachValue, type Message } from '../../base/message.ts'
import { sketchOf } from '../../base/sketch.ts'
import type { Entries, Vector, VectorSpace } from '../../base/vector.ts'

/**
 * A vector in a plain array, with the roundings of float32 arithmetic. It is for vectors of a few
 * values, for which a device costs more time than it saves, and for pages that should work without
 * one.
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
    const other = this.other(w)
    const factor = Math.fround(a)
    for (let i = 0; i < this.size; i++) this.values[i] += Math.fround(factor * other[i])
    return this
  }

  addSquare(a: number, w: Vector): this {
    const other = this.other(w)
    const factor = Math.fround(a)
    for (let i = 0; i < this.size; i++)
      this.values[i] += Math.fround(factor * Math.fround(other[i] * other[i]))
    return this
  }

  addRatio(a: number, u: Vector, w: Vector, epsilon: number): this {
    const [above, below] = [this.other(u), this.other(w)]
    const [factor, least] = [Math.fround(a), Math.fround(epsilon)]
    for (let i = 0; i < this.size; i++) {
      const ratio = Math.fround(above[i] / Math.fround(Math.fround(Math.sqrt(below[i])) + least))
      this.values[i] += Math.fround(factor * ratio)
    }
    return this
  }

  addMessage(a: number, m: Message): this {
    if (m.size !== this.size)
      throw new RangeError(`a vector of ${this.size} and a message of ${m.size} do not fit`)
    const factor = Math.fround(a)
    eachValue(m, (index, value) => {
      this.values[index] += Math.fround(factor * value)
    })
    return this
  }

  zeroAt(m: Message): this {
    if (m.size !== this.size)
      throw new RangeError(`a vector of ${this.size} and a message of ${m.size} do not fit`)
    eachValue(m, (index) => {
      this.values[index] = 0
    })
    return this
  }

  set(w: Vector): this {
    this.values.set(this.other(w))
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
    return sampleOf(await this.read(), start, stride, count)
  }

  sketchInto(out: Vector, start: number, seed: number): void {
    const { values } = out as PlainVector
    values.set(sketchOf(this.values, seed), start)
  }

  async reaching(threshold: number, most: number): Promise<Entries | null> {
    return reachingOf(await this.read(), threshold, most)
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

  private other(w: Vector): Float32Array {
    if (w.size !== this.size)
      throw new RangeError(`vectors of ${this.size} and ${w.size} do not fit`)
    return (w as PlainVector).values
  }
}

export function plainVectors(size: number): VectorSpace {
  return { size, zeros: () => new PlainVector(size) }
}

/** Does `Vector.sample` for values on the host. */
export function sampleOf(
  values: Float32Array,
  start: number,
  stride: number,
  count: number,
): Float32Array {
  const sample = new Float32Array(count)
  for (let i = 0; i < count; i++) sample[i] = values[(start + i * stride) % values.length]
  return sample
}

/** Does `Vector.reaching` for values on the host. */
export function reachingOf(values: Float32Array, threshold: number, most: number): Entries | null {
  const indices = new Uint32Array(most)
  let count = 0
  for (let i = 0; i < values.length; i++) {
    const magnitude = Math.abs(values[i])
    if (!(magnitude >= threshold) || magnitude === 0) continue
    if (count === most) return null
    indices[count++] = i
  }
  const kept = indices.slice(0, count)
  return { indices: kept, values: Float32Array.from(kept, (index) => values[index]) }
}
