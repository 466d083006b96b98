/*
 * What a table is, whatever file it came from: columns of numbers, dates or categories, kept
 * compactly because there may be a million rows.
 */

import { foldedName, MAX_CLASS_NAME_LENGTH } from '../../../engine/index.ts'
import { conversion } from './units.ts'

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
  /**
   * It was read by the rules of `pipelineVersion` 5, and everything that follows from it keeps to
   * them.
   */
  isLegacy?: boolean
}

export const columnTypes = ['number', 'category', 'date'] as const
export type ColumnType = (typeof columnTypes)[number]

/** What a front end calls the choices to which notes point. */
export type Controls = Record<'missing' | 'notMissing' | 'types', string>
export const flagControls: Controls = {
  missing: '--missing',
  notMissing: '--not-missing',
  types: '--types',
}

/** The category of the empty cells in a column of tick marks. */
export const UNTICKED = 'no (empty cell)'

/** `isTyped`: the user has said what it holds, so it is not taken for an identifier. */
export type Column = { name: string; isTyped?: boolean } & (
  | /** NaN: missing. Dates are days since 1970 */ {
      kind: 'number' | 'date'
      values: Float64Array
      unit?: string
    }
  | /** -1: missing */ { kind: 'category'; categories: string[]; codes: Int32Array }
  | /** says nothing, like names, free text and empty columns; its cells are not kept */ {
      kind: 'text'
    }
)

/**
 * Returns the same text for names of columns or categories that people would consider equal, such
 * as “Blood pressure” and “blood_pressure”.
 */
export const keyOfName = (name: string): string =>
  foldedName(shortName(name)).replace(/[\s_]+/g, '')

/**
 * Returns a function that finds a column by any spelling of its name. Of several, the first counts.
 */
export function byNameIn<Named extends { name: string }>(
  columns: readonly Named[],
): (name: string) => Named | undefined {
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

/**
 * Returns a column's cells as numbers, in this unit if both name one. All are missing if it has
 * none, or if they cannot be converted.
 */
export function numbersOf(column: Column | undefined, rows: number, unit?: string): Float64Array {
  if (!column || !('values' in column)) return new Float64Array(rows).fill(Number.NaN)
  const factor = conversion(column.unit, unit) ?? Number.NaN
  return factor === 1 ? column.values : column.values.map((value) => factor * value)
}

/**
 * Returns the place of each cell among these categories, or -1. A number is the category that is
 * written like it.
 */
export function codesAmong(
  column: Column | undefined,
  categories: readonly string[],
  rows: number,
): Int32Array {
  const empty = column ? categories.indexOf(UNTICKED) : -1
  const codes = new Int32Array(rows).fill(empty)
  if (column?.kind === 'category') {
    const places = new Map(categories.map((name, place) => [keyOfName(name), place]))
    const own = column.categories.map((name) => places.get(keyOfName(name)) ?? -1)
    for (let row = 0; row < rows; row++) codes[row] = own[column.codes[row]] ?? empty
  } else if (column?.kind === 'number') {
    const places = new Map(categories.map((name, place) => [Number(name), place]))
    places.delete(Number.NaN)
    for (let row = 0; row < rows; row++) codes[row] = places.get(column.values[row]) ?? -1
  }
  return codes
}

/** The part of a name that others get to know. */
export const shortName = (name: string): string => name.slice(0, MAX_CLASS_NAME_LENGTH).trim()

/**
 * Returns a table for each value in a column, named by it and without that column. Rows in which it
 * is missing are nobody's.
 */
export function tablesByOwner(table: Table, column: Column, owners: readonly string[]): Table[] {
  const positions = owners.map((): number[] => [])
  for (const [row, owner] of codesAmong(column, owners, table.rows).entries())
    positions[owner]?.push(row)
  const others = { ...table, columns: table.columns.filter((other) => other !== column) }
  return positions.map((own, owner) => ({ ...rowsAt(others, own), name: owners[owner] }))
}

/** Deals the rows in turns, so that the parts are alike even if the table is sorted. */
export const tablesInTurns = (table: Table, names: readonly string[]): Table[] =>
  names.map((name, part) => {
    const positions = Int32Array.from(
      { length: Math.ceil((table.rows - part) / names.length) },
      (_, i) => part + i * names.length,
    )
    return { ...rowsAt(table, positions), name }
  })
