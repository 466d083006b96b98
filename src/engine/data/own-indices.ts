/*
 * Parses the setting `indices`, a partition that the user gives: the examples of each worker, by
 * their indices in the data set's original order. Users write JSON. The settings keep a compact
 * form, because they travel between tabs in one message.
 *
 *     parseOwnIndices('{"0": [4, 5, 29], "1": [0, 7]}')
 *     // { text: 'ICwB.AO', shards: [[4, 5, 29], [0, 7]], ... }
 *
 * The compact form has a dot between shards, and a tilde before a shard's test split. Each index is
 * its difference from the one before, as a base64 VLQ like those of source maps: five bits in each
 * character, a sixth if more follow, and the sign in the lowest bit.
 */

import { quoteValue } from '../base/errors.ts'
import { memoizeByText } from '../base/memoize.ts'
import { parseJsonText } from '../text/json-text.ts'
import { TextError } from '../text/text-bytes.ts'

/** The limit for an index. No data set or folder has this many examples. */
const MAX_EXAMPLES = 1_000_000
/**
 * The maximum length of the compact form, in characters. It is enough for 60,000 indices in any
 * order, and for about 200,000 in sorted shards.
 */
const MAX_INDICES_LENGTH = 250_000
/** Indented JSON has up to 20 characters for an index. */
export const MAX_INDICES_FILE_LENGTH = 5_000_000

const BASE64_DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_'
const EXPECTED_SYNTAX =
  'a list of indices for each worker, as [[0, 1], [2, 3]] or {"0": [0, 1], "1": [2, 3]}, or {"train": […], "test": […]} for each'

export interface OwnIndices {
  /** The compact form. */
  text: string
  /** The training indices by rank, each list in the order in which it was written. */
  shards: readonly (readonly number[])[]
  /**
   * The test indices by rank, without those that a worker trains on. Absent if workers have no test
   * splits of their own.
   */
  tests?: readonly (readonly number[])[]
  /** The number of indices that are in several shards. */
  sharedCount: number
  /** The number of test indices that were left out, because they are in a training shard. */
  leakedCount: number
  /** The total number of training indices. */
  count: number
  /** The largest index plus one. */
  end: number
}

/** Returns the indices, or a string that says what is wrong with the text. */
export const parseOwnIndices = memoizeByText((text): OwnIndices | string => {
  if (text.length > MAX_INDICES_FILE_LENGTH)
    return `it has ${text.length} characters; allowed: ${MAX_INDICES_FILE_LENGTH}`
  try {
    const isCompact = /^[\w.~-]+$/.test(text)
    return validateShards(isCompact ? text.split('.').map(decodeShard) : parseShardLists(text))
  } catch (error) {
    if (error instanceof TextError) return error.message
    throw error
  }
})

/**
 * Decodes one shard into the shape that its JSON would have. Surplus lists become extra keys, so
 * that validation rejects them.
 */
function decodeShard(text: string) {
  const [train, test, ...surplusLists] = text.split('~').map(decodeVlq)
  return test ? { train, test, ...surplusLists } : train
}

/** Converts a dict or list as Python prints it, also with NumPy's integers and arrays, to JSON. */
const pythonToJson = (text: string) =>
  text
    .replaceAll("'", '"')
    .replace(/np\.u?int\d\d\(|array\(|\)/g, '')
    .replace(/\b(\d+):/g, '"$1":')

function parseShardLists(text: string): unknown[] {
  try {
    const json = parseJsonText(text.includes('"') ? text : pythonToJson(text))
    return typeof json === 'object' && json !== null ? Object.values(json) : []
  } catch (error) {
    throw error instanceof TextError
      ? new TextError(`it ${error.message}; allowed: ${EXPECTED_SYNTAX}`)
      : error
  }
}

/** Returns whether the entry is an object with exactly the keys `train` and `test`. */
function isTrainTestPair(entry: unknown): boolean {
  if (!entry || Array.isArray(entry)) return false
  return String(Object.keys(entry).sort()) === 'test,train'
}

function validateShards(entries: unknown[]): OwnIndices {
  if (entries.length === 0) throw new TextError(`it has no shards; allowed: ${EXPECTED_SYNTAX}`)
  const hasTestSplits = entries.every(isTrainTestPair)
  const shards = entries.map((entry, rank) =>
    validateIndexList(hasTestSplits ? Object(entry).train : entry, `shard ${rank}`),
  )
  const tests = hasTestSplits
    ? entries.map((entry, rank) =>
        validateIndexList(Object(entry).test, `the test split of shard ${rank}`),
      )
    : undefined
  const trainIndices = shards.flat()
  const testIndices = tests?.flat() ?? []
  if (trainIndices.length > MAX_INDICES_LENGTH)
    throw new TextError(`it has more indices than the ${MAX_INDICES_LENGTH} that are allowed`)
  const text = shards
    .map((shard, rank) => encodeVlq(shard) + (tests ? `~${encodeVlq(tests[rank])}` : ''))
    .join('.')
  if (text.length > MAX_INDICES_LENGTH)
    throw new TextError(
      `its ${trainIndices.length + testIndices.length} indices take ${text.length} characters in the settings; allowed: ${MAX_INDICES_LENGTH}. Sorted lists take fewer`,
    )
  const seenIndices = new Set<number>()
  const sharedIndices = new Set<number>()
  for (const index of trainIndices) {
    if (seenIndices.has(index)) sharedIndices.add(index)
    else seenIndices.add(index)
  }
  const end = 1 + [...trainIndices, ...testIndices].reduce((a, b) => Math.max(a, b))
  return {
    text,
    shards,
    tests: tests?.map((indices) => indices.filter((index) => !seenIndices.has(index))),
    count: trainIndices.length,
    end,
    sharedCount: sharedIndices.size,
    leakedCount: testIndices.filter((index) => seenIndices.has(index)).length,
  }
}

function validateIndexList(list: unknown, listName: string): number[] {
  if (!Array.isArray(list) || list.length === 0)
    throw new TextError(`${listName} is ${quoteValue(list)}; allowed: ${EXPECTED_SYNTAX}`)
  const seenIndices = new Set<number>()
  for (const index of list) {
    if (!Number.isInteger(index) || index < 0 || index >= MAX_EXAMPLES)
      throw new TextError(
        `${listName} has ${quoteValue(index)}; allowed: whole numbers from 0 to ${MAX_EXAMPLES - 1}`,
      )
    if (seenIndices.has(index))
      throw new TextError(`${listName} has the index ${index} twice; allowed: each once`)
    seenIndices.add(index)
  }
  return list
}

/** A base64 digit has five bits of the value. Its sixth bit says that more digits follow. */
const VALUE_BITS = 5
const CONTINUATION_BIT = 1 << VALUE_BITS
const VALUE_MASK = CONTINUATION_BIT - 1

function encodeVlq(indices: readonly number[]): string {
  let text = ''
  for (const [i, index] of indices.entries()) {
    const delta = index - (indices[i - 1] ?? 0)
    let bits = 2 * Math.abs(delta) + Number(delta < 0)
    for (; bits > VALUE_MASK; bits >>= VALUE_BITS)
      text += BASE64_DIGITS[CONTINUATION_BIT + (bits & VALUE_MASK)]
    text += BASE64_DIGITS[bits]
  }
  return text
}

function decodeVlq(text: string): number[] {
  const indices: number[] = []
  let bits = 0
  let placeValue = 1
  for (const character of text) {
    const digit = BASE64_DIGITS.indexOf(character)
    bits += (digit & VALUE_MASK) * placeValue
    placeValue *= 2 ** VALUE_BITS
    if (digit >= CONTINUATION_BIT) continue
    const delta = bits % 2 === 0 ? bits / 2 : (1 - bits) / 2
    indices.push((indices.at(-1) ?? 0) + delta)
    bits = 0
    placeValue = 1
  }
  const endsInsideNumber = placeValue > 1
  if (endsInsideNumber) throw new TextError(`it is no JSON; allowed: ${EXPECTED_SYNTAX}`)
  return indices
}

export interface IndicesSettings {
  partition?: string
  indices?: string
}

/**
 * Returns the run's own indices. Null if it draws its partition, or the indices are missing or
 * invalid.
 */
export function getOwnIndices({ partition, indices }: IndicesSettings): OwnIndices | null {
  const indicesOrError = partition === 'own-indices' && indices ? parseOwnIndices(indices) : null
  return typeof indicesOrError === 'string' ? null : indicesOrError
}
