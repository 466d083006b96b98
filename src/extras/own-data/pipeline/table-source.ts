/*
 * Makes a data source of tables that are all in this process, for a simulated run. They agree on a
 * layout (the columns with their scales and categories) just as the tabs of a room would.
 */

import {
  formatNameList,
  isRegressionLayout,
  LabError,
  MIN_EXAMPLES,
  sum,
  type TableLayout,
} from '../../../engine/index.ts'
import { auditSpellings, auditTable } from '../tables/audit.ts'
import { encodeTable } from '../tables/encode.ts'
import { type ColumnChoice, matchTables, type TableMatch } from '../tables/match-tables.ts'
import { getTableOutline, MIN_ROWS_PER_CATEGORY } from '../tables/outline.ts'
import {
  addTableSums,
  buildTableLayout,
  computeTableSums,
  selectLabeledRows,
} from '../tables/sums.ts'
import { createNameLookup, type OptionNames, type Table, toNameKey } from '../tables/table.ts'
import type { UserDataSource } from './prepare.ts'

export type TableSource = Extract<UserDataSource, { modality: 'tabular' }> & {
  /** the rows with a target, of each table that takes part */
  tables: Table[]
}

interface Options {
  /** whether each table belongs to one owner; by default true if there are several */
  areOwned?: boolean
  /**
   * Returns the owner of each row. It is given for a single table with more owners than there can
   * be workers.
   */
  getRowOwners?(table: Table): Int32Array
  /** the column that named the owner of each row */
  ownerColumn?: string
  /** the layout of a trained model, whose weights need exactly these scales and categories */
  layout?: TableLayout
  optionNames?: OptionNames
}

/** @throws LabError `dataset` if nothing can be learned from them */
export function createTableSource(
  allTables: readonly Table[],
  columnChoice: ColumnChoice,
  options: Options = {},
): TableSource {
  const {
    match,
    members: participatingTables,
    layout: agreedLayout,
  } = agreeOnLayoutLocally(allTables, columnChoice)
  const {
    areOwned = allTables.length > 1,
    getRowOwners,
    layout = agreedLayout,
    optionNames,
  } = options
  const tables = participatingTables.map((table) => selectLabeledRows(table, layout.label))
  const smallTableNames = tables.filter(({ rows }) => rows < MIN_EXAMPLES).map(({ name }) => name)
  if (smallTableNames.length > 0)
    throw new LabError(
      'dataset',
      `${formatNameList(smallTableNames)}: fewer than ${MIN_EXAMPLES} rows have something to predict in “${layout.label.name}”, and each table needs so many`,
    )
  const unlabeledCount =
    sum(participatingTables.map(({ rows }) => rows)) - sum(tables.map(({ rows }) => rows))
  const unlabeledReason = isRegressionLayout(layout)
    ? 'is missing'
    : `is missing, or a class that no table has ${MIN_ROWS_PER_CATEGORY} times`
  const notes = [
    ...match.exclusionNotes.map((sentence) => `${sentence} So it does not take part.`),
    ...(unlabeledCount > 0
      ? [
          `Left out ${formatCountWithNoun(unlabeledCount, 'row')} whose ${layout.label.name} ${unlabeledReason}.`,
        ]
      : []),
    ...describeUnusedColumns(match, layout, options.ownerColumn),
    ...auditSpellings(
      participatingTables.map((table) => ({ name: table.name, outline: getTableOutline(table) })),
      layout,
    ),
    ...participatingTables.flatMap((table) =>
      auditTable(table, layout, optionNames).map((note) =>
        participatingTables.length > 1 ? `${table.name}: ${note}` : note,
      ),
    ),
  ]
  const rowOwners =
    getRowOwners?.(tables[0]) ??
    (areOwned
      ? tables.flatMap(({ rows }, owner) => new Array<number>(rows).fill(owner))
      : undefined)
  const owners = rowOwners && Uint32Array.from(rowOwners)
  const ownerCount = new Set(owners).size
  return {
    modality: 'tabular',
    layout,
    tables,
    notes,
    ownerCount,
    minRows: Math.min(...tables.map(({ rows }) => rows)),
    // The masks of secure aggregation need WebCrypto.
    canMask: globalThis.crypto.subtle !== undefined,
    load: ({ partition, workers }) => ({
      parts: tables.map((table) => encodeTable(table, layout)),
      areShards: partition === 'owners' && workers === ownerCount && ownerCount === tables.length,
      owners,
    }),
  }
}

export const formatCountWithNoun = (count: number, noun: string) =>
  `${count.toLocaleString('en-US')} ${noun}${count === 1 ? '' : 's'}`

/** Lists the unused columns, with one line for each reason. */
function describeUnusedColumns(
  { leftOut, usedColumns }: TableMatch,
  layout: TableLayout,
  ownerColumn = '',
): string[] {
  const findInLayout = createNameLookup(layout.columns)
  const constantColumns = usedColumns
    .filter(({ name }) => !findInLayout(name))
    .map(({ name }) => ({ name, reason: 'is the same in all rows' }))
  const namesByReason = new Map<string, string[]>()
  for (const { name, reason } of [...leftOut, ...constantColumns])
    if (toNameKey(name) !== toNameKey(ownerColumn))
      namesByReason.set(reason, [...(namesByReason.get(reason) ?? []), name])
  return [...namesByReason].map(
    ([reason, names]) =>
      `Not used: ${joinNames(names)}${names.length > 1 ? '. Each' : ', which'} ${reason}.`,
  )
}

/** Returns lines that name the target, the feature columns and the row counts. */
export function describeTables({ layout: { label, columns }, tables }: TableSource): string[] {
  const targetDescription =
    label.kind === 'category'
      ? `one of ${label.categories.length} classes: ${joinNames(label.categories)}`
      : 'a number'
  return [
    `Predicts ${label.name} (${targetDescription}) from ${formatCountWithNoun(columns.length, 'column')}: ${joinNames(columns.map(({ name }) => name))}.`,
    `Rows: ${joinNames(
      tables.map(({ name, rows }) => `${name} ${rows.toLocaleString('en-US')}`),
      '; ',
    )}. A fifth is set aside to evaluate on.`,
  ]
}

const MAX_LISTED_NAMES = 30

const joinNames = (names: readonly string[], separator = ', ') =>
  `${names.slice(0, MAX_LISTED_NAMES).join(separator)}${names.length > MAX_LISTED_NAMES ? ` and ${names.length - MAX_LISTED_NAMES} more` : ''}`

/**
 * Computes the layout of local tables, with the same result as tabs that have one each.
 * @throws LabError `dataset` if nothing can be learned from them
 */
export function agreeOnLayoutLocally(
  tables: readonly Table[],
  columnChoice: ColumnChoice,
): { match: TableMatch; layout: TableLayout; members: Table[] } {
  const match = matchTables(
    tables.map((table) => ({ name: table.name, outline: getTableOutline(table) })),
    columnChoice,
  )
  const { selection, problem } = match
  if (!selection) throw new LabError('dataset', String(problem))
  const participatingTables = match.members.map((position) => tables[position])
  return {
    match,
    members: participatingTables,
    layout: buildTableLayout(
      selection,
      addTableSums(participatingTables.map((table) => computeTableSums(table, selection))),
    ),
  }
}
