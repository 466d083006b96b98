import type { ImageShape } from '../../../engine/index.ts'

/** The size of the BMP file header (14 bytes) and the BITMAPINFOHEADER (40 bytes). */
const HEADER_BYTES = 54

/**
 * Returns an image of a data set as a data URL of a BMP file. Browsers paint many `<img>` elements
 * together, while each canvas gets a compositing layer of its own, which costs time in every frame.
 */
export function toBitmapUrl(bytes: Uint8Array, [height, width, channels]: ImageShape): string {
  // Each row ends at a multiple of four bytes.
  const rowBytes = Math.ceil((3 * width) / 4) * 4
  const file = new Uint8Array(HEADER_BYTES + rowBytes * height)
  const header = new DataView(file.buffer)
  header.setUint16(0, 0x424d) // "BM"
  const littleEndian = true
  header.setUint32(2, file.length, littleEndian)
  header.setUint32(10, HEADER_BYTES, littleEndian) // offset of the pixels
  header.setUint32(14, HEADER_BYTES - 14, littleEndian) // size of the BITMAPINFOHEADER
  header.setUint32(18, width, littleEndian)
  header.setUint32(22, height, littleEndian)
  header.setUint16(26, 1, littleEndian) // one color plane
  header.setUint16(28, 24, littleEndian) // bits per pixel
  for (let row = 0; row < height; row++) {
    // The file begins with the lowest row, and each pixel with blue.
    let targetOffset = HEADER_BYTES + (height - 1 - row) * rowBytes
    for (let column = 0; column < width; column++) {
      const sourceOffset = (row * width + column) * channels
      // An image with a single channel uses it for red, green and blue.
      for (let color = 2; color >= 0; color--)
        file[targetOffset++] = bytes[sourceOffset + (color % channels)]
    }
  }
  return `data:image/bmp;base64,${btoa(String.fromCharCode(...file))}`
}
