import type { Equation } from './typeset.ts'

/*
 * Lines in TeX, for what the notation of boxes cannot say. Macros such as \learningRate and the
 * names of hyperparameters are defined by the dashboard's “Update rule” view.
 */

type Template = [TemplateStringsArray, ...string[]]

export const line = (...template: Template): Equation => ({ tex: String.raw(...template) })
export const exchange = (...template: Template): Equation => ({ ...line(...template), sends: true })
/** The exact mean of an expression for worker j. */
export const meanOf = (...template: Template) =>
  String.raw`\tfrac{1}{\workers} \textstyle\sum_j ${String.raw(...template)}`

export const gradientStep = line`x_i \leftarrow x_i - \learningRate\, g_i`
