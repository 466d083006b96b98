/*
 * Lets a sweep vary the constants of an update rule that the user has typed as text:
 * `algorithm.rule.beta: [0.5, 0.9]` writes each value into the rule's line `beta = 0.9`. A draft is
 * a set of settings as text.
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

const RULE_PATH = 'algorithm.rule'
const defaultRule = String(
  flattenVariantFields(runFields).find(({ path }) => path === RULE_PATH)?.initial,
)

export const isRuleNumberPath = (path: string): boolean => path.startsWith(`${RULE_PATH}.`)

/**
 * Returns the settings path of a rule's constant. A name in LaTeX, such as `\beta`, loses its
 * backslash.
 */
const toNumberPath = (name: string) => `${RULE_PATH}.${name.replace('\\', '')}`

/**
 * Returns the rule of a run and each number that it sets, as settings; nothing if its algorithm has
 * no rule.
 * @param variedPaths settings that have their own columns, and so are removed from the rule's text
 */
export function listRuleSettings(
  { algorithm }: RunConfig,
  variedPaths: readonly string[] = [],
): Draft {
  if (!('rule' in algorithm)) return {}
  const rule = String(algorithm.rule)
  const numbers = listRuleNumbers(rule)
  const variedNumbers = numbers.filter(({ name }) => variedPaths.includes(toNumberPath(name)))
  // The varied numbers are blanked, which leaves lines such as `beta =`. Those lines are dropped
  // below.
  const lines = formatRuleInOneLine(
    variedNumbers.reduce((text, { name }) => setRuleNumber(text, name, ''), rule),
  ).split(', ')
  return {
    [RULE_PATH]:
      variedNumbers.length === 0 ? rule : lines.filter((line) => !line.endsWith('=')).join(', '),
    ...Object.fromEntries(
      numbers.map(({ name, typed: numberText }) => [toNumberPath(name), numberText]),
    ),
  }
}

/**
 * Writes the numbers of a draft into its rule. Other algorithms have no use for them.
 * @throws ConfigError if the rule does not set such a number
 */
export function applyRuleNumbers(draft: Draft): Draft {
  const otherSettings = Object.fromEntries(
    Object.entries(draft).filter(([path]) => !isRuleNumberPath(path)),
  )
  const numbers = Object.entries(draft).filter(([path]) => isRuleNumberPath(path))
  if (otherSettings['algorithm.id'] !== 'own-rule' || numbers.length === 0) return otherSettings
  const rule = String(otherSettings[RULE_PATH] ?? defaultRule)
  const assignedNames = listRuleNumbers(rule).map(({ name }) => name)
  const newRule = numbers.reduce((text, [path, numberText]) => {
    const name = assignedNames.find((name) => toNumberPath(name) === path)
    const { value, message } = readNumberInRange(String(numberText), {})
    if (name !== undefined && value !== null) return setRuleNumber(text, name, String(value))
    const allowed =
      assignedNames.length > 0
        ? assignedNames.map(toNumberPath).join(', ')
        : `lines such as beta = 0.9 in ${RULE_PATH}, whose numbers can be varied`
    throw new ConfigError([
      {
        field: path,
        message:
          name === undefined
            ? `the rule sets no such number; allowed: ${allowed}`
            : String(message),
      },
    ])
  }, rule)
  return { ...otherSettings, [RULE_PATH]: newRule }
}
