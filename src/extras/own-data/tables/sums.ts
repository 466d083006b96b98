/*
 * Computes the scales of the columns (means, standard deviations and category shares) over the
 * tables of all owners. Each owner contributes only counts, sums and sums of squares. They are
 * fixed-point integers, so the total is the same in any order, and secure aggregation can add them.
 * Minima and maxima are not used, because each would reveal a cell of somebody's row.
 */

import { type ColumnLayout, LabError, type TableLayout } from '../../../engine/index.ts'
import type { ColumnSelection, SelectedColumn } from './match-tables.ts'
import { winsorizeOutliers } from './outliers.ts'
import { getTableOutline, MIN_ROWS_PER_CATEGORY } from './outline.ts'
import {
  createNameLookup,
  readCategoryCodes,
  readColumnNumbers,
  selectTableRows,
  type Table,
  toNameKey,
} from './table.ts'

/** A numeric column has three sums: its count, its sum and its sum of squares. */
const MOMENT_COUNT = 3
/** The fixed-point number that stands for 1. */
const FIXED_POINT_ONE = 1n << 64n

const toFixedPoint = (value: number) => BigInt(Math.round(value * Number(FIXED_POINT_ONE)))

/** Returns the label of each row: its class index or -1, or in a regression its number or NaN. */
export function readLabelColumn(table: Table, label: SelectedColumn): Int32Array | Float64Array {
  const column = createNameLookup(table.columns)(label.name)
  return label.kind === 'category'
    ? readCategoryCodes(column, label.categories, table.rows)
    : readColumnNumbers(column, table.rows, label.unit)
}

/** Returns the table without the rows whose label is missing. */
export function selectLabeledRows(table: Table, label: SelectedColumn): Table {
  const cells = readLabelColumn(table, label)
  const isKnown = (cell: number) => (label.kind === 'category' ? cell >= 0 : !Number.isNaN(cell))
  return cells.every(isKnown)
    ? table
    : selectTableRows(
        table,
        [...cells.keys()].filter((row) => isKnown(cells[row])),
      )
}

/**
 * Returns a table's contribution to the sums: its row count, then for the label and each column the
 * count of each category, or three moments. A table's *outline* is what its owner has told the
 * other tabs about it, and lists only categories that several rows share. Only those are counted,
 * so that nobody can probe the table for a rare value such as a name.
 */
export function computeTableSums(
  table: Table,
  { version, label, columns }: ColumnSelection,
): bigint[] {
  const { rows: rowCount, columns: labeledColumns } = selectLabeledRows(table, label)
  const findColumn = createNameLookup(labeledColumns)
  const findOutlinedColumn = createNameLookup(getTableOutline(table).columns)
  const columnSums = [label, ...columns].flatMap((column) => {
    if (column.kind !== 'category') {
      const values = readColumnNumbers(findColumn(column.name), rowCount, column.unit)
      // Outliers are clipped, except in the label and under the legacy rules, which have no
      // version.
      return computeMoments(version && column !== label ? winsorizeOutliers(values) : values)
    }
    const listedKeys = new Set(findOutlinedColumn(column.name)?.categories?.map(toNameKey))
    const counts = new Uint32Array(column.categories.length)
    for (const code of readCategoryCodes(findColumn(column.name), column.categories, rowCount))
      if (code >= 0) counts[code]++
    return column.categories.map((name, code) =>
      BigInt(listedKeys.has(toNameKey(name)) ? counts[code] : 0),
    )
  })
  return [BigInt(rowCount), ...columnSums]
}

/**
 * Returns the count, the sum and the sum of squares. Squares are first taken around the mean,
 * because floats would lose a small spread of large numbers.
 */
function computeMoments(cells: Float64Array): bigint[] {
  // Plain loops are used for speed, because this blocks the page.
  const firstValue = cells.find((value) => !Number.isNaN(value))
  if (firstValue === undefined) return [0n, 0n, 0n]
  let presentCount = 0
  let offsetSum = 0
  let squaredDeviationSum = 0
  for (let row = 0; row < cells.length; row++)
    if (!Number.isNaN(cells[row])) {
      presentCount++
      offsetSum += cells[row] - firstValue
    }
  const mean = firstValue + offsetSum / presentCount
  for (let row = 0; row < cells.length; row++)
    if (!Number.isNaN(cells[row])) squaredDeviationSum += (cells[row] - mean) * (cells[row] - mean)
  const [count, fixedPointMean] = [BigInt(presentCount), toFixedPoint(mean)]
  return [
    count,
    count * fixedPointMean,
    BigInt(Math.round(squaredDeviationSum * Number(FIXED_POINT_ONE * FIXED_POINT_ONE))) +
      count * fixedPointMean * fixedPointMean,
  ]
}

export const addTableSums = (sumsByTable: readonly bigint[][]): bigint[] =>
  sumsByTable[0].map((_, i) => sumsByTable.reduce((total, tableSums) => total + tableSums[i], 0n))

export const roundToDigits = (value: number, digits: number) => Number(value.toPrecision(digits))

/**
 * Builds the layout (the columns with their scales) from the sums over all tables. Constant columns
 * are left out.
 * @throws LabError `dataset` if nothing is left to learn
 */
export function buildTableLayout(selection: ColumnSelection, sums: readonly bigint[]): TableLayout {
  const rowCount = Number(sums[0])
  let offset = 1
  const [label, ...columns] = [selection.label, ...selection.columns].map(
    (column): ColumnLayout | null => {
      const { name } = column
      const columnSums = sums.slice(
        offset,
        offset + (column.kind === 'category' ? column.categories.length : MOMENT_COUNT),
      )
      offset += columnSums.length
      if (column.kind === 'category') {
        const { kind, categories } = column
        return categories.length < 2
          ? null
          : {
              name,
              kind,
              categories,
              shares: columnSums.map((count) => roundToDigits(Number(count) / rowCount, 3)),
            }
      }
      const [count, valueSum, sumOfSquares] = columnSums
      if (count <= 0n) return null
      const deviation =
        Math.sqrt(Number((sumOfSquares * count - valueSum * valueSum) / (count * count))) /
        Number(FIXED_POINT_ONE)
      const mean = Number(valueSum / count) / Number(FIXED_POINT_ONE)
      // `hasGaps` gives a column a second feature that marks missing values. It is set only if
      // enough rows lack a value.
      const hasMissingValues = rowCount - Number(count) >= MIN_ROWS_PER_CATEGORY
      return deviation > 0
        ? {
            name,
            kind: column.kind,
            mean: roundToDigits(mean, 12),
            deviation: roundToDigits(deviation, 4),
            hasGaps: hasMissingValues,
            ...(column.unit && { unit: column.unit }),
            ...(column.notation && { notation: column.notation }),
          }
        : null
    },
  )
  const varyingColumns = columns.filter((column) => column !== null)
  if (!label)
    throw new LabError(
      'dataset',
      `“${selection.label.name}” is the same in all rows, so there is nothing to predict.`,
    )
  if (varyingColumns.length === 0)
    throw new LabError('dataset', 'Each column to learn from is the same in all rows.')
  return {
    ...(selection.version && { version: selection.version }),
    rows: rowCount,
    label,
    columns: varyingColumns,
    ...(selection.missing && { missing: selection.missing }),
  }
}

/**
 * Sums are sent as limbs (digits) of 16 bits, because workers can only average floats. The mean of
 * a limb over up to 128 workers is precise enough in float32 to recover its exact sum.
 */
const LIMB_BITS = 16
/** This many limbs hold the sum of squares of a hundred million values of 10^18. */
const LIMBS_PER_EXACT_SUM = 18

/** Splits the sums into limbs, as floats that workers can average. */
export function splitSumsIntoLimbs(
  sums: readonly bigint[],
  limbsPerSum = LIMBS_PER_EXACT_SUM,
): Float32Array {
  const limbs = new Float32Array(limbsPerSum * sums.length)
  for (let i = 0; i < limbs.length; i++)
    limbs[i] = Number(
      BigInt.asUintN(
        LIMB_BITS,
        sums[Math.floor(i / limbsPerSum)] >> BigInt(LIMB_BITS * (i % limbsPerSum)),
      ),
    )
  return limbs
}

/** Recovers the sums over all workers from the means of their limbs. */
export function recoverSumsFromLimbs(
  means: Float32Array,
  workerCount: number,
  limbsPerSum = LIMBS_PER_EXACT_SUM,
): bigint[] {
  return Array.from({ length: means.length / limbsPerSum }, (_, i) => {
    const limbs = means.subarray(i * limbsPerSum, (i + 1) * limbsPerSum)
    const total = limbs.reduceRight(
      (higherLimbs, mean) =>
        (higherLimbs << BigInt(LIMB_BITS)) + BigInt(Math.round(mean * workerCount) || 0),
      0n,
    )
    return BigInt.asIntN(limbsPerSum * LIMB_BITS, total)
  })
}
