/* The functions of a rule that work on each entry of a vector. As formulas, they run on any device. */

import type { Formula } from '../base/formula.ts'

export const elementwiseFormulas = {
  sign: (m, a) => m.sub(m.above(a, 0), m.above(0, a)),
  sqrt: (m, a) => m.sqrt(a),
  abs: (m, a) => m.mul(a, m.sub(1, m.mul(2, m.above(0, a)))),
  multiply: (m, a, b) => m.mul(a, b),
  /** Gives 0 where b is 0, as for a weight whose gradient has always been 0. */
  divide: (m, a, b) => {
    const isNonzero = m.add(m.above(b, 0), m.above(0, b))
    return m.div(m.mul(a, isNonzero), m.add(b, m.sub(1, isNonzero)))
  },
} satisfies Record<string, Formula>

/** Writes one number into all entries. */
export const fillFormula: Formula = (m, value) => m.mul(value, 1)

/** `norm` gives a vector that has the norm in all entries, and `ones` has no operand. */
export type ElementwiseName = keyof typeof elementwiseFormulas | 'norm' | 'ones'

/** Repeated squaring is bitwise reproducible across browsers, which `**` is not. */
export function raiseToPower(base: number, exponent: number): number {
  if (exponent === 0) return 1
  const root = raiseToPower(base, Math.floor(exponent / 2))
  return exponent % 2 === 0 ? root * root : root * root * base
}
