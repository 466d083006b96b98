/*
 * A rule as text, in which people change numbers and look for what has changed. What it means is
 * not asked here.
 */

import { BETWEEN, MAX_CHARACTERS } from '../../engine/index.ts'

/**
 * What stands in a number as people type it: 0,9 and 1 002 and −1e-3. A comma at the end of a line
 * may be half of one.
 */
const TYPED = String.raw`(?:[-+−\p{Nd}.e]|,(?=\p{Nd}|[^\S\n]*(?:$|[,\n]))|[^\S\n](?=\p{Nd}{3}(?!\p{Nd})))*`
/**
 * A line or part of a line that sets a number, such as beta = 0.9, even while the number is being
 * typed.
 */
const NUMBER = new RegExp(
  String.raw`(^|[,\n])([^\S\n]*)(\\?\p{L}[\w\p{M}]*)([^\S\n]*[=←＝][^\S\n]*)(${TYPED})(?=[^\S\n]*(?:$|[,\n#]))`,
  'gu',
)

/** The numbers that a rule sets, as they are written in it. */
export const numbersIn = (text: string): { name: string; typed: string }[] =>
  text.length > MAX_CHARACTERS
    ? []
    : [...text.matchAll(NUMBER)].map(([, , , name, , typed]) => ({ name, typed }))

/** Returns the rule with another value for one of its numbers. */
export const withNumber = (text: string, name: string, typed: string): string =>
  text.replace(NUMBER, (whole, begin, space, found, equals) =>
    found === name
      ? `${begin}${space}${found}${equals}${typed.replace(/[^-+−\p{Nd}.,e]/gu, '')}`
      : whole,
  )

/** What the lines of a rule say, without notes. */
const partsOf = (text: string) =>
  text
    .replace(/#.*/g, '')
    .replace(/:\s*\n/g, ': ')
    .split('\n')
    .flatMap((line) => line.split(BETWEEN))
    .map((part) => part.replace(/\s+/g, ' ').trim())
    .filter((part) => part !== '')

/** The same rule with commas between its lines. */
export const inOneLine = (text: string): string => partsOf(text).join(', ')

/**
 * What a rule says and not all of the others do, such as `beta = 0.5`; empty if there is nothing.
 */
export function apart(text: string, others: readonly string[]): string {
  const common = saidByAll.get(others) ?? commonIn(others)
  saidByAll.set(others, common)
  return others.length === 0
    ? ''
    : partsOf(text)
        .filter((part) => !common.has(part))
        .join(', ')
}

/** Each of thousands of rules may be compared with the same list of all. */
const saidByAll = new WeakMap<readonly string[], ReadonlySet<string>>()

function commonIn([first = '', ...others]: readonly string[]): ReadonlySet<string> {
  const said = others.map((other) => new Set(partsOf(other)))
  return new Set(partsOf(first).filter((part) => said.every((parts) => parts.has(part))))
}

/** A note that names a rule: `# name: Slow mixing`. */
const NAME = /#[ \t]*name: ?(.*)/i

/** The name that somebody has given a rule, as it was typed; empty without one. */
export const nameIn = (text: string): string => NAME.exec(text)?.[1] ?? ''

export function withName(text: string, name: string): string {
  const note = name === '' ? '' : `# name: ${name}`
  return NAME.test(text)
    ? text.replace(NAME, () => note).replace(/\n$/, '')
    : `${text.trimEnd()}\n${note}`
}

const rulesByName = new WeakMap<readonly string[], Map<string, Set<string>>>()

/**
 * What tells a rule from the others: its name, and what it alone says unless that name is enough.
 * Empty if there is neither.
 */
export function labelAmong(text: string, others: readonly string[]): string {
  const name = nameIn(text).trim()
  let named = rulesByName.get(others)
  if (!named) {
    named = new Map()
    for (const other of others)
      named.set(
        nameIn(other).trim(),
        (named.get(nameIn(other).trim()) ?? new Set<string>()).add(inOneLine(other)),
      )
    rulesByName.set(others, named)
  }
  const namesakes = named.get(name) ?? new Set()
  const isEnough = name !== '' && namesakes.size === Number(namesakes.has(inOneLine(text)))
  return isEnough ? name : [name, apart(text, others)].filter(Boolean).join(': ')
}
