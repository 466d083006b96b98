/*
 * Numbers of a typed rule as settings of a sweep: `algorithm.rule.beta: [0.5, 0.9]` writes each
 * value into the rule’s line `beta = 0.9`.
 */

import { ConfigError, type RunConfig, readNumberInRange } from '../../../engine/index.ts'
import {
  type Draft,
  flattenVariantFields,
  formatRuleInOneLine,
  listRuleNumbers,
  runFields,
  setRuleNumber,
} from '../../../library/index.ts'

const RULE = 'algorithm.rule'
const usualRule = String(flattenVariantFields(runFields).find(({ path }) => path === RULE)?.initial)

export const isRuleNumber = (path: string): boolean => path.startsWith(`${RULE}.`)

/** LaTeX has a backslash before some names. */
const pathOf = (name: string) => `${RULE}.${name.replace('\\', '')}`

/**
 * The rule of a run, and each number that it sets; nothing if its algorithm has no rule.
 * @param varied these settings stand in places of their own, so the rule is given without them
 */
export function ruleSettings({ algorithm }: RunConfig, varied: readonly string[] = []): Draft {
  if (!('rule' in algorithm)) return {}
  const rule = String(algorithm.rule)
  const numbers = listRuleNumbers(rule)
  const own = numbers.filter(({ name }) => varied.includes(pathOf(name)))
  const rest = formatRuleInOneLine(
    own.reduce((text, { name }) => setRuleNumber(text, name, ''), rule),
  ).split(', ')
  return {
    [RULE]: own.length === 0 ? rule : rest.filter((line) => !line.endsWith('=')).join(', '),
    ...Object.fromEntries(numbers.map(({ name, typed }) => [pathOf(name), typed])),
  }
}

/**
 * Writes the numbers of a draft into its rule. Other algorithms have no use for them.
 * @throws ConfigError if the rule does not set such a number
 */
export function withRuleNumbers(draft: Draft): Draft {
  const others = Object.fromEntries(Object.entries(draft).filter(([path]) => !isRuleNumber(path)))
  const numbers = Object.entries(draft).filter(([path]) => isRuleNumber(path))
  if (others['algorithm.id'] !== 'own-rule' || numbers.length === 0) return others
  const rule = String(others[RULE] ?? usualRule)
  const set = listRuleNumbers(rule).map(({ name }) => name)
  const written = numbers.reduce((text, [path, typed]) => {
    const name = set.find((name) => pathOf(name) === path)
    const { value, message: said } = readNumberInRange(String(typed), {})
    if (name !== undefined && value !== null) return setRuleNumber(text, name, String(value))
    const allowed =
      set.length > 0
        ? set.map(pathOf).join(', ')
        : `lines such as beta = 0.9 in ${RULE}, whose numbers can be varied`
    throw new ConfigError([
      {
        field: path,
        message:
          name === undefined ? `the rule sets no such number; allowed: ${allowed}` : String(said),
      },
    ])
  }, rule)
  return { ...others, [RULE]: written }
}
