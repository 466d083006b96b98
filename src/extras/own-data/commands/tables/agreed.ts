import {
  ConfigError,
  LabError,
  MAX_WORKERS,
  quoteValue,
  sum,
  type TableLayout,
} from '../../../../engine/index.ts'
import {
  counted,
  describeTables,
  type TableSource,
  tableSource,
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
import { choiceOf, wishesOf } from './choice.ts'
import { exampleAt, readTables } from './files.ts'

export interface Agreeing {
  /** of a trained model, whose weights only mean something with these scales and categories */
  layout?: TableLayout
  isLegacy?: boolean
  onProgress?(fraction: number): void
}

/** @throws LabError `dataset`, ConfigError */
export async function agreeOn(
  place: string,
  typed: TableFlagValues,
  { layout: fixed, isLegacy, onProgress }: Agreeing = {},
): Promise<TableSource> {
  const example = exampleAt(place)
  const words = {
    ...typed,
    label: typed.label ?? example?.label,
    owners: typed.owners ?? example?.owners,
  }
  const keep = [words.label, words.owners].filter((name) => name !== undefined)
  const files = await readTables(place, { ...wishesOf(words), keep, isLegacy, onProgress })
  const lines = [
    ...(example ? [`${example.title}. ${example.credit}. License: ${example.license.name}.`] : []),
    ...files.flatMap(({ name, notes }) => notes.map((note) => `${name}: ${note}`)),
  ]
  if (words.owners !== undefined && files.length > 1)
    throw new ConfigError([
      {
        field: '--owners',
        message: `got ${quoteValue(words.owners)}; allowed only with a single table. Of several, each is an owner's`,
      },
    ])
  const choice = choiceOf(words, files)
  const ownerColumn = (table: Table) =>
    createNameLookup(table.columns)(words.owners ?? '') as Column
  const people = words.owners === undefined ? null : ownersIn(ownerColumn(files[0]))
  const ownerOfRows = (table: Table) =>
    readCategoryCodes(ownerColumn(table), people ?? [], table.rows)
  // So many owners share workers anyway, and each may have too few rows to agree on anything.
  const areMany = people !== null && people.length > MAX_WORKERS
  const owned = (table: Table) =>
    selectTableRows(
      table,
      [...ownerOfRows(table).entries()].flatMap(([row, owner]) => (owner < 0 ? [] : [row])),
    )
  const all = !people
    ? files
    : areMany
      ? files.map(owned)
      : splitTableByOwner(files[0], ownerColumn(files[0]), people)
  if (files.length > MAX_WORKERS)
    throw new LabError(
      'dataset',
      `these are ${files.length} tables; at most ${MAX_WORKERS} can train, each as a worker`,
    )
  const ownerless = people ? files[0].rows - sum(all.map(({ rows }) => rows)) : 0
  if (ownerless > 0) lines.push(`Left out ${counted(ownerless, 'row')} without an owner.`)

  const ownersOf = areMany ? ownerOfRows : undefined
  const source = tableSource(all, choice, {
    layout: fixed,
    areOwned: people !== null || files.length > 1,
    ownersOf,
    ownerColumn: words.owners,
  })
  return { ...source, notes: [...lines, ...source.notes, ...describeTables(source)] }
}

/** Returns the different cells of a column, sorted. */
function ownersIn(column: Column): string[] {
  if (column.kind === 'category') return column.categories
  if (column.kind === 'number')
    return Array.from(new Set(column.values.filter((value) => !Number.isNaN(value)).sort()), String)
  const message = `got ${quoteValue(column.name)}, which has ${column.kind === 'date' ? 'dates' : 'no cells'}; allowed: a column with the names or numbers of owners`
  throw new ConfigError([{ field: '--owners', message }])
}
