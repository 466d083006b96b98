/*
 * Reads the setting `indices`: which examples each worker has, by their indices in the data set's original order. People write JSON, and settings keep
 * a short form, because they travel between tabs in one message.
 *
 *     readIndices('{"0": [4, 5, 29], "1": [0, 7]}')   // { text: 'ICwB.AO', shards: [[4, 5, 29], [0, 7]], ... }
 *
 * The short form has a dot between shards. Each index is its difference from the one before, as a base64 VLQ like those of source maps: five bits in
 * each character, a sixth if more follow, and the sign in the lowest bit.
 */

import { shown } from '../base/errors.ts'
import { remembering } from '../base/remembering.ts'
import { parseJsonText, TextError } from '../text/text-bytes.ts'

/** More examples than any data set or folder has. */
const MAX_EXAMPLES = 1_000_000
/** Enough for 60,000 indices in any order, and for about 200,000 in sorted shards. */
const MAX_INDICES_LENGTH = 250_000
/** Indented JSON has up to 20 characters for an index. */
export const MAX_INDICES_FILE_LENGTH = 5_000_000

const DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_'
const EXPECTED = 'a list of indices for each worker, as [[0, 1], [2, 3]] or {"0": [0, 1], "1": [2, 3]}'

export interface OwnIndices {
  /** the short form */
  text: string
  /** by rank, each in the order in which it was written */
  shards: readonly (readonly number[])[]
  /** of all indices */
  count: number
  /** one more than the largest index */
  end: number
}

/** Returns the indices, or what is wrong with the text. */
export const readIndices = remembering((text): OwnIndices | string => {
  if (text.length > MAX_INDICES_FILE_LENGTH) return `it has ${text.length} characters; allowed: ${MAX_INDICES_FILE_LENGTH}`
  try {
    return checked(/^[\w.-]+$/.test(text) ? text.split('.').map(decoded) : listsIn(text))
  } catch (error) {
    if (error instanceof TextError) return error.message
    throw error
  }
})

function listsIn(text: string): unknown[] {
  try {
    const json = parseJsonText(text)
    return typeof json === 'object' && json !== null ? Object.values(json) : []
  } catch (error) {
    throw error instanceof TextError ? new TextError(`it ${error.message}; allowed: ${EXPECTED}`) : error
  }
}

function checked(lists: unknown[]): OwnIndices {
  if (lists.length === 0) throw new TextError(`it has no shards; allowed: ${EXPECTED}`)
  const shardOf = new Map<number, number>()
  let end = 0
  const shards = lists.map((list, rank): number[] => {
    if (!Array.isArray(list) || list.length === 0) throw new TextError(`shard ${rank} is ${shown(list)}; allowed: ${EXPECTED}`)
    for (const index of list) {
      if (!Number.isInteger(index) || index < 0 || index >= MAX_EXAMPLES)
        throw new TextError(`shard ${rank} has ${shown(index)}; allowed: whole numbers from 0 to ${MAX_EXAMPLES - 1}`)
      const other = shardOf.get(index)
      if (other !== undefined)
        throw new TextError(`shard ${rank} has the index ${index}, which shard ${other} has already; allowed: each once`)
      if (shardOf.set(index, rank).size > MAX_INDICES_LENGTH)
        throw new TextError(`it has more indices than the ${MAX_INDICES_LENGTH} that are allowed`)
      end = Math.max(end, index + 1)
    }
    return list
  })
  const text = shards.map(encoded).join('.')
  if (text.length > MAX_INDICES_LENGTH)
    throw new TextError(
      `its ${shardOf.size} indices take ${text.length} characters in the settings; allowed: ${MAX_INDICES_LENGTH}. Sorted lists take fewer`,
    )
  return { text, shards, count: shardOf.size, end }
}

function encoded(indices: readonly number[]): string {
  let text = ''
  for (const [i, index] of indices.entries()) {
    const step = index - (indices[i - 1] ?? 0)
    let bits = 2 * Math.abs(step) + Number(step < 0)
    for (; bits >= 32; bits >>= 5) text += DIGITS[32 + (bits & 31)]
    text += DIGITS[bits]
  }
  return text
}

function decoded(text: string): number[] {
  const indices: number[] = []
  let [bits, unit] = [0, 1]
  for (const character of text) {
    const digit = DIGITS.indexOf(character)
    bits += (digit & 31) * unit
    unit *= 32
    if (digit >= 32) continue
    indices.push((indices.at(-1) ?? 0) + (bits % 2 === 0 ? bits / 2 : (1 - bits) / 2))
    ;[bits, unit] = [0, 1]
  }
  if (unit > 1) throw new TextError(`it is no JSON; allowed: ${EXPECTED}`)
  return indices
}

export interface Indexed {
  partition?: string
  indices?: string
}

/** Null if the run draws its partition, and while its indices are missing or wrong. */
export function ownIndicesOf({ partition, indices }: Indexed): OwnIndices | null {
  const own = partition === 'own-indices' && indices ? readIndices(indices) : null
  return typeof own === 'string' ? null : own
}
