/*
 * The letters and signs of papers, Word, chats and other keyboards as the notation has them:
 *
 *     𝑥ₜ₊₁ ← 𝑥ₜ − η⋅m̂        is        x_{t+1} = x_{t} - eta*m_hat
 */

import { inLatin } from '../text/typed-number.ts'

/**
 * Greek letters by the names that LaTeX gives them, in the order of Unicode. Sigma has a second
 * form.
 */
export const greek =
  'alpha beta gamma delta epsilon zeta eta theta iota kappa lambda mu nu xi omicron pi rho sigma sigma tau upsilon phi chi psi omega'.split(
    ' ',
  )

/** The capital sigma is a sum. */
const GREEK = 'α-ωΑ-ΡΤ-Ω'
const ACCENT = '\u0302-\u0305'
/**
 * What needs a name: the character before, the letter, its accent, its index, and the character
 * after.
 */
const LETTERS = new RegExp(
  String.raw`(?<=([\w${GREEK}]?))([${GREEK}]|[A-Za-z](?=[${ACCENT}]))([${ACCENT}]?)((?:\d+(?![.,]?\d))?)(?=([\w${GREEK}]?))`,
  'g',
)

/** Accents above a letter, as signs that follow it. */
const accents = new Map([
  ['\u0302', '_hat'],
  ['\u0303', '_tilde'],
  ['\u0304', '_bar'],
  ['\u0305', '_bar'],
])

const signs: readonly [RegExp, string][] = [
  [/[·⋅∙•∗×]/g, '*'],
  [/[⁄∕÷]/g, '/'],
  [/[←⟵⇐≔]|:=|<-/g, '='],
  [/[‘’′]/g, "'"],
  [/[、،]/g, ','],
  [/。/g, '.'],
]

const nameOf = (letter: string): string => {
  const small = letter.toLowerCase()
  const name = greek[small.charCodeAt(0) - 'α'.charCodeAt(0)]
  return name === undefined
    ? letter
    : small === letter
      ? name
      : name[0].toUpperCase() + name.slice(1)
}

/** Spells out a line. What stands below or above gets the braces of LaTeX. */
export function spelledOut(line: string): string {
  const text = inLatin(
    line
      .replace(/[\u2080-\u209c\u1d62-\u1d6a\u2c7c]+/g, (below) => `_{${below.normalize('NFKC')}}`)
      .replace(
        /[²³¹\u2070-\u207f\u02b0-\u02b8\u1d2c-\u1d61]+/g,
        (above) => `^{${above.normalize('NFKC')}}`,
      )
      // Nobody sees the sign between the factors of a MathML formula.
      .replace(/\u2062/g, ' '),
  ).normalize('NFKD')
  // A name must not grow together with the letters beside it. A number after a letter is its index,
  // which PDF files print without a sign.
  return signs
    .reduce((result, [sign, by]) => result.replace(sign, by), text)
    .replace(
      LETTERS,
      (_, before: string, letter: string, accent: string, index: string, next: string) =>
        `${/^[^_]/.test(before) ? ' ' : ''}${nameOf(letter)}${accents.get(accent) ?? ''}${index && `_${index}`}${/^[^_]/.test(next) ? ' ' : ''}`,
    )
}
