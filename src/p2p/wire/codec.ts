/*
 * Encodes one array of a frame in as few bytes as possible, and decodes it. A `WireMessage` here is a
 * vector in one of six forms: dense; sparse (values with their positions); blocks (values in
 * ranges that `edges` delimit); byte (8-bit codes with a scale); sign (one bit each, with a
 * scale); or low-rank (factors of matrices). frame-layout.ts describes the bytes.
 */

import {
  countValueBytes,
  createCodedMessage,
  decodeCodes,
  isCoded,
} from '../../engine/base/codes.ts'
import { countLowRankBytes } from '../../engine/base/low-rank.ts'
import type { QuantizedBits, WireMessage } from '../../engine/index.ts'
import { fromFloat16, toFloat16 } from './float16.ts'
import { type Codec, FrameError } from './frame-layout.ts'
import { readLowRank, writeLowRank } from './low-rank.ts'
import {
  choosePositionCoding,
  type PositionCoding,
  readPositions,
  writePositions,
} from './positions.ts'
import { countVarintBytes, readVarints, writeVarints } from './varint.ts'

/**
 * How an array is encoded in its frame (one transmission of several arrays). This is its entry in
 * the frame's table of arrays, without the kind and length of the vector.
 */
export interface ArrayCoding {
  codec: Codec
  /** The parameter of the Golomb-Rice code; 0 for other codecs. */
  shift: number
  /** Number of values for sparse messages and blocks, or of low-rank tensors; otherwise 0. */
  valueCount: number
  /** The length in bytes, without the padding to a multiple of four. */
  bytes: number
  /** Bits of each quantized value; absent for others. */
  bits?: QuantizedBits
  /** The packed quantized values. Only set for writing. */
  packed?: Uint8Array
}

const SCALE_BYTES = 4
/** Byte codes are symmetric, from -127 to 127, so this one is invalid. */
const UNUSED_BYTE_CODE = -128

/**
 * Chooses the codec: for sparse messages, the shortest one. Throws FrameError `message` if the
 * message contradicts itself.
 */
export function chooseArrayCoding(message: WireMessage, float16 = false): ArrayCoding {
  const unquantizedCoding = chooseUnquantizedCoding(message, float16)
  // A message with `bits` and `codes` has quantized values, which replace the 4 bytes of each
  // float.
  if (float16 || !('values' in message) || !message.bits || !message.codes) return unquantizedCoding
  const { bits, codes } = message
  const count = message.kind === 'dense' ? message.size : message.values.length
  checkMessage(
    codes.length === countValueBytes(count, bits),
    message,
    `${codes.length} bytes of codes for ${count} values`,
  )
  return {
    ...unquantizedCoding,
    bits,
    packed: codes,
    bytes: unquantizedCoding.bytes - 4 * count + codes.length,
  }
}

function chooseUnquantizedCoding(message: WireMessage, float16: boolean): ArrayCoding {
  const { size } = message
  switch (message.kind) {
    case 'dense':
      // A quantized ("coded") message decodes its `values` only when they are read, so they are not
      // checked.
      if (!isCoded(message))
        checkMessage(message.values.length === size, message, `${message.values.length} values`)
      return float16 ? createCoding('float16', 2 * size) : createCoding('float32', 4 * size)
    case 'sparse': {
      const { indices, values } = message
      checkMessage(
        indices.length === values.length,
        message,
        `${values.length} values at ${indices.length} positions`,
      )
      const positionCoding = choosePositionCoding(indices, size)
      if (!positionCoding)
        throw createContradictionError(message, 'positions that do not ascend below it')
      return {
        codec: positionCoding.name,
        shift: positionCoding.shift,
        valueCount: values.length,
        bytes: values.byteLength + positionCoding.bytes,
      }
    }
    case 'blocks': {
      const { edges, values } = message
      const edgeBytes = countVarintBytes(edges, size + 1)
      checkMessage(
        edgeBytes !== null && countBlockElements(edges) === values.length,
        message,
        `${values.length} values between ${edges.length} edges`,
      )
      return {
        ...createCoding('blocks', values.byteLength + (edgeBytes ?? 0)),
        valueCount: values.length,
      }
    }
    case 'byte':
      checkMessage(
        message.codes.length === size && !message.codes.includes(UNUSED_BYTE_CODE),
        message,
        `${message.codes.length} codes, all from -127 to 127?`,
      )
      return createCoding('byte', SCALE_BYTES + size)
    case 'sign':
      checkMessage(
        isValidBitmap(message.bits, size),
        message,
        `${message.bits.length} bytes of bits, the unused ones zero?`,
      )
      return createCoding('sign', SCALE_BYTES + message.bits.length)
    case 'low-rank':
      return {
        ...createCoding('low-rank', countLowRankBytes(message.shapes)),
        valueCount: message.shapes.length,
      }
    default:
      message satisfies never
      throw new Error('unreachable')
  }
}

/** Writes a message with its coding. The bytes from `start`, a multiple of four, must be zero. */
export function writeMessage(
  message: WireMessage,
  coding: ArrayCoding,
  buffer: ArrayBuffer,
  start: number,
): void {
  /** Writes the values, and returns the bytes after them. */
  const writeValues = (source: { values: Float32Array }) => {
    if (coding.packed) new Uint8Array(buffer, start).set(coding.packed)
    else new Float32Array(buffer, start, source.values.length).set(source.values)
    return new Uint8Array(buffer, start, coding.bytes).subarray(
      (coding.packed ?? source.values).byteLength,
    )
  }
  switch (message.kind) {
    case 'dense':
      if (coding.codec === 'float16')
        new Uint16Array(buffer, start, message.size).set(toFloat16(message.values))
      else writeValues(message)
      break
    case 'sparse': {
      const positionBytes = writeValues(message)
      writePositions(
        {
          name: coding.codec as PositionCoding['name'],
          shift: coding.shift,
          bytes: positionBytes.length,
        },
        positionBytes,
        message.indices,
      )
      break
    }
    case 'blocks':
      writeVarints(writeValues(message), message.edges)
      break
    case 'byte':
      new Float32Array(buffer, start, 1)[0] = message.scale
      new Int8Array(buffer, start + SCALE_BYTES, message.size).set(message.codes)
      break
    case 'sign':
      new Float32Array(buffer, start, 1)[0] = message.scale
      new Uint8Array(buffer, start + SCALE_BYTES, message.bits.length).set(message.bits)
      break
    case 'low-rank':
      writeLowRank(message, new Uint8Array(buffer, start, coding.bytes))
      break
    default:
      message satisfies never
  }
}

/**
 * Reads the message at `start`, a multiple of four. All its bytes must be inside the buffer.
 * Returns null if they do not match the entry. Values are views of the buffer, if they are float32.
 * The memory used is at most 32 times the length of these bytes, whatever `size` claims.
 */
export function readMessage(
  { codec, shift, valueCount, bytes, bits }: ArrayCoding,
  size: number,
  buffer: ArrayBuffer,
  start: number,
): WireMessage | null {
  if (codec !== 'rice' && shift !== 0) return null
  if (bits && ['float16', 'byte', 'sign', 'low-rank'].includes(codec)) return null
  const viewCodes = (count: number) => new Uint8Array(buffer, start, countValueBytes(count, bits))
  const decodeValues = (count: number) =>
    bits
      ? { values: decodeCodes(viewCodes(count), count, bits), bits, codes: viewCodes(count) }
      : { values: new Float32Array(buffer, start, count) }
  switch (codec) {
    case 'float32':
      if (valueCount !== 0 || bytes !== countValueBytes(size, bits)) return null
      return bits
        ? createCodedMessage(size, bits, viewCodes(size))
        : { kind: 'dense', size, ...decodeValues(size) }
    case 'float16':
      if (valueCount !== 0 || bytes !== 2 * size) return null
      return { kind: 'dense', size, values: fromFloat16(new Uint16Array(buffer, start, size)) }
    case 'bitmap':
    case 'varint':
    case 'rice': {
      const valueBytes = countValueBytes(valueCount, bits)
      if (valueCount > size || valueBytes > bytes) return null
      const indices = readPositions(
        codec,
        shift,
        new Uint8Array(buffer, start + valueBytes, bytes - valueBytes),
        valueCount,
        size,
      )
      return indices && { kind: 'sparse', size, indices, ...decodeValues(valueCount) }
    }
    case 'blocks': {
      const valueBytes = countValueBytes(valueCount, bits)
      if (valueCount > size || valueBytes > bytes) return null
      const edges = readVarints(
        new Uint8Array(buffer, start + valueBytes, bytes - valueBytes),
        null,
        size + 1,
      )
      if (!edges || countBlockElements(edges) !== valueCount) return null
      return { kind: 'blocks', size, edges, ...decodeValues(valueCount) }
    }
    case 'byte': {
      if (valueCount !== 0 || bytes !== SCALE_BYTES + size) return null
      const codes = new Int8Array(buffer, start + SCALE_BYTES, size)
      return codes.includes(UNUSED_BYTE_CODE)
        ? null
        : { kind: 'byte', size, scale: new Float32Array(buffer, start, 1)[0], codes }
    }
    case 'sign': {
      if (valueCount !== 0 || bytes !== SCALE_BYTES + Math.ceil(size / 8)) return null
      const bits = new Uint8Array(buffer, start + SCALE_BYTES, bytes - SCALE_BYTES)
      return isValidBitmap(bits, size)
        ? { kind: 'sign', size, scale: new Float32Array(buffer, start, 1)[0], bits }
        : null
    }
    case 'low-rank':
      return readLowRank(new Uint8Array(buffer, start, bytes), valueCount, size)
    default:
      codec satisfies never
      return null
  }
}

const createCoding = (codec: Codec, bytes: number): ArrayCoding => ({
  codec,
  shift: 0,
  valueCount: 0,
  bytes,
})

/** Returns the number of elements in the blocks, or null if a block has no end. */
export function countBlockElements(edges: Uint32Array): number | null {
  if (edges.length % 2 !== 0) return null
  let count = 0
  for (let e = 0; e < edges.length; e += 2) count += edges[e + 1] - edges[e]
  return count
}

/** Returns whether these are exactly `size` packed bits, with zeros in the unused ones. */
function isValidBitmap(bits: Uint8Array, size: number): boolean {
  const unusedBits = 8 * bits.length - size
  return (
    bits.length === Math.ceil(size / 8) &&
    (unusedBits === 0 || bits[bits.length - 1] >>> (8 - unusedBits) === 0)
  )
}

function checkMessage(isConsistent: boolean, message: WireMessage, finding: string): void {
  if (!isConsistent) throw createContradictionError(message, finding)
}

function createContradictionError({ kind, size }: WireMessage, finding: string): FrameError {
  return new FrameError(
    'message',
    `a ${kind} message for ${size} elements has ${finding}; it contradicts itself and was not sent`,
  )
}
