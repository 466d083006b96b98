/*
 * Turns the cells of a table into the rows that a model learns from. Everything is centered, so a
 * missing cell, which becomes 0, is an average one.
 */

import {
  countColumnFeatures,
  countTableFeatures,
  type Examples,
  getTargetBins,
  LabError,
  mixBits,
  quantizeFeature,
  type RunConfig,
  type TableLayout,
} from '../../../engine/index.ts'
import { setAside } from '../pipeline/split.ts'
import { labeledRows, labelsIn } from './sums.ts'
import { byNameIn, codesAmong, MAX_ROW_BYTES, numbersOf, rowsAt, type Table } from './table.ts'

/**
 * Returns all rows of a table as a model takes them. Columns that the table lacks count as missing.
 * @throws LabError `dataset` if they would take too much memory
 */
export function inputsIn(table: Table, layout: TableLayout): Uint8Array {
  const { rows } = table
  const width = countTableFeatures(layout)
  if (rows * width > MAX_ROW_BYTES)
    throw new LabError(
      'dataset',
      `${table.name} has ${rows} rows of ${width} numbers, with one for each category; allowed: ${MAX_ROW_BYTES} in all. Leave out columns with many categories.`,
    )
  const bytes = new Uint8Array(rows * width).fill(quantizeFeature(0))
  const find = byNameIn(table.columns)
  let place = 0
  for (const column of layout.columns) {
    if (column.kind === 'category') {
      const absent = Uint8Array.from(column.shares, (share) => quantizeFeature(-share))
      const present = column.shares.map((share) => quantizeFeature(1 - share))
      for (const [row, code] of codesAmong(find(column.name), column.categories, rows).entries()) {
        if (code < 0) continue
        bytes.set(absent, row * width + place)
        bytes[row * width + place + code] = present[code]
      }
    } else {
      const values = numbersOf(find(column.name), rows, column.unit)
      for (let row = 0, at = place; row < rows; row++, at += width) {
        bytes[at] = quantizeFeature((values[row] - column.mean) / column.deviation)
        if (column.hasGaps && Number.isNaN(values[row])) bytes[at + 1] = quantizeFeature(1)
      }
    }
    place += countColumnFeatures(column)
  }
  return bytes
}

/** Returns the rows whose label is known, with their classes. @throws as `inputsIn` */
export function encodeTable(whole: Table, layout: TableLayout): Examples {
  const table = labeledRows(whole, layout.label)
  const { label, version } = layout
  const examples = {
    images: inputsIn(table, layout),
    labels: classesIn(table, layout),
    fingerprints: fingerprintsOf(table, layout),
  }
  if (label.kind === 'category' || !version) return examples
  const values = labelsIn(table, label)
  return {
    ...examples,
    targets: new Float32Array(table.rows).map(
      (_, row) => (values[row] - label.mean) / label.deviation,
    ),
  }
}

function fingerprintsOf({ rows, columns }: Table, layout: TableLayout): Uint8Array {
  const [hashes, find] = [new Uint32Array(rows), byNameIn(columns)]
  const bits = new DataView(new ArrayBuffer(8))
  for (const { name } of layout.columns.filter(({ kind }) => kind !== 'category'))
    numbersOf(find(name), rows).forEach((value, row) => {
      // NaN has many bit patterns.
      bits.setFloat64(0, value || 0)
      hashes[row] = mixBits(mixBits(hashes[row] ^ bits.getUint32(0)) ^ bits.getUint32(4))
    })
  return new Uint8Array(hashes.buffer)
}

/** Returns the rows that a run only evaluates on. */
export function rowsSetAside(whole: Table, layout: TableLayout, config: RunConfig): Table {
  const table = labeledRows(whole, layout.label)
  return rowsAt(table, [...setAside(encodeTable(table, layout), config, 0)])
}

/** A number gets its nearest bin. */
function classesIn(table: Table, layout: TableLayout): Uint8Array {
  const { label } = layout
  const cells = labelsIn(table, label)
  if (label.kind === 'category') return new Uint8Array(cells)
  const bins = getTargetBins(layout)
  const [lowest, second] = bins
  const stepOf = (value: number) =>
    Math.max(0, Math.min(bins.length - 1, Math.round((value - lowest) / (second - lowest))))
  return new Uint8Array(cells.map((value) => stepOf((value - label.mean) / label.deviation)))
}
