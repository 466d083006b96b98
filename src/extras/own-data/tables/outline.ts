/*
 * The outline of a table is what its owner tells the other tabs when a run without differential
 * privacy starts: the number of rows, the names and kinds of the columns, and the categories that
 * several rows share. Until then, they know only its schema (schema.ts).
 */

import { z } from 'zod'
import {
  compareNames,
  MAX_CLASS_NAME_LENGTH,
  MAX_CLASSES,
  MAX_COLUMNS,
  notationSchema,
} from '../../../engine/index.ts'
import { type Column, createNameLookup, type Table, truncateName } from './table.ts'

/** A category with fewer rows could identify a person, so the outline does not list it. */
export const MIN_ROWS_PER_CATEGORY = 3
/** Whole numbers may be categories if there are no more than this many different ones. */
export const MAX_INTEGER_CATEGORIES = 20
/** Whole numbers are taken for classes if there are no more than this many. */
export const MAX_GUESSED_CLASSES = 10
/** Limits the categories of all columns together, so that an outline stays a short message. */
const MAX_LISTED_CATEGORIES = 4_000
/** Larger numbers are credit card numbers or bar codes, and their sums would overflow. */
export const MAX_MAGNITUDE = 1e18

const nameSchema = z.string().min(1).max(MAX_CLASS_NAME_LENGTH)

const outlinedColumnSchema = z.object({
  name: nameSchema,
  kind: z.enum(['number', 'date', 'category', 'text']),
  /** absent for numbers that cannot serve as categories; empty in a schema, which withholds them */
  categories: z.array(nameSchema).max(MAX_CLASSES).optional(),
  /** in a schema: whether the withheld numbers are too many to be taken for classes */
  isQuantity: z.boolean().optional(),
  /** whether it seems to number the rows, or the people in them */
  isId: z.boolean().optional(),
  unit: nameSchema.optional(),
  /** absent in a schema */
  notation: notationSchema.optional(),
})

/** `version` is absent if the table was read by the legacy rules (`Table.isLegacy`). */
export const outlineSchema = z.object({
  version: z.literal(2).optional(),
  rows: z.int().min(0),
  columns: z.array(outlinedColumnSchema).max(MAX_COLUMNS),
  /** the codes that the owner has declared for a missing value, whether or not a cell has them */
  missing: z.array(nameSchema).optional(),
})

export type Outline = z.output<typeof outlineSchema>
export type OutlinedColumn = z.output<typeof outlinedColumnSchema>

/**
 * Outlines are cached, because building one reads every cell, and each step toward a run needs it.
 */
const outlineCache = new WeakMap<Table, Outline>()

export function getTableOutline(table: Table): Outline {
  const outline = outlineCache.get(table) ?? buildOutline(table)
  outlineCache.set(table, outline)
  return outline
}

/** Returns how many categories an owner may list for each of these columns. */
export const countListedCategories = (columns: readonly { kind: string }[]): number =>
  Math.min(
    MAX_CLASSES,
    Math.floor(
      MAX_LISTED_CATEGORIES / Math.max(1, columns.filter(({ kind }) => kind === 'category').length),
    ),
  )

/** Returns the field of an outline that lists a table's missing codes, if it has any. */
export function describeMissingCodes({ missing = [], isLegacy }: Table): Pick<Outline, 'missing'> {
  const codes = missing.map(truncateName).filter((code) => code !== '')
  return codes.length > 0 && !isLegacy ? { missing: codes } : {}
}

function buildOutline(table: Table): Outline {
  const { rows: rowCount, columns, isLegacy } = table
  const maxCategories = countListedCategories(columns)
  const findColumn = createNameLookup(columns)
  return {
    ...(!isLegacy && { version: 2 }),
    rows: rowCount,
    /** Of several columns with the same name, only the first is listed. */
    columns: columns
      .filter((column) => findColumn(column.name) === column)
      .map((column) => outlineColumn(column, maxCategories, isLegacy)),
    ...describeMissingCodes(table),
  }
}

function outlineColumn(column: Column, maxCategories: number, isLegacy = false): OutlinedColumn {
  const name = truncateName(column.name)
  if (column.kind === 'text') return { name, kind: 'text' }
  if (column.kind === 'category') {
    const counts = new Uint32Array(column.categories.length)
    for (const code of column.codes) if (code >= 0) counts[code]++
    const categories = selectCommonCategories(
      column.categories.map((category, code) => [truncateName(category), counts[code]]),
      maxCategories,
    )
    return categories.length > 0 ? { name, kind: 'category', categories } : { name, kind: 'text' }
  }
  const { kind, values, notation } = column
  if (values.every(Number.isNaN) || values.some((value) => Math.abs(value) > MAX_MAGNITUDE))
    return { name, kind: 'text' }
  const outlinedColumn = { name, kind, ...(notation && { notation }) }
  if (kind === 'date') return outlinedColumn
  const { unit, isTyped: hasDeclaredType } = column
  if (
    !unit &&
    !hasDeclaredType &&
    (isIdColumn(name, values) || (!isLegacy && isShuffledId(name, values)))
  )
    return { name, kind, isId: true }
  const categories = listIntegerCategories(values)
  return { ...outlinedColumn, ...(categories.length > 0 && { categories }), ...(unit && { unit }) }
}

/** Returns the commonest of the categories that have enough rows, sorted by name. */
export const selectCommonCategories = (
  categoryCounts: [name: string, count: number][],
  maxCategories: number,
) =>
  categoryCounts
    .filter(([name, count]) => count >= MIN_ROWS_PER_CATEGORY && name !== '')
    .sort(([a, countA], [b, countB]) => countB - countA || compareNames(a, b))
    .slice(0, maxCategories)
    .map(([name]) => name)
    // An order by count would reveal which category is commonest.
    .sort(compareNames)

/** Returns the numbers of a column as categories; none if they are too many or not whole. */
function listIntegerCategories(values: Float64Array): string[] {
  const counts = new Map<number, number>()
  for (const value of values) {
    if (Number.isNaN(value)) continue
    counts.set(value, (counts.get(value) ?? 0) + 1)
    if (!Number.isInteger(value) || counts.size > MAX_INTEGER_CATEGORIES) return []
  }
  return selectCommonCategories(
    [...counts].map(([value, count]) => [String(value), count]),
    MAX_INTEGER_CATEGORIES,
  )
}

/** With fewer rows, no column is taken for an id. */
export const MIN_ID_ROWS = 5
/** Row numbers rise by less than this from one row to the next, on average. */
export const MAX_MEAN_ID_STEP = 10
const ID_NAME_PATTERN = /(^|[\s_.-])(id|nr|no|index|row)\.?$|^#$|nummer$/i

/**
 * Returns whether the values are distinct integers that are named like an id, or that rise from row
 * to row in small steps.
 */
function isIdColumn(name: string, values: Float64Array): boolean {
  if (values.length < MIN_ID_ROWS || !values.every(Number.isInteger)) return false
  if (ID_NAME_PATTERN.test(name.replace(/([a-z])([A-Z])/g, '$1 $2')))
    return new Set(values).size === values.length
  // Gaps are allowed, because the rows may be a subset of a numbered table.
  const span = values[values.length - 1] - values[0]
  return (
    span < MAX_MEAN_ID_STEP * values.length &&
    values.every((value, row) => row === 0 || value > values[row - 1])
  )
}

/** Returns whether a column is named like an id, or as pandas and R name a saved index. */
export const isNamedAsId = (name: string): boolean =>
  ID_NAME_PATTERN.test(name.replace(/([a-z])([A-Z])/g, '$1 $2')) ||
  /^(?:Unnamed: \d+|level_0|\.\.\.1|row[ _.]?(?:names|number))$/i.test(name)

/** If random values would collide this often and none do, they were assigned as identifiers. */
export const MIN_EXPECTED_REPEATS = 10

/**
 * Detects identifiers in any order: integers that never repeat although they lie close together, or
 * that have many distinct values and are named like an id.
 */
function isShuffledId(name: string, values: Float64Array): boolean {
  if (!values.every((value) => Number.isInteger(value) || Number.isNaN(value))) return false
  const presentValues = values.filter((value) => !Number.isNaN(value)).sort()
  const { length: valueCount } = presentValues
  const distinctCount = presentValues.reduce(
    (count, value, i) => count + Number(value !== presentValues[i - 1]),
    0,
  )
  if (distinctCount <= MAX_INTEGER_CATEGORIES) return false
  if (/(?:^|[\s_.-])(?:id|ID|Id)$|[a-z]I[dD]$|^Unnamed: 0$/.test(name)) return true
  // The number of equal pairs among uniformly random integers of this range (the birthday problem).
  const expectedRepeats =
    (valueCount * valueCount) / (2 * (presentValues[valueCount - 1] - presentValues[0] + 1))
  return (
    distinctCount === valueCount && (isNamedAsId(name) || expectedRepeats >= MIN_EXPECTED_REPEATS)
  )
}
