/*
 * Scales for several tables from sums over all of them: of counts, values and squares. Sums are
 * whole numbers, so they are the same in any order, and can be added up under masks. Smallest and
 * largest values are not used, because each of them is a cell of somebody's row.
 */

import { type ColumnLayout, LabError, type TableLayout } from '../../../engine/index.ts'
import type { Wanted, WantedColumn } from './fit.ts'
import { withoutOutliers } from './outliers.ts'
import { MIN_OF_CATEGORY, outlineOf } from './outline.ts'
import { byNameIn, codesAmong, keyOfName, numbersOf, rowsAt, type Table } from './table.ts'

/** Values are counted in units of 1 / UNIT. */
const UNIT = 1n << 64n

const whole = (value: number) => BigInt(Math.round(value * Number(UNIT)))

/**
 * Returns what is to be predicted for each row: the place of its class or -1, or its number or NaN.
 */
export function labelsIn(table: Table, label: WantedColumn): Int32Array | Float64Array {
  const column = byNameIn(table.columns)(label.name)
  return label.kind === 'category'
    ? codesAmong(column, label.categories, table.rows)
    : numbersOf(column, table.rows, label.unit)
}

/** Returns the rows from which something can be learned, because their label is known. */
export function labeledRows(table: Table, label: WantedColumn): Table {
  const cells = labelsIn(table, label)
  const isKnown = (cell: number) => (label.kind === 'category' ? cell >= 0 : !Number.isNaN(cell))
  return cells.every(isKnown)
    ? table
    : rowsAt(
        table,
        [...cells.keys()].filter((row) => isKnown(cells[row])),
      )
}

/**
 * Returns a table's part of the sums. Of categories, it counts only those in its own outline, so
 * that nobody can ask it for a name.
 */
export function sumsOf(table: Table, { version, label, columns }: Wanted): bigint[] {
  const { rows, columns: own } = labeledRows(table, label)
  const [find, outlined] = [byNameIn(own), byNameIn(outlineOf(table).columns)]
  const parts = [label, ...columns].flatMap((column) => {
    if (column.kind !== 'category') {
      const values = numbersOf(find(column.name), rows, column.unit)
      return moments(version && column !== label ? withoutOutliers(values) : values)
    }
    const named = new Set(outlined(column.name)?.categories?.map(keyOfName))
    const counts = new Uint32Array(column.categories.length)
    for (const code of codesAmong(find(column.name), column.categories, rows))
      if (code >= 0) counts[code]++
    return column.categories.map((name, code) =>
      BigInt(named.has(keyOfName(name)) ? counts[code] : 0),
    )
  })
  return [BigInt(rows), ...parts]
}

/**
 * The count, the sum and the sum of squares. Squares are taken around the mean, because floats
 * would lose a small spread of large numbers.
 */
function moments(cells: Float64Array): bigint[] {
  // Plain loops, because a page waits for this.
  const first = cells.find((value) => !Number.isNaN(value))
  if (first === undefined) return [0n, 0n, 0n]
  let [known, above, squares] = [0, 0, 0]
  for (let row = 0; row < cells.length; row++)
    if (!Number.isNaN(cells[row])) {
      known++
      above += cells[row] - first
    }
  const mean = first + above / known
  for (let row = 0; row < cells.length; row++)
    if (!Number.isNaN(cells[row])) squares += (cells[row] - mean) * (cells[row] - mean)
  const [count, center] = [BigInt(known), whole(mean)]
  return [
    count,
    count * center,
    BigInt(Math.round(squares * Number(UNIT * UNIT))) + count * center * center,
  ]
}

export const addedSums = (parts: readonly bigint[][]): bigint[] =>
  parts[0].map((_, i) => parts.reduce((total, part) => total + part[i], 0n))

const rounded = (value: number, digits: number) => Number(value.toPrecision(digits))

/**
 * Returns the layout for the sums of all tables. Columns that are the same in all rows are left
 * out.
 * @throws LabError `dataset` if nothing is left to learn
 */
export function layoutOf(wanted: Wanted, sums: readonly bigint[]): TableLayout {
  const rows = Number(sums[0])
  let next = 1
  const [label, ...columns] = [wanted.label, ...wanted.columns].map(
    (column): ColumnLayout | null => {
      const { name } = column
      const own = sums.slice(
        next,
        next + (column.kind === 'category' ? column.categories.length : 3),
      )
      next += own.length
      if (column.kind === 'category') {
        const { kind, categories } = column
        return categories.length < 2
          ? null
          : { name, kind, categories, shares: own.map((count) => rounded(Number(count) / rows, 3)) }
      }
      const [count, total, squares] = own
      if (count <= 0n) return null
      const deviation =
        Math.sqrt(Number((squares * count - total * total) / (count * count))) / Number(UNIT)
      const mean = Number(total / count) / Number(UNIT)
      const hasGaps = rows - Number(count) >= MIN_OF_CATEGORY
      return deviation > 0
        ? {
            name,
            kind: column.kind,
            mean: rounded(mean, 12),
            deviation: rounded(deviation, 4),
            hasGaps,
            ...(column.unit && { unit: column.unit }),
          }
        : null
    },
  )
  const varying = columns.filter((column) => column !== null)
  if (!label)
    throw new LabError(
      'dataset',
      `“${wanted.label.name}” is the same in all rows, so there is nothing to predict.`,
    )
  if (varying.length === 0)
    throw new LabError('dataset', 'Each column to learn from is the same in all rows.')
  return { ...(wanted.version && { version: wanted.version }), rows, label, columns: varying }
}

/**
 * Sums travel in pieces of 16 bits. The mean of 128 of those is so exact in float32 that their sum
 * follows from it.
 */
const PIECE_BITS = 16
/** Enough for the squares of a hundred million values of 10^18. */
const PIECES = 18

/** Returns sums as floats that workers can average. */
export function piecesOf(sums: readonly bigint[]): Float32Array {
  const pieces = new Float32Array(PIECES * sums.length)
  for (let i = 0; i < pieces.length; i++)
    pieces[i] = Number(
      BigInt.asUintN(PIECE_BITS, sums[Math.floor(i / PIECES)] >> BigInt(PIECE_BITS * (i % PIECES))),
    )
  return pieces
}

/** Returns the sums of all workers, from the mean of their pieces. */
export function sumsFrom(means: Float32Array, workers: number): bigint[] {
  return Array.from({ length: means.length / PIECES }, (_, i) => {
    const pieces = means.subarray(i * PIECES, (i + 1) * PIECES)
    const total = pieces.reduceRight(
      (higher, mean) => (higher << BigInt(PIECE_BITS)) + BigInt(Math.round(mean * workers) || 0),
      0n,
    )
    return BigInt.asIntN(PIECES * PIECE_BITS, total)
  })
}
