/*
 * Writes the warnings that an owner should see before trusting a model of its table: cells that are
 * imputed or clipped, classes that are spelled in two ways, and columns that leak the target. The
 * audit runs where the rows are, and its results are not sent to anybody.
 */

import {
  computeMean,
  dequantizeFeature,
  didYouMean,
  formatNameList,
  quoteValue,
  randomStream,
  shuffle,
  sum,
  type TableLayout,
  truncateText,
} from '../../../engine/index.ts'
import type { ColumnSelection, NamedOutline, SelectedColumn } from './match-tables.ts'
import { findOutliers, findSentinel, sampleRowIndices } from './outliers.ts'
import { getTableOutline, MIN_ROWS_PER_CATEGORY } from './outline.ts'
import { readLabelColumn, selectLabeledRows } from './sums.ts'
import {
  type Column,
  createNameLookup,
  flagOptionNames,
  type OptionNames,
  readCategoryCodes,
  readColumnNumbers,
  selectTableRows,
  type Table,
  toNameKey,
} from './table.ts'
import { findConversionFactor } from './units.ts'

/** Returns warnings about a table that a run learns from. */
export function auditTable(
  table: Table,
  { label, columns }: ColumnSelection,
  optionNames = flagOptionNames,
): string[] {
  const findColumn = createNameLookup(table.columns)
  // A table's outline describes its columns without their cells.
  const findOutlinedColumn = createNameLookup(getTableOutline(table).columns)
  const sampleRows = shuffle(sampleRowIndices(table.rows), randomStream(0, 'audit'))
  const sample = selectLabeledRows(selectTableRows(table, sampleRows), label)
  const rareCategoryText = `these categories are too rare to learn (a table needs ${MIN_ROWS_PER_CATEGORY} rows of each), and count as missing`
  return [
    ...auditTargetRelations(sample, { label, columns }, optionNames),
    ...[label, ...columns].flatMap(({ name }) =>
      auditExtremeValues(findColumn(name), name === label.name, optionNames),
    ),
    ...columns.flatMap(({ name }) =>
      findOutlinedColumn(name)?.isId
        ? [`${name} is used, although it seems to number the rows.`]
        : [],
    ),
    ...auditCells(table, columns, rareCategoryText),
  ]
}

/**
 * Returns a warning for each column of the model that new rows lack, and suggests a similar name.
 */
export function auditMissingColumns(
  table: Table,
  { columns }: Pick<TableLayout, 'columns'>,
): string[] {
  const findColumn = createNameLookup(table.columns)
  const findModelColumn = createNameLookup(columns)
  const unusedNames = table.columns.map(({ name }) => name).filter((name) => !findModelColumn(name))
  return columns.flatMap(({ name }) =>
    findColumn(name)
      ? []
      : `There is no column ${name}, so it counts as unknown${didYouMean(name, unusedNames) || '.'}`,
  )
}

const isFraction = (value: number) => value !== 0 && Math.abs(value) < 1

/**
 * Returns warnings about the cells of new rows that are missing, clipped or unknown to the model.
 */
export function auditNewRows(table: Table, { columns }: TableLayout): string[] {
  const findColumn = createNameLookup(table.columns)
  // Features are stored as bytes, so the largest byte is where they are clipped.
  const clipDeviations = dequantizeFeature(255)
  const notes = columns.flatMap((column) => {
    const { name } = column
    const newColumn = findColumn(name)
    if (!newColumn || column.kind === 'category') return []
    const values = readColumnNumbers(newColumn, table.rows, column.unit)
    const unit = 'unit' in newColumn ? newColumn.unit : undefined
    const typicalSize = Math.abs(column.mean) + column.deviation
    if (
      unit === '%' &&
      !column.unit &&
      typicalSize <= 1 &&
      values.some((value) => Math.abs(value) > 1)
    )
      return `${name} has percentages, but the model seems to have learned from fractions. Write 0.5 for 50%.`
    const mayBeFractions = values.some(isFraction) && !values.some((value) => Math.abs(value) > 1)
    if (!unit && column.unit === '%' && typicalSize > 1 && mayBeFractions)
      return `${name} has plain numbers, which count as percentages, as in training. If 0.5 means a half, write 50%.`
    const clippedValue = values.find(
      (value) => Math.abs(value - column.mean) > clipDeviations * column.deviation,
    )
    return clippedValue === undefined
      ? []
      : [
          `In ${name}, ${clippedValue} is far from all that the model has seen, and is clipped to ${clipDeviations} standard deviations.`,
        ]
  })
  return [
    ...auditMissingColumns(table, { columns }),
    ...notes,
    ...auditCells(table, columns, 'these are new to the model, and count as unknown'),
  ]
}

/**
 * Returns warnings about unknown categories, converted units and imputed cells.
 * @param unknownCategoryText the clause that introduces the list of unknown categories
 */
function auditCells(
  { rows, columns: tableColumns }: Table,
  columns: readonly SelectedColumn[],
  unknownCategoryText: string,
): string[] {
  const findColumn = createNameLookup(tableColumns)
  const notes: string[] = []
  const missingCountTexts: string[] = []
  for (const modelColumn of columns) {
    const column = findColumn(modelColumn.name)
    if (!column) continue
    let missingCount = 0
    if (modelColumn.kind === 'category') {
      const unknownCategories = new Set<string>()
      readCategoryCodes(column, modelColumn.categories, rows).forEach((code, row) => {
        if (code >= 0) return
        const cell = readCell(column, row)
        if (cell === undefined || Number.isNaN(cell)) missingCount++
        else unknownCategories.add(truncateText(String(cell)))
      })
      if (unknownCategories.size > 0)
        notes.push(
          `In ${modelColumn.name}, ${unknownCategoryText}: ${formatNameList([...unknownCategories])}.`,
        )
    } else {
      for (const value of readColumnNumbers(column, rows, modelColumn.unit))
        if (Number.isNaN(value)) missingCount++
      const unit = 'unit' in column ? column.unit : undefined
      const factor = findConversionFactor(unit, modelColumn.unit)
      if (factor !== 1)
        notes.push(
          `${modelColumn.name} is in ${unit}, which ${factor ? 'is' : 'cannot be'} converted to ${modelColumn.unit}.`,
        )
    }
    if (missingCount > 0)
      missingCountTexts.push(`${missingCount.toLocaleString('en-US')} in ${modelColumn.name}`)
  }
  return missingCountTexts.length > 0
    ? [
        ...notes,
        `Missing cells are imputed with the mean of their column: ${formatNameList(missingCountTexts)}.`,
      ]
    : notes
}

function readCell(column: Column, row: number): string | number | undefined {
  if ('codes' in column) return column.categories[column.codes[row]]
  return 'values' in column ? column.values[row] : undefined
}

/** Returns a warning if a numeric column has outliers, or a sentinel such as -999. */
function auditExtremeValues(
  column: Column | undefined,
  isTarget: boolean,
  optionNames: OptionNames,
): string[] {
  if (column?.kind !== 'number') return []
  const { name, values } = column
  const advice = `If that stands for a missing value, say so with ${optionNames.missing}.`
  const sentinel = findSentinel(values)
  if (sentinel !== undefined)
    return [
      `${name} has ${sentinel} in ${values.filter((value) => value === sentinel).length} rows, apart from all other values. ${advice}`,
    ]
  const { low, high, outliers, areTypos } = findOutliers(values)
  let effect = `So many count as a long tail, which is clipped at ${dequantizeFeature(255)} standard deviations. If they are mistakes, correct them.`
  if (isTarget) effect = 'They count in full, and weigh heavily in R² and RMSE.'
  else if (areTypos) effect = 'They are clipped, and do not count for its scale.'
  return outliers.length === 0
    ? []
    : [
        `${name} is mostly from ${low} to ${high}, but has outliers: ${formatNameList(outliers.map(String))}. ${effect}`,
      ]
}

/** The number of standard errors by which the means of two groups must differ to count as a jump. */
const MIN_JUMP_Z_SCORE = 3.5
/** A column is compared group by group if it has at least this many rows for each of its values. */
const MIN_ROWS_PER_GROUP = 5
/**
 * The target's variation (see `auditTargetRelations`) must exceed this for each of its classes, or
 * no leak can be detected.
 */
const MIN_VARIATION_PER_CLASS = 5
/** With fewer rows, a column could predict the target by chance. */
const MIN_RELATION_ROWS = 40
/** A column leaks the target if it leaves less than this share of its variation unexplained. */
const MAX_UNEXPLAINED_SHARE = 0.01
/** A numeric column with more distinct values is not suspected of holding category codes. */
const MAX_CATEGORY_CODES = 100

/**
 * Warns of columns that leak the target, and of numeric columns that seem to hold category codes.
 * Variation is the sum of distances between the targets of consecutive rows. It drops nearly to 0
 * if the rows are sorted by a column that determines the target.
 * @param sample rows in random order
 */
function auditTargetRelations(
  sample: Table,
  { label, columns }: ColumnSelection,
  optionNames: OptionNames,
): string[] {
  if (sample.rows < MIN_RELATION_ROWS) return []
  const targets = [...readLabelColumn(sample, label)]
  const isClassification = label.kind === 'category'
  const measureDistance = (a: number, b: number) =>
    isClassification ? Number(a !== b) : (a - b) * (a - b)
  const measureVariation = (rows: readonly number[]) =>
    sum(rows.slice(1).map((row, i) => measureDistance(targets[row], targets[rows[i]])))
  const baselineVariation = measureVariation([...targets.keys()])
  const classCount = isClassification ? new Set(targets).size : 0
  if (baselineVariation <= MIN_VARIATION_PER_CLASS * classCount) return []
  const findColumn = createNameLookup(sample.columns)
  // Numeric targets are replaced by ranks, so that a single outlier does not look like a jump.
  const ranks = new Map(targets.toSorted((a, b) => a - b).map((target, rank) => [target, rank]))
  const targetScores = targets.map((target) =>
    isClassification ? Number(target === targets[0]) : Number(ranks.get(target)),
  )
  return columns.flatMap((column) => {
    // Missing cells form a group of their own, because missingness can leak the target too.
    const values = Array.from(
      readLabelColumn({ ...sample, columns: [findColumn(column.name) ?? []].flat() }, column),
      (value) => (Number.isNaN(value) ? -Number.MAX_VALUE : value),
    )
    const sortedRows = [...values.keys()].sort((a, b) => values[a] - values[b])
    // A group is the rows that have the same value in this column.
    const groups: number[][] = []
    for (const row of sortedRows)
      if (values[row] === values[groups.at(-1)?.[0] ?? -1]) groups[groups.length - 1].push(row)
      else groups.push([row])
    const hasFewValues = MIN_ROWS_PER_GROUP * groups.length <= sample.rows
    // Von Neumann's ratio test: do rows with neighboring values have the same target?
    const unexplainedVariation = hasFewValues
      ? sum(groups.map(measureVariation))
      : measureVariation(sortedRows) - classCount
    if (columns.length > 1 && unexplainedVariation < MAX_UNEXPLAINED_SHARE * baselineVariation)
      return [
        `The column “${column.name}” predicts “${label.name}” almost perfectly. If it is not known beforehand, that is target leakage: leave it out.`,
      ]
    const mayBeCodes =
      column.kind === 'number' &&
      !findColumn(column.name)?.isTyped &&
      hasFewValues &&
      groups.length <= MAX_CATEGORY_CODES &&
      values.every(Number.isInteger)
    return mayBeCodes && hasZigzagMeans(groups.map((rows) => rows.map((row) => targetScores[row])))
      ? [
          `${column.name} counts as an amount, but ${label.name} jumps up and down along it. If its numbers are codes, make it a category with ${optionNames.types}.`,
        ]
      : []
  })
}

/** Returns whether the means of neighboring groups jump both up and down. */
function hasZigzagMeans(groups: readonly number[][]): boolean {
  const means = groups.map((group) => computeMean(group))
  const variance = computeMean(
    groups.flatMap((group, i) => group.map((value) => (value - means[i]) * (value - means[i]))),
  )
  const zScores = groups
    .slice(1)
    .map(
      (group, i) =>
        (means[i + 1] - means[i]) / Math.sqrt(variance * (1 / group.length + 1 / groups[i].length)),
    )
  return (
    zScores.some((zScore) => zScore > MIN_JUMP_Z_SCORE) &&
    zScores.some((zScore) => zScore < -MIN_JUMP_Z_SCORE)
  )
}

const SYNONYM_PATTERNS = [
  /^(?:yes|y|true|ja|oui|1)$/,
  /^(?:no|n|false|nein|non|0)$/,
  /^(?:male|m|man)$/,
  /^(?:female|f|woman)$/,
  /^pos(?:itive)?$/,
  /^neg(?:ative)?$/,
]

/**
 * Returns warnings about categories that may be two spellings of one, within a table or across
 * tables, and about percentages that only some tables mark as such.
 */
export function auditSpellings(
  tables: readonly NamedOutline[],
  { label, columns }: ColumnSelection,
): string[] {
  const columnFinders = tables.map(({ outline }) => createNameLookup(outline.columns))
  return [label, ...columns].flatMap((column) => {
    if (column.kind !== 'category')
      return column.unit === '%' ? auditPercentSigns(column.name, tables) : []
    const categoryByKey = new Map<string, string>()
    const similarPairs = column.categories.flatMap((name) => {
      // The plain name has no accents, no punctuation between letters, and no final period.
      const plainName = toNameKey(name)
        .normalize('NFKD')
        .replace(/[\u0300-\u036f]|(?<=\p{L})[.'’-](?=\p{L})|\.$/gu, '')
      // The key ignores plurals, doubled letters and, in long words, the order of the letters.
      const letters = /^[a-z]{4,}$/.test(plainName)
        ? [...plainName.replace(/s$/, '').replace(/(.)\1/g, '$1')]
        : [plainName]
      const key = String(
        SYNONYM_PATTERNS.find((words) => words.test(plainName)) ??
          (letters.length > 5 ? letters.sort() : letters).join(''),
      )
      const earlierSpelling = categoryByKey.get(key)
      categoryByKey.set(key, name)
      return earlierSpelling === undefined
        ? []
        : [`${quoteValue(earlierSpelling)} and ${quoteValue(name)}`]
    })
    if (similarPairs.length > 0)
      return [
        `In ${column.name}, these count as different: ${formatNameList(similarPairs)}. If they mean the same, spell them alike.`,
      ]
    const categoryKeysByTable = columnFinders.map(
      (findColumn) => findColumn(column.name)?.categories?.map(toNameKey) ?? [],
    )
    // A schema lists no categories, so nothing can be compared with it.
    if (categoryKeysByTable.some((keys) => keys.length === 0)) return []
    const disjointTableIndex = categoryKeysByTable.findIndex(
      (keys, i) =>
        keys.length > 1 &&
        categoryKeysByTable.every(
          (otherKeys, k) => k === i || !keys.some((key) => otherKeys.includes(key)),
        ),
    )
    return tables.length > 1 && disjointTableIndex >= 0
      ? [
          `In ${column.name}, ${tables[disjointTableIndex].name} has no value in common with the others. Check that all spell them alike.`,
        ]
      : []
  })
}

/** Compares only units, which are public, so it cannot know whether plain numbers are fractions. */
function auditPercentSigns(columnName: string, tables: readonly NamedOutline[]): string[] {
  const ownersWithoutSign = tables.flatMap(({ name, outline }) => {
    const column = createNameLookup(outline.columns)(columnName)
    return column && !column.unit ? [name] : []
  })
  return ownersWithoutSign.length > 0
    ? [
        `${columnName} has percentages, but plain numbers in the table of ${formatNameList(ownersWithoutSign)}, where 0.5 counts as 0.5%. If these are fractions, spell them as percentages.`,
      ]
    : []
}
