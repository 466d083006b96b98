import { type Activation, activate, createArithmetic } from '../../models/activations.ts'
import { ElementwiseProgram, type Operand } from './elementwise.ts'
import type { Kernels } from './heap.ts'

/**
 * Returns the operation that computes y = f(x), or y = dy f'(x) unless `dy` is 0. All three are
 * addresses, and f is a formula of models/activations.ts.
 */
export function bindActivation(
  activation: Activation,
  kernels: Kernels,
  [x, dy, y]: number[],
  size: number,
) {
  const program = new ElementwiseProgram(kernels)
  const arithmetic = createArithmetic<Operand>(
    (operation, a, b) => program.call(kernels[operation], a, b),
    (a) => program.call((from, _, to, count) => kernels.exponentiate(from, to, 1, 0, count), a, a),
  )
  const gradient = dy ? program.addArray(dy) : undefined
  program.writeTo(y, activate(arithmetic, activation, program.addArray(x), gradient))
  return {
    scratch: program.scratchSize,
    run: ({ scratch }: { scratch: number }) => program.run(size, scratch),
  }
}
