/*
 * The hashes by which a device recognizes data whose privacy budget it has charged before. They
 * ignore labels, names and order, none of which makes it other data. They are stored, so a change
 * to them would renew every budget.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { utf8ToBytes } from '@noble/hashes/utils.js'
import { PASSAGE_BYTES } from '../../../engine/index.ts'
import type { Column, Table } from '../tables/table.ts'

/** Returns 48 bits, which a number holds exactly. */
const toId = (bytes: Uint8Array): number =>
  sha256(bytes)
    .subarray(0, 6)
    .reduce((id, byte) => 256 * id + byte, 0)

export const listImageIds = (images: readonly Uint8Array[]): number[] => images.map(toId)

export const listRowIds = ({ rows, columns }: Table): number[] =>
  Array.from({ length: rows }, (_, row) => {
    const cells = columns.flatMap((column) => readCell(column, row))
    return toId(utf8ToBytes(cells.sort().join('\t')))
  })

/** A number is read as its text, so that the type of its column makes no difference. */
function readCell(column: Column, row: number): string[] {
  if (column.kind === 'text') return []
  if (column.kind === 'category')
    return column.codes[row] < 0 ? [] : [column.categories[column.codes[row]]]
  return Number.isNaN(column.values[row]) ? [] : [String(column.values[row])]
}

/** So many tokens in a row are rarely the same in unrelated texts. */
const EXCERPT_TOKENS = 48
/** One token in so many begins an excerpt. */
const EXCERPT_SPACING = 32

/**
 * One more word at the start of a text moves the limits of all its passages. So a text is
 * recognized by excerpts that begin where its own tokens say.
 */
export function listPassageIds(passages: Uint8Array): number[] {
  const ids: number[] = []
  for (let start = 0; start < passages.length; start++) {
    const offset = start % PASSAGE_BYTES
    if (offset + EXCERPT_TOKENS > PASSAGE_BYTES) continue
    const [a, b, c] = [passages[start], passages[start + 1], passages[start + 2]]
    if (offset === 0 || (a + 3 * b + 7 * c) % EXCERPT_SPACING === 0)
      ids.push(toId(passages.subarray(start, start + EXCERPT_TOKENS)))
  }
  return ids
}
