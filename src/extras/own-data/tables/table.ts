/*
 * The table type, independent of any file format: columns of numbers, dates or categories. They are
 * stored in typed arrays, because there may be a million rows. Throughout, `rows` is a number of
 * rows.
 */

import { MAX_CLASS_NAME_LENGTH, type Notation, toComparableName } from '../../../engine/index.ts'
import { findConversionFactor } from './units.ts'

export const MAX_TABLE_ROWS = 1_000_000
/** Limits rows × columns. A number takes 8 bytes, and a phone's browser has a gigabyte or two. */
export const MAX_TABLE_CELLS = 50_000_000

/** Limits rows × features of an encoded table, in which each feature takes a byte. */
export const MAX_ENCODED_TABLE_BYTES = 400_000_000

export interface Table {
  /** the name of its file, or of the party that owns its rows */
  name: string
  rows: number
  columns: Column[]
  /** sentences for the user on what was guessed or left out when it was read */
  notes: string[]
  /** the codes that the user has declared for a missing value */
  missing?: readonly string[]
  /**
   * for new rows from a file: the number of each row, from 1 below the header. Empty rows and those
   * that were left out count too
   */
  rowNumbers?: readonly number[]
  /**
   * whether it was read by the rules of layout 1, which all later steps then
   * follow too
   */
  isLegacy?: boolean
}

export const columnTypes = ['number', 'category', 'date'] as const
export type ColumnType = (typeof columnTypes)[number]

/**
 * The names by which notes refer to the reading options: flags on the command line, or controls of
 * a page.
 */
export type OptionNames = Record<'missing' | 'notMissing' | 'types', string>
export const flagOptionNames: OptionNames = {
  missing: '--missing',
  notMissing: '--not-missing',
  types: '--types',
}

/**
 * In a column whose cells are either ticked or empty, the empty ones get this category instead of
 * counting as missing.
 */
export const UNTICKED = 'no (empty cell)'

/** `isTyped`: the user has said what it holds, so it is not taken for an identifier. */
export type Column = { name: string; isTyped?: boolean } & (
  | /** NaN: missing. Dates are days since 1970 */ {
      kind: 'number' | 'date'
      values: Float64Array
      unit?: string
      notation?: Notation
    }
  | /** -1: missing */ {
      kind: 'category'
      categories: string[]
      codes: Int32Array
      /** the commonest spelling of each category, if `categories` has other ones */
      commonSpellings?: string[]
    }
  | /** unusable, like names, free text and empty columns; its cells are not kept */ {
      kind: 'text'
    }
)

export type NumberColumn = Extract<Column, { values: Float64Array }>

/**
 * Returns the same text for names of columns or categories that people would consider equal, such
 * as “Blood pressure” and “blood_pressure”.
 */
export const toNameKey = (name: string): string =>
  toComparableName(truncateName(name)).replace(/[\s_]+/g, '')

/** Returns a function that finds a column by any spelling of its name. The first match wins. */
export function createNameLookup<Named extends { name: string }>(
  columns: readonly Named[],
): (name: string) => Named | undefined {
  const columnByKey = new Map(
    columns.toReversed().map((column) => [toNameKey(column.name), column]),
  )
  return (name) => columnByKey.get(toNameKey(name))
}

/** Returns the table with only these rows. */
export function selectTableRows(table: Table, rowIndices: ArrayLike<number>): Table {
  const copyCells = <Cells extends Float64Array | Int32Array>(source: Cells, target: Cells) => {
    for (let i = 0; i < target.length; i++) target[i] = source[rowIndices[i]]
    return target
  }
  const columns = table.columns.map((column): Column => {
    if (column.kind === 'text') return column
    return column.kind === 'category'
      ? { ...column, codes: copyCells(column.codes, new Int32Array(rowIndices.length)) }
      : { ...column, values: copyCells(column.values, new Float64Array(rowIndices.length)) }
  })
  return { ...table, rows: rowIndices.length, columns, rowNumbers: undefined }
}

/**
 * Returns a column's cells as numbers, converted to `unit` if the column has a unit too. All are
 * NaN if the column is not numeric, or if the units are incompatible.
 */
export function readColumnNumbers(
  column: Column | undefined,
  rows: number,
  unit?: string,
): Float64Array {
  if (!column || !('values' in column)) return new Float64Array(rows).fill(Number.NaN)
  const factor = findConversionFactor(column.unit, unit) ?? Number.NaN
  return factor === 1 ? column.values : column.values.map((value) => factor * value)
}

/** Returns the index of each cell in `categories`, or -1. The number 3 matches the category "3". */
export function readCategoryCodes(
  column: Column | undefined,
  categories: readonly string[],
  rows: number,
): Int32Array {
  const emptyCellCode = column ? categories.indexOf(UNTICKED) : -1
  const codes = new Int32Array(rows).fill(emptyCellCode)
  if (column?.kind === 'category') {
    const codeByKey = new Map(categories.map((name, code) => [toNameKey(name), code]))
    const codeMapping = column.categories.map((name) => codeByKey.get(toNameKey(name)) ?? -1)
    for (let row = 0; row < rows; row++)
      codes[row] = codeMapping[column.codes[row]] ?? emptyCellCode
  } else if (column?.kind === 'number') {
    const codeByKey = new Map(categories.map((name, code) => [Number(name), code]))
    codeByKey.delete(Number.NaN)
    for (let row = 0; row < rows; row++) codes[row] = codeByKey.get(column.values[row]) ?? -1
  }
  return codes
}

/** Truncates a name to the length that is sent to other tabs. */
export const truncateName = (name: string): string => name.slice(0, MAX_CLASS_NAME_LENGTH).trim()

/**
 * Splits a table by the column that names each row's owner, and drops that column. Rows without an
 * owner are left out.
 */
export function splitTableByOwner(
  table: Table,
  column: Column,
  owners: readonly string[],
): Table[] {
  const rowIndicesByOwner = owners.map((): number[] => [])
  for (const [row, owner] of readCategoryCodes(column, owners, table.rows).entries())
    rowIndicesByOwner[owner]?.push(row)
  const tableWithoutOwners = {
    ...table,
    columns: table.columns.filter((other) => other !== column),
  }
  return rowIndicesByOwner.map((ownerRows, owner) => ({
    ...selectTableRows(tableWithoutOwners, ownerRows),
    name: owners[owner],
  }))
}

/** Splits the rows round-robin, so that the parts are alike even if the table is sorted. */
export const splitTableRoundRobin = (table: Table, names: readonly string[]): Table[] =>
  names.map((name, part) => {
    const rowIndices = Int32Array.from(
      { length: Math.ceil((table.rows - part) / names.length) },
      (_, i) => part + i * names.length,
    )
    return { ...selectTableRows(table, rowIndices), name }
  })
