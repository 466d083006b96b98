/*
 * The semantic analysis of an update rule (syntax.ts): which of its names are numbers and which
 * vectors, and how each vector is computed from others. Every expression is a linear combination of
 * vectors and of functions of them, so a rule becomes a small dataflow graph, which schedule.ts turns into operations. No
 * part of a rule is ever run as JavaScript.
 *
 * A rule has two blocks: the lines of each gradient step, and the lines after "every K steps:",
 * which end a round. A slot is a named vector that is kept from step to step. `v_before` is v one
 * step ago, `v_start` is v when the round began, and `v_mean` is its mean over the round.
 */

import { type ElementwiseName, raiseToPower } from './elementwise.ts'
import {
  type Assignment,
  allFunctionNames,
  type Expression,
  isFiniteFloat32,
  parseRule,
  RuleError,
  type RuleProblem,
} from './syntax.ts'

/** The numbers of a step that a rule can use. */
export interface StepScalars {
  /** the learning rate of this step, of the step before, and the mean over the round so far */
  eta: number
  etaBefore: number
  etaMean: number
  /** how many workers there are */
  size: number
  /** the number of this step, from 1 */
  t: number
}

/** A constant, or a number that is computed in each step. */
export type Factor = number | ((scalars: StepScalars) => number)

export interface Term {
  factor: Factor
  operand: Node
}

/** A vector in the dataflow graph, with its inputs. */
export type Node = {
  /** The line of the rule that computes it; 0 for a node that the analysis has added. */
  readonly line: number
  /** The name to which the rule assigns it. */
  name?: string
} & (
  | /** the value that a slot has from earlier steps */ { kind: 'kept'; slot: string }
  | { kind: 'gradient'; point: Node }
  | { kind: 'combination'; terms: readonly Term[] }
  | { kind: 'elementwise'; operation: ElementwiseName; operands: readonly Node[] }
  | { kind: 'compressed'; operand: Node }
  | /** the model after one step of Muon along `operand` */ {
      kind: 'optimized'
      model: Node
      operand: Node
    }
  | /** `sentAs` is the name by which people know what is sent. */ {
      kind: 'exchanged'
      method: 'mix' | 'average'
      operand: Node
      sentAs: string
      overSenders?: true
    }
)

/** What a sent vector is, which decides how it is compressed (vector-roles.ts). */
const roleNames = ['model', 'tracker', 'plain'] as const
export type Role = (typeof roleNames)[number]
/** A line such as `y_role = tracker` declares a role. */
const ROLE_SUFFIX = '_role'

/** The lines of a step, or of what follows at the end of a round. */
export interface Block {
  /** the new value of each vector that is kept */
  results: Map<string, Node>
}

export interface AnalyzedRule {
  /** the numbers that a line sets, such as beta = 0.9, in their order */
  numbers: { name: string; value: number; line: number }[]
  stepsPerRound: number
  /** The momentum of Muon; null if the rule does not call `muon`. */
  muonBeta: number | null
  /** by the name of the sent vector */
  declaredRoles: ReadonlyMap<string, Role>
  step: Block
  round: Block | null
}

/** The slot that holds the model. */
export const MODEL_SLOT = 'x'
/** Whether a slot is initialized with the model instead of zeros. */
export const beginsAsModel = (slot: string): boolean =>
  slot === MODEL_SLOT || /^x (start|before)/.test(slot)

const MAX_STEPS_PER_ROUND = 10_000
/** As in the built-in GT-Muon. */
const DEFAULT_MUON_BETA = 0.8
const evaluateFactor = (factor: Factor, scalars: StepScalars) =>
  typeof factor === 'number' ? factor : factor(scalars)
const combineFactors = (
  a: Factor,
  b: Factor,
  operator: (a: number, b: number) => number,
): Factor =>
  typeof a === 'number' && typeof b === 'number'
    ? operator(a, b)
    : (scalars) => operator(evaluateFactor(a, scalars), evaluateFactor(b, scalars))
const multiplyFactors = (a: Factor, b: Factor) =>
  a === 1 ? b : b === 1 ? a : combineFactors(a, b, (p, q) => p * q)

export { evaluateFactor }

/** Memoizes a factor, so that it is computed once in a step, however often others use it. */
function oncePerStep(factor: Factor): Factor {
  if (typeof factor === 'number') return factor
  let last: { scalars: StepScalars; value: number } | null = null
  return (scalars) => {
    if (last?.scalars !== scalars) last = { scalars, value: factor(scalars) }
    return last.value
  }
}

const reservedNames: Readonly<Record<string, string>> = {
  eta: 'the learning rate, which the run sets',
  N: 'the number of workers',
}

/** The value of an expression: a number, or a linear combination of vectors. */
type Value = { factor: Factor } | { terms: Term[] }

/** Analyzes a rule, or returns its problems in the order of their lines. */
export function analyzeRule(
  text: string,
): { analyzedRule: AnalyzedRule } | { problems: RuleProblem[] } {
  const { rule, problems } = parseRule(text)
  if (problems.length > 0) return { problems }
  const analysis = new Analysis([...rule.steps, ...(rule.round?.lines ?? [])])
  const analyzedRule = analysis.run(rule.steps, rule.round)
  const sortedProblems = analysis.problems.sort((a, b) => a.line - b.line)
  return analyzedRule && sortedProblems.length === 0
    ? { analyzedRule }
    : { problems: sortedProblems }
}

class Analysis {
  readonly problems: RuleProblem[] = []
  private readonly vectors = new Set(['x', 'g'])
  private readonly numbers = new Map<string, { assignment: Assignment; factor?: Factor }>()
  /** Undefined names that have been reported already. */
  private readonly reportedNames = new Set<string>()
  /** The names that are used as `name_start` and `name_mean`, with the line of their first use. */
  private readonly startUses = new Map<string, number>()
  private readonly meanUses = new Map<string, number>()
  private readonly declaredRoles = new Map<string, Role>()
  private stepsPerRound = 1
  private muonBeta: number | null = null

  constructor(private readonly lines: readonly Assignment[]) {
    // A name is a vector if its expression contains one, directly or through other names. This
    // repeats until nothing changes.
    for (let previousCount = -1; previousCount !== this.vectors.size;) {
      previousCount = this.vectors.size
      for (const { name, value } of lines)
        if (!name.endsWith(ROLE_SUFFIX) && this.isVector(value)) this.vectors.add(name)
    }
  }

  run(
    steps: readonly Assignment[],
    round: { line: number; interval: Expression; lines: Assignment[] } | null,
  ): AnalyzedRule | null {
    for (const assignment of this.lines)
      this.catchProblems(assignment.line, () => this.define(assignment))
    if (round) this.catchProblems(round.line, () => this.setRound(round))
    const isVector = ({ name }: Assignment) => this.vectors.has(name)
    const stepBlock = new BlockBuilder(this, false)
    for (const assignment of steps.filter(isVector))
      this.catchProblems(assignment.line, () => stepBlock.assign(assignment))
    const roundBlock = round && new BlockBuilder(this, true)
    if (round && !round.lines.some(isVector))
      this.report(
        round.line,
        'nothing happens after “every … steps:”. Write it on the same line, or indent the lines below that belong to it',
      )
    for (const assignment of round?.lines.filter(isVector) ?? [])
      this.catchProblems(assignment.line, () => roundBlock?.assign(assignment))
    for (const [name, line] of [...this.startUses, ...this.meanUses])
      if (!round)
        this.report(
          line,
          `“${name}_start” and “${name}_mean” belong to a round: add a line such as “every K steps:  x = mix(x)”`,
        )
    if (this.problems.length > 0) return null
    for (const name of this.meanUses.keys()) stepBlock.addToRoundSum(name)
    for (const name of this.meanUses.keys()) roundBlock?.resetRoundSum(name)
    for (const name of this.startUses.keys()) roundBlock?.saveRoundStart(name)
    return this.finish(stepBlock, roundBlock)
  }

  /** Drops everything that the model does not depend on, and reports such lines. */
  private finish(stepBlock: BlockBuilder, roundBlock: BlockBuilder | null): AnalyzedRule | null {
    const blocks = [stepBlock, ...(roundBlock ? [roundBlock] : [])]
    const lastLine = this.lines.at(-1)?.line ?? 1
    if (!this.lines.some(({ name }) => name === MODEL_SLOT))
      this.report(lastLine, 'no line changes the model x: add one such as x = x - eta g')
    const slots = new Set([MODEL_SLOT])
    const nodes = new Set<Node>()
    const visit = (node: Node) => {
      if (nodes.has(node)) return
      nodes.add(node)
      if (node.kind === 'kept') slots.add(node.slot)
      for (const input of listInputs(node)) visit(input)
    }
    // The set grows while it is walked through, until nothing new is found.
    for (const slot of slots)
      for (const { results } of blocks) {
        const result = results.get(slot)
        if (result) visit(result)
      }
    for (const { assignments } of blocks)
      for (const { line, name, node } of assignments)
        if (!nodes.has(node))
          this.report(line, `“${name}” is computed here, but no line uses it to change the model`)
    if (![...nodes].some(({ kind }) => kind === 'gradient'))
      this.report(lastLine, 'no line uses the gradient g, so nothing would be learned')
    const sentNames = [...nodes].flatMap((node) => (node.kind === 'exchanged' ? node.sentAs : []))
    for (const { name, line } of this.lines)
      if (name.endsWith(ROLE_SUFFIX) && !sentNames.includes(name.slice(0, -ROLE_SUFFIX.length)))
        this.report(
          line,
          `“${name}” is for a vector that is sent; these are: ${sentNames.join(', ') || 'none'}`,
        )
    const keepUsedResults = ({ results }: BlockBuilder) => ({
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
      muonBeta: this.muonBeta,
      declaredRoles: this.declaredRoles,
      step: keepUsedResults(stepBlock),
      round: roundBlock && keepUsedResults(roundBlock),
    }
  }

  report(line: number, message: string): void {
    this.problems.push({ line, message })
  }

  private catchProblems(line: number, work: () => void): void {
    try {
      work()
    } catch (error) {
      if (!(error instanceof RuleError)) throw error
      if (error.message) this.report(error.line || line, error.message)
    }
  }

  private isVector(expression: Expression): boolean {
    if (expression.kind === 'name') return this.vectors.has(expression.name)
    if (expression.kind === 'number' || expression.kind === 'power of t') return false
    if (expression.kind === 'math') return this.isVector(expression.operand)
    return (
      expression.kind === 'call' || expression.parts.some((part) => this.isVector(part.operand))
    )
  }

  private define(assignment: Assignment): void {
    const { name, line, value } = assignment
    if (Object.hasOwn(reservedNames, name))
      throw new RuleError(line, `“${name}” is ${reservedNames[name]}`)
    if (name.endsWith(ROLE_SUFFIX)) {
      const role = roleNames.find((one) => value.kind === 'name' && value.name === one)
      if (!role) throw new RuleError(line, `“${name}” is one of: ${roleNames.join(', ')}`)
      this.declaredRoles.set(name.slice(0, -ROLE_SUFFIX.length), role)
      return
    }
    if (this.vectors.has(name)) return
    const earlierDefinition = this.numbers.get(name)
    if (earlierDefinition)
      throw new RuleError(
        line,
        `“${name}” has a value already, from line ${earlierDefinition.assignment.line}`,
      )
    this.numbers.set(name, { assignment })
  }

  private setRound({ interval, line }: { interval: Expression; line: number }): void {
    const literal =
      interval.kind === 'name' ? this.numbers.get(interval.name)?.assignment.value : interval
    if (literal?.kind === 'number' && literal.isAmbiguous)
      throw new RuleError(
        line,
        `the number of steps can be ${literal.value} or ${1_000 * literal.value}: write one of these`,
      )
    const steps = this.evaluate(interval, line, null)
    const count = 'factor' in steps ? steps.factor : null
    if (
      typeof count !== 'number' ||
      !Number.isInteger(count) ||
      count < 1 ||
      count > MAX_STEPS_PER_ROUND
    )
      throw new RuleError(
        line,
        `“every … steps” takes a whole number from 1 to ${MAX_STEPS_PER_ROUND.toLocaleString('en')}${typeof count === 'number' ? `; got ${count}` : ''}`,
      )
    this.stepsPerRound = count
  }

  /** Evaluates a named number, which can depend on others. */
  private evaluateNumber(name: string, line: number): Factor {
    if (name === 'eta') return ({ eta }) => eta
    if (name === 'N') return ({ size }) => size
    // A rule may give the name `t` a meaning of its own.
    if (name === 't' && !this.isAssigned(name)) return ({ t }) => t
    const definition = this.numbers.get(name)
    if (!definition) return this.failOnUndefined(name, line)
    if (definition.factor === undefined) {
      // The name is removed during its evaluation, so that a circular definition finds it missing.
      this.numbers.delete(name)
      const value = this.evaluate(definition.assignment.value, definition.assignment.line, null)
      this.numbers.set(name, definition)
      definition.factor = 'factor' in value ? oncePerStep(value.factor) : 0
    }
    return definition.factor
  }

  private failOnUndefined(name: string, line: number): never {
    const isCircular = this.isAssigned(name)
    // The advice suggests a number of steps for a capital such as K, and otherwise a momentum.
    const example = /^[A-Z]$/.test(name) ? 4 : 0.9
    const message = isCircular
      ? `“${name}” follows only from itself, so it would stay zero`
      : `“${name}” has no value. If it is a number, add a line such as ${name} = ${example}; if a vector, one that changes it`
    // An error with an empty message is not reported again.
    if (this.reportedNames.has(name)) throw new RuleError(line, '')
    this.reportedNames.add(name)
    throw new RuleError(line, message)
  }

  /**
   * Evaluates an expression to a number or to a linear combination of vectors.
   * @param block where vectors are looked up; null where only numbers are allowed
   */
  evaluate(expression: Expression, line: number, block: BlockBuilder | null): Value {
    switch (expression.kind) {
      case 'number':
        return { factor: expression.value }
      case 'name': {
        const { name, moment, looksCalled } = expression
        if (looksCalled)
          throw new RuleError(
            line,
            `there is no function “${name}”; allowed: ${allFunctionNames.join(', ')}. If it is a number, add a line such as ${name} = 0.9`,
          )
        if (this.vectors.has(name)) {
          if (!block) throw new RuleError(line, `“${name}” is a vector, and here stands a number`)
          return block.evaluateName(name, moment, line)
        }
        if (!moment) return { factor: this.evaluateNumber(name, line) }
        if (name !== 'eta')
          throw new RuleError(line, `“${name}” is a number, so there is no “${name}_${moment}”`)
        if (moment === 'start')
          throw new RuleError(line, 'there is “eta_before” and “eta_mean”, but no “eta_start”')
        return {
          factor: moment === 'before' ? ({ etaBefore }) => etaBefore : ({ etaMean }) => etaMean,
        }
      }
      case 'call':
        if (!block)
          throw new RuleError(line, `“${expression.name}” gives a vector, and here stands a number`)
        return block.evaluateCall(expression, line)
      case 'math': {
        const { name, operand } = expression
        const value = this.evaluate(operand, line, block)
        if ('terms' in value) return applyElementwise(name, [value], line)
        const compute = { sign: Math.sign, sqrt: Math.sqrt, abs: Math.abs, norm: Math.abs }[name]
        const factor = combineFactors(value.factor, 0, compute)
        if (Number.isNaN(factor)) throw new RuleError(line, 'a negative number has no square root')
        return { factor }
      }
      case 'power of t': {
        const base = this.evaluate(expression.operand, line, null) as { factor: Factor }
        return { factor: combineFactors(base.factor, ({ t }) => t, raiseToPower) }
      }
      case 'sum': {
        const values = expression.parts.map((part) =>
          scaleValue(this.evaluate(part.operand, line, block), part.sign),
        )
        if (values.every((value) => 'factor' in value))
          return {
            factor: values.reduce<Factor>(
              (sum, { factor }) => combineFactors(sum, factor, (a, b) => a + b),
              0,
            ),
          }
        return { terms: mergeTerms(values.flatMap((value) => toTerms(value, line))) }
      }
      case 'product': {
        let factor: Factor = 1
        let vector: Value | null = null
        for (const { operand, isDivisor } of expression.parts) {
          const value = this.evaluate(operand, line, block)
          if (isDivisor && 'factor' in value && value.factor === 0)
            throw new RuleError(
              line,
              `nothing can be divided by ${operand.kind === 'name' ? `“${operand.name}”, which is 0` : '0'}`,
            )
          if ('factor' in value)
            factor = isDivisor
              ? combineFactors(factor, value.factor, (a, b) => a / b)
              : multiplyFactors(factor, value.factor)
          else if (isDivisor)
            vector = applyElementwise('divide', [vector ?? { factor: 1 }, value], line)
          else if (vector) vector = applyElementwise('multiply', [vector, value], line)
          else vector = value
        }
        if (typeof factor === 'number' && !isFiniteFloat32(factor))
          throw new RuleError(line, 'a product is too large; allowed: numbers up to 3e38')
        return vector ? scaleValue(vector, factor) : { factor }
      }
    }
  }

  /** Whether a line sets this name. */
  isAssigned(name: string): boolean {
    return this.lines.some((assignment) => assignment.name === name)
  }

  /** Records the rule's call of `muon`, whose momentum is the number `muonBeta`. */
  recordMuonUse(line: number): void {
    if (this.muonBeta !== null)
      throw new RuleError(line, 'a rule calls “muon” once, because Muon keeps one momentum')
    const beta = this.isAssigned('muonBeta')
      ? this.evaluateNumber('muonBeta', line)
      : DEFAULT_MUON_BETA
    if (typeof beta !== 'number' || beta < 0 || beta >= 1)
      throw new RuleError(line, '“muonBeta” must be a fixed number from 0 to below 1, such as 0.8')
    this.muonBeta = beta
  }

  recordStartUse(name: string, line: number): void {
    this.startUses.set(name, this.startUses.get(name) ?? line)
  }

  /** Records a use of `name_mean`, and returns the number of steps that the mean is over. */
  recordMeanUse(name: string, line: number): number {
    this.meanUses.set(name, this.meanUses.get(name) ?? line)
    return this.stepsPerRound
  }
}

const scaleValue = (value: Value, factor: Factor): Value =>
  'factor' in value
    ? { factor: multiplyFactors(value.factor, factor) }
    : {
        terms: value.terms.map((term) => ({
          ...term,
          factor: multiplyFactors(term.factor, factor),
        })),
      }

/** Beside a vector, a number stands for a vector that has it in all entries. */
const toTerms = (value: Value, line: number): Term[] =>
  'terms' in value
    ? value.terms
    : [{ ...value, operand: { kind: 'elementwise', operation: 'ones', operands: [], line } }]

function combineTerms(terms: readonly Term[], line: number): Node {
  const [first, ...others] = terms
  return first?.factor === 1 && others.length === 0
    ? first.operand
    : { kind: 'combination', terms, line }
}

function applyElementwise(operation: ElementwiseName, values: Value[], line: number): Value {
  const operands = values.map((value) => combineTerms(toTerms(value, line), line))
  return { terms: [{ factor: 1, operand: { kind: 'elementwise', operation, operands, line } }] }
}

/** Adds up the factors of each vector. */
function mergeTerms(terms: readonly Term[]): Term[] {
  const factors = new Map<Node, Factor>()
  for (const { operand, factor } of terms) {
    const previousFactor = factors.get(operand)
    factors.set(
      operand,
      previousFactor === undefined
        ? factor
        : combineFactors(previousFactor, factor, (a, b) => a + b),
    )
  }
  return [...factors]
    .filter(([, factor]) => factor !== 0)
    .map(([operand, factor]) => ({ operand, factor }))
}

/** Lists the nodes from which a node is computed directly. */
export function listInputs(node: Node): readonly Node[] {
  if (node.kind === 'combination') return node.terms.map(({ operand }) => operand)
  if (node.kind === 'elementwise') return node.operands
  if (node.kind === 'gradient') return [node.point]
  if (node.kind === 'optimized') return [node.model, node.operand]
  return node.kind === 'kept' ? [] : [node.operand]
}

/** Builds the graph of a step or of a round, line by line. */
class BlockBuilder implements Block {
  readonly results = new Map<string, Node>()
  readonly assignments: { line: number; name: string; node: Node }[] = []
  private readonly slotNodes = new Map<string, Node>()
  private readonly exchangeByInput = { mix: new Map<Node, Node>(), average: new Map<Node, Node>() }
  /**
   * For each name that is used as `name_before`: the values that it had at those uses, with the
   * slot that keeps each.
   */
  private readonly previousValueSlots = new Map<string, Map<Node, string>>()
  private gradient: Node | null = null
  /** The name that the current line assigns. */
  private target = ''

  constructor(
    private readonly analysis: Analysis,
    private readonly isRound: boolean,
  ) {}

  assign({ name, value, line }: Assignment): void {
    this.target = name
    const node = this.toNode(this.analysis.evaluate(value, line, this), line)
    if (node.kind !== 'kept' && node.kind !== 'gradient') node.name ??= name
    this.results.set(name, node)
    this.assignments.push({ line, name, node })
  }

  /** Adds a vector to the sum over the round. */
  addToRoundSum(name: string): void {
    const terms = [this.getSlotNode(`${name} sum`, 0), this.getCurrentValue(name, 0)].map(
      (operand) => ({
        operand,
        factor: 1,
      }),
    )
    this.results.set(`${name} sum`, { kind: 'combination', terms, line: 0 })
  }

  resetRoundSum(name: string): void {
    this.results.set(`${name} sum`, { kind: 'combination', terms: [], line: 0 })
  }

  saveRoundStart(name: string): void {
    this.results.set(`${name} start`, this.getCurrentValue(name, 0))
  }

  evaluateName(name: string, moment: 'before' | 'start' | 'mean' | undefined, line: number): Value {
    // `moment` is the suffix of the name, as in `v_before`.
    if (!moment) return { terms: [{ factor: 1, operand: this.getCurrentValue(name, line) }] }
    if (moment === 'start') {
      this.analysis.recordStartUse(name, line)
      return { terms: [{ factor: 1, operand: this.getSlotNode(`${name} start`, line) }] }
    }
    if (moment === 'mean') {
      if (!this.isRound)
        throw new RuleError(
          line,
          `“${name}_mean” is known at the end of a round: use it after “every K steps:”`,
        )
      return {
        terms: [
          {
            factor: 1 / this.analysis.recordMeanUse(name, line),
            operand: this.getSlotNode(`${name} sum`, line),
          },
        ],
      }
    }
    const currentValue = this.getCurrentValue(name, line)
    const slots = this.previousValueSlots.get(name) ?? new Map<Node, string>()
    const slot =
      slots.get(currentValue) ??
      `${name} before${this.isRound ? ' round' : ''}${slots.size > 0 ? ` ${slots.size}` : ''}`
    this.previousValueSlots.set(name, slots.set(currentValue, slot))
    this.results.set(slot, currentValue)
    return { terms: [{ factor: 1, operand: this.getSlotNode(slot, line) }] }
  }

  evaluateCall(
    { name, operand, overSenders }: Extract<Expression, { kind: 'call' }>,
    line: number,
  ): Value {
    if (
      operand.kind === 'name' &&
      !operand.moment &&
      !['x', 'g'].includes(operand.name) &&
      !this.analysis.isAssigned(operand.name)
    )
      throw new RuleError(
        line,
        `“${operand.name}” is ${name === 'grad' ? 'used' : 'sent'}, but never changes`,
      )
    const value = this.analysis.evaluate(operand, line, this)
    if ('factor' in value) throw new RuleError(line, `“${name}” takes a vector, such as ${name}(x)`)
    const node = this.toNode(value, line)
    const sentAs = operand.kind === 'name' ? operand.name : this.target
    if (name === 'muon') return this.computeMuonDirection(node, line)
    if (overSenders) {
      if (node.kind !== 'compressed')
        throw new RuleError(
          line,
          '“senderAverage” takes a compressed vector, such as senderAverage(compress(v))',
        )
      return {
        terms: [
          {
            factor: 1,
            operand: {
              kind: 'exchanged',
              method: 'average',
              operand: node,
              line,
              sentAs,
              overSenders,
            },
          },
        ],
      }
    }
    return {
      terms: [
        {
          factor: 1,
          operand:
            name === 'grad'
              ? this.gradientAt(node, line)
              : this.applyFunction(name, node, line, sentAs),
        },
      ],
    }
  }

  /**
   * muon(v) = (x - x') / eta, where x' is the model after one step of the optimizer along v. So
   * x - eta muon(v) is x', and the direction includes the optimizer's weight decay.
   */
  private computeMuonDirection(operand: Node, line: number): Value {
    this.analysis.recordMuonUse(line)
    const model = this.getCurrentValue(MODEL_SLOT, line)
    return {
      terms: [
        { factor: ({ eta }) => 1 / eta, operand: model },
        { factor: ({ eta }) => -1 / eta, operand: { kind: 'optimized', model, operand, line } },
      ],
    }
  }

  private applyFunction(
    name: 'mix' | 'average' | 'compress',
    operand: Node,
    line: number,
    sentAs: string,
  ): Node {
    if (name === 'compress') return { kind: 'compressed', operand, line }
    // A vector that is exchanged twice is sent only once.
    const node = this.exchangeByInput[name].get(operand) ?? {
      kind: 'exchanged',
      method: name,
      operand,
      sentAs,
      line,
    }
    this.exchangeByInput[name].set(operand, node)
    return node
  }

  private getCurrentValue(name: string, line: number): Node {
    const node = this.results.get(name)
    if (node) return node
    return name === 'g' && !this.isRound
      ? this.gradientAt(this.getSlotNode(MODEL_SLOT, line), line)
      : this.getSlotNode(name, line)
  }

  private getSlotNode(slot: string, line: number): Node {
    if (slot === 'g' && !this.analysis.isAssigned('g'))
      throw new RuleError(
        line,
        '“g” is the gradient of a step. At the end of a round, there is its mean, “g_mean”',
      )
    const node = this.slotNodes.get(slot) ?? { kind: 'kept', slot, line }
    this.slotNodes.set(slot, node)
    return node
  }

  private gradientAt(point: Node, line: number): Node {
    if (this.isRound)
      throw new RuleError(line, 'gradients belong to the steps, above “every … steps”')
    if (this.gradient?.kind === 'gradient' && this.gradient.point !== point)
      throw new RuleError(
        line,
        'a step has one gradient, and this would be a second one, at another point',
      )
    this.gradient ??= { kind: 'gradient', point, line }
    return this.gradient
  }

  /** Converts a value to a single node. */
  private toNode(value: Value, line: number): Node {
    if ('factor' in value) throw new RuleError(line, 'a vector cannot become a number')
    // Beside a function, as in sqrt(v) + epsilon, a number is meant. In x - eta, g is missing.
    const functions = value.terms.flatMap(({ operand }) =>
      operand.kind === 'elementwise' ? operand.operation : [],
    )
    if (functions.length > 0 && functions.every((name) => name === 'ones'))
      throw new RuleError(line, 'a number is added to a vector, or taken from one')
    return combineTerms(value.terms, line)
  }
}
