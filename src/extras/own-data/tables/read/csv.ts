/*
 * Reads a CSV or ARFF file in chunks. Its separator is detected from its content.
 */

import {
  createTextStream,
  SAVE_AS_UTF8,
  TextError,
  truncateText,
} from '../../../../engine/index.ts'
import { iterateStream, lacksByteOrderMark } from '../../text/text-files.ts'
import { MAX_TABLE_ROWS, type Table } from '../table.ts'
import type { CellOptions } from './cell-options.ts'
import { CellFormat, type FileRow, parseCell } from './cells.ts'
import { TableBuilder } from './table-builder.ts'

/** If several fit equally well, the first is taken. */
const SEPARATORS = ['\t', ';', '|', ',']
/** The separator is detected from this many characters at the start of the file. */
const SAMPLE_LENGTH = 65_536
/** The rows of a larger file are counted first, so that one with too many is refused quickly. */
const MIN_BYTES_TO_PRECOUNT = 20_000_000
/** The count of lines stops at this multiple of the largest allowed number of rows. */
const PRECOUNT_LIMIT_FACTOR = 1.1
const CHUNK_BYTES = 2 ** 18
/** In characters. A longer row has a quote that is never closed, or the file is not a table. */
const MAX_ROW_LENGTH = 2 ** 21

type Parse = typeof import('csv-parse/browser/esm/sync').parse

/** @throws TextError */
export async function readCsv(
  file: Blob,
  name: string,
  options: CellOptions,
  onProgress: (fraction: number) => void,
): Promise<Table> {
  const lineCount =
    file.size > MIN_BYTES_TO_PRECOUNT ? await countLines(streamText(file, () => {})) : 0
  return parseTable(
    streamText(file, onProgress),
    name,
    (separator) => new TableBuilder(separator, options, lineCount),
  )
}

function streamText(file: Blob, onProgress: (fraction: number) => void): AsyncIterable<string> {
  let offset = 0
  // The file is sliced by hand, because the stream of a Blob in memory may yield all of it at once.
  const bytes = new ReadableStream<Uint8Array<ArrayBuffer>>({
    async pull(controller) {
      if (offset >= file.size) return controller.close()
      onProgress(offset / file.size)
      controller.enqueue(
        new Uint8Array(await file.slice(offset, offset + CHUNK_BYTES).arrayBuffer()),
      )
      offset += CHUNK_BYTES
    },
  })
  return iterateStream(bytes.pipeThrough(createTextStream()))
}

const [QUOTE, LINE_END, SEMICOLON, VERTICAL_BAR, ZERO] = [...'"\n;|0'].map((character) =>
  character.charCodeAt(0),
)

/**
 * Counts the lines that have a letter or digit and end outside of quotes. Stops early if there are
 * far too many.
 */
async function countLines(chunks: AsyncIterable<string>): Promise<number> {
  let lineCount = 0
  let [isQuoted, hasContent] = [false, false]
  for await (const chunk of chunks) {
    for (let i = 0; i < chunk.length; i++) {
      const code = chunk.charCodeAt(i)
      // Digits and letters have codes from that of "0" on, and so do two of the separators.
      if (code >= ZERO) hasContent ||= code !== SEMICOLON && code !== VERTICAL_BAR
      else if (code === QUOTE) isQuoted = !isQuoted
      else if (code === LINE_END && hasContent && !isQuoted) {
        lineCount++
        hasContent = false
      }
    }
    if (lineCount > PRECOUNT_LIMIT_FACTOR * MAX_TABLE_ROWS) break
  }
  return lineCount
}

async function parseTable(
  chunks: AsyncIterable<string>,
  name: string,
  createBuilder: (separator: string) => TableBuilder,
): Promise<Table> {
  // This build works in browsers and in Node.
  const { parse } = await import('csv-parse/browser/esm/sync')
  let parserState: { separator: string; builder: TableBuilder } | undefined
  let buffer = ''
  let rowNumber = 0
  // Parses the buffer up to `end`. The first call also converts an ARFF header and detects the
  // separator, which Excel's first line "sep=;" may declare.
  const parseBuffer = (end: number): TableBuilder => {
    if (!parserState) {
      const csv = convertArffToCsv(buffer)
      if (csv !== null) {
        const removedLength = buffer.length - csv.length
        buffer = csv
        return parseBuffer(end - removedLength)
      }
      const [separatorLine = '', declaredSeparator] = /^"?sep=(.)"?[,;\t]*\n/i.exec(buffer) ?? []
      const sampleEnd = Math.min(end, buffer.indexOf('\n', SAMPLE_LENGTH) + 1 || end)
      const separator = declaredSeparator ?? detectSeparator(parse, buffer.slice(0, sampleEnd))
      parserState = { separator, builder: createBuilder(separator) }
      buffer = buffer.slice(separatorLine.length)
      return parseBuffer(end - separatorLine.length)
    }
    const { records, unclosedRow } = splitRecords(
      parse,
      buffer.slice(0, end),
      parserState.separator,
    )
    for (const cells of records) {
      const row: FileRow = { cells, number: ++rowNumber }
      if (cells.some((cell) => cell !== '')) parserState.builder.add(row)
    }
    buffer = unclosedRow + buffer.slice(end)
    return parserState.builder
  }
  const createUnfinishedRowError = () =>
    new TextError(
      buffer.includes('"')
        ? `has a quote in row ${rowNumber + 1} that is never closed: ${truncateText(buffer)}. Close or delete it`
        : `is no table: row ${rowNumber + 1} has more than ${MAX_ROW_LENGTH.toLocaleString('en-US')} characters`,
    )
  for await (const chunk of chunks) {
    if (isBinary(chunk))
      throw new TextError(
        'is no table, and no text at all. Choose a CSV file or an Excel file (.xlsx)',
      )
    if (lacksByteOrderMark(chunk)) throw new TextError(`is not in UTF-8. ${SAVE_AS_UTF8}`)
    // Some databases pad texts with NUL characters.
    buffer += chunk.replaceAll('\0', '')
    if (buffer.length >= SAMPLE_LENGTH && chunk.includes('\n'))
      parseBuffer(buffer.lastIndexOf('\n') + 1)
    if (buffer.length > MAX_ROW_LENGTH) throw createUnfinishedRowError()
  }
  // Programs from the time of DOS end a file with Ctrl-Z, which is dropped.
  buffer = `${buffer.endsWith('\x1a') ? buffer.slice(0, -1) : buffer}\n`
  const builder = parseBuffer(buffer.length)
  if (buffer !== '') throw createUnfinishedRowError()
  return builder.finish(name)
}

/**
 * Replaces the declarations of a Weka (ARFF) file by a CSV header; its rows are CSV already.
 * Returns null for other files.
 */
function convertArffToCsv(fileStart: string): string | null {
  const dataMarker =
    /^\s*[%@]/.test(fileStart) && /^@relation\s/im.test(fileStart)
      ? /^@data\s*\n(?:%.*\n+)*/im.exec(fileStart)
      : null
  if (!dataMarker) return null
  const rows = fileStart.slice(dataMarker.index + dataMarker[0].length)
  if (rows.startsWith('{'))
    throw new TextError('is a sparse ARFF file. Open it in Weka, and save it as CSV')
  const names = [
    ...fileStart.matchAll(/^[ \t]*@attribute\s+(?:'([^']*)'|"([^"]*)"|([^\s{]+))/gim),
  ].map(([, singleQuoted, doubleQuoted, unquoted]) => singleQuoted ?? doubleQuoted ?? unquoted)
  return `sep=,\n${names.map((name) => `"${name.replaceAll('"', '""')}"`).join(',')}\n${rows}`
}

const unquoteCell = (cell: string) =>
  cell.endsWith('"') ? cell.replace(/^=?"(.*)"$/, '$1').trim() : cell

/** A chunk is binary if it has a NUL, and more than 2 % of it are other control characters. */
const isBinary = (chunk: string) =>
  chunk.includes('\0') && 50 * (chunk.match(/[^\P{Cc}\0\t\n]/gu)?.length ?? 0) > chunk.length

/**
 * Splits lines into trimmed cells. `unclosedRow` is the text of the last row if it ends within
 * quotes.
 * @param text must end with a line break
 */
function splitRecords(
  parse: Parse,
  text: string,
  separator: string,
): { records: string[][]; unclosedRow: string } {
  const lines = text.split('\n').slice(0, -1)
  const trimCells = (cells: string[]) => cells.map((cell) => cell.trim())
  if (separator === ' ')
    return { records: lines.map((line) => line.trim().split(/ +/)), unclosedRow: '' }
  // Splitting is five times as fast as parsing, and right as long as no separator, quote or line
  // end stands within quotes.
  if (!text.includes('"')) {
    const records = lines.map((line) => line.split(separator))
    return { records: /[^\S\n]/.test(text) ? records.map(trimCells) : records, unclosedRow: '' }
  }
  const splitLines = lines.map((line) =>
    line.split(separator).map((cell) => unquoteCell(cell.trim())),
  )
  if (splitLines.every((cells) => !cells.some((cell) => cell.includes('"'))))
    return { records: splitLines, unclosedRow: '' }
  const records: string[][] = []
  let parsedLineCount = 0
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
        records.push(trimCells(cells).map(unquoteCell))
        parsedLineCount = info.lines
        return null
      },
    })
  } catch (error) {
    if ((error as { code?: string }).code !== 'CSV_QUOTE_NOT_CLOSED') throw error
    return { records, unclosedRow: `${lines.slice(parsedLineCount).join('\n')}\n` }
  }
  return { records, unclosedRow: '' }
}

/**
 * Detects the separator. The right one gives most rows the same number of cells, and leaves no
 * other separators in them, except in numbers such as 1,5.
 */
function detectSeparator(parse: Parse, fileStart: string): string {
  const splitRows = (separator: string) =>
    splitRecords(parse, fileStart, separator).records.filter((cells) =>
      cells.some((cell) => cell !== ''),
    )
  const isNumberOrDate = (cell: string) => parseCell(cell).format > CellFormat.word
  const scores = SEPARATORS.map((separator) => {
    const rows = fileStart.includes(separator) ? splitRows(separator) : []
    const rowCountByLength = new Map<number, number>()
    for (const { length } of rows)
      if (length > 1) rowCountByLength.set(length, (rowCountByLength.get(length) ?? 0) + 1)
    const splitRowCount = rows.filter(({ length }) => length > 1).length
    // A separator must split more than a third of the rows.
    if (3 * splitRowCount <= rows.length) return 0
    const cells = rows.flat()
    const cleanCellCount = cells.filter(
      (cell) => !/[\t;|,]/.test(cell) || isNumberOrDate(cell),
    ).length
    const consistency = (splitRowCount + Math.max(...rowCountByLength.values())) / rows.length
    const cleanShare = (1 + cleanCellCount) / (1 + cells.length)
    return consistency * cleanShare
  })
  const bestScore = Math.max(...scores)
  if (bestScore > 0) return SEPARATORS[scores.indexOf(bestScore)]
  // Some programs line up numbers with spaces.
  const rows = splitRows(' ')
  const isSpaceAligned =
    rows.length > 1 &&
    rows.every(({ length }) => length > 1 && length === rows[0].length) &&
    rows[1].some(isNumberOrDate)
  return isSpaceAligned ? ' ' : ','
}
