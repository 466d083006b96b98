/*
 * Reads the tables of `--dataset table:PATH`, splits them by owner (federated client), and makes a
 * data source of them.
 */

import {
  ConfigError,
  LabError,
  MAX_WORKERS,
  quoteValue,
  sum,
  type TableLayout,
} from '../../../../engine/index.ts'
import {
  createTableSource,
  describeTables,
  formatCountWithNoun,
  type TableSource,
} from '../../pipeline/table-source.ts'
import {
  type Column,
  createNameLookup,
  readCategoryCodes,
  selectTableRows,
  splitTableByOwner,
  type Table,
} from '../../tables/table.ts'
import type { TableFlagValues } from '../../tables/table-flags.ts'
import { parseReadOptions, resolveColumnChoice } from './choice.ts'
import { findExampleTable, readTables } from './files.ts'

export interface TableSourceOptions {
  /** the layout of a trained model, whose weights need exactly these scales and categories */
  layout?: TableLayout
  /** the layout whose units and notations decide what the cells leave open */
  notationLayout?: TableLayout
  isLegacy?: boolean
  keepsSuspectCells?: boolean
  onProgress?(fraction: number): void
}

/** @throws LabError `dataset`, ConfigError */
export async function readTableSource(
  location: string,
  typedFlags: TableFlagValues,
  { layout: fixedLayout, notationLayout, ...readOptions }: TableSourceOptions = {},
): Promise<TableSource> {
  const example = findExampleTable(location)
  const flags = {
    ...typedFlags,
    label: typedFlags.label ?? example?.label,
    owners: typedFlags.owners ?? example?.owners,
  }
  const columnsToKeep = [flags.label, flags.owners].filter((name) => name !== undefined)
  const fileTables = await readTables(location, {
    ...parseReadOptions(flags),
    keep: columnsToKeep,
    trainedColumns: notationLayout && [notationLayout.label, ...notationLayout.columns],
    ...readOptions,
  })
  const notes = [
    ...(example ? [`${example.title}. ${example.credit}. License: ${example.license.name}.`] : []),
    ...fileTables.flatMap(({ name, notes }) => notes.map((note) => `${name}: ${note}`)),
  ]
  if (flags.owners !== undefined && fileTables.length > 1)
    throw new ConfigError([
      {
        field: '--owners',
        message: `got ${quoteValue(flags.owners)}; allowed only with a single table. Of several, each is an owner's`,
      },
    ])
  const columnChoice = resolveColumnChoice(flags, fileTables)
  const findOwnerColumn = (table: Table) =>
    createNameLookup(table.columns)(flags.owners ?? '') as Column
  const ownerNames =
    flags.owners === undefined ? null : listOwnerNames(findOwnerColumn(fileTables[0]))
  const readRowOwners = (table: Table) =>
    readCategoryCodes(findOwnerColumn(table), ownerNames ?? [], table.rows)
  // With more owners than there can be workers, the table is not split by owner. The owners share
  // workers anyway, and one owner's rows may be too few to infer the types of the columns.
  const hasManyOwners = ownerNames !== null && ownerNames.length > MAX_WORKERS
  const dropOwnerlessRows = (table: Table) =>
    selectTableRows(
      table,
      [...readRowOwners(table).entries()].flatMap(([row, owner]) => (owner < 0 ? [] : [row])),
    )
  let tables = fileTables
  if (hasManyOwners) tables = fileTables.map(dropOwnerlessRows)
  else if (ownerNames)
    tables = splitTableByOwner(fileTables[0], findOwnerColumn(fileTables[0]), ownerNames)
  if (fileTables.length > MAX_WORKERS)
    throw new LabError(
      'dataset',
      `these are ${fileTables.length} tables; at most ${MAX_WORKERS} can train, each as a worker`,
    )
  const ownerlessCount = ownerNames ? fileTables[0].rows - sum(tables.map(({ rows }) => rows)) : 0
  if (ownerlessCount > 0)
    notes.push(`Left out ${formatCountWithNoun(ownerlessCount, 'row')} without an owner.`)

  const getRowOwners = hasManyOwners ? readRowOwners : undefined
  const source = createTableSource(tables, columnChoice, {
    layout: fixedLayout,
    areOwned: ownerNames !== null || fileTables.length > 1,
    getRowOwners,
    ownerColumn: flags.owners,
  })
  return { ...source, notes: [...notes, ...source.notes, ...describeTables(source)] }
}

/** Returns the distinct values of the owner column, sorted. */
function listOwnerNames(column: Column): string[] {
  if (column.kind === 'category') return column.categories
  if (column.kind === 'number')
    return Array.from(new Set(column.values.filter((value) => !Number.isNaN(value)).sort()), String)
  const message = `got ${quoteValue(column.name)}, which has ${column.kind === 'date' ? 'dates' : 'no cells'}; allowed: a column with the names or numbers of owners`
  throw new ConfigError([{ field: '--owners', message }])
}
