/*
 * Makes a data source of tables that are all in this process, for a simulated run. They agree on a
 * layout (the columns with their scales and categories) just as the tabs of a room would. The
 * source's own layout is exact, and serves for notes. A run with differential privacy gets another
 * one from `measureWithNoise`.
 */

import {
  computeStatisticsRho,
  findDifferentialPrivacy,
  formatNameList,
  isRegressionLayout,
  LabError,
  MIN_EXAMPLES,
  parseTableLayout,
  type ResolveOptions,
  type RunConfig,
  randomStream,
  secretStream,
  sum,
  type TableLayout,
} from '../../../engine/index.ts'
import { auditSpellings, auditTable } from '../tables/audit.ts'
import type { ColumnChoice } from '../tables/column-choice.ts'
import { encodeTable } from '../tables/encode.ts'
import { matchTables, type TableMatch } from '../tables/match-tables.ts'
import { type AgreedLayout, measureNoisyLayout } from '../tables/noisy/layout.ts'
import { askLocalOwners } from '../tables/noisy/questions.ts'
import { getTableOutline, MIN_ROWS_PER_CATEGORY } from '../tables/outline.ts'
import { getTableSchema } from '../tables/schema.ts'
import {
  addTableSums,
  buildTableLayout,
  computeTableSums,
  selectLabeledRows,
} from '../tables/sums.ts'
import { createNameLookup, type OptionNames, type Table, toNameKey } from '../tables/table.ts'
import type { ExamplePool } from './partition-examples.ts'
import type { UserDataSource } from './prepare.ts'

export type TableSource = Extract<UserDataSource, { modality: 'tabular' }> & {
  /** the tables that take part */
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
  const { areOwned = allTables.length > 1, getRowOwners, optionNames } = options
  const { missing } = agreedLayout
  const layout = { ...(options.layout ?? agreedLayout), ...(missing && { missing }) }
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
  const listOwners = (labeledTables: readonly Table[]) => {
    if (getRowOwners) return Uint32Array.from(getRowOwners(labeledTables[0]))
    if (!areOwned) return undefined
    return Uint32Array.from(
      labeledTables.flatMap(({ rows }, owner) => new Array<number>(rows).fill(owner)),
    )
  }
  const ownerCount = new Set(listOwners(tables)).size
  const load = ({ table: layoutJson, partition, workers }: RunConfig): ExamplePool => {
    const runLayout = parseTableLayout(layoutJson) ?? layout
    const labeledTables = participatingTables.map((table) =>
      selectLabeledRows(table, runLayout.label),
    )
    return {
      parts: labeledTables.map((table) => encodeTable(table, runLayout)),
      areShards: partition === 'owners' && workers === ownerCount && ownerCount === tables.length,
      owners: listOwners(labeledTables),
    }
  }
  const measureWithNoise = (config: RunConfig, resolveOptions: ResolveOptions) => {
    const noisy = agreeOnLayoutLocally(participatingTables, columnChoice, config, resolveOptions)
    return { layout: noisy.layout, notes: noisy.notes }
  }
  return {
    modality: 'tabular',
    layout,
    tables: participatingTables,
    notes,
    ownerCount,
    // The masks of secure aggregation need WebCrypto.
    canMask: globalThis.crypto.subtle !== undefined,
    load,
    ...(!options.layout && { measureWithNoise }),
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
      tables.map(
        (table) => `${table.name} ${selectLabeledRows(table, label).rows.toLocaleString('en-US')}`,
      ),
      '; ',
    )}. About a fifth is set aside to evaluate on.`,
  ]
}

const MAX_LISTED_NAMES = 30

const joinNames = (names: readonly string[], separator = ', ') =>
  `${names.slice(0, MAX_LISTED_NAMES).join(separator)}${names.length > MAX_LISTED_NAMES ? ` and ${names.length - MAX_LISTED_NAMES} more` : ''}`

/**
 * Computes the layout of local tables, with the same result as tabs that have one each.
 * @param config the run for which it is; with differential privacy, the statistics get noise
 * @throws LabError `dataset` if nothing can be learned from them
 */
export function agreeOnLayoutLocally(
  tables: readonly Table[],
  columnChoice: ColumnChoice,
  config?: Pick<RunConfig, 'privacy' | 'repeatableNoise' | 'seed'>,
  { targetEpsilon, isSimulated = true }: ResolveOptions = {},
): AgreedLayout & { match: TableMatch; members: Table[] } {
  const hasNoise = config !== undefined && findDifferentialPrivacy(config) !== null
  const describeTable = hasNoise ? getTableSchema : getTableOutline
  const match = matchTables(
    tables.map((table) => ({ name: table.name, outline: describeTable(table) })),
    columnChoice,
  )
  const { selection, problem } = match
  if (!selection) throw new LabError('dataset', String(problem))
  const members = match.members.map((position) => tables[position])
  if (!hasNoise) {
    const sums = addTableSums(members.map((table) => computeTableSums(table, selection)))
    return { match, members, layout: buildTableLayout(selection, sums), notes: [] }
  }
  const isPublic = isSimulated && config.repeatableNoise
  const owners = members.map((table, rank) => ({
    table,
    random: isPublic ? randomStream(config.seed, 'table statistics', rank) : secretStream(),
  }))
  const noise = { rho: computeStatisticsRho(targetEpsilon), isPublic }
  return {
    match,
    members,
    ...askLocalOwners(measureNoisyLayout(selection, noise, owners.length), owners),
  }
}
