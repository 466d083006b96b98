/*
 * Takes a rule from text to something that can be trained with. `copied.ts`, `signs.ts`, `paper.ts`
 * and `steps.ts` bring what people copy into plain letters, `syntax.ts` reads these, `meaning.ts`
 * finds out which vector follows from which, and `schedule.ts` makes operations of that.
 * `algorithm.ts` does them in training, and `trial.ts` runs the rule in float64.
 */

import { type Meaning, meaningOf } from './meaning.ts'
import { type Program, scheduled } from './schedule.ts'
import { RuleError, type RuleProblem } from './syntax.ts'

/** A rule that can be trained with. */
export interface Rule extends Pick<Meaning, 'numbers'> {
  program: Program
}

const read = new Map<string, { rule: Rule } | { problems: RuleProblem[] }>()
const MAX_REMEMBERED = 100

/** Reads a rule. What is wrong with it comes in the order of its lines. */
export function ruleOf(text: string): { rule: Rule } | { problems: RuleProblem[] } {
  const known = read.get(text)
  if (known) return known
  if (read.size >= MAX_REMEMBERED) read.clear()
  const result = compiled(text)
  read.set(text, result)
  return result
}

function compiled(text: string): { rule: Rule } | { problems: RuleProblem[] } {
  const found = meaningOf(text)
  if ('problems' in found) return found
  try {
    return { rule: { numbers: found.meaning.numbers, program: scheduled(found.meaning) } }
  } catch (error) {
    if (!(error instanceof RuleError)) throw error
    return { problems: [{ line: error.line, message: error.message }] }
  }
}

/** All problems in one sentence after the other, each with its line. */
export const toldOf = (problems: readonly RuleProblem[]): string =>
  problems.map(({ line, message }) => `line ${line}: ${message}`).join('. ')

/** @throws Error for a rule with mistakes, which the settings refuse before */
export function programOf(text: string): Program {
  const found = ruleOf(text)
  if ('problems' in found) throw new Error(toldOf(found.problems))
  return found.rule.program
}
