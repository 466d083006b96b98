/*
 * Matches the columns of several owners' tables: finds those from which all can learn together, and
 * says why the others are left out. It needs only each table's outline (row count, column names,
 * kinds and common categories, but no cells), and is deterministic, so every tab gets the same
 * result. It also matches schemas, whose lists of categories are empty.
 *
 *     const { selection, leftOut, problem } = matchTables([{ name: 'Ada', outline }], { label: 'ill' })
 */

import { z } from 'zod'
import {
  compareNames,
  didYouMean,
  MAX_CLASSES,
  MAX_COLUMNS,
  MAX_FEATURES,
  notationSchema,
  sum,
} from '../../../engine/index.ts'
import { type ColumnChoice, MIN_TABLE_ROWS, nameSchema } from './column-choice.ts'
import { mergeNotations } from './notation.ts'
import {
  isNamedAsId,
  MAX_GUESSED_CLASSES,
  MIN_ROWS_PER_CATEGORY,
  type Outline,
  type OutlinedColumn,
} from './outline.ts'
import { createNameLookup, MAX_ENCODED_TABLE_BYTES, toNameKey } from './table.ts'
import { findConversionFactor } from './units.ts'

const selectedColumnSchema = z.union([
  z.object({
    name: nameSchema,
    kind: z.enum(['number', 'date']),
    unit: nameSchema.optional(),
    notation: notationSchema.optional(),
  }),
  z.object({
    name: nameSchema,
    kind: z.literal('category'),
    categories: z.array(nameSchema).max(MAX_CLASSES),
  }),
])

/** The target (`label`) and the feature columns of a run, before their scales are known. */
const columnSelectionSchema = z.object({
  version: z.literal(2).optional(),
  label: selectedColumnSchema,
  columns: z.array(selectedColumnSchema).max(MAX_COLUMNS),
  /** the missing codes of all owners */
  missing: z.array(nameSchema).optional(),
})

export type SelectedColumn = z.output<typeof selectedColumnSchema>
export type ColumnSelection = z.output<typeof columnSelectionSchema>

/** A table's outline, with the name of its owner or file. */
export interface NamedOutline {
  name: string
  outline: Outline
}

export interface LeftOutColumn {
  name: string
  /**
   * The user can undo `ignored` and `id`. `same` is a constant column. `lacking` means that some
   * table does not have the column, and `differs` that its kind or unit differs between tables.
   */
  cause: 'ignored' | 'id' | 'text' | 'same' | 'lacking' | 'differs'
  /** the explanation for the user: the rest of a sentence that begins with the column's name */
  reason: string
}

export interface TableMatch {
  /** the indices of the tables that can take part */
  members: number[]
  /** the target and the feature columns; null if there is a `problem` */
  selection: ColumnSelection | null
  /** the feature columns, which are listed even if there is a `problem` */
  usedColumns: SelectedColumn[]
  leftOut: LeftOutColumn[]
  /** a sentence for each table that cannot take part */
  exclusionNotes: string[]
  /** why nothing can be learned, as a sentence */
  problem: string | null
}

export function matchTables(tables: readonly NamedOutline[], choice: ColumnChoice): TableMatch {
  const candidates = tables.map(({ name, outline }, position) => ({
    name,
    position,
    ...outline,
    findColumn: createNameLookup(outline.columns),
  }))
  const exclusionNotes: string[] = []
  const eligibleTables = candidates.filter(({ name, rows, findColumn }) => {
    const reason = explainExcludedTable(rows, findColumn(choice.label), choice.label)
    if (reason) exclusionNotes.push(`${name} ${reason}.`)
    return !reason
  })
  const memberIndices = eligibleTables.map(({ position }) => position)
  if (eligibleTables.length === 0) {
    const columnNames = candidates.flatMap(({ columns }) => columns.map(({ name }) => name))
    const hint = candidates.some(({ findColumn }) => findColumn(choice.label))
      ? ''
      : didYouMean(choice.label, [...new Set(columnNames)]).slice(1)
    return {
      members: memberIndices,
      selection: null,
      usedColumns: [],
      leftOut: [],
      exclusionNotes,
      problem: `${exclusionNotes[0] ?? 'There is no table.'}${hint}`,
    }
  }

  const collectVersions = (name: string): ColumnVersion[] =>
    eligibleTables.map((table) => ({ owner: table.name, column: table.findColumn(name) }))
  // The tables are reversed, so that the first table's spelling of each name wins.
  const nameByKey = new Map(
    eligibleTables
      .toReversed()
      .flatMap(({ columns }) => columns.map(({ name }) => [toNameKey(name), name])),
  )
  const featureKeys = new Set(
    eligibleTables.flatMap(({ columns }) => columns.map(({ name }) => toNameKey(name))),
  )
  const [ignoredKeys, keptKeys] = [choice.ignored, choice.kept].map(
    (columnNames = []) => new Set(columnNames.map(toNameKey)),
  )
  const labelKey = toNameKey(choice.label)
  featureKeys.delete(labelKey)
  const selectColumns = (isNeeded: (name: string) => boolean) =>
    [...featureKeys].map((key) => {
      const name = nameByKey.get(key) as string
      return selectColumn(name, collectVersions(name), {
        isIgnored: ignoredKeys.has(key),
        isKept: keptKeys.has(key) || isNeeded(name),
      })
    })
  const decisionsWithoutIds = selectColumns(() => false)
  // A column of years from 1 to 30 looks like row numbers. If no other column is usable, such
  // columns are kept, unless they are named like an id.
  const columnDecisions = decisionsWithoutIds.some((column) => 'kind' in column)
    ? decisionsWithoutIds
    : selectColumns((name) => !isNamedAsId(name))
  // A selected column has a `kind`, and a left-out one has a `cause`.
  const usedColumns = columnDecisions.filter((column) => 'kind' in column)
  const leftOut = columnDecisions.filter((column) => 'cause' in column)

  const label = selectLabelColumn(
    nameByKey.get(labelKey) as string,
    collectVersions(choice.label),
    choice.isNumber,
  )
  const problem =
    typeof label === 'string'
      ? label
      : explainUnusableColumns(
          usedColumns,
          leftOut,
          Math.max(...eligibleTables.map(({ rows }) => rows)),
        )
  const missingCodes = [...new Set(eligibleTables.flatMap(({ missing = [] }) => missing))].sort()
  return {
    members: memberIndices,
    usedColumns,
    leftOut,
    exclusionNotes,
    problem,
    selection:
      typeof label === 'string' || problem
        ? null
        : {
            /**
             * The selection has no version if some table was read by the rules before version 2.
             */
            ...(eligibleTables.every(({ version }) => version) && { version: 2 }),
            label,
            columns: usedColumns,
            ...(missingCodes.length > 0 && { missing: missingCodes }),
          },
  }
}

/** Returns why a table cannot take part, as the rest of a sentence that begins with its name. */
function explainExcludedTable(
  rowCount: number,
  label: OutlinedColumn | undefined,
  name: string,
): string | null {
  if (rowCount < MIN_TABLE_ROWS)
    return `has ${rowCount} ${rowCount === 1 ? 'row' : 'rows'}, and needs at least ${MIN_TABLE_ROWS}`
  if (!label) return `has no column “${name}”`
  if (label.kind === 'date')
    return `has dates in “${name}”, and only classes and numbers can be predicted`
  return label.kind === 'text'
    ? `has nothing to predict in “${name}”: no numbers, and no value that ${MIN_ROWS_PER_CATEGORY} rows share`
    : null
}

/** Returns a sentence if there are no feature columns, or too many features. */
function explainUnusableColumns(
  usedColumns: readonly SelectedColumn[],
  leftOut: readonly LeftOutColumn[],
  rowCount: number,
): string | null {
  if (usedColumns.length === 0)
    return [
      'No column is left to learn from.',
      ...leftOut.slice(0, 3).map(({ name, reason }) => `“${name}” ${reason}.`),
    ].join(' ')
  // A numeric column takes up to two features: its value, and a flag for missing cells.
  const featureCount = sum(
    usedColumns.map((column) => (column.kind === 'category' ? column.categories.length : 2)),
  )
  if (rowCount * featureCount > MAX_ENCODED_TABLE_BYTES)
    return `${rowCount} rows with ${featureCount} categories and numbers each are too many; allowed: ${MAX_ENCODED_TABLE_BYTES} in all. Leave out columns with many categories.`
  return featureCount > MAX_FEATURES
    ? `These columns have ${featureCount} categories and numbers; allowed: ${MAX_FEATURES}. Leave some of them out.`
    : null
}

/** One owner's version of a column. `column` is undefined if that owner's table lacks it. */
interface ColumnVersion {
  owner: string
  column: OutlinedColumn | undefined
}

const KIND_DESCRIPTIONS = {
  number: 'numbers',
  date: 'dates',
  category: 'categories',
  text: 'free text or nothing',
}

/** Returns the column as the run will use it, or why it is left out. */
function selectColumn(
  name: string,
  versions: readonly ColumnVersion[],
  { isIgnored, isKept }: Record<'isIgnored' | 'isKept', boolean>,
): SelectedColumn | LeftOutColumn {
  const leaveOut = (cause: LeftOutColumn['cause'], reason: string) => ({ name, cause, reason })
  const columns = versions.flatMap(({ column }) => column ?? [])
  const areAllOfKind = (kind: OutlinedColumn['kind']) =>
    columns.every((column) => column.kind === kind)
  if (columns.length < versions.length)
    return leaveOut(
      'lacking',
      `is in the table of ${listOwners(versions, Boolean)}, but not in that of ${listOwners(versions, (column) => !column)}`,
    )
  if (areAllOfKind('text')) return leaveOut('text', 'has names, free text or nothing')
  const isNumeric = areAllOfKind('number') || areAllOfKind('date')
  if (!isNumeric && columns.some(({ categories }) => !categories))
    return leaveOut('differs', describeKinds(versions))
  if (columns.every(({ categories, kind }) => kind === 'category' && categories?.length === 1))
    return leaveOut(
      'same',
      `is the same in nearly all rows of ${versions.length > 1 ? 'each' : 'the'} table`,
    )
  if (isIgnored) return leaveOut('ignored', 'was left out by choice')
  if (!isKept && columns.some(({ isId }) => isId)) return leaveOut('id', 'seems to number the rows')
  if (!isNumeric)
    return { name, kind: 'category', categories: mergeCategories(listCategories(versions)) }
  const columnOrProblem = mergeNumericColumn(
    name,
    areAllOfKind('date') ? 'date' : 'number',
    versions,
  )
  return typeof columnOrProblem === 'string'
    ? leaveOut('differs', columnOrProblem)
    : columnOrProblem
}

/**
 * Returns a column of numbers or dates, in the first unit that a table names, or why the units are
 * incompatible.
 */
function mergeNumericColumn(
  name: string,
  kind: 'number' | 'date',
  versions: readonly ColumnVersion[],
): SelectedColumn | string {
  const [unit, ...otherUnits] = versions.flatMap(({ column }) => column?.unit ?? [])
  const incompatibleUnit = otherUnits.find(
    (otherUnit) => findConversionFactor(otherUnit, unit) === null,
  )
  const notation = mergeNotations(versions.map(({ column }) => column?.notation))
  return incompatibleUnit
    ? `is in ${unit} in one table, and in ${incompatibleUnit} in another`
    : { name, kind, ...(unit && { unit }), ...(notation && { notation }) }
}

/** Returns the column to predict, or a sentence on why it cannot be. */
function selectLabelColumn(
  name: string,
  versions: readonly ColumnVersion[],
  isNumber: boolean | undefined,
): SelectedColumn | string {
  const areNumbers = versions.every(({ column }) => column?.kind === 'number')
  const areClasses = versions.every(({ column }) => column?.categories)
  const categories = mergeCategories(listCategories(versions))
  if (!areNumbers && !areClasses)
    return `“${name}” ${describeKinds(versions)}, so it cannot be predicted.`
  const hasManyValues =
    categories.length > MAX_GUESSED_CLASSES || versions.some(({ column }) => column?.isQuantity)
  const looksNumeric = areNumbers && (!areClasses || hasManyValues)
  if (isNumber ?? looksNumeric) {
    const columnOrProblem = areNumbers
      ? mergeNumericColumn(name, 'number', versions)
      : describeKinds(versions)
    return typeof columnOrProblem === 'string'
      ? `“${name}” ${columnOrProblem}, so it cannot be predicted as a number.`
      : columnOrProblem
  }
  if (!areClasses)
    return `“${name}” has too many different numbers for classes. Predict it as a number.`
  const areWithheld = versions.some(({ column }) => column?.categories?.length === 0)
  return categories.length > 1 || areWithheld
    ? { name, kind: 'category', categories }
    : `“${name}” has only one class, “${categories[0]}”. Each class needs ${MIN_ROWS_PER_CATEGORY} rows in some table.`
}

const listCategories = (versions: readonly ColumnVersion[]) =>
  versions.map(({ column }) => column?.categories ?? [])

/**
 * Returns the categories of all tables, as the first table spells them. If there are too many, it
 * keeps those that the most tables have.
 */
export function mergeCategories(categoriesByTable: readonly string[][]): string[] {
  const categoryByKey = new Map<string, { name: string; tables: number }>()
  for (const name of categoriesByTable.flat()) {
    const category = categoryByKey.get(toNameKey(name)) ?? { name, tables: 0 }
    categoryByKey.set(toNameKey(name), { ...category, tables: category.tables + 1 })
  }
  return [...categoryByKey.values()]
    .sort((a, b) => b.tables - a.tables)
    .slice(0, MAX_CLASSES)
    .map(({ name }) => name)
    .sort(compareNames)
}

/** Returns a clause such as "has numbers in the table of Ada, and dates in that of Ben". */
function describeKinds(versions: readonly ColumnVersion[]): string {
  const kinds = [...new Set(versions.flatMap(({ column }) => column?.kind ?? []))]
  if (kinds.length === 1) return `has ${KIND_DESCRIPTIONS[kinds[0]]}`
  const parts = kinds.map(
    (kind, i) =>
      `${KIND_DESCRIPTIONS[kind]} in ${i === 0 ? 'the table' : 'that'} of ${listOwners(versions, (column) => column?.kind === kind)}`,
  )
  return `has ${parts.join(', and ')}`
}

/** Sentences name this many owners, and count the others. */
const MAX_OWNERS_NAMED = 4

function listOwners(
  versions: readonly ColumnVersion[],
  isMatch: (column: OutlinedColumn | undefined) => boolean,
): string {
  const owners = versions.filter(({ column }) => isMatch(column)).map(({ owner }) => owner)
  const names =
    owners.length > MAX_OWNERS_NAMED
      ? [...owners.slice(0, MAX_OWNERS_NAMED - 1), `${owners.length - MAX_OWNERS_NAMED + 1} others`]
      : owners
  return names.length > 1 ? `${names.slice(0, -1).join(', ')} and ${names.at(-1)}` : names[0]
}

const LABEL_NAME_PATTERN = /^(label|class|target|outcome|result|y)$/i

/** Guesses the column to predict: one with a name such as "label", or else the last usable one. */
export function guessLabelColumn({ columns }: Outline): string | null {
  const usableColumns = columns.filter(
    ({ kind, isId, categories }) =>
      (kind === 'number' && !isId) || (kind === 'category' && categories?.length !== 1),
  )
  return (
    (usableColumns.find(({ name }) => LABEL_NAME_PATTERN.test(name)) ?? usableColumns.at(-1))
      ?.name ?? null
  )
}
