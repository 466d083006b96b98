/*
 * Typesets an update rule (syntax.ts) as equations in TeX. Vectors that differ between workers get
 * the index i.
 */

import { type Assignment, type Expression, type ParsedRule, parseRule } from './syntax.ts'
import { greekLetterNames } from './unicode.ts'

/** One line of an algorithm, in TeX. */
export interface Equation {
  tex: string
  /** true if the line needs what other workers sent */
  sends?: true
}

/**
 * What worker i does. `x_i` is its local model; a letter without an index is the same for all
 * workers.
 */
export interface Equations {
  /** The point at which the gradient is taken, in TeX. */
  point: string
  /**
   * The number of lines of the step that run before the gradient is taken, if they change its
   * point.
   */
  linesBefore?: number
  /** The lines that run at each gradient step. */
  step: readonly Equation[]
  /** The lines that run after every K-th step, where K is the number of local steps in a round. */
  round?: readonly Equation[]
}

export interface TypesetStyle {
  /** Returns the TeX for a named number. */
  typesetNumber: (name: string) => string
  /** Whether averages weigh workers by their numbers of examples. */
  isWeighted?: boolean
}

/**
 * Returns the TeX for a name, with its accent and index, as in `m_hat` or `beta_1`. Longer names
 * are set as text.
 */
export function typesetName(name: string): string {
  const [, base = name, accent, index] =
    /^([A-Za-z]+)(?:_(hat|tilde|bar))?(?:_(\d+))?$/.exec(name) ?? []
  const baseTex = greekLetterNames.includes(base)
    ? `\\${base}`
    : base.length === 1
      ? base
      : String.raw`\text{${base.replace(/_/g, ' ')}}`
  const typesetPart = accent ? `\\${accent}{${baseTex}}` : baseTex
  return index ? `{${typesetPart}_{${index}}}` : typesetPart
}

/** A typeset line, with the name that it assigns. */
interface TypesetLine extends Equation {
  name: string
}

export function typeset(
  text: string,
  style: TypesetStyle,
): Equations & { step: TypesetLine[]; round: TypesetLine[] } {
  const { rule } = parseRule(text)
  const typesetter = new Typesetter(rule, style)
  const isVector = ({ name }: Assignment) => typesetter.vectors.has(name)
  const steps = rule.steps.filter(isVector)
  const gradientAssignment = steps.find(
    ({ name, value }) => name === 'g' && value.kind === 'call' && value.name === 'grad',
  )
  const point: Expression =
    gradientAssignment?.value.kind === 'call'
      ? gradientAssignment.value.operand
      : { kind: 'name', name: 'x' }
  const linesBeforeGradient = gradientAssignment
    ? steps.slice(0, steps.indexOf(gradientAssignment))
    : []
  return {
    point: typesetter.typesetExpression(point, 'i'),
    ...(mentions(point, new Set(linesBeforeGradient.map(({ name }) => name)), () => null) && {
      linesBefore: linesBeforeGradient.length,
    }),
    step: steps
      .filter((assignment) => assignment !== gradientAssignment)
      .map((assignment) => typesetter.line(assignment)),
    round:
      rule.round?.lines.filter(isVector).map((assignment) => typesetter.line(assignment)) ?? [],
  }
}

class Typesetter {
  readonly vectors: ReadonlySet<string>
  /** The names of the vectors that are equal on all workers, and so get no index. */
  private readonly commonVectors: ReadonlySet<string>
  /** Whether `t` is a name of the rule's own, and not the number of the step. */
  private readonly definesT: boolean

  constructor(
    { steps, round }: ParsedRule,
    private readonly style: TypesetStyle,
  ) {
    const lines = [...steps, ...(round?.lines ?? [])]
    const vectors = new Set(['x', 'g'])
    const perWorkerNames = new Set(['g'])
    // A name inherits from the names that its value mentions. Repeat until neither set grows.
    for (let previousNameCount = -1; previousNameCount !== vectors.size + perWorkerNames.size;) {
      previousNameCount = vectors.size + perWorkerNames.size
      for (const { name, value } of lines) {
        if (!name.endsWith('_role') && mentions(value, vectors, () => true)) vectors.add(name)
        // An average is the same on all workers, while gossip and gradients differ. Compression and
        // Muon depend on their argument.
        const differsByWorker = (call: string) =>
          call === 'compress' || call === 'muon' ? null : call !== 'average'
        if (mentions(value, perWorkerNames, differsByWorker)) perWorkerNames.add(name)
      }
    }
    this.vectors = vectors
    this.definesT = lines.some(({ name }) => name === 't')
    this.commonVectors = new Set([...vectors].filter((name) => !perWorkerNames.has(name)))
  }

  line({ name, value }: Assignment): TypesetLine {
    return {
      name,
      tex: String.raw`${this.name(name, undefined, 'i')} \leftarrow ${this.typesetExpression(value, 'i')}`,
      ...(hasExchange(value) && { sends: true }),
    }
  }

  /** @param index of the worker whose vectors are meant */
  typesetExpression(expression: Expression, index: string): string {
    switch (expression.kind) {
      case 'number':
        return String(expression.value)
      case 'name':
        return this.name(expression.name, expression.moment, index)
      case 'call': {
        const { name, operand } = expression
        if (name === 'compress') return `C(${this.typesetExpression(operand, index)})`
        if (name === 'muon')
          return String.raw`\text{Muon}(${this.typesetExpression(operand, index)})`
        if (name === 'grad')
          return String.raw`\nabla F_${index}(${this.typesetExpression(operand, index)})`
        const inner =
          operand.kind === 'sum'
            ? `(${this.typesetExpression(operand, 'j')})`
            : this.typesetExpression(operand, 'j')
        if (name === 'mix') return String.raw`\textstyle\sum_j W_{${index}j}\, ${inner}`
        if (expression.overSenders)
          return String.raw`\tfrac{1}{\text{senders}} \textstyle\sum_j ${inner}`
        return this.style.isWeighted
          ? String.raw`\textstyle\sum_j \tfrac{n_j}{n}\, ${inner}`
          : String.raw`\tfrac{1}{\workers} \textstyle\sum_j ${inner}`
      }
      case 'math': {
        const inner = this.typesetExpression(expression.operand, index)
        return {
          sign: String.raw`\text{sign}(${inner})`,
          sqrt: String.raw`\sqrt{${inner}}`,
          abs: `|${inner}|`,
          norm: String.raw`\lVert ${inner} \rVert`,
        }[expression.name]
      }
      case 'power of t':
        return `{${this.typesetExpression(expression.operand, index)}}^t`
      case 'sum':
        return expression.parts
          .map(({ sign, operand }, i) => {
            const term =
              operand.kind === 'sum'
                ? `(${this.typesetExpression(operand, index)})`
                : this.typesetExpression(operand, index)
            if (i === 0) return sign < 0 ? `-${term}` : term
            return `${sign < 0 ? ' - ' : ' + '}${term}`
          })
          .join('')
      case 'product':
        return expression.parts.reduce((tex, { operand, isDivisor }, i) => {
          // A sum over workers reaches to the end of its line, unless brackets end it.
          const needsBrackets =
            operand.kind === 'sum' ||
            (operand.kind === 'product' && isDivisor) ||
            (hasExchange(operand) && operand.kind === 'call' && i < expression.parts.length - 1)
          const typesetPart = needsBrackets
            ? `(${this.typesetExpression(operand, index)})`
            : this.typesetExpression(operand, index)
          if (i === 0) return typesetPart
          return isDivisor ? `${tex} / ${typesetPart}` : String.raw`${tex}\, ${typesetPart}`
        }, '')
    }
  }

  /**
   * Typesets a name. `moment` selects another value than the current one, such as `before` or
   * `mean`.
   */
  private name(name: string, moment: string | undefined, index: string): string {
    if (name === 'eta' && moment === 'before') return String.raw`\learningRate_{\text{before}}`
    if (name === 'eta' && moment === 'mean') return String.raw`\bar{\learningRate}`
    if (name === 'eta') return String.raw`\learningRate`
    if (name === 'N') return String.raw`\workers`
    if (name === 't' && !this.definesT) return name
    if (!this.vectors.has(name)) return this.style.typesetNumber(name)
    const [, plain, primes] = /^(.*?)('*)$/.exec(name) as unknown as [string, string, string]
    const subscript = this.commonVectors.has(name) ? '' : `_${index}`
    if (moment === 'mean') return String.raw`\bar{${typesetName(plain)}${primes}}${subscript}`
    return `${typesetName(plain)}${primes}${subscript}${moment ? String.raw`^{\text{${moment}}}` : ''}`
  }
}

const hasExchange = (expression: Expression): boolean => {
  if (expression.kind === 'call')
    return (
      expression.name === 'mix' || expression.name === 'average' || hasExchange(expression.operand)
    )
  if ('operand' in expression) return hasExchange(expression.operand)
  return 'parts' in expression && expression.parts.some(({ operand }) => hasExchange(operand))
}

/**
 * Whether an expression contains one of these names. `decideForCall` can answer for a whole call, or
 * return null to look inside it.
 */
function mentions(
  expression: Expression,
  names: ReadonlySet<string>,
  decideForCall: (call: string) => boolean | null,
): boolean {
  if (expression.kind === 'name') return names.has(expression.name)
  if (expression.kind === 'number') return false
  if (expression.kind === 'call')
    return decideForCall(expression.name) ?? mentions(expression.operand, names, decideForCall)
  if ('operand' in expression) return mentions(expression.operand, names, decideForCall)
  return expression.parts.some(({ operand }) => mentions(operand, names, decideForCall))
}
