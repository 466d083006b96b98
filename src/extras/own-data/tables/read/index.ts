/*
 * Reads a CSV file in any dialect, or an Excel file, into a table. The format is detected from the
 * content of the file, and not from its name.
 */

import { LabError, TextError } from '../../../../engine/index.ts'
import type { Table } from '../table.ts'
import type { CellOptions } from './cell-options.ts'

export interface ReadOptions extends CellOptions {
  /** the sheet of an Excel file; without it, the largest one */
  sheet?: string
  onProgress?(fraction: number): void
}

const SUPPORTED_FORMATS = 'CSV or as an Excel file (.xlsx)'

/** The signatures of unsupported formats, each with the advice for the user. */
const UNSUPPORTED_FORMATS: [RegExp, string][] = [
  [
    /^\xd0\xcf.\xe0/,
    `is an old Excel file (.xls), or has a password. Open it, and save it without one as ${SUPPORTED_FORMATS}`,
  ],
  [
    /^%PDF-/,
    `is a PDF file. Ask for the spreadsheet that it was made from, saved as ${SUPPORTED_FORMATS}`,
  ],
  [
    /^(?:\x89PNG|\xff\xd8\xff|GIF8[79]a|RIFF.{4}WEBP|.{4}ftyp(?:hei|mif|avif))/s,
    `is an image. Choose the table itself, saved as ${SUPPORTED_FORMATS}`,
  ],
  [/^(?:.\x8b.\W|BZh\d1AY|\xfd7zXZ|Rar!|7z\xbc\xaf)/s, 'is packed. Unpack it first'],
  [/^(?:PAR1\W|SQLite format|ARROW1)/, 'is a file of a database. Export its table as CSV'],
  [
    /^\s*(?:\{\\rtf|<(?:!doctype|html|table|\?xml)\b)/i,
    `is a web page or a document. Open it in a spreadsheet, and save it as ${SUPPORTED_FORMATS}`,
  ],
  [/^\s*(?:\[\s*[[{]|\{\s*")/, `is JSON. Save its rows as ${SUPPORTED_FORMATS}`],
]

/**
 * Reads a table: `await readTable(file, file.name, { keep: ['diagnosis'] })`. Its `notes` say what
 * was guessed or left out.
 * @param name how to name the file to the user
 * @throws LabError `dataset` that says what is wrong with the file, and what to do
 */
export async function readTable(
  file: Blob,
  name: string,
  options: ReadOptions = {},
): Promise<Table> {
  const { onProgress = () => {} } = options
  try {
    const fileStart = String.fromCharCode(
      ...new Uint8Array(await file.slice(0, 256).arrayBuffer()),
    ).replace(/^\xef\xbb\xbf/, '')
    const unsupportedFormat = UNSUPPORTED_FORMATS.find(([signature]) => signature.test(fileStart))
    if (unsupportedFormat) {
      const [, advice] = unsupportedFormat
      throw new TextError(advice)
    }
    const isZip = fileStart.startsWith('PK\x03\x04')
    const readFormat = isZip
      ? (await import('./workbook.ts')).readWorkbook
      : (await import('./csv.ts')).readCsv
    const table = await readFormat(file, name, options, onProgress)
    onProgress(1)
    return table
  } catch (error) {
    if (error instanceof DOMException)
      throw new LabError('dataset', `${name} cannot be read. Choose it again.`, { cause: error })
    throw error instanceof TextError
      ? new LabError('dataset', `${name} ${error.message}${/[.?]$/.test(error.message) ? '' : '.'}`)
      : error
  }
}
