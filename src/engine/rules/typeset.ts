import { greek } from './signs.ts'
import { type Assignment, type Expression, type RuleText, readRule } from './syntax.ts'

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
  /** where the gradient is taken */
  point: string
  /**
   * how many lines of the step change that point before the gradient is taken there; without it
   * none
   */
  linesBefore?: number
  /** at each gradient step */
  step: readonly Equation[]
  /** after every K-th step */
  round?: readonly Equation[]
}

export interface Style {
  /** how a number is drawn */
  letterOf: (name: string) => string
  /** whether averages weigh workers by their images */
  isWeighted?: boolean
}

/**
 * A name as a letter, with what is above and below it: `m_hat`, `beta_1`. Longer names are written
 * out.
 */
export function letter(name: string): string {
  const [, base = name, accent, index] =
    /^([A-Za-z]+)(?:_(hat|tilde|bar))?(?:_(\d+))?$/.exec(name) ?? []
  const plain = greek.includes(base)
    ? `\\${base}`
    : base.length === 1
      ? base
      : String.raw`\text{${base.replace(/_/g, ' ')}}`
  const drawn = accent ? `\\${accent}{${plain}}` : plain
  return index ? `{${drawn}_{${index}}}` : drawn
}

/** A line of a rule, drawn, with the name that it sets. */
interface DrawnLine extends Equation {
  name: string
}

/** Draws a rule as equations. */
export function typeset(
  text: string,
  style: Style,
): Equations & { step: DrawnLine[]; round: DrawnLine[] } {
  const { rule } = readRule(text)
  const typesetter = new Typesetter(rule, style)
  const isVector = ({ name }: Assignment) => typesetter.vectors.has(name)
  const steps = rule.steps.filter(isVector)
  const gradient = steps.find(
    ({ name, value }) => name === 'g' && value.kind === 'call' && value.name === 'grad',
  )
  const point: Expression =
    gradient?.value.kind === 'call' ? gradient.value.of : { kind: 'name', name: 'x' }
  const before = gradient ? steps.slice(0, steps.indexOf(gradient)) : []
  return {
    point: typesetter.draw(point, 'i'),
    ...(mentions(point, new Set(before.map(({ name }) => name)), () => null) && {
      linesBefore: before.length,
    }),
    step: steps
      .filter((assignment) => assignment !== gradient)
      .map((assignment) => typesetter.line(assignment)),
    round:
      rule.round?.lines.filter(isVector).map((assignment) => typesetter.line(assignment)) ?? [],
  }
}

class Typesetter {
  readonly vectors: ReadonlySet<string>
  /** vectors that follow only from what all workers have in common */
  private readonly common: ReadonlySet<string>

  constructor(
    { steps, round }: RuleText,
    private readonly style: Style,
  ) {
    const lines = [...steps, ...(round?.lines ?? [])]
    const vectors = new Set(['x', 'g'])
    const own = new Set(['g'])
    for (let before = -1; before !== vectors.size + own.size; ) {
      before = vectors.size + own.size
      for (const { name, value } of lines) {
        if (mentions(value, vectors, () => true)) vectors.add(name)
        // What has been averaged is the same for all, whatever it was.
        if (
          mentions(value, own, (call) =>
            call === 'average' ? false : call === 'mix' || call === 'grad' ? true : null,
          )
        )
          own.add(name)
      }
    }
    this.vectors = vectors
    this.common = new Set([...vectors].filter((name) => !own.has(name)))
  }

  line({ name, value }: Assignment): DrawnLine {
    return {
      name,
      tex: String.raw`${this.name(name, undefined, 'i')} \leftarrow ${this.draw(value, 'i')}`,
      ...(sends(value) && { sends: true }),
    }
  }

  /** @param index of the worker whose vectors are meant */
  draw(expression: Expression, index: string): string {
    switch (expression.kind) {
      case 'number':
        return String(expression.value)
      case 'name':
        return this.name(expression.name, expression.moment, index)
      case 'call': {
        const { name, of } = expression
        if (name === 'compress') return `C(${this.draw(of, index)})`
        if (name === 'grad') return String.raw`\nabla F_${index}(${this.draw(of, index)})`
        const inner = of.kind === 'sum' ? `(${this.draw(of, 'j')})` : this.draw(of, 'j')
        if (name === 'mix') return String.raw`\textstyle\sum_j W_{${index}j}\, ${inner}`
        if (expression.overSenders)
          return String.raw`\tfrac{1}{\text{senders}} \textstyle\sum_j ${inner}`
        return this.style.isWeighted
          ? String.raw`\textstyle\sum_j \tfrac{n_j}{n}\, ${inner}`
          : String.raw`\tfrac{1}{\workers} \textstyle\sum_j ${inner}`
      }
      case 'sum':
        return expression.parts
          .map(
            ({ sign, of }, i) =>
              `${sign < 0 ? (i > 0 ? ' - ' : '-') : i > 0 ? ' + ' : ''}${of.kind === 'sum' ? `(${this.draw(of, index)})` : this.draw(of, index)}`,
          )
          .join('')
      case 'product':
        return expression.parts.reduce((tex, { of, isDivisor }, i) => {
          // A sum over workers reaches to the end of its line, unless brackets end it.
          const isOpen =
            of.kind === 'sum' ||
            (of.kind === 'product' && isDivisor) ||
            (sends(of) && of.kind === 'call' && i < expression.parts.length - 1)
          const drawn = isOpen ? `(${this.draw(of, index)})` : this.draw(of, index)
          if (i === 0) return drawn
          return isDivisor ? `${tex} / ${drawn}` : String.raw`${tex}\, ${drawn}`
        }, '')
    }
  }

  private name(name: string, moment: string | undefined, index: string): string {
    if (name === 'eta')
      return moment === 'before'
        ? String.raw`\learningRate_{\text{before}}`
        : moment === 'mean'
          ? String.raw`\bar{\learningRate}`
          : String.raw`\learningRate`
    if (name === 'N') return String.raw`\workers`
    if (!this.vectors.has(name)) return this.style.letterOf(name)
    const [, plain, primes] = /^(.*?)('*)$/.exec(name) as unknown as [string, string, string]
    const below = this.common.has(name) ? '' : `_${index}`
    if (moment === 'mean') return String.raw`\bar{${letter(plain)}${primes}}${below}`
    return `${letter(plain)}${primes}${below}${moment ? String.raw`^{\text{${moment}}}` : ''}`
  }
}

const sends = (expression: Expression): boolean => {
  if (expression.kind === 'call')
    return expression.name === 'mix' || expression.name === 'average' || sends(expression.of)
  return 'parts' in expression && expression.parts.some(({ of }) => sends(of))
}

/**
 * Whether an expression has one of these names. `decide` can answer for a call, whatever is in it.
 */
function mentions(
  expression: Expression,
  names: ReadonlySet<string>,
  decide: (call: string) => boolean | null,
): boolean {
  if (expression.kind === 'name') return names.has(expression.name)
  if (expression.kind === 'number') return false
  if (expression.kind === 'call')
    return decide(expression.name) ?? mentions(expression.of, names, decide)
  return expression.parts.some(({ of }) => mentions(of, names, decide))
}
