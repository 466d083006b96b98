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
export function varintsLength(positions: Uint32Array, size: number): number | null {
  let bytes = 0
  let next = 0
  for (const position of positions) {
    if (position < next) return null
    bytes += varintLength(position - next)
    next = position + 1
  }
  return next > size ? null : bytes
}

/** Returns the number of bytes for a gap. */
function varintLength(gap: number): number {
  return gap < 0x80 ? 1 : gap < 0x4000 ? 2 : gap < 0x20_0000 ? 3 : gap < 0x1000_0000 ? 4 : 5
}

/** Writes the gaps between strictly ascending positions into exactly as many bytes as they take. */
export function writeVarints(bytes: Uint8Array, positions: Uint32Array): void {
  let at = 0
  let next = 0
  for (const position of positions) {
    let gap = position - next
    for (; gap >= 0x80; gap >>>= 7) bytes[at++] = (gap & 0x7f) | 0x80
    bytes[at++] = gap
    next = position + 1
  }
}

/**
 * Returns the positions, or null unless the bytes contain exactly `expected` ascending positions
 * below `size`. With null, any number of positions is accepted.
 */
export function readVarints(
  bytes: Uint8Array,
  expected: number | null,
  size: number,
): Uint32Array | null {
  const count = expected ?? bytes.reduce((ends, byte) => ends + (byte < 0x80 ? 1 : 0), 0)
  if (bytes.length < count) return null
  const positions = new Uint32Array(count)
  let at = 0
  let next = 0
  for (let k = 0; k < count; k++) {
    let gap = 0
    let unit = 1
    let byte: number
    do {
      if (at === bytes.length || unit > 2 ** 28) return null
      byte = bytes[at++]
      gap += (byte & 0x7f) * unit
      unit *= 0x80
    } while (byte & 0x80)
    // A zero as the last byte only makes the varint longer. There must be only one way to write a
    // number.
    if (byte === 0 && unit > 0x80) return null
    next += gap
    if (next >= size) return null
    positions[k] = next++
  }
  return at === bytes.length ? positions : null
}
