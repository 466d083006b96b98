/*
 * What a table tells the others about itself: its number of rows, the names and kinds of its
 * columns, and the categories that several of its rows share. No cell is in it, and no number but
 * those that serve as categories, such as 0 and 1.
 */

import { z } from 'zod'
import { byName, MAX_CLASS_NAME_LENGTH, MAX_CLASSES, MAX_COLUMNS } from '../../../engine/index.ts'
import { byNameIn, type Column, shortName, type Table } from './table.ts'

/** A category that fewer rows have could be a person, so it is not named. */
export const MIN_OF_CATEGORY = 3
/** Whole numbers may be categories if there are no more than this many different ones. */
const MAX_AS_CATEGORIES = 20
/** Categories of all columns together, so that an outline stays a short message. */
const MAX_NAMED = 4_000
/** Larger numbers are those of credit cards or bar codes, and their sums would not fit. */
const MAX_MAGNITUDE = 1e18

const name = z.string().min(1).max(MAX_CLASS_NAME_LENGTH)

const outlined = z.object({
  name,
  kind: z.enum(['number', 'date', 'category', 'text']),
  /** absent for numbers that cannot serve as categories */
  categories: z.array(name).max(MAX_CLASSES).optional(),
  /** whether it seems to number the rows, or the people in them */
  isId: z.boolean().optional(),
  unit: name.optional(),
})

/** `version` is that of the layout for which the table was read. */
export const outlineSchema = z.object({
  version: z.literal(2).optional(),
  rows: z.int().min(0),
  columns: z.array(outlined).max(MAX_COLUMNS),
})

export type Outline = z.output<typeof outlineSchema>
export type OutlinedColumn = z.output<typeof outlined>

/** An outline takes a look at every cell, and is asked for at each step towards a run. */
const outlines = new WeakMap<Table, Outline>()

export function outlineOf(table: Table): Outline {
  const outline = outlines.get(table) ?? newOutline(table)
  outlines.set(table, outline)
  return outline
}

function newOutline({ rows, columns, isLegacy }: Table): Outline {
  const most = Math.min(
    MAX_CLASSES,
    Math.floor(MAX_NAMED / Math.max(1, columns.filter(({ kind }) => kind === 'category').length)),
  )
  const find = byNameIn(columns)
  return {
    ...(!isLegacy && { version: 2 }),
    rows,
    columns: columns
      .filter((column) => find(column.name) === column)
      .map((column) => outlineOfColumn(column, most, isLegacy)),
  }
}

function outlineOfColumn(column: Column, most: number, isLegacy = false): OutlinedColumn {
  const name = shortName(column.name)
  if (column.kind === 'text') return { name, kind: 'text' }
  if (column.kind === 'category') {
    const counts = new Uint32Array(column.categories.length)
    for (const code of column.codes) if (code >= 0) counts[code]++
    const categories = commonest(
      column.categories.map((category, code) => [shortName(category), counts[code]]),
      most,
    )
    return categories.length > 0 ? { name, kind: 'category', categories } : { name, kind: 'text' }
  }
  const { kind, values } = column
  if (values.every(Number.isNaN) || values.some((value) => Math.abs(value) > MAX_MAGNITUDE))
    return { name, kind: 'text' }
  if (kind === 'date') return { name, kind }
  const { unit, isTyped } = column
  if (!unit && !isTyped && (isId(name, values) || (!isLegacy && isShuffledId(name, values))))
    return { name, kind, isId: true }
  const categories = asCategories(values)
  return { name, kind, ...(categories.length > 0 && { categories }), ...(unit && { unit }) }
}

const commonest = (counted: [name: string, count: number][], most: number) =>
  counted
    .filter(([name, count]) => count >= MIN_OF_CATEGORY && name !== '')
    .sort(([a, many], [b, other]) => other - many || byName(a, b))
    .slice(0, most)
    .map(([name]) => name)
    // The order would say which is commonest.
    .sort(byName)

/** Returns the numbers of a column as categories; none if they are too many or not whole. */
function asCategories(values: Float64Array): string[] {
  const counts = new Map<number, number>()
  for (const value of values) {
    if (Number.isNaN(value)) continue
    counts.set(value, (counts.get(value) ?? 0) + 1)
    if (!Number.isInteger(value) || counts.size > MAX_AS_CATEGORIES) return []
  }
  return commonest(
    [...counts].map(([value, count]) => [String(value), count]),
    MAX_AS_CATEGORIES,
  )
}

const ID_NAME = /(^|[\s_.-])(id|nr|no|index|row)\.?$|^#$|nummer$/i

/**
 * Whole numbers that are all different, and that are called like an id, or rise from row to row in
 * small steps.
 */
function isId(name: string, values: Float64Array): boolean {
  if (values.length < 5 || !values.every(Number.isInteger)) return false
  if (ID_NAME.test(name.replace(/([a-z])([A-Z])/g, '$1 $2')))
    return new Set(values).size === values.length
  // A part of a numbered table has gaps.
  const span = values[values.length - 1] - values[0]
  return (
    span < 10 * values.length && values.every((value, row) => row === 0 || value > values[row - 1])
  )
}

/** Also what pandas and R call the column of a saved index. */
export const isNamedAsId = (name: string): boolean =>
  ID_NAME.test(name.replace(/([a-z])([A-Z])/g, '$1 $2')) ||
  /^(?:Unnamed: \d+|level_0|\.\.\.1|row[ _.]?(?:names|number))$/i.test(name)

/** If chance would repeat so many values and none is repeated, somebody has handed them out. */
const MIN_EXPECTED_REPEATS = 10

/**
 * Identifiers in any order: whole numbers that never repeat although they lie close together, or
 * mostly differ and are called an id.
 */
function isShuffledId(name: string, values: Float64Array): boolean {
  if (!values.every((value) => Number.isInteger(value) || Number.isNaN(value))) return false
  const known = values.filter((value) => !Number.isNaN(value)).sort()
  const { length } = known
  const different = known.reduce((count, value, i) => count + Number(value !== known[i - 1]), 0)
  if (different <= MAX_AS_CATEGORIES) return false
  if (/(?:^|[\s_.-])(?:id|ID|Id)$|[a-z]I[dD]$|^Unnamed: 0$/.test(name)) return true
  const expectedRepeats = (length * length) / (2 * (known[length - 1] - known[0] + 1))
  return different === length && (isNamedAsId(name) || expectedRepeats >= MIN_EXPECTED_REPEATS)
}
