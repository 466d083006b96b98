/*
 * Defines the command-line flags for tables, and turns their values into reading options and a
 * choice of columns. A sweep takes the same keys in its `base`.
 */

import { type Command, Option } from 'commander'
import { OWN_DATA_GROUP } from '../../../../cli/flags/flag-help.ts'
import { suggestNames } from '../../../../cli/flags/flag-values.ts'
import {
  ConfigError,
  describeAllowedNames,
  didYouMean,
  joinNames,
  modalities,
  quoteValue,
  splitNames,
  type TableLayout,
} from '../../../../engine/index.ts'
import { toFlag } from '../../../../library/index.ts'
import type { ColumnChoice } from '../../tables/column-choice.ts'
import { guessLabelColumn } from '../../tables/match-tables.ts'
import { getTableOutline } from '../../tables/outline.ts'
import type { ReadOptions } from '../../tables/read/index.ts'
import {
  columnTypes,
  createNameLookup,
  type Table,
  toNameKey,
  truncateName,
} from '../../tables/table.ts'
import { type TableFlagValues, tableFlagNames } from '../../tables/table-flags.ts'

export const TABLE_PREFIX = modalities.tabular.userData.pathPrefix

const TARGET_KINDS = ['class', 'number']

/** Adds the flags that say how to read a file. */
export function addReadingFlags(command: Command, group?: string): Command {
  const flags = [
    new Option(
      '--missing <words>',
      'more words or numbers that mean a missing cell in a table, with commas between them: --missing=-1,unknown',
    ),
    new Option(
      '--not-missing <words>',
      'words or numbers that are values, although they usually mean a missing cell: --not-missing NA,999',
    ),
    new Option('--sheet <name>', 'sheet of an Excel file; default: the largest'),
  ]
  for (const flag of flags) command.addOption(group ? flag.helpGroup(group) : flag)
  return command
}

/** Adds all flags for tables except --owners, which folders of images have too. */
export function addTableFlags(command: Command): Command {
  const flags = [
    new Option('--label <column>', 'the column to predict'),
    suggestNames(
      new Option(
        '--predict <what>',
        'what the label is. Without this flag, words and up to 10 whole numbers are classes',
      ),
      TARGET_KINDS,
    ),
    new Option(
      '--ignore <columns>',
      'columns not to learn from, with commas between them. Names and numbers of rows are left out anyway',
    ),
    new Option(
      '--columns <columns>',
      'the only columns to learn from, even if they seem to number the rows',
    ),
  ]
  for (const flag of flags) command.addOption(flag.helpGroup(OWN_DATA_GROUP))
  return addCellFlags(command)
}

/** Adds the flags that say how to interpret the cells of a table for training. */
export function addCellFlags(command: Command): Command {
  const flags = [
    new Option(
      '--types <pairs>',
      `what columns hold, where the lab guesses wrong: --types district=category,weight=number. Types: ${columnTypes.join(', ')}`,
    ),
  ]
  for (const flag of flags) command.addOption(flag.helpGroup(OWN_DATA_GROUP))
  return addReadingFlags(command, OWN_DATA_GROUP)
}

export const parseCommaList = (text = ''): string[] =>
  splitNames(text).filter((name) => name !== '')

/**
 * Returns the options for reading a table.
 * @throws ConfigError
 */
export function parseReadOptions({
  types,
  missing,
  notMissing,
  sheet,
}: TableFlagValues): ReadOptions {
  const pairs = parseCommaList(types).map((pair) => {
    const [, name, typeName] = /^(.+?)\s*[=:]\s*(\w+)$/.exec(pair) ?? []
    const type = columnTypes.find((columnType) => columnType === typeName?.toLowerCase())
    if (!type)
      throw new ConfigError([
        {
          field: '--types',
          message: `got ${quoteValue(pair)}; allowed: COLUMN=TYPE, with the types ${columnTypes.join(', ')}`,
        },
      ])
    return { name, type }
  })
  return {
    types: pairs,
    missing: parseCommaList(missing),
    notMissing: parseCommaList(notMissing),
    sheet,
  }
}

/** @throws ConfigError for flags that only tables have */
export function refuseTableFlags(
  flags: Record<string, unknown>,
  allowedText = 'allowed only with --dataset table:FILE',
): void {
  const givenFlags = tableFlagNames.filter(
    (flagName) => flagName !== 'owners' && flags[flagName] !== undefined,
  )
  if (givenFlags.length > 0)
    throw new ConfigError(
      givenFlags.map((flagName) => ({
        field: toFlag(flagName),
        message: `got ${quoteValue(flags[flagName])}; ${allowedText}`,
      })),
    )
}

/**
 * Returns the flag values that repeat the columns and missing codes of an earlier run, or none if
 * the user has chosen another label.
 */
export function layoutToFlagValues(
  { label, columns, missing }: TableLayout,
  givenFlags: TableFlagValues,
): TableFlagValues {
  if (givenFlags.label !== undefined && toNameKey(givenFlags.label) !== toNameKey(label.name))
    return {}
  const targetFlags = { label: label.name, predict: label.kind === 'category' ? 'class' : 'number' }
  return {
    ...targetFlags,
    columns: joinNames(columns.map(({ name }) => name)),
    ...(missing && { missing: joinNames(missing) }),
  }
}

/** An error message lists at most this many columns. */
const MAX_LISTED_COLUMNS = 40

/**
 * Resolves the column names in the flags. The column of owners is among the ignored ones.
 * @throws ConfigError for a column that no table has
 */
export function resolveColumnChoice(
  flagValues: TableFlagValues,
  tables: readonly Table[],
): ColumnChoice {
  const allColumns = tables.flatMap(({ columns }) => columns)
  const findColumn = createNameLookup(allColumns)
  const columnNames = allColumns
    .filter((column) => findColumn(column.name) === column)
    .map(({ name }) => truncateName(name))
  const allowedText = `allowed: ${columnNames.slice(0, MAX_LISTED_COLUMNS).join(', ')}${columnNames.length > MAX_LISTED_COLUMNS ? ` and ${columnNames.length - MAX_LISTED_COLUMNS} more` : ''}`
  const createError = (flagName: keyof TableFlagValues, message: string) =>
    new ConfigError([{ field: toFlag(flagName), message }])
  const resolveColumnName = (flagName: keyof TableFlagValues, typedName: string) => {
    const foundColumn = findColumn(typedName)
    if (!foundColumn)
      throw createError(
        flagName,
        `got ${quoteValue(typedName)}; ${allowedText}${didYouMean(typedName, columnNames)}`,
      )
    return truncateName(foundColumn.name)
  }
  // The name of a single column may have a comma.
  const resolveColumnList = (
    flagName: 'ignore' | 'columns',
    typedName = flagValues[flagName] ?? '',
  ) =>
    (findColumn(typedName) ? [typedName] : parseCommaList(typedName)).map((name) =>
      resolveColumnName(flagName, name),
    )

  if (flagValues.label === undefined) {
    const likelyLabel = guessLabelColumn(getTableOutline(tables[0]))
    throw createError(
      'label',
      `expected the column to predict; ${allowedText}${likelyLabel ? `. Did you mean ${likelyLabel}?` : ''}`,
    )
  }
  const { predict } = flagValues
  if (predict !== undefined && !TARGET_KINDS.includes(predict))
    throw createError(
      'predict',
      `got ${quoteValue(predict)}; ${describeAllowedNames(predict, TARGET_KINDS)}`,
    )
  const label = resolveColumnName('label', flagValues.label)
  for (const { name } of parseReadOptions(flagValues).types ?? []) resolveColumnName('types', name)
  const ownerColumns =
    flagValues.owners === undefined ? [] : [resolveColumnName('owners', flagValues.owners)]
  const ignoredColumns = resolveColumnList('ignore')
  const keptColumns = resolveColumnList('columns')
  if (ownerColumns.includes(label))
    throw createError(
      'owners',
      `got ${quoteValue(label)}, which is the column to predict; allowed: any other`,
    )
  if (ignoredColumns.includes(label))
    throw createError(
      'ignore',
      `got ${quoteValue(label)}, which is the column to predict; allowed: any other`,
    )
  const unlistedColumns =
    flagValues.columns === undefined
      ? []
      : columnNames.filter((name) => !keptColumns.includes(name))
  return {
    label,
    ...(predict && { isNumber: predict === 'number' }),
    ignored: [...ownerColumns, ...ignoredColumns, ...unlistedColumns],
    kept: keptColumns,
  }
}
