/*
 * Reads the setting `indices`: which examples each worker has, by their indices in the data set's
 * original order. People write JSON, and settings keep a short form, because they travel between
 * tabs in one message.
 *
 *     readIndices('{"0": [4, 5, 29], "1": [0, 7]}')   // { text: 'ICwB.AO', shards: [[4, 5, 29], [0, 7]], ... }
 *
 * The short form has a dot between shards, and a tilde before a shard's test split. Each index is
 * its difference from the one before, as a base64 VLQ like those of source maps: five bits in each
 * character, a sixth if more follow, and the sign in the lowest bit.
 */

import { quoteValue } from '../base/errors.ts'
import { remembering } from '../base/remembering.ts'
import { parseJsonText, TextError } from '../text/text-bytes.ts'

/** More examples than any data set or folder has. */
const MAX_EXAMPLES = 1_000_000
/** Enough for 60,000 indices in any order, and for about 200,000 in sorted shards. */
const MAX_INDICES_LENGTH = 250_000
/** Indented JSON has up to 20 characters for an index. */
export const MAX_INDICES_FILE_LENGTH = 5_000_000

const DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_'
const EXPECTED =
  'a list of indices for each worker, as [[0, 1], [2, 3]] or {"0": [0, 1], "1": [2, 3]}, or {"train": […], "test": […]} for each'

export interface OwnIndices {
  /** the short form */
  text: string
  /** by rank, each in the order in which it was written */
  shards: readonly (readonly number[])[]
  /** by rank; absent if workers have no test splits of their own */
  tests?: readonly (readonly number[])[]
  /** how many indices are in several shards, and how many test indices are in any */
  shared: number
  leaked: number
  /** of the indices in all shards */
  count: number
  /** one more than the largest index */
  end: number
}

/** Returns the indices, or what is wrong with the text. */
export const readIndices = remembering((text): OwnIndices | string => {
  if (text.length > MAX_INDICES_FILE_LENGTH)
    return `it has ${text.length} characters; allowed: ${MAX_INDICES_FILE_LENGTH}`
  try {
    return checked(/^[\w.~-]+$/.test(text) ? text.split('.').map(splitIn) : listsIn(text))
  } catch (error) {
    if (error instanceof TextError) return error.message
    throw error
  }
})

function splitIn(text: string) {
  const [train, test, ...more] = text.split('~').map(decoded)
  return test ? { train, test, ...more } : train
}

/** A dict or list as Python prints it, also with NumPy's integers and arrays. */
const fromPython = (text: string) =>
  text
    .replaceAll("'", '"')
    .replace(/np\.u?int\d\d\(|array\(|\)/g, '')
    .replace(/\b(\d+):/g, '"$1":')

function listsIn(text: string): unknown[] {
  try {
    const json = parseJsonText(text.includes('"') ? text : fromPython(text))
    return typeof json === 'object' && json !== null ? Object.values(json) : []
  } catch (error) {
    throw error instanceof TextError
      ? new TextError(`it ${error.message}; allowed: ${EXPECTED}`)
      : error
  }
}

function checked(entries: unknown[]): OwnIndices {
  if (entries.length === 0) throw new TextError(`it has no shards; allowed: ${EXPECTED}`)
  const areSplit = entries.every(
    (entry) => entry && !Array.isArray(entry) && String(Object.keys(entry).sort()) === 'test,train',
  )
  const shards = entries.map((entry, rank) =>
    checkedList(areSplit ? Object(entry).train : entry, `shard ${rank}`),
  )
  const tests = areSplit
    ? entries.map((entry, rank) =>
        checkedList(Object(entry).test, `the test split of shard ${rank}`),
      )
    : undefined
  const [learned, tested] = [shards.flat(), tests?.flat() ?? []]
  if (learned.length > MAX_INDICES_LENGTH)
    throw new TextError(`it has more indices than the ${MAX_INDICES_LENGTH} that are allowed`)
  const text = shards
    .map((shard, rank) => encoded(shard) + (tests ? `~${encoded(tests[rank])}` : ''))
    .join('.')
  if (text.length > MAX_INDICES_LENGTH)
    throw new TextError(
      `its ${learned.length + tested.length} indices take ${text.length} characters in the settings; allowed: ${MAX_INDICES_LENGTH}. Sorted lists take fewer`,
    )
  const [seen, shared] = [new Set<number>(), new Set<number>()]
  for (const index of learned) (seen.has(index) ? shared : seen).add(index)
  const end = 1 + [...learned, ...tested].reduce((a, b) => Math.max(a, b))
  return {
    text,
    shards,
    tests,
    count: learned.length,
    end,
    shared: shared.size,
    leaked: tested.filter((index) => seen.has(index)).length,
  }
}

function checkedList(list: unknown, what: string): number[] {
  if (!Array.isArray(list) || list.length === 0)
    throw new TextError(`${what} is ${quoteValue(list)}; allowed: ${EXPECTED}`)
  const seen = new Set<number>()
  for (const index of list) {
    if (!Number.isInteger(index) || index < 0 || index >= MAX_EXAMPLES)
      throw new TextError(
        `${what} has ${quoteValue(index)}; allowed: whole numbers from 0 to ${MAX_EXAMPLES - 1}`,
      )
    if (seen.has(index))
      throw new TextError(`${what} has the index ${index} twice; allowed: each once`)
    seen.add(index)
  }
  return list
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
