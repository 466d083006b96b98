/*
 * Formulas as papers and their LaTeX sources print them, in the plain letters of the notation:
 *
 *     x_i^{(t+1)} = \sum_{j} w_{ij} (x_j^{(t)} - \eta m_j)      is      x_i = mix(x_i - eta m_i)
 *
 * What this file does not know stays as it is, for `syntax.ts` to refuse.
 */

type Replacement = [RegExp, string | ((...found: string[]) => string)]

const FRACTION: Replacement = [
  /\\[dt]?frac\s*(?:\{([^{}]*)\}|(\w))\s*(?:\{([^{}]*)\}|(\w))/g,
  (_, above = '', a = '', below = '', b = '') => ` ((${above}${a}) / (${below}${b}))`,
]

/**
 * LaTeX, one after the other. What stands above a letter gets the brackets ‹ ›, which nothing else
 * has.
 */
const latex: readonly Replacement[] = [
  [/\\(?:begin|end|tag|label|comment)\*?\s*\{[^{}]*\}/gi, ' '],
  [/\\\\(?:\[[^[\]]*\])?/g, ', '],
  [/\\(?:math\w+|text\w*|operatorname|mbox|boldsymbol|bm)\*?\s*\{\s*([^{}]*?)\s*\}/g, ' $1'],
  [
    /\\(?:left|right|[bB]igg?[lr]?|displaystyle|textstyle|limits|nonumber|notag|state|q?quad)(?![A-Za-z])|\\[,;:! ()[\]]|[$&`]/gi,
    ' ',
  ],
  [/\\\{|\[/g, '('],
  [/\\\}|\]/g, ')'],
  [
    /\\(?:wide|over)?(hat|tilde|bar|line)\s*(?:\{\s*(\\?\w+)\s*\}|(\\?[A-Za-z]))/g,
    (_, accent, a = '', b = '') => ` ${a}${b}_${accent.replace('line', 'bar')}`,
  ],
  FRACTION,
  [/_\{\s*i\s*,?\s*([a-z])\s*\}/g, '_i$1'],
  [/_\{\s*(\w+)\s*\}/g, '_$1'],
  [/\^\s*\{([^{}]*)\}/g, (_, above) => `^‹${above.replace(/[\s()]/g, '')}›`],
  [
    /\^\s*(?:\(([^()]*)\)|([A-Za-z]|[+-]?\d+)(?![A-Za-z\d]))/g,
    (_, a = '', b = '') => `^‹${a}${b}›`,
  ],
  [/\^‹([ij])›/g, '_$1'],
  FRACTION,
  [/\\(?:cdot|times|ast)(?![A-Za-z])/g, '*'],
  [/\\(?:leftarrow|gets|coloneqq)(?![A-Za-z])/g, '='],
  [/\\sum(?![A-Za-z])/g, 'Σ'],
  [/\\nabla(?![A-Za-z])/g, '∇'],
  [/\\(?:var(?=[a-z]))?(?=[A-Za-z])/g, ' '],
  [
    /(?:(\d[\d.,]*)\s*\*\s*)?\b10\s*\^‹([+-]?\d+)›/g,
    (_, digits = '1', power) => `${digits}e${power}`,
  ],
]

const SUM = String.raw`(?:[Σ∑]|\bsum(?=_))(\s*(?:[_^]\s*(?:\{[^{}]*\}|‹[^‹›]*›|[A-Za-z\d]+)\s*)*)`
const SUMMED = String.raw`([A-Za-z]\w*(?:\^‹[^‹›]*›)?(?:_\w+)?|\((?:[^()]|\([^()]*\))*\))`
const ONE_OF_ALL = String.raw`(?:\(\(1\) / \([Nn]\)\)|\(\s*1\s*/\s*[Nn]\s*\)|\b1\s*/\s*[Nn]\b)`

/**
 * Σ_j w_ij v_j is what `mix` gives, whatever the index is called. What has the worker's own index
 * inside the sum is no sum over neighbors' vectors alone, and stays.
 */
const summed = (name: string) => (whole: string, limits: string, of: string) => {
  const index = /[a-z]/.exec(limits)?.[0] ?? 'j'
  const isOwn = index !== 'i' && /_i(?![A-Za-z\d])/.test(of)
  return isOwn ? whole : ` ${name}(${of.replace(new RegExp(`_${index}(?![A-Za-z\\d])`, 'g'), '')})`
}

const sums: readonly Replacement[] = [
  [new RegExp(String.raw`${SUM}[wWaA]_?i[a-z](?:\^‹[^‹›]*›)?\s*${SUMMED}`, 'g'), summed('mix')],
  [new RegExp(String.raw`${ONE_OF_ALL}\s*${SUM}${SUMMED}`, 'g'), summed('average')],
  // ∇F_i(x_i; ξ_i): the pictures of a step are always its own.
  [
    /(?:∇(?:_\w+)?\s*[A-Za-z]\w*|\bgrad(?:\s+[A-Za-z]\w*)?)\s*\(((?:[^();,]|\([^()]*\))*)(?:[;,](?:[^()]|\([^()]*\))*)?\)/g,
    ' grad($1)',
  ],
]

/** A formula in plain letters. */
export const plain = (formula: string): string =>
  [...latex, ...sums]
    .reduce(
      (result, [pattern, by]) =>
        typeof by === 'string' ? result.replace(pattern, by) : result.replace(pattern, by),
      formula,
    )
    .replace(/\s+/g, ' ')
    .trim()
