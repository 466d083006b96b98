/*
 * A formula computes each value of a vector from the values of its inputs at the same position. It
 * is written once with the operations `m`, which every device provides in its own way:
 *
 *     const step: Formula = (m, x, g, squares, eta) => m.sub(x, m.div(m.mul(eta, g), m.sqrt(squares)))
 *     x.assign(step, x, g, squares, 0.1)
 *
 * A GPU compiles a shader for each formula. So a formula is a constant of its module, and whatever
 * changes is one of its inputs.
 */

/** What each operation means. `min` and `max` are not defined for NaN. */
export const operationsOnNumbers = {
  add: (a: number, b: number) => a + b,
  sub: (a: number, b: number) => a - b,
  mul: (a: number, b: number) => a * b,
  div: (a: number, b: number) => a / b,
  min: Math.min,
  max: Math.max,
  above: (a: number, b: number) => (a > b ? 1 : 0),
  ifFinite: (a: number, b: number) => (Number.isFinite(a) ? b : 0),
  sqrt: (a: number, _: number) => Math.sqrt(a),
}

export type OperationName = keyof typeof operationsOnNumbers

type Operations<T> = Record<Exclude<OperationName, 'sqrt'>, (a: T | number, b: T | number) => T> & {
  sqrt(a: T): T
}

export type Formula = <T>(m: Operations<T>, ...inputs: T[]) => T

/** Builds the operations of a device from a function that returns each of them. */
export function createOperations<T>(
  getOperation: (name: OperationName) => (a: T | number, b: T | number) => T,
): Operations<T> {
  const names = Object.keys(operationsOnNumbers) as OperationName[]
  const operations = Object.fromEntries(names.map((name) => [name, getOperation(name)]))
  return { ...operations, sqrt: (a) => operations.sqrt(a, a) } as Operations<T>
}
