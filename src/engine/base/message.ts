/*
 * Messages: vectors in the forms in which compressors produce them and workers send them. `size` is
 * always the length of the complete vector.
 */

import { type CodedMessage, createCodedMessage, joinCodes } from './codes.ts'
import type { Entries, Product, QuantizedBits, Span } from './device.ts'
import { type LowRankMessage, listExpansions } from './low-rank.ts'
import { multiplyArrays } from './products.ts'

export type Message = WireMessage | DeviceMessage | MessageSum

/** A message in main memory, which is plain data. Entries that it does not name are zero. */
export type WireMessage =
  /** all values */
  | ({ kind: 'dense'; size: number; values: Float32Array } & Quantized)
  /** values at strictly ascending positions */
  | ({ kind: 'sparse'; size: number; indices: Uint32Array; values: Float32Array } & Quantized)
  /**
   * Runs of consecutive values, from the first edge up to the second, from the third up to the
   * fourth, and so on. Edges are strictly ascending.
   */
  | ({ kind: 'blocks'; size: number; edges: Uint32Array; values: Float32Array } & Quantized)
  /** each value is scale * code / 127, with codes from -127 to 127 */
  | { kind: 'byte'; size: number; scale: number; codes: Int8Array }
  /**
   * each value is `scale` if its bit is set, otherwise -scale; the bit of value i is 1 << (i & 7)
   * in byte i >> 3, and unused bits are zero
   */
  | { kind: 'sign'; size: number; scale: number; bits: Uint8Array }
  | LowRankMessage

/**
 * The fields of a quantized message. `codes` are the bytes that are sent in place of the rounded
 * values (codes.ts), with `bits` bits for each value.
 */
type Quantized = { bits?: QuantizedBits; codes?: Uint8Array }

/**
 * A message that is still on the device where it was encoded. It lasts until its worker's step
 * ends, so whoever keeps it longer must `read` or `retain` it.
 */
export interface DeviceMessage {
  readonly kind: 'device'
  readonly size: number
  /** Its length on the wire. */
  readonly bytes: number
  /** As in `countScalars`. */
  readonly scalars: number
  readonly content: StoredValues | StoredFactors
  read(): Promise<WireMessage>
  readSquaredNorm(): Promise<number>
  /** Each call needs one more call of `release`. */
  retain(): void
  release(): void
}

/** Floats on a device, or with `bits` their codes. */
export type StoredValues = { size: number; source: Span; bits?: QuantizedBits }
/** A low-rank message on a device, with the products that expand it. */
export type StoredFactors = { left: StoredValues; right: StoredValues; expansions: Product[] }

/** The result of a round, which the device adds up: sum_j weight_j message_j / divisor. */
export interface MessageSum {
  kind: 'sum'
  size: number
  terms: readonly { weight: number; message: Message }[]
  divisor: number
}

/** Options for averaging messages. */
export interface AveragingOptions {
  /**
   * Divides each entry of sparse messages by the number of workers that sent this entry, instead of
   * by the number of all workers.
   */
  overSenders?: boolean
  /** What a server sends back in place of the mean. Only the server calls it. */
  answer?(mean: Message): Promise<Message>
}

/** Brings a message into main memory, and adds up a sum there. */
export async function readMessage(message: Message): Promise<WireMessage> {
  if (message.kind === 'device') return message.read()
  if (message.kind !== 'sum') return message
  const terms = message.terms.map(async (term) => ({
    ...term,
    message: await readMessage(term.message),
  }))
  const values = decodeMessage({ ...message, terms: await Promise.all(terms) })
  return { kind: 'dense', size: message.size, values }
}

/** Returns the positions and values of a sparse message or of blocks, and null for other kinds. */
export function listEntries(message: Message): Entries | null {
  if (message.kind === 'sparse') return message
  if (message.kind !== 'blocks') return null
  const { edges, values } = message
  const indices = new Uint32Array(values.length)
  for (let e = 0, k = 0; e < edges.length; e += 2)
    for (let at = edges[e]; at < edges[e + 1]; at++) indices[k++] = at
  return { indices, values }
}

/** Writes a `byte` or `sign` message as a multiple of codes whose groups all have the same header. */
export function toCodes(message: Extract<Message, { kind: 'byte' | 'sign' }>): {
  factor: number
  coded: CodedMessage
} {
  const { size, scale } = message
  if (message.kind === 'byte') {
    const codes = joinCodes(size, 8, scale, message.codes)
    return { factor: 1, coded: createCodedMessage(size, 8, codes) }
  }
  // In codes, a set bit is a negative value.
  const coded = createCodedMessage(size, 1, joinCodes(size, 1, -1, message.bits))
  return { factor: Math.fround(scale), coded }
}

/** Returns a new array with the complete vector. Nothing of the message may be on a device. */
export function decodeMessage(message: Message): Float32Array {
  const values = new Float32Array(message.size)
  addToArray(values, 1, message)
  return values
}

/**
 * Computes sum = sum + weight * message in float32, so that a CPU's `Vector.addMessage` gives
 * bitwise the same result, except for low rank.
 */
export function addToArray(sum: Float32Array, weight: number, message: Message): void {
  const factor = Math.fround(weight)
  switch (message.kind) {
    case 'dense':
      for (let k = 0, { values } = message; k < sum.length; k++)
        sum[k] += Math.fround(factor * values[k])
      return
    case 'sparse':
    case 'blocks': {
      const { indices, values } = listEntries(message) as Entries
      for (let k = 0; k < indices.length; k++) sum[indices[k]] += Math.fround(factor * values[k])
      return
    }
    case 'byte':
    case 'sign': {
      const term = toCodes(message)
      addToArray(sum, factor * term.factor, term.coded)
      return
    }
    case 'low-rank': {
      const [a, b] = [message.left.values, message.right.values]
      const values = new Float32Array(sum.length)
      const operands = { out: values, a, b, scale: 1, addend: values, addendFactor: 0 }
      multiplyArrays(operands, listExpansions(message.shapes))
      addToArray(sum, weight, { kind: 'dense', size: values.length, values })
      return
    }
    case 'sum': {
      const values = new Float32Array(sum.length)
      for (const term of message.terms) addToArray(values, term.weight, term.message)
      for (let k = 0; k < values.length; k++) values[k] /= message.divisor
      addToArray(sum, weight, { kind: 'dense', size: values.length, values })
      return
    }
    case 'device':
      throw new TypeError('expected a message in main memory, got one on a device; read it first')
    default:
      message satisfies never
  }
}

/**
 * Returns the number of float values that the message costs, as the GMC paper counts them: two for
 * an index with its value, and one for each value in a block. Quantized messages, which the paper
 * does not have, cost their share of a float's 32 bits for each value, and `byte` and `sign` one
 * float for their scale.
 */
export function countScalars(message: Message): number {
  switch (message.kind) {
    case 'dense':
      return (message.size * (message.bits ?? 32)) / 32
    case 'sparse':
      return message.indices.length * (1 + (message.bits ?? 32) / 32)
    case 'blocks':
      return (message.values.length * (message.bits ?? 32)) / 32
    case 'byte':
      return message.size / 4 + 1
    case 'sign':
      return message.size / 32 + 1
    case 'low-rank':
      return countScalars(message.left) + countScalars(message.right)
    case 'device':
      return message.scalars
    case 'sum':
      return message.size
  }
}

/**
 * What an exchanged vector holds. `state` is what a model keeps beside its parameters, such as the
 * running statistics of batch normalization.
 */
export type VectorKind = PayloadKind | 'evaluation'

/**
 * Vectors for training count as payload. Those exchanged only to evaluate count as control bytes.
 */
export const payloadKinds = [
  'model',
  'momentum',
  'tracker',
  'gradient',
  'residual',
  'state',
] as const

export type PayloadKind = (typeof payloadKinds)[number]
