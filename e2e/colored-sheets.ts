// Pictures of two classes that a small network can learn within seconds.
import sharp from 'sharp'

export const SIDE = 32
export const colors = { Red: [190, 40, 40], Blue: [40, 60, 190] }

/**
 * A picture of a colored sheet of paper, as a BMP file. Noise and brightness depend on the seed.
 */
export function sheet(color: keyof typeof colors, seed: number) {
  const header = Buffer.alloc(54)
  header.write('BM')
  header.writeUInt32LE(54 + SIDE * SIDE * 3, 2)
  header.writeUInt32LE(54, 10)
  header.writeUInt32LE(40, 14)
  header.writeInt32LE(SIDE, 18)
  header.writeInt32LE(-SIDE, 22)
  header.writeUInt16LE(1, 26)
  header.writeUInt16LE(24, 28)
  const [r, g, b] = colors[color]
  const pixels = Buffer.alloc(SIDE * SIDE * 3)
  let state = seed + 1
  for (let i = 0; i < pixels.length; i++) {
    state = (state * 48_271) % 2_147_483_647
    pixels[i] = [b, g, r][i % 3] + (state % 50) - 25 + (seed % 5) * 6
  }
  return {
    name: `${color}-${seed}.bmp`,
    mimeType: 'image/bmp',
    buffer: Buffer.concat([header, pixels]),
  }
}

/**
 * A gray picture of 64 x 64 pixels, plain or with stripes as wide as a pixel. At 32 x 32, both are
 * the same.
 */
export async function fabric(kind: 'plain' | 'striped', seed: number): Promise<Buffer> {
  const gray = 90 + ((seed * 37) % 70)
  const pixels = Buffer.from(
    Array.from(
      { length: 64 * 64 * 3 },
      (_, i) => gray + (kind === 'plain' ? 0 : Math.floor(i / 3) % 2 ? 50 : -50),
    ),
  )
  return sharp(pixels, { raw: { width: 64, height: 64, channels: 3 } })
    .png()
    .toBuffer()
}
