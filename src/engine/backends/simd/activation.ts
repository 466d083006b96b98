/*
 * Computes an activation function on the CPU. Its formula (models/activations.ts) is traced into a
 * list of elementwise kernel calls, which then runs over the input block by block. Each operand of
 * a call is a slot, which stands for the address of one block.
 */

import { type Activation, activate, createArithmetic } from '../../models/activations.ts'
import type { Kernels } from './heap.ts'

/**
 * The number of values that go through a whole formula at once, so that its intermediate results
 * stay in the cache.
 */
const BLOCK_SIZE = 1_024
/**
 * The first three slots are the blocks of x, dy and the result. All others are blocks in scratch
 * memory.
 */
const [X, DY, RESULT] = [{ slot: 0 }, { slot: 1 }, { slot: 2 }]

type Operand = typeof X

/**
 * Returns the operation that computes y = f(x), or y = dy f'(x) unless `dy` is 0. All three are
 * addresses.
 */
export function bindActivation(
  activation: Activation,
  kernels: Kernels,
  [x, dy, y]: number[],
  size: number,
) {
  let slotCount = RESULT.slot + 1
  const constantSlots = new Map<number, Operand>()
  const calls: { kernel: Kernels['add']; a: Operand; b: Operand; to: Operand }[] = []
  function toOperand(value: Operand | number): Operand {
    if (typeof value !== 'number') return value
    if (!constantSlots.has(value)) constantSlots.set(value, { slot: slotCount++ })
    return constantSlots.get(value) as Operand
  }
  function traceCall(kernel: Kernels['add'], a: Operand | number, b: Operand | number): Operand {
    const output = { slot: slotCount++ }
    calls.push({ kernel, a: toOperand(a), b: toOperand(b), to: output })
    return output
  }
  const arithmetic = createArithmetic<Operand>(
    (operation, a, b) => traceCall(kernels[operation], a, b),
    (a) =>
      traceCall((from, _, output, count) => kernels.exponentiate(from, output, 1, 0, count), a, a),
  )
  const lastOutput = activate(arithmetic, activation, X, dy ? DY : undefined)
  lastOutput.slot = RESULT.slot // The last call writes straight to the result.
  return {
    scratch: slotCount * BLOCK_SIZE,
    run({ scratch }: { scratch: number }) {
      const slotAddresses = Array.from(
        { length: slotCount },
        (_, slot) => scratch + 4 * BLOCK_SIZE * slot,
      )
      for (const [value, { slot }] of constantSlots)
        kernels.fillWith(slotAddresses[slot], value, Math.min(BLOCK_SIZE, size))
      for (let first = 0; first < size; first += BLOCK_SIZE) {
        slotAddresses[X.slot] = x + 4 * first
        slotAddresses[DY.slot] = dy + 4 * first
        slotAddresses[RESULT.slot] = y + 4 * first
        for (const { kernel, a, b, to: output } of calls)
          kernel(
            slotAddresses[a.slot],
            slotAddresses[b.slot],
            slotAddresses[output.slot],
            Math.min(BLOCK_SIZE, size - first),
          )
      }
    },
  }
}
