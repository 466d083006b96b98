/*
 * Encodes ascending positions as Golomb-Rice coded gaps. A gap is a position's distance to the
 * previous one, minus one. First `gap >>> shift` is written in unary, as that many ones and a zero;
 * then follow the gap's `shift` lower bits. The lowest bits of a byte come first. Gaps between
 * random positions have a geometric distribution, for which this code is within a few hundredths of
 * a bit of the shortest possible.
 */

/** Upper limit for `shift`: a gap has fewer bits than this. */
const MAX_SHIFT = 31

export interface RiceCoding {
  shift: number
  bytes: number
}

/** Returns the shift that takes the fewest bytes. It is near the one that fits the mean gap. */
export function chooseRiceCoding(positions: Uint32Array): RiceCoding {
  const count = positions.length
  if (count === 0) return { shift: 0, bytes: 0 }
  const meanGap = (positions[count - 1] + 1 - count) / count
  // This is floor(log2(meanGap)), and at least 0.
  const estimatedShift = 31 - Math.clz32(Math.max(1, meanGap))
  let best: RiceCoding | null = null
  for (
    let shift = Math.max(0, estimatedShift - 2);
    shift <= Math.min(MAX_SHIFT, estimatedShift + 1);
    shift++
  ) {
    const bytes = Math.ceil(countRiceBits(positions, shift) / 8)
    if (!best || bytes < best.bytes) best = { shift, bytes }
  }
  return best as RiceCoding
}

function countRiceBits(positions: Uint32Array, shift: number): number {
  let bits = positions.length * (shift + 1)
  let nextPosition = 0
  for (let k = 0; k < positions.length; k++) {
    bits += (positions[k] - nextPosition) >>> shift
    nextPosition = positions[k] + 1
  }
  return bits
}

/** Writes into `bytes`, which must be zero and as long as the coding says. */
export function writeRice(bytes: Uint8Array, positions: Uint32Array, shift: number): void {
  let bitOffset = 0
  let nextPosition = 0
  for (const position of positions) {
    const gap = position - nextPosition
    nextPosition = position + 1
    for (let ones = gap >>> shift; ones > 0; ones--, bitOffset++)
      bytes[bitOffset >>> 3] |= 1 << (bitOffset & 7)
    bitOffset++
    for (let lowBits = gap, bitsToWrite = shift; bitsToWrite > 0;) {
      const bitsInByte = Math.min(bitsToWrite, 8 - (bitOffset & 7))
      bytes[bitOffset >>> 3] |= (lowBits & ((1 << bitsInByte) - 1)) << (bitOffset & 7)
      lowBits >>>= bitsInByte
      bitsToWrite -= bitsInByte
      bitOffset += bitsInByte
    }
  }
}

/**
 * Returns the positions, or null unless the bytes contain exactly `count` ascending positions below
 * `size`, up to the last bit.
 */
export function readRice(
  bytes: Uint8Array,
  count: number,
  size: number,
  shift: number,
): Uint32Array | null {
  const totalBits = 8 * bytes.length
  if (shift > MAX_SHIFT || count * (shift + 1) > totalBits) return null
  const positions = new Uint32Array(count)
  const unaryStep = 2 ** shift
  let bitOffset = 0
  let nextPosition = 0
  for (let k = 0; k < count; k++) {
    for (; bitOffset < totalBits && (bytes[bitOffset >>> 3] >>> (bitOffset & 7)) & 1; bitOffset++)
      nextPosition += unaryStep
    bitOffset++
    if (bitOffset + shift > totalBits) return null
    for (let bitsRead = 0; bitsRead < shift;) {
      const bitsInByte = Math.min(shift - bitsRead, 8 - (bitOffset & 7))
      nextPosition +=
        ((bytes[bitOffset >>> 3] >>> (bitOffset & 7)) & ((1 << bitsInByte) - 1)) * 2 ** bitsRead
      bitsRead += bitsInByte
      bitOffset += bitsInByte
    }
    if (nextPosition >= size) return null
    positions[k] = nextPosition++
  }
  const unusedBits = totalBits - bitOffset
  if (unusedBits >= 8) return null
  const isPaddingZero = unusedBits === 0 || bytes[bytes.length - 1] >>> (8 - unusedBits) === 0
  return isPaddingZero ? positions : null
}
