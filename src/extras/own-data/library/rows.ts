/*
 * Builds a table from the rows that a program passes to the library. Strings are parsed like the
 * cells of a file, because CSV parsers return nothing but strings.
 */

import { formatNameList, MAX_COLUMNS } from '../../../engine/index.ts'
import { createArgumentError } from '../../../library/index.ts'
import type { Pixels } from '../pipeline/scale.ts'
import {
  type CellOptions,
  createColumnBuilder,
  findDeclaredType,
  finishColumns,
  recognizeMissingCodes,
} from '../tables/read/cell-options.ts'
import { isMissingMarker } from '../tables/read/cells.ts'
import {
  type Column,
  MAX_TABLE_CELLS,
  MAX_TABLE_ROWS,
  type OptionNames,
  type Table,
  toNameKey,
  truncateName,
} from '../tables/table.ts'

/** The names by which notes refer to the options of the library. */
export const libraryOptionNames: OptionNames = {
  missing: 'data.missing',
  notMissing: 'data.notMissing',
  types: 'data.types',
}

export const isArrayInput = (input: unknown): input is ArrayLike<unknown> =>
  Array.isArray(input) || ArrayBuffer.isView(input)

export const isImageInput = (input: unknown): input is Pixels =>
  ArrayBuffer.isView((input as { data?: unknown } | null)?.data)

/**
 * Builds a table from objects, or from arrays, whose columns are called 0, 1, 2.
 * @param describeRow returns how an error message refers to a row
 */
export function buildTableFromRows(
  rows: readonly unknown[],
  describeRow: (row: number) => string,
  cellOptions: CellOptions,
): Table {
  if (rows.length > MAX_TABLE_ROWS)
    throw createArgumentError(describeRow(MAX_TABLE_ROWS), 'one row more', `${MAX_TABLE_ROWS} rows`)
  const columnNames = new Set<string>()
  for (const [row, cells] of rows.entries()) {
    if (typeof cells !== 'object' || cells === null || isImageInput(cells))
      throw createArgumentError(
        describeRow(row),
        cells,
        'a row: an array of numbers, or an object of cells',
      )
    if (
      !cellOptions.isLegacy &&
      isArrayInput(cells) &&
      isArrayInput(rows[0]) &&
      cells.length !== rows[0].length
    )
      throw createArgumentError(
        `${describeRow(row)}.length`,
        cells.length,
        `${rows[0].length}, as in the first row; NaN or null is a missing cell`,
      )
    for (const name of Object.keys(cells)) columnNames.add(name)
    if (columnNames.size >= MAX_COLUMNS || columnNames.size * rows.length > MAX_TABLE_CELLS)
      throw createArgumentError(
        describeRow(row),
        `${columnNames.size} columns`,
        `${MAX_COLUMNS} columns with the label, and ${MAX_TABLE_CELLS} cells in all`,
      )
  }
  const collectCells = (name: string) =>
    rows.map((cells) =>
      Object.hasOwn(cells as object, name) ? (cells as Record<string, unknown>)[name] : null,
    )
  const isWord = (cell: unknown) =>
    typeof cell === 'string' &&
    !/\d/.test(cell) &&
    !isMissingMarker(cell) &&
    !cellOptions.missing?.includes(cell)
  const typedColumns: Column[] = []
  const builders: ReturnType<typeof createColumnBuilder>[] = []
  for (const name of columnNames) {
    const cells = collectCells(name)
    const describeCell = (row: number) => `${describeRow(row)}[${JSON.stringify(name)}]`
    const hasStrings = cells.some((cell) => typeof cell === 'string')
    // Words among numbers are a mistake of the program, which `buildTypedColumn` reports.
    const mixesWordsAndNumbers =
      hasStrings &&
      !findDeclaredType(name, cellOptions) &&
      cells.some((cell) => Number.isFinite(cell)) &&
      cells.some(isWord)
    const needsParsing =
      hasStrings || findDeclaredType(name, cellOptions) || cellOptions.missing?.length
    if (cellOptions.isLegacy || mixesWordsAndNumbers || !needsParsing)
      typedColumns.push(buildTypedColumn(name, cells, describeCell))
    else builders.push(fillColumnBuilder(name, cells, describeCell, cellOptions))
  }
  const options = { ...cellOptions, optionNames: libraryOptionNames }
  const { columns, notes } = finishColumns(builders, rows.length, ',', options)
  notes.push(...recognizeMissingCodes(typedColumns, options))
  const columnByName = new Map([...typedColumns, ...columns].map((column) => [column.name, column]))
  // `isTyped` marks a column whose type the user has declared.
  const columnsParsedFromStrings = columns.filter(
    ({ name, isTyped, kind }) =>
      !isTyped &&
      (kind === 'number' || kind === 'date') &&
      collectCells(name).some((cell) => typeof cell === 'string' && cell !== ''),
  )
  if (columnsParsedFromStrings.length > 0)
    notes.push(
      `Read the strings in ${formatNameList(columnsParsedFromStrings.map(({ name }) => name))} as numbers or dates. For categories, use ${libraryOptionNames.types}.`,
    )
  return {
    name: 'the rows',
    rows: rows.length,
    columns: [...columnNames].flatMap((name) => columnByName.get(name) ?? []),
    notes,
    missing: cellOptions.missing,
    isLegacy: cellOptions.isLegacy,
  }
}

/** Fills a column builder, which infers the kind of the column as it does for a file. */
export function fillColumnBuilder(
  name: string,
  cells: readonly unknown[],
  describeRow: (row: number) => string,
  cellOptions: CellOptions,
) {
  if (truncateName(name) === '')
    throw createArgumentError(describeRow(0), name, 'a column with a name')
  const builder = createColumnBuilder(name, { ...cellOptions, keep: [name] })
  for (const [row, cell] of cells.entries()) {
    if (isMissing(cell)) continue
    const kind = classifyValue(cell)
    if (!kind || (kind !== 'category' && !Number.isFinite(Number(cell))))
      throw createArgumentError(
        describeRow(row),
        cell,
        'a finite number, a string, a boolean or a Date; null if it is missing',
      )
    if (kind === 'category') builder.setCell(row, String(cell).trim())
    else if (kind === 'date') builder.setCell(row, { days: Number(cell) / DAY_MS })
    else builder.setCell(row, Number(cell))
  }
  return builder
}

const DAY_MS = 86_400_000

function classifyValue(cell: unknown): 'number' | 'date' | 'category' | null {
  if (typeof cell === 'number' || typeof cell === 'bigint') return 'number'
  if (cell instanceof Date) return 'date'
  return typeof cell === 'string' || typeof cell === 'boolean' ? 'category' : null
}

const isMissing = (cell: unknown) =>
  cell === null || cell === undefined || cell === '' || Number.isNaN(cell)

/**
 * Builds a column whose kind follows from the JavaScript type of its cells, without parsing
 * strings.
 */
export function buildTypedColumn(
  name: string,
  cells: readonly unknown[],
  describeRow: (row: number) => string,
): Column {
  if (truncateName(name) === '')
    throw createArgumentError(describeRow(0), name, 'a column with a name')
  const firstPresentCell = cells.find((cell) => !isMissing(cell))
  if (firstPresentCell === undefined) return { name, kind: 'text' }
  const kind = classifyValue(firstPresentCell)
  const invalidIndex = cells.findIndex(
    (cell) =>
      !isMissing(cell) &&
      (!kind ||
        classifyValue(cell) !== kind ||
        Math.abs(Number(cell)) === Number.POSITIVE_INFINITY),
  )
  if (!kind || invalidIndex >= 0)
    throw createArgumentError(
      describeRow(invalidIndex),
      cells[invalidIndex],
      'finite numbers, words or dates, but only one of these in a column; null if it is missing',
    )
  if (kind !== 'category')
    return {
      name,
      kind,
      values: Float64Array.from(cells, (cell) =>
        isMissing(cell) ? Number.NaN : Number(cell) / (kind === 'date' ? DAY_MS : 1),
      ),
    }
  // A cell's code is the index of its category, or -1 if the cell is missing.
  const categories: string[] = []
  const codeByKey = new Map<string, number>()
  const assignCode = (cell: string) => {
    if (!codeByKey.has(toNameKey(cell))) codeByKey.set(toNameKey(cell), categories.push(cell) - 1)
    return codeByKey.get(toNameKey(cell)) as number
  }
  const codes = Int32Array.from(cells, (cell) => (isMissing(cell) ? -1 : assignCode(String(cell))))
  const commonSpellings = findCommonSpellings(cells, codes)
  const areSpelledCommonly = categories.every((name, code) => name === commonSpellings[code])
  return { name, kind, categories, codes, ...(!areSpelledCommonly && { commonSpellings }) }
}

/** Returns the spelling that most cells of each category have. */
function findCommonSpellings(cells: readonly unknown[], codes: Int32Array): string[] {
  const spellings: string[] = []
  const countBySpelling = new Map<string, number>()
  for (const [row, code] of codes.entries()) {
    if (code < 0) continue
    const spelling = String(cells[row])
    const count = (countBySpelling.get(spelling) ?? 0) + 1
    countBySpelling.set(spelling, count)
    if (count > (countBySpelling.get(spellings[code]) ?? 0)) spellings[code] = spelling
  }
  return spellings
}
