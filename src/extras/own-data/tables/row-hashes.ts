/*
 * Hashes the content of a table's rows, which decides their side of the train/test split. A hash
 * covers the cells that the model reads, as they were written, so it does not change with the scales
 * and categories that other rows give their columns.
 */

import { mixBits, type TableLayout } from '../../../engine/index.ts'
import { crc32 } from '../../../p2p/index.ts'
import { isRunOfNines } from './read/missing-codes.ts'
import { type Column, createNameLookup, readColumnNumbers, type Table, toNameKey } from './table.ts'

/**
 * Rows with at most this many significant digits in all are equal by chance, and future rows will
 * equal them too. They are no copies, and must be on both sides of the split.
 */
const MAX_DIGITS_OF_COMMON_ROW = 4
/** A category or a single digit often has only two values. */
const DIGITS_OF_CHOICE = 0.5

const hashText = (text: string) => crc32(new TextEncoder().encode(text))
const bits = new DataView(new ArrayBuffer(8))

/** Other rows decide whether 999 is missing, so it always counts like a missing cell here. */
const mayBeMissing = (value: number) => Number.isNaN(value) || isRunOfNines(value)

function hashNumber(value: number): number {
  // NaN has many bit patterns, and zero has two.
  if (mayBeMissing(value)) return -1
  bits.setFloat64(0, value + 0)
  return mixBits(bits.getUint32(0)) ^ bits.getUint32(4)
}

/** The category "3" has the hash of the number 3, because other rows decide which a cell is. */
const hashCategory = (name: string) =>
  Number.isNaN(Number(name)) ? hashText(toNameKey(name)) : hashNumber(Number(name))

function countDigits(value: number): number {
  if (mayBeMissing(value)) return DIGITS_OF_CHOICE
  const digits = value
    ? Math.abs(value)
        .toExponential()
        .replace(/\.|e.*/g, '').length
    : 1
  return digits > 1 ? digits : DIGITS_OF_CHOICE
}

/** Returns functions that give the hash of a row's cell, and its significant digits. */
function readCells(column: Column | undefined, rows: number, unit?: string) {
  if (column?.kind === 'category') {
    const hashes = column.categories.map(hashCategory)
    return {
      hash: (row: number) => hashes[column.codes[row]] ?? -1,
      digits: () => DIGITS_OF_CHOICE,
    }
  }
  const values = readColumnNumbers(column, rows, unit)
  return {
    hash: (row: number) => hashNumber(values[row]),
    digits: (row: number) => countDigits(values[row]),
  }
}

/** Returns four bytes for each row. Copies have the same, also if their targets differ. */
export function hashRowContents({ rows, columns }: Table, layout: TableLayout): Uint8Array {
  const findColumn = createNameLookup(columns)
  const [label, ...features] = [layout.label, ...layout.columns].map((column) =>
    readCells(findColumn(column.name), rows, 'unit' in column ? column.unit : undefined),
  )
  const countByHash = new Map<number, number>()
  const hashes = new Uint32Array(rows).map((_, row) => {
    let [hash, digits] = [1, 0]
    for (const cells of features) {
      hash = mixBits(hash + 1) ^ cells.hash(row)
      if (digits <= MAX_DIGITS_OF_COMMON_ROW) digits += cells.digits(row)
    }
    if (digits > MAX_DIGITS_OF_COMMON_ROW) return hash
    // Only rows that are equal in every cell are numbered, so their order does not matter.
    hash = mixBits(hash + 1) ^ label.hash(row)
    const earlierCount = countByHash.get(hash) ?? 0
    countByHash.set(hash, earlierCount + 1)
    return mixBits(hash + 1) ^ earlierCount
  })
  return new Uint8Array(hashes.buffer)
}
