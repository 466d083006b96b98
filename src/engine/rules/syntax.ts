/*
 * The parser of update rules, which are written as the pseudocode of a paper:
 *
 *     m = beta m + g
 *     x = x - eta m
 *     every K steps:  x = mix(x)
 *     beta = 0.9
 *     K = 4
 *
 * It turns such a text into a syntax tree. analyze.ts decides what the names mean.
 */

import { readNumber } from '../text/typed-number.ts'
import { normalizeLines } from './normalize.ts'
import { ASSIGNMENT_SEPARATOR } from './time-indices.ts'
import { greekLetterNames } from './unicode.ts'
import { isFragmented } from './web-copies.ts'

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
/** These take numbers too. A rule may assign such a name, which is then no function. */
const mathFunctionNames = ['sign', 'sqrt', 'abs', 'norm'] as const
type MathFunctionName = (typeof mathFunctionNames)[number]
type FunctionName = (typeof functionNames)[number] | 'muon'
export const allFunctionNames = [...functionNames, 'senderAverage', 'muon', ...mathFunctionNames]

/**
 * The suffixes that select another value of a name: one step ago, when the round began, or the mean
 * over the steps of the round.
 */
const momentNames = ['before', 'start', 'mean'] as const
type MomentName = (typeof momentNames)[number]

export type Expression =
  /** `isAmbiguous` marks a number such as 1.000, which can also mean a thousand. */
  | { kind: 'number'; value: number; isAmbiguous?: true }
  /** `looksCalled` marks a word before a bracket that no line assigns. */
  | { kind: 'name'; name: string; moment?: MomentName; looksCalled?: true }
  /** With `overSenders`, an average takes each entry over only the workers that sent it. */
  | { kind: 'call'; name: FunctionName; operand: Expression; overSenders?: true }
  | { kind: 'math'; name: MathFunctionName; operand: Expression }
  /** a number to the power of the step, as in Adam's 1 - beta^t */
  | { kind: 'power of t'; operand: Expression }
  /** each part with its sign */
  | { kind: 'sum'; parts: { sign: 1 | -1; operand: Expression }[] }
  /** factors, and what the product is divided by */
  | { kind: 'product'; parts: { isDivisor: boolean; operand: Expression }[] }

/** `name = value` */
export interface Assignment {
  line: number
  name: string
  value: Expression
}

export interface ParsedRule {
  /** The lines that run at each gradient step. */
  steps: Assignment[]
  /** The lines that run after every K steps; null if there are none. */
  round: { line: number; interval: Expression; lines: Assignment[] } | null
}

const MAX_LINES = 40
export const MAX_RULE_CHARACTERS = 4_000

const ROUND_HEADER_PATTERN = /^\s*every\s+(.+?)\s+steps?\s*:(.*)$/i
/** Matches the control flow that papers write around the lines of a step. */
const CONTROL_FLOW_PATTERN =
  /^\s*(?:for|while|repeat|until|if|else|end|return|do|input|output|require|ensure)\b(?!'*\s*[-+*/]?=)/i

/** Parses a rule. It goes on after a mistake, so that all are reported at once. */
export function parseRule(text: string): { rule: ParsedRule; problems: RuleProblem[] } {
  const rule: ParsedRule = { steps: [], round: null }
  const problems: RuleProblem[] = []
  if (text.length > MAX_RULE_CHARACTERS) {
    const message = `a rule has at most ${MAX_RULE_CHARACTERS.toLocaleString('en')} characters, and this one has ${text.length.toLocaleString('en')}`
    return { rule, problems: [{ line: 1, message }] }
  }
  const lines = normalizeLines(text.split(/\r\n|\r|\n/))
  const hasText = (line: string) => line.trim() !== ''
  if (isFragmented(lines)) {
    const message =
      'this formula came apart when it was copied. Copy its LaTeX source, or type it, as in x = x - eta g'
    return { rule, problems: [{ line: 1 + lines.findIndex(hasText), message }] }
  }
  if (lines.slice(MAX_LINES).some(hasText))
    return {
      rule,
      problems: [{ line: MAX_LINES + 1, message: `a rule has at most ${MAX_LINES} lines` }],
    }
  const assignedNames = new Set(lines.join('\n').match(/[A-Za-z]+(?=(?:_i)?\s*[-+*/]?=)/g))
  const parse = (expression: string, line: number) =>
    new ExpressionParser(expression, line, assignedNames).parseAll()
  let indentationOfRound = Number.POSITIVE_INFINITY
  lines.forEach((content, i) => {
    const line = i + 1
    if (!hasText(content)) return
    const indentation = content.search(/\S/)
    try {
      const [, interval, rest = ''] = ROUND_HEADER_PATTERN.exec(content) ?? []
      if (interval !== undefined) {
        if (rule.round)
          throw new RuleError(
            line,
            `there is one “every … steps” already, in line ${rule.round.line}: write both into one`,
          )
        indentationOfRound = indentation
        rule.round = {
          line,
          interval: parse(interval, line),
          lines: parseAssignments(rest, line, parse),
        }
      } else if (/^\s*every\b/i.test(content))
        throw new RuleError(
          line,
          'write “every K steps:”, with a colon, and K = 4 in a line of its own',
        )
      else if (CONTROL_FLOW_PATTERN.test(content))
        throw new RuleError(
          line,
          'leave out “for” and “end”, “if” and the like: every step does these lines. What happens once in K steps stands after “every K steps:”',
        )
      else if (rule.round && indentation > indentationOfRound)
        rule.round.lines.push(...parseAssignments(content, line, parse))
      else rule.steps.push(...parseAssignments(content, line, parse))
    } catch (error) {
      if (!(error instanceof RuleError)) throw error
      problems.push({ line, message: error.message })
    }
  })
  return { rule, problems }
}

/** The assignments of a line, which commas separate. */
const parseAssignments = (
  text: string,
  line: number,
  parse: (expression: string, line: number) => Expression,
): Assignment[] =>
  text
    .split(ASSIGNMENT_SEPARATOR)
    .filter((part) => part.trim() !== '')
    .map((part) => {
      const sides = expandCompoundAssignment(part).split('=')
      if (sides.length !== 2)
        throw new RuleError(
          line,
          `write one “=” between a name and its new value, as in x = x - eta g; got ${quoteExcerpt(part)}`,
        )
      const target = parse(sides[0], line)
      if (target.kind !== 'name')
        throw new RuleError(
          line,
          `left of “=” stands a single name, such as x; got ${quoteExcerpt(sides[0])}`,
        )
      if (target.moment)
        throw new RuleError(
          line,
          `“${target.name}_${target.moment}” follows from “${target.name}”, and cannot be set by itself`,
        )
      return { line, name: target.name, value: parse(sides[1], line) }
    })

/** Expands a compound assignment: x -= eta g becomes x = x - (eta g). */
const expandCompoundAssignment = (assignment: string) =>
  assignment.replace(/^\s*(\w+'*)\s*([-+*/])=(.*)$/, '$1 = $1 $2 ($3)')

const quoteExcerpt = (text: string) => `“${text.trim().slice(0, 60)}”`

/** A number as people type it, for `readNumber`: 0,9 and 1 002 and 1e-3. */
const NUMBER_PATTERN = String.raw`(?:\d{1,3}(?:[ '_]\d{3})+(?!\d)(?:[.,]\d+)?|(?:\d+(?:[.,]\d+)*\.?|\.\d+)(?:[eE][+-]?\d+)?)(?: ?%)?`
const TOKEN_PATTERN = new RegExp(String.raw`\s*(?:(${NUMBER_PATTERN})|([A-Za-z]\w*'*)|(\S))`, 'guy')
const MAX_BRACKET_DEPTH = 50

/** Advice for signs that the notation does not have. */
const adviceBySign = new Map([
  ['^', '; the powers are v^2 and 1 - beta^t, and x_before is x one step ago'],
  [')', '; it closes no bracket'],
  ['Σ', '; the weighted sum over the neighbors is mix(x)'],
  ['∑', '; the weighted sum over the neighbors is mix(x)'],
  ['∇', '; the gradient at x is g'],
  [
    ',',
    '; brackets hold one vector, as in mix(x), and elsewhere a comma comes before the next name and its “=”',
  ],
])

/** Whether a number is finite as a float32, the type of a model's values. */
export const isFiniteFloat32 = (value: number): boolean => Number.isFinite(Math.fround(value))

/** A recursive-descent parser of one expression. */
class ExpressionParser {
  private readonly tokens: { kind: 'number' | 'name' | 'sign'; text: string }[] = []
  private position = 0
  private depth = 0

  constructor(
    private readonly text: string,
    private readonly line: number,
    private readonly assignedNames: ReadonlySet<string>,
  ) {
    for (const [, number, name, sign] of text.matchAll(TOKEN_PATTERN)) {
      if (number !== undefined) this.tokens.push({ kind: 'number', text: number })
      else if (name !== undefined) this.tokens.push({ kind: 'name', text: name })
      else this.tokens.push({ kind: 'sign', text: sign })
    }
  }

  parseAll(): Expression {
    if (this.tokens.length === 0) this.fail(`something is missing beside “=”`)
    const expression = this.parseSum()
    if (this.position < this.tokens.length) this.fail(this.describeUnexpected())
    return expression
  }

  private get nextToken() {
    return this.tokens[this.position]
  }

  private accept(sign: string): boolean {
    if (this.nextToken?.kind !== 'sign' || this.nextToken.text !== sign) return false
    this.position++
    return true
  }

  private parseSum(): Expression {
    if (++this.depth > MAX_BRACKET_DEPTH) this.fail('too many brackets')
    const parts: { sign: 1 | -1; operand: Expression }[] = []
    let sign: 1 | -1 = this.accept('-') ? -1 : 1
    do {
      parts.push({ sign, operand: this.parseProduct() })
      sign = this.nextToken?.text === '-' ? -1 : 1
    } while (this.accept('+') || this.accept('-'))
    this.depth--
    return parts.length === 1 && parts[0].sign === 1 ? parts[0].operand : { kind: 'sum', parts }
  }

  /** Adjacent factors are multiplied, as on paper. */
  private parseProduct(): Expression {
    const parts = [{ isDivisor: false, operand: this.parsePower() }]
    while (this.nextToken) {
      const hasStar = this.accept('*')
      const isDivisor = !hasStar && this.accept('/')
      const startsFactor =
        this.nextToken && (this.nextToken.kind !== 'sign' || this.nextToken.text === '(')
      if (!hasStar && !isDivisor && !startsFactor) break
      if (!hasStar && !isDivisor) this.refuseStrayNumber()
      // a / b c is ambiguous and refused, except after a fraction of numbers, as in 1/3 x.
      const followsNumericFraction =
        parts.length === 2 && parts.every(({ operand }) => operand.kind === 'number')
      if (!hasStar && !isDivisor && parts.at(-1)?.isDivisor && !followsNumericFraction)
        this.fail('after “/”, put brackets around all that you divide by, as in a / (K eta)')
      parts.push({ isDivisor, operand: this.parsePower() })
    }
    return parts.length === 1 ? parts[0].operand : { kind: 'product', parts }
  }

  /**
   * Refuses numbers that only look like factors: parts of one number, and the number of an
   * equation.
   */
  private refuseStrayNumber(): void {
    const [previous, next, ...others] = this.tokens.slice(this.position - 1, this.position + 4)
    // A second number with a decimal point or an exponent is taken as a factor.
    if (previous.kind === 'number' && next.kind === 'number' && !/^\d+\.\d|e/i.test(next.text))
      this.fail(
        `“${previous.text} ${next.text}” can be one number or two: write it without a space, or a * between them`,
      )
    const rest = [next, ...others].map(({ text }) => text).join('')
    if (/^\(\d[\d., ]*\)$/.test(rest))
      this.fail(
        `“${rest}” can be the number of an equation, or a factor: leave it out, or write the factor first`,
      )
  }

  /** Papers also write the time as a superscript, so ^t is a power only in 1 - beta^t. */
  private parsePower(): Expression {
    const readTokens = (start: number, count: number) =>
      this.tokens
        .slice(Math.max(0, start), start + count)
        .map(({ text }) => text)
        .join('')
    const followsOneMinus = readTokens(this.position - 2, 2) === '1-'
    const operand = this.parseFactor()
    const superscript = readTokens(this.position, 4)
    if (superscript !== '^{2}' && !(superscript === '^{t}' && followsOneMinus)) return operand
    this.position += 4
    const factor = { isDivisor: false, operand }
    return superscript === '^{2}'
      ? { kind: 'product', parts: [factor, factor] }
      : { kind: 'power of t', operand }
  }

  private parseFactor(): Expression {
    const token = this.nextToken
    if (!token) this.fail(`something is missing at the end of ${quoteExcerpt(this.text)}`)
    if (this.accept('(')) {
      const inner = this.parseSum()
      if (!this.accept(')'))
        this.fail(
          this.nextToken
            ? this.describeUnexpected()
            : `a bracket is not closed in ${quoteExcerpt(this.text)}`,
        )
      return inner
    }
    if (token.kind === 'sign') this.fail(this.describeUnexpected())
    this.position++
    if (token.kind === 'number') return this.parseNumber(token.text)
    // Without brackets, these two are ordinary names, which stored rules may use.
    if (token.text === 'muon' && this.nextToken?.text === '(')
      return { kind: 'call', name: 'muon', operand: this.parseFactor() }
    if (token.text === 'senderAverage' && this.nextToken?.text === '(')
      return { kind: 'call', name: 'average', operand: this.parseFactor(), overSenders: true }
    const name = functionNames.find((candidate) => candidate === token.text)
    if (!name) return this.parseNameOrMath(token.text)
    if (this.nextToken?.text !== '(') this.fail(`“${name}” needs brackets: ${name}(x)`)
    return { kind: 'call', name, operand: this.parseFactor() }
  }

  private parseNameOrMath(word: string): Expression {
    if (this.nextToken?.text !== '(' || this.assignedNames.has(word)) return parseName(word)
    const name = mathFunctionNames.find((candidate) => candidate === word.toLowerCase())
    if (name) return { kind: 'math', name, operand: this.parseFactor() }
    // Single and Greek letters before a bracket are factors, whose value may only be missing.
    const isWord = /^[A-Za-z]{2,}$/.test(word) && !greekLetterNames.includes(word.toLowerCase())
    return isWord ? { kind: 'name', name: word, looksCalled: true } : parseName(word)
  }

  private parseNumber(typed: string): Expression {
    const { value, note } = readNumber(typed)
    if (value === null) this.fail(`got “${typed}”; ${note ?? 'expected a number such as 0.9'}`)
    if (!isFiniteFloat32(value))
      this.fail(`got “${typed}”, which is too large; allowed: numbers up to 3e38`)
    return { kind: 'number', value, ...(note && { isAmbiguous: true }) }
  }

  private describeUnexpected(): string {
    const { text } = this.nextToken
    const generalAdvice = /[\p{L}\p{M}]/u.test(text)
      ? 'Names have only Latin and Greek letters'
      : 'Known are + - * / and brackets'
    return `“${/\p{M}/u.test(text) ? `◌${text}` : text}” has no place in ${quoteExcerpt(this.text)}${adviceBySign.get(text) ?? `. ${generalAdvice}`}`
  }

  private fail(message: string): never {
    throw new RuleError(this.line, message)
  }
}

/**
 * Parses a name with its suffix. The worker's index, as in x_i, is dropped, because every line is
 * about one worker.
 */
function parseName(text: string): Expression {
  const [, stem, suffix] = /^(\w+?)(?:_(before|start|mean))?('*)$/.exec(text) ?? [
    null,
    text,
    undefined,
  ]
  const primes = /'*$/.exec(text)?.[0] ?? ''
  const name = stem.replace(/_i$/, '') + primes
  const moment = momentNames.find((candidate) => candidate === suffix)
  return { kind: 'name', name, ...(moment && { moment }) }
}
