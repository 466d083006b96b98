/*
 * What the user says about a table: the flags, and which columns they mean. A sweep has the same
 * words in its `base`.
 */

import { type Command, Option } from 'commander'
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
import { type ColumnChoice, guessLabelColumn } from '../../tables/match-tables.ts'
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

export const TABLE = modalities.tabular.user.prefix

const GROUP = 'With --dataset table:FILE:'
const PREDICTED = ['class', 'number']

/** Adds the flags that say how to read a file. */
export function addReadingFlags(command: Command, group?: string): Command {
  const flags = [
    new Option(
      '--missing <words>',
      'more words or numbers that mean a missing cell in a table, with commas between them: --missing=-999,unknown',
    ),
    new Option('--sheet <name>', 'sheet of an Excel file; default: the largest'),
  ]
  for (const flag of flags) command.addOption(group ? flag.helpGroup(group) : flag)
  return command
}

/** Adds all flags but --owners, which folders have too. */
export function addTableFlags(command: Command): Command {
  const flags = [
    new Option('--label <column>', 'the column to predict'),
    suggestNames(
      new Option(
        '--predict <what>',
        'what the label is. Without this flag, words and up to 10 whole numbers are classes',
      ),
      PREDICTED,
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
  for (const flag of flags) command.addOption(flag.helpGroup(GROUP))
  return addCellFlags(command)
}

/** Adds the flags that say what the cells of a table to learn from hold. */
export function addCellFlags(command: Command): Command {
  const flags = [
    new Option(
      '--types <pairs>',
      `what columns hold, where the lab guesses wrong: --types district=category,weight=number. Types: ${columnTypes.join(', ')}`,
    ),
    new Option(
      '--not-missing <words>',
      'words that are values, although they usually mean a missing cell: --not-missing NA',
    ),
  ]
  for (const flag of flags) command.addOption(flag.helpGroup(GROUP))
  return addReadingFlags(command, GROUP)
}

export const listIn = (text = ''): string[] => splitNames(text).filter((name) => name !== '')

/** How the words ask for the cells to be read. @throws ConfigError */
export function wishesOf({ types, missing, notMissing, sheet }: TableFlagValues): ReadOptions {
  const pairs = listIn(types).map((pair) => {
    const [, name, typed] = /^(.+?)\s*[=:]\s*(\w+)$/.exec(pair) ?? []
    const type = columnTypes.find((known) => known === typed?.toLowerCase())
    if (!type)
      throw new ConfigError([
        {
          field: '--types',
          message: `got ${quoteValue(pair)}; allowed: COLUMN=TYPE, with the types ${columnTypes.join(', ')}`,
        },
      ])
    return { name, type }
  })
  return { types: pairs, missing: listIn(missing), notMissing: listIn(notMissing), sheet }
}

/** @throws ConfigError for flags that only tables have */
export function refuseTableFlags(
  flags: Record<string, unknown>,
  allowed = 'allowed only with --dataset table:FILE',
): void {
  const given = tableFlagNames.filter((word) => word !== 'owners' && flags[word] !== undefined)
  if (given.length > 0)
    throw new ConfigError(
      given.map((word) => ({
        field: toFlag(word),
        message: `got ${quoteValue(flags[word])}; ${allowed}`,
      })),
    )
}

/** What an earlier run has chosen, unless the user chooses another label. */
export function wordsOfLayout(
  { label, columns }: TableLayout,
  typed: TableFlagValues,
): TableFlagValues {
  if (typed.label !== undefined && toNameKey(typed.label) !== toNameKey(label.name)) return {}
  const chosen = { label: label.name, predict: label.kind === 'category' ? 'class' : 'number' }
  return { ...chosen, columns: joinNames(columns.map(({ name }) => name)) }
}

/** A message lists so many columns. */
const MAX_LISTED = 40

/**
 * Returns the columns that the words mean. The column of owners is among the ignored ones.
 * @throws ConfigError for a column that no table has
 */
export function choiceOf(words: TableFlagValues, tables: readonly Table[]): ColumnChoice {
  const all = tables.flatMap(({ columns }) => columns)
  const find = createNameLookup(all)
  const names = all
    .filter((column) => find(column.name) === column)
    .map(({ name }) => truncateName(name))
  const allowed = `allowed: ${names.slice(0, MAX_LISTED).join(', ')}${names.length > MAX_LISTED ? ` and ${names.length - MAX_LISTED} more` : ''}`
  const refuse = (word: keyof TableFlagValues, message: string) =>
    new ConfigError([{ field: toFlag(word), message }])
  const column = (word: keyof TableFlagValues, typed: string) => {
    const found = find(typed)
    if (!found)
      throw refuse(word, `got ${quoteValue(typed)}; ${allowed}${didYouMean(typed, names)}`)
    return truncateName(found.name)
  }
  // The name of a single column may have a comma.
  const several = (word: 'ignore' | 'columns', typed = words[word] ?? '') =>
    (find(typed) ? [typed] : listIn(typed)).map((one) => column(word, one))

  if (words.label === undefined) {
    const likely = guessLabelColumn(getTableOutline(tables[0]))
    throw refuse(
      'label',
      `expected the column to predict; ${allowed}${likely ? `. Did you mean ${likely}?` : ''}`,
    )
  }
  const { predict } = words
  if (predict !== undefined && !PREDICTED.includes(predict))
    throw refuse(
      'predict',
      `got ${quoteValue(predict)}; ${describeAllowedNames(predict, PREDICTED)}`,
    )
  const label = column('label', words.label)
  for (const { name } of wishesOf(words).types ?? []) column('types', name)
  const owners = words.owners === undefined ? [] : [column('owners', words.owners)]
  const [ignored, kept] = [several('ignore'), several('columns')]
  if (owners.includes(label))
    throw refuse(
      'owners',
      `got ${quoteValue(label)}, which is the column to predict; allowed: any other`,
    )
  if (ignored.includes(label))
    throw refuse(
      'ignore',
      `got ${quoteValue(label)}, which is the column to predict; allowed: any other`,
    )
  const others = words.columns === undefined ? [] : names.filter((name) => !kept.includes(name))
  return {
    label,
    ...(predict && { isNumber: predict === 'number' }),
    ignored: [...owners, ...ignored, ...others],
    kept,
  }
}
