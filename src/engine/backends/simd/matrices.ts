/*
 * Muon's orthogonalization (base/orthogonal.ts) with the CPU's kernels. It is a Newton-Schulz
 * iteration, X <- a X + (b A + c A^2) X with A = X X^T.
 */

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
