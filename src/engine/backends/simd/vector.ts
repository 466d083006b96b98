/*
 * The CPU backend's `Vector` (base/vector.ts describes each method). Its values lie in WebAssembly
 * memory, where SIMD kernels work on them.
 */

import { CODE_GROUP_SIZE, countValueBytes, getCodesOffset, isCoded } from '../../base/codes.ts'
import {
  type CodedMessage,
  forEachValue,
  type Message,
  type QuantizedBits,
} from '../../base/message.ts'
import type { Entries, Vector, VectorSpace } from '../../base/vector.ts'
import { takeStridedSample } from '../plain/vector.ts'
import type { Heap } from './heap.ts'
import { addFactorsInHeap, multiplyInHeap, orthogonalizeInHeap } from './matrices.ts'

/** Messages are decoded and added this many values at a time, which stay in the cache. */
const CHUNK_SIZE = 256 * CODE_GROUP_SIZE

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
    this.heap.kernels.addScaled(this.address, a, this.requireSameSize(w).address, this.size)
    return this
  }

  addSquare(a: number, w: Vector): this {
    this.heap.kernels.addSquare(this.address, a, this.requireSameSize(w).address, this.size)
    return this
  }

  addRatio(a: number, u: Vector, w: Vector, epsilon: number): this {
    this.heap.kernels.addRatio(
      this.address,
      a,
      this.requireSameSize(u).address,
      this.requireSameSize(w).address,
      epsilon,
      this.size,
    )
    return this
  }

  addMessage(a: number, message: Message): this {
    const values = this.getValuesForMessage(message)
    if (message.kind === 'low-rank') {
      addFactorsInHeap(this.heap, this.address, a, message)
      return this
    }
    if (message.kind === 'dense' && message.lowRankTerms) {
      for (const term of message.lowRankTerms) this.addMessage(a * term.weight, term.message)
      return this
    }
    if (message.kind === 'dense') return this.addDense(a, message)
    const factor = Math.fround(a)
    forEachValue(message, (index, value) => {
      values[index] += Math.fround(factor * value)
    })
    return this
  }

  async codes(bits: QuantizedBits): Promise<Uint8Array> {
    const { heap, address, size } = this
    const out = heap.allocate(Math.ceil(countValueBytes(size + CODE_GROUP_SIZE, bits) / 4))
    heap.kernels.quantize(address, size, bits, out, out + getCodesOffset(size, bits))
    const codes = heap.bytes(out, countValueBytes(size, bits)).slice()
    heap.release(out)
    return codes
  }

  multiplyTransposed(a: Float32Array, b: Float32Array, k: number): Float32Array {
    return multiplyInHeap(this.heap, a, b, k)
  }

  zeroAt(message: Message): this {
    const values = this.getValuesForMessage(message)
    forEachValue(message, (index) => {
      values[index] = 0
    })
    return this
  }

  set(w: Vector): this {
    this.values().set(this.requireSameSize(w).values())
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
    return takeStridedSample(this.values(), start, stride, count)
  }

  sketchInto(out: Vector, start: number, seed: number): void {
    this.heap.kernels.sketch((out as SimdVector).address + 4 * start, this.address, this.size, seed)
  }

  async findLargeEntries(threshold: number, maxCount: number): Promise<Entries | null> {
    const { heap, address, size } = this
    const buffer = heap.allocate(2 * maxCount)
    const count = heap.kernels.findLargeEntries(
      address,
      size,
      threshold,
      maxCount,
      buffer,
      buffer + 4 * maxCount,
    )
    const entries = {
      indices: heap.integers(buffer, count).slice(),
      values: heap.floats(buffer + 4 * maxCount, count).slice(),
    }
    heap.release(buffer)
    return count > maxCount ? null : entries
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

  /**
   * Adds a times a dense message, chunk by chunk. The message is plain values, quantized codes, or
   * a weighted sum (`terms`) of quantized messages.
   */
  private addDense(a: number, message: Extract<Message, { kind: 'dense' }>): this {
    const { heap, size } = this
    const [sumAddress, termAddress, codesAddress] = [0, 1, 2].map(() => heap.allocate(CHUNK_SIZE))
    for (let first = 0; first < size; first += CHUNK_SIZE) {
      const count = Math.min(CHUNK_SIZE, size - first)
      if (message.terms) heap.floats(sumAddress, count).fill(0)
      else if (isCoded(message)) this.decode(message, first, sumAddress, codesAddress)
      else heap.floats(sumAddress, count).set(message.values.subarray(first, first + count))
      for (const { weight, message: term } of message.terms ?? []) {
        this.decode(term, first, termAddress, codesAddress)
        heap.kernels.addInDoubles(sumAddress, weight, termAddress, count)
      }
      heap.kernels.addScaled(this.address + 4 * first, a, sumAddress, count)
    }
    for (const address of [codesAddress, termAddress, sumAddress]) heap.release(address)
    return this
  }

  /** Dequantizes the chunk that begins at `first`. Its codes are first copied to `scratchAddress`. */
  private decode(
    { size, bits, codes }: CodedMessage,
    first: number,
    targetAddress: number,
    scratchAddress: number,
  ): void {
    const count = Math.min(CHUNK_SIZE, size - first)
    const headers = codes.subarray(getCodesOffset(first, bits), getCodesOffset(first + count, bits))
    const start = getCodesOffset(size, bits) + (first * bits) / 8
    const heapCodes = this.heap.bytes(scratchAddress, countValueBytes(count, bits))
    heapCodes.set(headers)
    heapCodes.set(codes.subarray(start, start + heapCodes.length - headers.length), headers.length)
    this.heap.kernels.dequantize(
      targetAddress,
      count,
      bits,
      scratchAddress,
      scratchAddress + headers.length,
    )
  }

  private values(): Float32Array<ArrayBuffer> {
    return this.heap.floats(this.address, this.size)
  }

  private getValuesForMessage(message: Message): Float32Array {
    if (message.size !== this.size)
      throw new RangeError(`a vector of ${this.size} and a message of ${message.size} do not fit`)
    return this.values()
  }

  private requireSameSize(w: Vector): SimdVector {
    if (w.size !== this.size)
      throw new RangeError(`vectors of ${this.size} and ${w.size} do not fit`)
    return w as SimdVector
  }
}

export function createSimdVectorSpace(size: number, heap: Heap): VectorSpace {
  return {
    size,
    zeros: () => new SimdVector(size, heap),
    orthogonalize: (v, ...options) => orthogonalizeInHeap(heap, v as SimdVector, ...options),
  }
}
