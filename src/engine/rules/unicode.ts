/*
 * Converts the Unicode letters and symbols of papers, Word, chats and other keyboards to the ASCII
 * notation of update rules:
 *
 *     𝑥ₜ₊₁ ← 𝑥ₜ − η⋅m̂        becomes        x_{t+1} = x_{t} - eta*m_hat
 */

import { toAsciiDigits } from '../text/typed-number.ts'

/**
 * Greek letters by the names that LaTeX gives them, in the order of Unicode. Sigma has a second
 * form.
 */
export const greekLetterNames =
  'alpha beta gamma delta epsilon zeta eta theta iota kappa lambda mu nu xi omicron pi rho sigma sigma tau upsilon phi chi psi omega'.split(
    ' ',
  )

/** The Greek letters, without the capital sigma, which is a sum. */
const GREEK_RANGES = 'α-ωΑ-ΡΤ-Ω'
const ACCENT_RANGE = '\u0302-\u0305'
/**
 * Matches a Greek or accented letter. The groups are the character before, the letter, its accent,
 * its index, and the character after.
 */
const SPECIAL_LETTER_PATTERN = new RegExp(
  String.raw`(?<=([\w${GREEK_RANGES}]?))([${GREEK_RANGES}]|[A-Za-z](?=[${ACCENT_RANGE}]))([${ACCENT_RANGE}]?)((?:\d+(?![.,]?\d))?)(?=([\w${GREEK_RANGES}]?))`,
  'g',
)

/** The suffixes that replace combining accents. */
const suffixByAccent = new Map([
  ['\u0302', '_hat'],
  ['\u0303', '_tilde'],
  ['\u0304', '_bar'],
  ['\u0305', '_bar'],
])

const symbolReplacements: readonly [RegExp, string][] = [
  [/[·⋅∙•∗×⊙]/g, '*'],
  [/[⁄∕÷]/g, '/'],
  [/[←⟵⇐≔]|:=|<-/g, '='],
  [/[‘’′]/g, "'"],
  [/[、،]/g, ','],
  [/。/g, '.'],
]

const spellLetter = (letter: string): string => {
  const lowerCase = letter.toLowerCase()
  const name = greekLetterNames[lowerCase.charCodeAt(0) - 'α'.charCodeAt(0)]
  if (name === undefined) return letter
  return lowerCase === letter ? name : name[0].toUpperCase() + name.slice(1)
}

/** Converts a line to ASCII. Subscripts and superscripts get the braces of LaTeX. */
export function convertUnicode(line: string): string {
  const text = toAsciiDigits(
    line
      .replace(
        /[\u2080-\u209c\u1d62-\u1d6a\u2c7c]+/g,
        (subscript) => `_{${subscript.normalize('NFKC')}}`,
      )
      .replace(
        /[²³¹\u2070-\u207f\u02b0-\u02b8\u1d2c-\u1d61]+/g,
        (superscript) => `^{${superscript.normalize('NFKC')}}`,
      )
      // MathML has an invisible multiplication sign between factors.
      .replace(/\u2062/g, ' '),
  ).normalize('NFKD')
  // A spelled-out letter is separated from adjacent letters by spaces. A number after a letter is
  // its index, which PDF files copy without an underscore.
  return symbolReplacements
    .reduce((result, [sign, replacement]) => result.replace(sign, replacement), text)
    .replace(
      SPECIAL_LETTER_PATTERN,
      (_, before: string, letter: string, accent: string, index: string, next: string) =>
        `${/^[^_]/.test(before) ? ' ' : ''}${spellLetter(letter)}${suffixByAccent.get(accent) ?? ''}${index && `_${index}`}${/^[^_]/.test(next) ? ' ' : ''}`,
    )
}
