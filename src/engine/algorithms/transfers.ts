import { getRuleProgram } from '../rules/compile.ts'
import { listProgramTransfers } from './from-rule/algorithm.ts'
import { formatPseudocodeAsRule } from './pseudocode.ts'
import type { AlgorithmDefinition, Transfer } from './types.ts'

/** Lists what an algorithm sends. For most, that follows from their pseudocode. */
export const listTransfers = (
  definition: AlgorithmDefinition,
  hyperparameters: Readonly<Record<string, unknown>>,
): Transfer[] =>
  definition.transfers?.(hyperparameters) ??
  listProgramTransfers(getRuleProgram(formatPseudocodeAsRule(definition, hyperparameters)))
