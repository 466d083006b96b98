/*
 * Computes a formula on the CPU. It is traced into a list of elementwise kernel calls, which then
 * runs over the arrays block by block.
 */

import type { Kernels } from './heap.ts'

/**
 * The number of values that go through a whole formula at once, so that its intermediate results
 * stay in the cache.
 */
const BLOCK_SIZE = 1_024

/** The current block of an array, or else a block of scratch memory, which may hold a constant. */
export interface Operand {
  array?: number
  constant?: number
  address: number
}

type Kernel = Kernels['add']

export class ElementwiseProgram {
  private readonly operands: Operand[] = []
  private readonly calls: { kernel: Kernel; a: Operand; b: Operand; result: Operand }[] = []

  constructor(private readonly kernels: Kernels) {}

  /** The number of floats that `run` needs as scratch memory. */
  get scratchSize(): number {
    return this.operands.length * BLOCK_SIZE
  }

  addArray(address: number): Operand {
    return this.addOperand({ array: address })
  }

  call(kernel: Kernel, a: Operand | number, b: Operand | number): Operand {
    const [first, second] = [a, b].map((value) =>
      typeof value === 'number' ? this.addOperand({ constant: value }) : value,
    )
    const result = this.addOperand({})
    this.calls.push({ kernel, a: first, b: second, result })
    return result
  }

  /** Makes the last call, which gave this result, write to an array. */
  writeTo(address: number, result: Operand): void {
    result.array = address
  }

  run(size: number, scratch: number): void {
    for (const [index, operand] of this.operands.entries()) {
      operand.address = scratch + 4 * BLOCK_SIZE * index
      if (operand.constant !== undefined)
        this.kernels.fillWith(operand.address, operand.constant, Math.min(BLOCK_SIZE, size))
    }
    for (let first = 0; first < size; first += BLOCK_SIZE) {
      for (const operand of this.operands)
        if (operand.array !== undefined) operand.address = operand.array + 4 * first
      for (const { kernel, a, b, result } of this.calls)
        kernel(a.address, b.address, result.address, Math.min(BLOCK_SIZE, size - first))
    }
  }

  private addOperand(content: Omit<Operand, 'address'>): Operand {
    const operand = { array: content.array, constant: content.constant, address: 0 }
    this.operands.push(operand)
    return operand
  }
}
