/* What a table is, whatever file it came from: columns of numbers, dates or categories, kept compactly because there may be a million rows. */

import { foldedName, MAX_CLASS_NAME_LENGTH } from '../class-names.ts'

export const MAX_ROWS = 1_000_000
/** Most rows times columns. A number takes 8 bytes, and a phone's browser has a gigabyte or two. */
export const MAX_CELLS = 50_000_000

/** Most rows times the numbers that a model gets of each, which is their memory in bytes. */
export const MAX_ROW_BYTES = 400_000_000

export interface Table {
  /** of its file, or of its owner */
  name: string
  rows: number
  columns: Column[]
  /** sentences on what was guessed or left out when it was read */
  notes: string[]
}

export type Column = { name: string } & (
  | /** NaN: missing. Dates are days since 1970 */ { kind: 'number' | 'date'; values: Float64Array }
  | /** -1: missing */ { kind: 'category'; categories: string[]; codes: Int32Array }
  | /** says nothing, like names, free text and empty columns; its cells are not kept */ { kind: 'text' }
)

/** Returns the same text for names of columns or categories that people would consider equal, such as “Blood pressure” and “blood_pressure”. */
export const keyOfName = (name: string): string => foldedName(shortName(name)).replace(/[\s_]+/g, '')

/** Returns a function that finds a column by any spelling of its name. Of several, the first counts. */
export function byNameIn<Named extends { name: string }>(columns: readonly Named[]): (name: string) => Named | undefined {
  const known = new Map(columns.toReversed().map((column) => [keyOfName(column.name), column]))
  return (name) => known.get(keyOfName(name))
}

/** Returns the table with only these rows. */
export function rowsAt(table: Table, positions: ArrayLike<number>): Table {
  const pick = <Cells extends Float64Array | Int32Array>(from: Cells, into: Cells) => {
    for (let i = 0; i < into.length; i++) into[i] = from[positions[i]]
    return into
  }
  const columns = table.columns.map((column): Column => {
    if (column.kind === 'text') return column
    return column.kind === 'category'
      ? { ...column, codes: pick(column.codes, new Int32Array(positions.length)) }
      : { ...column, values: pick(column.values, new Float64Array(positions.length)) }
  })
  return { ...table, rows: positions.length, columns }
}

/** Returns a column's cells as numbers; all are missing if it has none. */
export const numbersOf = (column: Column | undefined, rows: number): Float64Array =>
  column && 'values' in column ? column.values : new Float64Array(rows).fill(Number.NaN)

/** Returns the place of each cell among these categories, or -1. A number is the category that is written like it. */
export function codesAmong(column: Column | undefined, categories: readonly string[], rows: number): Int32Array {
  const codes = new Int32Array(rows).fill(-1)
  if (column?.kind === 'category') {
    const places = new Map(categories.map((name, place) => [keyOfName(name), place]))
    const own = column.categories.map((name) => places.get(keyOfName(name)) ?? -1)
    for (let row = 0; row < rows; row++) codes[row] = own[column.codes[row]] ?? -1
  } else if (column?.kind === 'number') {
    const places = new Map(categories.map((name, place) => [Number(name), place]))
    places.delete(Number.NaN)
    for (let row = 0; row < rows; row++) codes[row] = places.get(column.values[row]) ?? -1
  }
  return codes
}

/** The part of a name that others get to know. */
export const shortName = (name: string): string => name.slice(0, MAX_CLASS_NAME_LENGTH).trim()

/** Returns a table for each value in a column, named by it and without that column. Rows in which it is missing are nobody's. */
export function tablesByOwner(table: Table, column: Column, owners: readonly string[]): Table[] {
  const positions = owners.map((): number[] => [])
  for (const [row, owner] of codesAmong(column, owners, table.rows).entries()) positions[owner]?.push(row)
  const others = { ...table, columns: table.columns.filter((other) => other !== column) }
  return positions.map((own, owner) => ({ ...rowsAt(others, own), name: owners[owner] }))
}

/** Deals the rows in turns, so that the parts are alike even if the table is sorted. */
export const tablesInTurns = (table: Table, names: readonly string[]): Table[] =>
  names.map((name, part) => {
    const positions = Int32Array.from({ length: Math.ceil((table.rows - part) / names.length) }, (_, i) => part + i * names.length)
    return { ...rowsAt(table, positions), name }
  })
