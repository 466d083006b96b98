import type { ImageShape } from '../../../engine/index.ts'

/**
 * Returns the middle of a picture as bytes, in the shape that a model needs. The picture is halved repeatedly, because a canvas that shrinks it by
 * more in one step skips most of its pixels.
 */
export function shrunk(source: CanvasImageSource, width: number, height: number, [rows, columns, channels]: ImageShape): Uint8Array {
  const scale = Math.min(width / columns, height / rows)
  const [across, down] = [scale * columns, scale * rows]
  let factor = 2 ** Math.max(0, Math.floor(Math.log2(scale)))
  let canvas = drawn(source, [(width - across) / 2, (height - down) / 2, across, down], factor * columns, factor * rows)
  for (; factor > 1; factor /= 2) canvas = drawn(canvas, [0, 0, canvas.width, canvas.height], canvas.width / 2, canvas.height / 2)
  const pixels = contextOf(canvas).getImageData(0, 0, columns, rows).data
  const bytes = new Uint8Array(rows * columns * channels)
  for (let pixel = 0; pixel < rows * columns; pixel++) {
    const [red, green, blue] = pixels.subarray(pixel * 4, pixel * 4 + 3)
    bytes.set(channels === 1 ? [Math.round(0.299 * red + 0.587 * green + 0.114 * blue)] : [red, green, blue], pixel * channels)
  }
  return bytes
}

type Part = [x: number, y: number, width: number, height: number]

/** Draws a part of the source on a new canvas of the given size. Transparent areas become white. */
function drawn(source: CanvasImageSource, part: Part, width: number, height: number): HTMLCanvasElement {
  const canvas = document.createElement('canvas')
  Object.assign(canvas, { width, height })
  const context = contextOf(canvas)
  context.fillStyle = '#ffffff'
  context.fillRect(0, 0, width, height)
  context.imageSmoothingQuality = 'high'
  context.drawImage(source, ...part, 0, 0, width, height)
  return canvas
}

function contextOf(canvas: HTMLCanvasElement): CanvasRenderingContext2D {
  // The pixels are read back at once, so drawing on the GPU would only slow it down.
  const context = canvas.getContext('2d', { willReadFrequently: true })
  if (!context) throw new Error('This browser cannot draw pictures: it has no canvas.')
  return context
}
