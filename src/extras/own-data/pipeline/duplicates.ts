/*
 * Finds duplicate examples. A duplicate of a training example in the test set would make test
 * results too good.
 */

import {
  countColumnFeatures,
  type Examples,
  mixBits,
  type TableLayout,
} from '../../../engine/index.ts'

/** The multiplier of the FNV-1a hash. */
const FNV_PRIME = 0x01000193

/**
 * Returns for each example the position of the first one with the same features and target. Returns
 * null if there are no duplicates, or if a table has so few possible rows that equal ones are
 * expected.
 */
export function findFirstCopies(
  { images, labels, targets, fingerprints }: Examples,
  layout?: TableLayout,
): Int32Array | null {
  const { length } = labels
  const bytesPerExample = images.length / length
  if (length === 0 || (layout && countPossibleRows(images, bytesPerExample, layout) < length))
    return null
  // A table's `fingerprints` tell apart different rows that quantize to the same features.
  const rowHashes = fingerprints && new Uint32Array(fingerprints.slice().buffer)
  const areExamplesEqual = (a: number, b: number) => {
    for (let i = 0; i < bytesPerExample; i++)
      if (images[a * bytesPerExample + i] !== images[b * bytesPerExample + i]) return false
    return (
      labels[a] === labels[b] && targets?.[a] === targets?.[b] && rowHashes?.[a] === rowHashes?.[b]
    )
  }
  // The hash table uses open addressing, because a Map of a million rows would take more memory
  // than the rows.
  const slots = new Int32Array(2 * length).fill(-1)
  let duplicateCount = 0
  const firstCopyPositions = new Int32Array(length).map((_, position) => {
    let hash = mixBits(
      labels[position] +
        (rowHashes?.[position] ?? 0) +
        /** A regression target is scaled so that its fraction enters the integer hash. */
        Math.round(2 ** 24 * (targets?.[position] ?? 0)),
    )
    for (let i = position * bytesPerExample; i < (position + 1) * bytesPerExample; i++)
      hash = Math.imul(hash ^ images[i], FNV_PRIME)
    let slot = (mixBits(hash) >>> 0) % slots.length
    while (slots[slot] >= 0 && !areExamplesEqual(slots[slot], position))
      slot = (slot + 1) % slots.length
    if (slots[slot] < 0) slots[slot] = position
    else duplicateCount++
    return slots[slot]
  })
  return duplicateCount > 0 ? firstCopyPositions : null
}

/**
 * Returns how many distinct rows the values of the columns allow. If that is fewer than there are
 * rows, equal rows are not duplicates, and future rows will equal them too.
 */
function countPossibleRows(
  features: Uint8Array,
  bytesPerExample: number,
  { columns }: TableLayout,
): number {
  let possibleRowCount = 1
  let columnOffset = 0
  for (const column of columns) {
    const values = new Set<number>()
    // Once the count is this high, it exceeds the number of rows, and further columns need no scan.
    if (possibleRowCount < features.length)
      for (let offset = columnOffset; offset < features.length; offset += bytesPerExample)
        values.add(features[offset])
    possibleRowCount *=
      column.kind === 'category' ? column.categories.length : Math.max(1, values.size)
    columnOffset += countColumnFeatures(column)
  }
  return possibleRowCount
}
