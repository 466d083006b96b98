/*
 * Reads the rows of a table that is saved as text, piece by piece. Its encoding and what separates
 * its cells follow from its content.
 */

import { shortened, TextError, textStream } from '../../../../engine/index.ts'
import { guessedEncoding, piecesIn } from '../../text/text-files.ts'
import { MAX_ROWS, type Table } from '../table.ts'
import { type FileRow, Form, meaningOf } from './cells.ts'
import { Gatherer } from './gather.ts'
import type { Wishes } from './wishes.ts'

/** If several fit equally well, the first is taken. */
const SEPARATORS = ['\t', ';', '|', ',']
/** So many characters at the beginning show the separator. */
const START_LENGTH = 65_536
/** The rows of a larger file are counted first, so that nobody waits long for a refusal. */
const COUNTED_FROM_BYTES = 20_000_000
const PIECE_BYTES = 2 ** 18
/** A row with more characters has a quote that is never closed, or is no row. */
const MAX_ROW_LENGTH = 2 ** 21

type Parse = typeof import('csv-parse/browser/esm/sync').parse

/** Thrown if the bytes are no Unicode, so that another encoding can be tried. */
class OtherEncoding extends TextError {}

/** @throws TextError */
export async function readCsv(
  file: Blob,
  name: string,
  wishes: Wishes,
  onProgress: (fraction: number) => void,
): Promise<Table> {
  const read = async (encoding?: string) => {
    const lines =
      file.size > COUNTED_FROM_BYTES ? await linesIn(textIn(file, () => {}, encoding)) : 0
    return tableIn(
      textIn(file, onProgress, encoding),
      name,
      (separator) => new Gatherer(separator, wishes, lines),
    )
  }
  try {
    return await read()
  } catch (error) {
    if (!(error instanceof OtherEncoding)) throw error
  }
  // A table has too few words for a sure guess. So the code page of the user's language comes
  // first.
  const language = wishes.isLegacy
    ? undefined
    : (globalThis.navigator?.language ?? Intl.DateTimeFormat().resolvedOptions().locale)
  const encoding = (await guessedEncoding(file, language)) ?? 'windows-1252'
  const table = await read(encoding)
  const note = `Read the file as ${encoding}, which is a guess. If letters are wrong, save it again as “CSV UTF-8”.`
  return { ...table, notes: [note, ...table.notes] }
}

async function* textIn(
  file: Blob,
  onProgress: (fraction: number) => void,
  encoding?: string,
): AsyncGenerator<string, void, void> {
  let at = 0
  // The stream of a Blob in memory may give all of it at once.
  const bytes = new ReadableStream<Uint8Array<ArrayBuffer>>({
    async pull(out) {
      if (at >= file.size) return out.close()
      onProgress(at / file.size)
      out.enqueue(new Uint8Array(await file.slice(at, at + PIECE_BYTES).arrayBuffer()))
      at += PIECE_BYTES
    },
  })
  try {
    yield* piecesIn(bytes.pipeThrough(textStream(encoding)))
  } catch (error) {
    throw error instanceof TextError ? new OtherEncoding(error.message) : error
  }
}

const [QUOTE, LINE_END, SEMICOLON, BAR, ZERO] = [...'"\n;|0'].map((character) =>
  character.charCodeAt(0),
)

/**
 * Counts the lines with a letter or digit that end outside of quotes. It stops when they are far
 * too many.
 */
async function linesIn(pieces: AsyncIterable<string>): Promise<number> {
  let lines = 0
  let [isQuoted, isFilled] = [false, false]
  for await (const piece of pieces) {
    for (let i = 0; i < piece.length; i++) {
      const code = piece.charCodeAt(i)
      if (code >= ZERO) isFilled ||= code !== SEMICOLON && code !== BAR
      else if (code === QUOTE) isQuoted = !isQuoted
      else if (code === LINE_END && isFilled && !isQuoted) {
        lines++
        isFilled = false
      }
    }
    if (lines > 1.1 * MAX_ROWS) break
  }
  return lines
}

async function tableIn(
  pieces: AsyncIterable<string>,
  name: string,
  gathererFor: (separator: string) => Gatherer,
): Promise<Table> {
  // This build works in browsers and in Node.
  const { parse } = await import('csv-parse/browser/esm/sync')
  let reading: { separator: string; gatherer: Gatherer } | undefined
  let rest = ''
  let number = 0
  const take = (end: number): Gatherer => {
    if (!reading) {
      const csv = arffAsCsv(rest)
      if (csv !== null) {
        const shorter = rest.length - csv.length
        rest = csv
        return take(end - shorter)
      }
      const [hint = '', named] = /^"?sep=(.)"?[,;\t]*\n/i.exec(rest) ?? []
      const separator =
        named ??
        separatorOf(
          parse,
          rest.slice(0, Math.min(end, rest.indexOf('\n', START_LENGTH) + 1 || end)),
        )
      reading = { separator, gatherer: gathererFor(separator) }
      rest = rest.slice(hint.length)
      return take(end - hint.length)
    }
    const { records, open } = recordsIn(parse, rest.slice(0, end), reading.separator)
    for (const cells of records) {
      const row: FileRow = { cells, number: ++number }
      if (cells.some((cell) => cell !== '')) reading.gatherer.add(row)
    }
    rest = open + rest.slice(end)
    return reading.gatherer
  }
  const unfinished = () =>
    new TextError(
      rest.includes('"')
        ? `has a quote in row ${number + 1} that is never closed: ${shortened(rest)}. Close or delete it`
        : `is no table: row ${number + 1} has more than ${MAX_ROW_LENGTH.toLocaleString('en-US')} characters`,
    )
  for await (const piece of pieces) {
    if (isBinary(piece))
      throw new TextError(
        'is no table, and no text at all. Choose a CSV file or an Excel file (.xlsx)',
      )
    // Some databases fill texts up with NULs.
    rest += piece.replaceAll('\0', '')
    if (rest.length >= START_LENGTH && piece.includes('\n')) take(rest.lastIndexOf('\n') + 1)
    if (rest.length > MAX_ROW_LENGTH) throw unfinished()
  }
  // Programs from the time of DOS end a file with this character.
  rest = `${rest.endsWith('\x1a') ? rest.slice(0, -1) : rest}\n`
  const gatherer = take(rest.length)
  if (rest !== '') throw unfinished()
  return gatherer.finish(name)
}

/**
 * Replaces the declarations of a Weka (ARFF) file by a header; its rows are CSV. Null for other
 * files.
 */
function arffAsCsv(start: string): string | null {
  const data =
    /^\s*[%@]/.test(start) && /^@relation\s/im.test(start)
      ? /^@data\s*\n(?:%.*\n+)*/im.exec(start)
      : null
  if (!data) return null
  const rows = start.slice(data.index + data[0].length)
  if (rows.startsWith('{'))
    throw new TextError('is a sparse ARFF file. Open it in Weka, and save it as CSV')
  const names = [...start.matchAll(/^[ \t]*@attribute\s+(?:'([^']*)'|"([^"]*)"|([^\s{]+))/gim)].map(
    ([, a, b, c]) => a ?? b ?? c,
  )
  return `sep=,\n${names.map((name) => `"${name.replaceAll('"', '""')}"`).join(',')}\n${rows}`
}

const unquoted = (cell: string) =>
  cell.endsWith('"') ? cell.replace(/^=?"(.*)"$/, '$1').trim() : cell

const isBinary = (piece: string) =>
  piece.includes('\0') && 50 * (piece.match(/[^\P{Cc}\0\t\n]/gu)?.length ?? 0) > piece.length

/**
 * Splits lines into cells, without the spaces around them. `open` is the last row, if it ends
 * within quotes.
 * @param text ends with \n
 */
function recordsIn(
  parse: Parse,
  text: string,
  separator: string,
): { records: string[][]; open: string } {
  const lines = text.split('\n').slice(0, -1)
  const trimmed = (cells: string[]) => cells.map((cell) => cell.trim())
  if (separator === ' ') return { records: lines.map((line) => line.trim().split(/ +/)), open: '' }
  // Splitting is five times as fast as parsing, and right as long as no separator, quote or line
  // end stands within quotes.
  if (!text.includes('"'))
    return { records: lines.map((line) => trimmed(line.split(separator))), open: '' }
  const split = lines.map((line) => line.split(separator).map((cell) => unquoted(cell.trim())))
  if (split.every((cells) => !cells.some((cell) => cell.includes('"'))))
    return { records: split, open: '' }
  const records: string[][] = []
  let done = 0
  try {
    parse(text, {
      delimiter: separator,
      record_delimiter: '\n',
      relax_column_count: true,
      relax_quotes: true,
      ltrim: true,
      on_record: (cells: string[], info) => {
        // Quotes stay if a space follows them, and in ="007", which keeps Excel from dropping
        // zeros.
        records.push(trimmed(cells).map(unquoted))
        done = info.lines
        return null
      },
    })
  } catch (error) {
    if ((error as { code?: string }).code !== 'CSV_QUOTE_NOT_CLOSED') throw error
    return { records, open: `${lines.slice(done).join('\n')}\n` }
  }
  return { records, open: '' }
}

/**
 * The right separator gives most rows the same number of cells, and leaves no other separators in
 * them, except in numbers such as 1,5.
 */
function separatorOf(parse: Parse, start: string): string {
  const rowsWith = (separator: string) =>
    recordsIn(parse, start, separator).records.filter((cells) => cells.some((cell) => cell !== ''))
  const isValue = (cell: string) => meaningOf(cell).form > Form.word
  const scores = SEPARATORS.map((separator) => {
    const rows = start.includes(separator) ? rowsWith(separator) : []
    const lengths = new Map<number, number>()
    for (const { length } of rows)
      if (length > 1) lengths.set(length, (lengths.get(length) ?? 0) + 1)
    const split = rows.filter(({ length }) => length > 1).length
    if (3 * split <= rows.length) return 0
    const cells = rows.flat()
    const clean = cells.filter((cell) => !/[\t;|,]/.test(cell) || isValue(cell)).length
    return (
      ((split + Math.max(...lengths.values())) / rows.length) * ((1 + clean) / (1 + cells.length))
    )
  })
  const best = Math.max(...scores)
  if (best > 0) return SEPARATORS[scores.indexOf(best)]
  // Some programs line up numbers with spaces.
  const rows = rowsWith(' ')
  const isLinedUp =
    rows.length > 1 &&
    rows.every(({ length }) => length > 1 && length === rows[0].length) &&
    rows[1].some(isValue)
  return isLinedUp ? ' ' : ','
}
