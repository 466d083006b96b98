/*
 * Removes the repetitions in formulas that are copied from web pages. A browser copies a rendered
 * formula up to three times: as MathML for screen readers (in one line, or with a line for each
 * symbol), as its LaTeX source, and as it is displayed. For example:
 *
 *     m=βm+gm = \beta m + gm=βm+g        becomes        m = \beta m + g
 */

/**
 * Matches the LaTeX source of a formula on Wikipedia, `{\displaystyle ...}`, and captures the
 * formula.
 */
const WIKIPEDIA_SOURCE_PATTERN = /\{\\(?:display|text)style\s+(.*=.*)\}\s*$/
/** Whether a line has only a single symbol, name or number, and so is a fragment of a formula. */
const isFragment = (line: string) => /^\s*(?:[^\s=]*|:?=)\s*$/.test(line)
const normalizeSymbols = (text: string) => text.normalize('NFKC').replace(/[\s\p{Cf}]/gu, '')

/** Keeps one copy of each formula, and blanks the lines of its other copies. */
export function removeRepeatedFormulas(lines: readonly string[]): string[] {
  const formulas = lines.map(
    (line) => WIKIPEDIA_SOURCE_PATTERN.exec(line)?.[1] ?? extractLatexSource(line),
  )
  let fragmentsStart = 0
  lines.forEach((line, i) => {
    if (isFragment(line)) return
    // A run of fragments is a copy if a formula with a source follows it, or one with the same
    // symbols.
    const isCopy =
      formulas[i] !== line ||
      normalizeSymbols(lines.slice(fragmentsStart, i).join('')) === normalizeSymbols(line)
    if (isCopy && i - fragmentsStart > 2) formulas.fill('', fragmentsStart, i)
    fragmentsStart = i + 1
  })
  return formulas
}

/**
 * Returns the LaTeX source between two copies of the same formula, or the line itself if there is
 * none.
 */
function extractLatexSource(line: string): string {
  const text = line.replace(/\p{Cf}/gu, '').trim()
  const maxLength = Math.min(text.search(/\s|$/), Math.floor(text.length / 2))
  for (let length = maxLength; length > 2; length--) {
    const [rendered, latexSource] = [text.slice(0, length), text.slice(length, -length)]
    // The patterns exclude commas around the middle part, since x=mix(x), x=x-g, x=mix(x) is three
    // assignments and no copy.
    if (
      text.endsWith(rendered) &&
      /^[^,;]*=[^,;]*$/.test(rendered) &&
      /^[^\s,;].*=.*[^\s,;]$/.test(latexSource)
    )
      return latexSource
  }
  return line
}

/** Whether a formula is broken beyond repair, because its indices are in separate lines. */
export const isFragmented = (lines: readonly string[]): boolean =>
  lines.filter((line) => line.trim() !== '' && isFragment(line)).length > 2
