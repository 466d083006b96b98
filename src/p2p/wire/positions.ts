import { readRice, riceCodingOf, writeRice } from './rice.ts'
import { readVarints, varintsLength, writeVarints } from './varint.ts'

/**
 * How the positions of a sparse message are written. `shift` is Rice's parameter, or 0 for other
 * codecs.
 */
export interface PositionCoding {
  name: 'bitmap' | 'varint' | 'rice'
  shift: number
  bytes: number
}

/**
 * Returns the shortest way to write the positions, or null if they are not strictly ascending and
 * below `size`.
 */
export function positionCodingOf(positions: Uint32Array, size: number): PositionCoding | null {
  const varintBytes = varintsLength(positions, size)
  if (varintBytes === null) return null
  const bitmap: PositionCoding = { name: 'bitmap', shift: 0, bytes: bitmapLength(size) }
  const varint: PositionCoding = { name: 'varint', shift: 0, bytes: varintBytes }
  const rice: PositionCoding = { name: 'rice', ...riceCodingOf(positions) }
  return [bitmap, varint, rice].reduce((best, other) => (other.bytes < best.bytes ? other : best))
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
 * Returns `count` strictly ascending positions below `size`, or null if the bytes are anything
 * else.
 */
export function readPositions(
  name: PositionCoding['name'],
  shift: number,
  bytes: Uint8Array,
  count: number,
  size: number,
): Uint32Array | null {
  if (name !== 'rice' && shift !== 0) return null
  switch (name) {
    case 'bitmap':
      return readBitmap(bytes, count, size)
    case 'varint':
      return readVarints(bytes, count, size)
    case 'rice':
      return readRice(bytes, count, size, shift)
    default:
      name satisfies never
      return null
  }
}

function bitmapLength(size: number): number {
  return Math.ceil(size / 8)
}

function writeBitmap(bytes: Uint8Array, positions: Uint32Array): void {
  for (const position of positions) bytes[position >>> 3] |= 1 << (position & 7)
}

/**
 * Returns the positions, or null if the map does not have exactly `size` bits with `count` of them
 * set.
 */
function readBitmap(bytes: Uint8Array, count: number, size: number): Uint32Array | null {
  if (bytes.length !== bitmapLength(size)) return null
  const positions = new Uint32Array(count)
  let found = 0
  for (let at = 0; at < bytes.length; at++) {
    for (let bits = bytes[at]; bits !== 0; bits &= bits - 1) {
      if (found === count) return null
      positions[found++] = 8 * at + 31 - Math.clz32(bits & -bits)
    }
  }
  return found === count && (count === 0 || positions[count - 1] < size) ? positions : null
}
