import { decode, hasPngSignature } from 'fast-png'
import type { Pixels } from '../pipeline/scale.ts'

const MAX_SIDE = 64
const MAX_BYTES = 16_000

/**
 * Decodes a small, opaque 8-bit PNG file in JavaScript, which is faster than the call overhead of a
 * native decoder. Returns null for other files.
 */
export function decodeSmallPng(file: Uint8Array): Pixels | null {
  if (file.length < 24 || file.length > MAX_BYTES || !hasPngSignature(file)) return null
  const header = new DataView(file.buffer, file.byteOffset)
  if (Math.max(header.getUint32(16), header.getUint32(20)) > MAX_SIDE) return null
  try {
    const { width, height, depth, channels, data, palette, transparency, iccEmbeddedProfile } =
      decode(file, { checkCrc: true })
    if (depth !== 8 || channels % 2 === 0 || palette || transparency || iccEmbeddedProfile)
      return null
    const colors = new Uint8Array(3 * width * height)
    for (let i = 0; i < colors.length; i++) colors[i] = data[channels === 1 ? Math.floor(i / 3) : i]
    return { width, height, data: colors }
  } catch {
    return null
  }
}
