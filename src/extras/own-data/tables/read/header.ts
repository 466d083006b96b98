/*
 * Finds where a table begins among the first rows of a file, which may have a title above the names
 * of its columns, or no names at all.
 */

import { MAX_CLASS_NAME_LENGTH } from '../../../../engine/index.ts'
import { keyOfName } from '../table.ts'
import { type Cell, type FileRow, Form, meaningOf, meansMissing, textOf } from './cells.ts'

/** So many rows show where a table begins. */
export const FIRST_ROWS = 120
/** The header is among so many rows. */
const MAX_ABOVE = 40

export interface Beginning {
  /** the position of the header among the rows, or null if there is none */
  header: number | null
  /** the position of the first row of the table itself */
  first: number
}

type Kind = 'empty' | 'missing' | 'word' | 'value'

export function kindOf(cell: Cell = ''): Kind {
  const { form } = meaningOf(cell)
  return form === Form.empty
    ? 'empty'
    : form !== Form.word
      ? 'value'
      : meansMissing(String(cell))
        ? 'missing'
        : 'word'
}

export const filledIn = (cells: readonly Cell[]): number =>
  cells.reduce<number>((sum, cell) => sum + Number(cell !== ''), 0)

/**
 * A header has words where the rows below it have numbers or dates. In a table of words, it has
 * those that come up nowhere else.
 */
export function beginningOf(rows: readonly FileRow[]): Beginning {
  const kinds = rows.map(({ cells }) => cells.map(kindOf))
  const filled = rows.map(({ cells }) => filledIn(cells))
  const lower = Math.floor(rows.length / 2)
  const usual = filled.slice(lower).sort((a, b) => a - b)[Math.floor((rows.length - lower) / 2)]
  const width = Math.max(...kinds.map(({ length }) => length))
  const inColumn = (column: number, kind: Kind) =>
    kinds.slice(lower).filter((row) => row[column] === kind).length
  const ofValues = Array.from({ length: width }, (_, column) => column).filter(
    (column) => inColumn(column, 'value') > inColumn(column, 'word'),
  )
  const inRow = (row: number, kind: Kind) =>
    ofValues.filter((column) => kinds[row][column] === kind).length
  const isWide = (row: number) =>
    2 * filled[row] > usual || (filled[row] > 1 && 2 * filled[row] === usual)

  let header: number | null = null
  let dataRows = 0
  for (let row = 0; row < Math.min(rows.length, MAX_ABOVE) && dataRows < 3; row++) {
    const words = inRow(row, 'word')
    if (words === 0 && inRow(row, 'value') > 0 && filled[row] >= usual) dataRows++
    // Below a row of data, one word is rather a slip than a name.
    if (
      !isWide(row) ||
      words === 0 ||
      (dataRows > 0 && (header !== null || 2 * words <= ofValues.length))
    )
      continue
    if (header === null || (filled[row] - filled[header] || words - inRow(header, 'word')) > 0)
      header = row
  }
  if (header !== null) {
    const next = header + 1
    const fewest =
      next < rows.length && inRow(next, 'word') + inRow(next, 'missing') === filled[next] ? 1 : 2
    const hasUnits =
      next < rows.length - 1 && inRow(next, 'word') >= fewest && inRow(next, 'value') === 0
    return { header, first: hasUnits ? next + 1 : next }
  }
  const first = filled.findIndex((cells, row) =>
    ofValues.length > 0 ? isWide(row) : cells >= usual,
  )
  const isHeader =
    ofValues.length > 0
      ? countsUp(ofValues.map((column) => rows[first].cells[column]))
      : isUnlikeOthers(rows, first)
  return isHeader ? { header: first, first: first + 1 } : { header: null, first }
}

/** Columns may be named by years, and pandas numbers them from 0. */
function countsUp(cells: readonly Cell[]): boolean {
  const values = cells.map((cell = '') => meaningOf(cell).value)
  const isYear = values[0] >= 1800 && values[0] <= 2200
  return (
    values.length >= (isYear ? 2 : 3) &&
    (isYear || values[0] === 0) &&
    values.every((value, i) => value === values[0] + i)
  )
}

function isUnlikeOthers(rows: readonly FileRow[], first: number): boolean {
  const key = (cell: Cell = '') => keyOfName(textOf(cell))
  const { cells } = rows[first]
  const again = cells.filter(
    (cell, column) =>
      cell !== '' && rows.slice(first + 1).some((row) => key(row.cells[column]) === key(cell)),
  )
  return 2 * again.length < filledIn(cells)
}

/** Gives every column a name of its own. One that has none is called by its number, from 1. */
export function namesOf(
  header: readonly Cell[],
  width: number,
): { names: string[]; doubles: string[] } {
  const given = Array.from({ length: width }, (_, i) =>
    textOf(header[i] ?? '')
      .normalize()
      .replace(/\p{Cf}/gu, '')
      .replace(/\s+/g, ' '),
  )
  const [reserved, taken] = [new Set(given.map(keyOfName)), new Set<string>()]
  const doubles: string[] = []
  const names = given.map((text, i) => {
    const wanted = text || `Column ${i + 1}`
    let name = wanted
    for (
      let n = 2;
      taken.has(keyOfName(name)) || (name !== text && reserved.has(keyOfName(name)));
      n++
    )
      // Others see only the beginning of a long name, so the number must stand there.
      name = `${wanted.slice(0, MAX_CLASS_NAME_LENGTH - 7)} (${n})`
    if (text && name !== text) doubles.push(name)
    taken.add(keyOfName(name))
    return name
  })
  return { names, doubles }
}
