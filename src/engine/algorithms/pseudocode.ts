/*
 * Formats and interprets the pseudocode of algorithms. It is written in the notation of
 * `engine/rules`, so it can be typeset as equations, run in tests, and edited into a user's own
 * rule.
 *
 * Quasi-global momentum adds the change that gossip makes to a model to its momentum, multiplied by
 * a factor called `pull` (pull.ts). Some pseudocode prints that factor.
 */

import { type OptimizerConfig, optimizers } from '../optimizers/index.ts'
import { getRuleProgram } from '../rules/compile.ts'
import { type Equations, typeset, typesetName } from '../rules/typeset.ts'
import { createRuleAlgorithm } from './from-rule/algorithm.ts'
import type { Algorithm, AlgorithmDefinition, AlgorithmParts } from './types.ts'

/**
 * Returns the direction of a momentum step as pseudocode: the momentum, or Nesterov's look-ahead.
 */
export const formatStepDirection = (momentum: string, nesterov: boolean): string =>
  nesterov ? `(g + beta ${momentum})` : momentum

type Hyperparameters = Readonly<Record<string, unknown>>

/** The symbols of hyperparameters whose symbol in the pseudocode is not their name. */
const symbols: Readonly<Record<string, string>> = { localSteps: 'K', resetInterval: 'H' }

/** Returns an algorithm's pseudocode, without the indentation that it has in the source. */
export function formatPseudocode(
  definition: Pick<AlgorithmDefinition, 'pseudocode'>,
  hyperparameters: Hyperparameters,
  pull = 1,
): string {
  const lines = definition
    .pseudocode(hyperparameters as never, pull)
    .replace(/^\n/, '')
    .split('\n')
  const indentation = Math.min(
    ...lines.filter((line) => line.trim() !== '').map((line) => line.search(/\S/)),
  )
  return lines.map((line) => line.slice(indentation).trimEnd()).join('\n')
}

/**
 * Returns an algorithm's pseudocode followed by the values of its hyperparameters, as a user would type
 * it.
 */
export function formatPseudocodeAsRule(
  definition: Pick<AlgorithmDefinition, 'pseudocode'>,
  hyperparameters: Hyperparameters,
  pull = 1,
): string {
  const pseudocode = formatPseudocode(definition, hyperparameters, pull)
  const assignments = Object.entries(hyperparameters).flatMap(([name, value]) => {
    const symbol = symbols[name] ?? name
    return typeof value === 'number' && new RegExp(`\\b${symbol}\\b`).test(pseudocode)
      ? [`${symbol} = ${value}`]
      : []
  })
  return assignments.length > 0 ? [pseudocode, '', ...assignments].join('\n') : pseudocode
}

/** Creates an algorithm by interpreting its pseudocode, for algorithms that have no code of their own. */
export const createFromPseudocode = (
  definition: Pick<AlgorithmDefinition, 'pseudocode'>,
  hyperparameters: Hyperparameters,
  parts: AlgorithmParts,
): Algorithm =>
  createRuleAlgorithm(getRuleProgram(formatPseudocodeAsRule(definition, hyperparameters)), parts)

/**
 * Returns the name of the TeX macro for a hyperparameter, which is rendered as its symbol or its
 * value. Macro names can have only letters, so a digit becomes `Za` to `Zj`, and any other
 * character `Zz`.
 */
const toMacroName = (name: string): string =>
  Object.entries(symbols).find(([, symbol]) => symbol === name)?.[0] ??
  name.replace(/[^A-Za-z]/g, (character) => `Z${'abcdefghij'[Number(character)] ?? 'z'}`)

/**
 * Returns the macro for a constant of a user's own rule. The prefix keeps it apart from TeX's own
 * macros.
 */
export const toOwnRuleMacroName = (name: string): string => `own${toMacroName(name)}`

export { typesetName }

/**
 * Returns the equations of a run's algorithm. With an optimizer other than SGD, its equations
 * replace those of the worker's local step.
 */
export function buildEquations(
  definition: AlgorithmDefinition,
  hyperparameters: Hyperparameters,
  optimizer: OptimizerConfig,
  pull = 1,
): Equations {
  const isOwnRule = 'rule' in hyperparameters
  const equations =
    definition.equations?.(hyperparameters as never) ??
    typeset(formatPseudocode(definition, hyperparameters, pull), {
      typesetNumber: (name) => `\\${isOwnRule ? toOwnRuleMacroName(name) : toMacroName(name)}`,
      isWeighted: hyperparameters.weighted === true,
    })
  if (optimizer.id === 'sgd' || !definition.takesOptimizer) return equations
  const { lines: optimizerLines } = optimizers[optimizer.id]
  if (definition.meanGradientEquations)
    return { point: 'x_i', step: [...definition.meanGradientEquations, ...optimizerLines] }
  // The local step consists of the lines that update the model or its momentum, up to and including
  // the first update of the model.
  const modelUpdateIndex = equations.step.findIndex(({ tex }) => tex.startsWith('x_i '))
  const keptLines = equations.step.filter(
    ({ tex }, i) => i > modelUpdateIndex || !/^[xm]_i /.test(tex),
  )
  const leadingLines = keptLines.filter((line) => equations.step.indexOf(line) < modelUpdateIndex)
  return {
    ...equations,
    step: [...leadingLines, ...optimizerLines, ...keptLines.slice(leadingLines.length)],
  }
}
