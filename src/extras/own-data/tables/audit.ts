/*
 * What an owner should know before trusting a model of its table: cells that are imputed or
 * clipped, classes that are spelled in two ways, and columns that leak the target. It is worked out
 * where the rows are, and sent nowhere.
 */

import {
  dequantizeFeature,
  didYouMean,
  meanOf,
  named,
  quoteValue,
  randomStream,
  shortened,
  shuffle,
  sum,
  type TableLayout,
} from '../../../engine/index.ts'
import type { NamedOutline, Wanted, WantedColumn } from './fit.ts'
import { bulkOf, sampledRows, sentinelIn } from './outliers.ts'
import { MIN_OF_CATEGORY, outlineOf } from './outline.ts'
import { labeledRows, labelsIn } from './sums.ts'
import {
  byNameIn,
  type Column,
  type Controls,
  codesAmong,
  flagControls,
  keyOfName,
  numbersOf,
  rowsAt,
  type Table,
} from './table.ts'
import { conversion } from './units.ts'

/** Returns warnings about a table that a run learns from. */
export function auditTable(
  table: Table,
  { label, columns }: Wanted,
  controls = flagControls,
): string[] {
  const [find, outlined] = [byNameIn(table.columns), byNameIn(outlineOf(table).columns)]
  const rare = `these categories are too rare to learn (a table needs ${MIN_OF_CATEGORY} rows of each), and count as missing`
  return [
    ...relations(
      labeledRows(rowsAt(table, shuffle(sampledRows(table.rows), randomStream(0, 'audit'))), label),
      { label, columns },
      controls,
    ),
    ...[label, ...columns].flatMap(({ name }) =>
      oddValues(find(name), name === label.name, controls),
    ),
    ...columns.flatMap(({ name }) =>
      outlined(name)?.isId ? [`${name} is used, although it seems to number the rows.`] : [],
    ),
    ...cellNotes(table, columns, rare),
  ]
}

/** Names the model's columns that new rows lack, with the nearest names that they have instead. */
export function missingColumns(table: Table, { columns }: Pick<TableLayout, 'columns'>): string[] {
  const [find, learned] = [byNameIn(table.columns), byNameIn(columns)]
  const others = table.columns.map(({ name }) => name).filter((name) => !learned(name))
  return columns.flatMap(({ name }) =>
    find(name)
      ? []
      : `There is no column ${name}, so it counts as unknown${didYouMean(name, others) || '.'}`,
  )
}

/** Returns sentences on what a model cannot use of new rows. */
export function auditNewRows(table: Table, { columns }: TableLayout): string[] {
  const find = byNameIn(table.columns)
  const reach = dequantizeFeature(255)
  const notes = columns.flatMap((column) => {
    const { name } = column
    if (!find(name) || column.kind === 'category') return []
    const far = numbersOf(find(name), table.rows, column.unit).find(
      (value) => Math.abs(value - column.mean) > reach * column.deviation,
    )
    return far === undefined
      ? []
      : [
          `In ${name}, ${far} is far from all that the model has seen, and is clipped to ${reach} standard deviations.`,
        ]
  })
  return [
    ...missingColumns(table, { columns }),
    ...notes,
    ...cellNotes(table, columns, 'these are new to the model, and count as unknown'),
  ]
}

function cellNotes(
  { rows, columns: own }: Table,
  columns: readonly WantedColumn[],
  aboutUnknown: string,
): string[] {
  const find = byNameIn(own)
  const [notes, gaps]: string[][] = [[], []]
  for (const wanted of columns) {
    const column = find(wanted.name)
    if (!column) continue
    let missing = 0
    if (wanted.kind === 'category') {
      const unknown = new Set<string>()
      codesAmong(column, wanted.categories, rows).forEach((code, row) => {
        if (code >= 0) return
        const cell =
          'codes' in column
            ? column.categories[column.codes[row]]
            : 'values' in column
              ? column.values[row]
              : undefined
        if (cell === undefined || Number.isNaN(cell)) missing++
        else unknown.add(shortened(String(cell)))
      })
      if (unknown.size > 0)
        notes.push(`In ${wanted.name}, ${aboutUnknown}: ${named([...unknown])}.`)
    } else {
      for (const value of numbersOf(column, rows, wanted.unit)) if (Number.isNaN(value)) missing++
      const unit = 'unit' in column ? column.unit : undefined
      const factor = conversion(unit, wanted.unit)
      if (factor !== 1)
        notes.push(
          `${wanted.name} is in ${unit}, which ${factor ? 'is' : 'cannot be'} converted to ${wanted.unit}.`,
        )
    }
    if (missing > 0) gaps.push(`${missing.toLocaleString('en-US')} in ${wanted.name}`)
  }
  return gaps.length > 0
    ? [...notes, `Missing cells are imputed with the mean of their column: ${named(gaps)}.`]
    : notes
}

function oddValues(column: Column | undefined, isTarget: boolean, controls: Controls): string[] {
  if (column?.kind !== 'number') return []
  const { name, values } = column
  const advice = `If that stands for a missing value, say so with ${controls.missing}.`
  const sentinel = sentinelIn(values)
  if (sentinel !== undefined)
    return [
      `${name} has ${sentinel} in ${values.filter((value) => value === sentinel).length} rows, apart from all other values. ${advice}`,
    ]
  const { low, high, far, areSlips } = bulkOf(values)
  const effect = isTarget
    ? 'They count in full, and weigh heavily in R² and RMSE.'
    : areSlips
      ? 'They are clipped, and do not count for its scale.'
      : `So many count as a long tail, which is clipped at ${dequantizeFeature(255)} standard deviations. If they are mistakes, correct them.`
  return far.length === 0
    ? []
    : [
        `${name} is mostly from ${low} to ${high}, but has outliers: ${named(far.map(String))}. ${effect}`,
      ]
}

/** Fewer rows show any relation by chance. */
const MIN_ROWS = 40
/** A column leaks if it leaves less than this share of the target's variation. */
const MAX_UNEXPLAINED = 0.01
const MAX_CODES = 100

/** Looks at each column's relation to the target, in rows of random order. */
function relations(sample: Table, { label, columns }: Wanted, controls: Controls): string[] {
  if (sample.rows < MIN_ROWS) return []
  const targets = [...labelsIn(sample, label)]
  const isClass = label.kind === 'category'
  const distance = (a: number, b: number) => (isClass ? Number(a !== b) : (a - b) * (a - b))
  const variation = (rows: readonly number[]) =>
    sum(rows.slice(1).map((row, i) => distance(targets[row], targets[rows[i]])))
  const byChance = variation([...targets.keys()])
  const classes = isClass ? new Set(targets).size : 0
  if (byChance <= 5 * classes) return []
  const find = byNameIn(sample.columns)
  // Ranks, so that a single large target makes no jump.
  const ranks = new Map(targets.toSorted((a, b) => a - b).map((target, rank) => [target, rank]))
  const effects = targets.map((target) =>
    isClass ? Number(target === targets[0]) : Number(ranks.get(target)),
  )
  return columns.flatMap((column) => {
    // Whether a cell is missing can leak too.
    const values = Array.from(
      labelsIn({ ...sample, columns: [find(column.name) ?? []].flat() }, column),
      (value) => (Number.isNaN(value) ? -Number.MAX_VALUE : value),
    )
    const sorted = [...values.keys()].sort((a, b) => values[a] - values[b])
    const groups: number[][] = []
    for (const row of sorted)
      if (values[row] === values[groups.at(-1)?.[0] ?? -1]) groups[groups.length - 1].push(row)
      else groups.push([row])
    const areFew = 5 * groups.length <= sample.rows
    // Neighbors in this column have the same target (von Neumann's ratio).
    const left = areFew ? sum(groups.map(variation)) : variation(sorted) - classes
    if (columns.length > 1 && left < MAX_UNEXPLAINED * byChance)
      return [
        `The column “${column.name}” predicts “${label.name}” almost perfectly. If it is not known beforehand, that is target leakage: leave it out.`,
      ]
    const mayBeCodes =
      column.kind === 'number' &&
      !find(column.name)?.isTyped &&
      areFew &&
      groups.length <= MAX_CODES &&
      values.every(Number.isInteger)
    return mayBeCodes && zigzags(groups.map((rows) => rows.map((row) => effects[row])))
      ? [
          `${column.name} counts as an amount, but ${label.name} jumps up and down along it. If its numbers are codes, make it a category with ${controls.types}.`,
        ]
      : []
  })
}

/** Whether the means of neighboring groups both rise and fall by more than 3.5 standard errors. */
function zigzags(groups: readonly number[][]): boolean {
  const means = groups.map((own) => meanOf(own))
  const variance = meanOf(
    groups.flatMap((own, i) => own.map((value) => (value - means[i]) * (value - means[i]))),
  )
  const steps = groups
    .slice(1)
    .map(
      (own, i) =>
        (means[i + 1] - means[i]) / Math.sqrt(variance * (1 / own.length + 1 / groups[i].length)),
    )
  return steps.some((step) => step > 3.5) && steps.some((step) => step < -3.5)
}

const SYNONYMS = [
  /^(?:yes|y|true|ja|oui|1)$/,
  /^(?:no|n|false|nein|non|0)$/,
  /^(?:male|m|man)$/,
  /^(?:female|f|woman)$/,
  /^pos(?:itive)?$/,
  /^neg(?:ative)?$/,
]

/** Returns warnings about categories that may be one, within a table or between owners. */
export function auditSpellings(
  tables: readonly NamedOutline[],
  { label, columns }: Wanted,
): string[] {
  const finders = tables.map(({ outline }) => byNameIn(outline.columns))
  return [label, ...columns].flatMap((column) => {
    if (column.kind !== 'category') return []
    const seen = new Map<string, string>()
    const pairs = column.categories.flatMap((name) => {
      const bare = keyOfName(name)
        .normalize('NFKD')
        .replace(/[\u0300-\u036f]|(?<=\p{L})[.'’-](?=\p{L})|\.$/gu, '')
      // Plurals, doubled letters and swapped letters.
      const letters = /^[a-z]{4,}$/.test(bare)
        ? [...bare.replace(/s$/, '').replace(/(.)\1/g, '$1')]
        : [bare]
      const key = String(
        SYNONYMS.find((words) => words.test(bare)) ??
          (letters.length > 5 ? letters.sort() : letters).join(''),
      )
      const other = seen.get(key)
      seen.set(key, name)
      return other === undefined ? [] : [`${quoteValue(other)} and ${quoteValue(name)}`]
    })
    if (pairs.length > 0)
      return [
        `In ${column.name}, these count as different: ${named(pairs)}. If they mean the same, spell them alike.`,
      ]
    const own = finders.map((find) => find(column.name)?.categories?.map(keyOfName) ?? [])
    const apart = own.findIndex(
      (keys, i) =>
        keys.length > 1 &&
        own.every((others, k) => k === i || !keys.some((key) => others.includes(key))),
    )
    return tables.length > 1 && apart >= 0
      ? [
          `In ${column.name}, ${tables[apart].name} has no value in common with the others. Check that all spell them alike.`,
        ]
      : []
  })
}
