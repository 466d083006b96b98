/*
 * Makes a table of the rows that a program passes. Strings are read like the cells of a file,
 * because CSV parsers give nothing else.
 */

import { formatNameList, MAX_COLUMNS } from '../../../engine/index.ts'
import { createArgumentError } from '../../../library/index.ts'
import type { Pixels } from '../pipeline/scale.ts'
import {
  type CellOptions,
  createColumnBuilder,
  findDeclaredType,
  finishColumns,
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

export const controls: OptionNames = {
  missing: 'data.missing',
  notMissing: 'data.notMissing',
  types: 'data.types',
}

export const isList = (input: unknown): input is ArrayLike<unknown> =>
  Array.isArray(input) || ArrayBuffer.isView(input)

export const isPicture = (input: unknown): input is Pixels =>
  ArrayBuffer.isView((input as { data?: unknown } | null)?.data)

/** Columns of arrays are called 0, 1, 2. @param fieldOf names a row in errors */
export function tableOfRows(
  rows: readonly unknown[],
  fieldOf: (row: number) => string,
  wishes: CellOptions,
): Table {
  if (rows.length > MAX_TABLE_ROWS)
    throw createArgumentError(fieldOf(MAX_TABLE_ROWS), 'one row more', `${MAX_TABLE_ROWS} rows`)
  const names = new Set<string>()
  for (const [row, cells] of rows.entries()) {
    if (typeof cells !== 'object' || cells === null || isPicture(cells))
      throw createArgumentError(
        fieldOf(row),
        cells,
        'a row: an array of numbers, or an object of cells',
      )
    if (!wishes.isLegacy && isList(cells) && isList(rows[0]) && cells.length !== rows[0].length)
      throw createArgumentError(
        `${fieldOf(row)}.length`,
        cells.length,
        `${rows[0].length}, as in the first row; NaN or null is a missing cell`,
      )
    for (const name of Object.keys(cells)) names.add(name)
    if (names.size >= MAX_COLUMNS || names.size * rows.length > MAX_TABLE_CELLS)
      throw createArgumentError(
        fieldOf(row),
        `${names.size} columns`,
        `${MAX_COLUMNS} columns with the label, and ${MAX_TABLE_CELLS} cells in all`,
      )
  }
  const cellsOf = (name: string) =>
    rows.map((cells) =>
      Object.hasOwn(cells as object, name) ? (cells as Record<string, unknown>)[name] : null,
    )
  const isWord = (cell: unknown) =>
    typeof cell === 'string' &&
    !/\d/.test(cell) &&
    !isMissingMarker(cell) &&
    !wishes.missing?.includes(cell)
  const [plain, toRead] = [[] as Column[], [] as ReturnType<typeof createColumnBuilder>[]]
  for (const name of names) {
    const cells = cellsOf(name)
    const field = (row: number) => `${fieldOf(row)}[${JSON.stringify(name)}]`
    const hasStrings = cells.some((cell) => typeof cell === 'string')
    // `columnOf` refuses words among numbers, which are a mistake of the program.
    const isMixed =
      hasStrings &&
      !findDeclaredType(name, wishes) &&
      cells.some((cell) => Number.isFinite(cell)) &&
      cells.some(isWord)
    if (
      wishes.isLegacy ||
      isMixed ||
      !(hasStrings || findDeclaredType(name, wishes) || wishes.missing?.length)
    )
      plain.push(columnOf(name, cells, field))
    else toRead.push(asInFile(name, cells, field, wishes))
  }
  const { columns, notes } = finishColumns(toRead, rows.length, ',', { ...wishes, controls })
  const all = new Map([...plain, ...columns].map((column) => [column.name, column]))
  const parsed = columns.filter(
    ({ name, isTyped, kind }) =>
      !isTyped &&
      (kind === 'number' || kind === 'date') &&
      cellsOf(name).some((cell) => typeof cell === 'string' && cell !== ''),
  )
  if (parsed.length > 0)
    notes.push(
      `Read the strings in ${formatNameList(parsed.map(({ name }) => name))} as numbers or dates. For categories, use ${controls.types}.`,
    )
  return {
    name: 'the rows',
    rows: rows.length,
    columns: [...names].flatMap((name) => all.get(name) ?? []),
    notes,
    isLegacy: wishes.isLegacy,
  }
}

export function asInFile(
  name: string,
  cells: readonly unknown[],
  fieldOf: (row: number) => string,
  wishes: CellOptions,
) {
  if (truncateName(name) === '') throw createArgumentError(fieldOf(0), name, 'a column with a name')
  const column = createColumnBuilder(name, { ...wishes, keep: [name] })
  for (const [row, cell] of cells.entries()) {
    if (isMissing(cell)) continue
    const kind = kindOf(cell)
    if (!kind || (kind !== 'category' && !Number.isFinite(Number(cell))))
      throw createArgumentError(
        fieldOf(row),
        cell,
        'a finite number, a string, a boolean or a Date; null if it is missing',
      )
    column.setCell(
      row,
      kind === 'category'
        ? String(cell).trim()
        : kind === 'date'
          ? { days: Number(cell) / DAY_MS }
          : Number(cell),
    )
  }
  return column
}

const DAY_MS = 86_400_000

const kindOf = (cell: unknown) =>
  typeof cell === 'number' || typeof cell === 'bigint'
    ? 'number'
    : cell instanceof Date
      ? 'date'
      : typeof cell === 'string' || typeof cell === 'boolean'
        ? 'category'
        : null

const isMissing = (cell: unknown) =>
  cell === null || cell === undefined || cell === '' || Number.isNaN(cell)

/** A column whose cells are what their JavaScript types say. */
export function columnOf(
  name: string,
  cells: readonly unknown[],
  fieldOf: (row: number) => string,
): Column {
  if (truncateName(name) === '') throw createArgumentError(fieldOf(0), name, 'a column with a name')
  const first = cells.find((cell) => !isMissing(cell))
  if (first === undefined) return { name, kind: 'text' }
  const kind = kindOf(first)
  const bad = cells.findIndex(
    (cell) =>
      !isMissing(cell) &&
      (!kind || kindOf(cell) !== kind || Math.abs(Number(cell)) === Number.POSITIVE_INFINITY),
  )
  if (!kind || bad >= 0)
    throw createArgumentError(
      fieldOf(bad),
      cells[bad],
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
  const [categories, places] = [[] as string[], new Map<string, number>()]
  const codeOf = (cell: string) => {
    if (!places.has(toNameKey(cell))) places.set(toNameKey(cell), categories.push(cell) - 1)
    return places.get(toNameKey(cell)) as number
  }
  return {
    name,
    kind,
    categories,
    codes: Int32Array.from(cells, (cell) => (isMissing(cell) ? -1 : codeOf(String(cell)))),
  }
}
