/*
 * Reads a sheet of an Excel file (.xlsx), which is a ZIP file of XML files (ECMA-376, part 1,
 * section 18). Rows go to the table while they are unpacked: libraries for workbooks keep all of a
 * sheet in memory first, as text and again as objects. Formulas count with the result that was
 * saved.
 */

import {
  allowedNames,
  quoteValue,
  shortened,
  TextError,
  unpackZip,
  type ZippedFile,
} from '../../../../engine/index.ts'
import { keyOfName, type Table } from '../table.ts'
import type { Cell } from './cells.ts'
import { Gatherer } from './gather.ts'
import type { Wishes } from './wishes.ts'
import { type Attributes, readText, readXml, SAVE_AGAIN } from './workbook-xml.ts'

/** The columns of a sheet end with XFD. */
const LAST_COLUMN = 16_384

interface Workbook {
  /** the texts that cells refer to */
  texts: string[]
  /** what numbers stand for, by the position of their style */
  shownAs: ShownAs[]
  /** the number that stands for 1 January 1970 */
  firstDay: number
}

/** @throws TextError, and LabError `dataset` if the archive is damaged */
export async function readWorkbook(
  file: Blob,
  name: string,
  wishes: Wishes & { sheet?: string },
  onProgress: (fraction: number) => void,
): Promise<Table> {
  const parts = new Map<string, ZippedFile>()
  for await (const part of unpackZip(name, file)) parts.set(part.path.toLowerCase(), part)
  const { sheets, ...workbook } = await openWorkbook(parts)
  const names = sheets.map((sheet) => sheet.name)
  const { sheet: wanted } = wishes
  const chosen = sheets.filter((sheet) =>
    wanted === undefined ? !sheet.isHidden : keyOfName(sheet.name) === keyOfName(wanted),
  )
  if (wanted !== undefined && chosen.length === 0)
    throw new TextError(`has no sheet ${quoteValue(wanted)}; ${allowedNames(wanted, names)}`)
  // A cover or a page of remarks is smaller than the table.
  const surveyed = await Promise.all(
    chosen.map(async (one) => ({
      ...one,
      ...(wishes.isLegacy ? { size: one.part.size, merged: [] } : await survey(one.part)),
    })),
  )
  const [sheet] = surveyed.sort((a, b) => b.size - a.size)
  if (!sheet) throw new TextError('has no sheet with cells')
  const gatherer = new Gatherer(null, wishes)
  const { unsaved, areZero, filled } = await readRows(sheet, workbook, gatherer, onProgress)
  const table = gatherer.finish(name)
  if (wanted === undefined && sheets.length > 1) {
    const others = names.filter((other) => other !== sheet.name).map(shortened)
    table.notes.unshift(
      `Read the sheet ${shortened(sheet.name)}, which is the largest, and not ${others.join(', ')}.`,
    )
  }
  if (filled > 0)
    table.notes.push('A cell that is merged over several rows counts in each of them.')
  // XlsxWriter and QuickBooks save 0 for every formula, and leave the calculation to whoever opens
  // the file.
  if (areZero)
    table.notes.push(
      'All formulas have the saved result 0. If they were never calculated, open the file and save it again.',
    )
  if (unsaved)
    table.notes.push(
      'Formulas without a saved result count as missing. To get their results, open the file and save it again.',
    )
  return table
}

async function openWorkbook(parts: ReadonlyMap<string, ZippedFile>) {
  const targetsOf = async (folder: string, file: string) => {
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
  const main = (await targetsOf('', '')).find(({ type }) => type === 'officeDocument')?.part
  const [, folder, file] = /^(.*\/|)(workbook.*\.xml)$/.exec(main?.path.toLowerCase() ?? '') ?? []
  if (file === undefined) throw new TextError(otherArchive([...parts.keys()]))
  const targets = await targetsOf(folder, file)
  const partOf = (wanted: string) => targets.find(({ type }) => type === wanted)?.part

  const sheets: { name: string; isHidden: boolean; part: ZippedFile }[] = []
  let firstDay = 25_569
  await readXml(main, {
    open(tag, attributes) {
      // Workbooks from older Macs count days from 1904.
      if (tag === 'workbookPr' && /^(?:1|true)$/.test(attributes().date1904 ?? ''))
        firstDay = 24_107
      if (tag !== 'sheet') return
      const { name = '', state = 'visible', ...others } = attributes()
      const [, id] = Object.entries(others).find(([key]) => key.endsWith(':id')) ?? []
      const target = targets.find((one) => one.id === id && one.type === 'worksheet')
      if (target) sheets.push({ name, isHidden: state !== 'visible', part: target.part })
    },
  })
  return {
    sheets,
    firstDay,
    texts: await textsIn(partOf('sharedStrings')),
    shownAs: await stylesIn(partOf('styles')),
  }
}

function otherArchive(paths: readonly string[]): string {
  if (paths.some((path) => path.endsWith('.iwa') || path === 'index.zip'))
    return 'is a file of Numbers. Open it, and export it to CSV or Excel'
  if (paths.includes('content.xml')) return `is an OpenDocument file. ${SAVE_AGAIN}`
  if (paths.includes('xl/workbook.bin')) return `is a binary workbook (.xlsb). ${SAVE_AGAIN}`
  if (paths.includes('[content_types].xml'))
    return 'is a document, and no spreadsheet. Copy its table into one, and save that as CSV'
  return 'is a ZIP file, and no spreadsheet. Unpack it first'
}

/** Characters that XML cannot hold are written as _x000D_. */
const plainText = (text: string) =>
  text
    .replace(/_x([\da-f]{4})_/gi, (_, code) => String.fromCharCode(Number.parseInt(code, 16)))
    .trim()

async function textsIn(part?: ZippedFile): Promise<string[]> {
  const texts: string[] = []
  await readXml(part, {
    close: (tag, text) => void (tag === 'si' && texts.push(plainText(text()))),
  })
  return texts
}

type ShownAs = 'number' | 'percent' | 'date' | 'time'

/** Formats that a workbook uses without describing them (section 18.8.30). */
function builtIn(id: number): ShownAs {
  if (id === 9 || id === 10) return 'percent'
  if ((id >= 18 && id <= 21) || id === 32 || id === 33 || (id >= 45 && id <= 47)) return 'time'
  return (id >= 14 && id <= 22) || (id >= 27 && id <= 36) || (id >= 50 && id <= 58)
    ? 'date'
    : 'number'
}

function describedAs(code: string): ShownAs {
  // Texts, colors and languages in a format say nothing about its value, but [h] does.
  const signs = code.replace(/"[^"]*"|[\\_*].|\[(?![hms]+\])[^\]]*\]|general|standard/gi, '')
  if (/[dy]/i.test(signs)) return 'date'
  return /[hs]|\[m+\]/i.test(signs)
    ? 'time'
    : /m/i.test(signs)
      ? 'date'
      : signs.includes('%')
        ? 'percent'
        : 'number'
}

async function stylesIn(part?: ZippedFile): Promise<ShownAs[]> {
  const described = new Map<number, ShownAs>()
  const styles: ShownAs[] = []
  let list = ''
  await readXml(part, {
    open(tag, attributes) {
      if (tag === 'cellXfs' || tag === 'cellStyleXfs') list = tag
      if (tag !== 'numFmt' && tag !== 'xf') return
      const { numFmtId = '0', formatCode = '' } = attributes()
      if (tag === 'numFmt') described.set(Number(numFmtId), describedAs(formatCode))
      else if (list === 'cellXfs')
        styles.push(described.get(Number(numFmtId)) ?? builtIn(Number(numFmtId)))
    },
  })
  return styles
}

/** A cell that is merged from one row down to another. */
type Merged = Record<'column' | 'top' | 'bottom', number>

/**
 * Counts the cells that have a value, and not only a format, and finds the merged ones, which a
 * sheet lists only after its rows.
 */
async function survey(part: ZippedFile): Promise<{ size: number; merged: Merged[] }> {
  const merged: Merged[] = []
  let [size, rest] = [0, '']
  await readText(part, (piece) => {
    const text = rest + piece
    const end = text.lastIndexOf('>') + 1
    const tags = text.slice(0, end)
    // Far longer than a tag.
    rest = text.slice(end).slice(-1_000)
    size += tags.match(/<\/(?:\w+:)?(?:v|is)>/g)?.length ?? 0
    for (const [, letters, top, bottom] of tags.matchAll(
      /<(?:\w+:)?mergeCell\s+ref=["']([A-Z]+)(\d+):[A-Z]+(\d+)/g,
    ))
      if (top !== bottom)
        merged.push({ column: columnOf(letters), top: Number(top), bottom: Number(bottom) })
  })
  return { size, merged: merged.sort((a, b) => a.top - b.top) }
}

/**
 * Returns whether there were formulas without a result, whether all had 0, and how many cells were
 * filled from merged ones.
 */
async function readRows(
  { part, merged }: { part: ZippedFile; merged: readonly Merged[] },
  workbook: Workbook,
  gatherer: Gatherer,
  onProgress: (fraction: number) => void,
) {
  let cells: Cell[] = []
  let cell: Attributes = {}
  let [number, column] = [0, 0]
  let [isFormula, unsaved] = [false, false]
  let [formulas, zeros, filled, next] = [0, 0, 0, 0]
  const put = (at: number, value: Cell) => {
    while (cells.length < at) cells.push('')
    cells[at] = value
  }
  const spanning = new Map<number, { value: Cell; bottom: number }>()
  const endRow = () => {
    for (const [at, { value, bottom }] of spanning)
      if (bottom < number) spanning.delete(at)
      else {
        put(at, value)
        filled++
      }
    for (; merged[next]?.top <= number; next++) {
      const { column, top, bottom } = merged[next]
      if (top === number && (cells[column] ?? '') !== '')
        spanning.set(column, { value: cells[column], bottom })
    }
    gatherer.add({ cells, number })
  }
  await readXml(part, {
    onProgress,
    open(tag, attributes) {
      if (tag === 'c') {
        cell = attributes()
        column = cell.r === undefined ? column + 1 : columnOf(cell.r)
        isFormula = false
      } else if (tag === 'f') isFormula = true
      else if (tag === 'row') {
        number = Number(attributes().r ?? number + 1)
        column = -1
        cells = []
      }
    },
    close(tag, text) {
      if (tag === 'row' && cells.length > 0) endRow()
      if (tag !== 'c') return
      const value = cellOf(text(), cell, workbook)
      unsaved ||= isFormula && value === '' && cell.t !== 'str'
      formulas += Number(isFormula)
      zeros += Number(isFormula && value === 0)
      if (value !== '') put(column, value)
    },
  })
  return { unsaved, areZero: zeros > 0 && zeros === formulas, filled }
}

/** Returns 0 for A7, and 26 for AA7. */
function columnOf(place: string): number {
  let column = 0
  for (let i = 0; place.charCodeAt(i) >= 65; i++) column = 26 * column + (place.charCodeAt(i) & 31)
  if (column < 1 || column > LAST_COLUMN)
    throw new TextError(`is damaged: it has a cell ${quoteValue(place)}. ${SAVE_AGAIN}`)
  return column - 1
}

/**
 * Percentages and times count as they are shown, so that a sheet gives the same numbers as its CSV
 * file.
 */
function cellOf(
  text: string,
  { t: type = 'n', s: style = '0' }: Attributes,
  { texts, shownAs, firstDay }: Workbook,
): Cell {
  if (text === '') return ''
  if (type === 's') return texts[Number(text)] ?? ''
  if (type === 'b') return text === '0' ? 'FALSE' : 'TRUE'
  const value = Number(text)
  if (type !== 'n' || !Number.isFinite(value)) return plainText(text)
  const shown = shownAs[Number(style)]
  if (shown === 'percent') return Number((100 * value).toPrecision(15))
  if (shown === 'time') return Math.round(86_400_000 * value) / 3_600_000
  // Excel's last day is in the year 9999.
  if (shown !== 'date' || Math.abs(value) > 2_958_465) return value
  const day = Math.floor(value)
  // Excel believes in a 29 February 1900, which has the number 60.
  const leap = firstDay === 25_569 && day < 60 ? 1 : 0
  return { days: day - firstDay + leap + Math.round(86_400_000 * (value - day)) / 3_600_000 / 24 }
}
