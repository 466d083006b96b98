/*
 * Finds examples that are there several times. A copy of a training example in the test set would
 * be recognized, and not predicted.
 */

import {
  countColumnFeatures,
  type Examples,
  mixBits,
  type TableLayout,
} from '../../../engine/index.ts'

/**
 * Returns for each example the position of the first with the same features and target; null if all
 * differ, or if rows repeat by nature.
 */
export function firstCopies(
  { images, labels, targets, fingerprints }: Examples,
  layout?: TableLayout,
): Int32Array | null {
  const { length } = labels
  const width = images.length / length
  if (length === 0 || (layout && combinations(images, width, layout) < length)) return null
  const prints = fingerprints && new Uint32Array(fingerprints.slice().buffer)
  const isSame = (a: number, b: number) => {
    for (let i = 0; i < width; i++)
      if (images[a * width + i] !== images[b * width + i]) return false
    return labels[a] === labels[b] && targets?.[a] === targets?.[b] && prints?.[a] === prints?.[b]
  }
  // An open hash table, because a Map of a million rows would take more memory than they do.
  const slots = new Int32Array(2 * length).fill(-1)
  let copies = 0
  const firsts = new Int32Array(length).map((_, position) => {
    let hash = mixBits(
      labels[position] +
        (prints?.[position] ?? 0) +
        Math.round(2 ** 24 * (targets?.[position] ?? 0)),
    )
    for (let i = position * width; i < (position + 1) * width; i++)
      hash = Math.imul(hash ^ images[i], 0x01000193)
    let slot = (mixBits(hash) >>> 0) % slots.length
    while (slots[slot] >= 0 && !isSame(slots[slot], position)) slot = (slot + 1) % slots.length
    if (slots[slot] < 0) slots[slot] = position
    else copies++
    return slots[slot]
  })
  return copies > 0 ? firsts : null
}

/**
 * How many different rows the values of the columns allow. With fewer than there are rows, equal
 * rows are no copies, and new ones will equal them too.
 */
function combinations(features: Uint8Array, width: number, { columns }: TableLayout): number {
  let [product, place] = [1, 0]
  for (const column of columns) {
    const values = new Set<number>()
    if (product < features.length)
      for (let at = place; at < features.length; at += width) values.add(features[at])
    product *= column.kind === 'category' ? column.categories.length : Math.max(1, values.size)
    place += countColumnFeatures(column)
  }
  return product
}
