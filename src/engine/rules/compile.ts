/*
 * Compiles the text of an update rule to a program. normalize.ts converts pasted formulas to plain
 * notation, syntax.ts parses that, analyze.ts builds the dataflow graph, and schedule.ts turns it
 * into operations. algorithms/from-rule/algorithm.ts runs these in training.
 */

import { type AnalyzedRule, analyzeRule } from './analyze.ts'
import type { Program } from './program.ts'
import { scheduleRule } from './schedule.ts'
import { RuleError, type RuleProblem } from './syntax.ts'

/** A compiled rule. */
export interface Rule extends Pick<AnalyzedRule, 'numbers'> {
  program: Program
}

const cache = new Map<string, { rule: Rule } | { problems: RuleProblem[] }>()
const MAX_CACHED_RULES = 100

/** Compiles a rule, or returns its problems in the order of their lines. Results are cached. */
export function compileRule(text: string): { rule: Rule } | { problems: RuleProblem[] } {
  const cached = cache.get(text)
  if (cached) return cached
  if (cache.size >= MAX_CACHED_RULES) cache.clear()
  const result = compileUncached(text)
  cache.set(text, result)
  return result
}

function compileUncached(text: string): { rule: Rule } | { problems: RuleProblem[] } {
  const outcome = analyzeRule(text)
  if ('problems' in outcome) return outcome
  try {
    return {
      rule: { numbers: outcome.analyzedRule.numbers, program: scheduleRule(outcome.analyzedRule) },
    }
  } catch (error) {
    if (!(error instanceof RuleError)) throw error
    return { problems: [{ line: error.line, message: error.message }] }
  }
}

/** Joins the problems into one message, each with its line number. */
export const formatRuleProblems = (problems: readonly RuleProblem[]): string =>
  problems.map(({ line, message }) => `line ${line}: ${message}`).join('. ')

/**
 * Returns the program of a rule that the settings have already validated.
 * @throws Error if the rule has problems
 */
export function getRuleProgram(text: string): Program {
  const outcome = compileRule(text)
  if ('problems' in outcome) throw new Error(formatRuleProblems(outcome.problems))
  return outcome.rule.program
}
