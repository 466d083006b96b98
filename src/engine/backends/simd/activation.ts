import { type Activation, activate, arithmeticOf } from '../../models/activations.ts'
import type { Kernels } from './heap.ts'

/**
 * number of values that go through a whole formula at once, so that its intermediate results stay
 * in the cache
 */
const BLOCK = 1_024
/** The first operands are the blocks of x, dy and the result. All others are blocks in scratch. */
const [X, DY, RESULT] = [{ slot: 0 }, { slot: 1 }, { slot: 2 }]

type Operand = typeof X

/**
 * Compiles a row of the table of activations into calls of kernels: y = f(x), or y = dy f'(x)
 * unless `dy` is 0. All three are addresses.
 */
export function activationOf(
  activation: Activation,
  k: Kernels,
  [x, dy, y]: number[],
  size: number,
) {
  let slots = RESULT.slot + 1
  const constants = new Map<number, Operand>()
  const calls: { kernel: Kernels['add']; a: Operand; b: Operand; to: Operand }[] = []
  function operandOf(value: Operand | number): Operand {
    if (typeof value !== 'number') return value
    if (!constants.has(value)) constants.set(value, { slot: slots++ })
    return constants.get(value) as Operand
  }
  function call(kernel: Kernels['add'], a: Operand | number, b: Operand | number): Operand {
    const to = { slot: slots++ }
    calls.push({ kernel, a: operandOf(a), b: operandOf(b), to })
    return to
  }
  const arithmetic = arithmeticOf<Operand>(
    (operation, a, b) => call(k[operation], a, b),
    (a) => call((from, _, to, count) => k.exponentiate(from, to, 1, 0, count), a, a),
  )
  activate(arithmetic, activation, X, dy ? DY : undefined).slot = RESULT.slot
  return {
    scratch: slots * BLOCK,
    run({ scratch }: { scratch: number }) {
      const places = Array.from({ length: slots }, (_, slot) => scratch + 4 * BLOCK * slot)
      for (const [value, { slot }] of constants)
        k.fillWith(places[slot], value, Math.min(BLOCK, size))
      for (let first = 0; first < size; first += BLOCK) {
        places[X.slot] = x + 4 * first
        places[DY.slot] = dy + 4 * first
        places[RESULT.slot] = y + 4 * first
        for (const { kernel, a, b, to } of calls)
          kernel(places[a.slot], places[b.slot], places[to.slot], Math.min(BLOCK, size - first))
      }
    },
  }
}
