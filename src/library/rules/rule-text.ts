/*
 * Edits and compares update rules as text, without parsing their meaning. An update rule is an
 * algorithm that the user writes in a few lines of formulas, such as `beta = 0.9`; `#` begins a
 * comment.
 */

import { ASSIGNMENT_SEPARATOR, MAX_RULE_CHARACTERS } from '../../engine/index.ts'
import type { Draft } from '../form/draft.ts'

/**
 * The pattern of a number as people type it: 0,9 and 1 002 and −1e-3. A comma at the end of a line
 * may belong to a number that is half typed.
 */
const TYPED_NUMBER_PATTERN = String.raw`(?:[-+−\p{Nd}.e]|,(?=\p{Nd}|[^\S\n]*(?:$|[,\n]))|[^\S\n](?=\p{Nd}{3}(?!\p{Nd})))*`
/**
 * Matches a statement that sets a number, such as beta = 0.9, even while the number is being typed.
 * Its groups are the separator before it, the indentation, the name, the equals sign and the
 * number.
 */
const NUMBER_ASSIGNMENT = new RegExp(
  String.raw`(^|[,\n])([^\S\n]*)(\\?\p{L}[\w\p{M}]*)([^\S\n]*[=←＝][^\S\n]*)(${TYPED_NUMBER_PATTERN})(?=[^\S\n]*(?:$|[,\n#]))`,
  'gu',
)

/** Returns the numbers that a rule sets, as they are written in it. */
export const listRuleNumbers = (text: string): { name: string; typed: string }[] =>
  text.length > MAX_RULE_CHARACTERS
    ? []
    : [...text.matchAll(NUMBER_ASSIGNMENT)].map(([, , , name, , typed]) => ({ name, typed }))

/** Returns the rule with another value for one of its numbers. */
export const setRuleNumber = (text: string, name: string, numberText: string): string =>
  text.replace(NUMBER_ASSIGNMENT, (match, separator, indentation, matchedName, equals) =>
    matchedName === name
      ? `${separator}${indentation}${matchedName}${equals}${numberText.replace(/[^-+−\p{Nd}.,e]/gu, '')}`
      : match,
  )

/** Returns a rule's statements, without comments and with normalized spaces. */
const listStatements = (text: string) =>
  text
    .replace(/#.*/g, '')
    .replace(/:\s*\n/g, ': ')
    .split('\n')
    .flatMap((line) => line.split(ASSIGNMENT_SEPARATOR))
    .map((statement) => statement.replace(/\s+/g, ' ').trim())
    .filter((statement) => statement !== '')

/** Returns the rule with commas between its statements. */
export const formatRuleInOneLine = (text: string): string => listStatements(text).join(', ')

/**
 * Returns the statements of a rule that not all of the other rules have, such as `beta = 0.5`. The
 * result is empty if there are none.
 */
export function describeRuleDifferences(text: string, otherRules: readonly string[]): string {
  const commonStatements = commonStatementsCache.get(otherRules) ?? findCommonStatements(otherRules)
  commonStatementsCache.set(otherRules, commonStatements)
  return otherRules.length === 0
    ? ''
    : listStatements(text)
        .filter((statement) => !commonStatements.has(statement))
        .join(', ')
}

/**
 * Caches the common statements, because each of thousands of rules may be compared with the same
 * list.
 */
const commonStatementsCache = new WeakMap<readonly string[], ReadonlySet<string>>()

function findCommonStatements([
  firstRule = '',
  ...remainingRules
]: readonly string[]): ReadonlySet<string> {
  const statementSets = remainingRules.map((otherRule) => new Set(listStatements(otherRule)))
  return new Set(
    listStatements(firstRule).filter((statement) =>
      statementSets.every((statements) => statements.has(statement)),
    ),
  )
}

/** Matches the comment that names a rule: `# name: Slow mixing`. */
const NAME_COMMENT = /#[ \t]*name: ?(.*)/i

/** Returns the name that the user has given a rule, as it was typed; empty if it has none. */
export const readRuleName = (text: string): string => NAME_COMMENT.exec(text)?.[1] ?? ''

export function setRuleName(text: string, name: string): string {
  const nameComment = name === '' ? '' : `# name: ${name}`
  return NAME_COMMENT.test(text)
    ? text.replace(NAME_COMMENT, () => nameComment).replace(/\n$/, '')
    : `${text.trimEnd()}\n${nameComment}`
}

/** Caches, for a list of rules, the distinct rules that have each name. */
const rulesByNameCache = new WeakMap<readonly string[], Map<string, Set<string>>>()

/**
 * Returns a label that distinguishes a rule from the others: its name, followed by its
 * distinguishing statements unless the name is unique. The label is empty if there is neither.
 */
export function labelRule(text: string, otherRules: readonly string[]): string {
  const name = readRuleName(text).trim()
  let rulesByName = rulesByNameCache.get(otherRules)
  if (!rulesByName) {
    rulesByName = new Map()
    for (const otherRule of otherRules) {
      const otherName = readRuleName(otherRule).trim()
      const rules = rulesByName.get(otherName) ?? new Set<string>()
      rulesByName.set(otherName, rules.add(formatRuleInOneLine(otherRule)))
    }
    rulesByNameCache.set(otherRules, rulesByName)
  }
  const rulesWithSameName = rulesByName.get(name) ?? new Set()
  const otherRulesWithSameNameCount =
    rulesWithSameName.size - (rulesWithSameName.has(formatRuleInOneLine(text)) ? 1 : 0)
  const isNameUnique = name !== '' && otherRulesWithSameNameCount === 0
  return isNameUnique
    ? name
    : [name, describeRuleDifferences(text, otherRules)].filter(Boolean).join(': ')
}

/** Adds the algorithm `own-rule` to settings that have a rule, and name no algorithm. */
export const implyOwnRule = (draft: Draft): Draft =>
  'algorithm.rule' in draft ? { 'algorithm.id': 'own-rule', ...draft } : draft
