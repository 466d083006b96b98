/* Tables that are all here as a source: they agree on their columns as tabs would. */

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
import type { Source } from './prepare.ts'

export type TableSource = Extract<Source, { modality: 'tabular' }> & {
  /** the rows with a target, of each table that takes part */
  tables: Table[]
}

interface Options {
  /** whether each table is an owner's; default: if there are several */
  areOwned?: boolean
  /**
   * for a single table of more owners than there can be workers: the owner of each of these rows
   */
  ownersOf?(table: Table): Int32Array
  /** the column that has said whose each row is */
  ownerColumn?: string
  /** of a trained model, whose weights only mean something with these scales and categories */
  layout?: TableLayout
  controls?: OptionNames
}

/** @throws LabError `dataset` if nothing can be learned from them */
export function tableSource(
  all: readonly Table[],
  choice: ColumnChoice,
  options: Options = {},
): TableSource {
  const { fit, members, layout: agreed } = agreeHere(all, choice)
  const { areOwned = all.length > 1, ownersOf, layout = agreed, controls } = options
  const tables = members.map((table) => selectLabeledRows(table, layout.label))
  const few = tables.filter(({ rows }) => rows < MIN_EXAMPLES).map(({ name }) => name)
  if (few.length > 0)
    throw new LabError(
      'dataset',
      `${formatNameList(few)}: fewer than ${MIN_EXAMPLES} rows have something to predict in “${layout.label.name}”, and each table needs so many`,
    )
  const unlabeled = sum(members.map(({ rows }) => rows)) - sum(tables.map(({ rows }) => rows))
  const why = isRegressionLayout(layout)
    ? 'is missing'
    : `is missing, or a class that no table has ${MIN_ROWS_PER_CATEGORY} times`
  const notes = [
    ...fit.exclusionNotes.map((sentence) => `${sentence} So it does not take part.`),
    ...(unlabeled > 0
      ? [`Left out ${counted(unlabeled, 'row')} whose ${layout.label.name} ${why}.`]
      : []),
    ...columnLines(fit, layout, options.ownerColumn),
    ...auditSpellings(
      members.map((table) => ({ name: table.name, outline: getTableOutline(table) })),
      layout,
    ),
    ...members.flatMap((table) =>
      auditTable(table, layout, controls).map((note) =>
        members.length > 1 ? `${table.name}: ${note}` : note,
      ),
    ),
  ]
  const ofRows =
    ownersOf?.(tables[0]) ??
    (areOwned
      ? tables.flatMap(({ rows }, owner) => new Array<number>(rows).fill(owner))
      : undefined)
  const owners = ofRows && Uint32Array.from(ofRows)
  const ownerCount = new Set(owners).size
  return {
    modality: 'tabular',
    layout,
    tables,
    notes,
    ownerCount,
    minRows: Math.min(...tables.map(({ rows }) => rows)),
    canMask: globalThis.crypto.subtle !== undefined,
    load: ({ partition, workers }) => ({
      parts: tables.map((table) => encodeTable(table, layout)),
      areShards: partition === 'owners' && workers === ownerCount && ownerCount === tables.length,
      owners,
    }),
  }
}

export const counted = (number: number, thing: string) =>
  `${number.toLocaleString('en-US')} ${thing}${number === 1 ? '' : 's'}`

/** Columns that are left out for the same reason share a line. */
function columnLines({ leftOut, used }: TableMatch, layout: TableLayout, owners = ''): string[] {
  const isLearned = createNameLookup(layout.columns)
  const idle = used
    .filter(({ name }) => !isLearned(name))
    .map(({ name }) => ({ name, reason: 'is the same in all rows' }))
  const reasons = new Map<string, string[]>()
  for (const { name, reason } of [...leftOut, ...idle])
    if (toNameKey(name) !== toNameKey(owners))
      reasons.set(reason, [...(reasons.get(reason) ?? []), name])
  return [...reasons].map(
    ([reason, names]) =>
      `Not used: ${listed(names)}${names.length > 1 ? '. Each' : ', which'} ${reason}.`,
  )
}

/** Says what is predicted from what. */
export function describeTables({ layout: { label, columns }, tables }: TableSource): string[] {
  const what =
    label.kind === 'category'
      ? `one of ${label.categories.length} classes: ${listed(label.categories)}`
      : 'a number'
  return [
    `Predicts ${label.name} (${what}) from ${counted(columns.length, 'column')}: ${listed(columns.map(({ name }) => name))}.`,
    `Rows: ${listed(
      tables.map(({ name, rows }) => `${name} ${rows.toLocaleString('en-US')}`),
      '; ',
    )}. A fifth is set aside to evaluate on.`,
  ]
}

const MAX_LISTED = 30

const listed = (names: readonly string[], between = ', ') =>
  `${names.slice(0, MAX_LISTED).join(between)}${names.length > MAX_LISTED ? ` and ${names.length - MAX_LISTED} more` : ''}`

/**
 * Agrees on a layout for tables that are all here, with the same result as tabs that have one each.
 * @throws LabError `dataset` if nothing can be learned from them
 */
export function agreeHere(
  tables: readonly Table[],
  choice: ColumnChoice,
): { fit: TableMatch; layout: TableLayout; members: Table[] } {
  const fit = matchTables(
    tables.map((table) => ({ name: table.name, outline: getTableOutline(table) })),
    choice,
  )
  const { wanted, problem } = fit
  if (!wanted) throw new LabError('dataset', String(problem))
  const members = fit.members.map((position) => tables[position])
  return {
    fit,
    members,
    layout: buildTableLayout(
      wanted,
      addTableSums(members.map((table) => computeTableSums(table, wanted))),
    ),
  }
}
