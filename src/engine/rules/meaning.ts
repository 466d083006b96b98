/*
 * What a rule means: which of its names are numbers and which vectors, and how each vector follows
 * from others. Every expression is a sum of vectors with factors, so a rule becomes a small graph,
 * from which `schedule.ts` makes the operations of a step. Nothing of a rule is ever run as a
 * program.
 */

import {
  type Assignment,
  type Expression,
  isFinite32,
  RuleError,
  type RuleProblem,
  readRule,
} from './syntax.ts'

/** The numbers of a step that a rule can use. */
export interface Moment {
  /** the learning rate of this step, of the step before, and the mean over the round so far */
  eta: number
  etaBefore: number
  etaMean: number
  /** how many workers there are */
  size: number
}

/** A number that is known beforehand, or only in each step. */
export type Factor = number | ((now: Moment) => number)

export interface Term {
  factor: Factor
  of: Node
}

/** A vector, and what it follows from. */
export type Node = { readonly line: number /** the name that it gets */; name?: string } & (
  | /** what is kept from earlier steps */ { kind: 'kept'; slot: string }
  | { kind: 'gradient'; at: Node }
  | { kind: 'combination'; terms: readonly Term[] }
  | { kind: 'compressed'; of: Node }
  | { kind: 'exchanged'; how: 'mix' | 'average'; of: Node; overSenders?: true }
)

/** The lines of a step, or of what follows at the end of a round. */
export interface Block {
  /** the new value of each vector that is kept */
  results: Map<string, Node>
}

export interface Meaning {
  /** the numbers that a line sets, such as beta = 0.9, in their order */
  numbers: { name: string; value: number; line: number }[]
  stepsPerRound: number
  step: Block
  round: Block | null
}

/** The slot that holds the model. */
export const MODEL = 'x'
/** Kept vectors that begin as the model do, and not at zero. */
export const beginsAsModel = (slot: string): boolean =>
  slot === MODEL || /^x (start|before)/.test(slot)

export const MAX_STEPS = 10_000
const numberAt = (factor: Factor, now: Moment) =>
  typeof factor === 'number' ? factor : factor(now)
const combined = (a: Factor, b: Factor, how: (a: number, b: number) => number): Factor =>
  typeof a === 'number' && typeof b === 'number'
    ? how(a, b)
    : (now) => how(numberAt(a, now), numberAt(b, now))
const times = (a: Factor, b: Factor) =>
  a === 1 ? b : b === 1 ? a : combined(a, b, (p, q) => p * q)

export { numberAt }

/** A number that others follow from is computed once in a step, however often they use it. */
function oncePerStep(factor: Factor): Factor {
  if (typeof factor === 'number') return factor
  let last: { now: Moment; value: number } | null = null
  return (now) => {
    if (last?.now !== now) last = { now, value: factor(now) }
    return last.value
  }
}

const ofTheRun: Readonly<Record<string, string>> = {
  eta: 'the learning rate, which the run sets',
  N: 'the number of workers',
}

type Value = { factor: Factor } | { terms: Term[] }

/** Reads a rule, or says what is wrong with it, in the order of its lines. */
export function meaningOf(text: string): { meaning: Meaning } | { problems: RuleProblem[] } {
  const { rule, problems } = readRule(text)
  if (problems.length > 0) return { problems }
  const analysis = new Analysis([...rule.steps, ...(rule.round?.lines ?? [])])
  const meaning = analysis.run(rule.steps, rule.round)
  const found = analysis.problems.sort((a, b) => a.line - b.line)
  return meaning && found.length === 0 ? { meaning } : { problems: found }
}

class Analysis {
  readonly problems: RuleProblem[] = []
  private readonly vectors = new Set(['x', 'g'])
  private readonly numbers = new Map<string, { assignment: Assignment; factor?: Factor }>()
  /** names without a value that were told already */
  private readonly told = new Set<string>()
  private readonly starts = new Map<string, number>()
  private readonly means = new Map<string, number>()
  private stepsPerRound = 1

  constructor(private readonly lines: readonly Assignment[]) {
    // A name is a vector if a vector is in what it is set to, directly or through other names.
    for (let before = -1; before !== this.vectors.size; ) {
      before = this.vectors.size
      for (const { name, value } of lines) if (this.isVector(value)) this.vectors.add(name)
    }
  }

  run(
    steps: readonly Assignment[],
    round: { line: number; every: Expression; lines: Assignment[] } | null,
  ): Meaning | null {
    for (const assignment of this.lines)
      this.attempt(assignment.line, () => this.define(assignment))
    if (round) this.attempt(round.line, () => this.setRound(round))
    const isVector = ({ name }: Assignment) => this.vectors.has(name)
    const ofSteps = new BlockReader(this, false)
    for (const assignment of steps.filter(isVector))
      this.attempt(assignment.line, () => ofSteps.assign(assignment))
    const ofRound = round && new BlockReader(this, true)
    if (round && !round.lines.some(isVector))
      this.tell(
        round.line,
        'nothing happens after “every … steps:”. Write it on the same line, or indent the lines below that belong to it',
      )
    for (const assignment of round?.lines.filter(isVector) ?? [])
      this.attempt(assignment.line, () => ofRound?.assign(assignment))
    for (const [name, line] of [...this.starts, ...this.means])
      if (!round)
        this.tell(
          line,
          `“${name}_start” and “${name}_mean” belong to a round: add a line such as “every K steps:  x = mix(x)”`,
        )
    if (this.problems.length > 0) return null
    for (const name of this.means.keys()) ofSteps.addUp(name)
    for (const name of this.means.keys()) ofRound?.forget(name)
    for (const name of this.starts.keys()) ofRound?.begin(name)
    return this.finish(ofSteps, ofRound)
  }

  /** Keeps only what the model depends on, and names lines that it does not depend on. */
  private finish(ofSteps: BlockReader, ofRound: BlockReader | null): Meaning | null {
    const blocks = [ofSteps, ...(ofRound ? [ofRound] : [])]
    const last = this.lines.at(-1)?.line ?? 1
    if (!this.lines.some(({ name }) => name === MODEL))
      this.tell(last, 'no line changes the model x: add one such as x = x - eta g')
    const slots = new Set([MODEL])
    const nodes = new Set<Node>()
    const visit = (node: Node) => {
      if (nodes.has(node)) return
      nodes.add(node)
      if (node.kind === 'kept') slots.add(node.slot)
      for (const input of inputsOf(node)) visit(input)
    }
    // The set grows while it is walked through, until nothing new is found.
    for (const slot of slots)
      for (const { results } of blocks) {
        const result = results.get(slot)
        if (result) visit(result)
      }
    for (const { assigned } of blocks)
      for (const { line, name, node } of assigned)
        if (!nodes.has(node))
          this.tell(line, `“${name}” is computed here, but no line uses it to change the model`)
    if (![...nodes].some(({ kind }) => kind === 'gradient'))
      this.tell(last, 'no line uses the gradient g, so nothing would be learned')
    const exchanges = [...nodes].filter((node) => node.kind === 'exchanged')
    const other = exchanges.find(({ how }) => how !== exchanges[0].how)
    if (other)
      this.tell(
        other.line,
        'a rule either mixes with neighbors or averages over all workers; this one does both',
      )
    const results = ({ results }: BlockReader) => ({
      results: new Map([...results].filter(([slot]) => slots.has(slot))),
    })
    const numbers = [...this.numbers].flatMap(([name, { assignment, factor }]) =>
      typeof factor === 'number' && assignment.value.kind !== 'name'
        ? [{ name, value: factor, line: assignment.line }]
        : [],
    )
    return {
      numbers,
      stepsPerRound: this.stepsPerRound,
      step: results(ofSteps),
      round: ofRound && results(ofRound),
    }
  }

  tell(line: number, message: string): void {
    this.problems.push({ line, message })
  }

  private attempt(line: number, work: () => void): void {
    try {
      work()
    } catch (error) {
      if (!(error instanceof RuleError)) throw error
      if (error.message) this.tell(error.line || line, error.message)
    }
  }

  private isVector(of: Expression): boolean {
    if (of.kind === 'name') return this.vectors.has(of.name)
    if (of.kind === 'number') return false
    return of.kind === 'call' || of.parts.some((part) => this.isVector(part.of))
  }

  private define(assignment: Assignment): void {
    const { name, line } = assignment
    if (Object.hasOwn(ofTheRun, name)) throw new RuleError(line, `“${name}” is ${ofTheRun[name]}`)
    if (this.vectors.has(name)) return
    const first = this.numbers.get(name)
    if (first)
      throw new RuleError(line, `“${name}” has a value already, from line ${first.assignment.line}`)
    this.numbers.set(name, { assignment })
  }

  private setRound({ every, line }: { every: Expression; line: number }): void {
    const typed = every.kind === 'name' ? this.numbers.get(every.name)?.assignment.value : every
    if (typed?.kind === 'number' && typed.isUnclear)
      throw new RuleError(
        line,
        `the number of steps can be ${typed.value} or ${1_000 * typed.value}: write one of these`,
      )
    const steps = this.value(every, line, null)
    const count = 'factor' in steps ? steps.factor : null
    if (typeof count !== 'number' || !Number.isInteger(count) || count < 1 || count > MAX_STEPS)
      throw new RuleError(
        line,
        `“every … steps” takes a whole number from 1 to ${MAX_STEPS.toLocaleString('en')}${typeof count === 'number' ? `; got ${count}` : ''}`,
      )
    this.stepsPerRound = count
  }

  /** The value of a number's name, which can depend on others. */
  private numberOf(name: string, line: number): Factor {
    if (name === 'eta') return ({ eta }) => eta
    if (name === 'N') return ({ size }) => size
    const number = this.numbers.get(name)
    if (!number) return this.missing(name, line)
    if (number.factor === undefined) {
      // Whoever asks again before it is known has come round in a circle.
      this.numbers.delete(name)
      const value = this.value(number.assignment.value, number.assignment.line, null)
      this.numbers.set(name, number)
      number.factor = 'factor' in value ? oncePerStep(value.factor) : 0
    }
    return number.factor
  }

  private missing(name: string, line: number): never {
    const isCircle = this.isKnown(name)
    const example = /^[A-Z]$/.test(name) ? 4 : 0.9
    const message = isCircle
      ? `“${name}” follows only from itself, so it would stay zero`
      : `“${name}” has no value. If it is a number, add a line such as ${name} = ${example}; if a vector, one that changes it`
    if (this.told.has(name)) throw new RuleError(line, '')
    this.told.add(name)
    throw new RuleError(line, message)
  }

  /** @param block where vectors are looked up; null where only numbers can stand */
  value(expression: Expression, line: number, block: BlockReader | null): Value {
    switch (expression.kind) {
      case 'number':
        return { factor: expression.value }
      case 'name': {
        const { name, moment } = expression
        if (this.vectors.has(name)) {
          if (!block) throw new RuleError(line, `“${name}” is a vector, and here stands a number`)
          return block.named(name, moment, line)
        }
        if (!moment) return { factor: this.numberOf(name, line) }
        if (name !== 'eta')
          throw new RuleError(
            line,
            `“${name}” is a number that stays the same, so there is no “${name}_${moment}”`,
          )
        if (moment === 'start')
          throw new RuleError(line, 'there is “eta_before” and “eta_mean”, but no “eta_start”')
        return {
          factor: moment === 'before' ? ({ etaBefore }) => etaBefore : ({ etaMean }) => etaMean,
        }
      }
      case 'call':
        if (!block)
          throw new RuleError(line, `“${expression.name}” gives a vector, and here stands a number`)
        return block.called(expression, line)
      case 'sum': {
        const values = expression.parts.map((part) =>
          scaled(this.value(part.of, line, block), part.sign),
        )
        if (values.every((value) => 'factor' in value))
          return {
            factor: values.reduce<Factor>(
              (sum, { factor }) => combined(sum, factor, (a, b) => a + b),
              0,
            ),
          }
        if (values.some((value) => 'factor' in value))
          throw new RuleError(line, 'a number is added to a vector, or taken from one')
        return { terms: merged(values.flatMap((value) => ('terms' in value ? value.terms : []))) }
      }
      case 'product': {
        let factor: Factor = 1
        let vector: Value | null = null
        for (const { of, isDivisor } of expression.parts) {
          const value = this.value(of, line, block)
          if (isDivisor && 'factor' in value && value.factor === 0)
            throw new RuleError(
              line,
              `nothing can be divided by ${of.kind === 'name' ? `“${of.name}”, which is 0` : '0'}`,
            )
          if ('factor' in value)
            factor = isDivisor
              ? combined(factor, value.factor, (a, b) => a / b)
              : times(factor, value.factor)
          else if (isDivisor || vector)
            throw new RuleError(
              line,
              `vectors can only be multiplied with numbers, and not with or by each other`,
            )
          else vector = value
        }
        if (typeof factor === 'number' && !isFinite32(factor))
          throw new RuleError(line, 'a product is too large; allowed: numbers up to 3e38')
        return vector ? scaled(vector, factor) : { factor }
      }
    }
  }

  /** Whether a line sets this name. */
  isKnown(name: string): boolean {
    return this.lines.some((assignment) => assignment.name === name)
  }

  startsWith(name: string, line: number): void {
    this.starts.set(name, this.starts.get(name) ?? line)
  }

  averages(name: string, line: number): number {
    this.means.set(name, this.means.get(name) ?? line)
    return this.stepsPerRound
  }
}

const scaled = (value: Value, factor: Factor): Value =>
  'factor' in value
    ? { factor: times(value.factor, factor) }
    : { terms: value.terms.map((term) => ({ ...term, factor: times(term.factor, factor) })) }

/** Adds up the factors of each vector. */
function merged(terms: readonly Term[]): Term[] {
  const factors = new Map<Node, Factor>()
  for (const { of, factor } of terms) {
    const before = factors.get(of)
    factors.set(of, before === undefined ? factor : combined(before, factor, (a, b) => a + b))
  }
  return [...factors].filter(([, factor]) => factor !== 0).map(([of, factor]) => ({ of, factor }))
}

/** What a vector directly follows from. */
export function inputsOf(node: Node): readonly Node[] {
  if (node.kind === 'combination') return node.terms.map(({ of }) => of)
  if (node.kind === 'gradient') return [node.at]
  return node.kind === 'kept' ? [] : [node.of]
}

/** Reads the lines of a step or of a round, one after the other. */
class BlockReader implements Block {
  readonly results = new Map<string, Node>()
  readonly assigned: { line: number; name: string; node: Node }[] = []
  private readonly kept = new Map<string, Node>()
  private readonly exchanged = new Map<Node, Node>()
  /** for each vector whose last value is used: the vectors that it was, with the slot of each */
  private readonly earlier = new Map<string, Map<Node, string>>()
  private gradient: Node | null = null

  constructor(
    private readonly analysis: Analysis,
    private readonly isRound: boolean,
  ) {}

  assign({ name, value, line }: Assignment): void {
    const node = this.single(this.analysis.value(value, line, this), line)
    if (node.kind !== 'kept' && node.kind !== 'gradient') node.name ??= name
    this.results.set(name, node)
    this.assigned.push({ line, name, node })
  }

  /** Adds a vector to the sum over the round. */
  addUp(name: string): void {
    const terms = [this.keep(`${name} sum`, 0), this.current(name, 0)].map((of) => ({
      of,
      factor: 1,
    }))
    this.results.set(`${name} sum`, { kind: 'combination', terms, line: 0 })
  }

  forget(name: string): void {
    this.results.set(`${name} sum`, { kind: 'combination', terms: [], line: 0 })
  }

  begin(name: string): void {
    this.results.set(`${name} start`, this.current(name, 0))
  }

  named(name: string, moment: 'before' | 'start' | 'mean' | undefined, line: number): Value {
    if (!moment) return { terms: [{ factor: 1, of: this.current(name, line) }] }
    if (moment === 'start') {
      this.analysis.startsWith(name, line)
      return { terms: [{ factor: 1, of: this.keep(`${name} start`, line) }] }
    }
    if (moment === 'mean') {
      if (!this.isRound)
        throw new RuleError(
          line,
          `“${name}_mean” is known at the end of a round: use it after “every K steps:”`,
        )
      return {
        terms: [
          { factor: 1 / this.analysis.averages(name, line), of: this.keep(`${name} sum`, line) },
        ],
      }
    }
    const now = this.current(name, line)
    const slots = this.earlier.get(name) ?? new Map<Node, string>()
    const slot =
      slots.get(now) ??
      `${name} before${this.isRound ? ' round' : ''}${slots.size > 0 ? ` ${slots.size}` : ''}`
    this.earlier.set(name, slots.set(now, slot))
    this.results.set(slot, now)
    return { terms: [{ factor: 1, of: this.keep(slot, line) }] }
  }

  called({ name, of, overSenders }: Extract<Expression, { kind: 'call' }>, line: number): Value {
    if (
      of.kind === 'name' &&
      !of.moment &&
      !['x', 'g'].includes(of.name) &&
      !this.analysis.isKnown(of.name)
    )
      throw new RuleError(
        line,
        `“${of.name}” is ${name === 'grad' ? 'used' : 'sent'}, but never changes`,
      )
    const value = this.analysis.value(of, line, this)
    if ('factor' in value) throw new RuleError(line, `“${name}” takes a vector, such as ${name}(x)`)
    const node = this.single(value, line)
    if (overSenders) {
      if (node.kind !== 'compressed')
        throw new RuleError(
          line,
          '“senderAverage” takes a compressed vector, such as senderAverage(compress(v))',
        )
      return {
        terms: [
          { factor: 1, of: { kind: 'exchanged', how: 'average', of: node, line, overSenders } },
        ],
      }
    }
    return {
      terms: [
        {
          factor: 1,
          of: name === 'grad' ? this.gradientAt(node, line) : this.applied(name, node, line),
        },
      ],
    }
  }

  private applied(name: 'mix' | 'average' | 'compress', of: Node, line: number): Node {
    if (name === 'compress') return { kind: 'compressed', of, line }
    // What is sent twice is only sent once.
    const node = this.exchanged.get(of) ?? { kind: 'exchanged', how: name, of, line }
    this.exchanged.set(of, node)
    return node
  }

  private current(name: string, line: number): Node {
    const node = this.results.get(name)
    if (node) return node
    return name === 'g' && !this.isRound
      ? this.gradientAt(this.keep(MODEL, line), line)
      : this.keep(name, line)
  }

  private keep(slot: string, line: number): Node {
    if (slot === 'g' && !this.analysis.isKnown('g'))
      throw new RuleError(
        line,
        '“g” is the gradient of a step. At the end of a round, there is its mean, “g_mean”',
      )
    const node = this.kept.get(slot) ?? { kind: 'kept', slot, line }
    this.kept.set(slot, node)
    return node
  }

  private gradientAt(at: Node, line: number): Node {
    if (this.isRound)
      throw new RuleError(line, 'gradients belong to the steps, above “every … steps”')
    if (this.gradient?.kind === 'gradient' && this.gradient.at !== at)
      throw new RuleError(
        line,
        'a step has one gradient, and this would be a second one, at another point',
      )
    this.gradient ??= { kind: 'gradient', at, line }
    return this.gradient
  }

  /** A value as one vector. */
  private single(value: Value, line: number): Node {
    if ('factor' in value) throw new RuleError(line, 'a vector cannot become a number')
    const [first, ...others] = value.terms
    return first?.factor === 1 && others.length === 0
      ? first.of
      : { kind: 'combination', terms: value.terms, line }
  }
}
