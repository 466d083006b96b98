/*
 * The user's options for interpreting the cells of a table. They apply alike to files and to the
 * rows that a program passes.
 */

import {
  type ColumnLayout,
  formatNameList,
  type TableLayout,
  truncateText,
} from '../../../../engine/index.ts'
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
import { clearMissingCodes } from './missing-codes.ts'

export interface CellOptions {
  /** more spellings of "missing", such as -999 */
  missing?: readonly string[]
  /** cells that look like "missing" but are real values, such as the region NA or the price 999 */
  notMissing?: readonly string[]
  /**
   * columns whose words stay categories, however many different ones there are: the label and the
   * owners
   */
  keep?: readonly string[]
  /** the column types that the user has declared */
  types?: readonly { name: string; type: ColumnType }[]
  /** the columns of a trained model, whose units and notations decide what the cells leave open */
  trainedColumns?: readonly ColumnLayout[]
  /** whether the rows are new ones for a model, whose answers need the rows' numbers */
  numbersRows?: boolean
  /** the names by which notes refer to these options */
  optionNames?: OptionNames
  /** whether to read by the rules of layout 1, which stored models and checkpoints need */
  isLegacy?: boolean
  /** whether codes such as -999 and subtotals stay, as in the runs of releases up to 0.6.0 */
  keepsSuspectCells?: boolean
}

/**
 * Returns the options for reading new rows for a model. A few rows do not show the types and
 * notations of their columns, so these come from the model's layout, as the missing codes do.
 */
export function buildCellOptionsForLayout({ version, columns, missing }: TableLayout): CellOptions {
  return {
    isLegacy: !version,
    numbersRows: true,
    missing,
    types: columns.map(({ name, kind }) => ({ name, type: kind })),
    trainedColumns: columns,
    notMissing: columns.flatMap((column) =>
      column.kind === 'category' ? column.categories.filter(isMissingMarker) : [],
    ),
  }
}

const lookupCache = new WeakMap<object, (name: string) => unknown>()

/** Finds a column in a list of the options. Lookups are cached, because there may be 1,000 names. */
function findByName<Named extends { name: string }>(columns: readonly Named[], name: string) {
  const findColumn = lookupCache.get(columns) ?? createNameLookup(columns)
  lookupCache.set(columns, findColumn)
  return findColumn(name) as Named | undefined
}

/** Returns the type that the user has declared for a column. */
export const findDeclaredType = (
  name: string,
  { types = [] }: CellOptions,
): ColumnType | undefined => findByName(types, name)?.type

const isKeptCategorical = (name: string, { keep = [] }: CellOptions) =>
  keep.some((listedName) => toNameKey(listedName) === toNameKey(name))

function findTrainedColumn(name: string, { trainedColumns = [] }: CellOptions) {
  const trained = findByName(trainedColumns, name)
  return trained?.kind === 'category' ? undefined : trained
}

export function createColumnBuilder(name: string, options: CellOptions): ColumnBuilder {
  return new ColumnBuilder(name, {
    staysCategorical: isKeptCategorical(name, options),
    type: findDeclaredType(name, options),
    trained: findTrainedColumn(name, options),
    refusesGuesses: options.numbersRows && !options.isLegacy,
    isLegacy: options.isLegacy,
  })
}

/** Lets codes such as -999 count as missing in these columns, and returns notes on them. */
export function recognizeMissingCodes(columns: readonly Column[], options: CellOptions): string[] {
  const { notMissing = [], optionNames = flagOptionNames } = options
  if (options.isLegacy || options.keepsSuspectCells) return []
  return columns.flatMap((column) =>
    clearMissingCodes(column, {
      notMissing,
      optionName: optionNames.notMissing,
      mayHoldNames: isKeptCategorical(column.name, options),
      trained: findTrainedColumn(column.name, options),
      areNewRows: options.numbersRows,
    }),
  )
}

/**
 * Infers the kinds of the columns, and returns them with notes for the user.
 * @param separator null for an Excel file
 * @throws AmbiguousCellError
 */
export function finishColumns(
  builders: readonly ColumnBuilder[],
  rowCount: number,
  separator: string | null,
  options: CellOptions,
): { columns: Column[]; notes: string[] } {
  const { missing = [], notMissing = [], optionNames = flagOptionNames } = options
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
  return { columns, notes: [...notes, ...recognizeMissingCodes(columns, options)] }
}
