/*
 * The arithmetic of a round. On a CPU, every worker must get bitwise equal results, in a tab or
 * simulated. So messages are added in rank order, and for every element k on its own:
 *
 *     sum = float32(sum + float32(float32(w_j) * m_j[k])),   result = float32(sum / divisor)
 *
 * A message that does not name k stands for zero there, and adding that zero would change no bit. So
 * it makes no difference whether the result is kept sparse, nor whether a device computes it.
 *
 * A mean has weights of one and the number of workers as its divisor; a mix has a row of W and
 * divisor one. Ring all-reduce is the one exception (ring-all-reduce.ts): its order of summation
 * differs from chunk to chunk.
 */

import { decodeMessage } from '../../engine/base/message.ts'
import type { Message, MessageSum } from '../../engine/index.ts'

/**
 * Returns sum_j weights[j] messages[j] / divisor. The result is sparse, with the union of the
 * positions, if all messages are sparse. It has blocks if all messages have the same ones. Otherwise
 * it lists the messages, which the device adds up, so the caller must not change them.
 */
export function combine(
  messages: readonly Message[],
  size: number,
  weights: readonly number[],
  divisor = 1,
): Message {
  const listTerms = (terms: readonly Message[], size: number): MessageSum => ({
    kind: 'sum',
    size,
    terms: terms.map((message, j) => ({ message, weight: weights[j] })),
    divisor,
  })
  /** Adds up the values of messages that have been moved to fewer positions. */
  const addUp = (terms: readonly Message[]) => decodeMessage(listTerms(terms, terms[0].size))
  const [first] = messages
  if (first && messages.every((message) => message.kind === 'sparse')) {
    const indices = listUnion(messages, size)
    const values = addUp(messages.map((message) => moveToUnion(message, indices)))
    return { kind: 'sparse', size, indices, values }
  }
  if (
    first?.kind === 'blocks' &&
    messages.every((message) => message.kind === 'blocks') &&
    messages.every(({ edges }) => isEqual(edges, first.edges))
  ) {
    const values = addUp(
      messages.map(({ values }) => ({ kind: 'dense', size: values.length, values })),
    )
    return { kind: 'blocks', size, edges: first.edges.slice(), values }
  }
  return listTerms(messages, size)
}

/** Returns the mean of all messages, computed by `combine`. */
export function mean(messages: readonly Message[], size: number): Message {
  return combine(messages, size, new Array(messages.length).fill(1), messages.length)
}

/**
 * Returns the mean of each entry over the sparse messages that have it. If the messages are not
 * sparse, all have the same entries, and this is the plain mean.
 */
export function meanOverSenders(messages: readonly Message[], size: number): Message {
  if (!messages.every((message) => message.kind === 'sparse')) return mean(messages, size)
  const sum = combine(messages, size, new Array(messages.length).fill(1)) as Sparse
  const senderCounts = new Uint16Array(size)
  for (const { indices, values } of messages)
    for (let k = 0; k < indices.length; k++) senderCounts[indices[k]] += Number(values[k] !== 0)
  for (let k = 0; k < sum.indices.length; k++) sum.values[k] /= senderCounts[sum.indices[k]] || 1
  return sum
}

/** Adds up a sum of messages that are in main memory. Any other message stays as it is. */
export const addUpHere = (message: Message): Message =>
  message.kind === 'sum'
    ? { kind: 'dense', size: message.size, values: decodeMessage(message) }
    : message

const isEqual = (a: Uint32Array, b: Uint32Array) =>
  a.length === b.length && a.every((value, i) => value === b[i])

type Sparse = Extract<Message, { kind: 'sparse' }>

/** Returns the positions that any of the messages has, ascending. */
function listUnion(messages: readonly Sparse[], size: number): Uint32Array {
  const indexBitset = new Uint32Array(Math.ceil(size / 32))
  let totalIndexCount = 0
  for (const { indices } of messages) {
    for (let k = 0; k < indices.length; k++) indexBitset[indices[k] >>> 5] |= 1 << (indices[k] & 31)
    totalIndexCount += indices.length
  }
  const union = new Uint32Array(Math.min(totalIndexCount, size))
  let unionSize = 0
  // `bits & -bits` is the lowest set bit, and `bits &= bits - 1` clears it.
  for (let word = 0; word < indexBitset.length; word++)
    for (let bits = indexBitset[word]; bits !== 0; bits &= bits - 1)
      union[unionSize++] = 32 * word + 31 - Math.clz32(bits & -bits)
  return union.slice(0, unionSize)
}

/** Returns the message with each position replaced by its place in the union. */
function moveToUnion({ indices, values }: Sparse, union: Uint32Array): Sparse {
  const places = new Uint32Array(indices.length)
  for (let k = 0, place = 0; k < indices.length; k++) {
    while (union[place] < indices[k]) place++
    places[k] = place
  }
  return { kind: 'sparse', size: union.length, indices: places, values }
}
