/*
 * Messages: vectors in the forms in which compressors produce them and workers send them.
 */

import { expandFactors, type FactoredShape } from './factors.ts'

/**
 * A vector as it is sent: complete, or the part that a compressor has chosen. All other entries are
 * zero. `size` is the length of the complete vector.
 */
export type Message =
  /** all values */
  | ({ kind: 'dense'; size: number; values: Float32Array } & Quantized & WeightedSum)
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

/** Each tensor as the product of two thin matrices (low-rank.ts). */
export interface LowRankMessage {
  kind: 'low-rank'
  size: number
  shapes: readonly FactoredShape[]
  left: CodedMessage
  right: CodedMessage
}

/**
 * The fields of a quantized message. `codes` are the bytes that are sent in place of the rounded
 * values (codes.ts), with `bits` bits for each value.
 */
type Quantized = { bits?: QuantizedBits; codes?: Uint8Array }

export type QuantizedBits = 16 | 8 | 4 | 2 | 1

/** A dense, quantized message. */
export type CodedMessage = {
  kind: 'dense'
  size: number
  values: Float32Array
} & Required<Quantized>

/**
 * A weighted sum of quantized or of low-rank messages also lists them, so that a backend's kernels
 * can add them up without decoding them first.
 */
interface WeightedSum {
  terms?: readonly Term<CodedMessage>[]
  lowRankTerms?: readonly Term<LowRankMessage>[]
}
type Term<Sent> = { weight: number; message: Sent }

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

export type MessageKind = Message['kind']

/** Calls back for every value in the message, in ascending order of position. */
export function forEachValue(
  message: Message,
  callback: (index: number, value: number) => void,
): void {
  switch (message.kind) {
    case 'dense':
      for (let i = 0, { values } = message; i < message.size; i++) callback(i, values[i])
      break
    case 'sparse':
      for (let k = 0; k < message.indices.length; k++)
        callback(message.indices[k], message.values[k])
      break
    case 'blocks':
      listBlockPositions(message.edges).forEach((index, k) => {
        callback(index, message.values[k])
      })
      break
    case 'byte':
      for (let i = 0; i < message.size; i++)
        callback(i, Math.fround((message.scale * message.codes[i]) / 127))
      break
    case 'sign':
      for (let i = 0; i < message.size; i++)
        callback(i, message.bits[i >> 3] & (1 << (i & 7)) ? message.scale : -message.scale)
      break
    case 'low-rank':
      expandFactors(message).forEach((value, i) => {
        callback(i, value)
      })
      break
    default:
      message satisfies never
  }
}

/** Returns every position inside the blocks with these edges. */
export function listBlockPositions(edges: Uint32Array): Uint32Array {
  let count = 0
  for (let e = 0; e < edges.length; e += 2) count += edges[e + 1] - edges[e]
  const positions = new Uint32Array(count)
  let k = 0
  for (let e = 0; e < edges.length; e += 2)
    for (let at = edges[e]; at < edges[e + 1]; at++) positions[k++] = at
  return positions
}

/** Returns the complete vector. */
export function decodeMessage(message: Message): Float32Array {
  if (message.kind === 'low-rank') return expandFactors(message)
  const values = new Float32Array(message.size)
  forEachValue(message, (index, value) => {
    values[index] = value
  })
  return values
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
    default:
      message satisfies never
      throw new Error('unreachable')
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
