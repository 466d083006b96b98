/*
 * Reads a sheet of an Excel file (.xlsx), which is a ZIP archive of XML files called parts
 * (ECMA-376, part 1, section 18). Rows are streamed into the table while they are unpacked, whereas
 * the usual libraries keep a whole sheet in memory, as text and again as objects. A formula is read
 * as its saved result.
 */

import {
  describeAllowedNames,
  quoteValue,
  TextError,
  truncateText,
  unpackZip,
  type ZippedFile,
} from '../../../../engine/index.ts'
import { type Table, toNameKey } from '../table.ts'
import type { CellOptions } from './cell-options.ts'
import type { Cell } from './cells.ts'
import { TableBuilder } from './table-builder.ts'
import { type Attributes, readPartText, readXml, SAVE_AGAIN_ADVICE } from './workbook-xml.ts'

/** The columns of a sheet end with XFD. */
const MAX_COLUMNS = 16_384
const DAY_MS = 86_400_000
const HOUR_MS = 3_600_000
/** The serial number of Excel's last day, 31 December 9999. */
const LAST_DAY_SERIAL = 2_958_465
/** The serial number of 1 January 1970 in Excel's two date systems. */
const UNIX_EPOCH_IN_1900_SYSTEM = 25_569
const UNIX_EPOCH_IN_1904_SYSTEM = 24_107

interface WorkbookLookups {
  /** the shared strings, to which cells refer by index */
  sharedStrings: string[]
  /** how numbers are displayed, by the index of their style */
  numberStyles: NumberStyle[]
  /** the serial number of 1 January 1970 */
  epochSerial: number
}

/** @throws TextError, and LabError `dataset` if the archive is damaged */
export async function readWorkbook(
  file: Blob,
  name: string,
  options: CellOptions & { sheet?: string },
  onProgress: (fraction: number) => void,
): Promise<Table> {
  const parts = new Map<string, ZippedFile>()
  for await (const part of unpackZip(name, file)) parts.set(part.path.toLowerCase(), part)
  const { sheets, ...workbook } = await openWorkbook(parts)
  const sheetNames = sheets.map((sheet) => sheet.name)
  const { sheet: sheetName } = options
  const candidates = sheets.filter((sheet) =>
    sheetName === undefined ? !sheet.isHidden : toNameKey(sheet.name) === toNameKey(sheetName),
  )
  if (sheetName !== undefined && candidates.length === 0)
    throw new TextError(
      `has no sheet ${quoteValue(sheetName)}; ${describeAllowedNames(sheetName, sheetNames)}`,
    )
  // The largest sheet is read, because a cover or a page of remarks is smaller than the table.
  // The older rules (`isLegacy`) compare the sheets' bytes instead of their cells, and ignore
  // merged cells.
  const scannedSheets = await Promise.all(
    candidates.map(async (candidate) => ({
      ...candidate,
      ...(options.isLegacy
        ? { size: candidate.part.size, merged: [] }
        : await scanSheet(candidate.part)),
    })),
  )
  const [sheet] = scannedSheets.sort((a, b) => b.size - a.size)
  if (!sheet) throw new TextError('has no sheet with cells')
  const builder = new TableBuilder(null, options)
  const { hasUnsavedFormula, areAllFormulasZero, mergedFillCount } = await readRows(
    sheet,
    workbook,
    builder,
    onProgress,
  )
  const table = builder.finish(name)
  if (sheetName === undefined && sheets.length > 1) {
    const otherSheets = sheetNames.filter((other) => other !== sheet.name).map(truncateText)
    table.notes.unshift(
      `Read the sheet ${truncateText(sheet.name)}, which is the largest, and not ${otherSheets.join(', ')}.`,
    )
  }
  if (mergedFillCount > 0)
    table.notes.push('A cell that is merged over several rows counts in each of them.')
  // XlsxWriter and QuickBooks save 0 for every formula, and leave the calculation to whoever opens
  // the file.
  if (areAllFormulasZero)
    table.notes.push(
      'All formulas have the saved result 0. If they were never calculated, open the file and save it again.',
    )
  if (hasUnsavedFormula)
    table.notes.push(
      'Formulas without a saved result count as missing. To get their results, open the file and save it again.',
    )
  return table
}

async function openWorkbook(parts: ReadonlyMap<string, ZippedFile>) {
  // A part has a .rels file that lists the other parts to which it refers. The archive's own one
  // names the workbook.
  const readRelationships = async (folder: string, file: string) => {
    const targets: { id: string; type: string; part: ZippedFile }[] = []
    await readXml(parts.get(`${folder}_rels/${file}.rels`), {
      open(tag, attributes) {
        if (tag !== 'Relationship') return
        const { Id: id = '', Type: type = '', Target: target = '' } = attributes()
        const part = parts.get(
          (target.startsWith('/') ? target.slice(1) : folder + target).toLowerCase(),
        )
        if (part) targets.push({ id, type: type.replace(/^.*\//, ''), part })
      },
    })
    return targets
  }
  const workbookPart = (await readRelationships('', '')).find(
    ({ type }) => type === 'officeDocument',
  )?.part
  const [, folder, file] =
    /^(.*\/|)(workbook.*\.xml)$/.exec(workbookPart?.path.toLowerCase() ?? '') ?? []
  if (file === undefined) throw new TextError(describeOtherArchive([...parts.keys()]))
  const targets = await readRelationships(folder, file)
  const findPart = (partType: string) => targets.find(({ type }) => type === partType)?.part

  const sheets: { name: string; isHidden: boolean; part: ZippedFile }[] = []
  let epochSerial = UNIX_EPOCH_IN_1900_SYSTEM
  await readXml(workbookPart, {
    open(tag, attributes) {
      // Workbooks from older Macs count days from 1904.
      if (tag === 'workbookPr' && /^(?:1|true)$/.test(attributes().date1904 ?? ''))
        epochSerial = UNIX_EPOCH_IN_1904_SYSTEM
      if (tag !== 'sheet') return
      const { name = '', state = 'visible', ...otherAttributes } = attributes()
      const [, id] = Object.entries(otherAttributes).find(([key]) => key.endsWith(':id')) ?? []
      const target = targets.find(
        (candidate) => candidate.id === id && candidate.type === 'worksheet',
      )
      if (target) sheets.push({ name, isHidden: state !== 'visible', part: target.part })
    },
  })
  return {
    sheets,
    epochSerial,
    sharedStrings: await readSharedStrings(findPart('sharedStrings')),
    numberStyles: await readNumberStyles(findPart('styles')),
  }
}

function describeOtherArchive(paths: readonly string[]): string {
  if (paths.some((path) => path.endsWith('.iwa') || path === 'index.zip'))
    return 'is a file of Numbers. Open it, and export it to CSV or Excel'
  if (paths.includes('content.xml')) return `is an OpenDocument file. ${SAVE_AGAIN_ADVICE}`
  if (paths.includes('xl/workbook.bin')) return `is a binary workbook (.xlsb). ${SAVE_AGAIN_ADVICE}`
  if (paths.includes('[content_types].xml'))
    return 'is a document, and no spreadsheet. Copy its table into one, and save that as CSV'
  return 'is a ZIP file, and no spreadsheet. Unpack it first'
}

/** Decodes escapes such as _x000D_, which stand for characters that XML cannot hold. */
const unescapeText = (text: string) =>
  text
    .replace(/_x([\da-f]{4})_/gi, (_, code) => String.fromCharCode(Number.parseInt(code, 16)))
    .trim()

async function readSharedStrings(part?: ZippedFile): Promise<string[]> {
  const sharedStrings: string[] = []
  await readXml(part, {
    close: (tag, text) => void (tag === 'si' && sharedStrings.push(unescapeText(text()))),
  })
  return sharedStrings
}

type NumberStyle = 'number' | 'percent' | 'date' | 'time'

/**
 * Classifies the built-in number formats, which a workbook uses without defining them (section
 * 18.8.30).
 */
function classifyBuiltInFormat(id: number): NumberStyle {
  if (id === 9 || id === 10) return 'percent'
  if ((id >= 18 && id <= 21) || id === 32 || id === 33 || (id >= 45 && id <= 47)) return 'time'
  return (id >= 14 && id <= 22) || (id >= 27 && id <= 36) || (id >= 50 && id <= 58)
    ? 'date'
    : 'number'
}

function classifyFormatCode(code: string): NumberStyle {
  // Texts, colors and languages in a format say nothing about its value, but [h] does.
  const symbols = code.replace(/"[^"]*"|[\\_*].|\[(?![hms]+\])[^\]]*\]|general|standard/gi, '')
  if (/[dy]/i.test(symbols)) return 'date'
  if (/[hs]|\[m+\]/i.test(symbols)) return 'time'
  if (/m/i.test(symbols)) return 'date'
  return symbols.includes('%') ? 'percent' : 'number'
}

async function readNumberStyles(part?: ZippedFile): Promise<NumberStyle[]> {
  const customFormats = new Map<number, NumberStyle>()
  const styles: NumberStyle[] = []
  let currentListTag = ''
  await readXml(part, {
    open(tag, attributes) {
      if (tag === 'cellXfs' || tag === 'cellStyleXfs') currentListTag = tag
      if (tag !== 'numFmt' && tag !== 'xf') return
      const { numFmtId = '0', formatCode = '' } = attributes()
      if (tag === 'numFmt') customFormats.set(Number(numFmtId), classifyFormatCode(formatCode))
      else if (currentListTag === 'cellXfs')
        styles.push(customFormats.get(Number(numFmtId)) ?? classifyBuiltInFormat(Number(numFmtId)))
    },
  })
  return styles
}

/** A cell that is merged from one row down to another. */
type MergedRange = Record<'column' | 'top' | 'bottom', number>

/**
 * Counts the cells that have a value, and not only a format, and finds the merged ones, which a
 * sheet lists only after its rows.
 */
async function scanSheet(part: ZippedFile): Promise<{ size: number; merged: MergedRange[] }> {
  const mergedRanges: MergedRange[] = []
  let [valueCount, unfinishedTag] = [0, '']
  await readPartText(part, (chunk) => {
    const text = unfinishedTag + chunk
    const end = text.lastIndexOf('>') + 1
    const tags = text.slice(0, end)
    // An unfinished tag is carried over to the next chunk. No tag has 1,000 characters.
    unfinishedTag = text.slice(end).slice(-1_000)
    /** A cell's value ends with </v>, or with </is> if it is an inline string. */
    valueCount += tags.match(/<\/(?:\w+:)?(?:v|is)>/g)?.length ?? 0
    for (const [, letters, top, bottom] of tags.matchAll(
      /<(?:\w+:)?mergeCell\s+ref=["']([A-Z]+)(\d+):[A-Z]+(\d+)/g,
    ))
      if (top !== bottom)
        mergedRanges.push({
          column: parseColumnIndex(letters),
          top: Number(top),
          bottom: Number(bottom),
        })
  })
  return { size: valueCount, merged: mergedRanges.sort((a, b) => a.top - b.top) }
}

/**
 * Streams the rows of a sheet into the builder. Returns whether some formula has no saved result,
 * whether all formulas have the result 0, and how many cells were filled from merged ones.
 */
async function readRows(
  { part, merged: mergedRanges }: { part: ZippedFile; merged: readonly MergedRange[] },
  workbook: WorkbookLookups,
  builder: TableBuilder,
  onProgress: (fraction: number) => void,
) {
  let cells: Cell[] = []
  let cellAttributes: Attributes = {}
  let rowNumber = 0
  let column = 0
  let isFormula = false
  let hasUnsavedFormula = false
  let formulaCount = 0
  let zeroResultCount = 0
  let mergedFillCount = 0
  let nextMergedIndex = 0
  const setCell = (columnIndex: number, value: Cell) => {
    while (cells.length < columnIndex) cells.push('')
    cells[columnIndex] = value
  }
  // By column, the merged cells that began in an earlier row, whose value is repeated down to the
  // row `bottom`.
  const openMerges = new Map<number, { value: Cell; bottom: number }>()
  const endRow = () => {
    for (const [columnIndex, { value, bottom }] of openMerges)
      if (bottom < rowNumber) openMerges.delete(columnIndex)
      else {
        setCell(columnIndex, value)
        mergedFillCount++
      }
    for (; mergedRanges[nextMergedIndex]?.top <= rowNumber; nextMergedIndex++) {
      const { column, top, bottom } = mergedRanges[nextMergedIndex]
      if (top === rowNumber && (cells[column] ?? '') !== '')
        openMerges.set(column, { value: cells[column], bottom })
    }
    builder.add({ cells, number: rowNumber })
  }
  await readXml(part, {
    onProgress,
    open(tag, attributes) {
      // `c` is a cell and `f` its formula. The attribute `r` is a position such as A7, and `t` a
      // type.
      if (tag === 'c') {
        cellAttributes = attributes()
        column = cellAttributes.r === undefined ? column + 1 : parseColumnIndex(cellAttributes.r)
        isFormula = false
      } else if (tag === 'f') isFormula = true
      else if (tag === 'row') {
        rowNumber = Number(attributes().r ?? rowNumber + 1)
        column = -1
        cells = []
      }
    },
    close(tag, text) {
      if (tag === 'row' && cells.length > 0) endRow()
      if (tag !== 'c') return
      const value = decodeCell(text(), cellAttributes, workbook)
      hasUnsavedFormula ||= isFormula && value === '' && cellAttributes.t !== 'str'
      formulaCount += Number(isFormula)
      zeroResultCount += Number(isFormula && value === 0)
      if (value !== '') setCell(column, value)
    },
  })
  return {
    hasUnsavedFormula,
    areAllFormulasZero: zeroResultCount > 0 && zeroResultCount === formulaCount,
    mergedFillCount,
  }
}

/** Returns 0 for A7, and 26 for AA7. */
function parseColumnIndex(reference: string): number {
  let column = 0
  // Letters have codes from 65, and their lowest five bits are their position in the alphabet.
  for (let i = 0; reference.charCodeAt(i) >= 65; i++)
    column = 26 * column + (reference.charCodeAt(i) & 31)
  if (column < 1 || column > MAX_COLUMNS)
    throw new TextError(`is damaged: it has a cell ${quoteValue(reference)}. ${SAVE_AGAIN_ADVICE}`)
  return column - 1
}

/**
 * Decodes the value of a cell. Percentages and times are read as they are displayed, so that a
 * sheet gives the same numbers as its CSV export.
 */
function decodeCell(
  text: string,
  { t: type = 'n', s: style = '0' }: Attributes,
  { sharedStrings, numberStyles, epochSerial }: WorkbookLookups,
): Cell {
  // The type is `s` for the index of a shared string, `b` for a boolean, and `n` for a number.
  if (text === '') return ''
  if (type === 's') return sharedStrings[Number(text)] ?? ''
  if (type === 'b') return text === '0' ? 'FALSE' : 'TRUE'
  const value = Number(text)
  if (type !== 'n' || !Number.isFinite(value)) return unescapeText(text)
  const numberStyle = numberStyles[Number(style)]
  if (numberStyle === 'percent') return { percent: Number((100 * value).toPrecision(15)) }
  if (numberStyle === 'time') return Math.round(DAY_MS * value) / HOUR_MS
  if (numberStyle !== 'date' || Math.abs(value) > LAST_DAY_SERIAL) return value
  const day = Math.floor(value)
  // Excel counts a 29 February 1900 that never existed, with the serial number 60.
  const leapDayCorrection = epochSerial === UNIX_EPOCH_IN_1900_SYSTEM && day < 60 ? 1 : 0
  return {
    days: day - epochSerial + leapDayCorrection + Math.round(DAY_MS * (value - day)) / HOUR_MS / 24,
  }
}
