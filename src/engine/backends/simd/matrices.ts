/*
 * Operations on the matrices within a vector, with the CPU's kernels: Muon's orthogonalization
 * (base/orthogonal.ts), and the products of low-rank compression (base/low-rank.ts).
 */

import { decodeFactors } from '../../base/factors.ts'
import type { LowRankMessage } from '../../base/message.ts'
import { NEWTON_SCHULZ } from '../../base/orthogonal.ts'
import type { GpuMath } from '../../base/vector.ts'
import type { Heap } from './heap.ts'

/**
 * Orthogonalizes the matrices within a vector in float32, and sets all its other entries to zero.
 */
export function orthogonalizeInHeap(
  heap: Heap,
  vector: { address: number; size: number },
  ...[matrices, getFactor, iterations]: Parameters<GpuMath['orthogonalize']>
): void {
  let previousEnd = 0
  for (const matrix of matrices.toSorted((a, b) => a.offset - b.offset)) {
    const { offset, rows, columns } = matrix
    const scratch = heap.allocate(heap.kernels.orthogonalScratch(rows, columns))
    heap.kernels.orthogonalize(
      vector.address + 4 * offset,
      rows,
      columns,
      getFactor(matrix),
      iterations,
      ...NEWTON_SCHULZ,
      scratch,
    )
    heap.release(scratch)
    heap.floats(vector.address, vector.size).fill(0, previousEnd, offset)
    previousEnd = offset + rows * columns
  }
  heap.floats(vector.address, vector.size).fill(0, previousEnd)
}

/** Returns a' b, for a [k, m] and b [k, n]. */
export function multiplyInHeap(
  heap: Heap,
  a: Float32Array,
  b: Float32Array,
  k: number,
): Float32Array {
  const size = (a.length / k) * (b.length / k)
  const address = heap.allocate(size)
  heap.floats(address, size).fill(0)
  addProduct(heap, address, 1, a, b, k)
  const product = heap.floats(address, size).slice()
  heap.release(address)
  return product
}

/** Adds a multiple of the message to the vector at this address. */
export function addFactorsInHeap(
  heap: Heap,
  address: number,
  factor: number,
  message: LowRankMessage,
): void {
  for (const { offset, rank, left, right } of decodeFactors(message))
    addProduct(heap, address + 4 * offset, factor, left, right, rank)
}

/** Adds a multiple of a' b to the matrix at this address. */
function addProduct(
  heap: Heap,
  address: number,
  factor: number,
  a: Float32Array,
  b: Float32Array,
  k: number,
): void {
  const [m, n] = [a.length / k, b.length / k]
  const [addressA, addressB] = [heap.allocate(a.length), heap.allocate(b.length)]
  heap.floats(addressA, a.length).set(a)
  heap.floats(addressB, b.length).set(b)
  heap.kernels.scale(addressA, factor, a.length)
  heap.kernels.multiplyTransposed(addressA, m, addressB, n, address, n, m, k, n, true)
  heap.release(addressB)
  heap.release(addressA)
}
