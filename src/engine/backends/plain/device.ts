/*
 * The operations of base/device.ts on plain arrays. They are for vectors of a few values, for pages
 * that should work without a backend, and for TensorFlow.js. They are also the reference for the
 * kernels of the other devices.
 */

import { fromDeviceWords, toDeviceWords } from '../../base/codes.ts'
import {
  type Device,
  type Entries,
  type Matrix,
  MIN_REMAINING_NORM,
  type Product,
  type ProductOperands,
  type QuantizedBits,
  type Reduction,
  type Selection,
  type Span,
  type Term,
} from '../../base/device.ts'
import { createOperations, type Formula, operationsOnNumbers } from '../../base/formula.ts'
import { multiplyArrays } from '../../base/products.ts'
import { computeSketch } from '../../base/sketch.ts'
import { euclideanNorm } from '../../base/sums.ts'
import { VectorSpace } from '../../base/vector.ts'
import { quantizeValues } from '../../compression/quantizer.ts'
import { findThreshold, gatherValues } from '../../compression/select.ts'

export const float32Operations = createOperations<number>((name) => {
  const operation = operationsOnNumbers[name]
  return (a, b) => Math.fround(operation(Math.fround(a), Math.fround(b)))
})

/** A device in main memory. A subclass says where its arrays are, and may have faster operations. */
export abstract class ArrayDevice<Storage> implements Device<Storage> {
  protected readonly operations = float32Operations
  /** Rounds to the precision of the arrays. */
  protected readonly round: (x: number) => number = Math.fround

  abstract allocate(size: number): Storage
  abstract release(storage: Storage): void
  /** Returns the values in place. They are valid until the next allocation. */
  abstract view(span: Span<Storage>): Float32Array

  write(target: Span<Storage>, values: Float32Array): void {
    this.view(target).set(values)
  }

  readLater(source: Span<Storage>, into?: Float32Array) {
    into?.set(this.view(source))
    const copy = into ?? this.view(source).slice()
    return async () => copy
  }

  assign(target: Span<Storage>, formula: Formula, inputs: readonly (Span<Storage> | number)[]) {
    const values = this.view(target)
    const arrays = inputs.map((input) => (typeof input === 'number' ? [input] : this.view(input)))
    for (let k = 0; k < values.length; k++)
      values[k] = formula(this.operations, ...arrays.map((array) => array[k % array.length]))
  }

  reduce(target: Span<Storage>, reduction: Reduction, source: Span<Storage>): void {
    const values = this.view(source)
    let result = 0
    if (reduction === 'norm') result = euclideanNorm(values)
    else if (reduction === 'sum of magnitudes')
      for (let k = 0; k < values.length; k++) result += Math.abs(values[k])
    else for (let k = 0; k < values.length; k++) result = Math.max(result, Math.abs(values[k]))
    this.view(target)[0] = result
  }

  sketch(target: Span<Storage>, source: Span<Storage>, seed: number): void {
    this.write(target, computeSketch(this.view(source), seed))
  }

  multiply(operands: ProductOperands<Span<Storage>>, products: readonly Product[]): void {
    const [out, a, b, addend] = [operands.out, operands.a, operands.b, operands.addend].map(
      (span) => this.view(span),
    )
    multiplyArrays({ ...operands, out, a, b, addend }, products)
  }

  orthonormalize(target: Span<Storage>, matrices: readonly Matrix[]): void {
    const values = this.view(target)
    for (const { offset, rows, columns } of matrices)
      orthonormalizeRows(values.subarray(offset, offset + rows * columns), columns)
  }

  encode(target: Span<Storage>, source: Span<Storage>, bits: QuantizedBits, scale?: Span<Storage>) {
    const codes = quantizeValues(this.view(source).slice(), bits, scale && this.view(scale)[0])
    this.write(target, toDeviceWords({ size: source.size, bits, codes }))
  }

  async findLargest(source: Span<Storage>, selection: Selection): Promise<Entries | null> {
    const values = this.view(source)
    const threshold = findThreshold(values, selection)
    const positions: number[] = []
    for (let k = 0; k < values.length; k++)
      if (values[k] !== 0 && Math.abs(values[k]) >= threshold) positions.push(k)
    if (positions.length > selection.maxCount) return null
    const indices = Uint32Array.from(positions)
    return { indices, values: gatherValues(values, indices) }
  }

  add(target: Span<Storage>, keep: number, term?: Term<Storage>): void {
    const { round } = this
    const values = this.view(target)
    if (keep === 0) values.fill(0)
    else if (keep !== 1) for (let k = 0; k < values.length; k++) values[k] *= round(keep)
    if (!term) return
    const [factor, words] = [round(term.factor), this.view(term.source)]
    const addend = term.bits ? fromDeviceWords(words.slice(), target.size, term.bits).values : words
    for (let k = 0; k < values.length; k++) values[k] += round(factor * addend[k])
  }

  scatter(target: Span<Storage>, keep: 0 | 1, factor: number, { indices, values }: Entries): void {
    const { round } = this
    const sums = this.view(target)
    for (let k = 0; k < indices.length; k++)
      sums[indices[k]] = (keep && sums[indices[k]]) + (factor && round(round(factor) * values[k]))
  }
}

class PlainDevice extends ArrayDevice<Float32Array> {
  allocate(size: number): Float32Array {
    return new Float32Array(size)
  }

  release(): void {
    // The garbage collector frees the array.
  }

  view({ storage, offset, size }: Span<Float32Array>): Float32Array {
    return storage.subarray(offset, offset + size)
  }
}

export const plainDevice = new PlainDevice()

export const createPlainVectorSpace = (size: number) => new VectorSpace(plainDevice, size)

/** For a reference that rounds as little as possible. Its arrays only claim to be float32. */
class Float64Device extends PlainDevice {
  protected override readonly operations = createOperations<number>(
    (name) => operationsOnNumbers[name],
  )
  protected override readonly round = (x: number) => x

  override allocate(size: number): Float32Array {
    return new Float64Array(size) as unknown as Float32Array
  }
}

export const createFloat64VectorSpace = (size: number) => new VectorSpace(new Float64Device(), size)

function orthonormalizeRows(matrix: Float32Array, columns: number): void {
  for (let start = 0; start < matrix.length; start += columns) {
    const row = matrix.subarray(start, start + columns)
    const normBefore = euclideanNorm(row)
    for (let other = 0; other < start; other += columns) {
      let overlap = 0
      for (let k = 0; k < columns; k++) overlap += row[k] * matrix[other + k]
      for (let k = 0; k < columns; k++) row[k] -= overlap * matrix[other + k]
    }
    const norm = euclideanNorm(row)
    const factor = norm > MIN_REMAINING_NORM * normBefore ? 1 / norm : 0
    for (let k = 0; k < columns; k++) row[k] *= factor
  }
}
