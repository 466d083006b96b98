/*
 * Formulas as browsers copy them from web pages: first as screen readers get them, in one piece or
 * with a line for each sign, then their LaTeX source, then as they are seen, or only some of these.
 * The line
 *
 *     m=βm+gm = \beta m + gm=βm+g        is        m = \beta m + g
 */

/** How Wikipedia begins the source of a formula. */
const SOURCE = /\{\\(?:display|text)style\s+(.*=.*)\}\s*$/
/** A sign, a name or a number, which is no line of a rule. */
const isPiece = (line: string) => /^\s*(?:[^\s=]*|:?=)\s*$/.test(line)
const signsOf = (text: string) => text.normalize('NFKC').replace(/[\s\p{Cf}]/gu, '')

/** Leaves each formula once, in its own line. */
export function onceEach(lines: readonly string[]): string[] {
  const once = lines.map((line) => SOURCE.exec(line)?.[1] ?? betweenRepeated(line))
  let first = 0
  lines.forEach((line, i) => {
    if (isPiece(line)) return
    const isWhole = once[i] !== line || signsOf(lines.slice(first, i).join('')) === signsOf(line)
    if (isWhole && i - first > 2) once.fill('', first, i)
    first = i + 1
  })
  return once
}

/** The source that stands between twice the same formula; the line itself if there is none. */
function betweenRepeated(line: string): string {
  const text = line.replace(/\p{Cf}/gu, '').trim()
  const most = Math.min(text.search(/\s|$/), Math.floor(text.length / 2))
  for (let length = most; length > 2; length--) {
    const [seen, between] = [text.slice(0, length), text.slice(length, -length)]
    // In x=mix(x), x=x-g, x=mix(x) there are commas between them.
    if (
      text.endsWith(seen) &&
      /^[^,;]*=[^,;]*$/.test(seen) &&
      /^[^\s,;].*=.*[^\s,;]$/.test(between)
    )
      return between
  }
  return line
}

/** Whether a formula came apart for good, because its indices stand in lines of their own. */
export const isInPieces = (lines: readonly string[]): boolean =>
  lines.filter((line) => line.trim() !== '' && isPiece(line)).length > 2
