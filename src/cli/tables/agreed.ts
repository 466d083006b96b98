/* Reads people's tables, agrees on their columns as tabs would, and gives each worker its rows. */

import { concatBytes } from '@noble/hashes/utils.js'
import {
  agreeHere,
  byNameIn,
  type Column,
  ConfigError,
  codesAmong,
  dealtPositions,
  encodeTable,
  type Fit,
  imagesAt,
  keyOfName,
  LabError,
  type LabeledImages,
  labeledRows,
  MAX_WORKERS,
  MIN_OF_CATEGORY,
  MIN_PICTURES,
  named,
  predictsNumber,
  type RunConfig,
  rowsAt,
  setAside,
  shown,
  sum,
  type Table,
  type TableLayout,
  tablesByOwner,
} from '../../engine/index.ts'
import { choiceOf, listIn, type TableWords } from './choice.ts'
import { exampleAt, readTables } from './files.ts'

export interface AgreedTables {
  layout: TableLayout
  /** the rows with a label, of each file or owner that takes part */
  tables: Table[]
  /** who owns each row of all tables, numbered from 0; null if nobody does */
  owners: Uint32Array | null
  ownerCount: number
  /** what was read, used and left out */
  lines: string[]
}

export interface Agreeing {
  /** of a trained model, whose weights only mean something with these scales and categories */
  layout?: TableLayout
  onProgress?(fraction: number): void
}

const count = (number: number, thing: string) => `${number.toLocaleString('en-US')} ${thing}${number === 1 ? '' : 's'}`

/** @throws LabError `dataset`, ConfigError */
export async function agreeOn(place: string, typed: TableWords, { layout: fixed, onProgress }: Agreeing = {}): Promise<AgreedTables> {
  const example = exampleAt(place)
  const words = { ...typed, label: typed.label ?? example?.label, owners: typed.owners ?? example?.owners }
  const keep = [words.label, words.owners].filter((name) => name !== undefined)
  const files = await readTables(place, { keep, missing: listIn(words.missing), sheet: words.sheet, onProgress })
  const lines = [
    ...(example ? [`${example.title}. ${example.credit}. License: ${example.license.name}.`] : []),
    ...files.flatMap(({ name, notes }) => notes.map((note) => `${name}: ${note}`)),
  ]
  if (words.owners !== undefined && files.length > 1)
    throw new ConfigError([
      { field: '--owners', message: `got ${shown(words.owners)}; allowed only with a single table. Of several, each is an owner's` },
    ])
  const choice = choiceOf(words, files)
  const ownerColumn = (table: Table) => byNameIn(table.columns)(words.owners ?? '') as Column
  const people = words.owners === undefined ? null : ownersIn(ownerColumn(files[0]))
  const ownerOfRows = (table: Table) => codesAmong(ownerColumn(table), people ?? [], table.rows)
  // So many owners share workers anyway, and each may have too few rows to agree on anything.
  const areMany = people !== null && people.length > MAX_WORKERS
  const owned = (table: Table) =>
    rowsAt(
      table,
      [...ownerOfRows(table).entries()].flatMap(([row, owner]) => (owner < 0 ? [] : [row])),
    )
  const all = !people ? files : areMany ? files.map(owned) : tablesByOwner(files[0], ownerColumn(files[0]), people)
  if (files.length > MAX_WORKERS)
    throw new LabError('dataset', `these are ${files.length} tables; at most ${MAX_WORKERS} can train, each as a worker`)
  const ownerless = people ? files[0].rows - sum(all.map(({ rows }) => rows)) : 0
  if (ownerless > 0) lines.push(`Left out ${count(ownerless, 'row')} without an owner.`)

  const { fit, members, layout: agreed } = agreeHere(all, choice)
  const layout = fixed ?? agreed
  const tables = members.map((table) => labeledRows(table, layout.label))
  const few = tables.filter(({ rows }) => rows < MIN_PICTURES).map(({ name }) => name)
  if (few.length > 0)
    throw new LabError(
      'dataset',
      `${named(few)}: fewer than ${MIN_PICTURES} rows have something to predict in “${layout.label.name}”, and each table needs so many`,
    )
  const unlabeled = sum(members.map(({ rows }) => rows)) - sum(tables.map(({ rows }) => rows))
  const why = predictsNumber(layout) ? 'is missing' : `is missing, or a class that no table has ${MIN_OF_CATEGORY} times`
  lines.push(...fit.outside.map((sentence) => `${sentence} So it does not take part.`))
  if (unlabeled > 0) lines.push(`Left out ${count(unlabeled, 'row')} whose ${layout.label.name} ${why}.`)
  lines.push(...columnLines(fit, layout, words.owners), ...runLines(layout, tables))

  if (!people && files.length === 1) return { layout, tables, lines, owners: null, ownerCount: 0 }
  const owners = areMany ? ownerOfRows(tables[0]) : tables.flatMap(({ rows }, owner) => new Array<number>(rows).fill(owner))
  return { layout, tables, lines, owners: Uint32Array.from(owners), ownerCount: new Set(owners).size }
}

/** Returns the different cells of a column, sorted. */
function ownersIn(column: Column): string[] {
  if (column.kind === 'category') return column.categories
  if (column.kind === 'number') return Array.from(new Set(column.values.filter((value) => !Number.isNaN(value)).sort()), String)
  const message = `got ${shown(column.name)}, which has ${column.kind === 'date' ? 'dates' : 'no cells'}; allowed: a column with the names or numbers of owners`
  throw new ConfigError([{ field: '--owners', message }])
}

/** The positions of each table's rows among those of all. */
function positionsIn(tables: readonly Table[]): number[][] {
  let next = 0
  return tables.map(({ rows }) => Array.from({ length: rows }, () => next++))
}

/** Columns that are left out for the same reason share a line. */
function columnLines({ leftOut, used }: Fit, layout: TableLayout, owners = ''): string[] {
  const isLearned = byNameIn(layout.columns)
  const idle = used.filter(({ name }) => !isLearned(name)).map(({ name }) => ({ name, reason: 'is the same in all rows' }))
  const reasons = new Map<string, string[]>()
  for (const { name, reason } of [...leftOut, ...idle])
    if (keyOfName(name) !== keyOfName(owners)) reasons.set(reason, [...(reasons.get(reason) ?? []), name])
  return [...reasons].map(([reason, names]) => `Not used: ${listed(names)}${names.length > 1 ? '. Each' : ', which'} ${reason}.`)
}

function runLines({ label, columns }: TableLayout, tables: readonly Table[]): string[] {
  const what = label.kind === 'category' ? `one of ${label.categories.length} classes: ${listed(label.categories)}` : 'a number'
  return [
    `Predicts ${label.name} (${what}) from ${count(columns.length, 'column')}: ${listed(columns.map(({ name }) => name))}.`,
    `Rows: ${listed(
      tables.map(({ name, rows }) => `${name} ${rows.toLocaleString('en-US')}`),
      '; ',
    )}. A fifth is set aside to evaluate on.`,
  ]
}

const MAX_LISTED = 30

const listed = (names: readonly string[], between = ', ') =>
  `${names.slice(0, MAX_LISTED).join(between)}${names.length > MAX_LISTED ? ` and ${names.length - MAX_LISTED} more` : ''}`

/** The rows of a run. */
export interface DealtRows {
  /** by rank */
  shards: LabeledImages[]
  /** Returns the rows on which the run evaluates, of each table. */
  setAside(): Table[]
}

/**
 * Gives each owner a worker, if the partition is `owners` and the numbers fit. Otherwise all rows are dealt as the partition says.
 * @throws LabError `dataset` if there are too few rows
 */
export function dealRows({ layout, tables, owners, ownerCount }: AgreedTables, config: RunConfig): DealtRows {
  if (config.partition === 'owners' && !owners)
    throw new LabError(
      'partition',
      'partition: got owners, but nothing says whose these rows are. Name a column of owners, or choose another partition',
    )
  const encoded = tables.map((table) => encodeTable(table, layout))
  const ofTables = positionsIn(tables)
  const isOwn = config.partition === 'owners' && config.workers === ownerCount && ownerCount === tables.length
  const pooled = isOwn ? null : joined(encoded)
  const dealt = pooled ? dealtPositions(pooled.labels, config, owners ?? undefined) : ofTables
  const shards = pooled ? dealt.map((positions) => imagesAt(pooled, positions)) : encoded
  const aside = () => new Set(shards.flatMap(({ labels }, rank) => [...setAside(labels, config, rank)].map((row) => dealt[rank][row])))
  return {
    shards,
    setAside() {
      const isAside = aside()
      return tables.map((table, i) =>
        rowsAt(
          table,
          [...ofTables[i].keys()].filter((row) => isAside.has(ofTables[i][row])),
        ),
      )
    },
  }
}

function joined(parts: readonly LabeledImages[]): LabeledImages {
  if (parts.length === 1) return parts[0]
  return { images: concatBytes(...parts.map(({ images }) => images)), labels: concatBytes(...parts.map(({ labels }) => labels)) }
}
