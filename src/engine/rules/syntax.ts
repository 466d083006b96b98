/*
 * The notation in which an algorithm's update is written, as a paper prints it in a box:
 *
 *     m = beta m + g
 *     x = x - eta m
 *     every K steps:  x = mix(x)
 *     beta = 0.9
 *     K = 4
 *
 * This file turns such a text into a tree. What the names mean is decided in `meaning.ts`.
 */

import { readNumber } from '../text/typed-number.ts'
import { plainLines } from './copied.ts'
import { isInPieces } from './pages.ts'
import { BETWEEN } from './steps.ts'

/** A mistake in a rule, in words for the person who typed it. */
export interface RuleProblem {
  /** counted from 1 */
  line: number
  message: string
}

/** Thrown where a rule cannot be read any further. */
export class RuleError extends Error {
  constructor(
    readonly line: number,
    message: string,
  ) {
    super(message)
  }
}

const functionNames = ['mix', 'average', 'compress', 'grad'] as const
export type FunctionName = (typeof functionNames)[number]

/**
 * Whose value a name with an ending stands for: one step ago, when the round began, or the mean
 * over the steps of the round.
 */
const momentNames = ['before', 'start', 'mean'] as const
export type MomentName = (typeof momentNames)[number]

export type Expression =
  /** unclear if it is written as 1.000, which can also mean a thousand */
  | { kind: 'number'; value: number; isUnclear?: true }
  | { kind: 'name'; name: string; moment?: MomentName }
  | { kind: 'call'; name: FunctionName; of: Expression; overSenders?: true }
  /** each part with its sign */
  | { kind: 'sum'; parts: { sign: 1 | -1; of: Expression }[] }
  /** factors, and what the product is divided by */
  | { kind: 'product'; parts: { isDivisor: boolean; of: Expression }[] }

/** `name = value` */
export interface Assignment {
  line: number
  name: string
  value: Expression
}

export interface RuleText {
  /** at each gradient step */
  steps: Assignment[]
  /** after them, once in a while; null if the rule has no such lines */
  round: { line: number; every: Expression; lines: Assignment[] } | null
}

export const MAX_LINES = 40
export const MAX_CHARACTERS = 4_000

const ROUND = /^\s*every\s+(.+?)\s+steps?\s*:(.*)$/i
/** What papers write around the lines of a step. */
const FRAME =
  /^\s*(?:for|while|repeat|until|if|else|end|return|do|input|output|require|ensure)\b(?!'*\s*[-+*/]?=)/i

/** Reads a rule. All lines are looked at, so that every mistake shows at once. */
export function readRule(text: string): { rule: RuleText; problems: RuleProblem[] } {
  const rule: RuleText = { steps: [], round: null }
  const problems: RuleProblem[] = []
  if (text.length > MAX_CHARACTERS) {
    const message = `a rule has at most ${MAX_CHARACTERS.toLocaleString('en')} characters, and this one has ${text.length.toLocaleString('en')}`
    return { rule, problems: [{ line: 1, message }] }
  }
  const lines = plainLines(text.split(/\r\n|\r|\n/))
  const isFull = (line: string) => line.trim() !== ''
  if (isInPieces(lines)) {
    const message =
      'this formula came apart when it was copied. Copy its LaTeX source, or type it, as in x = x - eta g'
    return { rule, problems: [{ line: 1 + lines.findIndex(isFull), message }] }
  }
  if (lines.slice(MAX_LINES).some(isFull))
    return {
      rule,
      problems: [{ line: MAX_LINES + 1, message: `a rule has at most ${MAX_LINES} lines` }],
    }
  let indentationOfRound = Number.POSITIVE_INFINITY
  lines.forEach((content, i) => {
    const line = i + 1
    if (!isFull(content)) return
    const indentation = content.search(/\S/)
    try {
      const [, every, rest = ''] = ROUND.exec(content) ?? []
      if (every !== undefined) {
        if (rule.round)
          throw new RuleError(
            line,
            `there is one “every … steps” already, in line ${rule.round.line}: write both into one`,
          )
        indentationOfRound = indentation
        rule.round = {
          line,
          every: new Reader(every, line).whole(),
          lines: assignmentsIn(rest, line),
        }
      } else if (/^\s*every\b/i.test(content))
        throw new RuleError(
          line,
          'write “every K steps:”, with a colon, and K = 4 in a line of its own',
        )
      else if (FRAME.test(content))
        throw new RuleError(
          line,
          'leave out “for” and “end”, “if” and the like: every step does these lines. What happens once in K steps stands after “every K steps:”',
        )
      else if (rule.round && indentation > indentationOfRound)
        rule.round.lines.push(...assignmentsIn(content, line))
      else rule.steps.push(...assignmentsIn(content, line))
    } catch (error) {
      if (!(error instanceof RuleError)) throw error
      problems.push({ line, message: error.message })
    }
  })
  return { rule, problems }
}

/** The assignments of a line, which commas separate. */
const assignmentsIn = (text: string, line: number): Assignment[] =>
  text
    .split(BETWEEN)
    .filter((part) => part.trim() !== '')
    .map((part) => {
      const sides = inFull(part).split('=')
      if (sides.length !== 2)
        throw new RuleError(
          line,
          `write one “=” between a name and its new value, as in x = x - eta g; got ${quoted(part)}`,
        )
      const target = new Reader(sides[0], line).whole()
      if (target.kind !== 'name')
        throw new RuleError(
          line,
          `left of “=” stands a single name, such as x; got ${quoted(sides[0])}`,
        )
      if (target.moment)
        throw new RuleError(
          line,
          `“${target.name}_${target.moment}” follows from “${target.name}”, and cannot be set by itself`,
        )
      return { line, name: target.name, value: new Reader(sides[1], line).whole() }
    })

/** Writes out what programs shorten: x -= eta g is x = x - (eta g). */
const inFull = (assignment: string) =>
  assignment.replace(/^\s*(\w+'*)\s*([-+*/])=(.*)$/, '$1 = $1 $2 ($3)')

const quoted = (text: string) => `“${text.trim().slice(0, 60)}”`

/** A number as people type it, for `readNumber`: 0,9 and 1 002 and 1e-3. */
const NUMBER = String.raw`(?:\d{1,3}(?:[ '_]\d{3})+(?!\d)(?:[.,]\d+)?|(?:\d+(?:[.,]\d+)*\.?|\.\d+)(?:[eE][+-]?\d+)?)(?: ?%)?`
const TOKEN = new RegExp(String.raw`\s*(?:(${NUMBER})|([A-Za-z]\w*'*)|(\S))`, 'guy')
const MAX_DEPTH = 50

/** What to write instead of a sign. */
const advices = new Map([
  ['^', '; powers are written as products, and x_before is x one step ago'],
  [')', '; it closes no bracket'],
  ['Σ', '; the weighted sum over the neighbors is mix(x)'],
  ['∑', '; the weighted sum over the neighbors is mix(x)'],
  ['∇', '; the gradient at x is g'],
  [
    ',',
    '; brackets hold one vector, as in mix(x), and elsewhere a comma comes before the next name and its “=”',
  ],
])

/** Whether a model can be multiplied with a number: its own have 32 bits. */
export const isFinite32 = (value: number): boolean => Number.isFinite(Math.fround(value))

/** Reads an expression from left to right. */
class Reader {
  private readonly tokens: { kind: 'number' | 'name' | 'sign'; text: string }[] = []
  private at = 0
  private depth = 0

  constructor(
    private readonly text: string,
    private readonly line: number,
  ) {
    for (const [, number, name, sign] of text.matchAll(TOKEN))
      this.tokens.push(
        number !== undefined
          ? { kind: 'number', text: number }
          : name !== undefined
            ? { kind: 'name', text: name }
            : { kind: 'sign', text: sign },
      )
  }

  whole(): Expression {
    if (this.tokens.length === 0) this.fail(`something is missing beside “=”`)
    const expression = this.sum()
    if (this.at < this.tokens.length) this.fail(this.unexpected())
    return expression
  }

  private get next() {
    return this.tokens[this.at]
  }

  private takes(sign: string): boolean {
    if (this.next?.kind !== 'sign' || this.next.text !== sign) return false
    this.at++
    return true
  }

  private sum(): Expression {
    if (++this.depth > MAX_DEPTH) this.fail('too many brackets')
    const parts: { sign: 1 | -1; of: Expression }[] = []
    let sign: 1 | -1 = this.takes('-') ? -1 : 1
    do {
      parts.push({ sign, of: this.product() })
      sign = this.next?.text === '-' ? -1 : 1
    } while (this.takes('+') || this.takes('-'))
    this.depth--
    return parts.length === 1 && parts[0].sign === 1 ? parts[0].of : { kind: 'sum', parts }
  }

  /** Factors one after the other are multiplied, as on paper. */
  private product(): Expression {
    const parts = [{ isDivisor: false, of: this.factor() }]
    while (this.next) {
      const isWritten = this.takes('*')
      const isDivisor = !isWritten && this.takes('/')
      const startsFactor = this.next && (this.next.kind !== 'sign' || this.next.text === '(')
      if (!isWritten && !isDivisor && !startsFactor) break
      if (!isWritten && !isDivisor) this.refuseStray()
      const isFraction = parts.length === 2 && parts.every(({ of }) => of.kind === 'number')
      if (!isWritten && !isDivisor && parts.at(-1)?.isDivisor && !isFraction)
        this.fail('after “/”, put brackets around all that you divide by, as in a / (K eta)')
      parts.push({ isDivisor, of: this.factor() })
    }
    return parts.length === 1 ? parts[0].of : { kind: 'product', parts }
  }

  /**
   * Refuses numbers that only look like factors: parts of one number, and the number of an
   * equation.
   */
  private refuseStray(): void {
    const [before, next, ...others] = this.tokens.slice(this.at - 1, this.at + 4)
    if (before.kind === 'number' && next.kind === 'number' && !/^\d+\.\d|e/i.test(next.text))
      this.fail(
        `“${before.text} ${next.text}” can be one number or two: write it without a space, or a * between them`,
      )
    const rest = [next, ...others].map(({ text }) => text).join('')
    if (/^\(\d[\d., ]*\)$/.test(rest))
      this.fail(
        `“${rest}” can be the number of an equation, or a factor: leave it out, or write the factor first`,
      )
  }

  private factor(): Expression {
    const token = this.next
    if (!token) this.fail(`something is missing at the end of ${quoted(this.text)}`)
    if (this.takes('(')) {
      const inner = this.sum()
      if (!this.takes(')'))
        this.fail(this.next ? this.unexpected() : `a bracket is not closed in ${quoted(this.text)}`)
      return inner
    }
    if (token.kind === 'sign') this.fail(this.unexpected())
    this.at++
    if (token.kind === 'number') return this.number(token.text)
    // Without brackets it is a name like any other, as in rules of earlier releases.
    if (token.text === 'senderAverage' && this.next?.text === '(')
      return { kind: 'call', name: 'average', of: this.factor(), overSenders: true }
    const name = functionNames.find((known) => known === token.text)
    if (!name) return named(token.text)
    if (this.next?.text !== '(') this.fail(`“${name}” needs brackets: ${name}(x)`)
    return { kind: 'call', name, of: this.factor() }
  }

  private number(typed: string): Expression {
    const { value, note } = readNumber(typed)
    if (value === null) this.fail(`got “${typed}”; ${note ?? 'expected a number such as 0.9'}`)
    if (!isFinite32(value))
      this.fail(`got “${typed}”, which is too large; allowed: numbers up to 3e38`)
    return { kind: 'number', value, ...(note && { isUnclear: true }) }
  }

  private unexpected(): string {
    const { text } = this.next
    const unknown = /[\p{L}\p{M}]/u.test(text)
      ? 'Names have only Latin and Greek letters'
      : 'Known are + - * / and brackets'
    return `“${/\p{M}/u.test(text) ? `◌${text}` : text}” has no place in ${quoted(this.text)}${advices.get(text) ?? `. ${unknown}`}`
  }

  private fail(message: string): never {
    throw new RuleError(this.line, message)
  }
}

/**
 * Reads a name with its ending. The index of the worker, as in x_i, says nothing here, because
 * every line is about one worker.
 */
function named(text: string): Expression {
  const [, whole, ending] = /^(\w+?)(?:_(before|start|mean))?('*)$/.exec(text) ?? [
    null,
    text,
    undefined,
  ]
  const primes = /'*$/.exec(text)?.[0] ?? ''
  const name = whole.replace(/_i$/, '') + primes
  const moment = momentNames.find((known) => known === ending)
  return { kind: 'name', name, ...(moment && { moment }) }
}
