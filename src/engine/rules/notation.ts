/*
 * Tagged templates for an algorithm's equations in TeX, for lines that its pseudocode cannot
 * express. Macros such as \learningRate and the names of hyperparameters are defined by the
 * dashboard's “Update rule” view.
 */

import type { Equation } from './typeset.ts'

type Template = [TemplateStringsArray, ...string[]]

export const line = (...template: Template): Equation => ({ tex: String.raw(...template) })
/** A line that needs what other workers have sent. */
export const exchange = (...template: Template): Equation => ({ ...line(...template), sends: true })
/** Returns TeX for the mean of an expression over all workers j. */
export const meanOverWorkers = (...template: Template) =>
  String.raw`\tfrac{1}{\workers} \textstyle\sum_j ${String.raw(...template)}`

export const gradientStep = line`x_i \leftarrow x_i - \learningRate\, g_i`
