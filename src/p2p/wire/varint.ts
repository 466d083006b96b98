/*
 * Ascending positions as LEB128 varints: the first position, then the distance of each to the
 * previous one, minus one. Each byte has seven bits, the lowest first; its top bit is set if
 * another byte follows. This is the shortest form for positions in clusters with long gaps between
 * them.
 */

/**
 * Returns the number of bytes for strictly ascending positions below `size`, or null if they are
 * not that.
 */
export function countVarintBytes(positions: Uint32Array, size: number): number | null {
  let bytes = 0
  let nextPosition = 0
  for (const position of positions) {
    if (position < nextPosition) return null
    bytes += countGapBytes(position - nextPosition)
    nextPosition = position + 1
  }
  return nextPosition > size ? null : bytes
}

/** Returns the number of bytes for a gap. */
function countGapBytes(gap: number): number {
  if (gap < 2 ** 7) return 1
  if (gap < 2 ** 14) return 2
  if (gap < 2 ** 21) return 3
  return gap < 2 ** 28 ? 4 : 5
}

/** Writes the gaps between strictly ascending positions into exactly as many bytes as they take. */
export function writeVarints(bytes: Uint8Array, positions: Uint32Array): void {
  let offset = 0
  let nextPosition = 0
  for (const position of positions) {
    let gap = position - nextPosition
    for (; gap >= 0x80; gap >>>= 7) bytes[offset++] = (gap & 0x7f) | 0x80
    bytes[offset++] = gap
    nextPosition = position + 1
  }
}

/**
 * Returns the positions, or null unless the bytes contain exactly `expectedCount` ascending
 * positions below `size`. With null, any number of positions is accepted.
 */
export function readVarints(
  bytes: Uint8Array,
  expectedCount: number | null,
  size: number,
): Uint32Array | null {
  // Each varint has exactly one byte without the top bit: its last.
  const count =
    expectedCount ??
    bytes.reduce((finalByteCount, byte) => finalByteCount + (byte < 0x80 ? 1 : 0), 0)
  if (bytes.length < count) return null
  const positions = new Uint32Array(count)
  let offset = 0
  let nextPosition = 0
  for (let k = 0; k < count; k++) {
    let gap = 0
    let placeValue = 1
    let byte: number
    do {
      if (offset === bytes.length || placeValue > 2 ** 28) return null
      byte = bytes[offset++]
      gap += (byte & 0x7f) * placeValue
      placeValue *= 0x80
    } while (byte & 0x80)
    // A zero as the last byte only makes the varint longer. There must be only one way to write a
    // number.
    if (byte === 0 && placeValue > 0x80) return null
    nextPosition += gap
    if (nextPosition >= size) return null
    positions[k] = nextPosition++
  }
  return offset === bytes.length ? positions : null
}
