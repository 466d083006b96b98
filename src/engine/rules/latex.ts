/*
 * Converts formulas from LaTeX to the plain notation of update rules:
 *
 *     x_i^{(t+1)} = \sum_{j} w_{ij} (x_j^{(t)} - \eta m_j)      becomes      x_i^‹t+1› = mix(x^‹t› - eta m)
 *
 * It is a list of regular expressions that are applied in order. Whatever they do not match stays
 * as it is, and syntax.ts refuses it.
 */

type Replacement = [RegExp, string | ((...groups: string[]) => string)]

const FRACTION: Replacement = [
  /\\[dt]?frac\s*(?:\{([^{}]*)\}|(\w))\s*(?:\{([^{}]*)\}|(\w))/g,
  (_, top = '', a = '', bottom = '', b = '') => ` ((${top}${a}) / (${bottom}${b}))`,
]

/** Superscripts get the brackets ‹ ›, which occur nowhere else. */
const latexReplacements: readonly Replacement[] = [
  /** Environments and labels go, line breaks become commas, and font commands leave their text. */
  [/\\(?:begin|end|tag|label|comment)\*?\s*\{[^{}]*\}/gi, ' '],
  [/\\\\(?:\[[^[\]]*\])?/g, ', '],
  [/\\(?:math\w+|text\w*|operatorname|mbox|boldsymbol|bm)\*?\s*\{\s*([^{}]*?)\s*\}/g, ' $1'],
  [
    /\\(?:left|right|[bB]igg?[lr]?|displaystyle|textstyle|limits|nonumber|notag|state|q?quad)(?![A-Za-z])|\\[,;:! ()[\]]|[$&`]/gi,
    ' ',
  ],
  [/(?:\\\||\\lVert|\|\||‖)([^|‖]*?)(?:\\\||\\rVert|\|\||‖)(?:_2|_\{2\})?/g, ' norm($1)'],
  /** All brackets become parentheses, and an accent becomes a suffix, as in m_hat. */
  [/\\\{|\[/g, '('],
  [/\\\}|\]/g, ')'],
  [
    /\\(?:wide|over)?(hat|tilde|bar|line)\s*(?:\{\s*(\\?\w+)\s*\}|(\\?[A-Za-z]))/g,
    (_, accent, a = '', b = '') => ` ${a}${b}_${accent.replace('line', 'bar')}`,
  ],
  FRACTION,
  /** Subscripts lose their braces. */
  [/_\{\s*i\s*,?\s*([a-z])\s*\}/g, '_i$1'],
  [/_\{\s*(\w+)\s*\}/g, '_$1'],
  [/\^\s*\{([^{}]*)\}/g, (_, top) => `^‹${top.replace(/[\s()]/g, '')}›`],
  [
    /\^\s*(?:\(([^()]*)\)|([A-Za-z]|[+-]?\d+)(?![A-Za-z\d]))/g,
    (_, a = '', b = '') => `^‹${a}${b}›`,
  ],
  /**
   * A worker's index as a superscript becomes a subscript. Fractions that had braces inside match
   * only now.
   */
  [/\^‹([ij])›/g, '_$1'],
  [/\\sqrt\s*\{([^{}]*)\}|√\s*(\w+)/g, ' sqrt($1$2)'],
  [/√/g, ' sqrt'],
  FRACTION,
  /**
   * Operators become signs, other commands such as Greek letters their names, and 2 * 10^-3 becomes
   * 2e-3.
   */
  [/\\(?:cdot|odot|times|ast)(?![A-Za-z])/g, '*'],
  [/\\(?:leftarrow|gets|coloneqq)(?![A-Za-z])/g, '='],
  [/\\sum(?![A-Za-z])/g, 'Σ'],
  [/\\nabla(?![A-Za-z])/g, '∇'],
  [/\\(?:var(?=[a-z]))?(?=[A-Za-z])/g, ' '],
  [
    /(?:(\d[\d.,]*)\s*\*\s*)?\b10\s*\^‹([+-]?\d+)›/g,
    (_, digits = '1', power) => `${digits}e${power}`,
  ],
]

/** Parts of patterns: a sum sign with its limits, the term that is summed, and the factor 1/N. */
const SUM = String.raw`(?:[Σ∑]|\bsum(?=_))(\s*(?:[_^]\s*(?:\{[^{}]*\}|‹[^‹›]*›|[A-Za-z\d]+)\s*)*)`
const SUMMAND = String.raw`([A-Za-z]\w*(?:\^‹[^‹›]*›)?(?:_\w+)?|\((?:[^()]|\([^()]*\))*\))`
const ONE_OVER_N = String.raw`(?:\(\(1\) / \([Nn]\)\)|\(\s*1\s*/\s*[Nn]\s*\)|\b1\s*/\s*[Nn]\b)`

/**
 * Returns a replacer that turns a sum over workers into a call: Σ_j w_ij v_j is `mix(v)`, whatever
 * the index is called. A sum whose term has the worker's own index i is no such call, and stays.
 */
const replaceSumByCall = (name: string) => (match: string, limits: string, summand: string) => {
  const index = /[a-z]/.exec(limits)?.[0] ?? 'j'
  const hasOwnIndex = index !== 'i' && /_i(?![A-Za-z\d])/.test(summand)
  return hasOwnIndex
    ? match
    : ` ${name}(${summand.replace(new RegExp(`_${index}(?![A-Za-z\\d])`, 'g'), '')})`
}

const sumReplacements: readonly Replacement[] = [
  [
    new RegExp(String.raw`${SUM}[wWaA]_?i[a-z](?:\^‹[^‹›]*›)?\s*${SUMMAND}`, 'g'),
    replaceSumByCall('mix'),
  ],
  [new RegExp(String.raw`${ONE_OVER_N}\s*${SUM}${SUMMAND}`, 'g'), replaceSumByCall('average')],
  // ∇F_i(x_i; ξ_i) becomes grad(x_i). The batch ξ is always that of the current step.
  [
    /(?:∇(?:_\w+)?\s*[A-Za-z]\w*|\bgrad(?:\s+[A-Za-z]\w*)?)\s*\(((?:[^();,]|\([^()]*\))*)(?:[;,](?:[^()]|\([^()]*\))*)?\)/g,
    ' grad($1)',
  ],
]

export function convertLatex(formula: string): string {
  let text = formula
  // The cast selects an overload of `replace`; functions work there too.
  for (const [pattern, replacement] of [...latexReplacements, ...sumReplacements])
    text = text.replace(pattern, replacement as string)
  return text.replace(/\s+/g, ' ').trim()
}
