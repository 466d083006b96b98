/*
 * The lines of a rule as people copy them, with what stands around the formulas: numbers of lines
 * and equations, bullets, notes, full stops.
 *
 *     12:  x ← x − η m,    (4)        is        x = x - eta m
 */

import { onceEach } from './pages.ts'
import { plain } from './paper.ts'
import { spelledOut } from './signs.ts'
import { BETWEEN, withoutSteps, withStepsAbove } from './steps.ts'

/** A percent sign begins a note in LaTeX, but not after a number. */
const NOTE = /[#▷].*|(?<![\d\\]\s*)%.*|^\s*```.*/
/** What stands before a line: its number in a box or list, a bullet, or the sign of a quote. */
const MARK = /^(\s*)(?:[([]?\d+\s?[\]).:]*|[-+*◦▪>]+)(?=\s+\S.*(?:[=:]|\\gets|\\leftarrow))/
/** The number of an equation, after all that belongs to it, and full stops. */
const END = /(?:(?<=[\w')›][\s,;.]*)\s[([]\d+[)\]])?[\s,;.]*$/
const ROUND = /^every\b/i

const indentationOf = (line: string) => line.replace(/\t/g, '    ').search(/\S|$/)

/**
 * The lines in plain letters, each with its own indentation. In the lines of a round, time
 * superscripts are preserved: there, they could be those of the round or of its steps.
 */
export function plainLines(lines: readonly string[]): string[] {
  const typed = onceEach(lines).map((line) =>
    spelledOut(line).replace(NOTE, '').replace(MARK, '$1'),
  )
  const formulas = inWholeLines(withStepsAbove(typed).map((line) => plain(line).replace(END, '')))
  const round = formulas.findIndex((line) => ROUND.test(line))
  const steps = round < 0 ? formulas.length : round
  const all = withTwins([...withoutSteps(formulas.slice(0, steps)), ...formulas.slice(steps)])
  return all.map(
    (line, i) =>
      `${' '.repeat(indentationOf(typed[i]))}${line.replace(/‹/g, '{').replace(/›/g, '}')}`,
  )
}

/**
 * Papers break long formulas before or after a sign. What follows there belongs to the line above.
 */
function inWholeLines(lines: readonly string[]): string[] {
  const whole = [...lines]
  let last = 0
  lines.forEach((line, i) => {
    if (line === '') return
    const continues =
      !line.includes('=') &&
      !ROUND.test(line) &&
      whole[last].includes('=') &&
      (/^[-+*/]/.test(line) || /[-+*/=]$/.test(whole[last]))
    if (!continues) last = i
    else {
      whole[last] += ` ${line}`
      whole[i] = ''
    }
  })
  return whole
}

const ENDING = /^(.*?)((?:_i)?(?:_(?:before|start|mean))?)$/
/** What has a meaning without a line that sets it. */
const given = ['x', 'g', 'eta', 'N', 'mix', 'average', 'senderAverage', 'compress', 'grad']

/**
 * Phones begin a line with a capital, and papers print matrices so. A name that no line sets means
 * the one that differs only in that.
 */
function withTwins(lines: readonly string[]): string[] {
  const set = lines.flatMap((line) =>
    line
      .replace(/^every.*?:/i, '')
      .split(BETWEEN)
      .flatMap((part) => /^\s*([A-Za-z]\w*?)(?:_i)?'*\s*=/.exec(part)?.[1] ?? []),
  )
  const known = new Set([...given, ...set])
  // Every rule changes the model, which papers also call w or θ.
  const hasX = lines.some((line) => /(?<!\w)x(?![A-Za-z\d])/.test(line))
  const model = set.includes('x')
    ? undefined
    : set.find((name) => name === 'X' || (!hasX && /^(?:w|theta)$/i.test(name)))
  if (model) known.delete(model)
  const twins = new Map([...known].map((name) => [name.toLowerCase(), name]))
  if (model) twins.set(model.toLowerCase(), 'x')
  return lines.map((line) =>
    line.replace(/[A-Za-z]\w*/g, (word) => {
      const [, name, ending] = ENDING.exec(word) ?? [null, word, '']
      return known.has(name) ? word : `${twins.get(name.toLowerCase()) ?? name}${ending}`
    }),
  )
}
