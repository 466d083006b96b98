/*
 * Encodes the positions of a sparse vector's values in the shortest of three codes: a bitmap,
 * varint gaps (varint.ts) or Golomb-Rice gaps (rice.ts).
 */

import { chooseRiceCoding, readRice, writeRice } from './rice.ts'
import { countVarintBytes, readVarints, writeVarints } from './varint.ts'

/**
 * How the positions of a sparse message are written. `shift` is Rice's parameter, or 0 for the
 * other codes. `bytes` is the length of the encoded positions.
 */
export interface PositionCoding {
  name: 'bitmap' | 'varint' | 'rice'
  shift: number
  bytes: number
}

/**
 * Returns the shortest way to write the positions, or null if they are not strictly ascending and
 * below `vectorLength`.
 */
export function choosePositionCoding(
  positions: Uint32Array,
  vectorLength: number,
): PositionCoding | null {
  const varintBytes = countVarintBytes(positions, vectorLength)
  if (varintBytes === null) return null
  const bitmap: PositionCoding = { name: 'bitmap', shift: 0, bytes: countBitmapBytes(vectorLength) }
  const varint: PositionCoding = { name: 'varint', shift: 0, bytes: varintBytes }
  const rice: PositionCoding = { name: 'rice', ...chooseRiceCoding(positions) }
  return [bitmap, varint, rice].reduce((best, candidate) =>
    candidate.bytes < best.bytes ? candidate : best,
  )
}

/** Writes into `bytes`, which must be zero and as long as the coding says. */
export function writePositions(
  coding: PositionCoding,
  bytes: Uint8Array,
  positions: Uint32Array,
): void {
  switch (coding.name) {
    case 'bitmap':
      return writeBitmap(bytes, positions)
    case 'varint':
      return writeVarints(bytes, positions)
    case 'rice':
      return writeRice(bytes, positions, coding.shift)
    default:
      coding.name satisfies never
  }
}

/**
 * Returns `count` strictly ascending positions below `vectorLength`, or null if the bytes are anything
 * else.
 */
export function readPositions(
  name: PositionCoding['name'],
  shift: number,
  bytes: Uint8Array,
  count: number,
  vectorLength: number,
): Uint32Array | null {
  if (name !== 'rice' && shift !== 0) return null
  switch (name) {
    case 'bitmap':
      return readBitmap(bytes, count, vectorLength)
    case 'varint':
      return readVarints(bytes, count, vectorLength)
    case 'rice':
      return readRice(bytes, count, vectorLength, shift)
    default:
      name satisfies never
      return null
  }
}

function countBitmapBytes(vectorLength: number): number {
  return Math.ceil(vectorLength / 8)
}

function writeBitmap(bytes: Uint8Array, positions: Uint32Array): void {
  for (const position of positions) bytes[position >>> 3] |= 1 << (position & 7)
}

/**
 * Returns the positions, or null if the map does not have exactly `vectorLength` bits with `count` of them
 * set.
 */
function readBitmap(bytes: Uint8Array, count: number, vectorLength: number): Uint32Array | null {
  if (bytes.length !== countBitmapBytes(vectorLength)) return null
  const positions = new Uint32Array(count)
  let foundCount = 0
  for (let byteIndex = 0; byteIndex < bytes.length; byteIndex++) {
    // Each iteration reads the lowest set bit, and clears it.
    for (let bits = bytes[byteIndex]; bits !== 0; bits &= bits - 1) {
      if (foundCount === count) return null
      positions[foundCount++] = 8 * byteIndex + 31 - Math.clz32(bits & -bits)
    }
  }
  return foundCount === count && (count === 0 || positions[count - 1] < vectorLength)
    ? positions
    : null
}
