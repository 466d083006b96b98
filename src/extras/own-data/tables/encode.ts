/*
 * Encodes the cells of a table as the features and labels of a model, following a `TableLayout`
 * (the columns of a run, with their scales and categories). Numbers are standardized, categories
 * are one-hot encoded and centered, and every feature is quantized to a byte. A missing cell
 * becomes 0, which imputes the mean.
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
import { chooseHeldOutPositions } from '../pipeline/split.ts'
import { hashRowContents } from './row-hashes.ts'
import { readLabelColumn, selectLabeledRows } from './sums.ts'
import {
  createNameLookup,
  MAX_ENCODED_TABLE_BYTES,
  readCategoryCodes,
  readColumnNumbers,
  selectTableRows,
  type Table,
} from './table.ts'

/**
 * Returns the features of all rows, row after row. Columns that the table lacks count as missing.
 * @throws LabError `dataset` if they would take too much memory
 */
export function encodeFeatures(table: Table, layout: TableLayout): Uint8Array {
  const { rows } = table
  const featureCount = countTableFeatures(layout)
  if (rows * featureCount > MAX_ENCODED_TABLE_BYTES)
    throw new LabError(
      'dataset',
      `${table.name} has ${rows} rows of ${featureCount} numbers, with one for each category; allowed: ${MAX_ENCODED_TABLE_BYTES} in all. Leave out columns with many categories.`,
    )
  const bytes = new Uint8Array(rows * featureCount).fill(quantizeFeature(0))
  const findColumn = createNameLookup(table.columns)
  let columnOffset = 0
  for (const column of layout.columns) {
    if (column.kind === 'category') {
      // Centering subtracts each category's share of the rows from its one-hot feature.
      const centeredZeros = Uint8Array.from(column.shares, (share) => quantizeFeature(-share))
      const centeredOnes = column.shares.map((share) => quantizeFeature(1 - share))
      const codes = readCategoryCodes(findColumn(column.name), column.categories, rows)
      for (let row = 0, offset = columnOffset; row < rows; row++, offset += featureCount) {
        if (codes[row] < 0) continue
        for (let k = 0; k < centeredZeros.length; k++) bytes[offset + k] = centeredZeros[k]
        bytes[offset + codes[row]] = centeredOnes[codes[row]]
      }
    } else {
      const values = readColumnNumbers(findColumn(column.name), rows, column.unit)
      for (let row = 0, offset = columnOffset; row < rows; row++, offset += featureCount) {
        bytes[offset] = quantizeFeature((values[row] - column.mean) / column.deviation)
        // A column with missing cells has a second feature, which marks them.
        if (column.hasGaps && Number.isNaN(values[row])) bytes[offset + 1] = quantizeFeature(1)
      }
    }
    columnOffset += countColumnFeatures(column)
  }
  return bytes
}

/**
 * Returns the labeled rows as examples. The field `images` holds the features, although they are
 * not pixels.
 * @throws as `encodeFeatures`
 */
export function encodeTable(fullTable: Table, layout: TableLayout): Examples {
  const table = selectLabeledRows(fullTable, layout.label)
  const { label, version } = layout
  const examples = {
    images: encodeFeatures(table, layout),
    labels: encodeClasses(table, layout),
    fingerprints: computeRowFingerprints(table, layout),
    contentHashes: hashRowContents(table, layout),
  }
  // A legacy layout has no version. It predicts a number through its bin, and needs no targets.
  if (label.kind === 'category' || !version) return examples
  const values = readLabelColumn(table, label)
  return {
    ...examples,
    targets: new Float32Array(table.rows).map(
      (_, row) => (values[row] - label.mean) / label.deviation,
    ),
  }
}

/** Hashes the unquantized numbers of each row to 4 bytes, for the search for duplicates. */
function computeRowFingerprints({ rows, columns }: Table, layout: TableLayout): Uint8Array {
  const hashes = new Uint32Array(rows)
  const findColumn = createNameLookup(columns)
  const bits = new DataView(new ArrayBuffer(8))
  for (const { name } of layout.columns.filter(({ kind }) => kind !== 'category'))
    readColumnNumbers(findColumn(name), rows).forEach((value, row) => {
      // NaN is hashed as 0, because it has many bit patterns.
      bits.setFloat64(0, value || 0)
      hashes[row] = mixBits(mixBits(hashes[row] ^ bits.getUint32(0)) ^ bits.getUint32(4))
    })
  return new Uint8Array(hashes.buffer)
}

/** Returns the held-out rows, on which a run evaluates and does not train. */
export function selectHeldOutRows(fullTable: Table, layout: TableLayout, config: RunConfig): Table {
  const table = selectLabeledRows(fullTable, layout.label)
  return selectTableRows(table, [...chooseHeldOutPositions(encodeTable(table, layout), config, 0)])
}

/** Returns the class of each row. The class of a numeric target is its nearest bin. */
function encodeClasses(table: Table, layout: TableLayout): Uint8Array {
  const { label } = layout
  const cells = readLabelColumn(table, label)
  if (label.kind === 'category') return new Uint8Array(cells)
  const bins = getTargetBins(layout)
  const [firstBin, secondBin] = bins
  const findNearestBin = (value: number) =>
    Math.max(0, Math.min(bins.length - 1, Math.round((value - firstBin) / (secondBin - firstBin))))
  return new Uint8Array(
    cells.map((value) => findNearestBin((value - label.mean) / label.deviation)),
  )
}
