/*
 * The operations of base/device.ts in WebAssembly memory, with SIMD kernels. An allocation is its
 * address in bytes.
 */

import { countHeaderWords } from '../../base/codes.ts'
import type {
  Entries,
  Product,
  ProductOperands,
  QuantizedBits,
  Reduction,
  Selection,
  Span,
  Term,
} from '../../base/device.ts'
import { createOperations, type Formula } from '../../base/formula.ts'
import { type Vector, VectorSpace } from '../../base/vector.ts'
import { findThreshold } from '../../compression/select.ts'
import { ArrayDevice, float32Operations } from '../plain/device.ts'
import { ElementwiseProgram, type Operand } from './elementwise.ts'
import type { Heap } from './heap.ts'

export const getAddress = ({ storage, offset }: Span) => (storage as number) + 4 * offset

export const createSimdVectorSpace = (size: number, heap: Heap) =>
  new VectorSpace(new SimdDevice(heap), size)

/** Copies the values of a vector in this memory, without waiting as `read` does. */
export const copyValues = (vector: Vector) =>
  (vector.space.device as SimdDevice).view(vector).slice()

export class SimdDevice extends ArrayDevice<number> {
  constructor(private readonly heap: Heap) {
    super()
  }

  allocate(size: number): number {
    return this.heap.allocate(size)
  }

  release(address: number): void {
    this.heap.release(address)
  }

  view(span: Span): Float32Array<ArrayBuffer> {
    return this.heap.floats(getAddress(span), span.size)
  }

  override assign(target: Span, formula: Formula, inputs: readonly (Span | number)[]): void {
    const { heap } = this
    const program = new ElementwiseProgram(heap.kernels)
    // What depends only on numbers is computed once, and not for each value.
    const operations = createOperations<Operand | number>(
      (name) => (a, b) =>
        typeof a === 'number' && typeof b === 'number'
          ? float32Operations[name](a, b)
          : program.call(heap.kernels[name], a, b),
    )
    const operands = inputs.map((input) => {
      if (typeof input === 'number') return input
      return input.size === 1 ? this.view(input)[0] : program.addArray(getAddress(input))
    })
    const result = formula(operations, ...operands)
    if (typeof result === 'number') return void this.view(target).fill(result)
    program.writeTo(getAddress(target), result)
    const scratch = heap.allocate(program.scratchSize)
    program.run(target.size, scratch)
    heap.release(scratch)
  }

  override reduce(target: Span<number>, reduction: Reduction, source: Span<number>): void {
    if (reduction !== 'norm') super.reduce(target, reduction, source)
    else this.view(target)[0] = this.heap.kernels.euclideanNorm(getAddress(source), source.size)
  }

  override sketch(target: Span, source: Span, seed: number): void {
    this.heap.kernels.sketch(getAddress(target), getAddress(source), source.size, seed)
  }

  override multiply(operands: ProductOperands<Span>, products: readonly Product[]): void {
    const { heap } = this
    for (const { rows, columns, depth, factor = 1, isSymmetric, out, a, b } of products) {
      // The kernel writes row by row. A transposed result is b' a'.
      const isSwapped = out.isTransposed ?? false
      const factors = [[operands.a, a] as const, [operands.b, b] as const].map(
        ([span, layout]) => ({
          address: getAddress(span) + 4 * layout.offset,
          isTransposed: (layout.isTransposed ?? false) !== isSwapped,
        }),
      )
      const [left, right] = isSwapped ? factors.reverse() : factors
      const [m, n] = isSwapped ? [columns, rows] : [rows, columns]
      const scratch = heap.allocate(heap.kernels.productScratch(m, depth, n))
      heap.kernels.addProduct(
        getAddress(operands.out) + 4 * out.offset,
        operands.scale * factor,
        left.address,
        left.isTransposed,
        right.address,
        right.isTransposed,
        operands.addendFactor,
        getAddress(operands.addend) + 4 * out.offset,
        m,
        depth,
        n,
        isSymmetric ?? false,
        scratch,
      )
      heap.release(scratch)
    }
  }

  override encode(target: Span, source: Span, bits: QuantizedBits, scale?: Span): void {
    const headers = getAddress(target)
    const codes = headers + 4 * countHeaderWords(source.size, bits)
    const minScale = scale ? this.view(scale)[0] : 0
    this.heap.kernels.quantize(getAddress(source), source.size, bits, minScale, headers, codes)
  }

  override async findLargest(source: Span, selection: Selection): Promise<Entries | null> {
    const { heap } = this
    const { maxCount } = selection
    const threshold = findThreshold(this.view(source), selection)
    const indices = heap.allocate(2 * maxCount)
    const values = indices + 4 * maxCount
    const count = heap.kernels.findLargeEntries(
      getAddress(source),
      source.size,
      threshold,
      maxCount,
      indices,
      values,
    )
    const entries = {
      indices: heap.integers(indices, count).slice(),
      values: heap.floats(values, count).slice(),
    }
    heap.release(indices)
    return count > maxCount ? null : entries
  }

  override add(target: Span, keep: number, term?: Term): void {
    const { kernels } = this.heap
    const [address, { size }] = [getAddress(target), target]
    if (keep === 0 && term?.factor === 1 && !term.bits)
      return this.view(target).set(this.view(term.source))
    if (keep === 0) this.view(target).fill(0)
    else if (keep !== 1) kernels.scale(address, keep, size)
    if (!term) return
    const { factor, bits } = term
    const source = getAddress(term.source)
    if (!bits) kernels.addScaled(address, factor, source, size)
    else
      kernels.addCodes(
        address,
        factor,
        size,
        bits,
        source,
        source + 4 * countHeaderWords(size, bits),
      )
  }
}
