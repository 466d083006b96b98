/*
 * Normalizes the lines of an update rule that a user has pasted from a paper or a web page. It
 * removes what surrounds the formulas (line and equation numbers, bullets, comments, full stops),
 * and converts them to the plain notation that syntax.ts parses:
 *
 *     12:  x ← x − η m,    (4)        becomes        x = x - eta m
 *
 * The lines from "every K steps:" on are the round. During the conversion, ‹ and › enclose superscripts.
 */

import { convertLatex } from './latex.ts'
import { ASSIGNMENT_SEPARATOR, raiseTimeIndices, removeTimeIndices } from './time-indices.ts'
import { convertUnicode } from './unicode.ts'
import { removeRepeatedFormulas } from './web-copies.ts'

/** A comment. A percent sign begins one in LaTeX, but not after a number. */
const COMMENT_PATTERN = /[#▷].*|(?<![\d\\]\s*)%.*|^\s*```.*/
/** A line's prefix: its number in a listing, a bullet, or the mark of a quotation. */
const LINE_PREFIX_PATTERN =
  /^(\s*)(?:[([]?\d+\s?[\]).:]*|[-+*◦▪>]+)(?=\s+\S.*(?:[=:]|\\gets|\\leftarrow))/
/** A line's suffix: the number of an equation, and punctuation. */
const LINE_SUFFIX_PATTERN = /(?:(?<=[\w')›][\s,;.]*)\s[([]\d+[)\]])?[\s,;.]*$/
const ROUND_START_PATTERN = /^every\b/i

const measureIndentation = (line: string) => line.replace(/\t/g, '    ').search(/\S|$/)

/**
 * Returns the lines in plain notation, each with its own indentation. In the lines of a round, time
 * superscripts are kept, since they could count either rounds or steps.
 */
export function normalizeLines(lines: readonly string[]): string[] {
  const strippedLines = removeRepeatedFormulas(lines).map((line) =>
    convertUnicode(line).replace(COMMENT_PATTERN, '').replace(LINE_PREFIX_PATTERN, '$1'),
  )
  const formulas = joinContinuedLines(
    raiseTimeIndices(strippedLines).map((line) =>
      convertLatex(line).replace(LINE_SUFFIX_PATTERN, ''),
    ),
  )
  const roundIndex = formulas.findIndex((line) => ROUND_START_PATTERN.test(line))
  const stepLineCount = roundIndex < 0 ? formulas.length : roundIndex
  const normalized = unifyLetterCase([
    ...removeTimeIndices(formulas.slice(0, stepLineCount)),
    ...formulas.slice(stepLineCount),
  ])
  return normalized.map(
    (line, i) =>
      `${' '.repeat(measureIndentation(strippedLines[i]))}${line.replace(/‹/g, '{').replace(/›/g, '}')}`,
  )
}

/**
 * Joins formulas that are broken before or after an operator. The continuation moves to the line
 * above, and leaves an empty line, so that line numbers stay.
 */
function joinContinuedLines(lines: readonly string[]): string[] {
  const joinedLines = [...lines]
  let formulaIndex = 0
  lines.forEach((line, i) => {
    if (line === '') return
    const isContinuation =
      !line.includes('=') &&
      !ROUND_START_PATTERN.test(line) &&
      joinedLines[formulaIndex].includes('=') &&
      (/^[-+*/]/.test(line) || /[-+*/=]$/.test(joinedLines[formulaIndex]))
    if (!isContinuation) formulaIndex = i
    else {
      joinedLines[formulaIndex] += ` ${line}`
      joinedLines[i] = ''
    }
  })
  return joinedLines
}

/** Splits a name from its suffixes, such as `_i` and `_before`. */
const NAME_AND_SUFFIX_PATTERN = /^(.*?)((?:_i)?(?:_(?:before|start|mean))?)$/
/** Names that are defined without an assignment. */
const BUILT_IN_NAMES = ['x', 'g', 'eta', 'N', 'mix', 'average', 'senderAverage', 'compress', 'grad']

/**
 * Unifies names that differ only in letter case, since phones capitalize the start of a line, and
 * papers capitalize matrices. A name that no line assigns is replaced by its assigned variant.
 */
function unifyLetterCase(lines: readonly string[]): string[] {
  const assignedNames = lines.flatMap((line) =>
    line
      .replace(/^every.*?:/i, '')
      .split(ASSIGNMENT_SEPARATOR)
      .flatMap((part) => /^\s*([A-Za-z]\w*?)(?:_i)?'*\s*=/.exec(part)?.[1] ?? []),
  )
  const definedNames = new Set([...BUILT_IN_NAMES, ...assignedNames])
  // Every rule changes the model, which papers also call w or θ.
  const hasX = lines.some((line) => /(?<!\w)x(?![A-Za-z\d])/.test(line))
  const modelAlias = assignedNames.includes('x')
    ? undefined
    : assignedNames.find((name) => name === 'X' || (!hasX && /^(?:w|theta)$/i.test(name)))
  if (modelAlias) definedNames.delete(modelAlias)
  const namesByLowerCase = new Map([...definedNames].map((name) => [name.toLowerCase(), name]))
  if (modelAlias) namesByLowerCase.set(modelAlias.toLowerCase(), 'x')
  return lines.map((line) =>
    line.replace(/[A-Za-z]\w*/g, (word) => {
      const [, name, suffix] = NAME_AND_SUFFIX_PATTERN.exec(word) ?? [null, word, '']
      return definedNames.has(name)
        ? word
        : `${namesByLowerCase.get(name.toLowerCase()) ?? name}${suffix}`
    }),
  )
}
