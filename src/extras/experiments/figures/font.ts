/*
 * The font of figures that are exported as PDF: KaTeX's sans serif, which is that of LaTeX. It is
 * embedded in each PDF, because publishers refuse files that lack their fonts, even the standard
 * ones. Its license (SIL Open Font License 1.1) is in the font file itself.
 */

/** The widths of the characters from the space to the tilde, in thousandths of the font's size. */
export const GLYPH_WIDTHS: readonly number[] = [
  ...[
    250, 319, 500, 833, 500, 833, 758, 278, 389, 389, 500, 778, 278, 333, 278, 500, 500, 500, 500,
    500, 500, 500, 500, 500,
  ],
  ...[
    500, 500, 278, 278, 250, 778, 250, 472, 667, 667, 667, 639, 722, 597, 569, 667, 708, 278, 472,
    694, 542, 875, 708, 736,
  ],
  ...[
    639, 736, 646, 556, 681, 688, 667, 944, 667, 667, 611, 289, 250, 289, 500, 500, 250, 481, 517,
    444, 517, 444, 306, 500,
  ],
  ...[
    517, 239, 267, 489, 239, 794, 517, 500, 517, 517, 342, 383, 361, 517, 461, 683, 461, 461, 435,
    250, 250, 250, 500,
  ],
]
export const FIRST_CHARACTER_CODE = 32
const FALLBACK_WIDTH = 1_000

/** Returns the width of a text, in the unit of the font size. */
export const measureText = (text: string, fontSize: number): number =>
  (fontSize / 1_000) *
  [...text].reduce(
    (sum, letter) =>
      sum + (GLYPH_WIDTHS[letter.charCodeAt(0) - FIRST_CHARACTER_CODE] ?? FALLBACK_WIDTH),
    0,
  )

/** Greek letters that stand in formulas. */
const greekNames: Readonly<Record<string, string>> = {
  α: 'alpha',
  β: 'beta',
  γ: 'gamma',
  ε: 'epsilon',
  η: 'eta',
  λ: 'lambda',
  µ: 'mu',
  σ: 'sigma',
}
const UNSUPPORTED_CHARACTER_PATTERN = /[^ -~]|[<>\\`{|}]/g

/** Converts a text to the characters that the font has, with a question mark for each other one. */
export const toPrintableText = (text: string): string =>
  text
    .replace(/[αβγεηλµσ]/g, (letter) => greekNames[letter])
    .replace(/[‘’]/g, "'")
    .replace(/[“”]/g, '"')
    .replace(/[–—−]/g, '-')
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .replace(UNSUPPORTED_CHARACTER_PATTERN, '?')

const fontUrl = new URL('./KaTeX_SansSerif-Regular.ttf', import.meta.url)

/** Returns the bytes of the font file, in Node or in a browser. */
export async function loadFont(): Promise<Uint8Array> {
  if (typeof location === 'undefined') {
    // The name is a variable, so that the bundler of pages ignores it.
    const moduleName = 'node:fs/promises'
    const { readFile } = await import(/* @vite-ignore */ moduleName)
    return readFile(fontUrl)
  }
  const response = await fetch(fontUrl)
  if (!response.ok)
    throw new Error(
      `The font of the figure could not be loaded (${response.status}). SVG needs none.`,
    )
  return new Uint8Array(await response.arrayBuffer())
}
