import { getRuleProgram } from '../rules/compile.ts'
import { listProgramTransfers } from './from-rule/algorithm.ts'
import { formatPseudocode, formatPseudocodeAsRule } from './pseudocode.ts'
import type { AlgorithmDefinition, Transfer } from './types.ts'

/** Lists what an algorithm sends. For most, that follows from their pseudocode. */
export function listTransfers(
  definition: AlgorithmDefinition,
  hyperparameters: Readonly<Record<string, unknown>>,
): Transfer[] {
  if (definition.transfers) return definition.transfers(hyperparameters)
  // A rule may not have lines without effect, but an algorithm also sends what it multiplies by 0.
  const withoutZeros = Object.fromEntries(
    Object.entries(hyperparameters).map(([name, value]) => [name, value === 0 ? 0.5 : value]),
  )
  const pseudocode = () => formatPseudocode(definition, hyperparameters)
  return listProgramTransfers(getRuleProgram(formatPseudocodeAsRule({ pseudocode }, withoutZeros)))
}
