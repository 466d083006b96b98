import { codesStart, GROUP, isCoded, valuesLength } from '../../base/codes.ts'
import { type Coded, eachValue, type FewerBits, type Message } from '../../base/message.ts'
import type { Entries, Vector, VectorSpace } from '../../base/vector.ts'
import { sampleOf } from '../plain/vector.ts'
import type { Heap } from './heap.ts'
import { int16NewtonSchulz, orthogonalizeIn, productsIn } from './matrices.ts'

/** Messages are decoded and added this many values at a time, which stay in the cache. */
const STRETCH = 256 * GROUP

/** A vector in the kernels' memory. */
export class SimdVector implements Vector {
  /** address of the first value in bytes */
  readonly address: number

  constructor(
    readonly size: number,
    private readonly heap: Heap,
  ) {
    this.address = heap.allocate(size)
    this.zero()
  }

  scale(a: number): this {
    this.heap.kernels.scale(this.address, a, this.size)
    return this
  }

  scalePart(a: number, start: number, count: number): this {
    this.heap.kernels.scale(this.address + 4 * start, a, count)
    return this
  }

  add(a: number, w: Vector): this {
    this.heap.kernels.addScaled(this.address, a, this.other(w).address, this.size)
    return this
  }

  addSquare(a: number, w: Vector): this {
    this.heap.kernels.addSquare(this.address, a, this.other(w).address, this.size)
    return this
  }

  addRatio(a: number, u: Vector, w: Vector, epsilon: number): this {
    this.heap.kernels.addRatio(
      this.address,
      a,
      this.other(u).address,
      this.other(w).address,
      epsilon,
      this.size,
    )
    return this
  }

  addMessage(a: number, m: Message): this {
    const values = this.valuesFor(m)
    if (m.kind === 'dense') return this.addDense(a, m)
    const factor = Math.fround(a)
    eachValue(m, (index, value) => {
      values[index] += Math.fround(factor * value)
    })
    return this
  }

  async codes(bits: FewerBits): Promise<Uint8Array> {
    const { heap, address, size } = this
    const out = heap.allocate(Math.ceil(valuesLength(size + GROUP, bits) / 4))
    heap.kernels.quantize(address, size, bits, out, out + codesStart(size, bits))
    const codes = heap.bytes(out, valuesLength(size, bits)).slice()
    heap.release(out)
    return codes
  }

  zeroAt(m: Message): this {
    const values = this.valuesFor(m)
    eachValue(m, (index) => {
      values[index] = 0
    })
    return this
  }

  set(w: Vector): this {
    this.values().set(this.other(w).values())
    return this
  }

  setPart(start: number, w: Vector, from: number, count: number): this {
    this.values().set((w as SimdVector).values().subarray(from, from + count), start)
    return this
  }

  zero(): this {
    this.values().fill(0)
    return this
  }

  async sample(start: number, stride: number, count: number): Promise<Float32Array> {
    return sampleOf(this.values(), start, stride, count)
  }

  sketchInto(out: Vector, start: number, seed: number): void {
    this.heap.kernels.sketch((out as SimdVector).address + 4 * start, this.address, this.size, seed)
  }

  async reaching(threshold: number, most: number): Promise<Entries | null> {
    const { heap, address, size } = this
    const buffer = heap.allocate(2 * most)
    const count = heap.kernels.reaching(address, size, threshold, most, buffer, buffer + 4 * most)
    const entries = {
      indices: heap.integers(buffer, count).slice(),
      values: heap.floats(buffer + 4 * most, count).slice(),
    }
    heap.release(buffer)
    return count > most ? null : entries
  }

  async read(into?: Float32Array): Promise<Float32Array> {
    into?.set(this.values())
    return into ?? this.copy()
  }

  copy(): Float32Array<ArrayBuffer> {
    return this.values().slice()
  }

  write(values: Float32Array): void {
    if (values.length !== this.size)
      throw new RangeError(`a vector of ${this.size} cannot take ${values.length} values`)
    this.values().set(values)
  }

  dispose(): void {
    this.heap.release(this.address)
  }

  private addDense(a: number, m: Extract<Message, { kind: 'dense' }>): this {
    const { heap, size } = this
    const [sum, term, codes] = [0, 1, 2].map(() => heap.allocate(STRETCH))
    for (let first = 0; first < size; first += STRETCH) {
      const count = Math.min(STRETCH, size - first)
      if (m.terms) heap.floats(sum, count).fill(0)
      else if (isCoded(m)) this.decode(m, first, sum, codes)
      else heap.floats(sum, count).set(m.values.subarray(first, first + count))
      for (const { weight, message } of m.terms ?? []) {
        this.decode(message, first, term, codes)
        heap.kernels.addInDoubles(sum, weight, term, count)
      }
      heap.kernels.addScaled(this.address + 4 * first, a, sum, count)
    }
    for (const address of [codes, term, sum]) heap.release(address)
    return this
  }

  /** Decodes the stretch that begins at `first`. */
  private decode({ size, bits, codes }: Coded, first: number, into: number, scratch: number): void {
    const count = Math.min(STRETCH, size - first)
    const headers = codes.subarray(codesStart(first, bits), codesStart(first + count, bits))
    const start = codesStart(size, bits) + (first * bits) / 8
    const copy = this.heap.bytes(scratch, valuesLength(count, bits))
    copy.set(headers)
    copy.set(codes.subarray(start, start + copy.length - headers.length), headers.length)
    this.heap.kernels.dequantize(into, count, bits, scratch, scratch + headers.length)
  }

  private values(): Float32Array<ArrayBuffer> {
    return this.heap.floats(this.address, this.size)
  }

  private valuesFor(m: Message): Float32Array {
    if (m.size !== this.size)
      throw new RangeError(`a vector of ${this.size} and a message of ${m.size} do not fit`)
    return this.values()
  }

  private other(w: Vector): SimdVector {
    if (w.size !== this.size)
      throw new RangeError(`vectors of ${this.size} and ${w.size} do not fit`)
    return w as SimdVector
  }
}

export function simdVectors(size: number, heap: Heap): VectorSpace {
  return {
    size,
    zeros: () => new SimdVector(size, heap),
    orthogonalize: (v, ...how) => orthogonalizeIn(heap, v as SimdVector, ...how),
    products: productsIn(heap),
    ...(heap.usesIntegers && { newtonSchulz: int16NewtonSchulz(heap) }),
  }
}
