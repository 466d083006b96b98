/*
 * The arithmetic of a round. Every worker, in a tab or simulated, must get bitwise equal results,
 * so the order of the sums and the place of each rounding are fixed here. For every element k on
 * its own:
 *
 *     acc = 0                                      a float32
 *     for each message j in the order given (rank order) that names k:
 *         acc = float32(acc + w_j * m_j[k])        product and sum in float64, one rounding
 *     result = float32(acc / divisor)
 *
 * A message that does not name k stands for zero there; adding that zero would change no bit, since
 * acc is never -0. So it makes no difference to the values whether the result is kept sparse or
 * not, nor who computes it. A quantized message's element is float32(scale * code / 127), or scale
 * or -scale, with the scale rounded to float32.
 *
 * A mean has weights of one and the number of workers as its divisor; a mix has a row of W and
 * divisor one. Ring all-reduce is the one exception (ring-all-reduce.ts): its order of summation
 * differs from chunk to chunk.
 */

import { createLazyMessage, isCoded } from '../../engine/base/codes.ts'
import { expandFactors } from '../../engine/base/factors.ts'
import type { Message } from '../../engine/index.ts'

/**
 * Returns sum_j weights[j] messages[j] / divisor, added in rank order. The result is sparse, with
 * the union of the positions, if all messages are sparse. It has blocks if all messages have the
 * same ones, and is dense otherwise. All messages stand for vectors of length `size`. The result
 * shares no memory with them.
 */
export function combine(
  messages: readonly Message[],
  size: number,
  weights: readonly number[],
  divisor = 1,
): Message {
  const [first] = messages
  const sparseMessages = messages.filter((message) => message.kind === 'sparse')
  if (first && sparseMessages.length === messages.length)
    return combineSparse(sparseMessages, size, weights, divisor)
  const blockMessages = messages.filter((message) => message.kind === 'blocks')
  const areSameBlocks =
    first?.kind === 'blocks' &&
    blockMessages.length === messages.length &&
    blockMessages.every(({ edges }) => isEqual(edges, first.edges))
  const acc = new Float32Array(areSameBlocks ? first.values.length : size)
  if (areSameBlocks) blockMessages.forEach(({ values }, j) => addValues(acc, values, weights[j]))
  else addAll(acc, messages, weights)
  divide(acc, divisor)
  return areSameBlocks
    ? { kind: 'blocks', size, edges: first.edges.slice(), values: acc }
    : { kind: 'dense', size, values: acc }
}

/**
 * Returns the result of `combine` for a row of the mixing matrix W. If all messages are quantized or low-rank,
 * the sum is computed only when its values are read. The result then lists its `terms`, so that a
 * backend's kernels can add them up instead; the caller must not change the messages.
 */
export function mixMessages(
  messages: readonly Message[],
  size: number,
  weights: readonly number[],
): Message {
  const areLowRank = messages.every(({ kind }) => kind === 'low-rank')
  if (!areLowRank && !messages.every(isCoded)) return combine(messages, size, weights)
  const mixedMessage = createLazyMessage(size, () =>
    addAll(new Float32Array(size), messages, weights),
  )
  // The property is not enumerable, so that a copy of the message with other values does not
  // inherit it.
  return Object.defineProperty(mixedMessage, areLowRank ? 'lowRankTerms' : 'terms', {
    value: messages.map((message, j) => ({ message, weight: weights[j] })),
  })
}

/** Returns the mean of all messages, computed by `combine`. */
export function mean(messages: readonly Message[], size: number): Message {
  return combine(
    messages,
    size,
    messages.map(() => 1),
    messages.length,
  )
}

/**
 * Returns the mean of each entry over the sparse messages that have it. If the messages are not
 * sparse, all have the same entries, and this is the plain mean.
 */
export function meanOverSenders(messages: readonly Message[], size: number): Message {
  const sparseMessages = messages.filter((message) => message.kind === 'sparse')
  if (sparseMessages.length < messages.length) return mean(messages, size)
  const sum = combineSparse(sparseMessages, size, new Array(sparseMessages.length).fill(1), 1)
  const senderCounts = new Uint16Array(size)
  for (const { indices, values } of sparseMessages)
    for (let k = 0; k < indices.length; k++) senderCounts[indices[k]] += Number(values[k] !== 0)
  for (let k = 0; k < sum.indices.length; k++) sum.values[k] /= senderCounts[sum.indices[k]] || 1
  return sum
}

/** Sets acc[k] = float32(acc[k] + weight * m[k]) for every k that the message names. */
export function addMessage(acc: Float32Array, message: Message, weight: number): void {
  switch (message.kind) {
    case 'dense':
      addValues(acc, message.values, weight)
      break
    case 'sparse': {
      const { indices, values } = message
      for (let k = 0; k < indices.length; k++) acc[indices[k]] += weight * values[k]
      break
    }
    case 'blocks': {
      // `edges` has the start and the end of each block.
      const { edges, values } = message
      for (let e = 0, k = 0; e < edges.length; e += 2)
        for (let position = edges[e]; position < edges[e + 1]; position++)
          acc[position] += weight * values[k++]
      break
    }
    /** A quantized message has one signed byte for each element, and a sign message one bit. */
    case 'byte': {
      const { codes } = message
      const scale = Math.fround(message.scale)
      for (let k = 0; k < codes.length; k++)
        acc[k] += weight * Math.fround((scale * codes[k]) / 127)
      break
    }
    case 'sign': {
      const { bits, size } = message
      const scale = Math.fround(message.scale)
      for (let k = 0; k < size; k++)
        acc[k] += weight * (bits[k >> 3] & (1 << (k & 7)) ? scale : -scale)
      break
    }
    case 'low-rank':
      addValues(acc, expandFactors(message), weight)
      break
    default:
      message satisfies never
  }
}

const isEqual = (a: Uint32Array, b: Uint32Array) =>
  a.length === b.length && a.every((value, i) => value === b[i])

/**
 * Adds messages in order. Three dense ones, which is what a worker on a ring mixes, are added in a
 * single pass.
 */
function addAll(
  acc: Float32Array,
  messages: readonly Message[],
  weights: readonly number[],
): Float32Array {
  for (let j = 0; j < messages.length;) {
    const denseValues = messages
      .slice(j, j + 3)
      .flatMap((message) => (message.kind === 'dense' ? [message.values] : []))
    if (denseValues.length === 3) addThree(acc, denseValues, weights.slice(j, j + 3))
    else addMessage(acc, messages[j], weights[j])
    j += denseValues.length === 3 ? 3 : 1
  }
  return acc
}

function addThree(acc: Float32Array, [a, b, c]: Float32Array[], [u, v, w]: number[]): void {
  for (let k = 0, { length } = acc; k < length; k++)
    acc[k] = Math.fround(Math.fround(acc[k] + u * a[k]) + v * b[k]) + w * c[k]
}

function addValues(acc: Float32Array, values: Float32Array, weight: number): void {
  for (let k = 0, { length } = acc; k < length; k++) acc[k] += weight * values[k]
}

function divide(acc: Float32Array, divisor: number): void {
  if (divisor !== 1) for (let k = 0; k < acc.length; k++) acc[k] /= divisor
}

type Sparse = Extract<Message, { kind: 'sparse' }>

function combineSparse(
  messages: readonly Sparse[],
  size: number,
  weights: readonly number[],
  divisor: number,
): Sparse {
  const acc = new Float32Array(size)
  const indexBitset = new Uint32Array(Math.ceil(size / 32))
  let totalIndexCount = 0
  messages.forEach((message, j) => {
    addMessage(acc, message, weights[j])
    for (const index of message.indices) indexBitset[index >>> 5] |= 1 << (index & 31)
    totalIndexCount += message.indices.length
  })
  const union = new Uint32Array(Math.min(totalIndexCount, size))
  let unionSize = 0
  // Lists the set bits in ascending order. `bits & -bits` is the lowest one, and `bits &= bits - 1`
  // clears it.
  for (let word = 0; word < indexBitset.length; word++)
    for (let bits = indexBitset[word]; bits !== 0; bits &= bits - 1)
      union[unionSize++] = 32 * word + 31 - Math.clz32(bits & -bits)
  const indices = union.slice(0, unionSize)
  const values = new Float32Array(unionSize)
  for (let k = 0; k < unionSize; k++) values[k] = acc[indices[k]]
  divide(values, divisor)
  return { kind: 'sparse', size, indices, values }
}
