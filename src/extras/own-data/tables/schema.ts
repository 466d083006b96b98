/*
 * The schema of a table is what its tab publishes as soon as the table is added, before anybody has
 * chosen a protection: the names, kinds and units of the columns, the missing codes that the user
 * has typed, and a rounded number of rows. It has the form of an outline (outline.ts) without
 * notations, whose lists of categories are empty.
 *
 * The schema counts as public, and no epsilon covers it. So it describes what most cells of a
 * column are like, and a few extreme or rare values do not change it.
 */

import { roundDownCount, sum } from '../../../engine/index.ts'
import {
  describeMissingCodes,
  isNamedAsId,
  MAX_GUESSED_CLASSES,
  MAX_INTEGER_CATEGORIES,
  MAX_MAGNITUDE,
  MAX_MEAN_ID_STEP,
  MIN_EXPECTED_REPEATS,
  MIN_ID_ROWS,
  type Outline,
  type OutlinedColumn,
} from './outline.ts'
import { type Column, createNameLookup, type Table, truncateName } from './table.ts'

/** This many values of a column may always be unlike the others. */
const MIN_EXCEPTIONS = 3

/** Returns how many of a column's values may be unlike the others. */
const countExceptions = (valueCount: number) => Math.max(MIN_EXCEPTIONS, valueCount / 20)

export function getTableSchema(table: Table): Outline {
  const { rows, columns, isLegacy } = table
  const findColumn = createNameLookup(columns)
  return {
    ...(!isLegacy && { version: 2 }),
    rows: roundDownCount(rows),
    columns: columns.filter((column) => findColumn(column.name) === column).map(describeColumn),
    ...describeMissingCodes(table),
  }
}

function describeColumn(column: Column): OutlinedColumn {
  const name = truncateName(column.name)
  if (column.kind === 'text') return { name, kind: 'text' }
  if (column.kind === 'category') return { name, kind: 'category', categories: [] }
  const { kind, unit, isTyped } = column
  const values = column.values.filter((value) => !Number.isNaN(value))
  const usableValues = values.filter((value) => Math.abs(value) <= MAX_MAGNITUDE)
  if (2 * usableValues.length <= values.length) return { name, kind: 'text' }
  if (kind === 'date') return { name, kind }
  const integers = values.filter(Number.isInteger)
  const counts = countRepeats(integers.toSorted())
  /** Counts the values that are not among this many of the commonest integers. */
  const countOthers = (distinctCount: number) => values.length - sum(counts.slice(0, distinctCount))
  const exceptions = countExceptions(values.length)
  const areIntegers = values.length - integers.length <= exceptions
  if (!unit && !isTyped && areIntegers && looksLikeId(name, integers, counts.length))
    return { name, kind, isId: true }
  return {
    name,
    kind,
    ...(countOthers(MAX_INTEGER_CATEGORIES) <= exceptions && {
      categories: [],
      ...(countOthers(MAX_GUESSED_CLASSES) > MIN_EXCEPTIONS && { isQuantity: true }),
    }),
    ...(unit && { unit }),
  }
}

/** Returns how often each distinct value occurs, the largest count first. */
function countRepeats(sortedValues: Float64Array): number[] {
  const counts: number[] = []
  for (let i = 0; i < sortedValues.length; i++)
    if (sortedValues[i] === sortedValues[i - 1]) counts[counts.length - 1]++
    else counts.push(1)
  return counts.sort((a, b) => b - a)
}

/** Applies the outline's tests for identifiers, but tolerates exceptions. */
function looksLikeId(name: string, integers: Float64Array, distinctCount: number): boolean {
  const { length } = integers
  if (length < MIN_ID_ROWS) return false
  const exceptions = countExceptions(length)
  const areDistinct = distinctCount >= length - exceptions
  if (isNamedAsId(name)) return areDistinct || distinctCount > MAX_INTEGER_CATEGORIES
  if (!areDistinct) return false
  // The range is estimated from the quartiles, which an extreme value does not move far.
  const sorted = integers.toSorted()
  const range = 2 * (sorted[Math.floor(0.75 * length)] - sorted[Math.floor(0.25 * length)]) + 1
  const fallCount = integers.filter((value, row) => value <= integers[row - 1]).length
  if (fallCount <= Math.min(exceptions, length / 5)) return range < MAX_MEAN_ID_STEP * length
  const expectedRepeats = (length * length) / (2 * range)
  return expectedRepeats >= MIN_EXPECTED_REPEATS && length - distinctCount <= MIN_EXCEPTIONS
}
