/*
 * The user's options for interpreting the cells of a table. They apply alike to files and to the
 * rows that a program passes.
 */

import { formatNameList, type TableLayout, truncateText } from '../../../../engine/index.ts'
import {
  type Column,
  type ColumnType,
  createNameLookup,
  flagOptionNames,
  type OptionNames,
  toNameKey,
} from '../table.ts'
import { isMissingMarker } from './cells.ts'
import { ColumnBuilder, inferConventions } from './columns.ts'

export interface CellOptions {
  /** more spellings of "missing", such as -999 */
  missing?: readonly string[]
  /** words that look like "missing" but are real values, such as the region NA */
  notMissing?: readonly string[]
  /**
   * columns whose words stay categories, however many different ones there are: the label and the
   * owners
   */
  keep?: readonly string[]
  /** the column types that the user has declared */
  types?: readonly { name: string; type: ColumnType }[]
  /** the names by which notes refer to these options */
  optionNames?: OptionNames
  /** whether to read by the rules of layout 1, which stored models and checkpoints need */
  isLegacy?: boolean
}

/**
 * Returns the options for reading new rows for a model. A few rows do not show the types of their
 * columns, so the types come from the model's layout.
 */
export function buildCellOptionsForLayout({ version, columns }: TableLayout): CellOptions {
  return {
    isLegacy: !version,
    types: columns.map(({ name, kind }) => ({ name, type: kind })),
    notMissing: columns.flatMap((column) =>
      column.kind === 'category' ? column.categories.filter(isMissingMarker) : [],
    ),
  }
}

const typeLookupCache = new WeakMap<object, (name: string) => { type: ColumnType } | undefined>()

/** Returns the type that the user has declared for a column. */
export function findDeclaredType(
  name: string,
  { types = [] }: CellOptions,
): ColumnType | undefined {
  const findType = typeLookupCache.get(types) ?? createNameLookup(types)
  typeLookupCache.set(types, findType)
  return findType(name)?.type
}

export function createColumnBuilder(name: string, options: CellOptions): ColumnBuilder {
  const staysCategorical = options.keep?.some(
    (listedName) => toNameKey(listedName) === toNameKey(name),
  )
  return new ColumnBuilder(name, {
    staysCategorical,
    type: findDeclaredType(name, options),
    isLegacy: options.isLegacy,
  })
}

/**
 * Infers the kinds of the columns, and returns them with notes for the user.
 * @param separator null for an Excel file
 */
export function finishColumns(
  builders: readonly ColumnBuilder[],
  rowCount: number,
  separator: string | null,
  { missing = [], notMissing = [], optionNames = flagOptionNames }: CellOptions,
): { columns: Column[]; notes: string[] } {
  const notes: string[] = []
  const missingMarkers = new Set<string>()
  const conventions = inferConventions(builders)
  const columns = builders.map((builder) => {
    const takenAsMissing = new Set<string>()
    const column = builder.finish(rowCount, {
      conventions,
      separator,
      missing,
      notMissing,
      notes,
      takenAsMissing,
    })
    for (const word of takenAsMissing) missingMarkers.add(word)
    const possibleCategory = [...takenAsMissing].find(
      (word) => /^\p{L}+$/u.test(word) && !missing.includes(word),
    )
    if (possibleCategory && column.kind === 'category')
      notes.push(
        `If ${possibleCategory} is a category of ${truncateText(column.name)}, keep it with ${optionNames.notMissing}.`,
      )
    return column
  })
  if (missingMarkers.size > 0)
    notes.push(
      `Took these for missing values: ${formatNameList([...missingMarkers].sort().map(truncateText))}.`,
    )
  return { columns, notes }
}
