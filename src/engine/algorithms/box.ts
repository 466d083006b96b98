/*
 * What an algorithm does, in the notation of `rules`: the box that stands above it in its paper.
 * Equations, documents and tests follow from it, and people can change it into a rule of their own.
 */

import { type OptimizerConfig, optimizers } from '../optimizers/index.ts'
import { programOf } from '../rules/read.ts'
import { type Equations, letter, typeset } from '../rules/typeset.ts'
import { ruleAlgorithm } from './from-rule/algorithm.ts'
import type { Algorithm, AlgorithmDefinition, AlgorithmParts } from './types.ts'

/** Along what a momentum step goes: the momentum, or one step ahead of it. */
export const stepAlong = (momentum: string, nesterov: boolean): string =>
  nesterov ? `(g + beta ${momentum})` : momentum

type Hyperparameters = Readonly<Record<string, unknown>>

/** Hyperparameters whose letter in a box is not their name. */
const letters: Readonly<Record<string, string>> = { localSteps: 'K', resetInterval: 'H' }

/** The lines of a box, without the indentation that they have in the code. */
export function linesOf(
  { box }: Pick<AlgorithmDefinition, 'box'>,
  hyperparameters: Hyperparameters,
  pull = 1,
): string {
  const lines = box(hyperparameters as never, pull)
    .replace(/^\n/, '')
    .split('\n')
  const indentation = Math.min(
    ...lines.filter((line) => line.trim() !== '').map((line) => line.search(/\S/)),
  )
  return lines.map((line) => line.slice(indentation).trimEnd()).join('\n')
}

/** The box of an algorithm with its numbers, as somebody would type it. */
export function ruleTextOf(
  definition: Pick<AlgorithmDefinition, 'box'>,
  hyperparameters: Hyperparameters,
  pull = 1,
): string {
  const lines = linesOf(definition, hyperparameters, pull)
  const numbers = Object.entries(hyperparameters).flatMap(([name, value]) => {
    const symbol = letters[name] ?? name
    return typeof value === 'number' && new RegExp(`\\b${symbol}\\b`).test(lines)
      ? [`${symbol} = ${value}`]
      : []
  })
  return [lines, ...(numbers.length > 0 ? ['', ...numbers] : [])].join('\n')
}

/** Runs an algorithm as its box says, for algorithms that need nothing else. */
export const createFromBox = (
  definition: Pick<AlgorithmDefinition, 'box'>,
  hyperparameters: Hyperparameters,
  parts: AlgorithmParts,
): Algorithm => ruleAlgorithm(programOf(ruleTextOf(definition, hyperparameters)), parts)

/**
 * A number in TeX: a macro of the same name, which stands for a letter or for the number itself.
 */
const macroOf = (name: string): string =>
  Object.entries(letters).find(([, symbol]) => symbol === name)?.[0] ??
  name.replace(/[^A-Za-z]/g, (sign) => `Z${'abcdefghij'[Number(sign)] ?? 'z'}`)

/** The macro of a number in somebody's own rule. It must not be one that TeX knows. */
export const ownMacroOf = (name: string): string => `own${macroOf(name)}`

export { letter }

/**
 * The equations of a run's algorithm. Those of the run's optimizer take the place of a worker's own
 * steps.
 */
export function equationsOf(
  definition: AlgorithmDefinition,
  hyperparameters: Hyperparameters,
  optimizer: OptimizerConfig,
  pull = 1,
): Equations {
  const isOwn = 'rule' in hyperparameters
  const drawn =
    definition.equations?.(hyperparameters as never) ??
    typeset(linesOf(definition, hyperparameters, pull), {
      letterOf: (name) => `\\${isOwn ? ownMacroOf(name) : macroOf(name)}`,
      isWeighted: hyperparameters.weighted === true,
    })
  if (optimizer.id === 'sgd' || !definition.takesOptimizer) return drawn
  const { lines } = optimizers[optimizer.id]
  if (definition.estimateLines)
    return { point: 'x_i', step: [...definition.estimateLines, ...lines] }
  // Up to the first line that changes the model, what changes it or its momentum is the worker's
  // own step.
  const last = drawn.step.findIndex(({ tex }) => tex.startsWith('x_i '))
  const others = drawn.step.filter(({ tex }, i) => i > last || !/^[xm]_i /.test(tex))
  const before = others.filter((line) => drawn.step.indexOf(line) < last)
  return { ...drawn, step: [...before, ...lines, ...others.slice(before.length)] }
}
