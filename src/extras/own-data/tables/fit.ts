/*
 * Finds out from their outlines which columns several tables have in common, and which do not fit.
 * Every tab works this out alike.
 *
 *     const { wanted, leftOut, problem } = fitTables([{ name: 'Ada', outline }, { name: 'Ben', outline: other }], { label: 'ill' })
 */

import { z } from 'zod'
import {
  byName,
  type ColumnLayout,
  didYouMean,
  MAX_CLASS_NAME_LENGTH,
  MAX_CLASSES,
  MAX_COLUMNS,
  MAX_FEATURES,
  sum,
  type TableLayout,
} from '../../../engine/index.ts'
import { isNamedAsId, MIN_OF_CATEGORY, type Outline, type OutlinedColumn } from './outline.ts'
import { byNameIn, keyOfName, MAX_ROW_BYTES } from './table.ts'
import { conversion } from './units.ts'

const name = z.string().min(1).max(MAX_CLASS_NAME_LENGTH)

/** What people decide about the columns. */
export const columnChoiceSchema = z.object({
  /** the column to predict */
  label: name,
  /** whether that is a number rather than a class; absent: as it looks */
  isNumber: z.boolean().optional(),
  /** columns that say nothing */
  ignored: z.array(name).max(MAX_COLUMNS).optional(),
  /** columns that do say something, although they look like ids */
  kept: z.array(name).max(MAX_COLUMNS).optional(),
})

export type ColumnChoice = z.output<typeof columnChoiceSchema>

const wantedColumn = z.union([
  z.object({ name, kind: z.enum(['number', 'date']), unit: name.optional() }),
  z.object({ name, kind: z.literal('category'), categories: z.array(name).max(MAX_CLASSES) }),
])

/** The columns from which a run learns, before their scales are known. */
export const wantedSchema = z.object({
  version: z.literal(2).optional(),
  label: wantedColumn,
  columns: z.array(wantedColumn).max(MAX_COLUMNS),
})

export type WantedColumn = z.output<typeof wantedColumn>
export type Wanted = z.output<typeof wantedSchema>

/** A table's outline, with the name of its owner or file. */
export interface NamedOutline {
  name: string
  outline: Outline
}

export interface LeftOutColumn {
  name: string
  /** `ignored` and `id` can be taken back. `lacking` and `differs` concern several tables */
  why: 'ignored' | 'id' | 'text' | 'same' | 'lacking' | 'differs'
  /** says why, and who has the column: the rest of a sentence that begins with its name */
  reason: string
}

export interface Fit {
  /** positions of the tables that can take part */
  members: number[]
  /** null if there is a problem */
  wanted: Wanted | null
  /** the columns that are used, also while there is a problem */
  used: WantedColumn[]
  leftOut: LeftOutColumn[]
  /** sentences on the tables that cannot take part */
  outside: string[]
  /** why nothing can be learned, as a sentence */
  problem: string | null
}

/** Fewest rows with which a table takes part. */
export const MIN_ROWS = 10
/** Whole numbers are taken for classes if there are no more than this many. */
const MAX_GUESSED_CLASSES = 10

export function fitTables(tables: readonly NamedOutline[], choice: ColumnChoice): Fit {
  const all = tables.map(({ name, outline }, position) => ({
    name,
    position,
    ...outline,
    find: byNameIn(outline.columns),
  }))
  const outside: string[] = []
  const able = all.filter(({ name, rows, find }) => {
    const why = whyOutside(rows, find(choice.label), choice.label)
    if (why) outside.push(`${name} ${why}.`)
    return !why
  })
  const members = able.map(({ position }) => position)
  if (able.length === 0) {
    const names = all.flatMap(({ columns }) => columns.map(({ name }) => name))
    const hint = all.some(({ find }) => find(choice.label))
      ? ''
      : didYouMean(choice.label, [...new Set(names)]).slice(1)
    return {
      members,
      wanted: null,
      used: [],
      leftOut: [],
      outside,
      problem: `${outside[0] ?? 'There is no table.'}${hint}`,
    }
  }

  const copiesOf = (name: string): Copy[] =>
    able.map((table) => ({ owner: table.name, column: table.find(name) }))
  const names = new Map(
    able.toReversed().flatMap(({ columns }) => columns.map(({ name }) => [keyOfName(name), name])),
  )
  const keys = new Set(able.flatMap(({ columns }) => columns.map(({ name }) => keyOfName(name))))
  const [ignored, kept] = [choice.ignored, choice.kept].map(
    (some = []) => new Set(some.map(keyOfName)),
  )
  const labelKey = keyOfName(choice.label)
  keys.delete(labelKey)
  const judgeAll = (isNeeded: (name: string) => boolean) =>
    [...keys].map((key) => {
      const name = names.get(key) as string
      return judge(name, copiesOf(name), {
        isIgnored: ignored.has(key),
        isKept: kept.has(key) || isNeeded(name),
      })
    })
  const strict = judgeAll(() => false)
  // Years from 1 to 30 look like row numbers, but if there is nothing else, they are what the user
  // means.
  const judged = strict.some((column) => 'kind' in column)
    ? strict
    : judgeAll((name) => !isNamedAsId(name))
  const used = judged.filter((column) => 'kind' in column)
  const leftOut = judged.filter((column) => 'why' in column)

  const label = labelOf(names.get(labelKey) as string, copiesOf(choice.label), choice.isNumber)
  const problem =
    typeof label === 'string'
      ? label
      : whyUnusable(used, leftOut, Math.max(...able.map(({ rows }) => rows)))
  return {
    members,
    used,
    leftOut,
    outside,
    problem,
    wanted:
      typeof label === 'string' || problem
        ? null
        : { ...(able.every(({ version }) => version) && { version: 2 }), label, columns: used },
  }
}

function whyOutside(rows: number, label: OutlinedColumn | undefined, name: string): string | null {
  if (rows < MIN_ROWS)
    return `has ${rows} ${rows === 1 ? 'row' : 'rows'}, and needs at least ${MIN_ROWS}`
  if (!label) return `has no column “${name}”`
  if (label.kind === 'date')
    return `has dates in “${name}”, and only classes and numbers can be predicted`
  return label.kind === 'text'
    ? `has nothing to predict in “${name}”: no numbers, and no value that ${MIN_OF_CATEGORY} rows share`
    : null
}

function whyUnusable(
  used: readonly WantedColumn[],
  leftOut: readonly LeftOutColumn[],
  rows: number,
): string | null {
  if (used.length === 0)
    return [
      'No column is left to learn from.',
      ...leftOut.slice(0, 3).map(({ name, reason }) => `“${name}” ${reason}.`),
    ].join(' ')
  const width = sum(
    used.map((column) => (column.kind === 'category' ? column.categories.length : 2)),
  )
  if (rows * width > MAX_ROW_BYTES)
    return `${rows} rows with ${width} categories and numbers each are too many; allowed: ${MAX_ROW_BYTES} in all. Leave out columns with many categories.`
  return width > MAX_FEATURES
    ? `These columns have ${width} categories and numbers; allowed: ${MAX_FEATURES}. Leave some of them out.`
    : null
}

/** A column as one of the tables has it. */
interface Copy {
  owner: string
  column: OutlinedColumn | undefined
}

const kindWords = {
  number: 'numbers',
  date: 'dates',
  category: 'categories',
  text: 'free text or nothing',
}

function judge(
  name: string,
  copies: readonly Copy[],
  { isIgnored, isKept }: Record<'isIgnored' | 'isKept', boolean>,
): WantedColumn | LeftOutColumn {
  const out = (why: LeftOutColumn['why'], reason: string) => ({ name, why, reason })
  const columns = copies.flatMap(({ column }) => column ?? [])
  const are = (kind: OutlinedColumn['kind']) => columns.every((column) => column.kind === kind)
  if (columns.length < copies.length)
    return out(
      'lacking',
      `is in the table of ${ownersOf(copies, Boolean)}, but not in that of ${ownersOf(copies, (column) => !column)}`,
    )
  if (are('text')) return out('text', 'has names, free text or nothing')
  const isScaled = are('number') || are('date')
  if (!isScaled && columns.some(({ categories }) => !categories))
    return out('differs', kindsIn(copies))
  if (columns.every(({ categories, kind }) => kind === 'category' && categories?.length === 1))
    return out(
      'same',
      `is the same in nearly all rows of ${copies.length > 1 ? 'each' : 'the'} table`,
    )
  if (isIgnored) return out('ignored', 'was left out by choice')
  if (!isKept && columns.some(({ isId }) => isId)) return out('id', 'seems to number the rows')
  if (!isScaled) return { name, kind: 'category', categories: categoriesIn(copies) }
  const numbers = are('date') ? { name, kind: 'date' as const } : numbersIn(name, copies)
  return typeof numbers === 'string' ? out('differs', numbers) : numbers
}

/**
 * A column of numbers in the first unit that a table names, or why the units do not go together.
 */
function numbersIn(name: string, copies: readonly Copy[]): WantedColumn | string {
  const [unit, ...others] = copies.flatMap(({ column }) => column?.unit ?? [])
  const other = others.find((own) => conversion(own, unit) === null)
  return other
    ? `is in ${unit} in one table, and in ${other} in another`
    : { name, kind: 'number', ...(unit && { unit }) }
}

/** Returns the column to predict, or a sentence on why it cannot be. */
function labelOf(
  name: string,
  copies: readonly Copy[],
  isNumber: boolean | undefined,
): WantedColumn | string {
  const areNumbers = copies.every(({ column }) => column?.kind === 'number')
  const areClasses = copies.every(({ column }) => column?.categories)
  const categories = categoriesIn(copies)
  if (!areNumbers && !areClasses) return `“${name}” ${kindsIn(copies)}, so it cannot be predicted.`
  if (isNumber ?? (areNumbers && (!areClasses || categories.length > MAX_GUESSED_CLASSES))) {
    const numbers = areNumbers ? numbersIn(name, copies) : kindsIn(copies)
    return typeof numbers === 'string'
      ? `“${name}” ${numbers}, so it cannot be predicted as a number.`
      : numbers
  }
  if (!areClasses)
    return `“${name}” has too many different numbers for classes. Predict it as a number.`
  return categories.length > 1
    ? { name, kind: 'category', categories }
    : `“${name}” has only one class, “${categories[0]}”. Each class needs ${MIN_OF_CATEGORY} rows in some table.`
}

/**
 * The categories of all tables, as the first one spells them. If there are too many, those that
 * most tables have.
 */
function categoriesIn(copies: readonly Copy[]): string[] {
  const found = new Map<string, { name: string; tables: number }>()
  for (const name of copies.flatMap(({ column }) => column?.categories ?? [])) {
    const known = found.get(keyOfName(name)) ?? { name, tables: 0 }
    found.set(keyOfName(name), { ...known, tables: known.tables + 1 })
  }
  return [...found.values()]
    .sort((a, b) => b.tables - a.tables)
    .slice(0, MAX_CLASSES)
    .map(({ name }) => name)
    .sort(byName)
}

/** For example: has numbers in the table of Ada, and dates in that of Ben */
function kindsIn(copies: readonly Copy[]): string {
  const kinds = [...new Set(copies.flatMap(({ column }) => column?.kind ?? []))]
  if (kinds.length === 1) return `has ${kindWords[kinds[0]]}`
  const parts = kinds.map(
    (kind, i) =>
      `${kindWords[kind]} in ${i === 0 ? 'the table' : 'that'} of ${ownersOf(copies, (column) => column?.kind === kind)}`,
  )
  return `has ${parts.join(', and ')}`
}

/** Sentences name this many owners, and count the others. */
const MAX_OWNERS_NAMED = 4

function ownersOf(
  copies: readonly Copy[],
  has: (column: OutlinedColumn | undefined) => boolean,
): string {
  const all = copies.filter(({ column }) => has(column)).map(({ owner }) => owner)
  const names =
    all.length > MAX_OWNERS_NAMED
      ? [...all.slice(0, MAX_OWNERS_NAMED - 1), `${all.length - MAX_OWNERS_NAMED + 1} others`]
      : all
  return names.length > 1 ? `${names.slice(0, -1).join(', ')} and ${names.at(-1)}` : names[0]
}

/** Whether a table has all columns of a run, of the same kinds, so that it can take part. */
export function fitsLayout(
  { rows, columns: own }: Outline,
  { label, columns }: TableLayout,
): boolean {
  const find = byNameIn(own)
  const has = ({ name, kind }: ColumnLayout) =>
    kind === 'category' ? find(name)?.categories !== undefined : find(name)?.kind === kind
  const classes = new Set(find(label.name)?.categories?.map(keyOfName))
  const hasClass =
    label.kind !== 'category' || label.categories.some((name) => classes.has(keyOfName(name)))
  return rows >= MIN_ROWS && hasClass && [label, ...columns].every(has)
}

const LABEL_NAME = /^(label|class|target|outcome|result|y)$/i

/**
 * Guesses which column people want to predict: one that is called so, or else the last that could
 * be.
 */
export function likelyLabel({ columns }: Outline): string | null {
  const able = columns.filter(
    ({ kind, isId, categories }) => (kind === 'number' && !isId) || (categories?.length ?? 0) > 1,
  )
  return (able.find(({ name }) => LABEL_NAME.test(name)) ?? able.at(-1))?.name ?? null
}
