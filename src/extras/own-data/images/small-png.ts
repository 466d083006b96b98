import { decode, hasPngSignature } from 'fast-png'
import type { Pixels } from '../pipeline/scale.ts'

const MAX_SIDE = 64
const MAX_BYTES = 16_000
const WIDTH_OFFSET = 16
const HEIGHT_OFFSET = 20
const HEADER_BYTES = 24

/**
 * Decodes a small, opaque 8-bit PNG file in JavaScript, which is faster than the call overhead of a
 * native decoder. Returns null for other files.
 */
export function decodeSmallPng(file: Uint8Array): Pixels | null {
  if (file.length < HEADER_BYTES || file.length > MAX_BYTES || !hasPngSignature(file)) return null
  const header = new DataView(file.buffer, file.byteOffset)
  if (Math.max(header.getUint32(WIDTH_OFFSET), header.getUint32(HEIGHT_OFFSET)) > MAX_SIDE)
    return null
  try {
    const { width, height, depth, channels, data, palette, transparency, iccEmbeddedProfile } =
      decode(file, { checkCrc: true })
    const hasAlpha = channels % 2 === 0
    if (depth !== 8 || hasAlpha || palette || transparency || iccEmbeddedProfile) return null
    const colors = new Uint8Array(3 * width * height)
    for (let i = 0; i < colors.length; i++) colors[i] = data[channels === 1 ? Math.floor(i / 3) : i]
    return { width, height, data: colors }
  } catch {
    return null
  }
}
